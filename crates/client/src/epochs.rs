//! Keeps a client connected to its cluster across membership changes (H22).
//!
//! Replicas close their client connections when an epoch ends, and their later signatures do not
//! verify against the old committee. The client therefore searches for a later committee when a
//! connection breaks, a signature is invalid, or its requests make no progress.

use crate::driver::{Driver, LinkSlot};
use crate::latest::LatestCommittee;
use crate::link::{self, LinkEvent};
use outvote_crypto::{Lineage, Verifier};
use outvote_session::CommitteeFile;
use outvote_types::Instant;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::mpsc;

/// The minimum interval between searches that a suspected committee change triggers, in
/// microseconds. Requests that make no progress for this long also trigger a search.
const DOUBT_US: u64 = 1_000_000;
/// A liar can trigger searches indefinitely, so the interval between them doubles, up to 16 s.
const MOST_DOUBLINGS: u32 = 4;

/// The minimum interval between address changes. Each change reopens all connections, and a liar
/// could announce new addresses continuously. A change that is found too soon is ignored until a
/// later search finds it again. No timer retries it.
const MOVES_APART: Duration = Duration::from_secs(60);

/// An append-only list of the committees that a client has used. Old entries are kept because
/// callers may still borrow them.
#[derive(Debug)]
pub(crate) struct Files {
    file: CommitteeFile,
    next: OnceLock<Arc<Files>>,
}

impl Files {
    pub(crate) fn new(file: CommitteeFile) -> Arc<Self> {
        Arc::new(Self { file, next: OnceLock::new() })
    }

    pub(crate) fn latest(&self) -> &CommitteeFile {
        let mut files = self;
        while let Some(next) = files.next.get() {
            files = next;
        }
        &files.file
    }
}

type Keep = dyn Fn(&LatestCommittee) + Send + Sync;

/// The optional callback that is notified when a search finds a new committee or new addresses.
#[derive(Clone, Default)]
pub(crate) struct Keeper(pub(crate) Option<Arc<Keep>>);

impl std::fmt::Debug for Keeper {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Keeper").finish_non_exhaustive()
    }
}

/// The driver's handle to the committee discovery task.
pub(crate) struct Scout {
    /// The latest entry in the list of committees.
    pub(crate) files: Arc<Files>,
    /// Requests a search. The value is true if a connection has just broken.
    wishes: mpsc::Sender<bool>,
    /// When the client last made progress or had no outstanding requests.
    pub(crate) progress_at: Instant,
    quiet_until: Instant,
    in_vain: u32,
}

impl Scout {
    /// Starts the discovery task. If `follows` is false, the task only fetches the proofs for the
    /// client's own committee, which receipts need.
    pub(crate) fn start(
        files: Arc<Files>,
        follows: bool,
        keeper: Keeper,
    ) -> (Self, mpsc::Receiver<LatestCommittee>) {
        let ((wishes, wished), (found, findings)) = (mpsc::channel(2), mpsc::channel(1));
        if files.file.committee.epoch.0 > 0 {
            let _ = wishes.try_send(false);
        }
        tokio::spawn(search(files.file.clone(), follows, keeper, wished, found));
        (Self { files, wishes, progress_at: Instant(0), quiet_until: Instant(0), in_vain: 0 }, findings)
    }

    pub(crate) fn on_broken_link(&self) {
        // If the channel is full, a search is already pending.
        let _ = self.wishes.try_send(true);
    }

    pub(crate) fn doubt(&mut self, now: Instant) {
        if now >= self.quiet_until {
            self.quiet_until = Instant(now.0.saturating_add(DOUBT_US << self.in_vain));
            self.in_vain = (self.in_vain + 1).min(MOST_DOUBLINGS);
            let _ = self.wishes.try_send(false);
        }
    }

    pub(crate) fn on_turn(&mut self, now: Instant, is_waiting: bool) {
        if !is_waiting {
            self.progress_at = now;
        } else if now.0.saturating_sub(self.progress_at.0) >= DOUBT_US {
            self.doubt(now);
        }
    }
}

async fn search(
    mut file: CommitteeFile,
    follows: bool,
    keeper: Keeper,
    mut wished: mpsc::Receiver<bool>,
    found: mpsc::Sender<LatestCommittee>,
) {
    let mut proven = Lineage::new(file.committee.clone()).ok();
    let mut moved_at: Option<tokio::time::Instant> = None;
    while let Some(is_hasty) = wished.recv().await {
        if !follows && proven.is_some() {
            continue;
        }
        match LatestCommittee::search(&file, proven.clone(), &[], is_hasty).await {
            Ok(latest) if !follows && latest.file.committee != file.committee => {}
            Ok(latest) if latest.file == file && proven.is_some() => {}
            Ok(latest) => {
                if latest.file.committee == file.committee && proven.is_some() {
                    if moved_at.is_some_and(|at| at.elapsed() < MOVES_APART) {
                        continue;
                    }
                    moved_at = Some(tokio::time::Instant::now());
                }
                if let Some(keep) = keeper.0.as_ref().filter(|_| latest.file != file) {
                    keep(&latest);
                }
                (file, proven) = (latest.file.clone(), Some(latest.lineage.clone()));
                let _ = found.send(latest).await;
            }
            Err(error) => tracing::warn!(%error, "the client stays with its committee"),
        }
    }
}

impl Driver {
    /// Switches to the committee that a search has found. If the committee or any address has
    /// changed, replaces all connections.
    pub(crate) fn on_latest(
        &mut self,
        now: Instant,
        latest: LatestCommittee,
        events: &mut mpsc::Receiver<LinkEvent>,
    ) {
        let LatestCommittee { file, lineage, .. } = latest;
        if file == *self.scout.files.latest() {
            return self.pool.know_lineage(lineage);
        }
        // This should not fail, because a proven committee always has a valid size.
        if self.pool.enter(now, lineage).is_err() {
            return;
        }
        for (follower, _) in self.followers.values_mut() {
            let _ = follower.enter(&file.committee, Arc::new(Verifier::default()));
        }
        for (_, (replica, answer)) in std::mem::take(&mut self.reports) {
            let details = "the members have changed; ask again".into();
            drop(answer.send(Err(crate::ClientError::Unreachable { replica, details })));
        }
        self.links = file.committee.members.iter().map(|_| LinkSlot::default()).collect();
        *events = link::serve_all(&file);
        let files = Files::new(file);
        // This cannot fail, because only this task sets `next`, and only once per entry.
        let _ = self.scout.files.next.set(Arc::clone(&files));
        (self.scout.files, self.scout.quiet_until, self.scout.in_vain) = (files, now, 0);
    }
}
