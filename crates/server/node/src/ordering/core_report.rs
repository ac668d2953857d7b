//! Publishes the core's view of the cluster to the status report and to the threads that serve
//! clients.

use super::reachability::Reachability;
use crate::process::{
    AuditRecord, Clock, EvidenceStatus, Forgery, Identity, ReplicaStatus, ReplyPolicy, SharedStatus, Status,
};
use outvote_replica::{Note, Record, Replica};
use outvote_types::evidence::Charge;
use outvote_types::{Evidence, ReplicaId, WallTime, encode};
use std::sync::Arc;

/// The maximum number of proofs in the report. This is generous, because the protocol layer keeps
/// only one per accused replica and kind.
const EVIDENCE_MAX: usize = 1024;
/// The maximum total length of the proofs in the report, so that the report always fits into one
/// message.
const EVIDENCE_CHARACTERS_MAX: usize = 512 * 1024;
/// A block's timestamp is reported as wrong if it is more than this many microseconds ahead of the
/// clocks. Smaller differences are normal clock skew between leaders.
const DATED_AHEAD_MIN_US: u64 = 1_000_000;

/// The shared state that the core updates for other threads to read.
pub(crate) struct CoreReport {
    pub(crate) identity: Arc<Identity>,
    pub(crate) status: Arc<SharedStatus>,
    pub(crate) policy: Arc<ReplyPolicy>,
    pub(crate) audit: Arc<AuditRecord>,
}

impl CoreReport {
    /// Returns true if a test has cut this replica off from `peer`.
    pub(super) fn is_cut_off(&self, peer: ReplicaId) -> bool {
        self.status.partition.is_cut_off(&self.identity, peer)
    }

    /// Records that a second process with this member's keys was detected.
    pub(super) fn record_duplicate(&self, peer: ReplicaId) {
        self.status.change_entry(peer, |entry| entry.twins_met = entry.twins_met.saturating_add(1));
    }

    /// Counts suspicions. X6: records the blocks whose client signatures are unverified or forged.
    pub(super) fn record_note(&self, note: &Note) {
        match *note {
            Note::Suspected { reason, .. } => self.status.count_suspicion(reason),
            Note::Unverified { sequence } => self.audit.add_unverified(sequence),
            Note::Forged { sequence, leader } => {
                self.audit.add_forgery(Forgery::new(
                    self.identity.committee.committee.epoch(),
                    sequence,
                    leader,
                ));
            }
            _ => {}
        }
    }

    /// Updates the report with the replica's own status and its peers' reachability.
    pub(super) fn renew(&self, replica: &Replica, behaviour: &str, reachability: &Reachability) {
        let status = replica.status();
        let me = self.identity.me;
        self.policy.set_hint(status.view, status.timeout_us);
        self.status.set_quiet(replica.is_quiet());
        self.status.change(|report| {
            let is_repairing = self.status.is_repairing();
            let mut changed = report.change_entry(me, |own| {
                fill(own, &status, behaviour, me);
                own.repairing |= is_repairing;
            });
            for entry in report.replicas.iter_mut().filter(|entry| entry.id != me.0) {
                let is_reachable = reachability.reaches(ReplicaId(entry.id));
                changed |= std::mem::replace(&mut entry.reachable, is_reachable) != is_reachable;
                if is_reachable == entry.away_since_us.is_some() {
                    entry.away_since_us = (!is_reachable).then(|| Clock::wall().0);
                    changed = true;
                }
                // H19: peer connections exist only within one epoch, so a reachable peer has
                // entered this epoch.
                if is_reachable && let Err(at) = report.entered.binary_search(&entry.id) {
                    report.entered.insert(at, entry.id);
                    changed = true;
                }
            }
            for peer in replica.peer_statuses().filter(|peer| peer.replica != me) {
                changed |= report.change_entry(peer.replica, |entry| {
                    entry.view = peer.view.0;
                    entry.committed = peer.committed.0;
                    entry.stable_checkpoint = peer.stable.0;
                    entry.sitting_out = peer.sitting_out;
                    entry.leader =
                        entry.reachable && status.view == peer.view && status.leader == peer.replica;
                });
            }
            // Use the time as the application sees it, because an earlier cluster's clocks may have
            // been wrong.
            let date = self.identity.origin().time_of(status.committed, status.committed_time);
            changed |= renew_date(report, me, date);
            if changed {
                report.now_us = Clock::wall().0;
            }
            changed
        });
    }

    /// X4: adds the evidence from the recovered log to the report. The protocol has recovered the
    /// same evidence and will not report it again.
    pub(crate) fn show_proofs(&self, records: &[Record]) {
        let committee = &self.identity.committee.committee;
        let Ok(quorum) = committee.quorum() else { return };
        for record in records {
            if let Record::Evidence(evidence) = record
                && let Some(charge) = evidence.charge(quorum, committee.epoch())
            {
                self.accuse(evidence, &charge);
            }
        }
    }

    /// Adds a proof to the report, unless it is already there or the report is full.
    pub(super) fn accuse(&self, evidence: &Evidence, charge: &Charge) {
        self.status.change(|report| {
            let id = evidence.id();
            let proof = hex::encode(encode(evidence));
            let characters =
                report.evidence.iter().map(|known| known.proof.len()).sum::<usize>() + proof.len();
            let is_full = report.evidence.len() >= EVIDENCE_MAX || characters > EVIDENCE_CHARACTERS_MAX;
            if is_full || report.evidence.iter().any(|known| known.id == id) {
                return false;
            }
            report.evidence.push(EvidenceStatus {
                id,
                accused: charge.accused.0,
                rule: charge.rule.describe().into(),
                view: charge.view.0,
                sequence: charge.sequence.0,
                proof,
            });
            true
        });
    }
}

/// W3: records the timestamp that new blocks receive, if it is ahead of the clocks. Returns true
/// if the report changed.
fn renew_date(report: &mut Status, me: ReplicaId, committed: WallTime) -> bool {
    let dated_us = dated_ahead(report, me, committed);
    if dated_us.is_some() && report.dated_us.is_none() {
        tracing::warn!(
            "new blocks get a timestamp in the future, because the replicas' clocks were once ahead. \
             The agreed time never goes back, so it stays at that date until the clocks catch up \
             (`Status::dated_us` has the date)"
        );
    }
    std::mem::replace(&mut report.dated_us, dated_us) != dated_us
}

/// Returns the last block's timestamp if it is ahead of the clocks. This can be determined only if
/// the other replicas' clocks confirm the local time.
fn dated_ahead(report: &Status, me: ReplicaId, committed: WallTime) -> Option<u64> {
    let own_ahead_us = report.replicas.get(me.index())?.clock_ahead_us.filter(|_| report.clocks_agree)?;
    let now_us = Clock::wall().0.saturating_add_signed(own_ahead_us.saturating_neg());
    (committed.0 > now_us.saturating_add(DATED_AHEAD_MIN_US)).then_some(committed.0)
}

fn fill(own: &mut ReplicaStatus, status: &outvote_replica::Status, behaviour: &str, me: ReplicaId) {
    own.reachable = true;
    own.leader = status.leader == me;
    own.view = status.view.0;
    own.committed = status.committed.0;
    own.executed = status.executed.0;
    own.stable_checkpoint = status.stable.0;
    own.sitting_out = status.sitting_out;
    own.observer = status.observer;
    own.may_vote = Some(!status.observer);
    own.repairing = status.diverged;
    own.view_changes = status.view_changes;
    own.pending = status.pending;
    own.behaviour = behaviour.into();
}
