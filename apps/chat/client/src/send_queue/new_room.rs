//! Creates an encrypted room with many members, who all start with the same room key, and lets a
//! member stay in the room that it replaces.

use super::retry::{Persistence, RETRY_DELAY, is_temporary, retry};
use crate::e2ee::Device;
use crate::error::Error;
use crate::session::ChatSession;
use outvote_chat_core::sealed::{EncryptionStatus, FROM_NOW_ON};
use outvote_chat_core::{Access, ChatOperation};
use outvote_sdk::PublicKey;
use tokio::time::sleep;

impl ChatSession {
    /// Creates the room whose ID [`Keyring::reserve_room`](crate::e2ee::Keyring::reserve_room) has
    /// returned, and invites `members`. It stops at the first invitation that fails.
    ///
    /// Each [`ChatOperation::Invite`] rotates the room key, whereas this rotates it once for all.
    pub async fn create_encrypted_room(&self, room: &str, members: &[PublicKey]) -> Result<(), Error> {
        self.send(&ChatOperation::CreateRoom { room: room.into(), access: Access::InviteOnly }).await?;
        let Some(&member) = members.first() else { return Ok(()) };
        // Inviting a member again only rotates an outdated key, and posts the title. That is queued
        // first, so that the members get a key and a title even if this process ends early.
        let queue = self.queue()?;
        let rotation = queue.push(&ChatOperation::Invite { room: room.into(), member }, false, None)?;
        let admitted = Box::pin(self.admit_all(room, members)).await;
        if admitted.as_ref().is_err_and(Error::is_pending) {
            return admitted;
        }
        let rotated = self.with_deadline(Box::pin(self.send_in_turn(&queue, rotation))).await;
        admitted.and(rotated.map(drop))
    }

    /// G96: lets the user write again in an encrypted room that an owner has replaced.
    pub async fn stay_in_room(&self, room: &str) -> Result<(), Error> {
        let state = Device::for_session(self).await?.key_state(room).await?;
        if state.is_some_and(|state| state.seal.is_outdated) {
            self.send(&ChatOperation::StayInRoom { room: room.into() }).await?;
        }
        Ok(())
    }

    /// G51: admissions need no usable key, so they can all name the same rotation.
    async fn admit_all(&self, room: &str, members: &[PublicKey]) -> Result<(), Error> {
        let device = Device::for_session(self).await?;
        let mut status = self.with_deadline(self.usable_status(&device, room)).await?;
        for &member in members {
            self.with_deadline(self.admit_one(&device, &mut status, member)).await?;
        }
        Ok(())
    }

    /// Admits one member. It renews `status` if another member has rotated the key meanwhile, or if
    /// the replicas take no more admissions before the next rotation.
    async fn admit_one(
        &self,
        device: &Device,
        status: &mut EncryptionStatus,
        member: PublicKey,
    ) -> Result<(), Error> {
        loop {
            match device.submit_admission(self, status, member, FROM_NOW_ON).await {
                Err(error) if is_temporary(&error) => {}
                sent => return sent.map(drop),
            }
            sleep(RETRY_DELAY).await;
            *status = self.usable_status(device, &status.room).await?;
        }
    }

    async fn usable_status(&self, device: &Device, room: &str) -> Result<EncryptionStatus, Error> {
        let state = retry(self, Persistence::UntilCommitted, || device.prepare_key(self, room));
        Ok(Box::pin(state).await?.seal)
    }
}
