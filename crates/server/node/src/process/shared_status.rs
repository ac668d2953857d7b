//! The shared status report, which all threads keep up to date.

use super::partition::Partition;
use super::state_comparison::StateComparison;
use super::status::{LogicStatus, RulesStatus, UsedUpBudget, members_in_debt};
use super::{Clock, DiskSpace, Identity, ReplicaStatus, Status, locked};
use outvote_admission::StoredDebts;
use outvote_replica::Suspicion;
use outvote_types::{Committee, Digest, ReplicaId, Sequence, WallTime};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use tokio::sync::watch;

/// Holds the status report for all threads to read and update. Locks are held only briefly, to copy
/// data.
#[derive(Debug)]
pub(crate) struct SharedStatus {
    report: watch::Sender<Status>,
    /// The last executed block, updated immediately. The core updates the corresponding field in
    /// `report` later.
    executed: watch::Sender<Sequence>,
    /// True while a diverged state is being replaced. The core does not know this if the divergence
    /// was detected before a restart.
    is_repairing: AtomicBool,
    pub(crate) partition: Partition,
    logic: watch::Sender<Option<LogicStatus>>,
    pub(crate) space: Arc<DiskSpace>,
    /// The ledger's debts, as of the last time that a large one changed.
    debts: Mutex<StoredDebts>,
    comparison: Mutex<StateComparison>,
    /// How often this replica has suspected a leader since it started, for each reason.
    suspicions: Mutex<BTreeMap<Suspicion, u64>>,
    /// True while the core has slowed down because the cluster is idle (T9).
    is_quiet: AtomicBool,
    /// The application's rules version, once it is known.
    rules: Mutex<Option<RulesStatus>>,
    /// The age by which the history is erased, if it is (C22). It is set when the node starts.
    pub(crate) history_age: OnceLock<Option<Duration>>,
    /// The time by which the oldest history must be erased (C22), or 0.
    forget_by_us: AtomicU64,
}

impl SharedStatus {
    pub(crate) fn new(identity: &Identity) -> Self {
        let report = watch::Sender::new(Status::initial(&identity.committee, identity.me));
        Self {
            report,
            executed: watch::Sender::default(),
            is_repairing: AtomicBool::new(false),
            partition: Partition::default(),
            logic: watch::Sender::default(),
            space: Arc::default(),
            comparison: Mutex::default(),
            suspicions: Mutex::default(),
            debts: Mutex::default(),
            is_quiet: AtomicBool::new(false),
            rules: Mutex::default(),
            history_age: OnceLock::new(),
            forget_by_us: AtomicU64::new(0),
        }
    }

    /// Returns a copy of the latest report, with the current time.
    pub(crate) fn report(&self) -> Status {
        Status { now_us: Clock::wall().0, ..self.report.borrow().clone() }
    }

    /// Returns a receiver that is notified whenever the report changes.
    pub(crate) fn subscribe(&self) -> watch::Receiver<Status> {
        self.report.subscribe()
    }

    /// Calls `read` with the latest report, without copying it.
    pub(crate) fn read<T>(&self, read: impl FnOnce(&Status) -> T) -> T {
        read(&self.report.borrow())
    }

    /// Returns a receiver that tracks the last executed block.
    pub(crate) fn executed(&self) -> watch::Receiver<Sequence> {
        self.executed.subscribe()
    }

    pub(crate) fn set_executed(&self, sequence: Sequence) {
        self.executed.send_if_modified(|executed| std::mem::replace(executed, sequence) != sequence);
    }

    /// Returns true if `peer` has been heard from recently.
    pub(crate) fn reaches(&self, peer: ReplicaId) -> bool {
        self.report.borrow().replicas.get(peer.index()).is_some_and(|entry| entry.reachable)
    }

    /// Returns this replica's last executed sequence number according to the report.
    pub(crate) fn own_executed(&self) -> u64 {
        self.read(|report| report.replicas.get(usize::from(report.me)).map_or(0, |own| own.executed))
    }

    /// Updates the report. `change` must return true if it modified the report, so that subscribers
    /// are notified.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Status) -> bool) {
        self.report.send_if_modified(change);
    }

    /// Updates one replica's entry in the report.
    pub(crate) fn change_entry(&self, replica: ReplicaId, change: impl FnOnce(&mut ReplicaStatus)) {
        self.change(|report| report.change_entry(replica, change));
    }

    /// Records the executor's latest state digest.
    pub(crate) fn set_digest(&self, at: Sequence, digest: Digest) {
        self.comparison().record_own(at, digest);
        self.change(|report| {
            report.change_entry(ReplicaId(report.me), |own| {
                own.state_digest_at = at.0;
                own.state_digest = digest.to_hex();
            })
        });
    }

    /// C4: records whether a diverged state is currently being replaced.
    pub(crate) fn set_repairing(&self, is_repairing: bool) {
        self.is_repairing.store(is_repairing, Ordering::Relaxed);
        // The earlier digests may belong to a state that is being replaced.
        *self.comparison() = StateComparison::default();
    }

    /// Returns the comparison of this replica's state with the other members'.
    pub(crate) fn comparison(&self) -> MutexGuard<'_, StateComparison> {
        // Each update leaves valid data, even if the mutex is poisoned.
        self.comparison.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn count_suspicion(&self, reason: Suspicion) {
        let mut suspicions = locked(&self.suspicions);
        let count = suspicions.entry(reason).or_default();
        *count = count.saturating_add(1);
    }

    /// Returns how often each reason has made this replica suspect a leader.
    pub(crate) fn suspicions(&self) -> BTreeMap<Suspicion, u64> {
        locked(&self.suspicions).clone()
    }

    pub(crate) fn set_debts(&self, debts: StoredDebts) {
        *locked(&self.debts) = debts;
    }

    pub(crate) fn used_up_budgets(&self, committee: &Committee) -> Vec<UsedUpBudget> {
        UsedUpBudget::all_of(&locked(&self.debts), committee, Clock::wall())
    }

    pub(crate) fn members_in_debt(&self, committee: &Committee) -> Vec<u16> {
        members_in_debt(&locked(&self.debts), committee, Clock::wall())
    }

    pub(crate) fn set_logic(&self, logic: LogicStatus) {
        self.logic.send_replace(Some(logic));
    }

    pub(crate) fn logic(&self) -> Option<LogicStatus> {
        self.logic.borrow().clone()
    }

    /// Waits until the replica's program has the active logic.
    pub(crate) async fn until_logic_is_active(&self) {
        let mut updates = self.logic.subscribe();
        // This status owns the sender, so waiting cannot fail.
        drop(updates.wait_for(|logic| logic.as_ref().is_some_and(|logic| !logic.is_waiting())).await);
    }

    pub(crate) fn set_quiet(&self, is_quiet: bool) {
        self.is_quiet.store(is_quiet, Ordering::Relaxed);
    }

    pub(crate) fn is_quiet(&self) -> bool {
        self.is_quiet.load(Ordering::Relaxed)
    }

    pub(crate) fn change_rules(&self, change: impl FnOnce(&mut RulesStatus)) {
        change(locked(&self.rules).get_or_insert_default());
    }

    pub(crate) fn rules(&self) -> Option<RulesStatus> {
        locked(&self.rules).clone()
    }

    pub(crate) fn set_forget_by(&self, time: Option<WallTime>) {
        self.forget_by_us.store(time.map_or(0, |time| time.0), Ordering::Relaxed);
    }

    pub(crate) fn forget_by_us(&self) -> Option<u64> {
        Some(self.forget_by_us.load(Ordering::Relaxed)).filter(|time| *time > 0)
    }

    pub(crate) fn is_repairing(&self) -> bool {
        self.is_repairing.load(Ordering::Relaxed)
    }
}
