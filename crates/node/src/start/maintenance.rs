//! Membership maintenance during an epoch. Passes fully approved changes to the consensus core,
//! updates the status report and the files on disk, and deletes data that is no longer needed.

use super::epoch_runtime::NodeResources;
use super::epochs::{Role, blocking};
use super::membership_files::{OfflineSince, SavedMembership, save_current_committee};
use super::web_announcement::WebAnnouncement;
use super::{evidence_files, former_key};
use crate::ordering::CoreEvent;
use crate::process::{Clock, Identity, NodeError};
use crate::serving::SavedAddress;
use outvote_crypto::check_signed_change;
use outvote_replica::Event;
use outvote_session::CommitteeFile;
use outvote_types::{ReplicaId, SignedChange, WallTime};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The minimum interval between writes of the `SavedMembership` file, so that a liar's gossip
/// cannot cause constant disk writes (B3).
const SAVE_INTERVAL: Duration = Duration::from_millis(200);
/// A member's absence is saved to disk once it has lasted this long, in microseconds.
const LONG_OFFLINE_US: u64 = 60_000_000;
/// The maximum number of address changes that are published to `NodeHandle`s, because every
/// published committee stays in memory (B1). Beyond this limit, only the connections and the files
/// on disk are updated.
const RENEWALS_MAX: usize = 4096;

/// The state of membership maintenance.
pub(super) struct MembershipMaintenance {
    role: Role,
    /// The membership change that was last passed to the consensus core.
    given: Option<SignedChange>,
    /// True once the previous epoch's leftovers have been cleaned up.
    is_cleared: bool,
    /// The committee and addresses that the connections and the committee file currently use.
    filed: CommitteeFile,
    renewals: usize,
    /// H25: the address that `outvote init` wrote to this replica directory.
    own_place: Option<SavedAddress>,
    web_announcement: WebAnnouncement,
    offline_since: OfflineSince,
    /// The version and the absences that were last written to the `SavedMembership` file.
    /// `saved_at` is the time of that write.
    last_saved: (u64, OfflineSince),
    saved_at: Option<Instant>,
}

impl MembershipMaintenance {
    pub(super) fn new(resources: &NodeResources, offline_since: OfflineSince) -> Self {
        let (filed, version) =
            (resources.state.identity().committee.clone(), *resources.state.changes.versions().borrow());
        let last_saved = (version, offline_since.clone());
        let mut own_place = resources.home.own_place();
        if let (Some(saved), Some(http)) = (&mut own_place, &resources.web_address) {
            saved.place.http.clone_from(http);
        }
        Self {
            role: Role::Behind,
            given: None,
            is_cleared: false,
            filed,
            renewals: 0,
            own_place,
            web_announcement: WebAnnouncement::new(resources.web_address.clone()),
            offline_since,
            last_saved,
            saved_at: None,
        }
    }

    /// Resets the state for a new runtime. Members that were unreachable stay marked as unreachable
    /// until they are heard from.
    pub(super) fn begin(&mut self, resources: &NodeResources, role: Role) {
        (self.role, self.given, self.is_cleared) = (role, None, false);
        self.filed = resources.state.identity().committee.clone();
        for (id, member) in (0..).map(ReplicaId).zip(self.filed.committee.members.iter()) {
            let since = self.offline_since.get(&member.consensus_key).map(|since| since.0);
            resources.state.status.change_entry(id, |entry| entry.away_since_us = since);
        }
    }

    pub(super) fn record_offline_members(&mut self, resources: &NodeResources) {
        let members = self.filed.committee.members.iter();
        self.offline_since = resources.state.status.read(|report| {
            let since = report.replicas.iter().map(|entry| entry.away_since_us.map(WallTime));
            members.zip(since).filter_map(|(member, since)| Some((member.consensus_key, since?))).collect()
        });
    }

    pub(super) async fn run_once(&mut self, resources: &Arc<NodeResources>) -> Result<(), NodeError> {
        let membership = &resources.state.changes;
        membership.prune(Clock::wall());
        if self.role == Role::Member {
            let me = resources.state.identity().me.index();
            let is_observer =
                resources.state.status.read(|report| report.replicas.get(me).is_some_and(|own| own.observer));
            membership.known().own.may_vote &= !is_observer;
            self.submit_change(resources);
            self.web_announcement.try_announce(resources);
            self.record_offline_members(resources);
            let deletes_blocks = resources.config.limits.retain_blocks > 0;
            resources.state.retention.set(membership.known().blocks_needed_from().filter(|_| deletes_blocks));
        }
        if self.role == Role::Newcomer {
            membership.confirm_address(&*resources.scheme, self.own_place.as_ref());
        }
        self.show(resources);
        keep_fetched_evidence(resources).await;
        self.follow_addresses(resources).await?;
        self.clear(resources).await;
        self.save_membership(resources).await;
        Ok(())
    }

    /// H6: keeps the consensus core supplied with a change for as long as the change has all
    /// required signatures. All members, including the leader, learn of the change at the same time
    /// (H7).
    fn submit_change(&mut self, resources: &NodeResources) {
        let (membership, lineage) = (&resources.state.changes, &resources.state.identity().lineage);
        let complete = {
            let known = membership.known();
            known
                .complete_change(&resources.own().consensus_key)
                .filter(|_| known.lineage.epoch() == lineage.epoch())
        };
        if complete != self.given {
            self.given.clone_from(&complete);
            let check = |control| {
                check_signed_change(&membership.verifier, lineage.present(), &lineage.base(), control).ok()
            };
            // Sending fails only if the node is stopping.
            let _ = resources
                .shutdown
                .core()
                .map(|core| core.send(CoreEvent::replica(Event::Change(complete.and_then(check)))));
        }
    }

    fn show(&self, resources: &NodeResources) {
        let (state, executed) = (&resources.state, *resources.state.status.executed().borrow());
        let known = state.changes.known();
        let changes = known.change_reports(&resources.own().consensus_key, executed);
        let forks: Vec<_> = known.fork.iter().map(|fork| fork.report.clone()).collect();
        let (committee, epoch) = (&self.filed.committee, Some(self.filed.committee.epoch()));
        let has_entered =
            |member| known.heard(member).is_some_and(|heard| heard.node_status.entered == epoch);
        let entered = (0..).zip(committee.members.iter()).filter(|(_, member)| has_entered(member));
        let entered: Vec<u16> = entered.map(|(id, _)| id).collect();
        drop(known);
        state.status.change(|report| {
            let before = report.entered.len();
            report.entered.extend(entered);
            report.entered.sort_unstable();
            report.entered.dedup();
            let has_changed =
                report.entered.len() > before || report.changes != changes || report.forks != forks;
            (report.changes, report.forks) = (changes, forks);
            has_changed
        });
    }

    /// H25: applies the members' latest addresses, and saves them for the next restart.
    async fn follow_addresses(&mut self, resources: &Arc<NodeResources>) -> Result<(), NodeError> {
        let (file, names) = resources.state.changes.known().addresses.file_of(&self.filed.committee);
        if file == self.filed {
            return Ok(());
        }
        self.filed = file.clone();
        let identity = Arc::new(Identity { committee: file, ..Identity::clone(resources.state.identity()) });
        if self.renewals < RENEWALS_MAX {
            self.renewals += 1;
            resources.state.identities.push(Arc::clone(&identity));
        }
        let links = resources.shutdown.links();
        for (id, (address, http)) in
            (0..).map(ReplicaId).zip(self.filed.addresses.iter().zip(&self.filed.http))
        {
            links.iter().for_each(|links| links.set_address(id, address));
            resources
                .state
                .status
                .change_entry(id, |entry| (entry.address, entry.http) = (address.clone(), http.clone()));
        }
        blocking(resources, move |resources| save_current_committee(&resources.home, &identity, &names)).await
    }

    /// Once the current committee has a stable checkpoint, deletes the old logs (H17), or the
    /// consensus key if this node has left the committee (H21). A failure is only logged, because
    /// stopping would not fix it.
    async fn clear(&mut self, resources: &Arc<NodeResources>) {
        let (epoch, role) = (self.filed.committee.epoch(), self.role);
        let is_due = {
            let known = resources.state.changes.known();
            epoch.0 > 0 && known.lineage.epoch() == epoch && known.is_flush_done()
        };
        if self.is_cleared || !is_due {
            return;
        }
        self.is_cleared = true;
        let cleared = blocking(resources, move |resources| match role {
            Role::Member => resources.logs.delete_before(epoch),
            Role::Former => {
                former_key::delete(&resources.home.consensus_key());
                Ok(())
            }
            Role::Behind | Role::Newcomer => Ok(()),
        });
        if let Err(error) = cleared.await {
            tracing::error!(%error, "cannot delete the log of the previous epoch (from before the last \
                 membership change); the next start tries again");
        }
    }

    async fn save_membership(&mut self, resources: &Arc<NodeResources>) {
        let now = Clock::wall();
        let long = self.offline_since.iter().filter(|(_, since)| now.since(**since) >= LONG_OFFLINE_US);
        let due =
            (*resources.state.changes.versions().borrow(), long.map(|(key, since)| (*key, *since)).collect());
        if due == self.last_saved || self.saved_at.is_some_and(|at| at.elapsed() < SAVE_INTERVAL) {
            return;
        }
        (self.last_saved, self.saved_at) = (due, Some(Instant::now()));
        let notes = SavedMembership::of(&resources.state.changes.known(), self.last_saved.1.clone());
        if let Err(error) = blocking(resources, move |resources| notes.save(&resources.home)).await {
            tracing::warn!(%error, "cannot save the pending membership changes; they will be fetched from peers after a \
                    restart");
        }
    }
}

/// X4: reports and saves the proofs from earlier epochs that other members have provided.
async fn keep_fetched_evidence(resources: &Arc<NodeResources>) {
    let (state, fetched) = (&resources.state, resources.state.past_evidence.take_unsaved());
    if fetched.is_empty() {
        return;
    }
    let save = move |resources: &NodeResources| {
        fetched.iter().try_for_each(|proof| evidence_files::save(resources, proof.epoch, &proof.evidence))
    };
    if let Err(error) = blocking(resources, save).await {
        tracing::warn!(%error, "cannot save evidence from an earlier epoch (before a membership change); \
             the evidence is fetched again after a restart");
    }
    let identity = state.identity();
    state.status.change(|report| {
        state.past_evidence.refresh(identity, &mut report.evidence);
        true
    });
}
