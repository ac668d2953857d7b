//! The replicas' state for an encrypted room, and the rules for when its key becomes outdated.
//! Replicas cannot read the messages or the room keys.

use super::{DAY_US, LoadedRoom, Outcome};
use crate::formats::{
    Admission, EncryptedMessage, InvitationState, MAX_READERS, Refusal, Roster, RosterEntry, Rules,
    SealRefusal, is_direct, is_random_name,
};
use crate::injected_bugs;
use crate::keys::{self, sealing as rows};
use crate::state::{Records, Writer, record};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, Digest, PublicKey};

/// A room key is due for replacement at this age.
const KEY_LIFE_US: u64 = 7 * DAY_US;
/// G50: the number of replaced room keys that stay usable.
const EARLIER_KEYS_MAX: usize = 16;
/// The maximum number of encrypted private rooms per user. It is bounded because revoking a device
/// updates all of them.
const MAX_CLOSED_ROOMS: usize = 256;
/// The maximum number of encrypted direct message rooms per user. They have a separate limit,
/// because other users can open them and they cannot be left.
const MAX_DIRECT_ROOMS: usize = 2000;
/// The maximum number of admissions between two rotations. All of them must fit into one response.
pub(super) const MAX_ADMISSIONS: u32 = 500;

/// The current status of an encrypted room. Every post reads this record, so the large roster is
/// stored separately.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Head {
    /// The number of the newest rotation. The next two fields are its ID and its time.
    pub(crate) number: u64,
    pub(crate) id: Digest,
    pub(crate) time: WallTime,
    /// True if, since the newest rotation, a user has joined or left or a device has been revoked.
    pub(crate) has_changed: bool,
    /// The number of admissions since the newest rotation.
    pub(crate) admissions: u32,
    /// The number of devices and recovery codes on the newest roster, plus those of users admitted
    /// since.
    pub(crate) keys: u64,
    /// The index of the notice that marks where the room became encrypted.
    pub(crate) since: u64,
    /// The total number of key requests so far. The next field counts key shares in the same way.
    pub(crate) requests: u64,
    pub(crate) shares: u64,
}

impl Head {
    pub(crate) const fn until(&self) -> WallTime {
        WallTime(self.time.0.saturating_add(KEY_LIFE_US))
    }

    /// G49: returns true if the room key must be rotated before the next message. Adding a device
    /// or creating a link does not make the key outdated.
    pub(crate) fn is_outdated(&self, rules: Rules, now: WallTime) -> bool {
        self.has_changed || (self.until() <= now && !rules.accepts_old_keys())
    }
}

/// The roster and encryption keys that the next rotation must refer to.
pub(crate) struct NextRotation {
    pub(crate) roster: Roster,
    /// The encryption key of each device and recovery code, in roster order. All zeros for those
    /// that get no wrapped key.
    pub(crate) readers: Vec<[u8; 32]>,
}

impl Records<'_> {
    /// Returns the room's encryption status, or `None` if the room is not encrypted.
    pub(crate) fn head(&self, room: &str) -> Outcome<Option<Head>> {
        self.load(&rows::head(room))
    }

    pub(crate) fn sealed_head(&self, room: &str) -> Outcome<Head> {
        self.head(room)?.ok_or(Refusal::Seal(SealRefusal::NotSealed))
    }

    /// Returns the IDs of the replaced or outdated keys that are still usable, newest first.
    fn earlier_keys(&self, room: &str) -> Outcome<Vec<Digest>> {
        Ok(self.load(&rows::earlier_keys(room))?.unwrap_or_default())
    }

    /// Returns the roster of the room's newest rotation.
    pub(crate) fn roster(&self, room: &str) -> Outcome<Roster> {
        Ok(self.load(&rows::roster(room))?.unwrap_or_default())
    }

    /// Returns the number of the oldest room key that a member is allowed to have.
    pub(crate) fn first_key(&self, room: &str, person: &PublicKey) -> Outcome<u64> {
        self.load(&rows::roster_entry(person, room))?.ok_or_else(|| Refusal::NotAMember(room.into()))
    }

    pub(crate) fn sealed_rooms(&self, person: &PublicKey) -> Outcome<Vec<String>> {
        let prefix = rows::roster_entry(person, "");
        let name = |key: &[u8]| String::from_utf8(key[prefix.len()..].to_vec());
        let found = self.0.prefix(&prefix, MAX_CLOSED_ROOMS + MAX_DIRECT_ROOMS);
        found.iter().map(|(key, _)| name(key).map_err(|_| Refusal::StateDamaged)).collect()
    }

    /// Returns the admissions since the room's newest rotation, in order.
    pub(crate) fn admissions(&self, room: &str) -> Outcome<Vec<Admission>> {
        let found = self.0.prefix(&rows::all_admissions(room), MAX_ADMISSIONS as usize);
        found.iter().map(|(_, value)| record(value)).collect()
    }

    /// Returns the links that clients regard as valid: those on the newest roster, and those
    /// created since. Expiry is judged at the time of the newest rotation. Judging it at the
    /// current time would make the roster query and the following rotation disagree in an idle
    /// chat, whose stored time is stale.
    pub(super) fn open_links(&self, room: &str, head: &Head) -> Outcome<Vec<PublicKey>> {
        let known = self.roster(room)?.links;
        let mut links = Vec::new();
        for (key, invitation) in self.invitations(room)? {
            let is_known = known.contains(&key) || self.load(&rows::link(room, &key))? == Some(head.number);
            if is_known && invitation.state(head.time) == InvitationState::Open {
                links.push(key);
            }
        }
        Ok(links)
    }

    /// G47: computes the roster for the next rotation. Members who add devices can push a room
    /// beyond 800 keys. To keep the room usable, the devices beyond that limit get no wrapped key
    /// and must request it.
    pub(crate) fn next_roster(&self, room: &str, head: Option<&Head>) -> Outcome<NextRotation> {
        let found = self.0.prefix(&keys::after_member(room, None), MAX_READERS + 1);
        if found.len() > MAX_READERS {
            return Err(TOO_MANY_KEYS);
        }
        // G46: clients expect a room with a random ID as its name to start with one member, and
        // would treat a second as an attack.
        if head.is_none() && is_random_name(room) && found.len() > 1 {
            return Err(Refusal::TooMany("members to seal a room of this name: open a new room"));
        }
        let mut entries = Vec::new();
        let mut readers = Vec::new();
        for (row, _) in found {
            let person = keys::member_key(room, &row).ok_or(Refusal::StateDamaged)?;
            let listing = self.devices_of(&person)?;
            let first_key = if head.is_some() { self.first_key(room, &person)? } else { 1 };
            readers.extend(listing.keys.iter().map(|listed| listed.encryption_key));
            let name = self.name_of(&person)?;
            let keys = listing.keys.iter().map(|key| key.key).collect();
            entries.push(RosterEntry { person, name, first_key, list: listing.number, keys });
        }
        readers
            .iter_mut()
            .filter(|reader| **reader != [0; 32])
            .skip(MAX_READERS)
            .for_each(|late| *late = [0; 32]);
        let links = head.map(|head| self.open_links(room, head)).transpose()?.unwrap_or_default();
        Ok(NextRotation { roster: Roster { seats: entries, links }, readers })
    }
}

pub(super) const TOO_MANY_KEYS: Refusal =
    Refusal::TooMany("devices for a sealed room, which has 800 at most: open another room");

/// G50: fails if the room is encrypted. Guards operations that would reveal plain text to replicas,
/// or add a member without a signed admission.
pub(super) fn check_not_sealed(room: &LoadedRoom, state: Records<'_>) -> Outcome<()> {
    let is_sealed = state.head(&room.name)?.is_some() && !injected_bugs::is_on("nothing-plain");
    if is_sealed { Err(Refusal::Seal(SealRefusal::TextNotSealed)) } else { Ok(()) }
}

/// G50: checks that content for an encrypted room is encrypted under a usable key.
pub(super) fn check_content(
    context: &Context,
    rules: Rules,
    room: &LoadedRoom,
    content: &[u8],
    state: Records<'_>,
) -> Outcome<()> {
    let Some(head) = state.head(&room.name)? else { return Ok(()) };
    let line = EncryptedMessage::read(content).ok_or(Refusal::Seal(SealRefusal::TextNotSealed))?;
    let is_newest = line.rotation == head.id || injected_bugs::is_on("newest-key");
    let is_usable = (is_newest && !head.is_outdated(rules, context.time))
        || (rules.accepts_old_keys() && state.earlier_keys(&room.name)?.contains(&line.rotation));
    if is_usable { Ok(()) } else { Err(Refusal::Seal(SealRefusal::KeyOutdated)) }
}

/// G50: keeps the newest key usable for the messages that are already encrypted with it, when it
/// is replaced or somebody joins. An outdated key is either listed already, or must not be used.
pub(super) fn keep_key_usable(room: &str, replaced: &Head, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if replaced.has_changed || !state.read().rules()?.accepts_old_keys() {
        return Ok(());
    }
    let mut earlier = state.read().earlier_keys(room)?;
    earlier.insert(0, replaced.id);
    earlier.truncate(EARLIER_KEYS_MAX);
    state.save(&rows::earlier_keys(room), &earlier);
    Ok(())
}

/// G49, G50: ends the use of all existing keys, because somebody who has lost access knows them.
fn end_keys(room: &str, head: Head, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if state.read().rules()?.accepts_old_keys() && !injected_bugs::is_on("earlier-keys") {
        state.0.delete(&rows::earlier_keys(room));
    }
    state.save(&rows::head(room), &Head { has_changed: true, ..head });
    Ok(())
}

/// G54: records the oldest room key that a new member may have, and enforces the per-user limit of
/// encrypted rooms. Direct messages that other users start can fill only half of that limit.
pub(super) fn add_roster_entry(
    room: &str,
    person: &PublicKey,
    is_by_another: bool,
    first_key: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let (most, too_many) = match (is_direct(room), is_by_another) {
        (false, _) => (MAX_CLOSED_ROOMS, "sealed rooms for one person, who has 256 at most: leave one first"),
        (true, false) => (MAX_DIRECT_ROOMS, "direct rooms for one person, who has 2,000 at most"),
        (true, true) => (MAX_DIRECT_ROOMS / 2, "direct rooms for this person: ask them to write first"),
    };
    let rooms = state.read().sealed_rooms(person)?;
    if rooms.iter().filter(|other| is_direct(other) == is_direct(room)).count() >= most {
        return Err(Refusal::TooMany(too_many));
    }
    state.save(&rows::roster_entry(person, room), &first_key);
    Ok(())
}

/// G49: marks the room key as outdated after a member left, or was removed or banned.
pub(super) fn on_member_left(room: &str, person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let Some(head) = state.read().head(room)? else { return Ok(()) };
    state.0.delete(&rows::roster_entry(person, room));
    forget_requests(room, person, &[], state);
    if !injected_bugs::is_on("went") {
        end_keys(room, head, state)?;
    }
    Ok(())
}

/// G49: marks the keys of all of a user's encrypted rooms as outdated after one of the user's
/// devices or recovery codes was revoked.
pub(super) fn on_device_revoked(person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let listed: Vec<_> = state.read().devices_of(person)?.keys.iter().map(|listed| listed.key).collect();
    for room in state.read().sealed_rooms(person)? {
        let head = state.read().sealed_head(&room)?;
        forget_requests(&room, person, &listed, state);
        if !injected_bugs::is_on("struck-off") {
            end_keys(&room, head, state)?;
        }
    }
    Ok(())
}

fn forget_requests(room: &str, person: &PublicKey, but_of: &[PublicKey], state: &mut Writer<'_, '_>) {
    for (row, _) in state.0.prefix(&rows::requests_of(room, person), MAX_READERS) {
        if !but_of.iter().any(|device| row.ends_with(&device.0)) {
            state.0.delete(&row);
        }
    }
}
