//! Answers are kept for as long as their block, on every replica: how much room they have in one.

use outvote_types::Answer;
use outvote_types::limits::MAX_ANSWER_BYTES;

/// An answer of so many bytes always has room. About as much is kept of an operation whatever it is
/// answered.
const SHORT_BYTES: usize = 256;
/// Bytes of the longer answers to one request at most: as many as a single answer may have.
const REQUEST_BYTES: usize = MAX_ANSWER_BYTES;
/// Bytes of the longer answers of one block at most.
const BLOCK_BYTES: usize = 16 << 20;

/// The room of one block, at one of its requests. A pure function of the block and its answers, so
/// all replicas refuse the same.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AnswerBudget {
    /// Left for this request, as far as the block has it.
    request: usize,
    /// Left in the block.
    block: usize,
    /// Of that, what is kept for later requests.
    kept: usize,
    /// What is kept for each of them.
    share: usize,
    /// What questions that were refused for their reading have read beyond it, in all requests of
    /// the block so far.
    in_vain: usize,
    /// Whether the present request's questions may read nothing more: that came to too much, by one
    /// of theirs.
    is_read_out: bool,
}

impl AnswerBudget {
    /// For a block of so many requests.
    pub(crate) fn of_block(requests: usize) -> Self {
        // Half of it is for whoever comes first. With the other half nobody can leave those after
        // it without any.
        let half = BLOCK_BYTES / 2;
        let share = half / requests.max(1);
        let kept = share * requests;
        Self { request: REQUEST_BYTES, block: BLOCK_BYTES, kept, share, in_vain: 0, is_read_out: false }
    }

    /// It is the turn of the block's next request: what was kept for it may be used, and what it
    /// leaves is there for all.
    pub(crate) const fn next(&mut self) {
        self.kept = self.kept.saturating_sub(self.share);
    }

    /// A request begins: the one whose turn it is, or one that waited for it.
    pub(crate) const fn begin(&mut self) {
        self.request = REQUEST_BYTES;
        self.is_read_out = false;
    }

    /// The answer if there is room for it, and otherwise what takes its place.
    pub(crate) fn fit(&self, answer: Answer) -> Answer {
        let bytes = long_bytes(&answer);
        if bytes == 0 {
            return answer;
        }
        if bytes > self.request {
            return Answer::refused(
                "answers-too-long",
                "the answers to one request may have 1 MiB together: split the request",
            );
        }
        if bytes > self.block.saturating_sub(self.kept) {
            return Answer::refused(
                "no-room-for-answer",
                "other answers take the room of this block: ask again with a new request",
            );
        }
        answer
    }

    /// What the present request may have of it.
    fn left(&self) -> usize {
        self.request.min(self.block.saturating_sub(self.kept))
    }

    /// How much of it the next question's reading may take; `None` if that question may read
    /// nothing at all.
    pub(crate) fn for_reading(&self) -> Option<usize> {
        (!self.is_read_out).then(|| self.left())
    }

    /// Counts an answer that fitted, or what was read for it if that takes more.
    pub(crate) fn take(&mut self, answer: &Answer, reading: usize) {
        let left = self.left();
        if reading > left {
            // It was refused, but how long a value is shows only when it was read. A thousand
            // questions of a few bytes could each have every replica read a megabyte.
            self.in_vain = self.in_vain.saturating_add(reading - left);
            self.is_read_out = self.in_vain > REQUEST_BYTES;
        }
        let bytes = long_bytes(answer).max(reading.min(left));
        self.request = self.request.saturating_sub(bytes);
        self.block = self.block.saturating_sub(bytes);
    }
}

/// What an answer takes of the room.
fn long_bytes(answer: &Answer) -> usize {
    let bytes = answer.length();
    if bytes > SHORT_BYTES { bytes } else { 0 }
}
