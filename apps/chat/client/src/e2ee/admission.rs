//! Letting somebody into an encrypted room, and sharing its history with them.

use super::Device;
use super::send::Sent;
use super::share::Recipients;
use super::write::Look;
use crate::speaker::Speaker;
use outvote_chat::sealed::{FROM_NOW_ON, Seal};
use outvote_chat::{ChatAnswer, ChatOperation};
use outvote_command::failure::Failure;
use outvote_types::PublicKey;

impl Device {
    /// Admits a person and rotates the key at once, so that they find the title. With
    /// `has_history` they get every key that this device has, even if they are a member already.
    pub(super) async fn admit(
        &self,
        speaker: &Speaker,
        look: Look,
        person: PublicKey,
        has_history: bool,
    ) -> Result<Sent, Failure> {
        let Seal { room, id: previous, first_key, .. } = look.seal;
        self.fetch_lists([person].into()).await?;
        let (list, first_key) =
            (self.lists(&person).number(), if has_history { first_key } else { FROM_NOW_ON });
        let operation = ChatOperation::Admit { room: room.clone(), previous, person, list, first_key };
        let sent = speaker.submit(Some(&self.keys), &operation).await?;
        let checked = self.look_to_seal(speaker, &room).await?.checked;
        if has_history && self.share(speaker, &room, Recipients::Member(person)).await? == 0 {
            // A device can request the keys that its roster entry covers, but no older ones.
            if checked.roster().seat(&person).is_some_and(|seat| seat.first_key > first_key) {
                return Err(Failure::usage(
                    "the history was not shared, because none of this member's devices supports encrypted rooms yet. Ask \
                     them to update and open the chat, then run this command again",
                ));
            }
        }
        Ok(Sent { answer: ChatAnswer::Invited { room, member: person }, ..sent })
    }
}
