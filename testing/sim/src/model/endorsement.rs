//! A model of endorsements (C20), which the main model leaves out because its blocks have no
//! contents.
//!
//! A lying leader proposes two blocks for one slot, and one of them has a forged request. The liars
//! prepare both. An honest replica prepares at most one, either after verifying it or once it is
//! endorsed. Any replica may wait for any time, which covers every choice of verifiers (C21).
//! Honest replicas are interchangeable, so a state only counts their votes.

use outvote_types::Quorum;
use std::collections::BTreeSet;

/// The condition under which a replica skips verifying a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Rule {
    /// The real rule: `2q - n` replicas have prepared the block.
    Overlap,
    /// A deliberate bug: `f + 1` replicas have prepared the block.
    WeakQuorum,
    /// A deliberate bug: `f` replicas have prepared the block.
    OnlyLiars,
    /// A deliberate bug: `2q - n` replicas have prepared any block in the slot.
    AnyBlock,
}

/// The numbers of honest replicas that have prepared each block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct State {
    /// The replicas that verified the valid block.
    pub verified: usize,
    /// The replicas that prepared the valid block without verifying it.
    pub relied: usize,
    /// The replicas that prepared the forged block.
    pub deceived: usize,
}

/// Returns every state that a committee with this many liars can reach.
#[must_use]
pub fn reachable(quorum: Quorum, liars: usize, rule: Rule) -> BTreeSet<State> {
    let is_endorsed = |own: usize, other: usize| match rule {
        Rule::Overlap => liars + own >= quorum.overlap(),
        Rule::WeakQuorum => liars + own >= quorum.weak(),
        Rule::OnlyLiars => liars + own >= quorum.f(),
        Rule::AnyBlock => liars + own + other >= quorum.overlap(),
    };
    let mut seen = BTreeSet::new();
    let mut open = vec![State::default()];
    while let Some(state) = open.pop() {
        let State { verified, relied, deceived } = state;
        let valid = verified + relied;
        if !seen.insert(state) || liars + valid + deceived >= quorum.n() {
            continue;
        }
        // Verification succeeds only for the valid block.
        open.push(State { verified: verified + 1, ..state });
        if is_endorsed(valid, deceived) {
            open.push(State { relied: relied + 1, ..state });
        }
        if is_endorsed(deceived, valid) {
            open.push(State { deceived: deceived + 1, ..state });
        }
    }
    seen
}
