//! Runs one seed of the membership change test: a randomly generated cluster goes through a few
//! changes while faults are injected.

use super::Epochs;
use super::operators::Defect;
use crate::campaign::cluster_mode_for_seed;
use crate::outcome::TIMEOUT_US;
use crate::panics::caught;
use crate::plan::{Fault, Plan, START_US};
use crate::worker_threads::in_order;
use outvote_adversary::Behaviour;
use outvote_membership::ChangeRejection;
use outvote_types::{Mode, Quorum, ReplicaId};
use std::collections::BTreeMap;
use std::ops::Range;

/// The maximum size of a generated committee.
const MEMBERS_MAX: usize = 7;
/// The number of requests per client and epoch.
const REQUESTS: u64 = 20;
/// The probability that operators first try to add an unfit machine, in parts per million.
const UNFIT_PPM: u64 = 400_000;
/// How long such a change is the only approved one, in microseconds.
const UNFIT_ALONE_US: u64 = 1_500_000;

/// The results of one or more seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SeedSummary {
    /// The seeds that violated an invariant or stalled, each with a description.
    pub failures: Vec<(u64, String)>,
    /// How often each kind of fault and of membership change occurred.
    pub counts: BTreeMap<&'static str, u64>,
}

impl Plan {
    /// Makes `liars` faulty, and adds as many of the seed's own liars as the cluster tolerates.
    pub(super) fn keep_liars(&mut self, mut liars: Vec<(ReplicaId, Behaviour)>) {
        for drawn in std::mem::take(&mut self.liars) {
            if liars.len() < self.liars_max() && liars.iter().all(|(id, _)| *id != drawn.0) {
                liars.push(drawn);
            }
        }
        self.faults.retain(|(_, fault)| {
            let faulty = if let Fault::Behave(id, _) = fault { Some(*id) } else { fault.victim() };
            faulty.is_none_or(|id| liars.iter().any(|(liar, _)| *liar == id))
        });
        // Without a newer copy, a rollback restores the disk from the start of the epoch.
        if self.seed & 1 == 1 {
            self.faults.retain(|(_, fault)| !matches!(fault, Fault::CopyDisk(_)));
        }
        self.liars = liars;
    }

    /// Shifts the plan so that it starts at `now_us`.
    pub(super) fn begin_at(&mut self, now_us: u64) {
        self.faults.iter_mut().for_each(|(at, _)| *at += now_us - START_US);
        self.heal_us += now_us - START_US;
    }
}

impl Epochs {
    /// Generates a change that H4 allows, and that keeps the number of faulty members tolerable.
    fn draw_change(&mut self) -> (Mode, Vec<usize>, usize) {
        let epoch = self.epoch();
        let quorum = self.worlds[epoch].quorum;
        let present = self.worlds[epoch].committee.mode;
        loop {
            let mode = if self.random.chance(400_000) { present.other() } else { present };
            let mut leave: Vec<usize> = (0..self.random.below(quorum.changes_at_once() as u64 + 1))
                .map(|_| self.random.below(quorum.n() as u64) as usize)
                .collect();
            leave.sort_unstable();
            leave.dedup();
            let come = self.random.below(4) as usize;
            let Ok(next) = Quorum::of(mode, quorum.n() - leave.len() + come) else { continue };
            let is_faulty = |place: &usize| self.homes[self.home_at(epoch, *place)].faulty_from.is_some();
            let faulty = (0..quorum.n()).filter(|place| !leave.contains(place)).filter(is_faulty).count();
            let may_come = come <= next.changes_at_once() || quorum.n() == 1;
            let is_any = come > 0 || next != quorum;
            if is_any && may_come && faulty <= next.f() && next.n() <= MEMBERS_MAX.max(quorum.n()) {
                return (mode, leave, come);
            }
        }
    }

    /// Proposes one or two changes. Sometimes a change with an unfit machine comes first, which
    /// must neither take effect nor block the others.
    fn propose_changes(&mut self, calm_in_us: u64) -> Result<(), ChangeRejection> {
        let change = self.draw_change();
        if change.2 > 0 && self.random.chance(UNFIT_PPM) {
            let defects = [
                (Defect::Unreachable, "newcomer_unreachable"),
                (Defect::LostVotingState, "newcomer_without_vote"),
                (Defect::Vanishes, "newcomer_vanishes"),
            ];
            // If one approval is a quorum, a machine cannot vanish before the change is approved.
            let kinds = if self.present().quorum.quorum() == 1 { 2 } else { 3 };
            let (defect, event) = *self.random.pick(&defects[..kinds]);
            self.count_event(event);
            self.propose(change, Some(defect))?;
            self.run_until(calm_in_us + TIMEOUT_US, Self::is_approved);
            self.run_for(UNFIT_ALONE_US);
        }
        for _ in 0..self.random.between(1, 2) {
            let change = self.draw_change();
            self.propose(change, None)?;
        }
        Ok(())
    }

    fn live(&mut self) -> Option<String> {
        let planned = self.random.between(1, 3) as usize;
        let mut changes = planned;
        for epoch in 0..planned {
            // Sometimes change again immediately, before all members have entered or a checkpoint
            // is stable.
            let calm_in_us = self.present().plan.heal_us.saturating_sub(self.now_us());
            let wait_us = if self.random.chance(250_000) { 0 } else { self.random.below(calm_in_us) };
            self.run_for(wait_us);
            self.request_more();
            if let Err(error) = self.propose_changes(calm_in_us) {
                return Some(format!("refused: {error}"));
            }
            // An approved change whose new machines are fit must take effect, unless it expires.
            self.run_until(calm_in_us + 2 * TIMEOUT_US, |it| it.epoch() > epoch || it.has_expired());
            if self.epoch() == epoch {
                if self.has_expired() {
                    self.count_event("change_expired");
                    changes = epoch;
                }
                break;
            }
            self.request_more();
        }
        let calm_in_us = self.present().plan.heal_us.saturating_sub(self.now_us());
        self.run_for(calm_in_us + 1);
        self.settle(changes).or_else(|| {
            self.join_late();
            self.violation().map(|it| format!("{}: {}", it.name, it.detail))
        })
    }

    fn request_more(&mut self) {
        let world = self.present();
        for client in 0..world.clients.len() {
            world.add_requests(client, REQUESTS);
        }
    }

    fn count(&self, counts: &mut BTreeMap<&'static str, u64>) {
        let mut add = |word, count| *counts.entry(word).or_default() += count;
        self.worlds.iter().flat_map(|world| &world.faults).for_each(|(word, count)| add(*word, *count));
        for (pair, proof) in self.worlds.windows(2).zip(self.lineage.proofs()) {
            let word = match (pair[0].committee.mode, pair[1].committee.mode) {
                (Mode::Byzantine, Mode::Byzantine) => "border_byzantine",
                (Mode::Federated, Mode::Federated) => "border_federated",
                (Mode::Byzantine, Mode::Federated) => "border_to_federated",
                (Mode::Federated, Mode::Byzantine) => "border_to_byzantine",
            };
            add(word, 1);
            add("border_of_several_views", u64::from(proof.headers.len() > 1));
            if pair[1].total(|counters| counters.signatures_endorsed) > 0 {
                add("endorsement_after_border", 1);
            }
        }
    }
}

/// Runs one seed.
#[must_use]
pub fn run_seed(seed: u64) -> SeedSummary {
    let (trust, replicas) = cluster_mode_for_seed(seed, None, None);
    let mut plan = Plan::among(trust, seed, replicas.min(MEMBERS_MAX)).with_delegation_of_seed();
    plan.requests_per_client = plan.requests_per_client.min(REQUESTS);
    let mut story = SeedSummary::default();
    let failure = caught(|| {
        let mut epochs = Epochs::with_nodes(plan);
        let failure = epochs.live();
        epochs.count(&mut story.counts);
        failure
    });
    story
        .failures
        .extend(failure.unwrap_or_else(|words| Some(format!("panic: {words}"))).map(|it| (seed, it)));
    story
}

/// Runs these seeds in parallel, and stops after `failures_max` failures.
#[must_use]
pub fn search(seeds: Range<u64>, jobs: usize, failures_max: usize) -> SeedSummary {
    let mut all = SeedSummary::default();
    in_order(
        seeds.end.saturating_sub(seeds.start),
        jobs,
        |number| run_seed(seeds.start + number),
        |_, story| {
            all.failures.extend(story.failures);
            story.counts.into_iter().for_each(|(word, count)| *all.counts.entry(word).or_default() += count);
            all.failures.len() < failures_max
        },
    );
    all
}
