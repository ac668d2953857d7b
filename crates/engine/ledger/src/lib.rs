//! Everything that happens to a block after consensus: execution, archiving, checkpoints, state
//! transfer and queries. This crate is internal to Outvote; applications should depend on `outvote`
//! instead.
//!
//! The [`Ledger`] is the entry point. It receives committed blocks from consensus and outputs their
//! results. Inside it, the [`Executor`] passes one block at a time to the [`Application`], which
//! stores all its data in an ordered key-value store ([`StateWriter`]). The executor ensures that
//! each client's operations run exactly once and in order, and maintains a digest of the state. The
//! [`Archive`] stores the blocks with their results.
//!
//! | Module | Contents |
//! | --- | --- |
//! | [`steps`] | The [`Ledger`] itself: its inputs, outputs and scheduling. Read this first |
//! | [`execution`] | Block execution: the application, client sessions and flushing |
//! | [`state`] | The key-value state, its digest and its checkpoints |
//! | [`transfer`] | State transfer: fetching and installing a checkpoint from peers |
//! | [`archive`] | Storage of executed blocks and their results |
//! | [`snapshot_file`] | Exporting the state to a file, and starting a new cluster from one |
//! | [`memory`] | An in-memory backend |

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
pub use execution::{
    Application, Context, Executor, ExecutorConfig, InitialState, Reading, Sandbox, SessionState,
};
pub use execution::{LoggedCommand, Monitor};
pub use memory::MemoryBackend;
pub use outvote_application::{Account, BlobAccess, KeptBlob, Logic};
#[doc(hidden)]
pub use outvote_application::{lists_blobs, rules, schema};
pub use outvote_types::Answer;
pub use result::{Alarm, BlockResult, ExecutedOperation};
pub use snapshot_file::{
    SnapshotError, SnapshotReader, import_checkpoint, import_state, write_snapshot, write_snapshot_with,
};
pub use state::{
    Authorship, Backend, BackendError, BackendSnapshot, CheckpointState, HASHES_PER_DISK_ROW, HashMemo,
    MAX_APPLICATION_KEY_BYTES, Members, ReadSet, ReadView, RewriteProgress, StateReader, StateWriter, Value,
    Writes, WrittenKeys,
};
pub use steps::{BackupBase, Input, Ledger, LedgerConfig, LogicPosition, LookupResult, Output, ReadyQuery};
pub use transfer::{Transfer, TransferOutput};
