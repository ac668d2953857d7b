//! The replicated state: an ordered key-value store, its digest and its checkpoints.
//!
//! The application accesses the state through [`StateReader`] and [`StateWriter`].
//! Writes go to an in-memory overlay (`store`) on top of a [`Backend`], and [`lthash`] keeps the
//! digest up to date. This module knows nothing about executing blocks, requests or peers.

mod application_storage;
pub mod backend;
mod bucket_set;
pub mod checkpoint;
mod checksum;
mod commit_rows;
mod deleted_ranges;
mod former_value;
pub mod hash_memo;
mod key;
mod key_map;
pub(crate) mod layout;
pub mod lthash;
mod merge;
mod metered;
mod overlay_entry;
mod query_view;
mod read_set;
mod read_view;
mod shared_rows;
mod state_source;
mod store;
mod stored_sums;
mod timers;
mod undo;

pub use backend::{
    Backend, BackendError, BackendSnapshot, HASHES_PER_DISK_ROW, RewriteProgress, Value, Writes,
};
pub use checkpoint::{CheckpointState, MAX_CHUNK_BYTES, MAX_SNAPSHOTS};
pub use hash_memo::HashMemo;
pub use lthash::{LtHash, bucket_of, state_root};
pub use outvote_application::{Authorship, MAX_APPLICATION_KEY_BYTES, Members, StateReader, StateWriter};
pub use read_set::{ReadSet, WrittenKeys};
pub use read_view::ReadView;

pub(crate) use backend::Row;
pub(crate) use bucket_set::BucketSet;
pub(crate) use checkpoint::{Checkpoints, PendingCheckpoint};
pub(crate) use commit_rows::CommitRows;
pub(crate) use key::Key;
pub(crate) use key_map::KeyMap;
pub(crate) use lthash::Buckets;
pub(crate) use merge::Pairs;
pub(crate) use metered::MeteredState;
pub(crate) use query_view::QueryView;
pub(crate) use state_source::StateSource;
pub(crate) use store::Store;
