//! K1: verifies changes to a roster. A user can be added only with a signature that traces back to
//! an existing member.

use crate::devices::Chain;
use crate::formats::{
    Admission, ChatOperation, FROM_NOW_ON, Opens, Roster, RosterDiff, RosterEntry, direct_name, guest_mark,
    is_direct, is_random_name,
};
use crate::injected_bugs;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::{Digest, PublicKey};
use std::collections::{BTreeMap, BTreeSet};

/// The verified device lists (K2) of each user.
pub type Chains = BTreeMap<PublicKey, Chain>;

/// The reason why a client's verification cannot proceed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VerificationError {
    /// The response and the client's own data are from different points in time. Fetch these users'
    /// device lists and retry. This is normal, and needs no warning.
    #[error("the replicas responded from different blocks: try again")]
    Behind(Vec<PublicKey>),
    /// No honest replica would send this response. Stop writing to the room and warn the user.
    #[error("{}", .0.describe())]
    Lie(Lie),
}

/// The kind of forgery that a client detected in a roster or a rotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lie {
    /// A signature is invalid.
    Signature,
    /// An admission was signed for a different room, rotation or guest.
    Replayed,
    /// The signer of an admission is not a member of the room.
    Stranger,
    /// The key that signed an admission is not a device of the stated user.
    Device,
    /// A user's device list is older than one that the room has already seen.
    OldList,
    /// A user would get more history than their inviter has, or different history from what was
    /// granted.
    History,
    /// An invitation link is not valid, or was created twice.
    Link,
    /// An invitation link admitted more people than it was created for.
    UsedUp,
    /// The roster contains a user whom nobody admitted.
    Uninvited,
    /// A name changed, appears twice, or contradicts a verified name.
    Name,
    /// The keys in a roster entry differ from those on the user's device list.
    Keys,
    /// The author of a rotation is not a device on that rotation's roster.
    Author,
    /// A direct message room has members other than its two users, or a new room starts with more
    /// members than its creator.
    Founders,
    /// The replicas report a different rotation from the one that this device verified under the
    /// same number.
    Fork,
    /// The room is not the one that the inviter, or this user as its creator, signed for.
    Inviter,
}

impl Lie {
    /// Returns a stable, machine-readable code for this kind of forgery.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::Signature => "signature",
            Self::Replayed => "replayed",
            Self::Stranger => "stranger",
            Self::Device => "device",
            Self::OldList => "old-list",
            Self::History => "history",
            Self::Link => "link",
            Self::UsedUp => "used-up",
            Self::Uninvited => "uninvited",
            Self::Name => "name",
            Self::Keys => "keys",
            Self::Author => "author",
            Self::Founders => "founders",
            Self::Fork => "fork",
            Self::Inviter => "inviter",
        }
    }

    /// Returns the warning to show to the user.
    #[must_use]
    pub const fn describe(self) -> &'static str {
        match self {
            Self::Fork => "The replicas show a different history of this room's keys than before.",
            Self::Inviter => "The replicas show another room than the one you were invited to.",
            Self::Name => "The replicas give somebody a name that contradicts a verified member list.",
            _ => "The replicas are trying to add a reader whom no member invited.",
        }
    }
}

pub(super) fn require(holds: bool, lie: Lie) -> Result<(), VerificationError> {
    if holds || injected_bugs::is_on(lie.code()) { Ok(()) } else { Err(VerificationError::Lie(lie)) }
}

/// Returns the devices and recovery codes on a verified device list. List 0 needs no verification,
/// because it contains only the user's own key.
fn listed<'a>(chains: &'a Chains, person: &'a PublicKey, list: u32) -> Option<&'a [PublicKey]> {
    if list == 0 { Some(std::slice::from_ref(person)) } else { chains.get(person)?.keys_at(list) }
}

/// Returns true if `key` is a device on the given list. Recovery codes are excluded, because they
/// may read a room but not sign anything for it.
pub(super) fn is_device(chains: &Chains, person: &PublicKey, list: u32, key: &PublicKey) -> bool {
    let is_code = chains.get(person).and_then(|chain| chain.key(key)).is_some_and(|known| known.is_code);
    listed(chains, person, list).is_some_and(|keys| keys.contains(key)) && !is_code
}

impl RosterDiff {
    /// Returns the users whose device lists must be fetched before this roster change can be
    /// verified.
    #[must_use]
    pub fn lacking(&self, chains: &Chains) -> Vec<PublicKey> {
        let signers = self.admissions.iter().map(|admission| (admission.person, admission.list));
        let named = signers.chain(self.seats.iter().map(|entry| (entry.person, entry.list)));
        let lacking = named.filter(|(person, list)| listed(chains, person, *list).is_none());
        lacking.map(|(person, _)| person).collect::<BTreeSet<_>>().into_iter().collect()
    }
}

/// A verified invitation link, with the guests who have used it.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct Link {
    maker: PublicKey,
    first_key: u64,
    uses: u16,
    guests: BTreeSet<PublicKey>,
}

/// A verified roster, together with every invitation link that was ever created for the room.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Members {
    pub(super) roster: Roster,
    created_links: BTreeMap<PublicKey, Link>,
}

/// Tracks which users may appear on the next roster while its admissions are verified in order.
struct AdmissionTracker<'a> {
    room: &'a str,
    /// The number and the ID of the newest rotation.
    newest: (u64, Digest),
    chains: &'a Chains,
    /// For each admitted user, their `first_key` and the lowest acceptable number of their device
    /// list.
    may: BTreeMap<PublicKey, (u64, u32)>,
    open: BTreeSet<PublicKey>,
    created_links: BTreeMap<PublicKey, Link>,
}

impl Members {
    pub(super) fn creator_of(&self, link: &PublicKey) -> Option<PublicKey> {
        self.created_links.get(link).map(|link| link.maker)
    }

    pub(super) fn link_guests(&self) -> BTreeMap<PublicKey, &BTreeSet<PublicKey>> {
        self.created_links.iter().map(|(key, link)| (*key, &link.guests)).collect()
    }

    /// Verifies a roster change that follows the room's newest rotation, and returns the resulting
    /// members.
    pub(super) fn after(
        &self,
        step: &RosterDiff,
        room: &str,
        number: u64,
        id: Digest,
        chains: &Chains,
    ) -> Result<Self, VerificationError> {
        let lacking = step.lacking(chains);
        if !lacking.is_empty() {
            return Err(VerificationError::Behind(lacking));
        }
        let before = &self.roster;
        let may = before.seats.iter().map(|entry| (entry.person, (entry.first_key, entry.list))).collect();
        let open = before.links.iter().copied().collect();
        let created_links = self.created_links.clone();
        let mut tracker = AdmissionTracker { room, newest: (number, id), chains, may, open, created_links };
        step.admissions.iter().try_for_each(|admission| tracker.take(admission))?;
        let mut entries: BTreeMap<_, _> = before.seats.iter().map(|entry| (entry.person, entry)).collect();
        for person in &step.gone {
            entries.remove(person);
        }
        for entry in &step.seats {
            tracker.check(entry)?;
            require(before.seat(&entry.person).is_none_or(|last| last.name == entry.name), Lie::Name)?;
            entries.insert(entry.person, entry);
        }
        require(step.links.iter().all(|link| tracker.open.contains(link)), Lie::Link)?;
        let names: BTreeSet<_> = entries.values().map(|entry| &entry.name).collect();
        require(names.len() == entries.len(), Lie::Name)?;
        let roster = Roster { seats: entries.into_values().cloned().collect(), links: step.links.clone() };
        require(fits_name(room, number, &roster.seats), Lie::Founders)?;
        Ok(Self { roster, created_links: tracker.created_links })
    }
}

/// K3: checks the roster against the room's name. A direct message room's name is derived from its
/// users, and a room with a random ID as its name must start with a single member.
fn fits_name(room: &str, number: u64, entries: &[RosterEntry]) -> bool {
    match entries {
        [item] if is_direct(room) => direct_name(&item.person, &item.person) == room,
        [item, other] if is_direct(room) => direct_name(&item.person, &other.person) == room,
        [_] => true,
        _ => !is_direct(room) && (number > 0 || !is_random_name(room)),
    }
}

impl AdmissionTracker<'_> {
    fn take(&mut self, admission: &Admission) -> Result<(), VerificationError> {
        let Admission { signed, person, list } = admission;
        require(signed.verify().is_some(), Lie::Signature)?;
        match ChatOperation::decode(&signed.payload) {
            Ok(ChatOperation::Admit { room, previous, person, list, first_key }) => {
                self.check_inviter(admission, (&room, previous), first_key)?;
                self.add_joiner(person, first_key, list);
            }
            Ok(ChatOperation::CreateTicket { key, opens, .. }) => {
                let Opens::Room { room, previous, first_key, uses } = opens;
                self.check_inviter(admission, (&room, previous), first_key)?;
                let link = Link { maker: *person, first_key, uses, guests: BTreeSet::new() };
                require(self.created_links.insert(key, link).is_none(), Lie::Link)?;
                self.open.insert(key);
            }
            Ok(ChatOperation::RedeemTicket { previous, .. }) => {
                require(self.open.contains(&signed.author), Lie::Link)?;
                require(previous == guest_mark(&self.newest.1, person, *list), Lie::Replayed)?;
                let link = self.created_links.entry(signed.author).or_default();
                link.guests.insert(*person);
                require(link.guests.len() <= usize::from(link.uses), Lie::UsedUp)?;
                let first_key = link.first_key;
                self.add_joiner(*person, first_key, *list);
            }
            _ => return Err(VerificationError::Lie(Lie::Signature)),
        }
        Ok(())
    }

    /// Checks that an admission was signed by a member's device, for this room and rotation. Roles
    /// are not checked, because any member could leak the key anyway.
    fn check_inviter(
        &self,
        by: &Admission,
        named: (&str, Digest),
        first_key: u64,
    ) -> Result<(), VerificationError> {
        require(named == (self.room, self.newest.1), Lie::Replayed)?;
        let may = self.may.get(&by.person).copied();
        require(may.is_some(), Lie::Stranger)?;
        let (own_first_key, oldest_list) = may.unwrap_or_default();
        require(by.list >= oldest_list, Lie::OldList)?;
        require(is_device(self.chains, &by.person, by.list, &by.signed.author), Lie::Device)?;
        require(first_key == FROM_NOW_ON || first_key >= own_first_key, Lie::History)
    }

    fn add_joiner(&mut self, person: PublicKey, first_key: u64, list: u32) {
        let first_key = if first_key == FROM_NOW_ON { self.newest.0 + 1 } else { first_key };
        let oldest_list = self.may.get(&person).map_or(list, |(_, oldest)| list.max(*oldest));
        self.may.insert(person, (first_key, oldest_list));
    }

    /// Checks a roster entry against the admissions. The first roster has no admissions: only its
    /// author signs it, and members can see who that was.
    fn check(&self, entry: &RosterEntry) -> Result<(), VerificationError> {
        let may = if self.newest.0 == 0 { Some((1, 0)) } else { self.may.get(&entry.person).copied() };
        require(may.is_some(), Lie::Uninvited)?;
        require(may.is_none_or(|(first_key, _)| entry.first_key == first_key), Lie::History)?;
        require(may.is_none_or(|(_, oldest_list)| entry.list >= oldest_list), Lie::OldList)?;
        require(listed(self.chains, &entry.person, entry.list) == Some(&entry.keys), Lie::Keys)
    }
}
