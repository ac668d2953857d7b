//! Checks the format, lints and types of the few Python programs.

use crate::process::{command, output};
use crate::report::Report;
use crate::tools::python_tool;
use crate::tree::Tree;
use std::path::PathBuf;

/// The versions are pinned, because newer ones may report different problems.
const RUFF: &[&str] = &["ruff==0.17.9"];
const MYPY: &[&str] = &["mypy==2.5.0", "types-PyYAML==6.0.12.20261230"];
const PROGRAMS: &[&str] =
    &["examples/verify_receipt.py", "packaging/check", "xtask/scripts/wine_scenarios.py"];

pub(crate) fn run(tree: &Tree) -> Report {
    let checks = [
        ("ruff", RUFF, &["format", "--check", "--no-cache"][..]),
        ("ruff", RUFF, &["check", "--no-cache"]),
        ("mypy", MYPY, &["--strict", "--cache-dir=/dev/null"]),
    ];
    let mut report = Report::default();
    for (name, packages, arguments) in checks {
        let check = |folder: PathBuf| {
            let mut tool = command(tree.root(), folder.join("bin").join(name), arguments);
            let problem = format!("`{name} {}` reported problems", arguments.join(" "));
            output(tool.args(PROGRAMS).env("PYTHONPATH", folder), &problem)
        };
        report.add(Report::of(python_tool(tree, name, packages).and_then(check)));
    }
    report
}
