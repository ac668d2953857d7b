//! A client follows its cluster from one committee to the next (H22).
//!
//! Members hang up at a border, and what they sign afterwards fails the old keys. So a client looks
//! for a later committee when a link breaks, a signature is bad, or nothing comes of its work.

use crate::driver::{Driver, LinkSlot};
use crate::latest::LatestCommittee;
use crate::link::{self, LinkEvent};
use outvote_crypto::{Lineage, Verifier};
use outvote_session::CommitteeFile;
use outvote_types::Instant;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::mpsc;

/// A doubt leads to a search at most so often, and work waits so long before it is one.
const DOUBT_US: u64 = 1_000_000;
/// A liar gives reason to doubt for ever, so the pauses between searches double up to 16 s.
const MOST_DOUBLINGS: u32 = 4;

/// A new address renews all links, and a liar could announce one after the other. One that
/// is found sooner after the last is dropped, and no timer brings it back: it takes a later search.
const MOVES_APART: Duration = Duration::from_secs(60);

/// A client's committees, from the one that it was made with. Each stays, since callers borrow it.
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

/// Who is told what a search has found.
#[derive(Clone, Default)]
pub(crate) struct Keeper(pub(crate) Option<Arc<Keep>>);

impl std::fmt::Debug for Keeper {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Keeper").finish_non_exhaustive()
    }
}

/// The driver's end of the task that searches.
pub(crate) struct Scout {
    /// The last of them.
    pub(crate) files: Arc<Files>,
    /// Asks for a search, and says whether a link has just broken.
    wishes: mpsc::Sender<bool>,
    /// When something last came of the client's work, or it had none.
    pub(crate) progress_at: Instant,
    quiet_until: Instant,
    in_vain: u32,
}

impl Scout {
    /// One that does not `follow` only fetches the proofs of its own committee, for receipts.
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
        // If the queue is full, a search is still to come.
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
    /// Goes on with what was found. New links take the place of all old ones, if any differs.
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
        // A proven committee has a size that works.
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
        // Only this task sets it, and only once.
        let _ = self.scout.files.next.set(Arc::clone(&files));
        (self.scout.files, self.scout.quiet_until, self.scout.in_vain) = (files, now, 0);
    }
}
