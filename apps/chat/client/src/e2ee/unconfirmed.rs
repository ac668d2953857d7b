//! Encrypts and decrypts messages while there is no quorum, and so no way to rotate a room's key.

use super::device::Device;
use super::encrypt::KeyState;
use crate::error::Error;
use outvote_chat_core::sealed::EncryptedMessage;
use outvote_sdk::PublicKey;

impl Device {
    /// U3: encrypts with the room's newest key. Returns `None` if the replicas would reject that
    /// key, or if `state` is no longer fresh (K4).
    pub(crate) fn encrypt_without_rotating(&self, state: &KeyState, content: &[u8]) -> Option<Vec<u8>> {
        let key = state.key_of_any_age.as_ref().filter(|_| state.queried_at.is_fresh())?;
        key.seal(&state.seal.id, &self.keys, content)
    }

    /// U12: decrypts a message that uses the room's newest key, and that `device` has signed as a
    /// device of the member `person`.
    pub(crate) fn decrypt_unconfirmed(
        &self,
        state: &KeyState,
        person: &PublicKey,
        device: &PublicKey,
        content: &[u8],
    ) -> Option<Vec<u8>> {
        let message = EncryptedMessage::read(content).filter(|message| message.rotation == state.seal.id)?;
        let opened = message.open(&state.key_of_any_age.as_ref()?.secret_of(&message))?;
        let is_by_member = state.checked.vouches(state.seal.number, person, device, &self.chains());
        (is_by_member && opened.device == *device).then_some(opened.content)
    }

    /// U12: returns true if `device` is on the newest device list of `person`.
    pub(crate) async fn is_current_device(
        &self,
        person: &PublicKey,
        device: &PublicKey,
    ) -> Result<bool, Error> {
        self.fetch_lists([*person].into()).await?;
        let lists = self.lists(person);
        Ok(lists.keys_at(lists.number()).is_some_and(|keys| keys.contains(device)))
    }
}
