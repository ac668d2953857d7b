//! `outvote receipt`: fetches and verifies offline proofs that an operation was committed.

mod get;
mod verify;

use crate::connection::runtime;
use crate::failure::Failure;
use crate::output::Output;
use clap::Subcommand;

/// The subcommands of `outvote receipt`.
#[derive(Debug, Subcommand)]
pub(crate) enum Receipt {
    /// Verifies a receipt or a poll's saved result offline. Exits with code 0 if it is valid, and 1
    /// otherwise.
    Verify(verify::Verify),
    /// Fetches an operation's receipt by block and position, which `chat history --output json`
    /// shows.
    Get(get::Get),
}

impl Receipt {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        match self {
            Self::Verify(verify) => verify.run(output),
            Self::Get(get) => runtime()?.block_on(get.run(output)),
        }
    }
}
