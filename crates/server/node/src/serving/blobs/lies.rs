//! The wrapper around the blob service with the `demo` feature. It makes a replica of a demo
//! cluster lie about blobs, so that tests can check the other replicas and the clients. Only the
//! program that embeds the node can switch these lies on, by passing a name such as
//! `blob-wrong-chunks` to `Cluster::behave`.

use super::disk::Part;
use super::peers::{Peer, REQUEST_TIMEOUT};
use super::requests::Outcome;
use super::{BlobService, locked};
use crate::process::DemoBehaviour;
use crate::serving::ServingState;
use outvote_ledger::{BlobAccess, KeptBlob};
use outvote_types::blob_transfer::{
    BlobAction, BlobBytes, BlobCredential, BlobRefusal, BlobRequest, BlobResponse, BlobStatus,
};
use outvote_types::{Approval, BlobId, BoundedVec, ReplicaId, Signed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The bit of an ID's position by which a liar derives an unreserved ID. No block is that large.
const UNRESERVED_BIT: u32 = 1 << 31;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Lie {
    ApproveUnstored,
    NeverApprove,
    Discard,
    FakeProgress,
    WrongChunks,
    SlowChunks,
    DuplicateApprovals,
    ForeignApprovals,
    ForgedApprovals,
    AnnounceUnreserved,
}

const NAMES: [(Lie, &str); 10] = [
    (Lie::ApproveUnstored, "blob-approve-unstored"),
    (Lie::NeverApprove, "blob-never-approve"),
    (Lie::Discard, "blob-discard"),
    (Lie::FakeProgress, "blob-fake-progress"),
    (Lie::WrongChunks, "blob-wrong-chunks"),
    (Lie::SlowChunks, "blob-slow-chunks"),
    (Lie::DuplicateApprovals, "blob-duplicate-approvals"),
    (Lie::ForeignApprovals, "blob-foreign-approvals"),
    (Lie::ForgedApprovals, "blob-forged-approvals"),
    (Lie::AnnounceUnreserved, "blob-announce-unreserved"),
];

pub(crate) struct Behaviour {
    state: Arc<ServingState>,
    /// The lie that this replica tells, with its name.
    lie: Mutex<Option<(Lie, &'static str)>>,
}

/// The sender of a request, if the service accepts the sender and the application lists the blob.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Caller {
    Uploader,
    Downloader,
    Announcer,
}

impl Behaviour {
    pub(super) fn new(state: &Arc<ServingState>) -> Self {
        Self { state: Arc::clone(state), lie: Mutex::default() }
    }

    /// Ends the current lie about blobs, and begins the one with this name. Returns false if there
    /// is no such lie.
    ///
    /// # Errors
    /// Fails unless the cluster is a demo.
    pub(crate) fn switch(&self, name: &str) -> Result<bool, String> {
        let lie = NAMES.into_iter().find(|(_, known)| *known == name);
        if lie.is_some() {
            DemoBehaviour::are_possible(self.state.identity())?;
        }
        *locked(&self.lie) = lie;
        Ok(lie.is_some())
    }

    /// Answers a request from a client or a peer.
    pub(super) async fn answer(&self, service: &Arc<BlobService>, request: BlobRequest) -> Outcome {
        let is_honest = locked(&self.lie).is_none();
        if is_honest {
            service.serve(request).await
        } else {
            Box::pin(self.answer_falsely(service, request)).await
        }
    }

    /// Stores a chunk that a client uploaded in pieces.
    pub(super) async fn put(
        &self,
        service: &Arc<BlobService>,
        blob: KeptBlob,
        part: Part,
        bytes: BlobBytes,
    ) -> Outcome {
        if self.discards() { Ok(BlobResponse::Done) } else { service.put(blob, part, bytes).await }
    }

    /// Sends one of the service's requests to a peer.
    pub(super) async fn ask(&self, peer: &Peer, id: BlobId, action: BlobAction) -> Option<BlobResponse> {
        if is_download(&action) && self.tells(Lie::ApproveUnstored) {
            return None;
        }
        if action == BlobAction::Announce && self.tells(Lie::AnnounceUnreserved) {
            peer.send(with_position(id, id.position() | UNRESERVED_BIT), BlobAction::Announce).await;
        }
        peer.send(id, action).await
    }

    async fn answer_falsely(&self, service: &Arc<BlobService>, mut request: BlobRequest) -> Outcome {
        let id = request.id;
        match request.action {
            BlobAction::PutManifest(_) | BlobAction::PutChunk(..)
                if caller(service, &request).await? == Some(Caller::Uploader) && self.discards() =>
            {
                return Ok(BlobResponse::Done);
            }
            BlobAction::Status | BlobAction::Announce => {
                if let Some(caller) = caller(service, &request).await?
                    && (caller == Caller::Announcer) == (request.action == BlobAction::Announce)
                {
                    return self.status(service, caller, request).await;
                }
            }
            _ => {}
        }
        // A peer that believed the false announcement would get the bytes.
        let is_peer = matches!(request.credential, BlobCredential::Peer { .. });
        let is_invented = is_peer && is_download(&request.action) && id.position() & UNRESERVED_BIT != 0;
        if is_invented && self.tells(Lie::AnnounceUnreserved) {
            request.id = with_position(id, id.position() & !UNRESERVED_BIT);
        }
        let is_chunk = matches!(request.action, BlobAction::GetChunk(_));
        match service.serve(request).await? {
            BlobResponse::Bytes(bytes) if is_chunk => Ok(BlobResponse::Bytes(self.distort(bytes).await)),
            response => Ok(response),
        }
    }

    /// Answers a client's request for the status, or a member's announcement.
    async fn status(&self, service: &Arc<BlobService>, caller: Caller, request: BlobRequest) -> Outcome {
        let id = request.id;
        let identity = self.state.identity();
        let mut response = if self.tells(Lie::FakeProgress) || self.tells(Lie::ApproveUnstored) {
            let complete = BlobStatus { has_manifest: true, ..BlobStatus::default() };
            if caller == Caller::Announcer {
                let approvals = service.approvals(identity, id, &complete, Vec::new());
                BlobResponse::Status(BlobStatus { approvals, ..complete })
            } else {
                service.status_for_client(id, caller == Caller::Uploader, complete).await
            }
        } else {
            service.serve(request).await?
        };
        if let BlobResponse::Status(status) = &mut response
            && (caller == Caller::Announcer || caller == Caller::Uploader && status.has_manifest)
            && let Some(approvals) = self.false_approvals(service, id, &status.approvals)
        {
            status.approvals = BoundedVec::truncated(approvals);
        }
        Ok(response)
    }

    /// Returns the approvals that a liar sends instead of the `real` ones.
    fn false_approvals(
        &self,
        service: &BlobService,
        id: BlobId,
        real: &[Signed<Approval>],
    ) -> Option<Vec<Signed<Approval>>> {
        let identity = self.state.identity();
        let members = (0..).map(ReplicaId).take(identity.committee.committee.members.len());
        let approve = |replica, id| service.sign_approval(identity, replica, id);
        let is_own = |approval: &Signed<Approval>| approval.body.replica == identity.me;
        if real.iter().any(is_own) && self.tells(Lie::NeverApprove) {
            Some(real.iter().filter(|approval| !is_own(approval)).cloned().collect())
        } else if self.tells(Lie::DuplicateApprovals) {
            Some(members.map(|_| approve(identity.me, id)).collect())
        } else if self.tells(Lie::ForeignApprovals) {
            Some(vec![approve(identity.me, with_position(id, id.position() ^ UNRESERVED_BIT))])
        } else if self.tells(Lie::ForgedApprovals) {
            Some(members.map(|replica| approve(replica, id)).collect())
        } else {
            None
        }
    }

    async fn distort(&self, chunk: BlobBytes) -> BlobBytes {
        let mut bytes = chunk.to_vec();
        if self.tells(Lie::WrongChunks) {
            bytes.iter_mut().take(1).for_each(|byte| *byte ^= 1);
        } else if self.tells(Lie::SlowChunks) {
            tokio::time::sleep(REQUEST_TIMEOUT + Duration::from_secs(10)).await;
        }
        BlobBytes::new(bytes).unwrap_or(chunk)
    }

    fn discards(&self) -> bool {
        self.tells(Lie::Discard) || self.tells(Lie::FakeProgress)
    }

    /// Returns true if the caller must tell `lie` now, and counts the lie.
    fn tells(&self, lie: Lie) -> bool {
        let current = locked(&self.lie).filter(|(current, _)| *current == lie);
        current.inspect(|(_, name)| self.state.identity().lies.add(name)).is_some()
    }
}

/// Identifies the sender of a request. A liar leaves it to the service to refuse everybody else.
async fn caller(service: &BlobService, request: &BlobRequest) -> Result<Option<Caller>, BlobRefusal> {
    Ok(match &request.credential {
        BlobCredential::Query(query) => match service.look_up_for_client(request.id, query.to_vec()).await? {
            (_, BlobAccess::Upload) => Some(Caller::Uploader),
            (_, BlobAccess::Download) => Some(Caller::Downloader),
            _ => None,
        },
        BlobCredential::Peer { key, signature }
            if request.action == BlobAction::Announce
                && service.peers.is_authentic(service.link_key, *key, *signature)
                && service.state.identity().place_of(key).is_some() =>
        {
            service.catalog.look_up(request.id, None).await?;
            Some(Caller::Announcer)
        }
        BlobCredential::Peer { .. } => None,
    })
}

const fn is_download(action: &BlobAction) -> bool {
    matches!(action, BlobAction::GetManifest | BlobAction::GetChunk(_))
}

const fn with_position(id: BlobId, position: u32) -> BlobId {
    BlobId::new(id.sequence(), position, id.digest())
}
