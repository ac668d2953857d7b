//! A liar that occasionally mutates one field of a message and signs the result (ByzzFuzz: Winter
//! et al., "Randomized testing of Byzantine fault tolerant algorithms").
//!
//! Small mutations keep a lie plausible: a view that is off by one, a recently valid value, or a
//! certificate with one vote missing. Arbitrary mutations are also available, to find checks that a
//! decoder or rule has omitted.

mod edits;
mod fields;
mod table;

pub use edits::Edit;
pub use fields::FieldKind;
pub use table::{Mutation, all_mutations};

use crate::context::{LiarContext, read, send, send_each};
use crate::liar::Liar;
use fields::{FieldMut, visit};
use outvote_replica::{Action, Event, MessageType, Recipients};
use outvote_types::{Instant, Message, Vote};
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The number of earlier messages remembered per type.
const MAX_OLDER: usize = 12;

/// The minimum percentage of messages that are mutated for rare message types.
const RARE_PERCENT: u64 = 50;

/// The size of the mutations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Only plausible changes, such as off by one or an earlier value.
    Small,
    /// Arbitrary values as well.
    Any,
}

/// The settings of a mutator.
#[derive(Clone, Copy, Debug)]
pub struct MutatorSettings {
    /// The size of the mutations.
    pub scope: Scope,
    /// The percentage of messages to mutate.
    pub percent: u64,
    /// Whether only some recipients get the mutated message, while the others get the original.
    pub to_some: bool,
}

/// Counts how often each mutation was applied. Clones share the counts, so that a test can read
/// them.
#[derive(Clone, Debug, Default)]
pub struct MutationCounts(Arc<Mutex<BTreeMap<Mutation, u64>>>);

impl MutationCounts {
    fn table(&self) -> MutexGuard<'_, BTreeMap<Mutation, u64>> {
        // Ignoring poisoning is safe, because the counters have no invariants.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the counts so far.
    #[must_use]
    pub fn counts(&self) -> BTreeMap<Mutation, u64> {
        self.table().clone()
    }
}

/// Applies random mutations to a replica's outgoing messages.
pub struct Mutator {
    settings: MutatorSettings,
    counters: MutationCounts,
    older: BTreeMap<MessageType, VecDeque<Message>>,
}

impl Mutator {
    /// Creates a mutator that records its mutations in `counters`.
    #[must_use]
    pub const fn new(settings: MutatorSettings, counters: MutationCounts) -> Self {
        Self { settings, counters, older: BTreeMap::new() }
    }

    fn remember(&mut self, message: &Message) {
        let older = self.older.entry(MessageType::of(message)).or_default();
        if older.len() == MAX_OLDER {
            older.pop_front();
        }
        older.push_back(message.clone());
    }

    fn older(&self, context: &mut LiarContext, kind: MessageType) -> Option<Message> {
        let older = self.older.get(&kind)?;
        older.get(context.rng.below(older.len() as u64) as usize).cloned()
    }

    /// Mutates one field, or replaces the whole message with an earlier one. Returns `None` to drop
    /// the message.
    fn mutated(&self, context: &mut LiarContext, message: &Message) -> Option<Message> {
        let kind = MessageType::of(message);
        let mut places = Vec::new();
        visit(&mut message.clone(), &mut |field, slot: FieldMut<'_>| places.push((field, slot.kind())));
        let small = |edit: &Edit| self.settings.scope == Scope::Any || *edit != Edit::Any;
        let mut edits: Vec<(&'static str, Edit)> = Vec::new();
        for (field, value) in places {
            // A `Mark` has no small edit, so always allow the arbitrary one.
            let edit = |edit: &Edit| small(edit) || value == FieldKind::Mark;
            edits.extend(value.edits().iter().filter(|one| edit(one)).map(|one| (field, *one)));
        }
        edits.extend([("", Edit::Unsaid), ("", Edit::Replayed)]);
        let (field, edit) = edits[context.rng.below(edits.len() as u64) as usize];
        let older = self.older(context, kind);
        let changed = match (edit, older) {
            (Edit::Unsaid, _) => None,
            (Edit::Replayed, older) => Some(older.unwrap_or_else(|| message.clone())),
            (_, older) => Some(changed(context, message, field, edit, older)),
        };
        if changed.as_ref() != Some(message) {
            *self.counters.table().entry((kind, field, edit)).or_default() += 1;
        }
        changed
    }
}

fn changed(
    context: &mut LiarContext,
    message: &Message,
    field: &str,
    edit: Edit,
    older: Option<Message>,
) -> Message {
    let mut message = message.clone();
    let mut older = older;
    let members = context.others().count() as u64 + 1;
    let rng = &mut context.rng;
    visit(&mut message, &mut |name, slot| {
        if name != field {
            return;
        }
        let mut slot = Some(slot);
        if let Some(older) = older.as_mut().filter(|_| edit == Edit::Older) {
            visit(older, &mut |other, source| {
                if other == field
                    && let Some(slot) = slot.take()
                {
                    slot.change(edit, rng, members, Some(source));
                }
            });
        }
        if let Some(slot) = slot {
            slot.change(edit, rng, members, None);
        }
    });
    signed_again(context, message, field)
}

/// Signs a mutated message again with this replica's key, even if it names another signer.
fn signed_again(context: &LiarContext, message: Message, field: &str) -> Message {
    match message {
        Message::Propose(mut m) => {
            let body = &m.header.body;
            if !field.starts_with("vote.") {
                // Update the vote to match the header, or the receiver would reject both without
                // examining them.
                let view = body.view;
                let sequence = body.sequence;
                let id = body.id();
                m.prepare.body = Vote { view, sequence, id, ..m.prepare.body };
            }
            m.header = context.sign(m.header.body);
            m.prepare = context.sign(m.prepare.body);
            Message::Propose(m)
        }
        Message::Prepare(mut m) => {
            m.vote = context.sign(m.vote.body);
            if field == "echo" {
                m.vote = context.sign(Vote { id: m.header.body.id(), ..m.vote.body });
            }
            Message::Prepare(m)
        }
        Message::Commit(m) => Message::Commit(context.sign(m.body)),
        Message::Suspect(m) => Message::Suspect(context.sign(m.body)),
        Message::ViewChange(mut m) => {
            m.head = context.sign(m.head.body);
            Message::ViewChange(m)
        }
        Message::NewView(mut m) => {
            m.signed = context.sign(m.signed.body);
            Message::NewView(m)
        }
        Message::Heartbeat(m) => Message::Heartbeat(context.sign(m.body)),
        Message::Status(m) => Message::Status(context.sign(m.body)),
        Message::Checkpoint(m) => Message::Checkpoint(context.sign(m.body).into()),
        Message::Fetch(m) => Message::Fetch(context.sign(m.body)),
        others @ (Message::Certificate(_)
        | Message::Timeout(_)
        | Message::Stable(_)
        | Message::Evidence(_)
        | Message::Relay(_)
        | Message::Data(_)
        | Message::Reminder(_)
        | Message::Pace(_)) => others,
    }
}

/// Returns true for message types that are rare, and that peers mostly request from replicas that
/// have not misbehaved yet.
const fn is_rare(message: &Message) -> bool {
    matches!(
        message,
        Message::Data(_)
            | Message::Fetch(_)
            | Message::Checkpoint(_)
            | Message::Stable(_)
            | Message::Evidence(_)
    )
}

impl Liar for Mutator {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        if let Some(message) = event.message() {
            self.remember(&message);
        }
        Some(event)
    }

    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { to, frame, .. } = &action else { return out.push(action) };
        let Some(message) = read(frame) else { return out.push(action) };
        let percent = self.settings.percent.max(if is_rare(&message) { RARE_PERCENT } else { 0 });
        let is_selected = context.rng.chance(percent);
        let changed = is_selected.then(|| self.mutated(context, &message));
        self.remember(&message);
        match changed {
            None => out.push(action),
            Some(changed) if self.settings.to_some && *to == Recipients::Others => {
                let recipients = context.rng.number();
                send_each(context.others(), out, |peer| {
                    if recipients >> (peer.0 % 64) & 1 == 1 { changed.clone() } else { Some(message.clone()) }
                });
            }
            Some(Some(changed)) => out.push(send(*to, &changed)),
            Some(None) => {}
        }
    }
}
