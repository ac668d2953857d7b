//! `outvote committee`: who the members are, at first and later.

mod change;
mod create;
mod picture;
mod show;

use crate::failure::Failure;
use crate::output::Output;
use crate::trust::Trust;
use change::{Announce, Signing, Wanted};
use clap::Subcommand;

/// Work on a committee.
#[derive(Debug, Subcommand)]
pub(crate) enum Committee {
    /// Makes a committee file from the members' public parts.
    Create(create::Create),
    Show(show::Show),
    /// Proposes that a new machine takes a member's place, and says yes to that.
    #[command(after_help = "Example: outvote committee replace 3 eve.json")]
    Replace {
        /// Who leaves, by the number that `outvote status` shows.
        id: u16,
        /// What the new machine's `outvote init` printed, or a file that holds it.
        public_part: String,
        /// The kind of trust afterwards; it stays unless told otherwise.
        #[arg(long, value_enum)]
        mode: Option<Trust>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Proposes that new machines become members, and says yes to that.
    #[command(after_help = "Example: outvote committee add dee.json --mode byzantine")]
    Add {
        /// What each new machine's `outvote init` printed, or files that hold it.
        #[arg(required = true)]
        public_parts: Vec<String>,
        /// The kind of trust afterwards; it stays unless told otherwise.
        #[arg(long, value_enum)]
        mode: Option<Trust>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Proposes that members leave, and says yes to that.
    #[command(after_help = "Example: outvote committee remove 4")]
    Remove {
        /// Who leaves, by the numbers that `outvote status` shows.
        #[arg(required = true)]
        ids: Vec<u16>,
        /// The kind of trust afterwards; it stays unless told otherwise.
        #[arg(long, value_enum)]
        mode: Option<Trust>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Proposes another kind of trust among the same members, and says yes to that.
    #[command(after_help = "Example: outvote committee mode byzantine")]
    Mode {
        /// The kind of trust afterwards.
        #[arg(value_enum)]
        mode: Trust,
        #[command(flatten)]
        signing: Signing,
    },
    /// Shows a change that another member has proposed, and says yes to it.
    #[command(after_help = "Example: outvote committee approve 7c41")]
    Approve {
        /// Its first digits, as `outvote committee show` lists them.
        #[arg(value_parser = change::digits)]
        change: String,
        #[command(flatten)]
        signing: Signing,
    },
    /// Has the members stop counting this one's yes to a change.
    ///
    /// The signature is out, though: in a liar's hands it holds until the change lapses.
    #[command(after_help = "Example: outvote committee withdraw 7c41")]
    Withdraw {
        /// Its first digits, as `outvote committee show` lists them.
        #[arg(value_parser = change::digits)]
        change: String,
        #[command(flatten)]
        signing: Signing,
    },
    Fetch(show::Fetch),
    Address(Announce),
}

impl Committee {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        match self {
            Self::Create(create) => create.run(output),
            Self::Show(show) => show.run(output),
            Self::Fetch(fetch) => fetch.run(output),
            Self::Address(announce) => announce.run(output),
            Self::Replace { id, public_part, mode, signing } => {
                signing.propose(&Wanted { mode, leave: vec![id], come: vec![public_part] }, output)
            }
            Self::Add { public_parts, mode, signing } => {
                signing.propose(&Wanted { mode, leave: Vec::new(), come: public_parts }, output)
            }
            Self::Remove { ids, mode, signing } => {
                signing.propose(&Wanted { mode, leave: ids, come: Vec::new() }, output)
            }
            Self::Mode { mode, signing } => {
                signing.propose(&Wanted { mode: Some(mode), leave: Vec::new(), come: Vec::new() }, output)
            }
            Self::Approve { change, signing } => signing.approve(&change, output),
            Self::Withdraw { change, signing } => signing.withdraw(&change, output),
        }
    }
}
