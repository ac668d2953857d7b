//! Delays voting in a new epoch until enough peers have been heard (H16).
//!
//! The disk may be a backup from before the membership change. The replica may then have voted in
//! this epoch without remembering it, and its peers need the chance to show it those votes.

use crate::agreement::CurrentView;
use crate::limits::EARLY_MESSAGES_PER_PEER;
use crate::record::Justification;
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::{BoundedVec, Message, ReplicaId, View};

/// The state of a replica that is waiting to cast its first vote in an epoch.
#[derive(Debug)]
pub(crate) struct EpochEntry {
    /// Whether the log contained nothing but its first voting state record.
    first_start: bool,
    /// Buffered messages from peers that have already entered the epoch.
    early: Vec<(ReplicaId, Message)>,
}

impl EpochEntry {
    pub(super) const fn new(first_start: bool) -> Self {
        Self { first_start, early: Vec::new() }
    }

    /// B2: buffers a few small messages per peer, to avoid waiting for their retransmission (T6).
    pub(crate) fn put_off(&mut self, from: ReplicaId, mut message: Message) {
        match &mut message {
            // N9: drop the batches to save memory. They can be fetched later.
            Message::Propose(propose) => propose.batches = BoundedVec::default(),
            Message::Relay(_)
            | Message::Fetch(_)
            | Message::Data(_)
            | Message::Heartbeat(_)
            | Message::Pace(_) => return,
            _ => {}
        }
        if self.early.iter().filter(|(sender, _)| *sender == from).count() < EARLY_MESSAGES_PER_PEER {
            self.early.push((from, message));
        }
    }
}

impl Replica {
    /// H16: starts voting once `q - 1` peers have sent STATUS, and therefore also their reminders
    /// (D22). An observer does not wait.
    pub(crate) fn try_enter(&mut self) {
        let has_quorum_of_statuses = self.peer_statuses().count().saturating_add(1) >= self.quorum.quorum();
        let is_due = has_quorum_of_statuses || !self.may_vote();
        let Some(EpochEntry { first_start, early }) = self.entering.take_if(|_| is_due) else { return };
        // T7: start the view's timers now.
        self.current = CurrentView::begin(View(0), self.leader(), Justification::Genesis, self.now);
        self.performance.begin(self.now);
        if !first_start {
            self.rewrite_voting_state();
        }
        self.take_view(first_start, None, None);
        self.check_abstentions();
        for (from, message) in early {
            self.act_on(from, message);
        }
    }
}
