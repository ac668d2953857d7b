//! Knows which person owns which replica.

use super::card;
use outvote_node::status::{ChangeStatus, LearnerStatus};
use outvote_session::CommitteeFile;
use outvote_types::{Member, PublicKey};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::watch;

/// A replica may dial a new one a moment before this list has it.
const LEARNING_TIMEOUT: Duration = Duration::from_secs(1);

/// The owners of the replicas, by link key. Clones share them.
#[derive(Clone, Debug, Default)]
pub(super) struct People(watch::Sender<Owners>);

#[derive(Debug, Default)]
struct Owners {
    /// Of current and former members. The first signed owner stays, so a liar cannot change names.
    members: BTreeMap<PublicKey, PublicKey>,
    /// Of the replicas in open proposals. These may change, because a liar can propose anything.
    proposed: BTreeMap<PublicKey, PublicKey>,
    /// Each person's link key in the latest committee that lists the person.
    link_keys: BTreeMap<PublicKey, PublicKey>,
    /// The link keys in the latest committee.
    voting: BTreeSet<PublicKey>,
}

impl Owners {
    fn of(&self, link_key: &PublicKey) -> Option<PublicKey> {
        self.members.get(link_key).or_else(|| self.proposed.get(link_key)).copied()
    }

    /// Returns the key under which this peer dials the person, so that her return ends the slow
    /// dialling. A voter keeps her member's key, because that also has reserved handshakes.
    fn link_key(&self, person: PublicKey) -> PublicKey {
        let listed = self.link_keys.get(&person);
        let voting = listed.filter(|key| self.voting.contains(*key));
        let mut new = self.proposed.iter().filter(|(key, _)| !self.members.contains_key(*key));
        let proposed = new.find(|(_, owner)| **owner == person).map(|(key, _)| key);
        voting.or(proposed).or(listed).copied().unwrap_or(person)
    }
}

impl People {
    pub(super) fn on_committee(&self, file: &CommitteeFile) {
        self.0.send_modify(|owners| {
            owners.voting = file.committee.members.iter().map(|member| member.link_key).collect();
            for (member, address) in file.committee.members.iter().zip(&file.addresses) {
                let owner = owners.members.entry(member.link_key).or_insert(member.link_key);
                if *owner == member.link_key {
                    *owner = card::owner(member, address);
                }
                owners.link_keys.insert(*owner, member.link_key);
            }
        });
    }

    /// If proposals disagree about a link key, the one with the most approvals counts.
    pub(super) fn on_proposals(&self, changes: &[ChangeStatus]) {
        let mut changes: Vec<_> = changes.iter().collect();
        changes.sort_by_key(|change| change.approved_by.len());
        let replicas = changes.iter().flat_map(|change| &change.come);
        let proposed = replicas.map(|new| (new.link_key, signer(new).unwrap_or(new.link_key))).collect();
        self.0.send_modify(|owners| owners.proposed = proposed);
    }

    /// Returns the owner of the replica with this link key, or that key if the owner is unknown.
    pub(super) fn owner(&self, link_key: PublicKey) -> PublicKey {
        self.0.borrow().of(&link_key).unwrap_or(link_key)
    }

    /// Returns the owners of a committee's members. A replica installs a committee before
    /// `on_committee` gets it, so the owner of a new member may have to come from the file.
    pub(super) fn voters(&self, file: &CommitteeFile) -> Vec<PublicKey> {
        let owner = |(member, address): (&Member, &String)| {
            let known = self.member(member.link_key).filter(|owner| *owner != member.link_key);
            known.unwrap_or_else(|| card::owner(member, address))
        };
        file.committee.members.iter().zip(&file.addresses).map(owner).collect()
    }

    /// Returns the owner of a member, unless it had left before this peer joined.
    pub(super) fn member(&self, link_key: PublicKey) -> Option<PublicKey> {
        self.0.borrow().members.get(&link_key).copied()
    }

    /// Like `owner`, but waits briefly if the replica is unknown.
    pub(super) async fn find_owner(&self, link_key: PublicKey) -> PublicKey {
        let mut owners = self.0.subscribe();
        let known = async { owners.wait_for(|owners| owners.of(&link_key).is_some()).await.is_ok() };
        let _ = tokio::time::timeout(LEARNING_TIMEOUT, known).await;
        self.owner(link_key)
    }

    pub(super) fn link_key(&self, person: PublicKey) -> PublicKey {
        self.0.borrow().link_key(person)
    }
}

/// Returns the person who has signed for a proposed replica, if somebody has.
pub(super) fn signer(proposed: &LearnerStatus) -> Option<PublicKey> {
    let member = Member { consensus_key: proposed.consensus_key, link_key: proposed.link_key };
    card::signer(&member, &proposed.address)
}
