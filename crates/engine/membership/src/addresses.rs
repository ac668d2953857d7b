//! The address book of members and new machines (H25).

use crate::Forged;
use outvote_crypto::{Check, Verify};
use outvote_session::CommitteeFile;
use outvote_session::committee_file::{NOWHERE, is_machine_name, is_plain_address};
use outvote_types::news::{Address, SignedAddress};
use outvote_types::{Committee, Domain, Instant, PublicKey, WallTime};
use std::collections::BTreeMap;

/// How far in the future an address's timestamp may be, in microseconds. Without this limit, an
/// address from a clock that is years ahead would block all later updates.
const AHEAD_MAX_US: u64 = 24 * 60 * 60 * 1_000_000;
/// The minimum interval between updates of one signed address. Each update is saved and gossiped,
/// and a liar can sign any number of them (B3).
const REPLACED_AFTER_US: u64 = 1_000_000;

/// A node's address, HTTP address and name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeAddress {
    /// The address on which the node listens, as `host:port`.
    pub address: String,
    /// The address of the node's HTTP server. May be empty.
    pub http: String,
    /// The name of the machine or its owner. May be empty.
    pub name: String,
}

impl NodeAddress {
    /// Returns true if the values are valid in a committee file. This also matters because HTTP
    /// addresses are included in response headers for browsers.
    pub(crate) fn is_sound(&self) -> bool {
        let Self { address, http, name } = self;
        is_plain_address(address)
            && (http.is_empty() || is_plain_address(http))
            && (name.is_empty() || is_machine_name(name))
    }

    fn of(announced: &Address) -> Option<Self> {
        Self::parse(&announced.address, &announced.http, &announced.name)
    }

    /// Parses the three texts. Returns `None` if any would be invalid in a committee file.
    #[must_use]
    pub fn parse(address: &[u8], http: &[u8], name: &[u8]) -> Option<Self> {
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).ok();
        let place = Self { address: text(address)?, http: text(http)?, name: text(name)? };
        place.is_sound().then_some(place)
    }
}

/// The address in a replica directory's `config/address`.
#[derive(Clone, Debug)]
pub struct SavedAddress {
    /// The file's contents.
    pub place: NodeAddress,
    /// The time at which the file was written.
    pub written: WallTime,
}

#[derive(Clone, Debug)]
struct Announcement {
    signed: SignedAddress,
    place: NodeAddress,
    /// When this address replaced an earlier one.
    replaced_at: Option<Instant>,
}

/// The known addresses, by consensus key. In order of precedence, they come from the node's own
/// signed announcement, from committee files, and from the node's proposer.
#[derive(Clone, Debug, Default)]
pub struct AddressBook {
    own: BTreeMap<PublicKey, Announcement>,
    filed: BTreeMap<PublicKey, NodeAddress>,
    proposed: BTreeMap<PublicKey, Announcement>,
}

impl AddressBook {
    /// Adds the addresses from a committee file, replacing those from earlier files.
    pub fn file(&mut self, file: &CommitteeFile, names: &[String]) {
        for (index, member) in file.committee.members.iter().enumerate() {
            let of = |texts: &[String]| texts.get(index).cloned().unwrap_or_default();
            let place = NodeAddress { address: of(&file.addresses), http: of(&file.http), name: of(names) };
            if place.address != NOWHERE {
                self.filed.insert(member.consensus_key, place);
            }
        }
    }

    /// Returns the best known address of the node with this consensus key.
    #[must_use]
    pub fn place(&self, of: &PublicKey) -> Option<&NodeAddress> {
        let own = self.own.get(of).map(|announced| &announced.place);
        own.or_else(|| self.filed.get(of)).or_else(|| self.proposed.get(of).map(|announced| &announced.place))
    }

    /// The address that this machine has signed itself.
    pub(crate) fn signed_address(&self, of: &PublicKey) -> Option<&str> {
        self.own.get(of).map(|announced| announced.place.address.as_str())
    }

    /// Returns the committee file for `committee` with its members' best known addresses, and their
    /// machines' names.
    #[must_use]
    pub fn file_of(&self, committee: &Committee) -> (CommitteeFile, Vec<String>) {
        let nowhere = NodeAddress { address: NOWHERE.into(), ..NodeAddress::default() };
        let places =
            committee.members.iter().map(|member| self.place(&member.consensus_key).unwrap_or(&nowhere));
        let all = |part: fn(&NodeAddress) -> &String| places.clone().map(part).cloned().collect();
        let addresses = all(|place| &place.address);
        let http = all(|place| &place.http);
        (CommitteeFile { committee: committee.clone(), addresses, http }, all(|place| &place.name))
    }

    /// Returns the address that this new machine still has to sign. The proposer may be a liar, so
    /// the proposed address is used only if the replica directory has none of its own. An address
    /// that was corrected in the directory replaces one that was signed before the correction.
    pub(crate) fn unconfirmed(&self, of: &PublicKey, saved: Option<&SavedAddress>) -> Option<NodeAddress> {
        if let Some(saved) = saved.filter(|saved| saved.place.is_sound()) {
            let mut place = saved.place.clone();
            if place.name.is_empty() {
                place.name =
                    self.proposed.get(of).map(|announced| announced.place.name.clone()).unwrap_or_default();
            }
            let is_outdated = |own: &Announcement| own.signed.body.time < saved.written && own.place != place;
            return self.own.get(of).is_none_or(is_outdated).then_some(place);
        }
        let proposed = self.proposed.get(of)?;
        let is_confirmed =
            self.own.get(of).is_some_and(|own| own.signed.body.time >= proposed.signed.body.time);
        (!is_confirmed).then(|| proposed.place.clone())
    }

    /// Returns a timestamp that is later than every signed address for this key, and at least
    /// `now`.
    pub(crate) fn next_time(&self, of: &PublicKey, now: WallTime) -> WallTime {
        let times =
            [&self.own, &self.proposed].map(|all| all.get(of).map(|announced| announced.signed.body.time));
        times.into_iter().flatten().fold(now, |latest, time| latest.max(WallTime(time.0.saturating_add(1))))
    }

    pub(crate) fn to_gossip(&self) -> Vec<SignedAddress> {
        self.own.values().chain(self.proposed.values()).map(|announced| announced.signed.clone()).collect()
    }

    /// Verifies and stores a signed address, and returns true if it is new. The caller must have
    /// checked that the subject is a relevant peer and that the signer is authorised.
    pub(crate) fn take(
        &mut self,
        verifier: &dyn Verify,
        clients: &Domain,
        now: Instant,
        wall: WallTime,
        signed: &SignedAddress,
    ) -> Result<bool, Forged> {
        let announced = &signed.body;
        let all = if announced.by == announced.of { &mut self.own } else { &mut self.proposed };
        // H25: the newest address wins. Only a new machine's first proposer may state its address,
        // because a liar that also approves the change could otherwise redirect the other members.
        let keep = |held: &Announcement| {
            let is_fresh = held.replaced_at.is_some_and(|at| now.since(at) < REPLACED_AFTER_US);
            held.signed.body.time >= announced.time || held.signed.body.by != announced.by || is_fresh
        };
        if all.get(&announced.of).is_some_and(keep) || announced.time.0 > wall.0.saturating_add(AHEAD_MAX_US)
        {
            return Ok(false);
        }
        let check =
            Check { key: announced.by, bytes: announced.signing_bytes(clients), signature: signed.signature };
        let place = NodeAddress::of(announced).filter(|_| verifier.verify_one(&check)).ok_or(Forged)?;
        let replaced_at = all.contains_key(&announced.of).then_some(now);
        all.insert(announced.of, Announcement { signed: signed.clone(), place, replaced_at });
        Ok(true)
    }

    /// B1: removes the signed addresses of nodes that are no longer relevant.
    pub(crate) fn retain(&mut self, matters: impl Fn(&PublicKey) -> bool) {
        self.own.retain(|key, _| matters(key));
        self.proposed.retain(|key, _| matters(key));
    }
}
