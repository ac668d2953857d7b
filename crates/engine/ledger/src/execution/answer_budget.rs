//! Limits the total size of results per request and per block, because every replica stores the
//! results for as long as it keeps the block.

use outvote_types::Answer;
use outvote_types::limits::MAX_ANSWER_BYTES;
use outvote_types::reply::{BLOCK_RESULTS_FULL, REQUEST_RESULTS_FULL};

/// Results up to this size are always allowed and are not counted. Storing an operation takes about
/// this much in any case.
const SHORT_BYTES: usize = 256;
/// Maximum total size of one request's long results, which equals the limit for a single result.
const REQUEST_BYTES: usize = MAX_ANSWER_BYTES;
/// Maximum total size of one block's long results.
const BLOCK_BYTES: usize = 16 << 20;

/// The result budget that remains while a block is executed. It depends only on the block and its
/// results, so all replicas reject the same operations.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AnswerBudget {
    /// The bytes left for the current request, subject to the block's own limit.
    request: usize,
    /// The bytes left for the whole block.
    block: usize,
    /// The portion of `block` that is reserved for later requests.
    kept: usize,
    /// The number of bytes reserved for each request.
    share: usize,
    /// The total amount by which rejected queries in this block have exceeded their read budgets.
    wasted: usize,
    /// Whether the current request's queries may no longer read at all, because one of them left
    /// `wasted` over its limit.
    is_read_out: bool,
}

impl AnswerBudget {
    /// Creates the budget for a block with `requests` requests.
    pub(crate) fn of_block(requests: usize) -> Self {
        // Half of the budget is first come, first served. The other half is reserved in equal
        // shares, so that early requests cannot starve later ones.
        let half = BLOCK_BYTES / 2;
        let share = half / requests.max(1);
        let kept = share * requests;
        Self { request: REQUEST_BYTES, block: BLOCK_BYTES, kept, share, wasted: 0, is_read_out: false }
    }

    /// Advances to the block's next request and releases its reserved share. Whatever it does not
    /// use becomes available to later requests.
    pub(crate) const fn next(&mut self) {
        self.kept = self.kept.saturating_sub(self.share);
    }

    /// Resets the per-request limits. Called for the block's current request, and for each held
    /// request that it releases.
    pub(crate) const fn begin(&mut self) {
        self.request = REQUEST_BYTES;
        self.is_read_out = false;
    }

    /// Returns `answer` if it fits in the budget, and a rejection otherwise.
    pub(crate) fn fit(&self, answer: Answer) -> Answer {
        let bytes = long_bytes(&answer);
        if bytes == 0 {
            return answer;
        }
        if bytes > self.request {
            return Answer::refused(
                REQUEST_RESULTS_FULL,
                "the answers to one request may have 1 MiB together: split the request",
            );
        }
        if bytes > self.block.saturating_sub(self.kept) {
            return Answer::refused(
                BLOCK_RESULTS_FULL,
                "other answers take the room of this block: ask again with a new request",
            );
        }
        answer
    }

    /// Returns the number of bytes available to the current request.
    fn left(&self) -> usize {
        self.request.min(self.block.saturating_sub(self.kept))
    }

    /// Returns the read budget for the next ordered query, or `None` if it may not read at all.
    pub(crate) fn for_reading(&self) -> Option<usize> {
        (!self.is_read_out).then(|| self.left())
    }

    /// Charges the budget with the size of a result or the cost of its reads, whichever is greater.
    pub(crate) fn take(&mut self, answer: &Answer, reading: usize) {
        let left = self.left();
        if reading > left {
            // The query was rejected, but a value's size is only known once it has been read. Track
            // the excess, or a thousand tiny queries could each make every replica read a megabyte.
            self.wasted = self.wasted.saturating_add(reading - left);
            self.is_read_out = self.wasted > REQUEST_BYTES;
        }
        let bytes = long_bytes(answer).max(reading.min(left));
        self.request = self.request.saturating_sub(bytes);
        self.block = self.block.saturating_sub(bytes);
    }
}

/// Returns the number of bytes that a result counts against the budget.
fn long_bytes(answer: &Answer) -> usize {
    let bytes = answer.length();
    if bytes > SHORT_BYTES { bytes } else { 0 }
}
