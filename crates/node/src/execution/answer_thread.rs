//! The thread that reads for peers what they lack: blocks from the archive or the log, parts of the
//! state from snapshots. Blocks are executed meanwhile, however much is asked for.

use super::questions::{Question, Questions};
use crate::process::{Activity, NodeError, give_way};
use outvote_ledger::{Archive, ExecutionError};
use outvote_types::{Data, Fetch, FromLedger};
use outvote_wal::LoggedBlocks;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Bytes that one peer gets per second while blocks are executed: several times what a busy cluster
/// orders, so that a laggard catches up, and a few per cent of a processor.
const BYTES_PER_SECOND: u64 = 8 << 20;

/// How long a range of blocks is read at most: this thread may hardly have a turn, and the peer
/// waits for half a second.
const RANGE_TIME_MAX: Duration = Duration::from_millis(100);

/// Reads and answers.
pub(crate) struct AnswerThread {
    /// Let go of before the archive, which keeps the folder locked.
    pub(crate) logged: LoggedBlocks,
    pub(crate) archive: Archive,
    pub(crate) questions: Arc<Questions>,
    pub(crate) activity: Arc<Activity>,
    /// To ordering, which sends what was found.
    pub(crate) tell: Box<dyn Fn(FromLedger) + Send>,
}

impl AnswerThread {
    /// Runs until it is over, or until the database fails.
    pub(crate) fn run(&self) -> Result<(), NodeError> {
        give_way();
        while let Some((to, question)) = self.questions.next() {
            let data = self.answer(question)?;
            let bytes = if self.activity.is_at_work() { bytes_of(&data) } else { 0 };
            self.questions.answered(to, Duration::from_micros(bytes * 1_000_000 / BYTES_PER_SECOND));
            (self.tell)(FromLedger::Served { to, data });
        }
        Ok(())
    }

    fn answer(&self, question: Question) -> Result<Data, NodeError> {
        let found = match question {
            Question::State { state, bucket, after } => {
                Some(state.chunk(bucket, &after).map_err(ExecutionError::from)?)
            }
            Question::Blocks(fetch) => {
                let begun = Instant::now();
                let archived = self.archive.serve(&fetch, || begun.elapsed() < RANGE_TIME_MAX)?;
                match &fetch {
                    // C9: it may have been proposed here and never agreed on, as far as we know.
                    Fetch::Block { id, .. } => archived.or_else(|| self.logged.block(id).map(Data::Block)),
                    _ => archived,
                }
            }
        };
        Ok(found.unwrap_or_else(|| Data::Gone { oldest: self.archive.oldest() }))
    }
}

/// What an answer costs those who read, encode and carry it, roughly.
fn bytes_of(data: &Data) -> u64 {
    match data {
        Data::Block(block) => block.header.body.block_bytes(),
        Data::Range { blocks, .. } => blocks.iter().map(|block| block.header.body.block_bytes()).sum(),
        Data::Bucket { pairs, .. } => pairs.iter().map(|(key, value)| (key.len() + value.len()) as u64).sum(),
        Data::Batches(_) | Data::Manifest(_) | Data::Gone { .. } => 0,
    }
}
