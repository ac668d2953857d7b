//! Announces the blobs that clients upload to this replica, and collects the peers' approvals.
//!
//! An announcement does both jobs: it makes the peer fetch whatever it lacks, and the response
//! contains the peer's approval once it lacks nothing.

use super::peers::Peer;
use super::{BlobService, locked};
use crate::process::Identity;
use futures_util::future::join_all;
use outvote_crypto::is_blob_approval;
use outvote_types::blob_transfer::{BlobAction, BlobResponse};
use outvote_types::{Approval, BlobId, Epoch, Signed};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The maximum number of tracked uploads. The least recently used one is forgotten, and its
/// client's next request starts it again.
const UPLOADS_MAX: usize = 256;
/// An upload is forgotten after its client has been silent for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(90);
/// The shortest and the longest pause between two announcements of one blob to one peer.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// How long a status request for a complete blob waits for a quorum of approvals.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(1);

/// The tracked uploads, each with the task that announces it.
#[derive(Default)]
pub(super) struct Uploads(Mutex<BTreeMap<BlobId, Tracked>>);

type Tracked = (Arc<Upload>, Option<AbortHandle>);

pub(super) struct Upload {
    /// The epoch whose committee gives the approvals.
    epoch: Epoch,
    /// The verified approvals, at most one per peer.
    approvals: watch::Sender<Vec<Signed<Approval>>>,
    /// Signalled whenever the client has uploaded a part.
    progress: watch::Sender<()>,
    /// The time of the client's last request.
    used_at: Mutex<Instant>,
}

impl Upload {
    pub(super) fn on_progress(&self) {
        self.progress.send_replace(());
    }

    /// Returns the peers' approvals in ascending order of replica ID.
    pub(super) fn approvals(&self) -> Vec<Signed<Approval>> {
        let mut approvals = self.approvals.borrow().clone();
        approvals.sort_by_key(|approval| approval.body.replica);
        approvals
    }

    /// Waits briefly until the peers' approvals and this replica's own make a quorum.
    pub(super) async fn wait_for_quorum(&self, identity: &Identity) {
        let quorum = identity.committee.committee.quorum().map_or(0, outvote_types::Quorum::quorum);
        let mut approvals = self.approvals.subscribe();
        drop(timeout(QUORUM_TIMEOUT, approvals.wait_for(|approvals| approvals.len() + 1 >= quorum)).await);
    }

    fn idle_at(&self) -> Instant {
        *locked(&self.used_at) + IDLE_TIMEOUT
    }
}

impl BlobService {
    /// Returns the upload of `id` under the committee of `identity`, and starts to announce it if
    /// it is new.
    pub(super) fn track_upload(self: &Arc<Self>, identity: &Arc<Identity>, id: BlobId) -> Arc<Upload> {
        let mut uploads = locked(&self.uploads.0);
        let epoch = identity.committee.committee.epoch();
        let is_current = |upload: &Upload| upload.epoch == epoch && upload.idle_at() > Instant::now();
        if let Some((upload, _)) = uploads.get(&id).filter(|(upload, _)| is_current(upload)) {
            *locked(&upload.used_at) = Instant::now();
            return Arc::clone(upload);
        }
        let replaced = if uploads.len() < UPLOADS_MAX || uploads.contains_key(&id) {
            id
        } else {
            uploads.iter().min_by_key(|(_, (upload, _))| upload.idle_at()).map_or(id, |(oldest, _)| *oldest)
        };
        if let Some((_, Some(task))) = uploads.remove(&replaced) {
            task.abort();
        }
        let upload = Arc::new(Upload {
            epoch,
            approvals: watch::Sender::default(),
            progress: watch::Sender::default(),
            used_at: Mutex::new(Instant::now()),
        });
        let task =
            self.workers.spawn(Arc::clone(self).announce(Arc::clone(identity), id, Arc::clone(&upload)));
        uploads.insert(id, (Arc::clone(&upload), task));
        upload
    }

    /// Announces a blob until every peer has approved it or the client has gone.
    async fn announce(self: Arc<Self>, identity: Arc<Identity>, id: BlobId, upload: Arc<Upload>) {
        let peers = self.peers.members();
        let announcing = join_all(peers.iter().map(|peer| announce_to(peer, &identity, id, &upload)));
        let until_idle = async {
            while upload.idle_at() > Instant::now() {
                sleep_until(upload.idle_at()).await;
            }
        };
        tokio::select! {
            _ = announcing => {}
            () = until_idle => {}
        }
    }
}

async fn announce_to(peer: &Peer, identity: &Identity, id: BlobId, upload: &Upload) {
    let replica = identity.place_of(&peer.member.consensus_key);
    let committee = &identity.committee.committee;
    let mut progress = upload.progress.subscribe();
    let mut pause = PAUSE_MIN;
    loop {
        progress.mark_unchanged();
        let response = peer.ask(id, BlobAction::Announce).await;
        // B3: verify only the peer's own approval, however many it sends.
        if let Some(BlobResponse::Status(status)) = &response
            && let Some(approval) = status.approvals.iter().find(|item| Some(item.body.replica) == replica)
            && is_blob_approval(approval, id, committee)
        {
            return upload.approvals.send_modify(|approvals| approvals.push(approval.clone()));
        }
        // A peer that is offline is not dialled again for every chunk.
        sleep(if response.is_some() { PAUSE_MIN } else { PAUSE_MAX }).await;
        let has_progressed = timeout(pause - PAUSE_MIN, progress.changed()).await.is_ok();
        pause = if has_progressed { PAUSE_MIN } else { (pause * 3 / 2).min(PAUSE_MAX) };
    }
}
