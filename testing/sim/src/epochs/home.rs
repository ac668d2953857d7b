//! A simulated replica directory (`Home`): the keys, proofs, logs and state that a member keeps
//! across epochs.

use crate::disk::Disk;
use crate::keys;
use crate::machine::{Applied, Machine, archive_of};
use crate::plan::Plan;
use crate::world::World;
use outvote_crypto::{Lineage, Scheme};
use outvote_ledger::MemoryBackend;
use outvote_replica::{StartupFacts, may_vote};
use outvote_types::{Digest, Epoch, Member, Sequence};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A state's database, and what judges have noted of it.
pub(super) struct Store {
    pub(super) backend: MemoryBackend,
    applied: Applied,
    installed: BTreeSet<Digest>,
    /// The block at which it opens.
    pub(super) state: Sequence,
    /// Whether it is not half another state.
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

    /// The very database of this machine.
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

    /// What is durable of it.
    pub(super) fn copy(&self) -> Self {
        let (applied, installed) = (self.applied.clone(), self.installed.clone());
        Self { backend: self.backend.copy(), applied, installed, ..*self }
    }

    pub(super) fn give_to(&self, machine: &mut Machine) {
        machine.backend = self.backend.clone();
        machine.archive = archive_of(&machine.backend);
        (machine.applied, machine.installed) = (self.applied.clone(), self.installed.clone());
    }
}

/// One member's machine, in whichever epoch.
pub struct Home {
    pub(super) scheme: Arc<dyn Scheme>,
    pub(super) member: Member,
    /// The proofs that it keeps, durably.
    pub lineage: Lineage,
    /// The epoch and the place where its replica runs, or is down. That machine has its newest log
    /// and its state then.
    pub seat: Option<(usize, usize)>,
    /// Its other logs, the oldest first.
    pub(super) logs: Vec<(Epoch, Disk)>,
    pub(super) store: Store,
    /// Between two seats it is down until then.
    pub down_until_us: u64,
    /// When it took its last proof.
    pub(super) heard_us: u64,
    /// The first epoch in which it lies, or forgets.
    pub(super) faulty_from: Option<usize>,
    /// The latest epoch in which its replica has run.
    pub(super) ran_in: Option<Epoch>,
    /// Whether its promises were lost, as the world knows.
    pub(super) is_wiped: bool,
}

impl Home {
    /// As it is made: D16: with its first promise.
    pub(super) fn new(plan: &Plan, number: usize, lineage: &Lineage) -> Self {
        let key = |actor: usize| keys::scheme(plan.seed, actor as u64, plan.real_signatures);
        let scheme = key(number);
        Self {
            member: Member { consensus_key: scheme.public_key(), link_key: key(number + 500).public_key() },
            scheme,
            lineage: lineage.clone(),
            seat: None,
            logs: vec![(Epoch(0), Disk::first(lineage.first()))],
            store: Store::empty(plan),
            down_until_us: 0,
            heard_us: 0,
            faulty_from: None,
            ran_in: None,
            is_wiped: false,
        }
    }

    /// One of the first members, which runs.
    pub(super) fn founder(world: &World, place: usize, lineage: &Lineage) -> Self {
        let faulty_from = world.plan.lies(world.machines[place].id).then_some(0);
        let (seat, ran_in) = (Some((0, place)), Some(Epoch(0)));
        Self { seat, ran_in, faulty_from, logs: Vec::new(), ..Self::new(&world.plan, place, lineage) }
    }

    /// Whether it did as the rules say in all epochs before this one.
    pub(super) fn was_correct_before(&self, epoch: usize) -> bool {
        self.faulty_from.is_none_or(|from| from >= epoch)
    }

    /// What a start finds between two seats.
    pub(super) fn found(&self) -> StartupFacts {
        let newest = self.logs.last();
        let may_vote = newest.is_some_and(|(epoch, log)| may_vote(log.found(), *epoch));
        StartupFacts { state: self.store.state, log: newest.map(|(epoch, _)| *epoch), may_vote }
    }

    pub(super) fn describe(&self) -> String {
        let Self { seat, faulty_from, lineage, .. } = self;
        format!("home: seat {seat:?}, faulty {faulty_from:?}, knows {}, {:?}", lineage.epoch(), self.found())
    }
}
