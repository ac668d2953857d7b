//! Decides when an approved membership change is passed to the consensus core (H6), and reports
//! what it is waiting for until then.

use crate::MembershipState;
use crate::obstacles::{ClusterObstacle, ContactResult, Explanation, NewcomerFacts};
use crate::open::Entry;
use crate::state::ReceivedStatus;
use crate::{ChangeReport, LearnerReport};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Change, Digest, Member, PublicKey, Quorum, Sequence, SignedChange};

/// The base-32 alphabet of the codes that people compare.
const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
/// The number of characters in a new machine's code.
const CODE_LENGTH: u32 = 12;

/// Returns a short fingerprint of a new machine's keys. Its owner reads the code aloud, so that the
/// operators can confirm that they are approving the right keys.
#[must_use]
pub fn learner_code(member: &Member) -> String {
    let digest = Digest::of_parts(&[&member.consensus_key.0, &member.link_key.0]);
    let bits = digest.0.first_chunk().map_or(0, |first| u64::from_be_bytes(*first));
    (1..=CODE_LENGTH).map(|sign| char::from(ALPHABET[(bits >> (64 - 5 * sign) & 31) as usize])).collect()
}

impl MembershipState {
    /// H6: returns the change that is ready to be passed to the consensus core. If several are
    /// ready, all members choose the same one.
    pub(crate) fn complete_change(&self, me: &PublicKey) -> Option<SignedChange> {
        let quorum = self.lineage.present().quorum().ok()?;
        let mut ready = self.open.wanted().filter(|entry| self.obstacle(entry, quorum, me).is_none());
        ready.find_map(|entry| entry.control(quorum.quorum()))
    }

    /// Returns true if a quorum of operators has approved a change, so that it only waits for
    /// machines.
    pub(crate) fn has_agreed_change(&self) -> bool {
        let needed = self.lineage.present().quorum().map_or(usize::MAX, Quorum::quorum);
        self.open.wanted().any(|entry| entry.approvals().count() >= needed)
    }

    /// Returns the open changes that add this machine and lack its consent.
    pub(crate) fn changes_awaiting(&self, machine: &Member) -> impl Iterator<Item = &Change> {
        let waiting = self.open.wanted().filter(|entry| !entry.has_consent(&machine.consensus_key));
        waiting.map(|entry| &entry.change).filter(|change| change.come.contains(machine))
    }

    pub(crate) fn awaits_consent_of(&self, machine: &Member) -> bool {
        self.changes_awaiting(machine).next().is_some()
    }

    /// H3: whether a quorum of the members has reached this node at the address that it signed. One
    /// liar can neither make up this quorum nor withhold it.
    pub(crate) fn is_reached_by_quorum(&self, me: &PublicKey) -> bool {
        let Some(address) = self.addresses.signed_address(me) else { return false };
        self.is_quorum(|member| self.contacts.has_reached_us(member, address))
            || injected_bugs::is_on(Bug::ConsentsUnreached)
    }

    fn is_quorum(&self, counts: impl Fn(&Member) -> bool) -> bool {
        let present = self.lineage.present();
        let count = present.members.iter().filter(|member| counts(member)).count();
        present.quorum().is_ok_and(|quorum| count >= quorum.quorum())
    }

    /// H18: the last executed block of the slowest running replica of a proposed committee. The
    /// change needs `f + 1` approvals, so that a liar alone cannot make the members keep blocks.
    pub(crate) fn slowest_next_member(&self) -> Option<Sequence> {
        let present = self.lineage.present();
        let needed = present.quorum().ok()?.weak();
        let changes = self.open.wanted().filter(|entry| entry.approvals().count() >= needed);
        let members = changes.filter_map(|entry| entry.change.members_after(present).ok()).flatten();
        let members = members.filter(|member| {
            !injected_bugs::is_on(Bug::ChangeIgnoresDiscardedBlocks) || !present.members.contains(member)
        });
        let running = members.filter_map(|member| {
            // A member that cannot vote may only be repairing its state, and then needs the blocks.
            self.heard(&member)
                .filter(|heard| heard.node_status.may_vote || present.members.contains(&member))
        });
        running.map(|heard| heard.executed).min()
    }

    /// H6: returns true if the next committee can rely on this node's vote. A new machine's state
    /// is checked before it consents instead (H3).
    pub(crate) const fn counts_for_next_quorum(&self, is_repairing: bool) -> bool {
        self.own.may_vote && (self.is_newcomer || !is_repairing)
    }

    /// H6: returns true if a peer is close behind this node, and needs no discarded block.
    fn has_caught_up(&self, heard: &ReceivedStatus) -> bool {
        heard.has_caught_up
            && (heard.executed >= self.required_position
                || injected_bugs::is_on(Bug::ChangeIgnoresDiscardedBlocks))
    }

    fn newcomer_facts(&self, entry: &Entry, member: &Member, me: &PublicKey) -> NewcomerFacts {
        let key = &member.consensus_key;
        let has_consented = entry.has_consent(&member.consensus_key);
        if key == me {
            let reaches_quorum = self.is_quorum(|member| self.heard(member).is_some());
            let reach = ContactResult::Reached;
            let may_vote = self.own.may_vote;
            let reported = self.copy.obstacle(reaches_quorum, self.stable.is_some());
            return NewcomerFacts { reach, may_vote, has_consented, has_caught_up: true, reported };
        }
        let heard = self.heard(member);
        let reach = match self.contacts.reach(member, self.address_of(member)) {
            ContactResult::Reached if heard.is_none() => ContactResult::NoAnswer,
            reach => reach,
        };
        NewcomerFacts {
            reach,
            may_vote: heard.is_some_and(|heard| heard.node_status.may_vote),
            has_consented,
            has_caught_up: heard.is_some_and(|heard| self.has_caught_up(heard)),
            reported: self.contacts.reported(member),
        }
    }

    fn address_of(&self, member: &Member) -> &str {
        self.addresses.place(&member.consensus_key).map_or("", |place| &place.address)
    }

    fn newcomer_obstacle(&self, entry: &Entry, member: &Member, me: &PublicKey) -> Option<Explanation> {
        let obstacle = self.newcomer_facts(entry, member, me).obstacle()?;
        Some(obstacle.explain(&learner_code(member), self.address_of(member)))
    }

    /// H6: the reason why a change has to wait, apart from missing approvals.
    fn obstacle(&self, entry: &Entry, quorum: Quorum, me: &PublicKey) -> Option<Explanation> {
        let present = self.lineage.present();
        let change = &entry.change;
        let answers = |member: &Member| member.consensus_key == *me || self.heard(member).is_some();
        let numbers = |is_selected: &dyn Fn(&Member) -> bool| -> Vec<u16> {
            (0..)
                .zip(present.members.iter())
                .filter(|(_, member)| is_selected(member))
                .map(|(id, _)| id)
                .collect()
        };
        // A quorum is enough, so a liar cannot delay its own removal.
        if !self.is_quorum(answers) {
            return Some(ClusterObstacle::TooFewMembers(numbers(&|member| !answers(member))).explain());
        }
        // A machine that needs help is named before one that only needs time.
        let newcomers = change.come.iter().filter_map(|member| self.newcomer_obstacle(entry, member, me));
        if let Some(obstacle) = newcomers.min_by_key(|obstacle| obstacle.remedy.is_empty()) {
            return Some(obstacle);
        }
        if !self.has_taken_over() {
            return Some(ClusterObstacle::PreviousChange.explain());
        }
        let Some((next, members)) = change.quorum_after(quorum).ok().zip(change.members_after(present).ok())
        else {
            return Some(ClusterObstacle::Forbidden.explain());
        };
        let is_ready = |member: &Member| match member.consensus_key == *me {
            true => self.counts_for_next_quorum(self.is_repairing) && !self.is_behind,
            false => self
                .heard(member)
                .is_some_and(|heard| heard.node_status.may_vote && self.has_caught_up(heard)),
        };
        let needed = if quorum.n() == 1 { next.n() } else { next.quorum() };
        if members.iter().filter(|member| is_ready(member)).count() < needed {
            let unready = numbers(&|member| members.contains(member) && !is_ready(member));
            return Some(ClusterObstacle::NextMembersNotReady(unready).explain());
        }
        // H41: the voters need the current state. Without a quorum of them, every view would fail.
        let lacks_voters = change.certifies_state() && !self.is_quorum(is_ready);
        lacks_voters.then(|| ClusterObstacle::VotersNotReady(numbers(&|member| !is_ready(member))).explain())
    }

    /// Builds the status report's entries for the open changes. `executed` is this node's last
    /// executed block.
    #[must_use]
    pub fn change_reports(&self, me: &PublicKey, executed: Sequence) -> Vec<ChangeReport> {
        let Ok(quorum) = self.lineage.present().quorum() else { return Vec::new() };
        let members = self.lineage.present().members.iter().filter_map(|member| self.heard(member));
        let goal = if self.own.entered.is_some() { None } else { members.map(|heard| heard.executed).max() };
        let percent = |entry: &Entry, member: &Member| {
            let key = &member.consensus_key;
            let copied = if key == me {
                executed
            } else {
                self.heard(member).map_or(Sequence(0), |heard| heard.executed)
            };
            let share = copied.0.saturating_mul(100) / goal.unwrap_or(executed).0.max(1);
            if entry.has_consent(key) { 100 } else { u8::try_from(share.min(99)).unwrap_or(0) }
        };
        let report = |entry: &Entry| {
            let change = &entry.change;
            let approved_by = entry.approvals().map(|(id, _)| id.0).collect::<Vec<_>>();
            let obstacle = (approved_by.len() >= quorum.quorum()).then(|| {
                self.obstacle(entry, quorum, me).unwrap_or_else(|| ClusterObstacle::Ordering.explain())
            });
            let Explanation { code: obstacle, reason: waits_for, remedy } = obstacle.unwrap_or_default();
            ChangeReport {
                id: change.id(),
                mode: change.mode,
                leave: change.leave.iter().map(|id| id.0).collect(),
                come: change.come.iter().map(|member| self.newcomer_report(entry, member, me)).collect(),
                approved_by,
                needed: quorum.quorum(),
                expires_us: change.deadline().0,
                copied_percent: change.come.iter().map(|member| percent(entry, member)).min().unwrap_or(100),
                waits_for,
                obstacle,
                remedy,
            }
        };
        self.open.wanted().map(report).collect()
    }

    fn newcomer_report(&self, entry: &Entry, member: &Member, me: &PublicKey) -> LearnerReport {
        let Explanation { code: obstacle, reason: waits_for, remedy } =
            self.newcomer_obstacle(entry, member, me).unwrap_or_default();
        let place = self.addresses.place(&member.consensus_key).cloned().unwrap_or_default();
        LearnerReport {
            consensus_key: member.consensus_key,
            link_key: member.link_key,
            code: learner_code(member),
            address: place.address,
            http: place.http,
            name: place.name,
            consented: entry.has_consent(&member.consensus_key),
            reached: self.newcomer_facts(entry, member, me).reach == ContactResult::Reached,
            waits_for,
            obstacle,
            remedy,
        }
    }
}
