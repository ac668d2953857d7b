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
        let EncryptionStatus { room, id: previous, first_key, .. } = state.seal;
        self.fetch_lists([person].into()).await?;
        let list = self.lists(&person).number();
        let first_key = if has_history { first_key } else { FROM_NOW_ON };
        let operation = ChatOperation::Admit { room: room.clone(), previous, person, list, first_key };
        let sent = session.submit(Some(&self.keys), &operation).await?;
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
}
