//! Keeps a client connected to its cluster across membership changes (H22).
//!
//! Replicas close their client connections when an epoch ends, and their later signatures do not
//! verify against the old committee. The client therefore searches for a later committee when a
//! connection breaks, a signature is invalid, or its requests make no progress.

use crate::driver::{Driver, LinkSlot};
use crate::latest_committee::LatestCommittee;
use crate::link::{self, LinkEvent};
use outvote_crypto::{CommitteeChain, Verifier};
use outvote_session::CommitteeFile;
use outvote_transport::Connector;
use outvote_types::Instant;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::mpsc;

/// The minimum interval between searches that a suspected committee change triggers, in
/// microseconds. Requests that make no progress for this long also trigger a search.
const SEARCH_INTERVAL_US: u64 = 1_000_000;
/// A liar can trigger searches indefinitely, so the interval between them doubles, up to 16 s.
const MAX_DOUBLINGS: u32 = 4;
/// A replica may be offline for weeks, and each search opens a connection to every member. While a
/// quorum is connected, the interval therefore doubles up to about half an hour.
const MAX_ABSENT_DOUBLINGS: u32 = 11;

/// The minimum interval between address changes. Each change reopens all connections, and a liar
/// could announce new addresses continuously. A change that is found too soon is ignored until a
/// later search finds it again. No timer retries it.
const ADDRESS_CHANGE_INTERVAL: Duration = Duration::from_secs(60);

/// An append-only list of the committees that a client has used. Old entries are kept because
/// callers may still borrow them.
#[derive(Debug)]
pub(crate) struct CommitteeHistory {
    file: CommitteeFile,
    /// The way to the members, which is the same in all entries.
    pub(crate) connector: Connector,
    next: OnceLock<Arc<CommitteeHistory>>,
}

impl CommitteeHistory {
    pub(crate) fn new(file: CommitteeFile, connector: Connector) -> Arc<Self> {
        Arc::new(Self { file, connector, next: OnceLock::new() })
    }

    pub(crate) fn latest(&self) -> &CommitteeFile {
        let mut committees = self;
        while let Some(next) = committees.next.get() {
            committees = next;
        }
        &committees.file
    }
}

type ChangeFn = dyn Fn(&LatestCommittee) + Send + Sync;

/// The optional callback that is notified when a search finds a new committee or new addresses.
#[derive(Clone, Default)]
pub(crate) struct ChangeCallback(pub(crate) Option<Arc<ChangeFn>>);

impl std::fmt::Debug for ChangeCallback {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Keeper").finish_non_exhaustive()
    }
}

/// The driver's handle to the committee discovery task.
pub(crate) struct CommitteeDiscovery {
    /// The latest entry in the list of committees.
    pub(crate) committees: Arc<CommitteeHistory>,
    /// Requests a search. The value is true if a connection has just broken.
    search_requests: mpsc::Sender<bool>,
    /// When the client last made progress or had no outstanding requests.
    pub(crate) progress_at: Instant,
    /// True if the requests were already stalled in the previous iteration.
    was_stalled: bool,
    next_search_at: Instant,
    failed_attempts: u32,
    /// When to search for an absent replica again, and how often that interval has doubled.
    absent_search: (Instant, u32),
}

impl CommitteeDiscovery {
    /// Starts the discovery task. If `follows` is false, the task only fetches the proofs for the
    /// client's own committee, which receipts need.
    pub(crate) fn start(
        committees: Arc<CommitteeHistory>,
        follows: bool,
        on_change: ChangeCallback,
    ) -> (Self, mpsc::Receiver<LatestCommittee>) {
        let (search_requests, requests) = mpsc::channel(2);
        let (found, discoveries) = mpsc::channel(1);
        if committees.file.committee.epoch.0 > 0 {
            let _ = search_requests.try_send(false);
        }
        tokio::spawn(search(
            committees.connector.clone(),
            committees.file.clone(),
            follows,
            on_change,
            requests,
            found,
        ));
        (
            Self {
                committees,
                search_requests,
                progress_at: Instant(0),
                was_stalled: false,
                next_search_at: Instant(0),
                failed_attempts: 0,
                absent_search: (Instant(0), 0),
            },
            discoveries,
        )
    }

    pub(crate) fn on_broken_link(&mut self) {
        self.absent_search = (Instant(0), 0);
        // If the channel is full, a search is already pending.
        let _ = self.search_requests.try_send(true);
    }

    /// Searches for the new address of a replica that the client can do without.
    pub(crate) fn look_for_absent(&mut self, now: Instant) {
        let (due, doublings) = self.absent_search;
        if now >= due.max(self.next_search_at) {
            let next = now.plus(SEARCH_INTERVAL_US << doublings);
            self.absent_search = (next, (doublings + 1).min(MAX_ABSENT_DOUBLINGS));
            self.suspect_change(now);
        }
    }

    pub(crate) fn suspect_change(&mut self, now: Instant) {
        if now >= self.next_search_at {
            self.next_search_at = Instant(now.0.saturating_add(SEARCH_INTERVAL_US << self.failed_attempts));
            self.failed_attempts = (self.failed_attempts + 1).min(MAX_DOUBLINGS);
            let _ = self.search_requests.try_send(false);
        }
    }

    pub(crate) fn on_iteration(&mut self, now: Instant, is_waiting: bool) {
        if !is_waiting {
            self.progress_at = now;
        }
        let is_stalled = self.is_stalled(now);
        // Somebody has begun to wait, and an absent replica may be back without having said so.
        if !std::mem::replace(&mut self.was_stalled, is_stalled) && is_stalled {
            self.committees.connector.retry_absent();
        }
        if is_stalled {
            self.suspect_change(now);
        }
    }

    pub(crate) const fn is_stalled(&self, now: Instant) -> bool {
        now.0.saturating_sub(self.progress_at.0) >= SEARCH_INTERVAL_US
    }
}

async fn search(
    connector: Connector,
    mut file: CommitteeFile,
    follows: bool,
    on_change: ChangeCallback,
    mut requests: mpsc::Receiver<bool>,
    found: mpsc::Sender<LatestCommittee>,
) {
    let mut proven = CommitteeChain::new(file.committee.clone()).ok();
    let mut moved_at: Option<tokio::time::Instant> = None;
    while let Some(is_urgent) = requests.recv().await {
        if !follows && proven.is_some() {
            continue;
        }
        match LatestCommittee::search(&connector, &file, proven.clone(), &[], is_urgent).await {
            Ok(latest) if !follows && latest.file.committee != file.committee => {}
            Ok(latest) if latest.file == file && proven.is_some() => {}
            Ok(latest) => {
                if latest.file.committee == file.committee && proven.is_some() {
                    if moved_at.is_some_and(|at| at.elapsed() < ADDRESS_CHANGE_INTERVAL) {
                        continue;
                    }
                    moved_at = Some(tokio::time::Instant::now());
                }
                if let Some(callback) = on_change.0.as_ref().filter(|_| latest.file != file) {
                    callback(&latest);
                }
                file = latest.file.clone();
                proven = Some(latest.lineage.clone());
                let _ = found.send(latest).await;
            }
            Err(error) => {
                tracing::warn!(%error, "could not discover a newer committee; keeping the current one")
            }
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
        if file == *self.discovery.committees.latest() {
            return self.pool.set_committee_chain(lineage);
        }
        // This should not fail, because a proven committee always has a valid size.
        if self.pool.switch_committee(now, lineage).is_err() {
            return;
        }
        for (subscriber, _) in self.subscribers.values_mut() {
            let _ = subscriber.switch_committee(&file.committee, Arc::new(Verifier::default()));
        }
        for (_, (replica, responder)) in std::mem::take(&mut self.reports) {
            let details = "the cluster's membership has changed. Try again".into();
            drop(responder.send(Err(crate::ClientError::Unreachable { replica, details })));
        }
        self.links = file.committee.members.iter().map(|_| LinkSlot::default()).collect();
        self.on_listener_lost(now, None);
        let connector = self.discovery.committees.connector.clone();
        *events = link::serve_all(&file, &connector);
        let committees = CommitteeHistory::new(file, connector);
        // This cannot fail, because only this task sets `next`, and only once per entry.
        let _ = self.discovery.committees.next.set(Arc::clone(&committees));
        self.discovery.committees = committees;
        self.discovery.next_search_at = now;
        self.discovery.failed_attempts = 0;
        self.publish_reachability();
    }
}
