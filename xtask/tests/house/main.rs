//! Tests of xtask's own checks, using small examples. They share one test program to save link
//! time.

mod absences;
mod api;
mod bugs;
mod crates;
mod dependencies;
mod fault_book;
mod folders;
mod gate;
mod glossary;
mod layers;
mod libtest;
mod package;
mod programs;
mod purity;
mod results;
mod rule_book;
mod rust_source;
mod scenario_book;
mod tidy;
mod tree;
mod tutorial;
