//! `outvote committee`: creates the initial committee and changes its membership.

mod change;
mod create;
mod show;
mod summary;

use crate::common::failure::Failure;
use crate::common::output::Output;
use crate::hooks::Hooks;
use crate::mode_option::ModeOption;
pub(super) use change::refused;
use change::{Announce, ChangeArguments, SigningOptions};
use clap::Subcommand;

/// The subcommands of `outvote committee`.
#[derive(Debug, Subcommand)]
pub enum Committee {
    /// Creates the committee file of a new cluster from its replicas' public identity files.
    Create(create::Create),
    Show(show::Show),
    /// Proposes replacing a replica with a new one, and approves the change.
    #[command(after_help = "Example: outvote committee replace 3 eve.json")]
    Replace {
        /// The number of the replica to replace, as shown by `outvote status`.
        id: u16,
        /// The new replica's public identity: the output of its `outvote init`, or a file that
        /// contains it.
        public_identity: String,
        /// The fault tolerance mode after the change. Defaults to the current mode.
        #[arg(long, value_enum)]
        mode: Option<ModeOption>,
        #[command(flatten)]
        signing: SigningOptions,
    },
    /// Proposes adding new replicas, and approves the change.
    #[command(after_help = "Example: outvote committee add dee.json --mode byzantine")]
    Add {
        /// Each new replica's public identity: the output of its `outvote init`, or a file that
        /// contains it.
        #[arg(required = true)]
        public_identities: Vec<String>,
        /// The fault tolerance mode after the change. Defaults to the current mode.
        #[arg(long, value_enum)]
        mode: Option<ModeOption>,
        #[command(flatten)]
        signing: SigningOptions,
    },
    /// Proposes removing replicas, and approves the change.
    #[command(after_help = "Example: outvote committee remove 4")]
    Remove {
        /// The numbers of the replicas to remove, as shown by `outvote status`.
        #[arg(required = true)]
        ids: Vec<u16>,
        /// The fault tolerance mode after the change. Defaults to the current mode.
        #[arg(long, value_enum)]
        mode: Option<ModeOption>,
        #[command(flatten)]
        signing: SigningOptions,
    },
    /// Proposes a different fault tolerance mode for the same replicas, and approves the change.
    #[command(after_help = "Example: outvote committee set-mode byzantine")]
    SetMode {
        /// The fault tolerance mode after the change.
        #[arg(value_enum)]
        mode: ModeOption,
        #[command(flatten)]
        signing: SigningOptions,
    },
    /// Shows a membership change that another operator has proposed, and asks you to approve it.
    #[command(after_help = "Example: outvote committee approve 7c41")]
    Approve {
        /// The change's ID, or at least its first four digits, as listed by `outvote committee
        /// show`.
        #[arg(value_parser = change::digits)]
        change: String,
        #[command(flatten)]
        signing: SigningOptions,
    },
    /// Withdraws your approval of a membership change.
    ///
    /// Honest replicas stop counting the approval. A lying replica could still use your signature
    /// until the change expires.
    #[command(after_help = "Example: outvote committee withdraw 7c41")]
    Withdraw {
        /// The change's ID, or at least its first four digits, as listed by `outvote committee
        /// show`.
        #[arg(value_parser = change::digits)]
        change: String,
        #[command(flatten)]
        signing: SigningOptions,
    },
    Fetch(show::Fetch),
    SetAddress(Announce),
}

impl Committee {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        match self {
            Self::Create(create) => create.run(hooks, output),
            Self::Show(show) => show.run(output),
            Self::Fetch(fetch) => fetch.run(output),
            Self::SetAddress(announce) => announce.run(output),
            Self::Replace { id, public_identity, mode, signing } => signing.propose(
                hooks,
                &ChangeArguments { mode, leave: vec![id], come: vec![public_identity] },
                output,
            ),
            Self::Add { public_identities, mode, signing } => signing.propose(
                hooks,
                &ChangeArguments { mode, leave: Vec::new(), come: public_identities },
                output,
            ),
            Self::Remove { ids, mode, signing } => {
                signing.propose(hooks, &ChangeArguments { mode, leave: ids, come: Vec::new() }, output)
            }
            Self::SetMode { mode, signing } => signing.propose(
                hooks,
                &ChangeArguments { mode: Some(mode), leave: Vec::new(), come: Vec::new() },
                output,
            ),
            Self::Approve { change, signing } => signing.approve(hooks, &change, output),
            Self::Withdraw { change, signing } => signing.withdraw(hooks, &change, output),
        }
    }
}
