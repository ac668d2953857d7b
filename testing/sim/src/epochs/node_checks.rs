//! Checks the membership state machine's decisions against what really happened, which only the
//! simulator knows.
//!
//! A proposed machine is *unfit* if it is unreachable or has lost its voting state. The checks of a
//! membership change fail under these names.
//!
//! `false-approval`: a replica must count only approvals that members gave for that change.
//!
//! `early-consent`: a new replica must consent to join only when its copy of the state is on disk,
//! its voting state is intact, and a quorum has reached it.
//!
//! `unfit-member`: a member must submit a change only while it reaches every new replica, and an
//! unfit replica must never join.
//!
//! `late-client`: a client with an invitation link must never follow a history that a former
//! committee has forged.
//!
//! `agreement` and `results`: every copied block must be the committed one, with the same results.
//!
//! `stall`: an approved change with fit replicas must take effect unless it expires, even while a
//! change with an unfit replica is open.

use super::Epochs;
use super::node::Process;
use outvote_ledger::ArchivedBlock;
use outvote_membership::ChangeReport;
use outvote_types::news::PendingChange;
use outvote_types::{Change, Committee, Sequence};

/// H6: a member must have reached a new machine this recently, in microseconds. A status is valid
/// for five seconds, and its delivery takes time too.
const REACHED_WITHIN_US: u64 = 5_500_000;

impl Epochs {
    fn report(&mut self, name: &'static str, detail: String) {
        self.present().checkers.report(name, detail);
    }

    /// Checks the approvals and consents in a node's state, if it has changed.
    pub(super) fn check_signatures(&mut self, home: usize, process: &mut Process) {
        let state = &process.membership.state;
        if std::mem::replace(&mut process.checked_version, state.version()) == state.version() {
            return;
        }
        let committee = state.lineage.present();
        let key = self.homes[home].member.consensus_key;
        for open in state.open_changes() {
            self.check_approvals(home, committee, &open);
            let has_consented = open.consents.iter().any(|(signer, _)| *signer == key);
            if has_consented && self.homes[home].node.consented.insert(open.change.id()) {
                self.check_consent(home, committee, process);
            }
        }
    }

    /// H2: a node counts only the approvals that members have given for this very change.
    fn check_approvals(&mut self, home: usize, committee: &Committee, open: &PendingChange) {
        for (id, _) in &open.approvals {
            let is_given = committee.member(*id).map(|member| self.home_of(member)).is_some_and(|signer| {
                let mut intents = self.intents.iter().filter(|intent| intent.proposal.change == open.change);
                self.homes[signer].faulty_from.is_some()
                    || self.rejoining.approvals.contains(&(open.change.id(), signer))
                    || intents.any(|intent| intent.signed.contains(&signer))
            });
            if !is_given {
                self.report("false-approval", format!("home {home} counts an approval that {id} never gave"));
            }
        }
    }

    /// H3: a new machine consents only when it could serve.
    fn check_consent(&mut self, home: usize, committee: &Committee, process: &Process) {
        let one = &self.homes[home];
        let is_durable = process.ledger.as_ref().map(|ledger| ledger.executor()).is_some_and(|executor| {
            executor.flushed() == executor.executed() && executor.interrupted_transfer().is_none()
        });
        let members = committee.members.iter().map(|member| self.home_of(member));
        let witnesses = members.filter(|member| {
            one.node.reached_us.contains_key(member) || self.homes[*member].faulty_from.is_some()
        });
        let wrong = if !is_durable {
            "before its copy is on disk"
        } else if witnesses.count() < committee.quorum().map_or(0, |quorum| quorum.quorum()) {
            "before a quorum has reached it"
        } else if !one.found().may_vote {
            "without its voting state"
        } else {
            return self.count_event("consent");
        };
        self.report("early-consent", format!("home {home} consents {wrong}"));
    }

    /// H6: a member submits a change only while it reaches every new machine.
    pub(super) fn check_submission(&mut self, home: usize, change: &Change) {
        for newcomer in &change.come {
            let reached_us = self.homes[self.home_of(newcomer)].node.reached_us.get(&home);
            if reached_us.is_none_or(|at_us| at_us + REACHED_WITHIN_US < self.now_us()) {
                self.report("unfit-member", format!("home {home} submits a machine that it does not reach"));
            }
        }
    }

    /// A machine that cannot serve never becomes a member, and so never replaces a healthy one.
    pub(super) fn check_new_members(&mut self) {
        let mut unfit = self.intents.iter().filter_map(|intent| intent.unfit);
        let members = &self.lineage.present().members;
        if let Some((home, defect)) = unfit.find(|(home, _)| members.contains(&self.homes[*home].member)) {
            self.report("unfit-member", format!("home {home} becomes a member despite {defect:?}"));
        }
    }

    /// H18: checks a block that a node has executed outside the consensus protocol.
    pub(super) fn check_copied_block(&mut self, home: usize, block: &ArchivedBlock) {
        if self.homes[home].was_correct_before(block.block().header.body.epoch.0 as usize + 1) {
            self.present().checkers.on_copied(block);
        }
    }

    /// Returns the last executed block of a running node, and its reports on open changes.
    fn change_reports(&self, home: usize) -> Option<(Sequence, Vec<ChangeReport>)> {
        let machine = &self.homes[home];
        let process = machine.node.process.as_ref()?;
        let executed = self.ledger_status(home, process).executed;
        Some((executed, process.membership.state.change_reports(&machine.member.consensus_key, executed)))
    }

    /// Returns true if a running node reports that an open change waits for this reason.
    #[must_use]
    pub fn reports_obstacle(&self, home: usize, obstacle: &str) -> bool {
        self.change_reports(home)
            .is_some_and(|(_, changes)| changes.iter().any(|change| change.obstacle == obstacle))
    }

    /// Describes what each open change is waiting for, according to each running node.
    pub(super) fn describe_obstacles(&self) -> impl Iterator<Item = String> {
        (0..self.homes.len()).filter_map(|home| {
            let (executed, changes) = self.change_reports(home)?;
            let reasons: Vec<_> =
                changes.iter().map(|change| (&change.approved_by, change.obstacle)).collect();
            Some(format!("home {home} at {executed} waits for {reasons:?}"))
        })
    }
}
