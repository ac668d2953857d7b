//! What peers ask for and only the disk holds. Each peer has a line of its own, and the one that
//! was answered longest ago comes first, so that one that asks without end delays nobody else (B3,
//! C10).

use outvote_ledger::CheckpointState;
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Blob, Fetch, ReplicaId};
use std::collections::{BTreeMap, VecDeque};
use std::mem::discriminant;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// Questions of one peer that wait at most. A replica that recovers asks for so many single blocks
/// at a time; one that finds no room asks again.
const WAITING_PER_PEER_MAX: usize = 64;

/// What a peer asks for.
pub(crate) enum Question {
    /// Committed blocks.
    Blocks(Fetch),
    /// A part of the state at a checkpoint, from behind this key on.
    State { state: Arc<CheckpointState>, bucket: u8, after: Blob<MAX_KEY_BYTES> },
}

impl Question {
    /// Whether the asker has given up waiting for the other: of ranges, and of parts of the state,
    /// one is asked for at a time.
    fn replaces(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Blocks(new @ Fetch::Block { .. }), Self::Blocks(old)) => new == old,
            (Self::Blocks(new), Self::Blocks(old)) => discriminant(new) == discriminant(old),
            (Self::State { .. }, Self::State { .. }) => true,
            _ => false,
        }
    }
}

/// What one peer waits for.
struct Line {
    waiting: VecDeque<Question>,
    /// Its next answer comes no earlier: what it got last is paid for then.
    due: Instant,
}

#[derive(Default)]
struct Lines {
    by_peer: BTreeMap<ReplicaId, Line>,
    is_over: bool,
}

impl Lines {
    /// Whose turn it is, and from when on.
    fn next(&self) -> Option<(Instant, ReplicaId)> {
        let waiting = self.by_peer.iter().filter(|(_, line)| !line.waiting.is_empty());
        waiting.map(|(peer, line)| (line.due, *peer)).min()
    }
}

/// All lines, for those who ask and for the one who answers.
#[derive(Default)]
pub(crate) struct Questions {
    lines: Mutex<Lines>,
    told: Condvar,
}

impl Questions {
    fn lines(&self) -> MutexGuard<'_, Lines> {
        // Questions are put in and taken out whole: a panic elsewhere leaves the lines whole.
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Puts a question at the end of its peer's line, or in the place of the one that it replaces.
    pub(crate) fn ask(&self, from: ReplicaId, question: Question) {
        let mut lines = self.lines();
        if lines.is_over {
            return;
        }
        let line = lines.by_peer.entry(from);
        let line = line.or_insert_with(|| Line { waiting: VecDeque::new(), due: Instant::now() });
        if let Some(old) = line.waiting.iter_mut().find(|old| question.replaces(old)) {
            *old = question;
        } else if line.waiting.len() < WAITING_PER_PEER_MAX {
            line.waiting.push_back(question);
        }
        drop(lines);
        self.told.notify_one();
    }

    /// Waits for the next question. `None` once it is over.
    pub(crate) fn next(&self) -> Option<(ReplicaId, Question)> {
        let mut lines = self.lines();
        loop {
            if lines.is_over {
                return None;
            }
            let now = Instant::now();
            match lines.next() {
                Some((due, peer)) if due <= now => {
                    let question = lines.by_peer.get_mut(&peer).and_then(|line| line.waiting.pop_front());
                    return question.map(|question| (peer, question));
                }
                Some((due, _)) => {
                    let waited = self.told.wait_timeout(lines, due - now);
                    lines = waited.unwrap_or_else(PoisonError::into_inner).0;
                }
                None => lines = self.told.wait(lines).unwrap_or_else(PoisonError::into_inner),
            }
        }
    }

    /// A peer was answered, and gets nothing more for this time.
    pub(crate) fn answered(&self, peer: ReplicaId, rests: Duration) {
        if let Some(line) = self.lines().by_peer.get_mut(&peer) {
            line.due = Instant::now() + rests;
        }
    }

    /// Nobody is answered any more, and nothing of the database is held here.
    pub(crate) fn end(&self) {
        let mut lines = self.lines();
        lines.is_over = true;
        lines.by_peer.clear();
        drop(lines);
        self.told.notify_all();
    }
}
