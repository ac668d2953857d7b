//! Checks that committed blocks form a single chain, certificates are valid, replicas compute equal
//! results, and commits are durable.

use super::CheckResult;
use super::votes::VoteChecker;
use crate::client::Accepted;
use crate::digest_tables::id_of;
use outvote_ledger::ArchivedBlock;
use outvote_types::{Certificate, Digest, OrderedBlock, Phase, ReplicaId, Sequence, SignedChange, WallTime};
use std::collections::{BTreeMap, BTreeSet};
use std::mem::swap;

/// How far a block's time may be ahead of all clocks: the protocol's tolerance, plus a margin
/// because times must increase even while all clocks lag.
const AHEAD_MAX_US: u64 = 110_000;

pub(super) struct ChainChecker {
    n: usize,
    /// The number of liars that this committee tolerates.
    survived: usize,
    liars: usize,
    genesis: Digest,
    blocks: BTreeMap<Sequence, Digest>,
    /// The root of each block's results.
    results: BTreeMap<Sequence, Digest>,
    /// The state root after each block, or `None` if the block has no checkpoint.
    state_roots: BTreeMap<Sequence, Option<Digest>>,
    certified: BTreeSet<(Sequence, Digest)>,
    /// The latest time that any honest replica's wall clock has shown.
    latest_us: u64,
    /// The time of the highest block.
    time: WallTime,
    /// The number of committed membership changes.
    final_blocks: u64,
}

impl ChainChecker {
    pub(super) const fn new(n: usize, survived: usize, liars: usize, genesis: Digest) -> Self {
        Self {
            n,
            survived,
            liars,
            genesis,
            blocks: BTreeMap::new(),
            results: BTreeMap::new(),
            state_roots: BTreeMap::new(),
            certified: BTreeSet::new(),
            latest_us: 0,
            time: WallTime(0),
            final_blocks: 0,
        }
    }

    /// Swaps the data that spans epochs, which excludes the committee and its certificates.
    pub(super) const fn swap_history(&mut self, other: &mut Self) {
        swap(&mut self.blocks, &mut other.blocks);
        swap(&mut self.results, &mut other.results);
        swap(&mut self.state_roots, &mut other.state_roots);
        swap(&mut self.latest_us, &mut other.latest_us);
        swap(&mut self.time, &mut other.time);
        swap(&mut self.final_blocks, &mut other.final_blocks);
    }

    /// Returns the smallest size at which any two sets of votes share more than `f` members. This
    /// deliberately avoids the replicas' own formula.
    fn quorum(&self) -> usize {
        (1..=self.n).find(|q| 2 * q > self.n + self.survived).unwrap_or(self.n)
    }

    pub(super) const fn blocks(&self) -> &BTreeMap<Sequence, Digest> {
        &self.blocks
    }

    pub(super) fn height(&self) -> u64 {
        self.results.keys().next_back().map_or(0, |sequence| sequence.0)
    }

    pub(super) fn on_clock(&mut self, wall: WallTime) {
        self.latest_us = self.latest_us.max(wall.0);
    }

    /// W2: a committed block's time is within the tolerance of at least one honest replica's clock.
    pub(super) fn on_time(&self, block: &OrderedBlock) -> CheckResult {
        let header = &block.block.header.body;
        if header.time.0 > self.latest_us + AHEAD_MAX_US {
            return Err(("time", format!("{} at {} is ahead of every clock", header.time, header.sequence)));
        }
        Ok(())
    }

    pub(super) fn on_commit(
        &mut self,
        replica: ReplicaId,
        block: &OrderedBlock,
        holders: impl Fn(&Digest) -> usize,
    ) -> CheckResult {
        let header = &block.block.header.body;
        let sequence = header.sequence;
        let id = id_of(header);
        if id != block.id {
            return Err(("agreement", format!("{replica} commits {id:?} under the name {:?}", block.id)));
        }
        if SignedChange::of(header).is_some_and(|control| control.change.certifies_state()) {
            // H41: every honest replica must compute the state root that a final block names.
            self.state_roots.entry(sequence).or_insert(header.new_view_digest);
        }
        match self.blocks.get(&sequence) {
            Some(known) if *known == id => return Ok(()),
            Some(known) => {
                return Err((
                    "agreement",
                    format!("{replica} commits {id:?} at {sequence}, others {known:?}"),
                ));
            }
            None => {}
        }
        let parent = match sequence.0 {
            1 => Some(self.genesis),
            above => self.blocks.get(&Sequence(above - 1)).copied(),
        };
        self.blocks.insert(sequence, id);
        if parent != Some(header.parent) {
            return Err(("agreement", format!("{replica} commits {id:?} at {sequence} on another parent")));
        }
        // H9: every membership change ends an epoch, and nothing else does.
        if header.epoch.0 != self.final_blocks {
            return Err((
                "border",
                format!("{sequence} is of epoch {}, after {} changes", header.epoch, self.final_blocks),
            ));
        }
        self.final_blocks += u64::from(header.control.is_some());
        // W1: times must increase. Each block reaches this point once, right after its parent.
        let before = std::mem::replace(&mut self.time, header.time);
        if header.time <= before {
            return Err(("time", format!("{sequence} is of {}, and its parent of {before}", header.time)));
        }
        // Every commit certificate has at least q - f honest voters, and each had the block on
        // disk.
        let needed = self.quorum().saturating_sub(self.liars);
        if holders(&id) < needed {
            return Err((
                "durable-commit",
                format!("{id:?} at {sequence}: {} of {needed} hold it", holders(&id)),
            ));
        }
        Ok(())
    }

    pub(super) fn on_certificate(
        &mut self,
        certificate: &Certificate,
        votes: &VoteChecker,
        liars: &BTreeSet<ReplicaId>,
    ) -> CheckResult {
        let place = (certificate.sequence, certificate.id);
        if !self.certified.insert(place) {
            return Ok(());
        }
        let voters: BTreeSet<ReplicaId> = certificate.votes.iter().map(|(voter, _)| *voter).collect();
        let members = voters.iter().filter(|voter| voter.index() < self.n).count();
        if members < self.quorum() || certificate.phase != Phase::Commit {
            return Err(("certificate", format!("{place:?} rests on {members} votes")));
        }
        let never = voters.iter().find(|voter| {
            let slot = (certificate.view, certificate.sequence, certificate.phase, **voter);
            !liars.contains(voter) && votes.cast(slot) != Some(certificate.id)
        });
        match never {
            Some(voter) => Err(("certificate", format!("{place:?} counts a vote that {voter} never cast"))),
            None => Ok(()),
        }
    }

    pub(super) fn on_executed(&mut self, replica: ReplicaId, block: &ArchivedBlock) -> CheckResult {
        let sequence = block.sequence();
        if *self.results.entry(sequence).or_insert(block.result_root) != block.result_root {
            return Err(("results", format!("{replica} executes {sequence} to other results")));
        }
        Ok(())
    }

    pub(super) fn on_state_root(
        &mut self,
        replica: ReplicaId,
        sequence: Sequence,
        state_root: Option<Digest>,
    ) -> CheckResult {
        let root = *self.state_roots.entry(sequence).or_insert(state_root);
        if root.is_some() != state_root.is_some() {
            return Err(("checkpoints", format!("whether there is one at {sequence} is not agreed")));
        }
        if root != state_root {
            return Err(("state", format!("{replica} has another state after {sequence}")));
        }
        Ok(())
    }

    /// Checks that a result that a client accepted matches the committed block and its results.
    pub(super) fn on_accepted(&self, accepted: &Accepted) -> CheckResult {
        let place = (self.blocks.get(&accepted.sequence), self.results.get(&accepted.sequence));
        if place != (Some(&accepted.id), Some(&accepted.result_root)) {
            return Err(("durability", format!("accepted at {}, but {place:?} is there", accepted.sequence)));
        }
        Ok(())
    }
}
