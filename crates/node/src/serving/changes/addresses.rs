//! Where members and newcomers are (H25).

use super::Forged;
use outvote_crypto::{Check, Verifier};
use outvote_session::CommitteeFile;
use outvote_session::committee_file::{NOWHERE, is_machine_name, is_plain_address};
use outvote_types::news::{Address, SignedAddress};
use outvote_types::{Committee, Domain, PublicKey, WallTime};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// How far the time of an address may lie ahead, microseconds: one from a clock that is wrong by
/// years would keep all later ones out.
const AHEAD_MAX_US: u64 = 24 * 60 * 60 * 1_000_000;
/// How soon one signed address may follow another. Each is written and passed on, and a liar signs
/// as many as it likes (B3).
const REPLACED_AFTER: Duration = Duration::from_secs(1);

/// Where somebody is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) address: String,
    pub(crate) http: String,
    pub(crate) name: String,
}

impl Place {
    /// Whether a committee file could hold it. Addresses of pages go into headers for browsers,
    /// too.
    pub(super) fn is_sound(&self) -> bool {
        let Self { address, http, name } = self;
        is_plain_address(address)
            && (http.is_empty() || is_plain_address(http))
            && (name.is_empty() || is_machine_name(name))
    }

    fn of(said: &Address) -> Option<Self> {
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).ok();
        let place = Self { address: text(&said.address)?, http: text(&said.http)?, name: text(&said.name)? };
        place.is_sound().then_some(place)
    }
}

/// The place in a replica directory's `config/address`, and the time when that file was written.
#[derive(Clone, Debug)]
pub(crate) struct NotedPlace {
    pub(crate) place: Place,
    pub(crate) written: WallTime,
}

#[derive(Clone, Debug)]
struct Said {
    signed: SignedAddress,
    place: Place,
    /// When it took another one's place.
    replaced_at: Option<Instant>,
}

/// By consensus key: what each says itself, what files say, and what proposers say, in this order.
#[derive(Clone, Debug, Default)]
pub(crate) struct AddressBook {
    own: BTreeMap<PublicKey, Said>,
    filed: BTreeMap<PublicKey, Place>,
    proposed: BTreeMap<PublicKey, Said>,
}

impl AddressBook {
    /// Takes what a committee file says, in the place of what another one said.
    pub(crate) fn file(&mut self, file: &CommitteeFile, names: &[String]) {
        for (index, member) in file.committee.members.iter().enumerate() {
            let of = |texts: &[String]| texts.get(index).cloned().unwrap_or_default();
            let place = Place { address: of(&file.addresses), http: of(&file.http), name: of(names) };
            if place.address != NOWHERE {
                self.filed.insert(member.consensus_key, place);
            }
        }
    }

    pub(crate) fn place(&self, of: &PublicKey) -> Option<&Place> {
        let own = self.own.get(of).map(|said| &said.place);
        own.or_else(|| self.filed.get(of)).or_else(|| self.proposed.get(of).map(|said| &said.place))
    }

    /// The address that this machine has signed itself.
    pub(super) fn signed_address(&self, of: &PublicKey) -> Option<&str> {
        self.own.get(of).map(|said| said.place.address.as_str())
    }

    /// A committee with its members' addresses, and the names of their machines.
    pub(crate) fn file_of(&self, committee: &Committee) -> (CommitteeFile, Vec<String>) {
        let nowhere = Place { address: NOWHERE.into(), ..Place::default() };
        let places =
            committee.members.iter().map(|member| self.place(&member.consensus_key).unwrap_or(&nowhere));
        let all = |part: fn(&Place) -> &String| places.clone().map(part).cloned().collect();
        let (addresses, http) = (all(|place| &place.address), all(|place| &place.http));
        (CommitteeFile { committee: committee.clone(), addresses, http }, all(|place| &place.name))
    }

    /// The place that this new machine still has to sign. Its proposer may be a liar, so the
    /// proposer's word is used only if the replica directory has no address of its own. An address
    /// that was corrected there replaces the one that was signed before the correction.
    pub(super) fn unconfirmed(&self, of: &PublicKey, noted: Option<&NotedPlace>) -> Option<Place> {
        if let Some(noted) = noted.filter(|noted| noted.place.is_sound()) {
            let mut place = noted.place.clone();
            if place.name.is_empty() {
                place.name = self.proposed.get(of).map(|said| said.place.name.clone()).unwrap_or_default();
            }
            let is_outdated = |own: &Said| own.signed.body.time < noted.written && own.place != place;
            return self.own.get(of).is_none_or(is_outdated).then_some(place);
        }
        let proposed = self.proposed.get(of)?;
        let is_confirmed =
            self.own.get(of).is_some_and(|own| own.signed.body.time >= proposed.signed.body.time);
        (!is_confirmed).then(|| proposed.place.clone())
    }

    /// A time that is later than all that was signed about this key.
    pub(super) fn next_time(&self, of: &PublicKey, now: WallTime) -> WallTime {
        let times = [&self.own, &self.proposed].map(|all| all.get(of).map(|said| said.signed.body.time));
        times.into_iter().flatten().fold(now, |latest, time| latest.max(WallTime(time.0.saturating_add(1))))
    }

    pub(super) fn told(&self) -> Vec<SignedAddress> {
        self.own.values().chain(self.proposed.values()).map(|said| said.signed.clone()).collect()
    }

    /// Takes an address of somebody who matters, signed by one who may say so; whether it is news.
    pub(super) fn take(
        &mut self,
        (verifier, clients, now): (&Verifier, &Domain, WallTime),
        signed: &SignedAddress,
    ) -> Result<bool, Forged> {
        let said = &signed.body;
        let all = if said.by == said.of { &mut self.own } else { &mut self.proposed };
        // H25: the newest counts. Of a newcomer its first proposer alone speaks: a liar that
        // approves, too, would else send the others elsewhere.
        let stays = |held: &Said| {
            let is_fresh = held.replaced_at.is_some_and(|at| at.elapsed() < REPLACED_AFTER);
            held.signed.body.time >= said.time || held.signed.body.by != said.by || is_fresh
        };
        if all.get(&said.of).is_some_and(stays) || said.time.0 > now.0.saturating_add(AHEAD_MAX_US) {
            return Ok(false);
        }
        let check = Check { key: said.by, bytes: said.signing_bytes(clients), signature: signed.signature };
        let place = Place::of(said).filter(|_| verifier.verify_one(&check)).ok_or(Forged)?;
        let replaced_at = all.contains_key(&said.of).then(Instant::now);
        all.insert(said.of, Said { signed: signed.clone(), place, replaced_at });
        Ok(true)
    }

    /// B1: forgets what was signed about those who do not matter any more.
    pub(super) fn retain(&mut self, matters: impl Fn(&PublicKey) -> bool) {
        self.own.retain(|key, _| matters(key));
        self.proposed.retain(|key, _| matters(key));
    }
}
