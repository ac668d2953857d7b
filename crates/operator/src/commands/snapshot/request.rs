//! `outvote snapshot request`: the first step of a snapshot that each operator signs on their own
//! machine.

use crate::common::failure::Failure;
use crate::common::output::Output;
use clap::Args;
use outvote::snapshot::steps::Consent;
use serde_json::json;
use std::path::PathBuf;

/// Starts a snapshot that each operator signs on their own machine, and prints the request to send
/// them.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote snapshot request -o state.snapshot")]
pub struct Request {
    /// The snapshot file that you will save later. Its key is written now, to FILE.key.
    #[arg(short = 'o', long)]
    file: PathBuf,
}

impl Request {
    pub(super) fn run(self, output: Output) -> Result<(), Failure> {
        let request = Consent::request(&self.file)?.to_hex();
        let file = self.file.display();
        output.print(&json!({"request": request, "file": self.file.to_string_lossy()}), |_| {
            format!(
                "1. All operators stop their replicas. Stop the leader last (`outvote status` shows \
                 which it is).\n\
                 2. Each of the other operators runs this command, and sends you the file:\n\
                 \x20  outvote snapshot sign {request} > NAME.signed\n\
                 3. You save the snapshot:\n\
                 \x20  outvote snapshot save -o {file} --signed NAME.signed..."
            )
        })
    }
}
