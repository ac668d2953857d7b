//! Decides whether a replica must enter a new epoch, and with which voting state (H13, H14).
//!
//! The code that owns the disks calls this at every startup, after each new proof of a membership
//! change, and whenever the state has become durable.
//!
//! A replica always enters an epoch by starting from its disk, so the same code handles a crash at
//! any step. Without the proof, the replica continues in the old epoch. With the proof and an older
//! state, it replays the last blocks or copies the state. With that state, it creates the new log,
//! and with both logs, it closes the old one. After that, it abstains as after any restart.

use crate::record::{Record, Recovered, Voting, VotingState};
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Committee, Epoch, EpochBase, PublicKey, ReplicaId, Sequence};

/// The contents of a replica directory that determine its next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StartupFacts {
    /// The last block included in the durable state.
    pub state: Sequence,
    /// The epoch of the newest log, which is 0 in a new replica directory.
    pub log: Option<Epoch>,
    /// The result of [`may_vote`] for the newest log.
    pub may_vote: bool,
}

/// The next step for a replica directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartupStep {
    /// The newest log belongs to the current epoch. Durably append the [`closing`] records to each
    /// older log, and then start the replica.
    Run {
        /// The replica's index in the committee.
        me: ReplicaId,
    },
    /// Atomically create a log for the current epoch, and then call `entry` again.
    Enter {
        /// The replica's index in the committee.
        me: ReplicaId,
        /// The new log's only record. If it is `None`, the replica becomes an observer.
        promise: Option<VotingState>,
    },
    /// Make the state after the previous epoch's final block durable, copying it from a peer if
    /// necessary, and then call `entry` again. First execute any remaining blocks of the newest
    /// log, because it may have their only copies.
    Copy,
    /// This key is not in the current committee. A former member still executes its last blocks, as
    /// for [`Copy`](Self::Copy).
    Outside,
    /// The log belongs to a later epoch than the stored proofs reach, so the replica must not run.
    LacksProofs,
}

/// Returns the next step for the replica with consensus key `key`. `present` is the latest proven
/// committee, and `base` is the block from which its epoch starts.
#[must_use]
pub fn entry(present: &Committee, base: &EpochBase, key: &PublicKey, found: StartupFacts) -> StartupStep {
    let epoch = present.epoch();
    if found.log > Some(epoch) {
        // H13: never send messages in an old epoch once a later epoch has a log.
        return StartupStep::LacksProofs;
    }
    let mut places = (0..).map(ReplicaId).zip(&present.members);
    let Some((me, _)) = places.find(|(_, member)| member.consensus_key == *key) else {
        return StartupStep::Outside;
    };
    // H13: this epoch's replica can neither replay nor verify earlier blocks, so it needs the state
    // at the epoch's start. This also applies if the state was lost later.
    if found.state < base.sequence && !injected_bugs::is_on(Bug::EntersBeforeState) {
        return StartupStep::Copy;
    }
    if found.log == Some(epoch) || epoch == Epoch(0) {
        return StartupStep::Run { me };
    }
    // H14: otherwise every membership change would restore the vote of a wiped replica whose
    // earlier votes are unknown.
    let is_whole =
        (found.log.is_some() && found.may_vote) || injected_bugs::is_on(Bug::NewEpochHealsLostDisk);
    StartupStep::Enter { me, promise: is_whole.then(|| VotingState::first(epoch, base)) }
}

/// H14: returns true if the log has intact voting state that allows voting in `epoch`.
#[must_use]
pub fn may_vote(log: &Recovered, epoch: Epoch) -> bool {
    // D19, D24: a retirement record has an epoch that matches no committee.
    !matches!(log.voting, Voting::Observer { .. })
        && !log.records.contains(&Record::Retired)
        && last_promise(log).is_some_and(|promise| promise.epoch == epoch)
}

/// H13, D24: returns the records that permanently end voting in an old log, or none if it is
/// already closed. If the new log is lost, the old one then cannot grant a fresh voting state
/// again.
#[must_use]
pub fn closing(log: &Recovered) -> Vec<Record> {
    let open = last_promise(log)
        .filter(|promise| !promise.is_retired() && !injected_bugs::is_on(Bug::OldLogStaysOpen));
    open.map_or_else(Vec::new, |promise| alloc::vec![Record::Retired, Record::Promise(promise.retired())])
}

fn last_promise(log: &Recovered) -> Option<&VotingState> {
    let promises = log.records.iter().filter_map(|record| match record {
        Record::Promise(promise) => Some(promise),
        _ => None,
    });
    promises.max_by_key(|promise| promise.counter)
}
