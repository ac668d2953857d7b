//! Authorises and answers the requests of clients and peers, for both the client port and HTTP.

use super::disk::{Part, chunks_of};
use super::pieces::{Piece, PieceError};
use super::{BlobService, locked};
use crate::process::{Clock, Identity, NOT_A_MEMBER, Standing};
use crate::serving::clients::BAD_SIGNATURE_PAUSE;
use outvote_crypto::{check_delegation, sign_body};
use outvote_ledger::{BlobAccess, KeptBlob};
use outvote_types::blob_transfer::{
    BlobAction, BlobBytes, BlobCredential, BlobRefusal, BlobRequest, BlobResponse, BlobStatus,
};
use outvote_types::caller::{CallerQuery, Purpose};
use outvote_types::{Approval, BlobId, BoundedVec, Domain, PublicKey, ReplicaId, Signed};
use std::sync::Arc;

pub(super) type Outcome = Result<BlobResponse, BlobRefusal>;

impl BlobService {
    /// Answers one request. The caller must send downloaded bytes through the
    /// [`Pacer`](super::Pacer).
    pub(crate) async fn answer(self: &Arc<Self>, request: BlobRequest) -> BlobResponse {
        self.behaviour.answer(self, request).await.unwrap_or_else(BlobResponse::Refused)
    }

    /// Like `answer`, but beneath the wrapper.
    pub(super) async fn serve(self: &Arc<Self>, request: BlobRequest) -> Outcome {
        let BlobRequest { id, credential, action } = request;
        match credential {
            _ if action == BlobAction::Ping => Ok(BlobResponse::Done),
            BlobCredential::Query(query) => self.answer_client(id, query.into_inner(), action).await,
            BlobCredential::Peer { key, signature }
                if self.peers.is_authentic(self.link_key, key, signature) =>
            {
                self.answer_peer(id, key, action).await
            }
            BlobCredential::Peer { .. } => {
                tokio::time::sleep(BAD_SIGNATURE_PAUSE).await;
                Err(BlobRefusal::Denied)
            }
        }
    }

    /// Accepts a piece of a chunk from a client. The last piece stores the whole chunk.
    pub(crate) async fn put_piece(
        self: &Arc<Self>,
        id: BlobId,
        query: Vec<u8>,
        piece: Piece<'_>,
    ) -> Result<(), PieceError> {
        let (blob, BlobAccess::Upload) = self.look_up_for_client(id, query).await? else {
            return Err(BlobRefusal::Denied.into());
        };
        let Some(bytes) = locked(&self.assembler).add(id, blob.size, piece)? else { return Ok(()) };
        let bytes = BlobBytes::new(bytes).ok_or(BlobRefusal::Invalid)?;
        self.behaviour.put(self, blob, Part::Chunk(piece.chunk), bytes).await?;
        Ok(())
    }

    pub(super) async fn look_up_for_client(
        &self,
        id: BlobId,
        query: Vec<u8>,
    ) -> Result<(KeptBlob, BlobAccess), BlobRefusal> {
        // H21: any other node's state is outdated, and could grant access that has been revoked.
        if self.state.status.read(|report| report.standing != Standing::Member) {
            return Err(BlobRefusal::Unavailable);
        }
        let query = self.with_caller(id, query).ok_or(BlobRefusal::Denied)?;
        match self.catalog.look_up(id, Some(query)).await {
            // R16: a blob's ID contains its digest, so a stranger must not learn which IDs exist.
            Err(BlobRefusal::Unknown) if self.state.proven_keys.is_private => Err(BlobRefusal::Denied),
            found => found,
        }
    }

    /// R15: splits a credential into its verified caller, if it names one, and the application's
    /// query. Returns `None` unless the caller has signed it for this replica and this blob.
    fn with_caller(&self, id: BlobId, bytes: Vec<u8>) -> Option<(Option<PublicKey>, Vec<u8>)> {
        if !CallerQuery::is_marked(&bytes) {
            return Some((None, bytes));
        }
        let signed = CallerQuery::parse(&bytes).filter(|signed| signed.purpose == Purpose::Blob)?;
        let delegation = signed.delegation?;
        let query = signed.query.strip_prefix(&id.to_bytes())?;
        let clients = Domain::clients(&self.state.identity().committee.committee.cluster_id());
        let is_valid = delegation.presenter == self.link_key
            && (delegation.expires.0 == u64::MAX || delegation.is_current(Clock::wall()))
            && check_delegation(&*self.scheme, &clients, &signed);
        is_valid.then(|| (Some(signed.caller), query.to_vec()))
    }

    async fn answer_client(self: &Arc<Self>, id: BlobId, query: Vec<u8>, action: BlobAction) -> Outcome {
        let (blob, access) = self.look_up_for_client(id, query).await?;
        let may_upload = access == BlobAccess::Upload;
        if !may_upload && access != BlobAccess::Download {
            return Err(BlobRefusal::Denied);
        }
        let part = match action {
            BlobAction::PutManifest(bytes) if may_upload => {
                return self.put(blob, Part::Manifest, bytes).await;
            }
            BlobAction::PutChunk(chunk, bytes) if may_upload => {
                return self.put(blob, Part::Chunk(chunk), bytes).await;
            }
            BlobAction::Status => {
                return Ok(self.status_for_client(id, may_upload, self.local_status(blob).await?).await);
            }
            BlobAction::GetManifest => Part::Manifest,
            BlobAction::GetChunk(_) if self.pacer.is_send_queue_full() => {
                return Err(BlobRefusal::Unavailable);
            }
            BlobAction::GetChunk(chunk) if chunks_of(&blob).contains(&chunk) => Part::Chunk(chunk),
            BlobAction::GetChunk(_) => return Err(BlobRefusal::Missing),
            _ => return Err(BlobRefusal::Denied),
        };
        let outcome = self.get(id, part).await;
        if blob.expires.is_none() && outcome == Err(BlobRefusal::Missing) {
            self.repair_needed.notify_one();
        }
        outcome
    }

    /// Peers may download whatever is on disk, because a former member has no current state.
    async fn answer_peer(self: &Arc<Self>, id: BlobId, peer: PublicKey, action: BlobAction) -> Outcome {
        match action {
            BlobAction::GetManifest => self.get(id, Part::Manifest).await,
            BlobAction::GetChunk(chunk) => self.get(id, Part::Chunk(chunk)).await,
            BlobAction::Announce if self.state.identity().place_of(&peer).is_some() => {
                // The application must list the blob, or a liar could fill every disk.
                let (blob, _) = self.catalog.look_up(id, None).await?;
                let mut status = self.local_status(blob).await?;
                let identity = self.state.identity();
                if !is_complete(&status) {
                    self.fetch_announced(blob, peer);
                }
                status.approvals = self.approvals(identity, id, &status, Vec::new());
                Ok(BlobResponse::Status(status))
            }
            _ => Err(BlobRefusal::Denied),
        }
    }

    pub(super) async fn put(self: &Arc<Self>, blob: KeptBlob, part: Part, bytes: BlobBytes) -> Outcome {
        self.write_part(blob, part, bytes.into_inner()).await?;
        self.track_upload(self.state.identity(), blob.id).on_progress();
        Ok(BlobResponse::Done)
    }

    async fn get(&self, id: BlobId, part: Part) -> Outcome {
        let bytes = self.read_part(id, part).await?;
        BlobBytes::new(bytes).map(BlobResponse::Bytes).ok_or(BlobRefusal::Unavailable)
    }

    /// Adds the approvals that an uploading client needs to this replica's `status`.
    pub(super) async fn status_for_client(
        self: &Arc<Self>,
        id: BlobId,
        may_upload: bool,
        mut status: BlobStatus,
    ) -> BlobResponse {
        if may_upload && status.has_manifest {
            // Use one identity throughout, so that all approvals belong to the same committee.
            let identity = self.state.identity();
            let upload = self.track_upload(identity, id);
            if is_complete(&status) {
                upload.wait_for_quorum(identity).await;
            }
            status.approvals = self.approvals(identity, id, &status, upload.approvals());
        }
        BlobResponse::Status(status)
    }

    /// Returns the status without approvals.
    async fn local_status(&self, blob: KeptBlob) -> Result<BlobStatus, BlobRefusal> {
        let missing = self.missing_chunks(blob.id).await?;
        Ok(BlobStatus {
            has_manifest: missing.is_some(),
            missing: BoundedVec::truncated(missing.unwrap_or_else(|| chunks_of(&blob).collect())),
            approvals: BoundedVec::default(),
        })
    }

    /// Adds this replica's approval to those of its peers, if `status` shows that every chunk is
    /// synced. Approvals are never stored, so a lost or damaged blob is not approved again.
    pub(super) fn approvals<const MAX: usize>(
        &self,
        identity: &Identity,
        id: BlobId,
        status: &BlobStatus,
        mut approvals: Vec<Signed<Approval>>,
    ) -> BoundedVec<Signed<Approval>, MAX> {
        if is_complete(status) && identity.me != NOT_A_MEMBER {
            approvals.push(self.sign_approval(identity, identity.me, id));
            approvals.sort_by_key(|approval| approval.body.replica);
        }
        BoundedVec::truncated(approvals)
    }

    pub(super) fn sign_approval(
        &self,
        identity: &Identity,
        replica: ReplicaId,
        id: BlobId,
    ) -> Signed<Approval> {
        let approval = Approval { replica, time: Clock::wall(), statement: id.approval_statement() };
        sign_body(&*self.scheme, &identity.committee.committee.domain(), approval)
    }
}

fn is_complete(status: &BlobStatus) -> bool {
    status.has_manifest && status.missing.is_empty()
}
