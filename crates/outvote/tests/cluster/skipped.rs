//! Lets a test report that it was skipped because this host lacks something.

/// Writes the reason to the file that CI reads, because the output of a passing test is hidden.
#[allow(clippy::print_stderr, reason = "also says so to whoever runs the test by hand")]
pub(crate) fn cannot_be_done_here(test: &str, needs: &str) {
    let line = format!("{test}: needs a host with {needs}\n");
    eprint!("skipped {line}");
    if let Some(list) = std::env::var_os("OUTVOTE_SKIPPED_TESTS") {
        let mut list =
            std::fs::File::options().create(true).append(true).open(list).expect("the gate's list");
        std::io::Write::write_all(&mut list, line.as_bytes()).expect("written");
    }
}
