//! What this replica hears, notes and answers, line by line, in the form of the simulator's traces:
//! for people who watch a demonstration. Without a watcher no message is read for it and nothing is
//! written.

use outvote_replica::{Note, in_words};
use outvote_types::{Message, ReplicaId, Reply, Sequence, WallTime, decode};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::broadcast;

/// Lines that wait for one watcher at most; a slower one misses the oldest.
const WAITING_MAX: usize = 4096;
/// Lines of one second at most. Where more is said, some blocks are shown whole and the others not
/// at all.
const LINES_A_SECOND: u32 = 1000;

/// Writes for all who watch.
#[derive(Debug)]
pub struct Recorder {
    lines: broadcast::Sender<Arc<str>>,
    pace: Mutex<Pace>,
}

impl Default for Recorder {
    fn default() -> Self {
        Self { lines: broadcast::Sender::new(WAITING_MAX), pace: Mutex::default() }
    }
}

/// What fits into the present second.
#[derive(Debug, Default)]
struct Pace {
    steps: u64,
    second: u64,
    /// Lines of this second, those left out included.
    lines: u32,
    /// Only blocks whose number this divides are shown, as powers of two: 0 is each of them.
    thinned: u32,
}

impl Recorder {
    /// The lines from now on.
    #[must_use]
    pub fn watch(&self) -> broadcast::Receiver<Arc<str>> {
        self.lines.subscribe()
    }

    /// A frame has come.
    pub fn hear(&self, now: WallTime, me: ReplicaId, from: ReplicaId, bytes: &[u8]) {
        if self.lines.receiver_count() > 0
            && let Ok(message) = decode::<Message>(bytes)
        {
            self.write(now, from, me, place(&message), &in_words(&message));
        }
    }

    /// The replica noted something.
    pub fn note(&self, now: WallTime, me: ReplicaId, note: &Note) {
        if self.lines.receiver_count() > 0 && !matches!(note, Note::Ignored { .. }) {
            self.write(now, me, me, None, &format!("note {note:?}"));
        }
    }

    /// The replica tells a client what came of a block. Honest replicas all tell the same.
    pub fn answer(&self, now: WallTime, reply: &Reply) {
        if self.lines.receiver_count() > 0 {
            let Reply { sequence, result_root, replica, .. } = *reply;
            self.write(now, replica, replica, Some(sequence), &format!("ANSWER s{sequence} {result_root:?}"));
        }
    }

    /// One line, unless this second has no room for it.
    fn write(&self, now: WallTime, from: ReplicaId, to: ReplicaId, place: Option<Sequence>, what: &str) {
        let time_us = now.0;
        let step = self.pace.lock().unwrap_or_else(PoisonError::into_inner).take(time_us / 1_000_000, place);
        if let Some(step) = step {
            // The watcher may be gone by now.
            let _ = self.lines.send(format!("{step} {time_us} {from} {to} {what}").into());
        }
    }
}

impl Pace {
    /// The number of the next line, if there is room for it.
    fn take(&mut self, second: u64, place: Option<Sequence>) -> Option<u64> {
        if second != self.second {
            let wanted = self.lines.div_ceil(LINES_A_SECOND).max(1);
            self.thinned = wanted.next_power_of_two().trailing_zeros();
            (self.second, self.lines) = (second, 0);
        }
        self.lines = self.lines.saturating_add(1);
        let is_shown = place.is_none_or(|place| place.0.trailing_zeros() >= self.thinned);
        // The first second of a flood is cut short: how much comes is known only then.
        if !is_shown || (self.thinned == 0 && self.lines > LINES_A_SECOND) {
            return None;
        }
        self.steps += 1;
        Some(self.steps)
    }
}

/// The block that a message is about.
fn place(message: &Message) -> Option<Sequence> {
    match message {
        Message::Propose(propose) => Some(propose.header.body.sequence),
        Message::Prepare(prepare) => Some(prepare.vote.body.sequence),
        Message::Commit(commit) => Some(commit.body.sequence),
        Message::Certificate(certificate) => Some(certificate.sequence),
        _ => None,
    }
}
