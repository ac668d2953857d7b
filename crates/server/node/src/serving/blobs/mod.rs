//! The blob service, which stores large values outside the log (see `docs/reference/blobs.md`).
//!
//! A client uploads a blob to one replica (`requests`). That replica announces the blob and
//! collects its peers' approvals (`uploads`), while the peers pull the chunks (`fetching`). A
//! periodic scan repairs, verifies and deletes blobs (`upkeep`). The application's state decides
//! which blobs exist and who may transfer them (`catalog`).
//!
//! Requests enter and leave the service through a wrapper, which is `lies` with the `demo` feature
//! and `honest` without it.

mod catalog;
mod config;
mod disk;
mod fetch_table;
mod fetching;
#[cfg(not(feature = "demo"))]
mod honest;
#[cfg(feature = "demo")]
mod lies;
mod pacing;
mod peers;
mod pieces;
mod rate_controller;
mod requests;
mod upkeep;
mod uploads;
mod workers;

pub(crate) use config::BLOB_KEYS;
pub use config::BlobConfig;
pub(crate) use config::byte_size;
pub(crate) use pacing::{PIECE_BYTES, Pacer};
pub(crate) use pieces::{Piece, PieceError};
pub(crate) use workers::BlobWorkers;

use crate::execution::ExecutionJob;
use crate::process::locked;
use crate::serving::ServingState;
use catalog::Catalog;
use fetch_table::FetchTable;
#[cfg(not(feature = "demo"))]
use honest::Behaviour;
#[cfg(feature = "demo")]
use lies::Behaviour;
use outvote_crypto::Scheme;
use outvote_types::PublicKey;
use peers::Peers;
use pieces::ChunkAssembler;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex};
use tokio::sync::Notify;
use uploads::Uploads;

/// The blob service of one node. It keeps running across epochs.
pub(crate) struct BlobService {
    pub(crate) config: BlobConfig,
    pub(crate) pacer: Arc<Pacer>,
    state: Arc<ServingState>,
    scheme: Arc<dyn Scheme>,
    link_key: PublicKey,
    workers: BlobWorkers,
    catalog: Catalog,
    peers: Peers,
    uploads: Uploads,
    assembler: Mutex<ChunkAssembler>,
    fetches: Mutex<FetchTable>,
    /// Asks for a scan ahead of its schedule, because a blob was found to be missing or damaged.
    repair_needed: Notify,
    pub(crate) behaviour: Arc<Behaviour>,
}

impl BlobService {
    pub(crate) fn new(
        config: BlobConfig,
        state: &Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        link_key: PublicKey,
        execution: &Sender<ExecutionJob>,
        workers: BlobWorkers,
    ) -> Arc<Self> {
        let behaviour = Arc::new(Behaviour::new(state));
        Arc::new(Self {
            config,
            pacer: Arc::default(),
            state: Arc::clone(state),
            scheme: Arc::clone(scheme),
            link_key,
            workers,
            catalog: Catalog::new(state, execution.clone()),
            peers: Peers::new(state, scheme, &behaviour),
            uploads: Uploads::default(),
            assembler: Mutex::default(),
            fetches: Mutex::default(),
            repair_needed: Notify::new(),
            behaviour,
        })
    }

    /// Returns the service's background work. Dropping the future, even before it has been polled,
    /// stops the service's tasks and its thread.
    pub(crate) fn run(self: &Arc<Self>) -> impl Future<Output = ()> + Send + 'static {
        let service = StopOnDrop(Arc::clone(self));
        async move {
            let StopOnDrop(service) = &service;
            tokio::join!(service.run_upkeep(), service.pacer.measure(&service.peers));
        }
    }
}

struct StopOnDrop(Arc<BlobService>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.workers.stop();
    }
}
