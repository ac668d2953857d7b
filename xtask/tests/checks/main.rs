//! Tests of xtask's own checks, using small examples. They share one test program to save link
//! time.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod bugs;
mod changes;
mod chat_boundary;
mod crates;
mod dependencies;
mod fault_catalogue;
mod forbidden_packages;
mod front_page;
mod imports;
mod install_commands;
mod layers;
mod libtest;
mod optimisation;
mod package;
mod programs;
mod purity;
mod rule_citations;
mod runner;
mod rust_source;
mod scenario_list;
mod slowest;
mod tidy;
mod tiers;
mod tree;
mod tutorial;
mod versions;
mod web_tests;
