//! Lists the slowest tests of a run, so that a growing test is noticed before CI grows too long.

use std::cmp::Reverse;
use std::io::{self, Write};
use std::time::Duration;

/// How many tests are listed.
const LISTED: usize = 20;

/// How long one test took, including the time in which it waited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TestTime {
    /// The test's name.
    pub name: String,
    /// The time from its start to its end.
    pub duration: Duration,
}

/// Prints the slowest tests, each with the step that ran it. Prints nothing if no test has run.
///
/// # Errors
/// Fails if writing to `out` fails.
pub fn print_slowest(mut times: Vec<(&str, TestTime)>, out: &mut impl Write) -> io::Result<()> {
    if times.is_empty() {
        return Ok(());
    }
    times.sort_by_key(|(_, time)| Reverse(time.duration));
    writeln!(out, "The slowest tests:")?;
    for (step, time) in times.iter().take(LISTED) {
        writeln!(out, "{:>9.1} s   {step:<10} {}", time.duration.as_secs_f64(), time.name)?;
    }
    Ok(())
}
