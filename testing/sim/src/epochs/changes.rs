//! Simulates operators approving membership changes, and starts the next epoch's world once there
//! is a proof of the change.

use super::Epochs;
use super::home::Home;
use crate::machine::Machine;
use crate::plan::Plan;
use crate::world::World;
use outvote_crypto::{check_signed_change, sign_body};
use outvote_ledger::HashMemo;
use outvote_replica::Event;
use outvote_types::{
    BoundedVec, Change, ChangeError, Member, Mode, ReplicaId, Signable, Signed, SignedChange, Verified,
    WallTime,
};

/// Approved changes are resent to the members once in this many turns, in case they have restarted.
const RESEND_EVERY_TURNS: u64 = 16;

impl Epochs {
    /// Returns the index of a member's replica directory.
    pub(super) fn home_of(&self, member: &Member) -> usize {
        let home = self.homes.iter().position(|home| home.member == *member);
        home.unwrap_or_else(|| unreachable!("each member has a home"))
    }

    /// Returns the index of the replica directory of member number `place` in an epoch.
    #[must_use]
    pub fn home_at(&self, epoch: usize, place: usize) -> usize {
        self.home_of(&self.worlds[epoch].committee.members[place])
    }

    /// Signs with a home's key, in the domain of an epoch.
    #[must_use]
    pub fn sign<B: Signable>(&self, home: usize, epoch: usize, body: B) -> Signed<B> {
        sign_body(&*self.homes[home].scheme, &self.worlds[epoch].committee.domain(), body)
    }

    /// Builds a fully signed change of the current committee, and creates replica directories for
    /// the new members. Neither the replicas nor the checkers learn of it.
    pub fn draft(&mut self, mode: Mode, leave: &[usize], come: usize) -> SignedChange {
        let first = self.homes.len();
        for number in first..first + come {
            self.homes.push(Home::new(&self.worlds[0].plan, number, &self.lineage));
        }
        let change = Change {
            mode,
            expires: WallTime(u64::MAX),
            leave: BoundedVec::truncated(leave.iter().map(|place| ReplicaId(*place as u16)).collect()),
            come: BoundedVec::truncated(self.homes[first..].iter().map(|home| home.member).collect()),
        };
        self.sign_change(change)
    }

    /// Adds a quorum's approvals and all consents to a change of the current committee.
    #[must_use]
    pub fn sign_change(&self, change: Change) -> SignedChange {
        let epoch = self.epoch();
        let World { quorum, committee, .. } = &self.worlds[epoch];
        let approve = |id: ReplicaId| {
            (id, self.sign(self.home_at(epoch, id.index()), epoch, change.approval_of(id)).signature)
        };
        let consent = |member: &Member| {
            let bytes = change.consent_bytes(&committee.domain(), &member.consensus_key);
            self.homes[self.home_of(member)].scheme.sign(&bytes)
        };
        let approvals = BoundedVec::truncated(quorum.members().take(quorum.quorum()).map(approve).collect());
        let consents = BoundedVec::truncated(change.come.iter().map(consent).collect());
        SignedChange { change, approvals, consents }
    }

    /// Records a change as approved by the operators, which allows it to be ordered.
    ///
    /// # Errors
    /// Fails if the change is invalid for the current committee.
    pub fn approve(&mut self, control: SignedChange) -> Result<Verified<SignedChange>, ChangeError> {
        let present = self.lineage.present();
        let base = self.lineage.base();
        let control = check_signed_change(&*self.homes[0].scheme, present, &base, control)?;
        self.present().checkers.on_approved(control.change.id());
        Ok(control)
    }

    /// Drafts and approves a change, and queues it for the members. If there are several changes,
    /// each member receives one of them.
    ///
    /// # Errors
    /// Fails if the change is invalid for the current committee.
    pub fn change(&mut self, mode: Mode, leave: &[usize], come: usize) -> Result<(), ChangeError> {
        let control = self.draft(mode, leave, come);
        let control = self.approve(control)?;
        let epoch = self.epoch();
        self.complete[epoch].push(control);
        Ok(())
    }

    pub(super) fn show_changes(&mut self) {
        if !self.turns.is_multiple_of(RESEND_EVERY_TURNS) {
            return;
        }
        for epoch in 0..self.worlds.len() {
            let complete = self.complete[epoch].clone();
            self.within(epoch, |world| {
                for (id, control) in world.quorum.members().zip(complete.iter().cycle()) {
                    if world.machines[id.index()].inbox.is_none() {
                        world.feed(id, Event::Change(Some(control.clone())));
                    }
                }
            });
        }
    }

    /// Creates the next epoch's world, after its proof has been added to the lineage.
    pub(super) fn begin_epoch(&mut self) {
        let committee = self.lineage.present().clone();
        let base = self.lineage.base();
        let homes: Vec<usize> = committee.members.iter().map(|member| self.home_of(member)).collect();
        let plan = self.plan_for(committee.mode, &homes);
        let epoch = self.worlds.len();
        let memo = HashMemo::shared();
        let machine = |(id, home): (u16, &usize)| {
            let scheme = self.homes[*home].scheme.clone();
            let mut machine =
                Machine::with_key(&plan, &committee, base.clone(), ReplicaId(id), scheme, &memo)?;
            machine.is_away = true;
            machine.committees = self.lineage.committees();
            Some(machine)
        };
        let machines = (0..).zip(&homes).filter_map(machine).collect();
        for (liar, _) in &plan.liars {
            self.homes[homes[liar.index()]].faulty_from.get_or_insert(epoch);
        }
        let mut world = World::assembled(plan, committee, machines, self.now_us());
        self.present().move_clients_to(&mut world);
        self.present().checkers.swap_history(&mut world.checkers);
        self.worlds.push(world);
        self.complete.push(Vec::new());
        self.check_committee();
    }

    /// H1, H9, H11: checks that the epoch starts from a membership change, and has the committee
    /// that the change specifies.
    fn check_committee(&mut self) {
        let epoch = self.epoch();
        let base = self.lineage.base();
        let final_block = self.lineage.proofs().last().and_then(|proof| proof.headers.first());
        let change = final_block
            .filter(|final_block| final_block.id() == base.id)
            .and_then(SignedChange::of)
            .map(|it| it.change);
        let before = &self.worlds[epoch - 1].committee;
        let after = &self.worlds[epoch].committee;
        let is_as_said = change.is_some_and(|change| {
            let places = (0..).map(ReplicaId).zip(&before.members);
            let stay = places.filter(|(id, _)| !change.leave.contains(id)).map(|(_, member)| member);
            let mut meant: Vec<&Member> = stay.chain(&change.come).collect();
            let count = meant.len();
            meant.retain(|member| after.members.contains(member));
            (after.mode, after.members.len(), meant.len()) == (change.mode, count, count)
        });
        if !is_as_said {
            self.present().checkers.report("border", format!("epoch {epoch} is not what its border says"));
        }
    }

    /// Generates the fault plan of a new epoch. Settings that affect stored data stay unchanged.
    fn plan_for(&mut self, mode: Mode, homes: &[usize]) -> Plan {
        let seed = self.random.number();
        let mut plan = if self.is_random {
            Plan::among(mode, seed, homes.len())
        } else {
            Plan { trust: mode, ..Plan::quiet(seed, homes.len()) }
        };
        let first = &self.worlds[0].plan;
        plan.parameters = first.parameters;
        plan.real_signatures = first.real_signatures;
        plan.forget_after_us = first.forget_after_us;
        plan.gives_up_blocks = first.gives_up_blocks;
        plan.flush_lasts_blocks = first.flush_lasts_blocks;
        plan.clients = 0;
        plan.sessions = 0;
        plan.tunables.delegation_signatures_min = first.tunables.delegation_signatures_min;
        plan.tunables.delegation_slack_us = first.tunables.delegation_slack_us;
        let before = &self.worlds[self.epoch()];
        let stay =
            (0..).map(ReplicaId).zip(homes).filter(|(_, home)| self.homes[**home].faulty_from.is_some());
        let behaviour = |home: usize| {
            let place = before.committee.members.iter().position(|member| *member == self.homes[home].member);
            place.map(|place| before.machines[place].adversary.behaviour())
        };
        plan.keep_liars(stay.filter_map(|(id, home)| Some((id, behaviour(*home)?))).collect());
        plan.begin_at(self.now_us());
        plan
    }
}
