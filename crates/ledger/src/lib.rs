//! What becomes of ordered blocks: execution, archive, checkpoints, state transfer, answers.
//!
//! The [`Ledger`] takes blocks from ordering and says what came of them: that is the whole of it
//! from outside. Inside, the [`Executor`] feeds one block at a time to the [`Application`], which
//! keeps everything in an ordered key-value space ([`StateWriter`]). It sees to it that each
//! client's operations run once and in order, and keeps a digest of the state. The [`Archive`]
//! keeps the blocks with their results.
//!
//! | folder | it ... |
//! | --- | --- |
//! | [`steps`] | is the [`Ledger`] itself: inputs, outputs, and when what is done. Read it first |
//! | [`execution`] | applies blocks: the application, sessions, flushes |
//! | [`state`] | holds keys and values, their digest, and checkpoints |
//! | [`transfer`] | fetches a checkpoint's state from peers, and installs it |
//! | [`archive`] | keeps executed blocks with their results |
//! | [`snapshot_file`] | writes a state into a file, and begins a new cluster from one |
//! | [`memory`] | is a backend without a disk |

pub mod archive;
pub mod error;
pub mod execution;
pub mod memory;
pub mod result;
pub mod snapshot_file;
pub mod state;
pub mod steps;
pub mod transfer;

pub use archive::{Archive, ArchivedBlock, ArchivedResult, PendingBlocks};
pub use error::ExecutionError;
pub use execution::{Application, Context, Executor, ExecutorConfig, Sandbox, SessionStanding};
pub use memory::MemoryBackend;
pub use outvote_types::Answer;
pub use result::{Alarm, BlockResult, ExecutedOperation};
pub use snapshot_file::{SnapshotError, SnapshotReader, found_state, write_snapshot};
pub use state::{
    Authorship, Backend, BackendError, BackendSnapshot, CheckpointState, HashMemo, MAX_APPLICATION_KEY_BYTES,
    Members, SUMS_PER_DISK_ROW, StateReader, StateWriter, Value, Writes,
};
pub use steps::{Found, Input, Ledger, LedgerConfig, Output};
pub use transfer::{Transfer, TransferOutput};

// The paths that released programs name.
#[doc(hidden)]
pub use {
    execution::{application, executor, sandbox, session},
    state::{backend, checkpoint, hash_memo, lthash, members},
    steps as ledger,
};
