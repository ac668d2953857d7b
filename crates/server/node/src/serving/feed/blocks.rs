//! Reads executed blocks from the archive, and pairs their results with their commands.

use outvote_ledger::{Archive, ArchivedBlock, ArchivedResult, ExecutionError};
use outvote_types::client::StreamedOperation;
use outvote_types::{Answer, ResultKind, Sequence, WallTime};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// One read ends at either limit, because no block is executed in the meantime.
const BLOCKS_AT_ONCE: usize = 256;
const BYTES_AT_ONCE: usize = 1 << 20;

/// The successful commands of a confirmed block.
#[derive(Debug)]
pub struct FeedBlock {
    /// The block's timestamp.
    pub time: WallTime,
    /// The commands with their results, including those that the application conceals from clients.
    pub operations: Vec<StreamedOperation>,
}

/// An executed block that may not be confirmed yet.
pub(super) struct LocalBlock {
    pub(super) block: Arc<ArchivedBlock>,
    /// The earlier blocks that contain its held and concealed operations (E3).
    earlier: Vec<Arc<ArchivedBlock>>,
}

impl LocalBlock {
    /// Reads the first blocks of `first..=executed`. Returns `None` if block `first` is gone.
    pub(super) fn read_from(
        archive: &Archive,
        first: Sequence,
        executed: Sequence,
    ) -> Result<Option<VecDeque<Self>>, ExecutionError> {
        let mut blocks = VecDeque::new();
        let mut bytes = 0;
        for at in (first.0..=executed.0).take(BLOCKS_AT_ONCE) {
            let Some(local) = Self::read(archive, Sequence(at))? else {
                return Ok(Some(blocks).filter(|blocks| !blocks.is_empty()));
            };
            bytes += local.earlier.iter().chain([&local.block]).map(|block| block.bytes()).sum::<usize>();
            blocks.push_back(local);
            if bytes >= BYTES_AT_ONCE {
                break;
            }
        }
        Ok(Some(blocks))
    }

    fn read(archive: &Archive, at: Sequence) -> Result<Option<Self>, ExecutionError> {
        let Some(block) = archive.block(at)? else { return Ok(None) };
        let concealed = block.results.iter().filter(|result| is_successful(result) && result.is_concealed());
        let held_in: BTreeSet<Sequence> =
            concealed.map(|result| result.ordered_at).filter(|one| *one != at).collect();
        let earlier: Result<Option<Vec<_>>, _> = held_in.into_iter().map(|one| archive.block(one)).collect();
        Ok(earlier?.map(|earlier| Self { block, earlier }))
    }

    pub(super) fn commands(&self) -> FeedBlock {
        let batches = self.earlier.iter().chain([&self.block]).flat_map(|block| block.block().batches.iter());
        let requests = batches.flat_map(|batch| batch.requests.iter());
        let requests: BTreeMap<_, _> = requests.map(|request| (request.digest(), request)).collect();
        let command = |(result, position): (&ArchivedResult, u32)| {
            let request = requests.get(&result.leaf.request);
            let payload =
                match request.and_then(|request| request.body.operations.get(result.leaf.index as usize)) {
                    Some(operation) if operation.query => return None,
                    Some(operation) => operation.payload.clone(),
                    None => result.held_payload.clone()?,
                };
            let ArchivedResult { leaf, author, answer, .. } = result;
            Some(StreamedOperation {
                position,
                leaf: leaf.clone(),
                author: *author,
                payload,
                answer: answer.clone(),
            })
        };
        let successes = self.block.results.iter().zip(0..).filter(|(result, _)| is_successful(result));
        FeedBlock { time: self.block.header().time, operations: successes.filter_map(command).collect() }
    }
}

fn is_successful(result: &ArchivedResult) -> bool {
    result.leaf.kind == ResultKind::Applied && matches!(result.answer, Answer::Done(_))
}
