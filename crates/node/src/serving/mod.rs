//! Serves clients and the program that embeds the node. This module handles client connections,
//! delivers results, and polls the other members' status.
//!
//! It passes requests to an [`Orderer`], and queries to the execution thread.

mod attestation;
mod changes;
pub mod clocks;
mod directory;
mod evidence_exchange;
mod executed_blocks;
mod gateway;
mod handle;
mod members;
mod orderer;
mod outside;
pub mod recorder;
mod replies;
mod state;
mod statement;

pub(crate) use attestation::Attester;
pub use attestation::{Attestation, Subject};
pub(crate) use changes::{
    AddressBook, Board, CopyProgress, Desk, Known, Line, NotedPlace, Place, Standing, Teller, keep_telling,
};
pub use changes::{ChangeRefusal, Newcomer, Proposal, Wish, newcomer_code};
use directory::directory_report;
pub(crate) use executed_blocks::ExecutedSender;
pub use executed_blocks::{ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult};
pub(crate) use gateway::{
    ClientPorts, ConnectionContext, GatewayJob, GatewaySender, Listening, LookupJob, QueueLatency, accept,
    answerers,
};
pub use handle::NodeHandle;
pub(crate) use members::ask_members;
pub(crate) use orderer::Orderer;
pub(crate) use outside::serve_outside;
pub(crate) use recorder::Recorder;
pub(crate) use replies::{Replies, reply_on};
pub(crate) use state::ServingState;
use statement::status_statement;
