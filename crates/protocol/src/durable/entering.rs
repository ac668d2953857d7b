//! A replica that enters an epoch listens first (H16). Its disk may be a copy from before the
//! border, and then it has voted here before without knowing of it.

use crate::agreement::CurrentView;
use crate::limits::EARLY_MESSAGES_PER_PEER;
use crate::record::Justification;
use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::{BoundedVec, Message, ReplicaId, View};

/// What is put off until enough others have spoken.
#[derive(Debug)]
pub(crate) struct Entering {
    /// Whether the log held its first promise and nothing else.
    first_start: bool,
    /// What those sent who have entered already.
    early: Vec<(ReplicaId, Message)>,
}

impl Entering {
    pub(super) const fn new(first_start: bool) -> Self {
        Self { first_start, early: Vec::new() }
    }

    /// B2: keeps a few short messages of each peer, which would else come only when they are sent
    /// again (T6).
    pub(crate) fn put_off(&mut self, from: ReplicaId, mut message: Message) {
        match &mut message {
            // N9: they are fetched.
            Message::Propose(propose) => propose.batches = BoundedVec::default(),
            Message::Relay(_) | Message::Fetch(_) | Message::Data(_) | Message::Heartbeat(_) => return,
            _ => {}
        }
        if self.early.iter().filter(|(sender, _)| *sender == from).count() < EARLY_MESSAGES_PER_PEER {
            self.early.push((from, message));
        }
    }
}

impl Replica {
    /// H16: begins to vote once `q - 1` others have sent STATUS, and so their reminders (D22). An
    /// observer has nothing to wait for.
    pub(crate) fn try_enter(&mut self) {
        let has_heard = self.peer_statuses().count().saturating_add(1) >= self.quorum.quorum();
        let is_due = has_heard || !self.may_vote();
        let Some(Entering { first_start, early }) = self.entering.take_if(|_| is_due) else { return };
        // T7: the view's clocks run from here.
        self.current = CurrentView::begin(View(0), self.leader(), Justification::Genesis, self.now);
        self.performance.begin(self.now);
        if !first_start {
            self.promise_anew();
        }
        self.take_view(first_start, None, None);
        self.check_sitting_out();
        for (from, message) in early {
            self.act_on(from, message);
        }
    }
}
