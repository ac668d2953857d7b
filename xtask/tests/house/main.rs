//! The house's own checks, tried on examples that fit on a page. One program, since each costs a
//! second to build.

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
