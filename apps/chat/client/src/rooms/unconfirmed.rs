//! Turns the messages that wait for the quorum into ordinary entries, after the checks of U12.

use crate::e2ee::Device;
use crate::error::Error;
use crate::session::{ChatSession, StoredMessage, unexpected_response};
use outvote_chat_core::view::{Link, MessageId, Stamp, conversation_order};
use outvote_chat_core::{ChatAnswer, ChatQuestion, Content, EntryView};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::BoundedVec;
use outvote_util::clock::now_us;
use std::collections::BTreeMap;
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::sleep;

/// U14: a message that a running quorum has not executed within this time is hidden.
const SHOWN_WITH_QUORUM: Duration = Duration::from_secs(60);
/// The pause before a long-running client looks for unconfirmed messages again.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The indices of unconfirmed entries start here, far above those of any room.
const FIRST_INDEX: u64 = 1 << 62;

impl ChatSession {
    /// Returns the messages that wait because too few replicas are running, by room and in the
    /// order of their conversation. With `room`, only that room's messages are returned.
    ///
    /// The entries are verified and decrypted, and belong below a room's confirmed ones. Their
    /// `sequence` is 0, their `time_us` is the author's claim, and their `index` only gives their
    /// order. They may never be confirmed. The result is empty while the quorum is running.
    pub async fn unconfirmed_entries(
        &self,
        room: Option<&str>,
    ) -> Result<BTreeMap<String, Vec<EntryView>>, Error> {
        let mut found = BTreeMap::new();
        let Some(device) = Device::of(&self.reader().await?) else { return Ok(found) };
        let roll_call = self.roll_call().await;
        if roll_call.missing_at.is_none_or(|at| at.elapsed() > SHOWN_WITH_QUORUM) {
            return Ok(found);
        }
        let stored = self.stored_messages(&roll_call).await?.into_iter();
        for (name, messages) in stored.filter(|(name, _)| room.is_none_or(|room| room == name)) {
            match device.check_unconfirmed(self, &name, messages).await {
                Ok(entries) if entries.is_empty() => {}
                Ok(entries) => drop(found.insert(name, in_order(entries))),
                Err(error) if error.is_retryable() => return Err(error),
                // Reading the room itself reports such a failure, and other rooms are unaffected.
                Err(_) => {}
            }
        }
        Ok(found)
    }

    /// Like [`ChatSession::unconfirmed_entries`], after a pause. Unless the caller `is_showing`
    /// such messages, this first waits until the quorum may be missing, and sends nothing
    /// meanwhile. The caller must have a watch, whose heartbeats reveal suspended replicas.
    #[doc(hidden)]
    pub async fn next_unconfirmed(
        &self,
        room: Option<&str>,
        is_showing: bool,
    ) -> BTreeMap<String, Vec<EntryView>> {
        loop {
            sleep(POLL_INTERVAL).await;
            let missing_at = self.last_roll_call.lock().await.missing_at;
            let is_doubtful = missing_at.is_some_and(|at| at.elapsed() <= SHOWN_WITH_QUORUM)
                || self.client().await.is_ok_and(|client| !client.reaches_quorum());
            // Following the room itself reports a lost connection.
            if (is_showing || is_doubtful)
                && let Ok(rooms) = self.unconfirmed_entries(room).await
            {
                return rooms;
            }
        }
    }
}

impl Device {
    async fn check_unconfirmed(
        &self,
        session: &ChatSession,
        room: &str,
        messages: Vec<StoredMessage>,
    ) -> Result<Vec<EntryView>, Error> {
        let state = self.key_state(room).await?;
        if state.is_none() && self.requires_encryption(room).await? {
            return Ok(Vec::new());
        }
        let mut writers = BTreeMap::new();
        let mut entries = Vec::new();
        for StoredMessage { device, notify, content, withdrawal_index } in messages {
            let writer = match writers.get(&device) {
                Some(known) => Option::clone(known),
                None => self.writer(room, &device).await?,
            };
            writers.insert(device, writer.clone());
            let Some((key, author)) = writer else { continue };
            let content = match &state {
                Some(state) => self.decrypt_unconfirmed(state, &key, &device, &content),
                None => Some(content),
            };
            let is_text = |content: &Vec<u8>| matches!(Content::read(content), Some(Content::Text { .. }));
            let Some(content) = content.filter(is_text) else { continue };
            let time_us = Stamp::read(&content).map_or(u64::MAX, |stamp| stamp.written.0).min(now_us());
            let mut indices = session.withdrawal_indices.lock().unwrap_or_else(PoisonError::into_inner);
            indices.insert(MessageId::of(&key, &content), withdrawal_index);
            entries.push(EntryView {
                index: 0,
                sequence: 0,
                position: 0,
                author,
                key,
                time_us,
                notify,
                content,
                hidden: false,
            });
        }
        self.correct_names(room, &mut entries);
        Ok(entries)
    }

    /// Returns the key and the name of a device's user, if that device may write in the room.
    async fn writer(&self, room: &str, device: &PublicKey) -> Result<Option<(PublicKey, String)>, Error> {
        let query = ChatQuestion::UsersOfKeys { keys: BoundedVec::truncated(vec![*device]) };
        let (ChatAnswer::UsersOfKeys { people }, _) = self.reader.query(&query).await? else {
            return Err(unexpected_response());
        };
        let Some(&Some(key)) = people.first() else { return Ok(None) };
        let (members, banned) = self.reader.members(room).await?;
        // The replicas' time stands still without new blocks, so a mute may have ended since.
        let name = match members.into_iter().find(|member| member.key == key) {
            Some(member) => (member.muted_until_us <= now_us()).then_some(member.name),
            None if banned.iter().any(|person| person.key == key) => None,
            None => self.newcomer_name(room, key).await?,
        };
        Ok(if self.is_current_device(&key, device).await? { name.map(|name| (key, name)) } else { None })
    }

    /// G13: returns the name of a user who is not a member, if the room is public.
    async fn newcomer_name(&self, room: &str, key: PublicKey) -> Result<Option<String>, Error> {
        if self.reader.summary(room).await?.access != outvote_chat_core::Access::Public {
            return Ok(None);
        }
        match self.reader.query(&ChatQuestion::Identity { key }).await?.0 {
            ChatAnswer::Identity { identity } => Ok(Some(identity.name)),
            _ => Err(unexpected_response()),
        }
    }
}

/// Sorts entries from the order of their arrival into that of the conversation, and numbers them.
fn in_order(entries: Vec<EntryView>) -> Vec<EntryView> {
    let links: Vec<Link> =
        (0..).zip(&entries).map(|(at, entry)| Link::new(at, &entry.key, &entry.content)).collect();
    let ordered = conversation_order(&links).into_iter().filter_map(|at| entries.get(at));
    (FIRST_INDEX..).zip(ordered).map(|(index, entry)| EntryView { index, ..entry.clone() }).collect()
}
