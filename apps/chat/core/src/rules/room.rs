//! Loads and updates the room that an operation or query refers to.

use super::{Outcome, polls, sealing};
use crate::formats::{Change, Content, Refusal, Role, composed};
use crate::keys::{self, NameKind};
use crate::state::{EntryContent, Member, Message, Records, Room, RoomEntry, Staff, Writer};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// An in-memory copy of a room's records. [`LoadedRoom::save`] writes changes back, as do the
/// methods that add members and entries.
pub(crate) struct LoadedRoom {
    /// The room's name as stored in the state, which may differ from the name as typed.
    pub(crate) name: String,
    pub(crate) record: Room,
    pub(crate) staff: Staff,
}

impl Records<'_> {
    /// Loads a room by name, accepting any Unicode normalisation of the name.
    pub(crate) fn load_room(&self, typed: &str) -> Outcome<LoadedRoom> {
        let name =
            self.stored_name(NameKind::Room, typed)?.ok_or_else(|| Refusal::NoSuchRoom(typed.into()))?;
        let record = self.room(&name)?;
        let staff = self.staff(&name, &record)?;
        Ok(LoadedRoom { name, record, staff })
    }

    /// Resolves a typed name to its stored spelling. Tries the exact text, then its NFC form, and
    /// then the aliases of names that were registered before normalisation existed.
    pub(crate) fn stored_name(&self, named: NameKind, typed: &str) -> Outcome<Option<String>> {
        if self.get(&named.key(typed)).is_some() {
            return Ok(Some(typed.into()));
        }
        let composed = composed(typed);
        if composed != typed && self.0.get(&named.key(&composed)).is_some() {
            return Ok(Some(composed));
        }
        self.load(&named.alias(&composed))
    }
}

impl LoadedRoom {
    pub(crate) fn is_direct(&self) -> bool {
        self.staff.direct.is_some()
    }

    pub(super) fn save(&self, state: &mut Writer<'_, '_>) {
        state.save_room(&self.name, &self.record);
    }

    /// Saves the room together with its owners and moderators. The first owner is also copied to
    /// the `owner` field, which the `Room` query returns.
    pub(super) fn save_staff(&mut self, state: &mut Writer<'_, '_>) {
        self.record.owner = self.staff.owners.first().copied().unwrap_or(self.record.owner);
        state.save(&keys::staff(&self.name), &self.staff);
        self.save(state);
    }

    /// Adds a user to the room. The user must not already be a member.
    pub(super) fn admit_member(&mut self, context: &Context, person: &PublicKey, state: &mut Writer<'_, '_>) {
        state.add_member(&self.name, &mut self.record, person, &Member { since: context.time });
        state.0.put(&keys::room_of(person, &self.name), &[]);
    }

    /// Removes a member from the room. The member loses their role, unless they are the last owner.
    /// G87: they keep the right to return to a public room.
    pub(super) fn remove_member(&mut self, person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
        state.drop_member(&self.name, &mut self.record, person);
        state.0.delete(&keys::room_of(person, &self.name));
        if self.is_guarded(state.read())? {
            state.save(&keys::may_return(&self.name, person), &true);
        }
        if self.staff.role(person) != Role::Member && self.staff.owners != [*person] {
            self.staff.set(person, Role::Member);
            self.save_staff(state);
        }
        sealing::on_member_left(&self.name, person, state)
    }

    /// Appends an entry by the operation's author, and returns its index.
    pub(super) fn append(
        &mut self,
        context: &Context,
        notify: Vec<PublicKey>,
        content: Vec<u8>,
        state: &mut Writer<'_, '_>,
    ) -> Outcome<u64> {
        let index = self.record.next_index;
        // The index cannot really reach 2^64, so an overflow means that the state is corrupt.
        self.record.next_index = index.checked_add(1).ok_or(Refusal::StateDamaged)?;
        let Context { time, sequence, position, author, .. } = *context;
        let text = String::new();
        let message = Message { author, sequence, position, time, text, edited: false, deleted: false };
        let entry = RoomEntry { message, body: EntryContent { notify, content } };
        state.0.put(&keys::message(&self.name, index), &entry.encode());
        self.save(state);
        Ok(index)
    }

    /// Appends a system notice that the author changed `person`'s membership, role or restrictions.
    pub(super) fn note(
        &mut self,
        context: &Context,
        person: PublicKey,
        change: Change,
        until: WallTime,
        state: &mut Writer<'_, '_>,
    ) -> Outcome<()> {
        let name = state.read().name_of(&person)?;
        let content = Content::Changed { person, name, change, until }.encode();
        let is_departure = Content::departure(&content).is_some();
        let index = self.append(context, Vec::new(), content, state)?;
        if is_departure { polls::on_departure(context, &self.name, index, &person, state) } else { Ok(()) }
    }
}
