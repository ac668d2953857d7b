//! The wrapper around the blob service without the `demo` feature. It passes everything through.

use super::BlobService;
use super::disk::Part;
use super::peers::Peer;
use super::requests::Outcome;
use crate::serving::ServingState;
use outvote_ledger::KeptBlob;
use outvote_types::BlobId;
use outvote_types::blob_transfer::{BlobAction, BlobBytes, BlobRequest, BlobResponse};
use std::sync::Arc;

pub(crate) struct Behaviour;

impl Behaviour {
    pub(super) fn new(_: &Arc<ServingState>) -> Self {
        Self
    }

    pub(crate) fn switch(&self, _name: &str) -> Result<bool, String> {
        Ok(false)
    }

    pub(super) async fn answer(&self, service: &Arc<BlobService>, request: BlobRequest) -> Outcome {
        service.serve(request).await
    }

    pub(super) async fn put(
        &self,
        service: &Arc<BlobService>,
        blob: KeptBlob,
        part: Part,
        bytes: BlobBytes,
    ) -> Outcome {
        service.put(blob, part, bytes).await
    }

    pub(super) async fn ask(&self, peer: &Peer, id: BlobId, action: BlobAction) -> Option<BlobResponse> {
        peer.send(id, action).await
    }
}
