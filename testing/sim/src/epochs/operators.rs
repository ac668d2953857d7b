//! Simulates operators who propose and approve changes through their own nodes, and new machines
//! that are unfit to join.

use super::Epochs;
use super::client_port::address_of;
use super::home::Home;
use crate::disk::Disk;
use crate::machine::wall_clock_at;
use outvote_membership::{ChangeRejection, Learner, MembershipChangeRequest, Proposal};
use outvote_session::CommitteeFile;
use outvote_types::{Change, Epoch, Instant, Mode, ReplicaId};
use std::collections::BTreeSet;

/// Operators act once in this many turns. They repeat their command if their node has lost it.
const ACT_EVERY_TURNS: u64 = 16;
/// How long operators wait after a machine has vanished, in microseconds. By then, no member may
/// rely on having reached it.
const VANISHED_FOR_US: u64 = 6_000_000;

/// A permanent reason why a new machine cannot serve as a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Defect {
    /// It can connect to the members, but too few of them can connect to it.
    Unreachable,
    /// It becomes unreachable once it has consented, and the operators approve only later.
    Vanishes,
    /// Its data directory was emptied after `init`.
    LostVotingState,
}

/// A change that the operators want.
pub(super) struct Intent {
    epoch: usize,
    pub(super) proposal: Proposal,
    proposer: usize,
    /// The machines whose operators approve, each with the time from which it does.
    approvers: Vec<(usize, u64)>,
    /// The machines whose operators have signed an approval.
    pub(super) signed: BTreeSet<usize>,
    /// The new machine that is unfit, if there is one.
    pub(super) unfit: Option<(usize, Defect)>,
}

impl Epochs {
    /// Gives a replica directory the current committee file.
    pub(super) fn install_committee_file(&mut self, home: usize) {
        let committee = self.lineage.present().clone();
        let addresses = committee.members.iter().map(|member| address_of(self.home_of(member))).collect();
        self.homes[home].node.addresses.file(&CommitteeFile { committee, addresses, http: Vec::new() }, &[]);
    }

    /// Lets the operators propose and approve the removal of a member. Unlike [`Self::change`],
    /// this lets the nodes decide when the change is ready (H6), so it needs [`Self::with_nodes`].
    ///
    /// # Errors
    /// Fails if the rules do not allow the change.
    pub fn propose_removal(&mut self, mode: Mode, place: usize) -> Result<(), ChangeRejection> {
        self.propose((mode, vec![place], 0), None)
    }

    /// Lets these members' operators, and no others, approve a new machine in the place of a
    /// member. The first of them proposes it.
    ///
    /// # Errors
    /// Fails if the rules do not allow the change.
    pub fn propose_replacement_by(&mut self, homes: &[usize], place: usize) -> Result<(), ChangeRejection> {
        self.propose((self.lineage.present().mode, vec![place], 1), None)?;
        if let Some(intent) = self.intents.last_mut() {
            intent.proposer = homes[0];
            intent.approvers = homes.iter().map(|home| (*home, 0)).collect();
        }
        Ok(())
    }

    /// Returns the change that operators have proposed last.
    #[must_use]
    pub fn latest_proposal(&self) -> Option<&Change> {
        self.intents.last().map(|intent| &intent.proposal.change)
    }

    /// Lets these members' operators, and no others, approve the latest proposal in the current
    /// epoch, if their nodes know it. Its new machines are switched on again.
    pub fn approve_latest_by(&mut self, homes: &[usize]) {
        let epoch = self.epoch();
        let Some(intent) = self.intents.last_mut() else { return };
        intent.epoch = epoch;
        intent.approvers = homes.iter().map(|home| (*home, 0)).collect();
        for home in self.homes.iter_mut().filter(|home| intent.proposal.change.come.contains(&home.member)) {
            home.node.is_off = false;
        }
    }

    /// H42: lets these members propose a removal in version 1, as liars would.
    /// The operators of all members then try to approve it.
    ///
    /// # Errors
    /// Fails if the rules do not allow the change.
    pub fn propose_older_removal_by(&mut self, homes: &[usize], place: usize) -> Result<(), ChangeRejection> {
        for home in homes {
            self.propose_removal(self.lineage.present().mode, place)?;
            if let Some(intent) = self.intents.last_mut() {
                intent.proposal.change.expires = intent.proposal.change.deadline();
                intent.proposer = *home;
                intent.approvers.iter_mut().for_each(|(_, at_us)| *at_us = 0);
            }
        }
        Ok(())
    }

    /// Sets up `come` new machines, of which the first has the defect, and lets an honest member's
    /// operator propose the change. All honest operators approve it, and some others.
    pub(super) fn propose(
        &mut self,
        (mode, leave, come): (Mode, Vec<usize>, usize),
        defect: Option<Defect>,
    ) -> Result<(), ChangeRejection> {
        let epoch = self.epoch();
        let first = self.homes.len();
        let now_us = self.now_us();
        for home in first..first + come {
            self.homes.push(Home::new(&self.worlds[0].plan, home, &self.lineage));
            self.install_committee_file(home);
        }
        let newcomer = |home: usize| {
            let (http, name) = Default::default();
            Learner { member: self.homes[home].member, address: address_of(home), http, name }
        };
        let leave = leave.into_iter().map(|place| ReplicaId(place as u16)).collect();
        let request = MembershipChangeRequest {
            mode: Some(mode),
            leave,
            come: (first..first + come).map(newcomer).collect(),
        };
        let mut state = self.load_state(0);
        state.lineage = self.lineage.clone().into();
        state.set_time(Instant(now_us), wall_clock_at(Instant(now_us)));
        let proposal = state.draft(request)?;
        let quorum = self.worlds[epoch].quorum;
        let members: Vec<usize> = (0..quorum.n()).map(|place| self.home_at(epoch, place)).collect();
        let (honest, faulty): (Vec<usize>, Vec<usize>) =
            members.iter().partition(|home| self.homes[**home].faulty_from.is_none());
        let proposer = *self.random.pick(&honest);
        let slowest_us = *self.random.pick(&[1, 300_000, 2_000_000]);
        let mut approvers = vec![(proposer, now_us)];
        for home in members.into_iter().filter(|home| *home != proposer) {
            if !faulty.contains(&home) || self.random.chance(500_000) {
                let at_us = now_us + self.random.below(slowest_us);
                approvers.push((home, if defect == Some(Defect::Vanishes) { u64::MAX } else { at_us }));
            }
        }
        match defect {
            Some(Defect::Unreachable) => {
                // Even with the liars' false reports, these are fewer than a quorum.
                let reaching = self.random.below((quorum.quorum() - quorum.f()) as u64) as usize;
                self.homes[first].node.reachable_from = Some(honest.into_iter().take(reaching).collect());
            }
            Some(Defect::LostVotingState) => {
                self.homes[first].logs = vec![(Epoch(0), Disk::with(Vec::new()))]
            }
            Some(Defect::Vanishes) | None => {}
        }
        let signed = BTreeSet::new();
        let unfit = defect.map(|defect| (first, defect));
        self.intents.push(Intent { epoch, proposal, proposer, approvers, signed, unfit });
        Ok(())
    }

    /// Returns true once all operators who want the latest change have approved it.
    pub(super) fn is_approved(&self) -> bool {
        self.intents.last().is_some_and(|intent| intent.signed.len() == intent.approvers.len())
    }

    /// H2: returns true if the agreed time has passed the latest change's expiry. A wrong clock can
    /// cause that in a single-replica cluster.
    pub(super) fn has_expired(&self) -> bool {
        let world = &self.worlds[self.epoch()];
        let latest = self.intents.last();
        let mut times = world.correct().filter_map(|place| world.status(place)).map(|it| it.committed_time);
        latest.is_some_and(|intent| times.any(|time| time > intent.proposal.change.deadline()))
    }

    pub(super) fn run_operators(&mut self) {
        if !self.turns.is_multiple_of(ACT_EVERY_TURNS) {
            return;
        }
        let epoch = self.epoch();
        let now = Instant(self.now_us());
        let mut intents = std::mem::take(&mut self.intents);
        for intent in intents.iter_mut().filter(|intent| intent.epoch == epoch) {
            if let Some((home, Defect::Vanishes)) = intent.unfit
                && let node = &mut self.homes[home].node
                && !node.consented.is_empty()
                && node.reachable_from.replace(BTreeSet::new()).is_none()
            {
                intent.approvers.iter_mut().skip(1).for_each(|(_, at_us)| *at_us = now.0 + VANISHED_FOR_US);
            }
            let id = intent.proposal.change.id();
            for &(home, at_us) in &intent.approvers {
                let is_due = at_us <= now.0 && self.is_awake(home);
                let Home { node, scheme, .. } = &mut self.homes[home];
                let Some(process) = node.process.as_mut().filter(|_| is_due) else { continue };
                // An operator's command runs with a correct clock.
                let state = &mut process.membership.state;
                state.set_time(now, wall_clock_at(now));
                let is_signed = if home == intent.proposer && !state.has_change(&id) {
                    state.propose(&**scheme, &intent.proposal).is_ok()
                } else {
                    state.approve(&**scheme, id).is_ok()
                };
                intent.signed.extend(is_signed.then_some(home));
            }
        }
        // Two operators may have proposed the same change.
        for change in
            intents.iter().filter(|intent| intent.epoch == epoch).map(|intent| &intent.proposal.change)
        {
            let same = intents.iter().filter(|intent| intent.proposal.change == *change);
            let signers: BTreeSet<_> = same.flat_map(|intent| &intent.signed).collect();
            if signers.len() >= self.worlds[epoch].quorum.quorum() {
                self.present().checkers.on_approved(change.id());
            }
        }
        self.intents = intents;
    }

    /// Checks the new committee, and switches off the machines of the changes that lost.
    pub(super) fn end_proposals(&mut self) {
        self.check_new_members();
        let present = self.lineage.present();
        let former_keys = self.lineage.base().former_keys;
        for home in &mut self.homes {
            if !present.members.contains(&home.member) && !former_keys.contains(&home.member.consensus_key) {
                home.node.is_off = true;
                home.node.process = None;
            }
        }
    }
}
