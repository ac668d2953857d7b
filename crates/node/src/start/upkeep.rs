//! Membership maintenance during an epoch. Passes fully approved changes to the consensus core,
//! updates the status report and the files on disk, and deletes data that is no longer needed.

use super::epochs::{Role, blocking};
use super::roster::{Away, Notes, save_present};
use super::stint::Seat;
use super::{evidence_files, former_key};
use crate::ordering::CoreEvent;
use crate::process::{Clock, Identity, NodeError};
use crate::serving::NotedPlace;
use outvote_crypto::check_control;
use outvote_replica::Event;
use outvote_session::CommitteeFile;
use outvote_types::{Control, ReplicaId, WallTime};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The minimum interval between writes of the `Notes` file, so that a liar's gossip cannot cause
/// constant disk writes (B3).
const NOTED_EVERY: Duration = Duration::from_millis(200);
/// A member's absence is saved to disk once it has lasted this long, in microseconds.
const LONG_AWAY_US: u64 = 60_000_000;
/// The maximum number of address changes that are published to `NodeHandle`s, because every
/// published committee stays in memory (B1). Beyond this limit, only the connections and the files
/// on disk are updated.
const RENEWALS_MAX: usize = 4096;

/// The state of membership maintenance.
pub(super) struct Upkeep {
    role: Role,
    /// The membership change that was last passed to the consensus core.
    given: Option<Control>,
    /// True once the previous epoch's leftovers have been cleaned up.
    is_cleared: bool,
    /// The committee and addresses that the connections and the committee file currently use.
    filed: CommitteeFile,
    renewals: usize,
    /// H25: the address that `outvote init` wrote to this replica directory.
    own_place: Option<NotedPlace>,
    away: Away,
    /// The version and the absences that were last written to the `Notes` file. `noted_at` is the
    /// time of that write.
    noted: (u64, Away),
    noted_at: Option<Instant>,
}

impl Upkeep {
    pub(super) fn new(seat: &Seat, away: Away) -> Self {
        let (filed, version) =
            (seat.state.identity().committee.clone(), *seat.state.changes.versions().borrow());
        let noted = (version, away.clone());
        Self {
            role: Role::Behind,
            given: None,
            is_cleared: false,
            filed,
            renewals: 0,
            own_place: seat.home.own_place(),
            away,
            noted,
            noted_at: None,
        }
    }

    /// Resets the state for a new stint. Members that were unreachable stay marked as unreachable
    /// until they are heard from.
    pub(super) fn begin(&mut self, seat: &Seat, role: Role) {
        (self.role, self.given, self.is_cleared) = (role, None, false);
        self.filed = seat.state.identity().committee.clone();
        for (id, member) in (0..).map(ReplicaId).zip(self.filed.committee.members.iter()) {
            let since = self.away.get(&member.consensus_key).map(|since| since.0);
            seat.state.status.change_entry(id, |entry| entry.away_since_us = since);
        }
    }

    pub(super) fn note_absences(&mut self, seat: &Seat) {
        let members = self.filed.committee.members.iter();
        self.away = seat.state.status.read(|report| {
            let since = report.replicas.iter().map(|entry| entry.away_since_us.map(WallTime));
            members.zip(since).filter_map(|(member, since)| Some((member.consensus_key, since?))).collect()
        });
    }

    pub(super) async fn look(&mut self, seat: &Arc<Seat>) -> Result<(), NodeError> {
        let board = &seat.state.changes;
        board.tidy(Clock::wall());
        if self.role == Role::Member {
            let me = seat.state.identity().me.index();
            let is_observer =
                seat.state.status.read(|report| report.replicas.get(me).is_some_and(|own| own.observer));
            board.known().own.may_vote &= !is_observer;
            self.give_change(seat);
            self.note_absences(seat);
            let deletes_blocks = seat.config.limits.retain_blocks > 0;
            seat.state.retention.set(board.known().blocks_needed_from().filter(|_| deletes_blocks));
        }
        if self.role == Role::Newcomer {
            board.confirm_address(&*seat.scheme, self.own_place.as_ref());
        }
        self.show(seat);
        keep_fetched_evidence(seat).await;
        self.follow_addresses(seat).await?;
        self.clear(seat).await;
        self.keep_notes(seat).await;
        Ok(())
    }

    /// H6: keeps the consensus core supplied with a change for as long as the change has all
    /// required signatures. All members, including the leader, learn of the change at the same time
    /// (H7).
    fn give_change(&mut self, seat: &Seat) {
        let (board, lineage) = (&seat.state.changes, &seat.state.identity().lineage);
        let complete = {
            let known = board.known();
            known
                .complete_change(&seat.own().consensus_key)
                .filter(|_| known.lineage.epoch() == lineage.epoch())
        };
        if complete != self.given {
            self.given.clone_from(&complete);
            let check =
                |control| check_control(&board.verifier, lineage.present(), &lineage.base(), control).ok();
            // Sending fails only if the node is stopping.
            let _ = seat
                .ends
                .core()
                .map(|core| core.send(CoreEvent::replica(Event::Change(complete.and_then(check)))));
        }
    }

    fn show(&self, seat: &Seat) {
        let (state, executed) = (&seat.state, *seat.state.status.executed().borrow());
        let known = state.changes.known();
        let changes = known.change_reports(&seat.own().consensus_key, executed);
        let forks: Vec<_> = known.fork.iter().map(|fork| fork.report.clone()).collect();
        let (committee, epoch) = (&self.filed.committee, Some(self.filed.committee.epoch()));
        let has_entered = |member| known.heard(member).is_some_and(|heard| heard.standing.entered == epoch);
        let entered = (0..).zip(committee.members.iter()).filter(|(_, member)| has_entered(member));
        let entered: Vec<u16> = entered.map(|(id, _)| id).collect();
        drop(known);
        state.status.change(|report| {
            let before = report.entered.len();
            report.entered.extend(entered);
            report.entered.sort_unstable();
            report.entered.dedup();
            let is_news = report.entered.len() > before || report.changes != changes || report.forks != forks;
            (report.changes, report.forks) = (changes, forks);
            is_news
        });
    }

    /// H25: applies the members' latest addresses, and saves them for the next restart.
    async fn follow_addresses(&mut self, seat: &Arc<Seat>) -> Result<(), NodeError> {
        let (file, names) = seat.state.changes.known().addresses.file_of(&self.filed.committee);
        if file == self.filed {
            return Ok(());
        }
        self.filed = file.clone();
        let identity = Arc::new(Identity { committee: file, ..Identity::clone(seat.state.identity()) });
        if self.renewals < RENEWALS_MAX {
            self.renewals += 1;
            seat.state.identities.push(Arc::clone(&identity));
        }
        let links = seat.ends.links();
        for (id, (address, http)) in
            (0..).map(ReplicaId).zip(self.filed.addresses.iter().zip(&self.filed.http))
        {
            links.iter().for_each(|links| links.set_address(id, address));
            seat.state
                .status
                .change_entry(id, |entry| (entry.address, entry.http) = (address.clone(), http.clone()));
        }
        blocking(seat, move |seat| save_present(&seat.home, &identity, &names)).await
    }

    /// Once the current committee has a stable checkpoint, deletes the old logs (H17), or the
    /// consensus key if this node has left the committee (H21). A failure is only logged, because
    /// stopping would not fix it.
    async fn clear(&mut self, seat: &Arc<Seat>) {
        let (epoch, role) = (self.filed.committee.epoch(), self.role);
        let is_due = {
            let known = seat.state.changes.known();
            epoch.0 > 0 && known.lineage.epoch() == epoch && known.is_settled()
        };
        if self.is_cleared || !is_due {
            return;
        }
        self.is_cleared = true;
        let cleared = blocking(seat, move |seat| match role {
            Role::Member => seat.logs.delete_before(epoch),
            Role::Former => {
                former_key::delete(&seat.home.consensus_key());
                Ok(())
            }
            Role::Behind | Role::Newcomer => Ok(()),
        });
        if let Err(error) = cleared.await {
            tracing::error!(%error, "cannot delete the log of the previous epoch; the next start tries again");
        }
    }

    async fn keep_notes(&mut self, seat: &Arc<Seat>) {
        let now = Clock::wall();
        let long = self.away.iter().filter(|(_, since)| now.since(**since) >= LONG_AWAY_US);
        let due =
            (*seat.state.changes.versions().borrow(), long.map(|(key, since)| (*key, *since)).collect());
        if due == self.noted || self.noted_at.is_some_and(|at| at.elapsed() < NOTED_EVERY) {
            return;
        }
        (self.noted, self.noted_at) = (due, Some(Instant::now()));
        let notes = Notes::of(&seat.state.changes.known(), self.noted.1.clone());
        if let Err(error) = blocking(seat, move |seat| notes.save(&seat.home)).await {
            tracing::warn!(%error, "cannot save the pending membership changes; they will be fetched from peers after a \
                    restart");
        }
    }
}

/// X4: reports and saves the proofs from earlier epochs that other members have provided.
async fn keep_fetched_evidence(seat: &Arc<Seat>) {
    let (state, fetched) = (&seat.state, seat.state.past_evidence.take_unsaved());
    if fetched.is_empty() {
        return;
    }
    let save = move |seat: &Seat| {
        fetched.iter().try_for_each(|proof| evidence_files::save(seat, proof.epoch, &proof.evidence))
    };
    if let Err(error) = blocking(seat, save).await {
        tracing::warn!(%error, "cannot save evidence from an earlier epoch; it is fetched again after a restart");
    }
    let identity = state.identity();
    state.status.change(|report| {
        state.past_evidence.refresh(identity, &mut report.evidence);
        true
    });
}
