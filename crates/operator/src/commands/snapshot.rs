//! `outvote snapshot`: saves a stopped cluster's state in a file, from which a new cluster can
//! start.

mod request;
pub(super) mod restore;
mod save;
mod sign;
pub(super) mod verify;

use crate::common::failure::Failure;
use crate::common::output::Output;
use crate::hooks::Hooks;
use clap::Subcommand;
use std::sync::Arc;

/// The subcommands of `outvote snapshot`.
#[derive(Debug, Subcommand)]
pub enum Snapshot {
    Request(request::Request),
    Sign(sign::Sign),
    /// Saves the state of a stopped cluster in a file, signed by its replicas.
    Save(save::Save),
    /// Verifies a snapshot offline. Exits with code 0 if it is valid, and 1 otherwise.
    Verify(verify::Verify),
    /// Loads the snapshot from which a cluster was created into one of its replica directories.
    Restore(restore::Restore),
}

impl Snapshot {
    pub(crate) fn run(self, hooks: &Arc<dyn Hooks>, output: Output) -> Result<(), Failure> {
        match self {
            Self::Request(request) => request.run(output),
            Self::Sign(sign) => sign.run(&**hooks, output),
            Self::Save(save) => save.run(hooks, output),
            Self::Verify(verify) => verify.run(output),
            Self::Restore(restore) => restore.run(output),
        }
    }
}
