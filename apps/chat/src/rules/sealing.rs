//! What replicas keep of a sealed room, and when its key is outdated. They read no line and no key.

use super::{DAY_US, LoadedRoom, Outcome};
use crate::invitation_state::InvitationState;
use crate::keys::{self, sealing as rows};
use crate::names::is_direct;
use crate::planted;
use crate::refusal::Refusal;
use crate::sealed::{Admission, MAX_READERS, Roster, SealRefusal, Sealed, Seat, is_drawn_name};
use crate::store::{Records, Writer, record};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_ledger::Context;
use outvote_types::{Digest, PublicKey, WallTime};

/// A key is outdated after so long.
const KEY_LIFE_US: u64 = 7 * DAY_US;
/// Sealed closed rooms of one person at most: striking a device off visits them all.
const MAX_CLOSED_ROOMS: usize = 256;
/// The same for direct rooms. They count apart, since nobody can leave one that another has opened.
const MAX_DIRECT_ROOMS: usize = 2000;
/// Admissions between two rotations at most: they have to fit into one answer.
pub(super) const MAX_ADMISSIONS: u32 = 500;

/// How a sealed room stands. Every line reads this, so the roster has a row of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Head {
    /// The number, the id and the time of the newest rotation.
    pub(crate) number: u64,
    pub(crate) id: Digest,
    pub(crate) time: WallTime,
    /// Whether a person came or went since then, or a device was struck off.
    pub(crate) has_changed: bool,
    /// How many admissions there were since then.
    pub(crate) admissions: u32,
    /// The keys of its roster, and of all who came since.
    pub(crate) keys: u64,
    /// The index of the note that the room is sealed.
    pub(crate) since: u64,
    /// How many requests and shares there ever were.
    pub(crate) requests: u64,
    pub(crate) shares: u64,
}

impl Head {
    pub(crate) const fn until(&self) -> WallTime {
        WallTime(self.time.0.saturating_add(KEY_LIFE_US))
    }

    /// G49: a further device of a member outdates nothing, and neither does a new link.
    pub(crate) fn is_outdated(&self, now: WallTime) -> bool {
        self.has_changed || (self.until() <= now && !planted::is_on("seven-days"))
    }
}

/// The roster that the next rotation has to name.
pub(crate) struct Next {
    pub(crate) roster: Roster,
    /// The encryption key of each key of each seat; zeros where nothing is wrapped.
    pub(crate) readers: Vec<[u8; 32]>,
}

impl Records<'_> {
    /// `None` for a room that is not sealed.
    pub(crate) fn head(&self, room: &str) -> Outcome<Option<Head>> {
        self.load(&rows::head(room))
    }

    pub(crate) fn sealed_head(&self, room: &str) -> Outcome<Head> {
        self.head(room)?.ok_or(Refusal::Seal(SealRefusal::NotSealed))
    }

    /// That of the newest rotation.
    pub(crate) fn roster(&self, room: &str) -> Outcome<Roster> {
        Ok(self.load(&rows::roster(room))?.unwrap_or_default())
    }

    /// The oldest key that a member of a sealed room may have.
    pub(crate) fn first_key(&self, room: &str, person: &PublicKey) -> Outcome<u64> {
        self.load(&rows::seat(person, room))?.ok_or_else(|| Refusal::NotAMember(room.into()))
    }

    pub(crate) fn sealed_rooms(&self, person: &PublicKey) -> Outcome<Vec<String>> {
        let prefix = rows::seat(person, "");
        let name = |key: &[u8]| String::from_utf8(key[prefix.len()..].to_vec());
        let found = self.0.prefix(&prefix, MAX_CLOSED_ROOMS + MAX_DIRECT_ROOMS);
        found.iter().map(|(key, _)| name(key).map_err(|_| Refusal::StateDamaged)).collect()
    }

    /// Those since the newest rotation, in order.
    pub(crate) fn admissions(&self, room: &str) -> Outcome<Vec<Admission>> {
        let found = self.0.prefix(&rows::all_admissions(room), MAX_ADMISSIONS as usize);
        found.iter().map(|(_, value)| record(value)).collect()
    }

    /// The links that clients know as open: on the newest roster, or made since. One that ran out
    /// stays until a rotation is later than its end. By the present time a question and the
    /// rotation that follows it would never agree in a quiet chat.
    pub(super) fn open_links(&self, room: &str, head: &Head) -> Outcome<Vec<PublicKey>> {
        let (known, mut links) = (self.roster(room)?.links, Vec::new());
        for (key, invitation) in self.invitations(room)? {
            let is_known = known.contains(&key) || self.load(&rows::link(room, &key))? == Some(head.number);
            if is_known && invitation.state(head.time) == InvitationState::Open {
                links.push(key);
            }
        }
        Ok(links)
    }

    /// G47: members who list more devices can take a room beyond 800 keys. Those behind the 800th
    /// ask for the key then, so that the room goes on.
    pub(crate) fn next_roster(&self, room: &str, head: Option<&Head>) -> Outcome<Next> {
        let found = self.0.prefix(&keys::behind_member(room, None), MAX_READERS + 1);
        if found.len() > MAX_READERS {
            return Err(TOO_MANY_KEYS);
        }
        // G46: clients would take a second founder of such a room for a lie.
        if head.is_none() && is_drawn_name(room) && found.len() > 1 {
            return Err(Refusal::TooMany("members to seal a room of this name: open a new room"));
        }
        let (mut seats, mut readers) = (Vec::new(), Vec::new());
        for (row, _) in found {
            let person = keys::member_key(room, &row).ok_or(Refusal::StateDamaged)?;
            let listing = self.devices_of(&person)?;
            let first_key = if head.is_some() { self.first_key(room, &person)? } else { 1 };
            readers.extend(listing.keys.iter().map(|listed| listed.encryption_key));
            let (name, keys) = (self.name_of(&person)?, listing.keys.iter().map(|one| one.key).collect());
            seats.push(Seat { person, name, first_key, list: listing.number, keys });
        }
        readers
            .iter_mut()
            .filter(|reader| **reader != [0; 32])
            .skip(MAX_READERS)
            .for_each(|late| *late = [0; 32]);
        let links = head.map(|head| self.open_links(room, head)).transpose()?.unwrap_or_default();
        Ok(Next { roster: Roster { seats, links }, readers })
    }
}

pub(super) const TOO_MANY_KEYS: Refusal =
    Refusal::TooMany("devices for a sealed room, which has 800 at most: open another room");

/// G50: what would show a text to replicas, or let somebody in without a signature.
pub(super) fn check_not_sealed(room: &LoadedRoom, state: Records<'_>) -> Outcome<()> {
    let is_sealed = state.head(&room.name)?.is_some() && !planted::is_on("nothing-plain");
    if is_sealed { Err(Refusal::Seal(SealRefusal::TextNotSealed)) } else { Ok(()) }
}

/// G50: a sealed room takes sealed content alone, under its newest key, unless that is outdated.
pub(super) fn check_content(
    context: &Context,
    room: &LoadedRoom,
    content: &[u8],
    state: Records<'_>,
) -> Outcome<()> {
    let Some(head) = state.head(&room.name)? else { return Ok(()) };
    let line = Sealed::read(content).ok_or(Refusal::Seal(SealRefusal::TextNotSealed))?;
    let is_old = line.rotation != head.id && !planted::is_on("newest-key");
    if is_old || head.is_outdated(context.time) {
        Err(Refusal::Seal(SealRefusal::KeyOutdated))
    } else {
        Ok(())
    }
}

/// G54: notes what a member of a sealed room may read. Others can fill only half of a person's
/// places for direct rooms.
pub(super) fn seat(
    room: &str,
    (person, is_by_another): (&PublicKey, bool),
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
    state.save(&rows::seat(person, room), &first_key);
    Ok(())
}

/// G49: somebody left, or was removed or banned.
pub(super) fn went(room: &str, person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let Some(head) = state.read().head(room)? else { return Ok(()) };
    state.0.delete(&rows::seat(person, room));
    forget_requests(room, person, &[], state);
    if !planted::is_on("went") {
        state.save(&rows::head(room), &Head { has_changed: true, ..head });
    }
    Ok(())
}

/// G49: a key left this person's list.
pub(super) fn struck_off(person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let listed: Vec<_> = state.read().devices_of(person)?.keys.iter().map(|listed| listed.key).collect();
    for room in state.read().sealed_rooms(person)? {
        let head = state.read().sealed_head(&room)?;
        forget_requests(&room, person, &listed, state);
        if !planted::is_on("struck-off") {
            state.save(&rows::head(&room), &Head { has_changed: true, ..head });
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
