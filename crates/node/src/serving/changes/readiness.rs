//! When a change that operators have agreed on is given to the replica (H6), and what it waits for
//! until then.

use super::Known;
use super::open::Entry;
use crate::process::{ChangeReport, NewcomerReport};
use outvote_types::{Control, Digest, Member, PublicKey, Quorum, Sequence};

/// The signs of invitation links.
const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
/// Signs of a code.
const CODE_SIGNS: u32 = 12;

/// What the owner of a new machine reads out, so that operators approve its keys and no others.
#[must_use]
pub fn newcomer_code(member: &Member) -> String {
    let digest = Digest::of_parts(&[&member.consensus_key.0, &member.link_key.0]);
    let bits = digest.0.first_chunk().map_or(0, |first| u64::from_be_bytes(*first));
    (1..=CODE_SIGNS).map(|sign| char::from(LETTERS[(bits >> (64 - 5 * sign) & 31) as usize])).collect()
}

impl Known {
    /// H6: the change that this node's replica is to have. Of several all members choose alike.
    pub(crate) fn complete_change(&self, me: &PublicKey) -> Option<Control> {
        let quorum = self.lineage.present().quorum().ok()?;
        let mut ready = self.open.wanted().filter(|entry| self.hindrance(entry, quorum, me).is_none());
        ready.find_map(|entry| entry.control(quorum.quorum()))
    }

    /// Whether operators have agreed on a change, so that all waits for machines alone.
    pub(crate) fn has_agreed_change(&self) -> bool {
        let needed = self.lineage.present().quorum().map_or(usize::MAX, Quorum::quorum);
        self.open.wanted().any(|entry| entry.approvals().count() >= needed)
    }

    /// H6: why a change has to wait, approvals aside.
    fn hindrance(&self, entry: &Entry, quorum: Quorum, me: &PublicKey) -> Option<String> {
        let (present, change) = (self.lineage.present(), &entry.change);
        let is_there = |member: &&Member| member.consensus_key == *me || self.heard(member).is_some();
        if let Some(newcomer) = change.come.iter().find(|member| !entry.has_consent(&member.consensus_key)) {
            let what =
                if is_there(&newcomer) { "copies the state" } else { "does not answer at its address" };
            return Some(format!("the new machine {} {what}", newcomer_code(newcomer)));
        }
        // A quorum's word is enough, so no liar holds up its own removal.
        let (knowing, needed) = (present.members.iter().filter(is_there).count(), quorum.quorum());
        if knowing < needed {
            return Some(format!(
                "{needed} members must answer and run a program that knows changes, and {knowing} do: start or upgrade the others"
            ));
        }
        if !self.is_settled() {
            return Some("the members have yet to agree on the state after the last change".into());
        }
        let Some((next, members)) = change.quorum_after(quorum).ok().zip(change.members_after(present).ok())
        else {
            return Some("the rules do not allow it".into());
        };
        let is_ready = |member: &&Member| match member.consensus_key == *me {
            true => self.own.may_vote,
            false => self.heard(member).is_some_and(|heard| heard.standing.may_vote && heard.has_caught_up),
        };
        let (ready, needed) =
            (members.iter().filter(is_ready).count(), if quorum.n() == 1 { next.n() } else { next.quorum() });
        (ready < needed).then(|| {
            format!("{needed} of the next members must answer, have caught up and be able to vote, and {ready} are")
        })
    }

    /// The open changes, for people. `executed` is how far this node has come.
    pub(crate) fn change_reports(&self, me: &PublicKey, executed: Sequence) -> Vec<ChangeReport> {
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
            let (change, approved_by) =
                (&entry.change, entry.approvals().map(|(id, _)| id.0).collect::<Vec<_>>());
            let waits_for = (approved_by.len() >= quorum.quorum()).then(|| {
                self.hindrance(entry, quorum, me).unwrap_or_else(|| "the leader is to order it".into())
            });
            ChangeReport {
                id: change.id().to_hex(),
                mode: change.mode.name(),
                leave: change.leave.iter().map(|id| id.0).collect(),
                come: change.come.iter().map(|member| self.newcomer_report(entry, member)).collect(),
                approved_by,
                needed: quorum.quorum(),
                expires_us: change.expires.0,
                copied_percent: change.come.iter().map(|member| percent(entry, member)).min().unwrap_or(100),
                waits_for: waits_for.unwrap_or_default(),
            }
        };
        self.open.wanted().map(report).collect()
    }

    fn newcomer_report(&self, entry: &Entry, member: &Member) -> NewcomerReport {
        let place = self.addresses.place(&member.consensus_key).cloned().unwrap_or_default();
        NewcomerReport {
            consensus_key: member.consensus_key.to_hex(),
            link_key: member.link_key.to_hex(),
            code: newcomer_code(member),
            address: place.address,
            http: place.http,
            name: place.name,
            consented: entry.has_consent(&member.consensus_key),
        }
    }
}
