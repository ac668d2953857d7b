//! Records which machines were reached at their announced addresses, and what they reported about
//! the new machines of open changes (H3, H6).
//!
//! A liar can propose a new machine's consensus key with a different link key. A machine is
//! therefore always identified by both keys, so that such a proposal cannot block the real one.

use crate::obstacles::{ContactResult, NewcomerObstacle};
use outvote_types::{Member, PublicKey};
use serde::Deserialize;
use std::collections::BTreeMap;

/// The part of another node's status report that describes new machines.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct PeerReport {
    changes: Vec<ReportedChange>,
}

#[derive(Debug, Deserialize)]
struct ReportedChange {
    come: Vec<ReportedNewcomer>,
}

#[derive(Debug, Deserialize)]
struct ReportedNewcomer {
    consensus_key: String,
    link_key: String,
    address: String,
    reached: bool,
    #[serde(default)]
    obstacle: String,
}

impl PeerReport {
    fn entry(&self, newcomer: &Member) -> Option<&ReportedNewcomer> {
        let consensus_key = newcomer.consensus_key.to_hex();
        let link_key = newcomer.link_key.to_hex();
        let mut entries = self.changes.iter().flat_map(|change| &change.come);
        entries.find(|entry| entry.consensus_key == consensus_key && entry.link_key == link_key)
    }

    /// The address at which the reporter has reached this new machine.
    fn reached_at(&self, newcomer: &Member) -> Option<String> {
        self.entry(newcomer).filter(|entry| entry.reached).map(|entry| entry.address.clone())
    }
}

#[derive(Debug)]
struct Contact {
    address: String,
    /// The link key of the machine that answered, if any did.
    answered: Option<PublicKey>,
    /// Why this peer withholds its consent, if it is a new machine.
    reported: NewcomerObstacle,
    /// The address at which this peer has reached our node, if our node is a new machine.
    reached_us_at: Option<String>,
}

/// The latest contact with each peer, by consensus key.
#[derive(Debug, Default)]
pub(crate) struct Contacts(BTreeMap<PublicKey, Contact>);

impl Contacts {
    pub(crate) fn on_attempt(&mut self, peer: PublicKey, address: &str, answered: Option<PublicKey>) {
        if self.0.get(&peer).is_none_or(|last| last.address != address || last.answered != answered) {
            let address = address.into();
            let reported = NewcomerObstacle::default();
            self.0.insert(peer, Contact { address, answered, reported, reached_us_at: None });
        }
    }

    /// Records the report of the machine that answered the latest attempt.
    pub(crate) fn on_report(&mut self, peer: &Member, me: &Member, report: &PeerReport) {
        let Some(contact) = self.0.get_mut(&peer.consensus_key) else { return };
        let code = report.entry(peer).map(|entry| entry.obstacle.as_str()).unwrap_or_default();
        contact.reported = NewcomerObstacle::from_report(code);
        contact.reached_us_at = report.reached_at(me);
    }

    /// An attempt at any other address does not count.
    pub(crate) fn reach(&self, peer: &Member, address: &str) -> ContactResult {
        let contact = self.0.get(&peer.consensus_key).filter(|contact| contact.address == address);
        contact.map_or(ContactResult::Untried, |contact| match contact.answered {
            Some(link_key) if link_key == peer.link_key => ContactResult::Reached,
            Some(_) => ContactResult::OtherKey,
            None => ContactResult::NoAnswer,
        })
    }

    fn answered_by(&self, peer: &Member) -> Option<&Contact> {
        self.0.get(&peer.consensus_key).filter(|contact| contact.answered == Some(peer.link_key))
    }

    pub(crate) fn reported(&self, peer: &Member) -> NewcomerObstacle {
        self.answered_by(peer).map(|contact| contact.reported).unwrap_or_default()
    }

    pub(crate) fn has_reached_us(&self, peer: &Member, address: &str) -> bool {
        self.answered_by(peer).is_some_and(|contact| contact.reached_us_at.as_deref() == Some(address))
    }

    /// B1: forgets the machines that are no longer peers.
    pub(crate) fn retain(&mut self, is_peer: impl Fn(&PublicKey) -> bool) {
        self.0.retain(|key, _| is_peer(key));
    }
}
