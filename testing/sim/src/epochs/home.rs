//! A simulated replica directory (`Home`): the keys, proofs, logs and state that a member keeps
//! across epochs.

use super::node::Node;
use crate::disk::Disk;
use crate::keys;
use crate::machine::{Applied, Machine, archive_of};
use crate::plan::Plan;
use crate::world::World;
use outvote_crypto::{CommitteeChain, Scheme};
use outvote_ledger::MemoryBackend;
use outvote_replica::{StartupFacts, may_vote};
use outvote_types::{Digest, Epoch, Member, Sequence};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A state database, and the checkers' notes about it.
pub(super) struct Store {
    pub(super) backend: MemoryBackend,
    pub(super) applied: Applied,
    pub(super) installed: BTreeSet<Digest>,
    /// The sequence number at which the state opens.
    pub(super) state: Sequence,
    /// False if a state transfer into it was interrupted.
    pub(super) is_whole: bool,
}

impl Store {
    pub(super) fn empty(plan: &Plan) -> Self {
        let backend = MemoryBackend::with_commit_delay(plan.flush_lasts_blocks);
        Self {
            backend,
            applied: Applied::new(),
            installed: BTreeSet::new(),
            state: Sequence(0),
            is_whole: true,
        }
    }

    /// Returns a handle that shares this machine's database.
    pub(super) fn of(machine: &Machine) -> Self {
        let opened = machine.open_ledger(machine.backend.copy());
        let executor = opened.as_ref().map(outvote_ledger::Ledger::executor);
        Self {
            backend: machine.backend.clone(),
            applied: machine.applied.clone(),
            installed: machine.installed.clone(),
            state: executor.map_or(Sequence(0), |executor| executor.executed()),
            is_whole: executor.is_some_and(|executor| executor.interrupted_transfer().is_none()),
        }
    }

    /// Returns a copy of the durable data.
    pub(super) fn copy(&self) -> Self {
        let applied = self.applied.clone();
        let installed = self.installed.clone();
        Self { backend: self.backend.copy(), applied, installed, ..*self }
    }

    pub(super) fn give_to(&self, machine: &mut Machine) {
        machine.backend = self.backend.clone();
        machine.archive = archive_of(&machine.backend);
        machine.applied = self.applied.clone();
        machine.installed = self.installed.clone();
    }
}

/// A member's replica directory, which outlives epochs.
pub struct Home {
    pub(super) scheme: Arc<dyn Scheme>,
    pub(super) member: Member,
    /// The epoch change proofs that it has stored.
    pub lineage: CommitteeChain,
    /// The epoch and index of the machine that runs its replica, even if that is down. While this
    /// is set, that machine holds the newest log and the state.
    pub placement: Option<(usize, usize)>,
    /// The remaining logs, oldest first.
    pub(super) logs: Vec<(Epoch, Disk)>,
    pub(super) store: Store,
    /// While it is between epochs, the process is down until this time.
    pub down_until_us: u64,
    /// When it last accepted a proof.
    pub(super) heard_us: u64,
    /// The first epoch in which it lies or loses data.
    pub(super) faulty_from: Option<usize>,
    /// The latest epoch in which its replica has run.
    pub(super) ran_in: Option<Epoch>,
    /// True if its voting state has been erased.
    pub(super) is_wiped: bool,
    pub(super) node: Node,
}

impl Home {
    /// Creates a new member's directory, with its first voting state (D16).
    pub(super) fn new(plan: &Plan, number: usize, lineage: &CommitteeChain) -> Self {
        let key = |actor: usize| keys::scheme(plan.seed, actor as u64, plan.real_signatures);
        let scheme = key(number);
        Self {
            member: Member { consensus_key: scheme.public_key(), link_key: key(number + 500).public_key() },
            scheme,
            lineage: lineage.clone(),
            placement: None,
            logs: vec![(Epoch(0), Disk::first(lineage.first()))],
            store: Store::empty(plan),
            down_until_us: 0,
            heard_us: 0,
            faulty_from: None,
            ran_in: None,
            is_wiped: false,
            node: Node::default(),
        }
    }

    /// Creates the directory of a founding member, whose replica is already running.
    pub(super) fn founder(world: &World, place: usize, lineage: &CommitteeChain) -> Self {
        let faulty_from = world.plan.lies(world.machines[place].id).then_some(0);
        let placement = Some((0, place));
        let ran_in = Some(Epoch(0));
        Self { placement, ran_in, faulty_from, logs: Vec::new(), ..Self::new(&world.plan, place, lineage) }
    }

    /// Returns true if it was honest in all epochs before this one.
    pub(super) fn was_correct_before(&self, epoch: usize) -> bool {
        self.faulty_from.is_none_or(|from| from >= epoch)
    }

    /// Returns what a starting process finds on disk between two epochs.
    pub(super) fn found(&self) -> StartupFacts {
        let newest = self.logs.last();
        let may_vote = newest.is_some_and(|(epoch, log)| may_vote(log.found(), *epoch));
        StartupFacts { state: self.store.state, log: newest.map(|(epoch, _)| *epoch), may_vote }
    }

    pub(super) fn describe(&self) -> String {
        let Self { placement, faulty_from, lineage, .. } = self;
        format!(
            "home: seat {placement:?}, faulty {faulty_from:?}, knows {}, {:?}",
            lineage.epoch(),
            self.found()
        )
    }
}
