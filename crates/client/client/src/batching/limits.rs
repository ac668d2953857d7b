//! Limits the size of a session's batches and the number of its commands in flight.

use outvote_types::Nonce;
use outvote_types::limits::MAX_ANSWER_BYTES;

/// The maximum number of commands in a batch. At this size the signature is a negligible part of
/// the cost, and busy replicas admit large requests later (P14).
const MAX_COMMANDS: usize = 256;
/// The maximum size of a batch's commands. A session has at most 64 requests in flight, so it holds
/// at most 16 MiB of commands.
pub(super) const MAX_BYTES: usize = 256 << 10;
/// From this number of batches in flight, the session counts as heavily loaded. Throughput is then
/// limited by CPU time, so fewer and larger batches are faster.
const HEAVY_LOAD_BATCHES: usize = 4;
/// Under heavy load, a batch must add at least one command for this many in flight. Callers that
/// received their results together issue their next commands one by one, and would otherwise use up
/// the session's window with tiny batches. At most this share of the commands is ever held back.
const IN_FLIGHT_PER_NEW_COMMAND: usize = 4;
/// The expected size of a batch's results stays below half of the limit for one request (E12).
const RESULT_BYTES_PER_BATCH: usize = MAX_ANSWER_BYTES / 2;
/// The expected size of all results in flight stays well below the limit for one block (E12).
const RESULT_BYTES_IN_FLIGHT: usize = 4 * MAX_ANSWER_BYTES;

/// One session's batches in flight, and the size of its recent results.
#[derive(Debug, Default)]
pub(super) struct Load {
    batches: usize,
    commands: usize,
    /// The expected size of one result. It rises immediately and at most halves with each batch.
    result_bytes: usize,
    /// The nonce of the batch that was sent last.
    newest: Nonce,
}

impl Load {
    /// Returns the number of commands that must be queued before the next batch is sent.
    pub(super) fn batch_minimum(&self) -> usize {
        if self.batches < HEAVY_LOAD_BATCHES {
            return 0;
        }
        (self.commands / IN_FLIGHT_PER_NEW_COMMAND).min(self.batch_limit())
    }

    /// Returns the maximum number of commands for the next batch, or 0 if it has to wait for an
    /// earlier batch to finish.
    pub(super) fn batch_limit(&self) -> usize {
        let result_bytes = self.result_bytes.clamp(1, MAX_ANSWER_BYTES);
        let per_batch = (RESULT_BYTES_PER_BATCH / result_bytes).clamp(1, MAX_COMMANDS);
        per_batch.min((RESULT_BYTES_IN_FLIGHT / result_bytes).saturating_sub(self.commands))
    }

    pub(super) const fn on_sent(&mut self, nonce: Nonce, commands: usize) {
        self.newest = nonce;
        self.batches += 1;
        self.commands += commands;
    }

    /// Returns true if no batch was sent after the one with this nonce.
    pub(super) fn is_newest(&self, nonce: Nonce) -> bool {
        nonce == self.newest
    }

    /// Records that a result did not fit. Its size is unknown, so the next commands travel alone.
    pub(super) const fn on_overflow(&mut self) {
        self.result_bytes = MAX_ANSWER_BYTES;
    }

    pub(super) const fn on_finished(&mut self, commands: usize) {
        self.batches = self.batches.saturating_sub(1);
        self.commands = self.commands.saturating_sub(commands);
    }

    /// Records that a batch returned `count` results with a total size of `bytes`.
    pub(super) fn on_results(&mut self, count: usize, bytes: usize) {
        if let Some(mean) = bytes.checked_div(count) {
            self.result_bytes = mean.max(self.result_bytes / 2);
        }
    }
}
