//! The replicated record of the active logic and of each member's declared logic (E24).

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::logic::{Declaration, LogicName, Made};
use outvote_types::{Block, Committee, PublicKey, Request, Sequence, SequenceOffset};
use std::collections::BTreeMap;

/// A declaration counts only for this long after it was made. Nobody can therefore keep one back,
/// to use it after its replica has returned to the old program.
const FRESH_US: u64 = 30_000_000;

/// The row in the state that says which logic executes the next block.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct LogicRecord {
    /// `None` until a new cluster has agreed on its first logic.
    pub(crate) active: Option<LogicName>,
    /// The number of times that the active logic has been set.
    pub(crate) switches: u64,
    /// The entries by voting key. A member without one has joined since the last switch, and is
    /// assumed to have the active logic.
    members: BTreeMap<PublicKey, Entry>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct Entry {
    name: Option<LogicName>,
    /// The application's number of the first block that could contain the declaration. It orders a
    /// member's declarations, so that an old one cannot be replayed.
    number: Sequence,
}

/// Iterates over the members' declarations in a block, each with when it was made.
pub(crate) fn declarations_in<'a>(
    block: &'a Block,
    committee: &'a Committee,
) -> impl Iterator<Item = (&'a Request, Declaration, Made)> {
    block.batches.iter().flat_map(|batch| batch.requests.iter()).filter_map(|request| {
        let (declaration, made) = Declaration::of(&request.body)?;
        keys_of(committee).any(|key| key == request.body.session).then_some((request, declaration, made))
    })
}

fn keys_of(committee: &Committee) -> impl Iterator<Item = PublicKey> {
    committee.members.iter().map(|member| member.consensus_key)
}

fn quorum_of(committee: &Committee) -> usize {
    committee.quorum().map_or(usize::MAX, outvote_types::Quorum::quorum)
}

impl LogicRecord {
    /// Returns the logic that a member is known to have.
    pub(crate) fn name_of(&self, key: &PublicKey) -> Option<LogicName> {
        self.members.get(key).map_or(self.active, |entry| entry.name)
    }

    fn count(&self, name: LogicName, committee: &Committee) -> usize {
        keys_of(committee).filter(|key| self.name_of(key) == Some(name)).count()
    }

    /// Returns true if fewer members than a quorum have the active logic.
    pub(crate) fn is_paused(&self, committee: &Committee) -> bool {
        self.active.is_none_or(|active| self.count(active, committee) < quorum_of(committee))
    }

    /// Returns the logic that a quorum has, unless it is the active one.
    pub(crate) fn due(&self, committee: &Committee) -> Option<LogicName> {
        let needed = if injected_bugs::is_on(Bug::SwitchWithoutQuorum) { 1 } else { quorum_of(committee) };
        let mut names = keys_of(committee).filter_map(|key| self.name_of(&key));
        names.find(|name| Some(*name) != self.active && self.count(*name, committee) >= needed)
    }

    /// Returns the record after `block`, or `None` if the block has no declaration that counts.
    pub(crate) fn after(&self, block: &Block, committee: &Committee, origin: SequenceOffset) -> Option<Self> {
        let header = &block.header.body;
        let mut next: Option<Self> = None;
        for (request, declaration, made) in declarations_in(block, committee) {
            if made.after >= header.sequence || header.time.since(made.at) > FRESH_US {
                continue;
            }
            let key = request.body.session;
            let entry = Entry { name: Some(declaration.name), number: origin.number_of(made.after.next()) };
            let known = next.as_ref().unwrap_or(self).members.get(&key);
            if known.is_none_or(|known| known.number < entry.number) {
                next.get_or_insert_with(|| self.clone()).members.insert(key, entry);
            }
        }
        let mut next = next?;
        next.members.retain(|key, _| keys_of(committee).any(|member| member == *key));
        if let Some(name) = next.due(committee) {
            let previous = Entry { name: next.active, number: Sequence(0) };
            for key in keys_of(committee) {
                next.members.entry(key).or_insert(previous);
            }
            next.active = Some(name);
            next.switches = next.switches.saturating_add(1);
        }
        Some(next)
    }

    /// E28: returns the first record of a cluster that was founded without a named logic, if all
    /// members declare the same name in `block`. Stored blocks of 0.1.5 adopt a logic in this way.
    pub(crate) fn adopted_by_all_in(
        block: &Block,
        committee: &Committee,
        origin: SequenceOffset,
    ) -> Option<Self> {
        let record = Self::default().after(block, committee, origin)?;
        let name = record.active.filter(|name| *name != LogicName::UNNAMED)?;
        (record.count(name, committee) == committee.members.len()).then_some(record)
    }
}
