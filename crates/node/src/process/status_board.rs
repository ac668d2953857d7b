//! The report on the cluster, kept up to date by all threads.

use super::{Clock, Identity, ReplicaReport, Report};
use outvote_types::{Digest, ReplicaId, Sequence};
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::watch;

/// All threads write to it and read from it. Each lock is held for a copy only.
#[derive(Debug)]
pub(crate) struct StatusBoard {
    report: watch::Sender<Report>,
    /// The last executed block, at once: the report hears of it later, from the core.
    executed: watch::Sender<Sequence>,
    /// Whether a wrong state is being replaced. The core does not know if an earlier process found
    /// that out.
    is_repairing: AtomicBool,
}

impl StatusBoard {
    pub(crate) fn new(identity: &Identity) -> Self {
        let report = watch::Sender::new(Report::initial(&identity.committee, identity.me));
        Self { report, executed: watch::Sender::default(), is_repairing: AtomicBool::new(false) }
    }

    /// The latest report.
    pub(crate) fn report(&self) -> Report {
        Report { now_us: Clock::wall().0, ..self.report.borrow().clone() }
    }

    /// Wakes when the report changed.
    pub(crate) fn subscribe(&self) -> watch::Receiver<Report> {
        self.report.subscribe()
    }

    /// Looks at the latest report without a copy of it.
    pub(crate) fn read<T>(&self, look: impl FnOnce(&Report) -> T) -> T {
        look(&self.report.borrow())
    }

    /// The last executed block, and word of the next.
    pub(crate) fn executed(&self) -> watch::Receiver<Sequence> {
        self.executed.subscribe()
    }

    pub(crate) fn set_executed(&self, sequence: Sequence) {
        self.executed.send_if_modified(|executed| std::mem::replace(executed, sequence) != sequence);
    }

    /// Whether this member was heard of late.
    pub(crate) fn reaches(&self, peer: ReplicaId) -> bool {
        self.report.borrow().replicas.get(peer.index()).is_some_and(|entry| entry.reachable)
    }

    /// How far this replica has executed, as last reported.
    pub(crate) fn own_executed(&self) -> u64 {
        self.read(|report| report.replicas.get(usize::from(report.me)).map_or(0, |own| own.executed))
    }

    /// Changes the report; `change` says whether there is anything new.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Report) -> bool) {
        self.report.send_if_modified(change);
    }

    /// Changes what is said of one replica.
    pub(crate) fn change_entry(&self, replica: ReplicaId, change: impl FnOnce(&mut ReplicaReport)) {
        self.change(|report| report.change_entry(replica, change));
    }

    /// The executor's latest state digest.
    pub(crate) fn set_digest(&self, at: Sequence, digest: Digest) {
        self.change(|report| {
            report.change_entry(ReplicaId(report.me), |own| {
                own.state_digest_at = at.0;
                own.state_digest = digest.to_hex();
            })
        });
    }

    /// C4: a wrong state is being replaced, or no more.
    pub(crate) fn set_repairing(&self, is_repairing: bool) {
        self.is_repairing.store(is_repairing, Ordering::Relaxed);
    }

    pub(crate) fn is_repairing(&self) -> bool {
        self.is_repairing.load(Ordering::Relaxed)
    }
}
