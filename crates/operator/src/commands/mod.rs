//! The commands that operate replicas, one file each.

mod backup;
mod committee;
mod config;
mod doctor;
mod evidence;
mod gather;
mod init;
mod rebuild;
mod reject;
mod restore;
mod service;
mod snapshot;
mod start;
mod status;
mod testnet;

pub(crate) use config::{check_file, check_settings};
pub(crate) use start::{BASE_OPEN_FILES, raise_open_files, start_logging};

use crate::common::failure::Failure;
use crate::common::output::Output;
use crate::hooks::Hooks;
use clap::{Args, Subcommand};
use std::sync::Arc;

// The operator commands. `E` holds the options that a program adds to the commands that run or
// create replicas. This is not a doc comment, because clap would use one as the description of the
// whole program.
#[derive(Debug, Subcommand)]
pub enum Commands<E: Args> {
    /// Shows which replica leads, and which replicas are behind, offline or lying.
    Status(status::Status),
    Doctor(doctor::Doctor),
    #[group(skip)]
    Gather {
        #[command(flatten)]
        extra: E,
        #[command(flatten)]
        gather: Box<gather::Gather>,
    },
    /// Creates a replica directory with new keys, and prints its public identity.
    Init(init::Init),
    /// Creates, shows or changes the committee: the set of replicas that vote.
    #[command(
        subcommand,
        after_help = "Example: outvote committee create ada.json ben.json cy.json dee.json -o committee.toml"
    )]
    Committee(committee::Committee),
    #[group(skip)]
    Start {
        #[command(flatten)]
        extra: E,
        #[command(flatten)]
        start: start::Start,
    },
    Backup(backup::Backup),
    #[group(skip)]
    Restore {
        #[command(flatten)]
        extra: E,
        #[command(flatten)]
        restore: restore::Restore,
    },
    Reject(reject::Reject),
    Rebuild(rebuild::Rebuild),
    /// Installs or removes the service that starts a replica at boot.
    #[command(subcommand, after_help = "Example: outvote service install --home ./ada")]
    Service(service::Service),
    /// Checks, shows or explains a replica's configuration.
    #[command(subcommand, after_help = "Example: outvote config explain batch.count_max")]
    Config(config::Config),
    /// Lists, shows or verifies proofs that a replica lied.
    #[command(subcommand, after_help = "Example: outvote evidence list")]
    Evidence(evidence::Evidence),
    /// Saves a stopped cluster's state in a file, from which a new cluster can start.
    #[command(subcommand, after_help = "Example: outvote snapshot save --home ./net -o state.snapshot")]
    Snapshot(snapshot::Snapshot),
    #[group(skip)]
    Testnet {
        #[command(flatten)]
        extra: E,
        #[command(flatten)]
        testnet: testnet::Testnet,
    },
}

impl<E: Args> Commands<E> {
    /// Returns the program's extra options, if this command has them.
    pub fn extra(&self) -> Option<&E> {
        match self {
            Self::Gather { extra, .. }
            | Self::Start { extra, .. }
            | Self::Restore { extra, .. }
            | Self::Testnet { extra, .. } => Some(extra),
            _ => None,
        }
    }

    pub fn run(self, hooks: &Arc<dyn Hooks>, output: Output) -> Result<(), Failure> {
        match self {
            Self::Status(status) => status.run(output),
            Self::Doctor(doctor) => doctor.run(&**hooks, output),
            Self::Gather { gather, .. } => gather.run(&**hooks, output),
            Self::Init(init) => init.run(&**hooks, output),
            Self::Committee(committee) => committee.run(&**hooks, output),
            Self::Start { start, .. } => start.run(&**hooks, output),
            Self::Backup(backup) => backup.run(&**hooks, output),
            Self::Restore { restore, .. } => restore.run(&**hooks, output),
            Self::Reject(reject) => reject.run(output),
            Self::Rebuild(rebuild) => rebuild.run(&**hooks, output),
            Self::Service(service) => service.run(output),
            Self::Config(config) => config.run(output),
            Self::Evidence(evidence) => evidence.run(output),
            Self::Snapshot(snapshot) => snapshot.run(hooks, output),
            Self::Testnet { testnet, .. } => testnet.run(&**hooks, output),
        }
    }
}
