//! Checks that every crate's documentation builds without warnings, and runs its examples.

use super::tests::judge;
use crate::process::{cargo, run_low_priority};
use crate::report::Report;
use crate::tree::Tree;

const PAGES: &[&str] = &["doc", "--quiet", "--workspace", "--no-deps", "--release"];
const EXAMPLES: &[&str] = &["test", "--doc", "--workspace", "--release", "--no-fail-fast"];

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = match run_low_priority(tree.root(), &cargo(), PAGES, &[("RUSTDOCFLAGS", "-D warnings")])
    {
        Ok(finished) if finished.success => Report::default(),
        Ok(finished) => Report::one_failed(format!(
            "rustdoc reported problems; see `RUSTDOCFLAGS=\"-D warnings\" cargo doc --workspace --no-deps`\n{}",
            finished.tail()
        )),
        Err(error) => return Report::one_failed(format!("cargo doc cannot be started: {error}")),
    };
    match run_low_priority(tree.root(), &cargo(), EXAMPLES, &[]) {
        Ok(finished) => {
            let examples = judge(&finished.stdout, &[]);
            if !finished.success && examples.is_good() {
                report
                    .failures
                    .push(format!("the documentation examples exited with an error\n{}", finished.tail()));
            }
            report.add(examples);
        }
        Err(error) => report.failures.push(format!("cargo test cannot be started: {error}")),
    }
    report
}
