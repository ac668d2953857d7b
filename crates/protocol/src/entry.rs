//! Whether an epoch is to be entered, and with which promise (H13, H14). Whoever has the disks asks
//! here at every start, after each new border proof, and when its state has become durable.

use crate::record::{Promise, Record, Recovered, Voting};
use alloc::vec::Vec;
use outvote_types::planted::{self, Bug};
use outvote_types::{Base, Committee, Epoch, PublicKey, ReplicaId, Sequence};

/// What a home holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Found {
    /// Up to which block its state is durable.
    pub state: Sequence,
    /// The epoch of its newest log; that of a new home is 0.
    pub log: Option<Epoch>,
    /// What [`may_vote`] says of that log.
    pub may_vote: bool,
}

/// What is to be done next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// The newest log is of the present epoch. Each older one gets its [`closing`], durably; then
    /// the replica starts.
    Run {
        /// Its place in the committee.
        me: ReplicaId,
    },
    /// A log for the present epoch is to be made, whole or not at all. Then ask again.
    Enter {
        /// The place in the committee.
        me: ReplicaId,
        /// All that the log holds; without one the replica follows as an observer.
        promise: Option<Promise>,
    },
    /// The state behind the border is to be made durable, or copied first. Then ask again. The
    /// blocks up to the newest log's own border are to be executed from that log, if they are not
    /// yet: it may hold their only copies.
    Copy,
    /// This key is not one of the present committee. A former member executes its last blocks as
    /// with [`Copy`](Self::Copy).
    Outside,
    /// The log is of a later epoch than the proofs lead to: no replica may run.
    LacksProofs,
}

/// What the home with this consensus key is to do, where `present` is the latest committee that is
/// proven, and begins at `base`.
#[must_use]
pub fn entry(present: &Committee, base: &Base, key: &PublicKey, found: Found) -> Entry {
    let epoch = present.epoch();
    if found.log > Some(epoch) {
        // H13: nothing of an old epoch leaves once a later one has a log.
        return Entry::LacksProofs;
    }
    let mut places = (0..).map(ReplicaId).zip(&present.members);
    let Some((me, _)) = places.find(|(_, member)| member.consensus_key == *key) else {
        return Entry::Outside;
    };
    // H13: no log of this epoch leads up to the border, and no replica of it can judge such blocks.
    // That holds for a state that was lost later, too.
    if found.state < base.sequence && !planted::is_on(Bug::EntersBeforeState) {
        return Entry::Copy;
    }
    if found.log == Some(epoch) || epoch == Epoch(0) {
        return Entry::Run { me };
    }
    // H14: each border would otherwise give a wiped member back a vote whose past is unknown.
    let is_whole = (found.log.is_some() && found.may_vote) || planted::is_on(Bug::BorderHealsLostDisk);
    Entry::Enter { me, promise: is_whole.then(|| Promise::first(epoch, base)) }
}

/// H14: whether the log of this epoch has its promises, and may vote by them.
#[must_use]
pub fn may_vote(log: &Recovered, epoch: Epoch) -> bool {
    // D19, D24: a promise to vote no more is of no committee's epoch.
    !matches!(log.voting, Voting::Observer { .. })
        && !log.records.contains(&Record::Retired)
        && last_promise(log).is_some_and(|promise| promise.epoch == epoch)
}

/// H13, D24: the records with which an old log promises to vote no more; none if it has. Should the
/// new log be lost, this one then gives no second first promise.
#[must_use]
pub fn closing(log: &Recovered) -> Vec<Record> {
    let open =
        last_promise(log).filter(|promise| !promise.is_retired() && !planted::is_on(Bug::OldLogStaysOpen));
    open.map_or_else(Vec::new, |promise| alloc::vec![Record::Retired, Record::Promise(promise.retired())])
}

fn last_promise(log: &Recovered) -> Option<&Promise> {
    let promises = log.records.iter().filter_map(|record| match record {
        Record::Promise(promise) => Some(promise),
        _ => None,
    });
    promises.max_by_key(|promise| promise.counter)
}
