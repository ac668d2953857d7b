//! The nested form of a request, which has one leaf in its block's payload tree (M15).
//!
//! In the flat form, a replica needs five SHA-256 compressions for each operation, besides those
//! for its payload. The nested form needs between one and two, because it names the session and
//! the nonce once, and because a node with four children wastes less padding than one with two.
//!
//! Both forms of a request have the same ID, and execute alike. Their receipts differ, so the
//! session's signature covers the choice.

use crate::block::Block;
use crate::bounded::BoundedVec;
use crate::digest::Digest;
use crate::engine_rules::EngineRules;
use crate::hashed::Hashed;
use crate::id::Nonce;
use crate::injected_bugs::{self, Bug};
use crate::limits::{MAX_OPERATIONS_PER_BLOCK, MAX_OPERATIONS_PER_REQUEST};
use crate::merkle::{self, Path};
use crate::reply::PayloadLeaf;
use crate::request::{BodyEncoding, BodyHead, Operation, Request, RequestBody};
use crate::request_buffer;
use crate::signing::PublicKey;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use borsh::BorshSerialize as _;
use borsh::io::{Read, Result, Write};

/// The bit that marks the nested form in a request's encoded number of operations.
pub const MARK: u32 = 1 << 31;
/// The number of children of a node in a request's tree.
const WIDTH: usize = 4;
/// The height of every request's tree. It is fixed, so that a path need not say where it ends.
const LEVELS: usize = 5;
/// The number of siblings on the path from an operation to its request's leaf.
pub const SIBLINGS: usize = LEVELS * (WIDTH - 1);

const _: () = assert!(WIDTH.pow(LEVELS as u32) == MAX_OPERATIONS_PER_REQUEST);
const _: () = assert!(SIBLINGS + MAX_OPERATIONS_PER_BLOCK.ilog2() as usize <= merkle::MAX_DEPTH);

// M15: these prefixes differ from each other and from those in `merkle`, so that no leaf or node
// can be passed off as one of another kind.
const OPERATION: &[u8] = &[2];
const NODE: &[u8] = &[3];
const REQUEST: &[u8] = &[4];

/// The prefix with which a request's ID is hashed for signing. Together they have 49 bytes, while
/// an encoded body has 44 or at least 50. A signature is therefore valid for one form only.
const SIGNED_TAG: &[u8] = b"outvote/request/2";

/// Wraps `body` for a request in the nested form. [`Hashed::new`] gives the flat form.
#[must_use]
pub fn hashed(body: RequestBody) -> Hashed<RequestBody> {
    let id = body.digest();
    Hashed::with_digest(body, id, EngineRules::V2)
}

/// Returns true if `request` has the nested form.
#[must_use]
pub fn is_nested(request: &Request) -> bool {
    request.body.version() == EngineRules::V2
}

/// Returns the digest that the session signs. In the flat form, this is the request's ID.
#[must_use]
pub fn signed_digest(body: &Hashed<RequestBody>) -> Digest {
    match body.version() {
        EngineRules::V1 => body.digest(),
        EngineRules::V2 => Digest::of_parts(&[SIGNED_TAG, &body.digest().0]),
    }
}

/// Encodes a request's body together with its form.
pub(crate) fn write_body<W: Write>(body: &Hashed<RequestBody>, writer: &mut W) -> Result<()> {
    let mark = if body.version() == EngineRules::V2 { MARK } else { 0 };
    BodyEncoding { body, mark, buffer: body.buffer() }.serialize(writer)
}

/// Decodes the output of `write_body`.
pub(crate) fn read_body<R: Read>(reader: &mut R) -> Result<Hashed<RequestBody>> {
    let BodyHead { session, nonce, salt, count, is_marked } = BodyHead::read(MARK, reader)?;
    let salt = salt.filter(|_| !injected_bugs::is_on(Bug::SaltDropped));
    let (operations, buffer) = request_buffer::read(count, reader)?;
    let body = RequestBody { session, nonce, salt, operations };
    let id = match buffer.as_ref() {
        None => body.digest(),
        buffer => Digest::of_canonical(&BodyEncoding { body: &body, mark: 0, buffer }),
    };
    let version = if is_marked { EngineRules::V2 } else { EngineRules::V1 };
    Ok(Hashed::with_buffer(body, id, version, buffer))
}

/// Hashes an operation. `author` is `None` if it is the session's key. The request's ID keeps the
/// hashes in two receipts from showing that two other operations are equal.
fn operation_leaf(
    request: &Digest,
    index: u32,
    query: bool,
    author: Option<&PublicKey>,
    payload: &[u8],
) -> Digest {
    let flags = [u8::from(query), u8::from(author.is_some())];
    let author = author.map_or(&[][..], |key| &key.0);
    Digest::of_parts(&[OPERATION, &request.0, &index.to_le_bytes(), &flags, author, payload])
}

fn operation_leaves(request: &Request) -> Vec<Digest> {
    let id = request.digest();
    let body = &request.body;
    let leaves = body.operations.iter().zip(0..).map(|(operation, index)| {
        let author = operation.author.as_ref().map(|author| &author.key).filter(|key| **key != body.session);
        operation_leaf(&id, index, operation.query, author, &operation.payload)
    });
    leaves.collect()
}

/// Returns the children of the node at `position` above `level`. A missing child is all zeros.
fn children(level: &[Digest], position: usize) -> [Digest; WIDTH] {
    core::array::from_fn(|child| level.get(position * WIDTH + child).copied().unwrap_or(Digest::ZERO))
}

fn node([first, second, third, fourth]: &[Digest; WIDTH]) -> Digest {
    Digest::of_parts(&[NODE, &first.0, &second.0, &third.0, &fourth.0])
}

/// Replaces the nodes of one level with their parents.
fn level_up(level: &mut Vec<Digest>) {
    let parents = level.len().div_ceil(WIDTH);
    for position in 0..parents {
        level[position] = node(&children(level, position));
    }
    level.truncate(parents);
}

fn request_leaf(session: &PublicKey, nonce: Nonce, request: &Digest, root: &Digest) -> Digest {
    Digest::of_parts(&[REQUEST, &session.0, &nonce.0.to_le_bytes(), &request.0, &root.0])
}

/// Returns a nested request's leaf in the payload tree.
pub(crate) fn leaf(request: &Request) -> Digest {
    leaf_with(request, |_| ())
}

/// Like [`leaf`], but shows each level below the root to `visit`, lowest first.
fn leaf_with(request: &Request, mut visit: impl FnMut(&[Digest])) -> Digest {
    let mut level = operation_leaves(request);
    for _ in 0..LEVELS {
        visit(&level);
        level_up(&mut level);
    }
    let root = level.first().unwrap_or(&Digest::ZERO);
    request_leaf(&request.body.session, request.body.nonce, &request.digest(), root)
}

/// Returns the siblings of operation `index`, lowest level first, and from left to right. `nodes`
/// starts with the levels of a request that has `count` operations.
fn siblings(mut nodes: &[Digest], count: usize, index: usize) -> Option<Vec<Digest>> {
    let mut width = count;
    let mut at = index;
    let mut found = Vec::new();
    for _ in 0..LEVELS {
        let family = children(nodes.split_off(..width)?, at / WIDTH).into_iter().enumerate();
        found.extend(family.filter(|(child, _)| *child != at % WIDTH).map(|(_, digest)| digest));
        width = width.div_ceil(WIDTH);
        at /= WIDTH;
    }
    Some(found)
}

/// Returns whether each sibling of operation `index` is to the left of the path.
pub fn sides(index: u32) -> impl Iterator<Item = bool> {
    (0..LEVELS).flat_map(move |level| {
        let position = (index as usize >> (2 * level)) % WIDTH;
        (0..WIDTH - 1).map(move |sibling| sibling < position)
    })
}

/// Computes a nested request's leaf from one operation and its siblings. `payload` takes the place
/// of `operation.payload`. Returns `None` if no request has an operation with that index.
#[must_use]
pub fn leaf_from(operation: &PayloadLeaf, payload: &[u8], siblings: &[Digest; SIBLINGS]) -> Option<Digest> {
    let PayloadLeaf { session, nonce, index, request, author, query, .. } = operation;
    let mut at = usize::try_from(*index).ok().filter(|index| *index < MAX_OPERATIONS_PER_REQUEST)?;
    let author = Some(author).filter(|author| *author != session);
    let mut digest = operation_leaf(request, *index, *query, author, payload);
    for [first, second, third] in siblings.as_chunks().0 {
        let mut family = [digest, *first, *second, *third];
        family[..=at % WIDTH].rotate_left(1);
        digest = node(&family);
        at /= WIDTH;
    }
    Some(request_leaf(session, *nonce, request, &digest))
}

/// The location of a request in its block and in that block's [`PayloadTree`].
#[derive(Clone, Copy, Debug)]
struct Location {
    batch: usize,
    request: usize,
    first_leaf: usize,
    first_node: usize,
}

/// All hashes below a block's payload root. A proof from this tree hashes only its own payload.
#[derive(Debug)]
pub struct PayloadTree {
    tree: merkle::Tree,
    /// The levels of each nested request's own tree, one after another.
    nodes: Vec<Digest>,
    /// The first occurrence of each request, by its ID.
    requests: BTreeMap<Digest, Location>,
}

impl PayloadTree {
    /// Hashes all operations of `block`.
    #[must_use]
    pub fn new(block: &Block) -> Self {
        let mut leaves = Vec::new();
        let mut nodes = Vec::new();
        let mut requests = BTreeMap::new();
        for (number, batch) in block.batches.iter().enumerate() {
            for (position, request) in batch.requests.iter().enumerate() {
                requests.entry(request.digest()).or_insert(Location {
                    batch: number,
                    request: position,
                    first_leaf: leaves.len(),
                    first_node: nodes.len(),
                });
                if is_nested(request) {
                    leaves.push(leaf_with(request, |level| nodes.extend_from_slice(level)));
                } else {
                    leaves.extend(PayloadLeaf::of_request(request).map(|leaf| leaf.digest()));
                }
            }
        }
        Self { tree: merkle::Tree::new(leaves), nodes, requests }
    }

    /// Returns the tree's approximate size in memory, in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let digests = 2 * self.tree.leaves().len() + self.nodes.capacity();
        // The nodes of a map may be half empty.
        digests * size_of::<Digest>() + 2 * self.requests.len() * size_of::<(Digest, Location)>()
    }

    /// Finds operation `index` of the request with the ID `id` in this tree's `block`, and returns
    /// it with its path to the payload root. For a nested request, the path's position is that of
    /// the request's leaf, and the operation's own [`SIBLINGS`] siblings precede that leaf's.
    #[must_use]
    pub fn prove<'a>(
        &self,
        block: &'a Block,
        id: &Digest,
        index: u32,
    ) -> Option<(&'a Operation, PayloadLeaf, Path)> {
        let at = self.requests.get(id)?;
        let request = block.batches.get(at.batch)?.requests.get(at.request)?;
        let position = usize::try_from(index).ok()?;
        let operation = request.body.operations.get(position)?;
        let leaf = PayloadLeaf::of_operation(request, operation, index);
        if !is_nested(request) {
            return Some((operation, leaf, self.tree.path(at.first_leaf + position)?));
        }
        let path = self.tree.path(at.first_leaf)?;
        let mut all = siblings(self.nodes.get(at.first_node..)?, request.body.operations.len(), position)?;
        all.extend(&path.siblings);
        Some((operation, leaf, Path { siblings: BoundedVec::new(all)?, ..path }))
    }
}

/// Returns the number of leaves that a request of either form has in the payload tree.
pub(crate) fn leaf_count(request: &Request) -> usize {
    if is_nested(request) { 1 } else { request.body.operations.len() }
}
