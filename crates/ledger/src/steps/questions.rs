//! Questions that wait: for a later state than the present one, and for their turn, since blocks
//! come first.

use outvote_types::{Instant, PublicKey, Sequence};
use std::collections::{BTreeMap, VecDeque};

/// Questions that wait at most.
const WAITING_QUESTIONS_MAX: usize = 4096;
/// Bytes of those questions at most.
const WAITING_BYTES_MAX: usize = 64 << 20;
/// Questions where a session stands that wait at most, with a line of their own: as many as a
/// thousand clients may have under way.
const WAITING_SESSIONS_MAX: usize = 65_536;
/// How long a question waits at most, microseconds; then it is dropped, and its client asks again.
const PATIENCE_US: u64 = 5_000_000;
/// Answering between two rests, about, microseconds: no block waits much longer for questions.
const WORK_US: u64 = 1_000;
/// How many times as long no question is answered then, while blocks are executed.
const RESTS: u64 = 3;

struct Question<T> {
    text: Vec<u8>,
    to: T,
    asked_at: Instant,
}

struct SessionQuestion<T> {
    key: PublicKey,
    to: T,
    asked_at: Instant,
}

/// The block whose state a question waits for (none once that is there), its asker's turn, and how
/// many had come before.
type QueueKey = (Sequence, u64, u64);

/// In the order in which their turn comes. Each has somebody to whom its answer goes; whoever gets
/// none is let go of.
pub struct WaitingQuestions<T> {
    /// Where these sessions stand. That is found at once, and a user's work waits for it, so it
    /// stands behind nobody's long questions.
    sessions: VecDeque<SessionQuestion<T>>,
    questions: BTreeMap<QueueKey, Question<T>>,
    /// How many came so far.
    count: u64,
    /// Whose turn it was last.
    turn: u64,
    /// The last turn that each asker has been given.
    turns: BTreeMap<u64, u64>,
    bytes: usize,
    /// No question is older.
    oldest: Option<Instant>,
    /// Answering since the last rest, microseconds.
    worked_us: u64,
    rests_until: Instant,
}

impl<T> Default for WaitingQuestions<T> {
    fn default() -> Self {
        Self {
            sessions: VecDeque::new(),
            questions: BTreeMap::new(),
            count: 0,
            turn: 0,
            turns: BTreeMap::new(),
            bytes: 0,
            oldest: None,
            worked_us: 0,
            rests_until: Instant(0),
        }
    }
}

impl<T> WaitingQuestions<T> {
    /// Keeps a question until this block is executed, which may be the last one, if there is room.
    /// Each asker has one answered in each round; who has no name has one turn.
    pub fn add(&mut self, now: Instant, asker: Option<u64>, sequence: Sequence, text: Vec<u8>, to: T) {
        // B1
        while self.questions.len() >= WAITING_QUESTIONS_MAX || self.bytes + text.len() > WAITING_BYTES_MAX {
            // B3: whoever waits for a later state makes room. Anybody can ask for one that never
            // comes, and would keep all others out.
            let later = self.questions.last_entry().filter(|last| last.key().0 > sequence);
            let Some(later) = later else { return };
            self.bytes -= later.remove().text.len();
        }
        self.count += 1;
        self.bytes += text.len();
        self.oldest.get_or_insert(now);
        let turn = self.next_turn_of(asker);
        self.questions.insert((sequence, turn, self.count), Question { text, to, asked_at: now });
    }

    /// B3: whoever asks much waits behind the others' next question, and whoever comes now behind
    /// those who wait already.
    fn next_turn_of(&mut self, asker: Option<u64>) -> u64 {
        let next = self.turn + 1;
        let Some(asker) = asker else { return next };
        // B1: whoever is forgotten gains a turn or two.
        if self.turns.len() >= WAITING_QUESTIONS_MAX {
            self.turns.clear();
        }
        let last = self.turns.entry(asker).or_default();
        *last = next.max(*last + 1);
        *last
    }

    /// Keeps a question where a session stands, if there is room.
    pub fn add_session(&mut self, now: Instant, key: PublicKey, to: T) {
        // B1
        if self.sessions.len() < WAITING_SESSIONS_MAX {
            self.sessions.push_back(SessionQuestion { key, to, asked_at: now });
        }
    }

    /// From when on the next one may be answered, if it waits for no later state.
    #[must_use]
    pub fn next_turn(&self, executed: Sequence) -> Option<Instant> {
        let is_due = !self.sessions.is_empty() || self.is_answerable(executed);
        is_due.then_some(self.rests_until)
    }

    /// Whether a question waits for no later state.
    fn is_answerable(&self, executed: Sequence) -> bool {
        self.questions.first_key_value().is_some_and(|((sequence, ..), _)| *sequence <= executed)
    }

    /// What this state is enough for waits for its turn alone.
    fn ripen(&mut self, executed: Sequence) {
        while let Some(ripe) = self.first_later().filter(|place| place.0 <= executed)
            && let Some(question) = self.questions.remove(&ripe)
        {
            self.questions.insert((Sequence(0), ripe.1, ripe.2), question);
        }
    }

    fn first_later(&self) -> Option<QueueKey> {
        self.questions.range((Sequence(1), 0, 0)..).next().map(|(place, _)| *place)
    }

    /// The next session of which it is asked where it stands, if it is its turn. To be asked before
    /// [`Self::take`].
    pub fn take_session(&mut self, now: Instant) -> Option<(PublicKey, T)> {
        if self.rests_until > now {
            return None;
        }
        self.sessions.pop_front().map(|question| (question.key, question.to))
    }

    /// The next one, if it is its turn.
    pub fn take(&mut self, now: Instant, executed: Sequence) -> Option<(Vec<u8>, T)> {
        if self.rests_until > now || !self.is_answerable(executed) {
            return None;
        }
        self.ripen(executed);
        let ((_, turn, _), Question { text, to, .. }) = self.questions.pop_first()?;
        self.turn = self.turn.max(turn);
        self.bytes -= text.len();
        if self.questions.is_empty() {
            self.oldest = None;
        }
        Some((text, to))
    }

    /// One was answered, which took so many microseconds until now. B3: whoever asks much has a
    /// quarter of the time, if blocks were being executed when it began.
    pub fn answered(&mut self, now: Instant, took_us: u64, was_at_work: bool) {
        self.worked_us += took_us;
        if self.worked_us >= WORK_US {
            self.rests_until = if was_at_work { now.plus(self.worked_us * RESTS) } else { now };
            self.worked_us = 0;
        }
    }

    /// When the next one has waited for too long, at the earliest.
    #[must_use]
    pub fn next_expiry(&self) -> Option<Instant> {
        let session = self.sessions.front().map(|question| question.asked_at);
        self.oldest.into_iter().chain(session).min().map(|oldest| oldest.plus(PATIENCE_US))
    }

    /// Drops those that have waited for too long.
    pub fn expire(&mut self, now: Instant) {
        if self.next_expiry().is_none_or(|at| at > now) {
            return;
        }
        let is_old = |asked_at: Instant| asked_at.plus(PATIENCE_US) <= now;
        while self.sessions.pop_front_if(|question| is_old(question.asked_at)).is_some() {}
        for (_, question) in self.questions.extract_if(.., |_, question| is_old(question.asked_at)) {
            self.bytes -= question.text.len();
        }
        self.oldest = self.questions.values().map(|question| question.asked_at).min();
    }
}
