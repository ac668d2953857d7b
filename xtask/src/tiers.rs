//! Assigns each test to a tier, by the reason in its `#[ignore]` attribute.
//!
//! | Reason | Command that runs the test |
//! | --- | --- |
//! | None | `cargo test --release` for the default members, and `.ci/run` for all crates |
//! | `slow` | `.ci/run` |
//! | ``run `cargo xtask NAME` `` | That command, which is part of `cargo xtask check --all` |
//! | `needs a host with ...` | The same as without a reason, but only on such a host |

use crate::libtest::Ignored;

/// The reason of a test that takes more than about two seconds.
pub(crate) const SLOW_REASON: &str = "slow";
/// The start of the reason of a test that this host cannot run.
pub(crate) const HOST_REASON: &str = "needs a host";

/// Ignored tests that need preparation or much time, and therefore have their own command.
pub(crate) struct Suite {
    /// The name of the command after `cargo xtask`.
    pub(crate) command: &'static str,
    /// The test programs, as `cargo test --test` names them.
    pub(crate) programs: &'static [&'static str],
    /// The command runs the tests whose names contain one of these texts.
    pub(crate) filters: &'static [&'static str],
}

pub(crate) const TOOLS: Suite = Suite { command: "check", programs: &["commands"], filters: &["tools::"] };
pub(crate) const FILES: Suite = Suite {
    command: "files",
    programs: &["app", "commands"],
    filters: &["large_files", "push_timing", "a_whole_set_of_logs"],
};
pub(crate) const ACME: Suite = Suite { command: "acme", programs: &["commands"], filters: &["https::acme"] };
pub(crate) const NAT: Suite = Suite { command: "nat", programs: &["networks"], filters: &["nat::"] };
pub(crate) const UPGRADE: Suite =
    Suite { command: "upgrade", programs: &["commands"], filters: &["rolling_upgrade::"] };
pub(crate) const REPORTS: Suite =
    Suite { command: "reports", programs: &["bench", "growth"], filters: &[""] };
const SUITES: [Suite; 6] = [TOOLS, FILES, ACME, NAT, UPGRADE, REPORTS];

impl Suite {
    fn reason(&self) -> String {
        format!("run `cargo xtask {}`", self.command)
    }

    fn runs(&self, program: &str, test: &str) -> bool {
        self.programs.contains(&program) && self.filters.iter().any(|filter| test.contains(filter))
    }
}

/// Returns the names of the `cargo xtask` commands that run ignored tests.
pub fn suite_commands() -> impl Iterator<Item = &'static str> {
    SUITES.into_iter().map(|suite| suite.command)
}

/// The tier of an ignored test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tier {
    /// CI runs the test.
    Slow,
    /// This `cargo xtask` command runs the test.
    Command(&'static str),
    /// The test runs only on another kind of host.
    OtherHost,
}

/// Returns the tier of an ignored test in the named test program.
///
/// # Errors
/// Fails if no command would run the test.
pub fn tier_of(program: &str, test: &Ignored) -> Result<Tier, String> {
    if test.reason == SLOW_REASON {
        return Ok(Tier::Slow);
    }
    if test.reason.starts_with(HOST_REASON) {
        return Ok(Tier::OtherHost);
    }
    match SUITES.iter().find(|suite| suite.reason() == test.reason) {
        Some(suite) if suite.runs(program, &test.name) => Ok(Tier::Command(suite.command)),
        Some(suite) => Err(format!(
            "`cargo xtask {}` does not run {}; rename the test, or add it to xtask/src/tiers.rs",
            suite.command, test.name
        )),
        None => Err(format!("{} is ignored, but belongs to no tier; {}", test.name, advice())),
    }
}

/// Returns true if a test may be ignored with this reason. Only a conditional attribute may name a
/// host, because the test would otherwise run on no host at all.
pub(crate) fn is_valid_reason(reason: &str, is_conditional: bool) -> bool {
    reason == SLOW_REASON
        || SUITES.iter().any(|suite| suite.reason() == reason)
        || (is_conditional && reason.starts_with(HOST_REASON))
}

/// Explains how to put an ignored test into a tier.
pub(crate) fn advice() -> String {
    format!("use `#[ignore = \"{SLOW_REASON}\"]`, or another reason from xtask/src/tiers.rs")
}
