//! Tells a simulated run in plain words. The story shows what was sent, whether or not it arrived.

use crate::cluster::{Id, name};
use crate::crypto::Hash;
use crate::member::Member;
use crate::message::{Block, Message, Millis, Outgoing, Phase};
use std::collections::{BTreeMap, BTreeSet};

/// Something that a member did. Resending a message is not a new event.
struct Event {
    time: Millis,
    actor: Id,
    action: String,
    /// The recipients, if they matter to the story.
    recipients: BTreeSet<Id>,
}

#[derive(Default)]
pub(super) struct Story {
    events: Vec<Event>,
    /// The index in `events` of each actor's action.
    known: BTreeMap<(Id, String), usize>,
    /// The quoted texts of each proposed block.
    texts: BTreeMap<Hash, String>,
}

impl Story {
    /// Records what a member's replica has applied and what its client believes.
    pub(super) fn note_progress(&mut self, time: Millis, member: &Member) {
        for (place, request) in (1..).zip(member.replica.history()) {
            let action = format!("applied '{}' as message {place}", request.body.text);
            self.note(time, member.id, action);
        }
        for confirmed in member.client.confirmed() {
            let action = format!("accepted the replies for message {}", confirmed.place);
            self.note(time, member.id, action);
        }
    }

    /// Records the messages that a member has sent.
    pub(super) fn note_sent(&mut self, time: Millis, from: Id, outbox: &[Outgoing]) {
        for copies in outbox.chunk_by(|a, b| a == b) {
            let Outgoing { to, message } = &copies[0];
            let Some(mut action) = self.describe(from, message) else {
                continue;
            };
            if copies.len() > 1 && matches!(message, Message::Vote(_)) {
                action += &format!(" {} times", copies.len());
            }
            let event = self.note(time, from, action);
            if matches!(message, Message::Propose(..) | Message::CatchUp(..)) && *to != from {
                event.recipients.insert(*to);
            }
        }
    }

    /// Records something that the messages do not show.
    pub(super) fn note_other(&mut self, time: Millis, actor: Id, action: &str) {
        self.note(time, actor, action.to_string());
    }

    fn describe(&mut self, from: Id, message: &Message) -> Option<String> {
        let action = match message {
            Message::Request(request) if request.signer == from => {
                format!("posted '{}'", request.body.text)
            }
            Message::Propose(proposal, block) => {
                let texts = quote(block);
                self.texts.insert(proposal.body.block, texts.clone());
                let view = in_view(proposal.body.view);
                format!("proposed {texts} for position {}{view}", block.position)
            }
            Message::Vote(vote) => {
                let verb = if vote.signer == from {
                    "sent"
                } else {
                    "forged everybody's"
                };
                let phase = match vote.body.phase {
                    Phase::Prepare => "PREPARE",
                    Phase::Commit => "COMMIT",
                };
                let texts = self.texts.get(&vote.body.block)?;
                format!("{verb} {phase} for {texts}{}", in_view(vote.body.view))
            }
            Message::Report(report, block) => {
                let certificate = match block {
                    Some(block) => format!("a certificate for {}", quote(block)),
                    None => "no certificate".to_string(),
                };
                let view = report.body.view;
                let position = report.body.position;
                format!("sent REPORT for view {view} at position {position}, with {certificate}")
            }
            Message::CatchUp(_, block) => {
                format!("passed on {} with its COMMIT votes", quote(block))
            }
            Message::Request(_) | Message::Heartbeat(_) | Message::Reply(_) => return None,
        };
        Some(action)
    }

    fn note(&mut self, time: Millis, actor: Id, action: String) -> &mut Event {
        let next = self.events.len();
        let index = *self.known.entry((actor, action.clone())).or_insert(next);
        if index == next {
            self.events.push(Event {
                time,
                actor,
                action,
                recipients: BTreeSet::new(),
            });
        }
        &mut self.events[index]
    }

    /// Returns the story. Members who did the same thing at the same time share a line.
    pub(super) fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for moment in self.events.chunk_by(|a, b| a.time == b.time) {
            for event in moment {
                let is_alike =
                    |it: &&Event| it.action == event.action && it.recipients == event.recipients;
                let actors = moment.iter().filter(is_alike).map(|it| it.actor).collect();
                let mut line = format!("{:>5} ms  {} {}", event.time, list(&actors), event.action);
                if !event.recipients.is_empty() {
                    line += &format!(" to {}", list(&event.recipients));
                }
                line.push('.');
                if !lines.contains(&line) {
                    lines.push(line);
                }
            }
        }
        lines
    }
}

/// Most stories never leave view 0, so only later views are named.
fn in_view(view: u64) -> String {
    match view {
        0 => String::new(),
        _ => format!(" in view {view}"),
    }
}

fn quote(block: &Block) -> String {
    let texts = block
        .requests
        .iter()
        .map(|it| format!("'{}'", it.body.text));
    texts.collect::<Vec<_>>().join(" + ")
}

/// Returns names in the form "Ada, Ben and Cy".
fn list(ids: &BTreeSet<Id>) -> String {
    let mut names: Vec<String> = ids.iter().copied().map(name).collect();
    let last = names.pop().unwrap_or_default();
    if names.is_empty() {
        return last;
    }
    format!("{} and {last}", names.join(", "))
}
