//! Membership maintenance during an epoch. Passes fully approved changes to the consensus core,
//! updates the status report and the files on disk, and deletes data that is no longer needed.

use super::epoch_runtime::NodeResources;
use super::epochs::blocking;
use super::evidence_files;
use super::web_announcement::WebAnnouncement;
use crate::ordering::CoreEvent;
use crate::process::{ChangeStatus, Clock, ForkStatus, Identity, NodeError, Status};
use crate::recovery::renewal;
use crate::replica_dir::{OfflineSince, SavedMembership, former_key, save_current_committee};
use outvote_membership::{Input, Role};
use outvote_replica::Event;
use outvote_session::CommitteeFile;
use outvote_types::{ReplicaId, WallTime};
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
    pub(super) role: Role,
    /// The committee and addresses that the connections and the committee file currently use.
    filed: CommitteeFile,
    renewals: usize,
    web_announcement: WebAnnouncement,
    offline_since: OfflineSince,
    /// The version and the absences that were last written to the `SavedMembership` file.
    /// `saved_at` is the time of that write.
    last_saved: (u64, OfflineSince),
    saved_at: Option<Instant>,
}

impl MembershipMaintenance {
    pub(super) fn new(resources: &NodeResources, offline_since: OfflineSince) -> Self {
        let filed = resources.state.identity().committee.clone();
        let version = *resources.state.changes.versions().borrow();
        let last_saved = (version, offline_since.clone());
        Self {
            role: Role::Behind,
            filed,
            renewals: 0,
            web_announcement: WebAnnouncement::new(resources.web_address.clone()),
            offline_since,
            last_saved,
            saved_at: None,
        }
    }

    /// Resets the state for a new runtime. Members that were unreachable stay marked as unreachable
    /// until they are heard from.
    pub(super) fn begin(&mut self, resources: &NodeResources, role: Role) {
        self.role = role;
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
        let me = resources.state.identity().me.index();
        let is_observer = |report: &Status| report.replicas.get(me).is_some_and(|own| own.observer);
        if self.role == Role::Member && resources.state.status.read(is_observer) {
            membership.handle(Input::BecameObserver);
        }
        let ledger = resources.service.ledger_status();
        let duties = membership.update(|membership| membership.maintain(ledger));
        if let Some((change, core)) = duties.submit.zip(resources.shutdown.core()) {
            // Sending fails only if the node is stopping.
            let _ = core.send(CoreEvent::replica(Event::Change(change)));
        }
        if self.role == Role::Member {
            self.web_announcement.try_announce(resources);
            self.record_offline_members(resources);
            resources.state.retention.set(duties.keep_blocks_from);
        }
        self.show(resources);
        keep_fetched_evidence(resources).await;
        self.follow_addresses(resources).await?;
        if duties.retires_previous_epoch {
            self.clear(resources).await;
        }
        self.save_membership(resources).await;
        Ok(())
    }

    fn show(&self, resources: &NodeResources) {
        let state = &resources.state;
        let executed = *resources.state.status.executed().borrow();
        let known = state.changes.known();
        let changes = known.change_reports(&resources.own().consensus_key, executed);
        let changes: Vec<_> = changes.into_iter().map(ChangeStatus::from).collect();
        let forks: Vec<_> = known.fork.iter().map(|fork| ForkStatus::from(fork.report.clone())).collect();
        let committee = &self.filed.committee;
        let members = (0..).zip(committee.members.iter());
        let entered = members.filter(|(_, member)| known.has_entered(member, committee.epoch()));
        let entered: Vec<u16> = entered.map(|(id, _)| id).collect();
        drop(known);
        state.status.change(|report| {
            let before = report.entered.len();
            report.entered.extend(entered);
            report.entered.sort_unstable();
            report.entered.dedup();
            let has_changed =
                report.entered.len() > before || report.changes != changes || report.forks != forks;
            report.changes = changes;
            report.forks = forks;
            has_changed
        });
    }

    /// H25: applies the members' latest addresses, and saves them for the next restart.
    async fn follow_addresses(&mut self, resources: &Arc<NodeResources>) -> Result<(), NodeError> {
        let (file, names) = resources.state.changes.known().addresses.file_of(&self.filed.committee);
        if file == self.filed {
            return Ok(());
        }
        // A restart prefers the installed committee file to the saved one, and only the signed
        // announcements to both. Without them, a cluster that has moved would not find itself.
        self.saved_at = None;
        self.save_membership(resources).await;
        self.filed = file.clone();
        // A member's own announcement replaces the address that the program has set for it.
        let listed = || file.committee.members.iter().zip(&file.addresses);
        // A proposed member is not in the file yet, and keeps its address.
        let is_listed =
            |key: &_, at: &str| listed().all(|(member, address)| member.link_key != *key || address == at);
        resources.state.connector.retain_moved(is_listed);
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
            resources.state.status.change_entry(id, |entry| {
                entry.address = address.clone();
                entry.http = http.clone();
            });
        }
        blocking(resources, move |resources| save_current_committee(&resources.home, &identity, &names)).await
    }

    /// Deletes the old logs (H17), and the consensus key that has left the committee (H21, H33). A
    /// failure is only logged, because stopping would not fix it.
    async fn clear(&mut self, resources: &Arc<NodeResources>) {
        let epoch = self.filed.committee.epoch();
        let role = self.role;
        let cleared = blocking(resources, move |resources| match role {
            Role::Member => {
                renewal::delete_previous_keys(&resources.home);
                resources.logs.delete_before(epoch)
            }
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
        self.last_saved = due;
        self.saved_at = Some(Instant::now());
        let notes = SavedMembership::of(&resources.state.changes.known(), self.last_saved.1.clone());
        if let Err(error) = blocking(resources, move |resources| notes.save(&resources.home)).await {
            tracing::warn!(%error, "cannot save the pending membership changes; they will be fetched from peers after a \
                    restart");
        }
    }
}

/// X4: reports and saves the proofs from earlier epochs that other members have provided.
async fn keep_fetched_evidence(resources: &Arc<NodeResources>) {
    let state = &resources.state;
    let fetched = resources.state.past_evidence.take_unsaved();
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
