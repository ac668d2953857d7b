//! Test fixture: one replica whose worker threads respond immediately, and whose disk writes
//! complete when the test says so.

use crate::family::{Family, WALL_US, replica_id};
use crate::intake::{NOW_US, frame, give, recovered};
use outvote_replica::{Action, Event, Note, Replica, Suspicion, WriteId};
use outvote_types::{Evidence, Instant, Message, Suspect, View, WallTime, decode};
use std::collections::VecDeque;

pub(crate) struct Alone {
    pub(crate) replica: Replica,
    family: Family,
    index: usize,
    unwritten: Option<WriteId>,
    pub(crate) said: Vec<Message>,
    pub(crate) notes: Vec<Note>,
    pub(crate) accused: Vec<Evidence>,
}

impl Alone {
    /// A replica that has just started for the first time.
    pub(crate) fn new(family: &Family, index: usize) -> Self {
        let now = Instant(NOW_US);
        let wall = WallTime(WALL_US);
        let config = family.config(index);
        let recovered = recovered(family);
        let (replica, actions) = Replica::recover(config, recovered, family.scheme(index), now, wall);
        let mut alone = Self {
            replica,
            family: family.clone(),
            index,
            unwritten: None,
            said: Vec::new(),
            notes: Vec::new(),
            accused: Vec::new(),
        };
        alone.process_outputs(actions);
        alone.flush();
        alone
    }

    pub(crate) fn hear(&mut self, from: usize, message: &Message) {
        let actions = give(&mut self.replica, frame(from, message));
        self.process_outputs(actions);
    }

    /// The disk writes all that it was given, and what comes of that.
    pub(crate) fn flush(&mut self) {
        while let Some(ticket) = self.unwritten.take() {
            let actions = give(&mut self.replica, Event::Durable(ticket));
            self.process_outputs(actions);
        }
    }

    fn process_outputs(&mut self, actions: Vec<Action>) {
        let mut actions = VecDeque::from(actions);
        while let Some(action) = actions.pop_front() {
            match action {
                Action::Write { ticket, .. } => self.unwritten = Some(ticket),
                Action::Send { frame, .. } => self.said.push(decode(&frame).unwrap()),
                Action::Verify { job, checks, .. } => {
                    let verdicts = self.family.scheme(self.index).verify(&checks);
                    actions.extend(give(&mut self.replica, Event::Checked { job, verdicts }));
                }
                Action::Accuse { evidence, .. } => self.accused.push(*evidence),
                Action::Ended(_) => unreachable!("it is given no change"),
                Action::Note(note) => self.notes.push(note),
                Action::ToLedger(_) | Action::Refuse { .. } => {}
            }
        }
    }

    /// Whether it told the others that the leader breaks the rules.
    pub(crate) fn suspects(&self) -> bool {
        let is_reason =
            |note: &Note| matches!(note, Note::Suspected { reason: Suspicion::LeaderMisbehaved, .. });
        let own = Suspect { view: View(0), replica: replica_id(self.index) };
        let is_said = |message: &Message| matches!(message, Message::Suspect(said) if said.body == own);
        self.notes.iter().any(is_reason) && self.said.iter().any(is_said)
    }
}
