//! Counts rejected and failed connections, and logs each distinct reason only once per period.

use outvote_types::ReplicaId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The maximum number of distinct reasons logged per period for unknown hosts. They can invent
/// reasons by presenting new keys, and must neither fill the disk nor crowd out the replicas'
/// reasons.
const UNKNOWN_HOST_REASONS_MAX: usize = 64;
/// The corresponding limit for each replica, because a liar can vary its reasons too.
const MEMBERS_REASONS_MAX: usize = 8;
/// A reason that persists is logged again after this long.
const PERIOD: Duration = Duration::from_secs(600);

/// The reason why a connection failed, and whom it concerns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FailureReason {
    /// The other side presented no replica's key.
    UnknownHost(String),
    /// The other side is the replica with this ID.
    Member(ReplicaId, String),
}

impl FailureReason {
    /// Returns the reason's text.
    #[must_use]
    pub fn words(&self) -> &str {
        match self {
            Self::UnknownHost(text) | Self::Member(_, text) => text,
        }
    }
}

impl From<&str> for FailureReason {
    fn from(text: &str) -> Self {
        Self::UnknownHost(text.into())
    }
}

impl From<String> for FailureReason {
    fn from(text: String) -> Self {
        Self::UnknownHost(text)
    }
}

#[derive(Debug)]
struct LoggedReasons {
    since: Instant,
    strangers: BTreeSet<String>,
    members: BTreeMap<ReplicaId, BTreeSet<String>>,
    count: u64,
    last: Option<String>,
}

/// A count of connection failures, and the reasons logged in the current period.
#[derive(Debug)]
pub struct FailureLog(Mutex<LoggedReasons>);

impl Default for FailureLog {
    fn default() -> Self {
        Self(Mutex::new(LoggedReasons {
            since: Instant::now(),
            strangers: BTreeSet::new(),
            members: BTreeMap::new(),
            count: 0,
            last: None,
        }))
    }
}

impl FailureLog {
    fn lock(&self) -> MutexGuard<'_, LoggedReasons> {
        // Ignoring poisoning is safe, because the counters and strings have no invariants.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts a failure, and returns true if its reason should be logged now.
    pub fn count(&self, now: Instant, reason: &FailureReason) -> bool {
        let mut logged = self.lock();
        logged.count += 1;
        logged.last = Some(reason.words().to_owned());
        if now.saturating_duration_since(logged.since) >= PERIOD {
            logged.since = now;
            logged.strangers.clear();
            logged.members.clear();
        }
        let (max, reasons) = match reason {
            FailureReason::UnknownHost(_) => (UNKNOWN_HOST_REASONS_MAX, &mut logged.strangers),
            FailureReason::Member(id, _) => (MEMBERS_REASONS_MAX, logged.members.entry(*id).or_default()),
        };
        reasons.len() < max && reasons.insert(reason.words().to_owned())
    }

    /// Returns the number of failures and the latest reason.
    #[must_use]
    pub fn so_far(&self) -> (u64, Option<String>) {
        let logged = self.lock();
        (logged.count, logged.last.clone())
    }
}
