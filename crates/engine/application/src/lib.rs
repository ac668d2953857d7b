//! The interface between a replicated application and the replica that runs it. This crate is
//! internal to Outvote; applications should depend on `outvote` instead.
//!
//! An [`Application`] reads and writes its state through a [`StateReader`] or a [`StateWriter`],
//! which enforce the size limits. The ledger provides the storage behind them by implementing the
//! traits in [`host`]. A client can therefore name an application's types without building the
//! ledger.

pub mod host;
pub mod rules;
#[doc(hidden)]
pub mod schema;

mod access;
mod account;
mod application;
mod authorship;
mod blobs;
mod logic;
mod members;
mod timers;

pub use access::{
    MAX_APPLICATION_KEY_BYTES, MAX_OPERATION_WRITE_BYTES, MAX_RANGE_BYTES, StateReader, StateWriter,
};
pub use account::Account;
pub use application::{Application, Context};
pub use authorship::Authorship;
pub use blobs::{BlobAccess, KeptBlob, lists_blobs, no_blob_list};
pub use logic::Logic;
pub use members::Members;
pub use outvote_types::Answer;
pub use timers::TimerId;
