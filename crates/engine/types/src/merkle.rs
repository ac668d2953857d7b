//! Binary Merkle trees over SHA-256, with different prefix bytes for leaves and inner nodes.
//!
//! An unpaired node at the end of a level moves up unchanged. The root of the empty tree is the
//! hash of an empty leaf.

use crate::bounded::BoundedVec;
use crate::digest::Digest;
use crate::limits::MAX_MESSAGE_BYTES;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

// M11: leaves and inner nodes have different prefixes, so that neither can be passed off as the
// other.
/// The prefix byte for hashing a leaf.
const LEAF: &[u8] = &[0];

/// The prefix byte for hashing an inner node.
const NODE: &[u8] = &[1];
/// Maximum depth of a tree, which allows 2^32 leaves.
pub const MAX_DEPTH: usize = 32;
/// Maximum number of sibling hashes in a proof for several leaves, chosen to match the message size
/// limit.
pub const MAX_SHARED_SIBLINGS: usize = MAX_MESSAGE_BYTES / size_of::<Digest>();

/// A Merkle proof for one leaf: the sibling hashes on the path from the leaf to the root.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Path {
    /// The leaf's zero-based position.
    pub index: u32,
    /// The number of leaves in the tree.
    pub count: u32,
    /// The sibling hashes, lowest level first. Levels at which the node has no sibling are skipped.
    pub siblings: BoundedVec<Digest, MAX_DEPTH>,
}

/// A Merkle multiproof for several leaves of one tree. It contains each hash that cannot be
/// computed from the leaves exactly once. For adjacent leaves it is much smaller than separate
/// proofs, and takes one or two hashes per leaf to verify.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct MultiProof {
    /// The number of leaves in the tree.
    pub count: u32,
    /// The sibling hashes, lowest level first, and from left to right within each level.
    pub siblings: BoundedVec<Digest, MAX_SHARED_SIBLINGS>,
}

/// Returns the hash of a leaf that contains `bytes`.
#[must_use]
pub fn leaf(bytes: &[u8]) -> Digest {
    Digest::of_parts(&[LEAF, bytes])
}

/// Returns the hash of a leaf that contains the canonical encoding of `value`.
#[must_use]
pub fn leaf_of<T: BorshSerialize + ?Sized>(value: &T) -> Digest {
    Digest::of_prefixed(LEAF, value)
}

fn node(left: &Digest, right: &Digest) -> Digest {
    Digest::of_parts(&[NODE, &left.0, &right.0])
}

/// Returns the parent of a pair of nodes. An unpaired node is its own parent.
fn parent(pair: &[Digest]) -> Digest {
    pair.get(1).map_or(pair[0], |right| node(&pair[0], right))
}

fn level_up(level: &[Digest]) -> Vec<Digest> {
    level.chunks(2).map(parent).collect()
}

/// Returns the Merkle root of the given leaf hashes.
#[must_use]
pub fn root(leaves: &[Digest]) -> Digest {
    // Fast path: most requests have only one operation.
    if let [only] = leaves {
        return *only;
    }
    let mut tree = IncrementalRoot::default();
    leaves.iter().for_each(|leaf| tree.push(*leaf));
    tree.root()
}

/// Computes a Merkle root incrementally, without rehashing earlier leaves when a leaf is added.
#[derive(Clone, Debug, Default)]
pub struct IncrementalRoot {
    /// The height and root of each complete subtree, from left to right, in decreasing order of
    /// height.
    whole: Vec<(u8, Digest)>,
}

impl IncrementalRoot {
    /// Appends a leaf hash.
    pub fn push(&mut self, leaf: Digest) {
        let mut height = 0;
        let mut digest = leaf;
        while let Some((_, left)) = self.whole.pop_if(|(other, _)| *other == height) {
            height += 1;
            digest = node(&left, &digest);
        }
        self.whole.push((height, digest));
    }

    /// Returns the Merkle root of the leaves added so far.
    #[must_use]
    pub fn root(&self) -> Digest {
        let mut from_right = self.whole.iter().rev().map(|(_, digest)| *digest);
        let last = from_right.next();
        last.map_or_else(|| leaf(&[]), |last| from_right.fold(last, |right, left| node(&left, &right)))
    }
}

/// Returns the Merkle proof for leaf `index`, or `None` if there is no such leaf. To get many
/// proofs from one tree, build a [`Tree`] once instead.
#[must_use]
pub fn path(leaves: &[Digest], index: usize) -> Option<Path> {
    Tree::new(leaves.to_vec()).path(index)
}

/// A Merkle tree that stores all its nodes, for producing many proofs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tree {
    /// The levels of the tree, leaves first. The last level contains only the root. An empty tree
    /// has no levels.
    levels: Vec<Vec<Digest>>,
}

impl Tree {
    /// Builds the tree from leaf hashes.
    #[must_use]
    pub fn new(leaves: Vec<Digest>) -> Self {
        let mut levels = Vec::new();
        let mut level = leaves;
        while level.len() > 1 {
            let above = level_up(&level);
            levels.push(level);
            level = above;
        }
        if !level.is_empty() {
            levels.push(level);
        }
        Self { levels }
    }

    /// Returns the leaf hashes.
    #[must_use]
    pub fn leaves(&self) -> &[Digest] {
        self.levels.first().map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns the Merkle root.
    #[must_use]
    pub fn root(&self) -> Digest {
        self.levels.last().and_then(|level| level.first()).copied().unwrap_or_else(|| leaf(&[]))
    }

    /// Replaces the leaves at the given positions and rehashes only their ancestors. Ignores
    /// positions that are out of range. If the positions are ascending, no node is hashed twice.
    pub fn replace(&mut self, leaves: impl IntoIterator<Item = (usize, Digest)>) {
        let Some(lowest) = self.levels.first_mut() else { return };
        let leaves = leaves.into_iter();
        let mut touched = Vec::with_capacity(leaves.size_hint().0);
        for (index, leaf) in leaves {
            if let Some(slot) = lowest.get_mut(index) {
                *slot = leaf;
                touched.push(index / 2);
            }
        }
        for height in 1..self.levels.len() {
            // With ascending positions, entries for the same parent are adjacent, so `dedup`
            // removes all duplicates.
            touched.dedup();
            let (below, above) = self.levels.split_at_mut(height);
            let Some(below) = below.last() else { return };
            let Some(above) = above.first_mut() else { return };
            for at in &mut touched {
                let pair = &below[*at * 2..below.len().min(*at * 2 + 2)];
                above[*at] = parent(pair);
                *at /= 2;
            }
        }
    }

    /// Returns the Merkle proof for leaf `index`, or `None` if there is no such leaf.
    #[must_use]
    pub fn path(&self, index: usize) -> Option<Path> {
        let MultiProof { count, siblings } = self.paths(&[index])?;
        let siblings = BoundedVec::new(siblings.into_inner())?;
        Some(Path { index: u32::try_from(index).ok()?, count, siblings })
    }

    /// Returns a multiproof for the leaves at `positions`, or `None` if the positions are out of
    /// range or not strictly ascending.
    #[must_use]
    pub fn paths(&self, positions: &[usize]) -> Option<MultiProof> {
        let leaves = self.levels.first()?.len();
        let is_rising = positions.is_sorted_by(|item, next| item < next);
        if !is_rising || positions.last().is_some_and(|last| *last >= leaves) {
            return None;
        }
        let mut known = positions.to_vec();
        let mut siblings = Vec::<Digest>::new();
        for level in &self.levels {
            for pair in known.chunk_by(|item, next| item / 2 == next / 2) {
                if let [alone] = pair {
                    siblings.extend(level.get(alone ^ 1));
                }
            }
            known.iter_mut().for_each(|position| *position /= 2);
            known.dedup();
        }
        Some(MultiProof { count: u32::try_from(leaves).ok()?, siblings: BoundedVec::new(siblings)? })
    }
}

impl MultiProof {
    /// Returns the multiproof for all leaves of a tree with `count` leaves, which needs no sibling
    /// hashes.
    #[must_use]
    pub fn of_all(count: usize) -> Option<Self> {
        Some(Self { count: u32::try_from(count).ok()?, siblings: BoundedVec::default() })
    }

    /// Computes the Merkle root from this multiproof and the given `(position, hash)` leaves.
    /// Returns `None` if there are no leaves, if the positions are out of range or not strictly
    /// ascending, or if the proof has the wrong number of siblings. Computes fewer hashes than
    /// there are leaves and siblings combined.
    #[must_use]
    pub fn root_from(&self, leaves: impl IntoIterator<Item = (u32, Digest)>) -> Option<Digest> {
        let mut level: Vec<(u32, Digest)> = leaves.into_iter().collect();
        let is_rising = level.is_sorted_by(|(item, _), (next, _)| item < next);
        if !is_rising || level.last()?.0 >= self.count {
            return None;
        }
        let mut width = self.count;
        let mut siblings = self.siblings.iter();
        while width > 1 {
            let mut above = Vec::with_capacity(level.len());
            for pair in level.chunk_by(|(item, _), (next, _)| item / 2 == next / 2) {
                let [(at, digest), other @ ..] = pair else { return None };
                let parent = match other.first() {
                    Some((_, right)) => node(digest, right),
                    None if at % 2 == 1 => node(siblings.next()?, digest),
                    None if at + 1 < width => node(digest, siblings.next()?),
                    None => *digest,
                };
                above.push((at / 2, parent));
            }
            level = above;
            width = width.div_ceil(2);
        }
        let (_, root) = level.first()?;
        siblings.next().is_none().then_some(*root)
    }
}

impl Path {
    /// Computes the Merkle root from this proof and `leaf`. Returns `None` if the proof has the
    /// wrong length for its position.
    #[must_use]
    pub fn root_from(&self, leaf: Digest) -> Option<Digest> {
        if self.index >= self.count {
            return None;
        }
        let mut digest = leaf;
        let mut at = self.index;
        let mut width = self.count;
        let mut siblings = self.siblings.iter();
        while width > 1 {
            if at % 2 == 1 {
                digest = node(siblings.next()?, &digest);
            } else if at + 1 < width {
                digest = node(&digest, siblings.next()?);
            }
            at /= 2;
            width = width.div_ceil(2);
        }
        siblings.next().is_none().then_some(digest)
    }
}
