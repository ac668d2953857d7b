//! Converts a queued operation into its form for an encrypted room, and sends it.

use super::Device;
use super::freshness::Moment;
use super::look::{behind, stopped};
use super::send::{Sent, room_of};
use super::unsent::{Attempt, Unsent, Waiting};
use crate::answers::misfit;
use crate::rename;
use crate::speaker::Speaker;
use outvote_chat::sealed::{
    self, Checked, FROM_NOW_ON, Lie, RoomKey, Roster, Seal, Stop, TitleLine, is_drawn_name,
};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Content, MAX_PAGE, Opens, Title};
use outvote_command::failure::Failure;
use outvote_command::identities::UNSENT;
use outvote_command::time_words::now_us;
use outvote_types::{Blob, BoundedVec, Digest, PublicKey, Sequence, WallTime};

/// How many key rotations are tried for one operation before backing off.
const ROTATIONS_TRIED: usize = 4;

/// A recent view of an encrypted room's key state, signed by `f + 1` replicas.
pub(crate) struct Look {
    pub(crate) seal: Seal,
    pub(crate) checked: Checked,
    /// The room key to encrypt with, or `None` if the key must be rotated first.
    key: Option<RoomKey>,
    asked: Moment,
    pub(super) sequence: Sequence,
}

pub(super) fn is_direct(room: &str) -> bool {
    room.strip_prefix('@').and_then(PublicKey::from_hex).is_some()
}

impl Device {
    /// Sends a queued operation in the form that its room currently requires.
    pub(super) async fn carry_out(&self, speaker: &Speaker, waiting: &mut Waiting) -> Result<Sent, Failure> {
        use ChatOperation::{Admit, CreateRoom, CreateTicket, Invite, Post, PostContent, RenameRoom};
        let mut operation = waiting.operation.clone();
        self.resolve(&mut operation, waiting.is_unplaced).await?;
        let attempt = Attempt { after: 0, content: Digest::ZERO };
        let room = room_of(&operation).unwrap_or_default().to_string();
        match operation {
            Post { ref text, .. } => {
                let content = Content::text(text).encode();
                return self
                    .post(speaker, waiting, (&room, BoundedVec::default(), &content), &operation)
                    .await;
            }
            PostContent { ref notify, ref content, .. } => {
                return self.post(speaker, waiting, (&room, notify.clone(), content), &operation).await;
            }
            CreateRoom { .. } if self.keyring.is_sealed(&room) => {
                return self.create(speaker, &operation, &room).await;
            }
            Invite { .. } | Admit { .. } | CreateTicket { .. } | RenameRoom { .. } => {}
            _ => {
                waiting.note(attempt)?;
                return speaker.submit(None, &operation).await;
            }
        }
        let look = match self.look_to_write(speaker, &room).await? {
            Some(look) => Some(self.ready(speaker, look).await?),
            None => None,
        };
        waiting.note(attempt)?;
        match (operation, look) {
            (Invite { member, .. }, Some(look)) => self.admit(speaker, look, member, false).await,
            (Admit { person, .. }, Some(look)) => self.admit(speaker, look, person, true).await,
            (Admit { person: member, .. }, None) => speaker.submit(None, &Invite { room, member }).await,
            (RenameRoom { shown, .. }, Some(look)) => self.rename(speaker, look, shown).await,
            (CreateTicket { key, opens: Opens::Room { first_key, uses, .. }, until, label }, look) => {
                let Some(Look { seal, .. }) = look else {
                    return speaker
                        .submit(None, &CreateTicket { key, opens: Opens::room(room, uses), until, label })
                        .await;
                };
                if !label.is_empty() {
                    self.keyring.update(|kept| kept.labels.insert(key.to_hex(), label))?;
                }
                let first_key = if first_key == FROM_NOW_ON { FROM_NOW_ON } else { seal.first_key };
                let opens = Opens::Room { room, previous: seal.id, first_key, uses };
                speaker
                    .submit(Some(&self.keys), &CreateTicket { key, opens, until, label: String::new() })
                    .await
            }
            (operation, _) => speaker.submit(None, &operation).await,
        }
    }

    /// Resolves a room name that was typed while the replicas were unreachable.
    async fn resolve(&self, operation: &mut ChatOperation, is_unplaced: bool) -> Result<(), Failure> {
        let Some(room) = room_in(operation) else { return Ok(()) };
        // Check encrypted rooms first, because a query would reveal the title, and an unencrypted
        // room may have the same name.
        if is_unplaced && let Some(found) = self.find_room(room).await? {
            *room = found;
            return Ok(());
        }
        if self.keyring.read(|kept| kept.public.contains(room) || kept.rooms.contains_key(room))
            || is_direct(room)
        {
            return Ok(());
        }
        match self.reader.ask(&ChatQuestion::Room { room: room.clone() }).await {
            Err(failure) if failure.is_refusal("no-such-room") => {
                *room = self.sealed_room(room).await?.ok_or(failure)?;
                Ok(())
            }
            Err(failure) if !failure.is_rejection() => Err(failure),
            _ => Ok(()),
        }
    }

    /// K4: fetches and verifies a room's current key state. Returns `None` if the room is not
    /// encrypted.
    pub(crate) async fn look(&self, room: &str) -> Result<Option<Look>, Failure> {
        let asked = Moment::now();
        let (mut seals, sequence) = self.seals(&[room]).await?;
        let Some(seal) = seals.pop() else { return Ok(None) };
        let checked = self.catch_up(&seal).await?;
        let key = match checked.look(&seal, WallTime(now_us()), &self.chains()).map_err(stopped)? {
            sealed::Look::Write(id) => self.keyring.room(room, |kept| kept.key(&id)),
            sealed::Look::Rotate => None,
            sealed::Look::More => return Err(behind()),
        };
        Ok(Some(Look { seal, checked, key, asked, sequence }))
    }

    /// Like `look`, but for writing. It creates the first key of a room that must be encrypted from
    /// the start, and fails if the room is not safe to write to.
    pub(crate) async fn look_to_write(&self, speaker: &Speaker, room: &str) -> Result<Option<Look>, Failure> {
        if let Some(look) = self.look(room).await? {
            return if self.is_misnamed(room) { Err(stopped(Stop::Lie(Lie::Name))) } else { Ok(Some(look)) };
        }
        if self.keyring.room(room, |kept| kept.since.is_some()) {
            // Usually the user was removed from the room, and this query returns that error.
            self.reader.ask(&ChatQuestion::Room { room: room.into() }).await?;
            return Err(behind());
        }
        if self.is_sealed_from_the_start(room).await? {
            self.rotate(speaker, room).await.map(Some)
        } else {
            Ok(None)
        }
    }

    /// Returns true if messages to this room must be encrypted.
    pub(crate) async fn takes_sealed(&self, room: &str) -> Result<bool, Failure> {
        Ok(!self.seals(&[room]).await?.0.is_empty() || self.is_sealed_from_the_start(room).await?)
    }

    async fn is_sealed_from_the_start(&self, room: &str) -> Result<bool, Failure> {
        let (ChatAnswer::Room { room: view }, _) =
            self.reader.ask(&ChatQuestion::Room { room: room.into() }).await?
        else {
            return Err(misfit());
        };
        let is_private = is_direct(room) || is_drawn_name(room) && view.access != Access::Public;
        Ok(self.keyring.is_sealed(room) || is_private && self.can_seal().await?)
    }

    /// Rotates the room key, and returns a `Look` at that rotation or a later one. K5: the key is
    /// stored and used only after the rotation is committed.
    pub(crate) async fn rotate(&self, speaker: &Speaker, room: &str) -> Result<Look, Failure> {
        self.wake(speaker).await?;
        let (plan, key) = (self.plan(room, &self.checked(room)).await?.0, RoomKey::generate());
        let (id, operation) = plan.rotate(&self.keys, &key).ok_or_else(misfit)?;
        speaker.submit(None, &operation).await?;
        self.keyring.update(|kept| kept.room(room).keep_key(&id, &key))?;
        let mut look = self.look(room).await?.ok_or_else(behind)?;
        // Use the new key directly, because a local clock that is a week ahead would consider every
        // key expired.
        if look.seal.id == id && !look.seal.is_outdated {
            look.key = Some(key);
        }
        Ok(look)
    }

    /// Turns on encryption for a room by creating its first key, unless another member does so
    /// first.
    pub(crate) async fn first_rotation(&self, speaker: &Speaker, room: &str) -> Result<Look, Failure> {
        loop {
            match self.rotate(speaker, room).await {
                Err(failure) if failure.is_refusal("roster-changed") || failure.is_pending() => {}
                done => return done,
            }
            if let Some(look) = self.look(room).await? {
                return Ok(look);
            }
        }
    }

    /// Returns an encrypted room's current roster, verified against the members' own signatures.
    pub(crate) async fn roster_now(&self, room: &str) -> Result<Option<Roster>, Failure> {
        let Some(look) = self.look(room).await? else { return Ok(None) };
        Ok(Some(self.plan(room, &look.checked).await?.0.roster().clone()))
    }

    /// Returns a fresh `Look` whose key can be used immediately. It rotates the key if necessary,
    /// and posts the title after this user's own rotation.
    pub(crate) async fn ready(&self, speaker: &Speaker, mut look: Look) -> Result<Look, Failure> {
        let (room, me) = (look.seal.room.clone(), self.person().await?);
        for _ in 0..=ROTATIONS_TRIED {
            let title = self
                .keyring
                .room(&room, |kept| kept.title().filter(|_| kept.progress.titled < look.seal.number));
            if look.key.is_none() {
                look = self.rotate(speaker, &room).await?;
            } else if !look.asked.is_fresh() {
                look = self.look(&room).await?.ok_or_else(misfit)?;
            } else if let Some(title) =
                title.filter(|_| look.checked.key(look.seal.number).is_some_and(|key| key.person == me))
            {
                self.say_title(speaker, &look, (&title, false)).await?;
            } else {
                return Ok(look);
            }
        }
        Err(Failure::pending("the replicas answer too slowly"))
    }

    /// Returns a ready `Look` for a room that is encrypted or must become so.
    pub(crate) async fn look_to_seal(&self, speaker: &Speaker, room: &str) -> Result<Look, Failure> {
        self.ready(speaker, self.look_to_write(speaker, room).await?.ok_or_else(misfit)?).await
    }

    /// Encrypts `content` with the key of a `Look` that `ready` returned.
    pub(crate) fn seal(&self, look: &Look, content: &[u8]) -> Result<Vec<u8>, Failure> {
        let sealed = look.key.as_ref().and_then(|key| key.seal(&look.seal.id, &self.keys, content));
        sealed.ok_or_else(|| Failure::usage("this is too long: send it in parts"))
    }

    /// Encrypts and sends an entry without mentions, bypassing the queue of unsent operations.
    pub(super) async fn say(&self, speaker: &Speaker, look: &Look, content: &[u8]) -> Result<Sent, Failure> {
        let (room, content) =
            (look.seal.room.clone(), Blob::new(self.seal(look, content)?).ok_or_else(misfit)?);
        speaker
            .submit(None, &ChatOperation::PostContent { room, notify: BoundedVec::default(), content })
            .await
    }

    async fn say_title(
        &self,
        speaker: &Speaker,
        look: &Look,
        (title, is_new): (&TitleLine, bool),
    ) -> Result<Sent, Failure> {
        let sent = self.say(speaker, look, &if is_new { title.renaming() } else { title.encode() }).await?;
        let ChatAnswer::Posted { index, .. } = sent.answer else { return Err(misfit()) };
        self.keyring.update(|kept| {
            let room = kept.room(&look.seal.room);
            room.take_title(title, index);
            room.progress.titled = room.progress.titled.max(look.seal.number);
        })?;
        Ok(sent)
    }

    /// K8: encrypts a message for the room's current members and sends it, unless an earlier
    /// attempt was committed.
    async fn post(
        &self,
        speaker: &Speaker,
        waiting: &mut Waiting,
        (room, notify, content): (&str, BoundedVec<PublicKey, { outvote_chat::MAX_NOTIFIED }>, &[u8]),
        plain: &ChatOperation,
    ) -> Result<Sent, Failure> {
        let unsent = Unsent(speaker.file(UNSENT)?);
        if let Some(sent) = self.standing(room, &waiting.attempts, &unsent).await? {
            return Ok(sent);
        }
        let note_end = |failure: &Failure, content: &Digest| {
            if failure.is_rejection() {
                unsent.note_refused(content);
            }
        };
        let number = |sequence| speaker.folder.origin().number_of(sequence).0;
        let Some(look) = self.look_to_write(speaker, room).await? else {
            let (_, sequence) = self.reader.ask(&ChatQuestion::Room { room: room.into() }).await?;
            waiting.note(Attempt { after: number(sequence), content: Digest::of(content) })?;
            return speaker
                .submit(None, plain)
                .await
                .inspect_err(|failure| note_end(failure, &Digest::of(content)));
        };
        let look = self.ready(speaker, look).await?;
        let sealed = self.seal(&look, content)?;
        let digest = Digest::of(&sealed);
        waiting.note(Attempt { after: number(look.sequence), content: digest })?;
        let content = Blob::new(sealed).ok_or_else(misfit)?;
        let operation = ChatOperation::PostContent { room: room.into(), notify, content };
        speaker.submit(None, &operation).await.inspect_err(|failure| note_end(failure, &digest))
    }

    /// Returns the entry that one of these attempts created, if any. All of the attempts must
    /// already have an outcome.
    async fn standing(
        &self,
        room: &str,
        attempts: &[Attempt],
        unsent: &Unsent,
    ) -> Result<Option<Sent>, Failure> {
        let Some(after) = attempts.iter().map(|attempt| attempt.after).min() else { return Ok(None) };
        let unrefused = unsent.unrefused(attempts);
        let (me, mut before) = (self.person().await?, None);
        loop {
            let (entries, _, sequence) = self.reader.stored_entries(room, (before, None), MAX_PAGE).await?;
            let found =
                entries.iter().filter(|entry| entry.key == me && entry.sequence > after).find(|entry| {
                    // A deleted entry cannot be compared. Assume that it was this message, so that
                    // it is not posted again.
                    entry.hidden && unrefused.iter().any(|attempt| entry.sequence > attempt.after)
                        || attempts.iter().any(|attempt| attempt.content == Digest::of(&entry.content))
                });
            if let Some(entry) = found {
                let outvote_chat::EntryView { index, position, time_us, .. } = *entry;
                let answer = ChatAnswer::Posted {
                    room: room.into(),
                    index,
                    sequence: entry.sequence,
                    position,
                    time_us,
                };
                let said = entry.payloads(room).swap_remove(0);
                return Ok(Some(Sent {
                    answer,
                    sequence: self.reader.block(entry.sequence).unwrap_or(sequence),
                    said,
                }));
            }
            match entries.first() {
                Some(first) if first.index > 0 && first.sequence > after => before = Some(first.index),
                _ => return Ok(None),
            }
        }
    }

    /// Creates a room, turns on encryption and posts the title. Each step is idempotent.
    async fn create(
        &self,
        speaker: &Speaker,
        operation: &ChatOperation,
        room: &str,
    ) -> Result<Sent, Failure> {
        match speaker.submit(None, operation).await {
            Err(failure) if failure.is_refusal("room-exists") => {}
            Err(failure) if failure.is_rejection() => {
                return self.keyring.forget_name(room).and(Err(failure));
            }
            sent => drop(sent?),
        }
        let sequence = self.look_to_seal(speaker, room).await?.sequence;
        Ok(Sent { answer: ChatAnswer::RoomCreated { room: room.into() }, sequence, said: operation.encode() })
    }

    /// Posts a new title directly after a key rotation, because that is where devices search for
    /// it.
    async fn rename(&self, speaker: &Speaker, look: Look, title: Title) -> Result<Sent, Failure> {
        let room = look.seal.room;
        rename::check(&self.reader, &room, &title).await?;
        let number =
            self.keyring.room(&room, |kept| kept.title()).map_or(1, |old| old.number.saturating_add(1));
        let look = self.rotate(speaker, &room).await?;
        if look.key.is_none() || !look.asked.is_fresh() {
            return Err(Failure::pending("the room has changed meanwhile"));
        }
        let sent = self.say_title(speaker, &look, (&TitleLine { number, title }, true)).await?;
        Ok(Sent { answer: ChatAnswer::RoomRenamed { room }, ..sent })
    }
}

/// Returns the room name in an operation that refers to an existing room.
fn room_in(operation: &mut ChatOperation) -> Option<&mut String> {
    use ChatOperation as Op;
    match operation {
        Op::Join { room }
        | Op::Leave { room }
        | Op::Invite { room, .. }
        | Op::Admit { room, .. }
        | Op::Remove { room, .. }
        | Op::Post { room, .. }
        | Op::PostContent { room, .. }
        | Op::PutPiece { room, .. }
        | Op::HideMessage { room, .. }
        | Op::SetRole { room, .. }
        | Op::Restrict { room, .. }
        | Op::ClaimRoom { room }
        | Op::RenameRoom { room, .. }
        | Op::CreateTicket { opens: Opens::Room { room, .. }, .. } => Some(room),
        _ => None,
    }
}
