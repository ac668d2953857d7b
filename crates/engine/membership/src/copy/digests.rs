//! H3: compares the members' state digests with this node's. Under load each member is at a
//! different block, so each digest is compared at its own block.
//!
//! This node keeps its own digests until the members have responded.

use super::ledger::QueryKind;
use outvote_types::{Digest, PublicKey, Sequence};
use std::collections::BTreeMap;

/// B1: the maximum number of local state digests that are kept for comparison with members that
/// have not responded yet.
const DIGESTS_MAX: usize = 4096;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Comparison {
    /// The member reported its digest at a block that this node has not executed yet.
    At(Sequence, Digest),
    Equal,
    Different,
}

pub(super) struct DigestComparisons {
    /// `f + 1`. So many members include at least one honest member.
    needed: usize,
    results: BTreeMap<PublicKey, Comparison>,
    /// The members whose digests have been requested, each with its last known executed block.
    requested: BTreeMap<PublicKey, Sequence>,
    /// This node's state digests from the lowest block in `requested` onwards. Without them, the
    /// fastest member, which may be a liar, could advance this node past every block for which the
    /// others report a digest.
    own: BTreeMap<Sequence, Digest>,
}

impl DigestComparisons {
    pub(super) const fn new(needed: usize) -> Self {
        Self { needed, results: BTreeMap::new(), requested: BTreeMap::new(), own: BTreeMap::new() }
    }

    pub(super) fn clear(&mut self) {
        *self = Self::new(self.needed);
    }

    fn has_enough(&self, result: Comparison) -> bool {
        self.results.values().filter(|other| **other == result).count() >= self.needed
    }

    /// Returns true if `f + 1` members have the same state as this node.
    pub(super) fn is_equal(&self) -> bool {
        self.has_enough(Comparison::Equal)
    }

    /// Returns true if `f + 1` members have a different state than this node.
    pub(super) fn is_different(&self) -> bool {
        self.has_enough(Comparison::Different)
    }

    pub(super) fn needs_digest_of(&self, member: &PublicKey) -> bool {
        !self.results.contains_key(member) && !self.is_equal()
    }

    pub(super) fn on_requested(&mut self, member: PublicKey, executed: Sequence) {
        self.requested.insert(member, executed);
    }

    pub(super) fn on_response(&mut self, member: PublicKey, digest: Option<(Sequence, Digest)>) {
        self.requested.remove(&member);
        self.results.extend(digest.map(|(at, digest)| (member, Comparison::At(at, digest))));
    }

    fn awaited_blocks(&self) -> impl Iterator<Item = Sequence> {
        self.results
            .values()
            .filter_map(|result| if let Comparison::At(at, _) = result { Some(*at) } else { None })
    }

    /// Returns true if this node's digest after this block may be needed.
    pub(super) fn needs_own_at(&self, sequence: Sequence) -> bool {
        self.requested.values().any(|from| *from <= sequence)
            || self.awaited_blocks().any(|at| at == sequence)
    }

    /// Returns the query for this node's digest, unless there is nothing to compare it with.
    pub(super) fn query(&mut self) -> Option<QueryKind> {
        if self.is_equal() {
            self.requested.clear();
        }
        let at = self.awaited_blocks().collect::<Vec<_>>();
        let from = self.requested.values().min().copied();
        (!at.is_empty() || from.is_some()).then_some(QueryKind::Digest { at, from })
    }

    /// Compares the members' digests for blocks that this node has executed, and discards those
    /// that can no longer be compared.
    pub(super) fn on_own(&mut self, executed: Sequence, own: Option<(Sequence, Digest)>) {
        self.own.extend(own);
        if self.own.len() > DIGESTS_MAX {
            self.own.pop_first();
        }
        self.results.retain(|_, result| {
            if let Comparison::At(at, digest) = *result
                && let Some(own) = self.own.get(&at)
            {
                *result = if digest == *own { Comparison::Equal } else { Comparison::Different };
            }
            !matches!(result, Comparison::At(at, _) if *at <= executed)
        });
    }
}
