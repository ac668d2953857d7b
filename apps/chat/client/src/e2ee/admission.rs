//! Admits a person to an encrypted room, and shares its history with them.

use super::device::Device;
use super::encrypt::KeyState;
use super::key_sharing::Recipients;
use crate::error::Error;
use crate::session::{ChatSession, Sent};
use outvote_chat_core::sealed::{EncryptionStatus, FROM_NOW_ON};
use outvote_chat_core::{ChatAnswer, ChatOperation};
use outvote_sdk::PublicKey;

impl Device {
    /// Admits a person and rotates the key at once, so that they find the title. With
    /// `has_history` they get every key that this device has, even if they are a member already.
    pub(crate) async fn admit(
        &self,
        session: &ChatSession,
        state: KeyState,
        person: PublicKey,
        has_history: bool,
    ) -> Result<Sent, Error> {
        let first_key = if has_history { state.seal.first_key } else { FROM_NOW_ON };
        let sent = self.submit_admission(session, &state.seal, person, first_key).await?;
        let room = state.seal.room;
        let checked = self.prepare_key(session, &room).await?.checked;
        if has_history && self.share(session, &room, Recipients::Member(person)).await? == 0 {
            // A device can request the keys that its roster entry covers, but no older ones.
            if checked.roster().seat(&person).is_some_and(|entry| entry.first_key > first_key) {
                return Err(Error::invalid_input(
                    "the history was not shared, because none of this member's devices supports encrypted rooms yet. Ask \
                     them to update and open the chat, then invite them again",
                ));
            }
        }
        Ok(Sent { answer: ChatAnswer::Invited { room, member: person }, ..sent })
    }

    /// G51: adds a person to the room after the rotation in `status`. They can read only after the
    /// next rotation.
    pub(crate) async fn submit_admission(
        &self,
        session: &ChatSession,
        status: &EncryptionStatus,
        person: PublicKey,
        first_key: u64,
    ) -> Result<Sent, Error> {
        self.fetch_lists([person].into()).await?;
        let list = self.lists(&person).number();
        let room = status.room.clone();
        let operation = ChatOperation::Admit { room, previous: status.id, person, list, first_key };
        session.submit(Some(&self.keys), &operation).await
    }
}
