//! An executed block and its results, as stored in the archive.

use crate::result::{BlockResult, ExecutedOperation};
use borsh::io::{Read, Result, Write};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::merkle::Tree;
use outvote_types::{
    Answer, Blob, Block, Digest, Header, Nonce, OrderedBlock, PublicKey, ResultLeaf, Sequence,
};
use std::sync::{Arc, OnceLock};

/// An upper estimate of the bytes that an archived operation takes in addition to its payload and
/// result.
const RESULT_OVERHEAD_BYTES: usize = 288;

/// The archived result of one operation.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ArchivedResult {
    /// The key of the session that submitted the operation.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The public key of the operation's author.
    pub author: PublicKey,
    /// The operation's leaf in the block's result Merkle tree.
    pub leaf: ResultLeaf,
    /// The operation's result.
    pub answer: Answer,
    /// The block that contains the request. This is an earlier block if the request was held.
    pub ordered_at: Sequence,
    /// The payload of a held request, copied here because the earlier block that contains it may be
    /// pruned first. Set to an empty payload if the application conceals the operation.
    pub held_payload: Option<Blob<MAX_OPERATION_BYTES>>,
}

impl ArchivedResult {
    fn new(operation: ExecutedOperation) -> Self {
        let is_query = operation.query;
        let ExecutedOperation { session, nonce, leaf, answer, author, ordered_at, held_payload, .. } =
            operation;
        // R14: once its own block is pruned, only this shows that a held query must be withheld.
        let held_payload = held_payload.map(|payload| if is_query { Blob::default() } else { payload });
        Self { session, nonce, author, leaf, answer, ordered_at, held_payload }
    }

    /// Returns true if this is the request's final result, rather than the record of a duplicate,
    /// held or deferred request.
    #[must_use]
    pub fn is_final(&self) -> bool {
        self.leaf.kind.is_end(&self.answer)
    }

    /// Returns true if this is a final result of the request identified by `session` and `nonce`.
    #[must_use]
    pub fn is_result_of(&self, session: &PublicKey, nonce: Nonce) -> bool {
        self.session == *session && self.nonce == nonce && self.is_final()
    }

    /// Returns true if the application conceals the operation's payload from other clients.
    #[must_use]
    pub fn is_concealed(&self) -> bool {
        self.held_payload.as_ref().is_some_and(|payload| payload.is_empty())
    }

    fn bytes(&self) -> usize {
        self.answer.length()
            + self.held_payload.as_ref().map_or(0, |payload| payload.len())
            + RESULT_OVERHEAD_BYTES
    }
}

/// A committed and executed block with its results. The block itself is shared with the consensus
/// layer, so there is only one copy in memory.
#[derive(Clone, Debug)]
pub struct ArchivedBlock {
    /// The block as delivered by consensus.
    pub ordered: Arc<OrderedBlock>,
    /// The Merkle root of the result leaves, which the REPLY signs.
    pub result_root: Digest,
    /// The operations' results, in the order of their leaves.
    pub results: Vec<ArchivedResult>,
    /// The approximate size in memory and on disk. It is computed once, because it is needed long
    /// after the results have left the CPU cache.
    bytes: usize,
    /// The Merkle tree of the result leaves. Execution supplies it, and it is not stored on disk.
    tree: OnceLock<Tree>,
    /// The positions of the results of queries. Execution supplies them too.
    pub(super) queries: Option<Vec<usize>>,
}

impl ArchivedBlock {
    /// Combines a committed block with the result of executing it.
    #[must_use]
    pub fn new(ordered: Arc<OrderedBlock>, result: BlockResult) -> Self {
        let operations = result.results.iter().enumerate();
        let queries = operations.filter_map(|(position, operation)| operation.query.then_some(position));
        let queries = Some(queries.collect());
        let results = result.results.into_iter().map(ArchivedResult::new).collect();
        Self { queries, ..Self::of(ordered, result.result_root, results, result.tree.into()) }
    }

    /// Wraps a block without executing it, for simulations and tests of consensus alone.
    #[must_use]
    pub fn without_results(ordered: Arc<OrderedBlock>) -> Self {
        Self::of(ordered, Digest::ZERO, Vec::new(), OnceLock::new())
    }

    pub(super) fn of(
        ordered: Arc<OrderedBlock>,
        result_root: Digest,
        results: Vec<ArchivedResult>,
        tree: OnceLock<Tree>,
    ) -> Self {
        let batches = ordered.block.header.body.batches.iter().map(|batch| batch.bytes as usize);
        let bytes = batches.sum::<usize>() + results.iter().map(ArchivedResult::bytes).sum::<usize>() + 1024;
        Self { ordered, result_root, results, bytes, tree, queries: None }
    }

    /// Decodes a block, and calls `read_results` to decode its results.
    pub(super) fn read_with<R: Read>(
        reader: &mut R,
        read_results: impl FnOnce(&mut R) -> Result<Vec<ArchivedResult>>,
    ) -> Result<Self> {
        let id = Digest::deserialize_reader(reader)?;
        let block = Block::deserialize_reader(reader)?;
        // Certificates are stored in a separate table, because one may arrive after its block.
        let ordered = Arc::new(OrderedBlock { id, block: block.into(), certificate: None });
        let result_root = Digest::deserialize_reader(reader)?;
        Ok(Self::of(ordered, result_root, read_results(reader)?, OnceLock::new()))
    }

    /// Decodes only the block from an encoded `ArchivedBlock`, and skips the results.
    pub(super) fn ordered_in(mut bytes: &[u8]) -> Result<Block> {
        Digest::deserialize(&mut bytes)?;
        Block::deserialize(&mut bytes)
    }

    /// Returns the block's ID.
    #[must_use]
    pub fn id(&self) -> Digest {
        self.ordered.id
    }

    /// Returns the block's header and batches.
    #[must_use]
    pub fn block(&self) -> &Block {
        &self.ordered.block
    }

    /// Returns the block's header.
    #[must_use]
    pub fn header(&self) -> &Header {
        &self.ordered.block.header.body
    }

    /// Returns the block's sequence number.
    #[must_use]
    pub fn sequence(&self) -> Sequence {
        self.header().sequence
    }

    /// Returns each request that got its final result in this block. A request's operations are
    /// adjacent, so dropping consecutive repeats lists it only once.
    pub fn ended_requests(&self) -> impl Iterator<Item = (PublicKey, Nonce)> {
        let mut last = None;
        let names = self.results.iter().filter(|result| result.is_final());
        names
            .map(|result| (result.session, result.nonce))
            .filter(move |name| last.replace(*name) != Some(*name))
    }

    /// Returns the Merkle tree of the result leaves, building it if necessary.
    #[must_use]
    pub fn tree(&self) -> &Tree {
        self.tree.get_or_init(|| Tree::new(self.results.iter().map(|result| result.leaf.digest()).collect()))
    }

    /// Returns the block's approximate size in memory and on disk, in bytes.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }
}

impl BorshSerialize for ArchivedBlock {
    fn serialize<W: Write>(&self, writer: &mut W) -> Result<()> {
        self.ordered.id.serialize(writer)?;
        self.ordered.block.serialize(writer)?;
        self.result_root.serialize(writer)?;
        self.results.serialize(writer)
    }
}

impl BorshDeserialize for ArchivedBlock {
    fn deserialize_reader<R: Read>(reader: &mut R) -> Result<Self> {
        Self::read_with(reader, Vec::deserialize_reader)
    }
}
