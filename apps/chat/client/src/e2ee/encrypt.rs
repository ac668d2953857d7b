//! Chooses or rotates a room's key, and encrypts with it.

use super::device::Device;
use super::maintenance::WEEK_US;
use super::rotations::{stale_response, status_query, verification_failed};
use crate::error::Error;
use crate::session::{ChatSession, DualInstant, Sent, unexpected_response};
use crate::store::{RoomRecord, is_direct};
use outvote_chat_core::sealed::{
    EncryptionStatus, FileKey, KeyHistory, Lie, MAX_SEALED_FILE_BYTES, RoomKey, Roster, TITLE_WITHIN,
    TitleEntry, VerificationError, is_random_name,
};
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::{
    Access, Attachment, ChatAnswer, ChatOperation, ChatQuestion, ReadMark, Refusal, Role, Title, is_name,
    sealed,
};
use outvote_sdk::Digest;
use outvote_sdk::protocol::{Blob, BoundedVec, Sequence, WallTime};
use outvote_util::clock::now_us;

/// How many key rotations are tried for one operation before backing off.
const ROTATION_ATTEMPTS: usize = 4;

/// A recent view of an encrypted room's key state, signed by `f + 1` replicas.
pub struct KeyState {
    /// The replicas' report on the room's encryption.
    pub seal: EncryptionStatus,
    /// The key rotations that this device has verified.
    pub checked: KeyHistory,
    /// The room key to encrypt with, or `None` if the key must be rotated first.
    pub(super) key: Option<RoomKey>,
    /// The room key if nothing but its age speaks against it. Without a quorum it cannot be
    /// rotated.
    pub(super) key_of_any_age: Option<RoomKey>,
    pub(super) queried_at: DualInstant,
    pub(crate) sequence: Sequence,
}

impl Device {
    /// K4: fetches and verifies a room's current key state. Returns `None` if the room is not
    /// encrypted.
    pub async fn key_state(&self, room: &str) -> Result<Option<KeyState>, Error> {
        let queried_at = self.reader.early.queried_at(&status_query(&[room]));
        let (mut statuses, sequence) = self.encryption_statuses(&[room]).await?;
        let Some(seal) = statuses.pop() else { return Ok(None) };
        let checked = self.catch_up(&seal).await?;
        // The replicas' `until_us` can end a key's life early, but it cannot prolong it.
        let seen_us = self.keyring.room(room, |data| data.first_seen_us(&seal.id));
        let is_old = seen_us.is_some_and(|seen_us| now_us().abs_diff(seen_us) >= WEEK_US);
        let key = match checked
            .key_status(&seal, WallTime(now_us()), &self.chains())
            .map_err(verification_failed)?
        {
            sealed::KeyStatus::Write(id) if !is_old => self.keyring.room(room, |data| data.key(&id)),
            sealed::KeyStatus::Write(_) | sealed::KeyStatus::Rotate => None,
            sealed::KeyStatus::More => return Err(stale_response()),
        };
        // H40: a key that a removed member has is never used, and `rotate` explains why.
        let is_private = !self.keyring.may_have_exposed_key(room)
            && self.keyring.check_removals(room, &checked, None).is_ok();
        let key = key.filter(|_| is_private);
        let key_of_any_age = match checked.key_status(&seal, WallTime(0), &self.chains()) {
            Ok(sealed::KeyStatus::Write(id)) if is_private => self.keyring.room(room, |data| data.key(&id)),
            _ => None,
        };
        Ok(Some(KeyState { seal, checked, key, key_of_any_age, queried_at, sequence }))
    }

    /// Like `key_state`, but for writing. It creates the first key of a room that must be encrypted
    /// from the start, and fails if the room is not safe to write to.
    pub(crate) async fn key_state_for_writing(
        &self,
        session: &ChatSession,
        room: &str,
    ) -> Result<Option<KeyState>, Error> {
        if let Some(state) = self.confirmed_key_state(room).await? {
            return if self.has_false_name(room) {
                Err(verification_failed(VerificationError::Lie(Lie::Name)))
            } else {
                Ok(Some(state))
            };
        }
        if self.keyring.room(room, |data| data.since.is_some()) {
            // Usually the user was removed from the room, and this query returns that error.
            self.reader.query(&ChatQuestion::Room { room: room.into() }).await?;
            let is_lost = self.keyring.room(room, RoomRecord::may_be_lost)
                && self.reader.clusters.len() > 1
                && self.keyring.pins().room(room).is_none();
            if !is_lost {
                return Err(stale_response());
            }
            // H40: only the ID of a direct message room proves who may get a new first key.
            if !is_direct(room) {
                return Err(Error::refused(
                    "nothing was sent, because the chat continues from a state in which this room was not \
                     encrypted yet. An owner of the room must turn on encryption again",
                ));
            }
        }
        if self.must_start_encrypted(room).await? {
            let state = self.rotate(session, room).await?;
            // The replicas may have followed this device's rotation with a history of their own.
            self.check_member_list(room).await.map(|()| Some(state))
        } else {
            Ok(None)
        }
    }

    /// Returns true if messages to this room must be encrypted.
    pub async fn requires_encryption(&self, room: &str) -> Result<bool, Error> {
        Ok(!self.encryption_statuses(&[room]).await?.0.is_empty() || self.must_start_encrypted(room).await?)
    }

    async fn must_start_encrypted(&self, room: &str) -> Result<bool, Error> {
        let (ChatAnswer::Room { room: view }, _) =
            self.reader.query(&ChatQuestion::Room { room: room.into() }).await?
        else {
            return Err(unexpected_response());
        };
        let is_private = is_direct(room) || is_random_name(room) && view.access != Access::Public;
        Ok(self.keyring.is_encrypted(room) || is_private)
    }

    /// Rotates the room key, and returns a `KeyState` at that rotation or a later one. K5: the key
    /// is stored and used only after the rotation is committed.
    pub(crate) async fn rotate(&self, session: &ChatSession, room: &str) -> Result<KeyState, Error> {
        self.refresh_device_key(session).await?;
        let plan = self.plan(room, &self.checked(room)).await?.0;
        let key = RoomKey::generate();
        self.keyring.check_recipients(room, &self.checked(room), &plan)?;
        let (id, operation) = plan.rotate(&self.keys, &key).ok_or_else(unexpected_response)?;
        self.keyring.update(|data| data.room(room).record_submitted(&id))?;
        session.submit(None, &operation).await?;
        self.keyring.update(|data| {
            let record = data.room(room);
            record.store_key(&id, &key);
            record.has_inherited_key = false;
        })?;
        let mut state = self.key_state(room).await?.ok_or_else(stale_response)?;
        // Use the new key directly, because a local clock that is a week ahead would consider every
        // key expired.
        if state.seal.id == id && !state.seal.is_outdated {
            state.key = Some(key);
        }
        Ok(state)
    }

    /// Turns on encryption for a room by creating its first key, unless another member does so
    /// first.
    pub async fn enable_encryption(&self, session: &ChatSession, room: &str) -> Result<KeyState, Error> {
        loop {
            match self.rotate(session, room).await {
                Err(error) if error.has_code("roster-changed") || error.is_pending() => {}
                done => return done,
            }
            if let Some(state) = self.key_state(room).await? {
                return Ok(state);
            }
        }
    }

    /// Returns an encrypted room's current roster, verified against the members' own signatures.
    pub async fn current_roster(&self, room: &str) -> Result<Option<Roster>, Error> {
        let Some(state) = self.key_state(room).await? else { return Ok(None) };
        Ok(Some(self.plan(room, &state.checked).await?.0.roster().clone()))
    }

    /// Returns a fresh `KeyState` whose key can be used immediately. It rotates the key if
    /// necessary, and posts the title after this user's own rotation.
    pub(crate) async fn make_usable(
        &self,
        session: &ChatSession,
        mut state: KeyState,
    ) -> Result<KeyState, Error> {
        let room = state.seal.room.clone();
        let me = self.person().await?;
        for _ in 0..=ROTATION_ATTEMPTS {
            let title = self
                .keyring
                .room(&room, |data| data.title().filter(|_| data.progress.titled < state.seal.number));
            if state.key.is_none() {
                state = self.rotate(session, &room).await?;
            } else if !state.queried_at.is_fresh() {
                state = self.key_state(&room).await?.ok_or_else(unexpected_response)?;
            } else if let Some(title) =
                title.filter(|_| state.checked.key(state.seal.number).is_some_and(|key| key.person == me))
            {
                self.post_title(session, &state, &title, false).await?;
            } else {
                return Ok(state);
            }
        }
        Err(Error::pending("the replicas respond too slowly to confirm the room's encryption key. Try again"))
    }

    /// Returns a ready `KeyState` for a room that is encrypted or must become so.
    pub(crate) async fn prepare_key(&self, session: &ChatSession, room: &str) -> Result<KeyState, Error> {
        self.make_usable(
            session,
            self.key_state_for_writing(session, room).await?.ok_or_else(unexpected_response)?,
        )
        .await
    }

    /// Encrypts `content` with the key of a `KeyState` that `make_usable` returned.
    pub(crate) fn encrypt(&self, state: &KeyState, content: &[u8]) -> Result<Vec<u8>, Error> {
        let sealed = state.key.as_ref().and_then(|key| key.seal(&state.seal.id, &self.keys, content));
        sealed.ok_or_else(|| Error::invalid_input("the message is too long. Send it in parts"))
    }

    /// Encrypts and sends an entry without mentions, bypassing the queue of unsent operations.
    pub(crate) async fn post_encrypted(
        &self,
        session: &ChatSession,
        state: &KeyState,
        content: &[u8],
    ) -> Result<Sent, Error> {
        let room = state.seal.room.clone();
        let content = Blob::new(self.encrypt(state, content)?).ok_or_else(unexpected_response)?;
        session
            .submit(None, &ChatOperation::PostContent { room, notify: BoundedVec::default(), content })
            .await
    }

    async fn post_title(
        &self,
        session: &ChatSession,
        state: &KeyState,
        title: &TitleEntry,
        is_new: bool,
    ) -> Result<Sent, Error> {
        let sent = self
            .post_encrypted(session, state, &if is_new { title.renaming() } else { title.encode() })
            .await?;
        let ChatAnswer::Posted { index, .. } = sent.answer else { return Err(unexpected_response()) };
        self.keyring.update(|data| {
            let room = data.room(&state.seal.room);
            room.update_title(title, index);
            room.progress.titled = room.progress.titled.max(state.seal.number);
            room.progress.last_title = room.progress.last_title.max((state.seal.number, title.number));
        })?;
        Ok(sent)
    }

    /// Repeats the title if the newest key has only an older one. A guest who made that key knew
    /// only the title in their link, and cannot read the later ones under earlier keys.
    pub(super) async fn correct_title(
        &self,
        session: &ChatSession,
        status: &EncryptionStatus,
    ) -> Result<(), Error> {
        let room = &*status.room;
        let newer_title = |key: u64| {
            self.keyring.room(room, |data| {
                let (rotation, number) = data.progress.last_title;
                data.title().filter(|title| rotation == key && number < title.number)
            })
        };
        let Some(title) = newer_title(status.number) else { return Ok(()) };
        let repeat = async {
            let mut state = self.key_state_for_writing(session, room).await?.ok_or_else(stale_response)?;
            let start = state.checked.key(state.seal.number).map_or(0, |key| key.index);
            // Devices search only the entries after a rotation, and others may arrive meanwhile.
            if self.reader.summary(room).await?.next_index > start + u64::from(TITLE_WITHIN / 2) {
                state.key = None;
            }
            let state = self.make_usable(session, state).await?;
            if newer_title(state.seal.number).is_some() {
                self.post_title(session, &state, &title, false).await?;
            }
            Ok::<(), Error>(())
        };
        match repeat.await {
            // A muted member leaves this to the others.
            Err(error) if error.is_rejection() => {
                self.keyring.update(|data| data.room(room).progress.last_title.1 = title.number)
            }
            done => done,
        }
    }

    /// Creates a room, turns on encryption and posts the title. Each step is idempotent.
    pub(crate) async fn create_room(
        &self,
        session: &ChatSession,
        operation: &ChatOperation,
        room: &str,
    ) -> Result<Sent, Error> {
        match session.submit(None, operation).await {
            Err(error) if error.has_code("room-exists") => {}
            Err(error) if error.is_rejection() => {
                return self.keyring.forget_name(room).and(Err(error));
            }
            sent => drop(sent?),
        }
        let sequence = self.prepare_key(session, room).await?.sequence;
        Ok(Sent {
            answer: ChatAnswer::RoomCreated { room: room.into() },
            sequence,
            payload: operation.encode(),
        })
    }

    /// Applies the replicas' checks for renaming on the client, because replicas cannot read an
    /// encrypted title.
    async fn check_renaming(&self, room: &str, shown: &Title) -> Result<(), Error> {
        if !shown.title.is_empty() && !is_name(&shown.title) {
            return Err(Error::from_refusal(&Refusal::BadName(shown.title.clone())));
        }
        let mark = ReadMark { room: room.into(), next: u64::MAX };
        match self.reader.query(&ChatQuestion::Summary { mark }).await?.0 {
            ChatAnswer::Summary { summary } if summary.direct.is_some() => {
                Err(Error::from_refusal(&Refusal::RoomIsDirect))
            }
            ChatAnswer::Summary { summary } if summary.role >= Some(Role::Moderator) => Ok(()),
            _ => Err(Error::rejected(
                "not-allowed",
                &format!("only an owner or a moderator of {room:?} may rename it"),
            )),
        }
    }

    /// Posts a new title directly after a key rotation, because that is where devices search for
    /// it.
    pub(crate) async fn rename_room(
        &self,
        session: &ChatSession,
        state: KeyState,
        title: Title,
    ) -> Result<Sent, Error> {
        let room = state.seal.room;
        self.check_renaming(&room, &title).await?;
        let number =
            self.keyring.room(&room, |data| data.title()).map_or(1, |old| old.number.saturating_add(1));
        let state = self.rotate(session, &room).await?;
        if state.key.is_none() || !state.queried_at.is_fresh() {
            return Err(Error::pending(
                "the room's encryption key changed while the room was being renamed. Try again",
            ));
        }
        let sent = self.post_title(session, &state, &TitleEntry { number, title }, true).await?;
        Ok(Sent { answer: ChatAnswer::RoomRenamed { room }, ..sent })
    }
}

/// Encrypts a file for an encrypted room, and sets the attachment's digest to that of the
/// ciphertext.
pub(crate) fn encrypt_file(key: &FileKey, about: &mut Attachment, bytes: &[u8]) -> Result<Vec<u8>, Error> {
    let stored = key.seal(bytes).ok_or_else(|| {
        let name = escape_name(&about.name);
        Error::invalid_input(format!(
            "{name} is too large for an encrypted room, where the limit is {MAX_SEALED_FILE_BYTES} bytes"
        ))
    })?;
    about.file = Digest::of(&stored);
    Ok(stored)
}
