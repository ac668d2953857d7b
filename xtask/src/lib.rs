//! Outvote's internal development commands. CI runs `cargo test --release`, and
//! `cargo xtask check` for all other checks.
//!
//! Each check step is one file in `steps/`. A step examines the working tree and returns a
//! [`Report`]. [`run`] prints one line per step, and then the totals.

mod acme;
pub mod bugs;
mod changes;
mod chat_boundary;
mod cli;
mod command_tests;
mod crate_graph;
pub mod crates;
mod dependencies;
mod fault_catalogue;
mod fuzz;
mod history;
mod imports;
mod instructions;
mod layers;
mod libtest;
mod metadata;
mod nat;
mod nightly;
pub mod package;
mod packages;
mod platforms;
mod priority;
mod process;
mod programs;
mod proof;
mod report;
mod rule_citations;
mod runner;
mod rust_source;
mod scenario_list;
mod schedules;
mod slowest;
mod steps;
mod system_package;
mod test_compiler;
mod tiers;
mod tools;
mod tree;
mod upgrade;
mod web_tests;
mod workspace_hack;

pub use changes::Changes;
pub use chat_boundary::{HiddenItems, internal_dependencies};
pub use cli::main_with;
pub use crate_graph::{Package, violations};
pub use dependencies::{Dependency, LockedVersions, Rules, foreign_sources, read_dependencies};
pub use fault_catalogue::{
    CoveringTests, Fault, Faults, State, covering_tests_in, fault_coverage, read_faults,
};
pub use imports::{forbidden_imports, paths_in};
pub use layers::{Directory, LayeredCrate, Row};
pub use libtest::{Counts, Ignored, counts, failures, ignored, skipped, times};
pub use nightly::requires_coverage;
pub use programs::{Program, Tests, programs_in, sort_longest_first};
pub use report::Report;
pub use rule_citations::{Citations, RuleSet, cited_in, coverage, read_rules, unknown};
pub use runner::{CargoTest, Steps, prerequisites, run};
pub use rust_source::{Split, only_tests, split, without_tests};
pub use scenario_list::{Scenarios, read_scenarios, scenario_coverage, scenarios_in};
pub use slowest::{TestTime, print_slowest};
pub use steps::{purity, tests, tidy, versions};
pub use test_compiler::{added_options, compile_for_cargo};
pub use tiers::{Tier, suite_commands, tier_of};
pub use tree::Tree;
pub use web_tests::{WebTests, browser_failures, browser_results, spec_results};
