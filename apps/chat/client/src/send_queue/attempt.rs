//! One attempt to send a queued operation, in the form that its room requires at that moment.

use crate::e2ee::{Device, KeyState};
use crate::error::Error;
use crate::session::{ChatSession, Sent, unexpected_response};
use crate::store::{Attempt, QueueDir, QueuedOperation, is_direct};
use outvote_chat_core::sealed::FROM_NOW_ON;
use outvote_chat_core::{
    ChatAnswer, ChatOperation, ChatQuestion, Content, EntryView, MAX_NOTIFIED, MAX_PAGE, Opens, Vote,
};
use outvote_sdk::protocol::{Blob, BoundedVec};
use outvote_sdk::{Digest, PublicKey};

/// The record of an attempt that posts nothing, and so leaves no entry to look for later.
const ATTEMPT_WITHOUT_MESSAGE: Attempt = Attempt { after: 0, content: Digest::ZERO };

impl Device {
    /// Sends a queued operation in the form that its room currently requires.
    pub(crate) async fn attempt(
        &self,
        session: &ChatSession,
        queued: &QueuedOperation,
    ) -> Result<Sent, Error> {
        use ChatOperation as Op;
        let mut operation = queued.operation.clone();
        self.resolve(&mut operation, queued.is_unresolved).await?;
        // This match has no wildcard, so that a new operation is never unencrypted by default.
        match operation {
            Op::Post { ref room, ref text } => {
                let content = Content::text(text).encode();
                self.post(session, queued, room, BoundedVec::default(), &content, &operation).await
            }
            Op::PostContent { ref room, ref notify, ref content } => {
                let sent = self.post(session, queued, room, notify.clone(), content, &operation).await?;
                self.note_edit(room, content)?;
                Ok(sent)
            }
            Op::PostBlob { .. } => self.post_blob(session, operation).await,
            Op::CreateRoom { ref room, .. } if self.keyring.is_encrypted(room) => {
                self.create_room(session, &operation, room).await
            }
            Op::Invite { ref room, member } | Op::Admit { ref room, person: member, .. } => {
                let has_history = matches!(operation, Op::Admit { .. });
                match self.begin_room_change(session, queued, room).await? {
                    Some(state) => self.admit(session, state, member, has_history).await,
                    None => session.submit(None, &Op::Invite { room: room.clone(), member }).await,
                }
            }
            Op::RenameRoom { room, shown } => match self.begin_room_change(session, queued, &room).await? {
                Some(state) => self.rename_room(session, state, shown).await,
                None => session.submit(None, &Op::RenameRoom { room, shown }).await,
            },
            Op::CreateTicket { key, opens: Opens::Room { room, first_key, uses, .. }, until, label } => {
                let Some(KeyState { seal, .. }) = self.begin_room_change(session, queued, &room).await?
                else {
                    let opens = Opens::room(room, uses);
                    return session.submit(None, &Op::CreateTicket { key, opens, until, label }).await;
                };
                if !label.is_empty() {
                    self.keyring.update(|data| data.labels.insert(key.to_hex(), label))?;
                }
                let first_key = if first_key == FROM_NOW_ON { FROM_NOW_ON } else { seal.first_key };
                let opens = Opens::Room { room, previous: seal.id, first_key, uses };
                let ticket = Op::CreateTicket { key, opens, until, label: String::new() };
                session.submit(Some(&self.keys), &ticket).await
            }
            // File pieces, room keys and erased messages are encrypted before they get here. The
            // others contain only data that the replicas must be able to read.
            Op::PutPiece { .. }
            | Op::RotateKey { .. }
            | Op::ShareKeys { .. }
            | Op::RequestKeys { .. }
            | Op::CreateRoom { .. }
            | Op::Join { .. }
            | Op::Leave { .. }
            | Op::Remove { .. }
            | Op::HideMessage { .. }
            | Op::EraseText { .. }
            | Op::ReplaceRoom { .. }
            | Op::StayInRoom { .. }
            | Op::ReserveBlob { .. }
            | Op::DropFile { .. }
            | Op::SetRole { .. }
            | Op::Restrict { .. }
            | Op::ClaimRoom { .. }
            | Op::Register { .. }
            | Op::UseRules { .. }
            | Op::OpenSeat { .. }
            | Op::RedeemTicket { .. }
            | Op::Revoke { .. }
            | Op::SetEncryptionKey { .. }
            | Op::SetDevices { .. }
            | Op::OfferDevice { .. }
            | Op::ProposeDevice { .. }
            | Op::SetPush { .. }
            | Op::SetCapacity { .. }
            | Op::Approve { .. }
            | Op::SetProfile { .. }
            | Op::CertifyPoll { .. }
            | Op::OpenDirect { .. } => {
                queued.record_attempt(ATTEMPT_WITHOUT_MESSAGE)?;
                session.submit(None, &operation).await
            }
        }
    }

    /// Records an attempt to change a room. Returns the room's usable key state, or `None` if the
    /// room is not encrypted.
    async fn begin_room_change(
        &self,
        session: &ChatSession,
        queued: &QueuedOperation,
        room: &str,
    ) -> Result<Option<KeyState>, Error> {
        let state = match self.key_state_for_writing(session, room).await? {
            // H40: a new rotation shows the other members who is out in this cluster, so that they
            // do not mistake an invitation for a removal that the move has undone.
            Some(_) if self.keyring.room(room, |data| data.has_inherited_key) => {
                Some(self.make_usable(session, self.rotate(session, room).await?).await?)
            }
            Some(state) => Some(self.make_usable(session, state).await?),
            None => None,
        };
        queued.record_attempt(ATTEMPT_WITHOUT_MESSAGE)?;
        Ok(state)
    }

    /// Resolves a room name that was typed while the replicas were unreachable.
    pub(super) async fn resolve(
        &self,
        operation: &mut ChatOperation,
        is_unresolved: bool,
    ) -> Result<(), Error> {
        let Some(room) = room_mut(operation) else { return Ok(()) };
        let is_known = self.keyring.read(|data| data.public.contains(room) || data.rooms.contains_key(room));
        // A name that is not listed may be a title that the caller has not resolved.
        if is_unresolved || !is_known && !is_direct(room) && self.listed_room(&[room]).await?.is_none() {
            *room = self.require_room(room).await?;
        }
        Ok(())
    }

    /// K8: encrypts a message for the room's current members and sends it, unless an earlier
    /// attempt was committed.
    async fn post(
        &self,
        session: &ChatSession,
        queued: &QueuedOperation,
        room: &str,
        notify: BoundedVec<PublicKey, MAX_NOTIFIED>,
        content: &[u8],
        plain: &ChatOperation,
    ) -> Result<Sent, Error> {
        let queue = session.queue()?;
        let attempts = queued.attempts();
        if !queue.unrejected(&attempts).is_empty() {
            self.skip_stale_replicas(session, room).await?;
        }
        if let Some(sent) = self.find_committed(room, &attempts, &queue).await? {
            return Ok(sent);
        }
        let record_if_rejected = |error: &Error, content: &Digest| {
            if error.is_rejection() {
                queue.record_rejection(content);
            }
        };
        let number = |sequence| session.dir.origin().number_of(sequence).0;
        let Some(state) = self.key_state_for_writing(session, room).await? else {
            let (_, sequence) = self.reader.query(&ChatQuestion::Room { room: room.into() }).await?;
            queued.record_attempt(Attempt { after: number(sequence), content: Digest::of(content) })?;
            return session
                .submit(None, plain)
                .await
                .inspect_err(|error| record_if_rejected(error, &Digest::of(content)));
        };
        let (sealed, sequence) = match Vote::read(&notify, content) {
            Some(vote) => (self.encrypt_vote(room, vote.poll, content).await?, state.sequence),
            None => {
                let state = self.make_usable(session, state).await?;
                (self.encrypt(&state, content)?, state.sequence)
            }
        };
        let digest = Digest::of(&sealed);
        queued.record_attempt(Attempt { after: number(sequence), content: digest })?;
        let content = Blob::new(sealed).ok_or_else(unexpected_response)?;
        let operation = ChatOperation::PostContent { room: room.into(), notify, content };
        session.submit(None, &operation).await.inspect_err(|error| record_if_rejected(error, &digest))
    }

    /// K8: encrypts a blob's message for the room's current members and sends it. Attempts need no
    /// record, because replicas accept only one message per blob.
    async fn post_blob(&self, session: &ChatSession, mut operation: ChatOperation) -> Result<Sent, Error> {
        if let ChatOperation::PostBlob { room, content, .. } = &mut operation
            && let Some(state) = self.key_state_for_writing(session, room).await?
        {
            if !matches!(Content::read(content), Some(Content::Blob(file)) if file.key.is_some()) {
                return Err(Error::file_not_encrypted());
            }
            let state = self.make_usable(session, state).await?;
            *content = Blob::new(self.encrypt(&state, content)?).ok_or_else(unexpected_response)?;
        }
        session.submit(None, &operation).await
    }

    /// Commits a `Join`, which changes nothing for a member, so that later queries see every
    /// earlier block. After a restart, slow replicas could otherwise hide an attempt that was
    /// committed.
    async fn skip_stale_replicas(&self, session: &ChatSession, room: &str) -> Result<(), Error> {
        if self.reader.summary(room).await?.role.is_some() {
            session.submit(None, &ChatOperation::Join { room: room.into() }).await?;
        }
        Ok(())
    }

    /// Returns the entry that one of these attempts created, if any. All of the attempts must
    /// already have an outcome.
    async fn find_committed(
        &self,
        room: &str,
        attempts: &[Attempt],
        queue: &QueueDir,
    ) -> Result<Option<Sent>, Error> {
        let Some(after) = attempts.iter().map(|attempt| attempt.after).min() else { return Ok(None) };
        let unrejected = queue.unrejected(attempts);
        let me = self.person().await?;
        let mut before = None;
        loop {
            let (entries, _, sequence) = self.reader.stored_entries(room, (before, None), MAX_PAGE).await?;
            let found =
                entries.iter().filter(|entry| entry.key == me && entry.sequence > after).find(|entry| {
                    // A deleted entry cannot be compared. Assume that it was this message, so that
                    // it is not posted again.
                    entry.hidden && unrejected.iter().any(|attempt| entry.sequence > attempt.after)
                        || attempts.iter().any(|attempt| attempt.content == Digest::of(&entry.content))
                });
            if let Some(entry) = found {
                let EntryView { index, position, time_us, .. } = *entry;
                let answer = ChatAnswer::Posted {
                    room: room.into(),
                    index,
                    sequence: entry.sequence,
                    position,
                    time_us,
                };
                let payload = entry.payloads(room).swap_remove(0);
                return Ok(Some(Sent {
                    answer,
                    sequence: self.reader.block(entry.sequence).unwrap_or(sequence),
                    payload,
                }));
            }
            match entries.first() {
                Some(first) if first.index > 0 && first.sequence > after => before = Some(first.index),
                _ => return Ok(None),
            }
        }
    }
}

/// Returns the room name in an operation that refers to an existing room.
fn room_mut(operation: &mut ChatOperation) -> Option<&mut String> {
    use ChatOperation as Op;
    match operation {
        Op::Join { room }
        | Op::Leave { room }
        | Op::Invite { room, .. }
        | Op::Admit { room, .. }
        | Op::Remove { room, .. }
        | Op::Post { room, .. }
        | Op::PostContent { room, .. }
        | Op::ReserveBlob { room, .. }
        | Op::PostBlob { room, .. }
        | Op::PutPiece { room, .. }
        | Op::DropFile { room, .. }
        | Op::HideMessage { room, .. }
        | Op::EraseText { room, .. }
        | Op::ReplaceRoom { room, .. }
        | Op::StayInRoom { room }
        | Op::SetRole { room, .. }
        | Op::Restrict { room, .. }
        | Op::ClaimRoom { room }
        | Op::CertifyPoll { room, .. }
        | Op::RenameRoom { room, .. }
        | Op::CreateTicket { opens: Opens::Room { room, .. }, .. } => Some(room),
        // A new room has no name to resolve, and the next three are built from resolved names.
        Op::CreateRoom { .. }
        | Op::RotateKey { .. }
        | Op::RequestKeys { .. }
        | Op::ShareKeys { .. }
        | Op::Register { .. }
        | Op::UseRules { .. }
        | Op::OpenSeat { .. }
        | Op::RedeemTicket { .. }
        | Op::Revoke { .. }
        | Op::SetEncryptionKey { .. }
        | Op::SetDevices { .. }
        | Op::OfferDevice { .. }
        | Op::ProposeDevice { .. }
        | Op::SetPush { .. }
        | Op::SetCapacity { .. }
        | Op::Approve { .. }
        | Op::SetProfile { .. }
        | Op::OpenDirect { .. } => None,
    }
}
