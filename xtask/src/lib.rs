//! Outvote's internal development commands. `cargo xtask check` runs all CI checks: a change that
//! passes them may be merged, and CI runs nothing else.
//!
//! Each check step is one file in `steps/`. A step examines the working tree and returns a
//! [`Report`]. [`run`] prints one line per step, and then the totals.

mod acme;
pub mod api;
mod arrows;
pub mod bugs;
mod check;
pub mod crates;
mod dependencies;
mod fault_book;
mod faults;
mod folders;
mod fuzz;
mod gate;
mod glossary;
mod growth;
mod history;
mod layers;
mod libtest;
mod metadata;
mod nat;
mod nightly;
pub mod package;
mod peers;
mod process;
mod programs;
mod proof;
mod quick;
mod report;
mod results;
mod rooms;
mod rule_book;
mod rust_source;
mod scenario_book;
mod schedules;
mod steps;
mod system_package;
mod tools;
mod torture;
mod tree;

pub use arrows::{Package, violations};
pub use check::main_with;
pub use dependencies::{Dependency, Rules, any_version, foreign_sources, read_dependencies};
pub use fault_book::{
    CoveringTest, CoveringTests, Fault, Faults, State, covering_tests_in, fault_coverage, read_faults,
    settled, tag,
};
pub use faults::{Shown, print_faults};
pub use folders::{forbidden_imports, paths_in};
pub use fuzz::fuzz_record;
pub use gate::{needs, run};
pub use glossary::{Code, Glossary, Identifier, read_glossary};
pub use layers::{Directory, LayeredCrate, Row};
pub use libtest::{Counts, Ignored, SKIPPED_VARIABLE, counts, failures, ignored, skipped};
pub use nightly::judges_coverage;
pub use programs::{Program, programs_in};
pub use quick::folders_of;
pub use report::{Report, Totals};
pub use results::{
    Dated, NightlyResult, Outcome, Results, TestResult, libtest_results, page_results, spec_results,
};
pub use rule_book::{Book, Citations, cited_in, coverage, read_rules, unknown};
pub use rust_source::{Function, Line, functions, lines};
pub use scenario_book::{Scenarios, read_scenarios, scenario_coverage, scenarios_in};
pub use steps::{purity, tests, tidy};
pub use tree::Tree;
