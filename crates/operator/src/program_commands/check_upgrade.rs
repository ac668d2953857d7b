//! `check-upgrade`: tells whether a replica would accept this program's types.

use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, line, note};
use crate::hooks::Hooks;
use clap::Args;
use outvote::NodeDir;
use serde_json::json;

/// Checks that this program's types can read a replica's stored data.
///
/// Run this with the new program before you upgrade. It changes nothing, so the replica may keep
/// running. The exit code is 2 if the replica would refuse to start.
#[derive(Debug, Args)]
pub(crate) struct CheckUpgrade {
    #[command(flatten)]
    home_dir: HomeDir,
}

impl CheckUpgrade {
    pub(super) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let home = NodeDir::new(self.home_dir.path());
        let upgrade = super::upgrade_of(&home, &*hooks.application(&home, None)?)?;
        for warning in &upgrade.warnings {
            note(&format!("warning: {warning}"));
        }
        if !upgrade.has_record() {
            return Err(Failure::failed(
                "this replica has not recorded its types yet, so there is nothing to compare with. First \
                 start it with a program that has the old types and lists its tables in `StateMachine::tables`",
            ));
        }
        let (problems, warnings) = (&upgrade.problems, &upgrade.warnings);
        if output == Output::Json {
            line(
                &json!({"compatible": problems.is_empty(), "problems": problems, "warnings": warnings})
                    .to_string(),
            )?;
        } else if problems.is_empty() {
            line("This program's types can read the replica's data.")?;
        }
        Ok(upgrade.check()?)
    }
}
