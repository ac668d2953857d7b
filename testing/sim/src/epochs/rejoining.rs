//! Simulates members that are restored with new keys, and attempts to abuse that (H33, H34).

use super::Epochs;
use super::client_port::address_of;
use super::home::Home;
use super::node::Process;
use outvote_membership::{LocalNode, NodeAddress, SavedAddress};
use outvote_types::{Digest, ReplicaId, WallTime};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The requests to rejoin, and the approvals that nodes gave without their operators.
#[derive(Default)]
pub(super) struct Rejoining {
    /// Each restored machine, and the machine whose key it has.
    restored: Vec<(usize, usize)>,
    /// Each change, and a machine that has approved it.
    pub(super) approvals: BTreeSet<(Digest, usize)>,
    /// Nodes approve nothing until a scenario needs it, because random seeds check that a change
    /// waits for its operators.
    is_enabled: bool,
}

impl Epochs {
    /// Makes the members approve requests to rejoin, as they do by default.
    pub const fn allow_rejoining(&mut self) {
        self.rejoining.is_enabled = true;
    }

    /// Starts a machine with new keys, and with the key and the committee file of `old`. Returns
    /// the new machine.
    pub fn restore(&mut self, old: usize) -> usize {
        let home = self.homes.len();
        self.homes.push(Home::new(&self.worlds[0].plan, home, &self.lineage));
        self.install_committee_file(home);
        self.rejoining.restored.push((home, old));
        home
    }

    /// Returns the number of approvals that members have given without their operators.
    #[must_use]
    pub fn automatic_approvals(&self) -> usize {
        let is_request = |home: &usize| self.rejoining.restored.iter().any(|(_, old)| old == home);
        self.rejoining.approvals.iter().filter(|(_, home)| !is_request(home)).count()
    }

    /// Returns true if a running node knows that a new machine has copied the state and consented.
    #[must_use]
    pub fn knows_a_consent(&self, home: usize) -> bool {
        let process = self.homes[home].node.process.as_ref();
        process.is_some_and(|it| it.membership.state.open_changes().any(|open| !open.consents.is_empty()))
    }

    /// Returns true if a running member has evidence against the member with this ID.
    #[must_use]
    pub fn has_evidence(&self, home: usize, accused: ReplicaId) -> bool {
        self.homes[home].placement.is_some_and(|(epoch, place)| {
            self.worlds[epoch].accused.iter().any(|(by, whom, _)| by.index() == place && *whom == accused)
        })
    }

    pub(super) fn local_node(&self, home: usize) -> LocalNode {
        let place = NodeAddress { address: address_of(home), ..NodeAddress::default() };
        LocalNode {
            member: self.homes[home].member,
            key: Arc::clone(&self.homes[home].scheme),
            retain_blocks: u64::from(self.worlds[0].plan.gives_up_blocks),
            address: Some(SavedAddress { place, written: WallTime(0) }),
        }
    }

    pub(super) fn maintain_rejoining(&mut self, home: usize, process: &mut Process) {
        let state = &mut process.membership.state;
        let one = &self.homes[home];
        if let Some(&(_, old)) = self.rejoining.restored.iter().find(|(new, _)| *new == home) {
            state.request_rejoining(&self.local_node(home), &*self.homes[old].scheme);
            let own = state.open_changes().filter(|open| open.change.come[..] == [one.member]);
            self.rejoining.approvals.extend(own.map(|open| (open.change.id(), old)));
        }
        if !self.rejoining.is_enabled
            || one.placement.is_none()
            || state.lineage.epoch() != one.lineage.epoch()
        {
            return;
        }
        let key_of = |id| one.lineage.present().member(id).map(|member| member.consensus_key);
        let is_linked = |id| key_of(id).is_some_and(|key| self.is_linked(home, &key));
        for change in state.approve_rejoining(&*one.scheme, is_linked, |id| self.has_evidence(home, id)) {
            self.rejoining.approvals.insert((change, home));
            let count = self.rejoining.approvals.iter().filter(|(other, _)| *other == change).count();
            if count >= self.present().quorum.quorum() {
                self.present().checkers.on_approved(change);
            }
        }
    }
}
