//! K14: passes verified rotations and names to a user's new devices through the notebook, and keeps
//! a new device from writing in a room that nothing confirms.

use super::decrypt::HIDDEN_CONTENT;
use super::device::Device;
use super::encrypt::KeyState;
use super::rotations::{stale_response, verification_failed};
use crate::error::{Error, Remedy};
use crate::session::ChatSession;
use crate::store::is_direct;
use outvote_chat_core::sealed::{
    EncryptedMessage, EncryptionStatus, KeyHistory, Lie, Pin, PinSet, VerificationError,
};
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::{MAX_PAGE, direct_name};
use outvote_util::clock::now_us;
use std::collections::BTreeSet;

/// How long a device that has just been linked waits for the pins of the device that linked it.
const LINK_GRACE_US: u64 = 30_000_000;
/// How many times a room is fetched while the replicas report it as older than its pin.
const ATTEMPTS: usize = 3;

impl Device {
    /// Fails if a new device's history of a room diverges from the room's pin.
    pub(crate) fn check_pin(&self, room: &str, checked: &KeyHistory) -> Result<(), Error> {
        let pin = self.keyring.enforced_pins().and_then(|pins| pins.room(room));
        if pin.is_some_and(|(number, id)| checked.key(number).is_some_and(|key| key.id != id)) {
            return Err(verification_failed(VerificationError::Lie(Lie::Fork)));
        }
        Ok(())
    }

    /// Returns true unless this is a new device that has only the replicas' word for the room.
    /// Fails if the room contradicts a pin.
    async fn is_confirmed(&self, room: &str) -> Result<bool, Error> {
        let Some(pins) = self.keyring.enforced_pins() else { return Ok(true) };
        let me = self.person().await?;
        let checked = self.checked(room);
        self.check_pin(room, &checked)?;
        // The roster may have been verified before the pins arrived.
        if self.keyring.verified_names().contradicts_any(&checked.roster().seats) {
            return Err(verification_failed(VerificationError::Lie(Lie::Name)));
        }
        let accepted = self.keyring.room(room, |data| data.accepted.or(data.is_own.then_some(0)));
        if let Some((number, _)) = pins.room(room) {
            return Ok(checked.number().max(accepted.unwrap_or(0)) >= number);
        }
        // The ID of a direct message room proves who is in it. Starting one is a first contact, as
        // on any device, unless the replicas hide the notebook and its names.
        let is_started = is_direct(room) && checked.number() == 0;
        let is_known = |person| direct_name(&me, person) == room || is_started && *person == me;
        Ok(accepted.is_some() || room == direct_name(&me, &me) || pins.names().any(|(key, _)| is_known(key)))
    }

    /// Fails if this device was linked or recovered, and has only the replicas' word for the room's
    /// members. Call this before giving those members access to anything else.
    pub async fn check_member_list(&self, room: &str) -> Result<(), Error> {
        if self.is_confirmed(room).await? {
            Ok(())
        } else {
            self.confirmed_key_state(room).await?.map(drop).ok_or_else(stale_response)
        }
    }

    /// Like [`Device::key_state`], but fails on a new device unless the room is confirmed. A room
    /// is confirmed if it extends the rotation that another device of the user has pinned, if this
    /// device created or joined it, or after [`Device::accept_room`].
    pub(crate) async fn confirmed_key_state(&self, room: &str) -> Result<Option<KeyState>, Error> {
        if !self.keyring.read(|data| data.pins.is_enforced) || self.keyring.is_public(room) {
            return self.key_state(room).await;
        }
        if !self.is_confirmed(room).await? {
            self.fetch_pins().await?;
        }
        let pins = self.keyring.pins();
        for _ in 0..if pins.room(room).is_some() { ATTEMPTS } else { 1 } {
            let Some(state) = self.key_state(room).await? else {
                // Only a new direct message room needs to be confirmed before its first key.
                let is_started = is_direct(room) && !self.keyring.is_encrypted(room);
                if is_started && !self.is_confirmed(room).await? {
                    break;
                }
                return Ok(None);
            };
            if self.is_confirmed(room).await? {
                // Another task may have verified the pinned rotation after this state was fetched.
                let is_current = state.seal.number == self.checked(room).number();
                return if is_current { Ok(Some(state)) } else { Err(stale_response()) };
            }
        }
        let is_just_linked = self.keyring.read(|data| data.pins.linked_us.abs_diff(now_us()) < LINK_GRACE_US);
        if is_just_linked && *pins == PinSet::default() {
            return Err(Error::pending("your other device has not confirmed your rooms yet. Try again"));
        }
        let reason = if pins.room(room).is_some() {
            "the replicas show an older member list than your other device has verified"
        } else {
            "none of your other devices has verified its members, so lying replicas could have invented it"
        };
        let name = if is_direct(room) { "this conversation".into() } else { escape_name(room) };
        Err(Error::refused(format!(
            "this device does not write in {name} yet: {reason}. Open the chat on a device that knows the \
             room, or check the room's members and accept it"
        ))
        .with_remedy(Remedy::AcceptRoom))
    }

    /// Lets a new device write in a room that no other device of the user has confirmed. Fails if
    /// the room contradicts what another device has verified.
    pub async fn accept_room(&self, room: &str) -> Result<(), Error> {
        self.fetch_pins().await?;
        self.key_state(room).await?;
        self.is_confirmed(room).await?;
        let number = self.keyring.pins().room(room).map_or(0, |(number, _)| number);
        self.keyring.update(|data| data.room(room).accepted = Some(number))
    }

    /// Queries the notebook's status, and reads its new pins.
    async fn fetch_pins(&self) -> Result<(), Error> {
        self.read_pins(&self.encryption_statuses(&[&self.notebook().await?]).await?.0).await
    }

    /// Stores the new pins in the notebook, if it is among these rooms.
    pub(crate) async fn read_pins(&self, statuses: &[EncryptionStatus]) -> Result<(), Error> {
        let room = self.notebook().await?;
        let Some(status) = statuses.iter().find(|status| status.room == room) else { return Ok(()) };
        self.catch_up_to_read(status).await?;
        let mut from = self.keyring.read(|data| data.pins.next);
        let mut first_locked = None;
        loop {
            let place = (None, Some(from.wrapping_sub(1)));
            let (mut stored, end, _) = self.reader.stored_entries(&room, place, MAX_PAGE).await?;
            let Some(last) = stored.last().map(|entry| entry.index).filter(|last| *last >= from) else {
                return Ok(());
            };
            from = last.saturating_add(1).max(end.saturating_sub(PinSet::READ_ENTRIES));
            // Only encrypted entries are signed by one of the user's devices.
            stored.retain(|entry| EncryptedMessage::read(&entry.content).is_some());
            let entries = self.decrypt_with_known_keys(&room, stored.clone()).await?;
            // An entry whose key has not arrived yet is read again next time.
            let is_open = |content: &[u8]| {
                EncryptedMessage::read(content).is_some_and(|message| self.secret(&room, &message).is_some())
            };
            let locked = stored
                .iter()
                .zip(&entries)
                .find(|(stored, entry)| entry.content == HIDDEN_CONTENT && !is_open(&stored.content));
            first_locked = first_locked.or(locked.map(|(stored, _)| stored.index));
            self.keyring.cache(|data| {
                entries.iter().for_each(|entry| data.store_pins(&Pin::read(&entry.content), entry.index));
                data.pins.next = first_locked.unwrap_or(from).max(data.pins.next);
            })?;
            if from >= end {
                return Ok(());
            }
        }
    }

    /// Returns what this device has verified about these rooms, as far as the notebook lacks it.
    async fn due_pins(&self, statuses: &[EncryptionStatus]) -> Result<Vec<Pin>, Error> {
        let me = self.person().await?;
        let notebook = self.notebook().await?;
        let known = self.keyring.pins();
        let names = self.keyring.verified_names();
        let (is_new, length) =
            self.keyring.read(|data| (data.pins.is_enforced, data.pins.next.max(data.notebook)));
        // A new device may have names from unconfirmed rooms, so it adds only those of the members
        // of confirmed ones. It never adds the user's own name, because that pin shows that the
        // notes of an earlier device have arrived.
        let mut vouched: BTreeSet<_> = known.names().map(|(person, _)| *person).collect();
        let needs_members =
            is_new && names.iter().any(|(person, _)| *person != me && !vouched.contains(person));
        let mut pins = Vec::new();
        for EncryptionStatus { room, .. } in statuses.iter().filter(|status| status.room != notebook) {
            // Most rooms have not changed, and their rotations need not be decoded.
            let rotations = self.keyring.room(room, |data| data.progress.rotations);
            let is_pinned = known.room(room).is_some_and(|(number, id)| {
                number >= rotations && !known.is_due(&Pin::Room { room: room.clone(), number, id }, length)
            });
            if is_pinned && !needs_members {
                continue;
            }
            let checked = self.checked(room);
            let has_origin = self.keyring.room(room, |data| {
                data.link().is_none() && (!data.is_own || checked.check_founder(&me).is_ok())
            });
            if has_origin && checked.number() > 0 && self.is_confirmed(room).await.unwrap_or(false) {
                let members = checked.roster().seats.iter().map(|entry| entry.person);
                vouched.extend(members.filter(|person| *person != me));
                pins.push(Pin::Room { room: room.clone(), number: checked.number(), id: checked.id() });
            }
        }
        let names = names.iter().filter(|(person, _)| !is_new || vouched.contains(person));
        pins.extend(names.map(|(person, name)| Pin::Name { name: name.into(), person: *person }));
        pins.retain(|pin| known.is_due(pin, length));
        Ok(pins)
    }

    /// Writes the pins that the notebook lacks, if the user has another device or a recovery code.
    /// `statuses` are all of the user's encrypted rooms.
    pub(crate) async fn write_pins(
        &self,
        session: &ChatSession,
        statuses: &[EncryptionStatus],
    ) -> Result<(), Error> {
        if self.lists(&self.person().await?).listed().count() < 2 || self.due_pins(statuses).await?.is_empty()
        {
            return Ok(());
        }
        // Another device may have written them already.
        self.read_pins(statuses).await?;
        for pins in self.due_pins(statuses).await?.chunks(Pin::PER_ENTRY) {
            let index = self.post_to_notebook(session, &Pin::entry(pins)).await?.posted_index()?;
            self.keyring.update(|data| data.store_own_pins(pins, index))?;
        }
        Ok(())
    }
}
