//! Holds back outgoing messages until the log records that they depend on are durable (D1 to D3).

use outvote_protocol::{Draft, Recipients, WriteId};
use outvote_types::Vote;
use outvote_types::injected_bugs::{self, Bug};
use std::collections::BTreeMap;

/// The maximum number of messages waiting for the disk, which only a long-stuck disk reaches.
/// Further messages are dropped. That only costs time, because the protocol retransmits them.
pub(crate) const MAX_WITHHELD: usize = 4096;

/// An unsigned outgoing message and its recipients.
#[derive(Clone, Debug)]
pub(crate) struct Outgoing {
    pub(crate) to: Recipients,
    pub(crate) draft: Draft,
}

/// Holds outgoing messages until the writes that they depend on are durable.
#[derive(Debug, Default)]
pub(crate) struct Gate {
    /// The highest durable ticket, or `None` before this process's first flush.
    durable: Option<WriteId>,
    /// The held messages in their original order, keyed by the ticket that they wait for. None of
    /// these tickets is durable yet.
    waiting: BTreeMap<WriteId, Vec<Outgoing>>,
    /// The number of held messages, at most [`MAX_WITHHELD`].
    count: usize,
}

/// The gate's decision about an outgoing message.
#[derive(Debug)]
pub(crate) enum GateDecision {
    /// The message may be sent now.
    Free(Outgoing),
    /// The message is held until its write is durable.
    Withheld,
    /// The message was dropped because the gate is full. The protocol will retransmit it.
    Full,
}

impl Gate {
    /// Passes a message through, or holds it until the write `after` is durable.
    pub(crate) fn admit(&mut self, outgoing: Outgoing, after: Option<WriteId>) -> GateDecision {
        // D1, D2, D3: a message with a ticket waits for that write. D6: all others are sent
        // immediately, so that a replica with a slow disk is not mistaken for a liar.
        let Some(ticket) = after.filter(|ticket| Some(*ticket) > self.durable) else {
            return GateDecision::Free(outgoing);
        };
        if self.count >= MAX_WITHHELD {
            return GateDecision::Full;
        }
        let line = self.waiting.entry(ticket).or_default();
        // A repeated message, such as SUSPECT or HEARTBEAT, replaces the waiting one, so that
        // copies do not pile up while the disk is stuck.
        if let Some(same) = line.iter_mut().find(|earlier| supersedes(&outgoing, earlier)) {
            *same = outgoing;
        } else {
            line.push(outgoing);
            self.count += 1;
        }
        GateDecision::Withheld
    }

    /// Marks all writes up to `ticket` as durable, and returns the released messages in order.
    pub(crate) fn open(&mut self, ticket: WriteId) -> Vec<Outgoing> {
        self.durable = self.durable.max(Some(ticket));
        let last = WriteId(ticket.0.saturating_add(u64::from(injected_bugs::is_on(Bug::GateOffByOne))));
        let mut free = Vec::new();
        while let Some(first) = self.waiting.first_entry().filter(|first| *first.key() <= last) {
            let mut line = first.remove();
            // Usually only one ticket is released, and its vector can be reused.
            if free.is_empty() {
                free = line;
            } else {
                free.append(&mut line);
            }
        }
        self.count -= free.len();
        free
    }

    /// Returns the waiting COMMIT vote, if it is the only held message.
    pub(crate) fn only_commit(&self) -> Option<Vote> {
        match self.waiting.values().next().map(Vec::as_slice) {
            Some([Outgoing { draft: Draft::Commit(vote), .. }]) if self.count == 1 => Some(*vote),
            _ => None,
        }
    }

    /// Returns the number of held messages.
    pub(crate) const fn count(&self) -> usize {
        self.count
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.count <= MAX_WITHHELD, "the number of held messages exceeds the limit");
        assert_eq!(
            self.count,
            self.waiting.values().map(Vec::len).sum::<usize>(),
            "the count of held messages is wrong"
        );
        assert!(
            self.waiting.keys().all(|ticket| Some(*ticket) > self.durable),
            "a message is still held although its write is durable"
        );
    }
}

/// Returns true if `new` makes `old` redundant.
fn supersedes(new: &Outgoing, old: &Outgoing) -> bool {
    new.to == old.to
        && match (&new.draft, &old.draft) {
            (Draft::Suspect(new), Draft::Suspect(old)) => new == old,
            (Draft::Heartbeat(new), Draft::Heartbeat(old)) => new.view == old.view,
            (Draft::Status(new), Draft::Status(old)) => new.replica == old.replica,
            (Draft::ViewChange { head: new, .. }, Draft::ViewChange { head: old, .. }) => new == old,
            (Draft::Commit(new), Draft::Commit(old)) => new == old,
            (Draft::Prepare { vote: new, .. }, Draft::Prepare { vote: old, .. }) => new == old,
            (Draft::Checkpoint(new), Draft::Checkpoint(old)) => new == old,
            _ => false,
        }
}
