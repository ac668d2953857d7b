//! `outvote reject`: rejects one command that hangs the application or ends its process.

use crate::advice::is_running;
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::following;
use crate::common::home_dir::HomeDir;
use crate::common::output::Output;
use crate::stuck_commands::Outcome;
use clap::Args;
use outvote::NodeDir;
use outvote_node::{CommandName, CommandRecords, CommandStage, DataLock, NodeError};
use serde_json::json;

/// Makes a stopped replica reject one command that never finishes, instead of running it.
///
/// Every operator must do this, because a replica that runs the command is stuck again. The command
/// changes nothing, and its client gets the rejection `rejected-by-operators`. Do not reject a
/// command that is only slow: replicas that finish it would have a different state.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote reject 1207-0-9f3c51d07be2a648 --home ./ada")]
pub struct Reject {
    /// The command's ID, which `outvote doctor` prints.
    id: String,
    #[command(flatten)]
    home_dir: HomeDir,
}

impl Reject {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let id = self.id.as_str();
        let home = self.home_dir.path();
        let block = CommandName::block_in(id).ok_or_else(|| {
            Failure::usage(format!("\"{id}\" is not a command's ID. Copy the ID from `outvote doctor`"))
        })?;
        // Fail before the lock creates data/ in a directory that is not a replica's.
        NodeDir::new(home).lineage()?;
        if is_running(home) == Some(true) {
            return Err(Failure::usage(
                "the replica is running, so the command could still finish. Stop the replica first",
            ));
        }
        let _lock = DataLock::open(home).map_err(NodeError::from)?;
        let records = CommandRecords::read(home)?;
        if !records.is_rejected(id) {
            self.check(&records, block)?;
            records.reject(home, id)?;
        }
        output.print(&json!({"rejected": id}), |_| {
            format!(
                "This replica will reject command {id}. Start it with `outvote start`, and ask the other \
                 operators to run `outvote reject {id}` too.\nCorrect the application soon, because a \
                 client can send the same command in a new request."
            )
        })
    }

    /// Fails if the command has a result already, or if no honest replica is known to be stuck in
    /// it. Otherwise a typing error or a liar's report could make this replica's state wrong.
    fn check(&self, records: &CommandRecords, block: u64) -> Result<(), Failure> {
        let refuse = |reason: &str| Err(Failure::usage(format!("nothing was changed, because {reason}")));
        if records.has_finished(block) {
            return refuse(&format!(
                "this replica has executed block {block}, and clients may have its results. If the \
                 command no longer finishes, run the program that executed it"
            ));
        }
        let (_, report) = runtime()?.block_on(following::survey(&self.home_dir))?;
        let is_stuck_here = records
            .unfinished()
            .is_some_and(|(stage, command)| command.id == self.id && stage != CommandStage::StartedOrLater);
        match Outcome::of(&report, &self.id, block) {
            Outcome::Rejected => Ok(()),
            Outcome::Executed => refuse(&format!(
                "other replicas have executed block {block} without rejecting this command. Start this \
                 replica with the same program as theirs, and let it finish"
            )),
            Outcome::Unknown if is_stuck_here => Ok(()),
            Outcome::Unknown => refuse(
                "this replica is not known to be stuck in that command, and too few running replicas have \
                 rejected it. Start the replica, and check the ID with `outvote doctor`",
            ),
        }
    }
}
