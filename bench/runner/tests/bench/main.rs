//! Tests of the benchmark runner's components and reports.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test stops at the first surprise")]

mod attack_figures;
mod components;
mod growth_page;
mod kinds;
mod library;
mod timeline;
