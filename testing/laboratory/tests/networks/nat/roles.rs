//! The work that this test program does on a host of the test internet. A test starts its own
//! program there again, and that process takes its role before the test would build a network.

use super::{embedded, liar, load};
use outvote_node::NodeDir;
use std::path::PathBuf;

const VARIABLE: &str = "NAT_TEST_ROLE";

#[derive(Clone, Copy, Debug)]
pub(super) enum Role {
    SteadyLoad,
    LongHistory,
    Benchmark,
    Liar,
    Embedded,
}

impl Role {
    /// Returns the shell command that plays this role for the current test.
    pub(super) fn command(self) -> String {
        let program = std::env::current_exe().unwrap();
        let test = std::thread::current();
        let test = test.name().unwrap();
        format!("{VARIABLE}={self:?} '{}' --exact {test} --include-ignored --nocapture", program.display())
    }
}

/// Returns the replica directory of a host, as a role sees it.
pub(super) fn home_of(host: &str) -> NodeDir {
    let own = PathBuf::from(std::env::var_os("HOME").unwrap());
    NodeDir::new(own.with_file_name(host).join(".local/share/outvote"))
}

/// If this process was started for a role, plays it and exits.
pub(super) fn play_if_asked() {
    let Ok(name) = std::env::var(VARIABLE) else { return };
    let roles = [Role::SteadyLoad, Role::LongHistory, Role::Benchmark, Role::Liar, Role::Embedded];
    let role = roles.into_iter().find(|role| format!("{role:?}") == name).unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    match role {
        Role::SteadyLoad => runtime.block_on(load::steady()),
        Role::LongHistory => runtime.block_on(load::long_history()),
        Role::Benchmark => runtime.block_on(load::benchmark()),
        Role::Liar => runtime.block_on(liar::equivocate()),
        Role::Embedded => runtime.block_on(embedded::run()),
    }
    std::process::exit(0);
}
