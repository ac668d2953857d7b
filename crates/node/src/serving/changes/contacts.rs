//! Records which machines were reached at their announced addresses, and what they reported about
//! the new machines of open changes (H3, H6).

use super::obstacles::{NewcomerObstacle, Reach};
use outvote_types::PublicKey;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The part of another node's status report that describes new machines.
#[derive(Debug, Default, Deserialize)]
pub(super) struct PeerReport {
    changes: Vec<ReportedChange>,
}

#[derive(Debug, Deserialize)]
struct ReportedChange {
    come: Vec<ReportedNewcomer>,
}

#[derive(Debug, Deserialize)]
struct ReportedNewcomer {
    consensus_key: String,
    address: String,
    /// Older programs do not report this field.
    reached: Option<bool>,
    #[serde(default)]
    obstacle: String,
}

impl PeerReport {
    fn entry(&self, newcomer: &PublicKey) -> Option<&ReportedNewcomer> {
        let key = newcomer.to_hex();
        self.changes.iter().flat_map(|change| &change.come).find(|entry| entry.consensus_key == key)
    }

    /// The address at which the reporter has reached this new machine. An older program cannot
    /// tell, and is counted as having reached it so that a mixed cluster can still change.
    fn reached_at(&self, newcomer: &PublicKey) -> Option<String> {
        self.entry(newcomer).filter(|entry| entry.reached != Some(false)).map(|entry| entry.address.clone())
    }
}

#[derive(Debug)]
struct Contact {
    address: String,
    reach: Reach,
    /// Why this peer withholds its consent, if it is a new machine.
    reported: NewcomerObstacle,
    /// The address at which this peer has reached our node, if our node is a new machine.
    reached_us_at: Option<String>,
}

/// The latest contact with each peer, by consensus key.
#[derive(Debug, Default)]
pub(crate) struct Contacts(BTreeMap<PublicKey, Contact>);

impl Contacts {
    pub(super) fn on_attempt(&mut self, peer: PublicKey, address: &str, reach: Reach) {
        if self.reach(&peer, address) != reach {
            let (address, reported) = (address.into(), NewcomerObstacle::default());
            self.0.insert(peer, Contact { address, reach, reported, reached_us_at: None });
        }
    }

    pub(super) fn on_report(&mut self, peer: &PublicKey, me: &PublicKey, report: &PeerReport) {
        let Some(contact) = self.0.get_mut(peer) else { return };
        let code = report.entry(peer).map(|entry| entry.obstacle.as_str()).unwrap_or_default();
        (contact.reported, contact.reached_us_at) =
            (NewcomerObstacle::from_report(code), report.reached_at(me));
    }

    /// An attempt at any other address does not count.
    pub(super) fn reach(&self, peer: &PublicKey, address: &str) -> Reach {
        let contact = self.0.get(peer).filter(|contact| contact.address == address);
        contact.map_or(Reach::Untried, |contact| contact.reach)
    }

    pub(super) fn reported(&self, peer: &PublicKey) -> NewcomerObstacle {
        self.0.get(peer).map(|contact| contact.reported).unwrap_or_default()
    }

    pub(super) fn has_reached_us(&self, peer: &PublicKey, address: &str) -> bool {
        self.0.get(peer).is_some_and(|contact| contact.reached_us_at.as_deref() == Some(address))
    }

    /// B1: forgets the machines that are no longer peers.
    pub(super) fn retain(&mut self, is_peer: impl Fn(&PublicKey) -> bool) {
        self.0.retain(|key, _| is_peer(key));
    }
}
