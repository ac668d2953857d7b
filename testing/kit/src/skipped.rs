//! Lets a test report that it was skipped because this host lacks something.

use std::io::Write as _;
use std::process::Command;

/// Prints the reason. Unlike the output of `eprint!`, it is not hidden when the test passes.
pub fn cannot_be_done_here(test: &str, needs: &str) {
    // Without a standard error stream, nobody could read the reason.
    let _ = std::io::stderr().write_all(format!("skipped {test}: needs a host with {needs}\n").as_bytes());
}

/// Returns true if strace can trace a process. Otherwise, reports that the test is skipped.
#[must_use]
pub fn can_trace(test: &str) -> bool {
    let status = Command::new("strace").args(["-qq", "-o", "/dev/null", "true"]).status();
    let can = status.is_ok_and(|status| status.success());
    if !can {
        cannot_be_done_here(test, "strace, and the right to trace a process");
    }
    can
}
