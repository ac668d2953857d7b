//! The commands of a user's program: the operator commands, and those that work with the types of
//! its `StateMachine`. The `outvote` program has only the former.

mod check_upgrade;
mod dev;
mod dev_replicas;
mod generate;
mod state;

use crate::command::NoOptions;
use crate::commands::Commands;
use crate::common::failure::Failure;
use crate::common::output::Output;
use crate::hooks::Hooks;
use clap::Subcommand;
use outvote::{Application, NodeDir};
use outvote_node::shapes::Upgrade;
use std::sync::Arc;

// This is not a doc comment, because clap would use one as the description of the whole program.
#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "there is only one value, and it is boxed")]
pub(crate) enum ProgramCommands {
    #[command(flatten)]
    Operator(Commands<NoOptions>),
    Dev(dev::Dev),
    CheckUpgrade(check_upgrade::CheckUpgrade),
    /// Shows the data in a replica's tables.
    #[command(subcommand)]
    State(state::State),
    /// Writes the application's types for clients in other languages.
    #[command(subcommand)]
    Generate(generate::Generate),
}

impl ProgramCommands {
    pub(crate) fn run(self, hooks: &Arc<dyn Hooks>, output: Output) -> Result<(), Failure> {
        match self {
            Self::Operator(command) => command.run(hooks, output),
            Self::Dev(dev) => dev.run(&**hooks, output),
            Self::CheckUpgrade(check) => check.run(&**hooks, output),
            Self::State(state) => state.run(&**hooks),
            Self::Generate(generate) => generate.run(&**hooks, output),
        }
    }
}

/// Compares the application's types with those that the replica in `home` has recorded.
fn upgrade_of(home: &NodeDir, application: &dyn Application) -> Result<Upgrade, Failure> {
    if !home.config().is_file() {
        let home = home.root().display();
        return Err(Failure::usage(format!("{home} is not a replica directory. Pass one with --home")));
    }
    Upgrade::of(home, application.schema())?
        .ok_or_else(|| Failure::usage("this program lists no tables. List them in `StateMachine::tables`"))
}
