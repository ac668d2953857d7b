//! Chooses the directory of a command that has no `--home`.

use outvote_operator::unstable::commands::{HomeDir, default_replica_home};
use std::path::Path;

/// The default directory that `outvote join` creates.
pub const JOINED_HOME: &str = "outvote-chat";

/// The default directory for commands that talk to a cluster: the one that `outvote join` created
/// here, unless the demo is running here too. Otherwise it is the default directory of a replica.
pub fn default_client_home() -> &'static str {
    let has_joined = Path::new(JOINED_HOME).join("committee.toml").is_file();
    if has_joined && !HomeDir::is_demo_running() { JOINED_HOME } else { default_replica_home() }
}

/// Returns the directory that `OUTVOTE_HOME` names, or else [`default_client_home`].
pub fn client_home() -> HomeDir {
    match std::env::var_os("OUTVOTE_HOME") {
        Some(home) if !home.is_empty() => HomeDir::default(),
        _ => HomeDir::new(default_client_home()),
    }
}
