//! Fetches the keys of many rooms, and writes the keyring once for each group of them.

use super::device::Device;
use crate::error::Error;
use crate::store::KeyringDraft;
use outvote_chat_core::sealed::{DecryptionKey, EncryptionStatus};
use outvote_sdk::PublicKey;
use std::sync::Arc;

/// The number of rooms for each write. It limits the work that a crash or a conflict repeats.
const ROOMS_PER_DRAFT: usize = 100;

/// The work for each room. It only sends queries, so it can be repeated.
#[derive(Clone, Copy)]
pub(super) enum RoomStep<'a> {
    /// Process the room's new rotations and key shares.
    CatchUp,
    /// Fetch the room keys that were encrypted for a recovery code.
    FetchKeysOfCode { code: PublicKey, secrets: &'a [DecryptionKey] },
}

impl Device {
    /// Performs `step` for each room. After an error, the earlier rooms stay done.
    pub(super) async fn for_each_room(
        &self,
        statuses: &[&EncryptionStatus],
        step: RoomStep<'_>,
    ) -> Result<(), Error> {
        for group in statuses.chunks(ROOMS_PER_DRAFT) {
            let (draft, keyring) = KeyringDraft::begin(&self.keyring)?;
            let mut reader = self.reader.clone();
            reader.keyring = Some(Arc::clone(&keyring));
            let drafting = Self { reader, keys: Arc::clone(&self.keys), keyring };
            let done = Box::pin(drafting.perform(group, step)).await;
            if draft.save()? {
                done?;
            } else {
                // Somebody else is changing the keyring, so merge each change under the lock.
                Box::pin(self.perform(group, step)).await?;
            }
        }
        Ok(())
    }

    async fn perform(&self, statuses: &[&EncryptionStatus], step: RoomStep<'_>) -> Result<(), Error> {
        for status in statuses {
            match step {
                RoomStep::CatchUp => self.catch_up_to_read(status).await?,
                RoomStep::FetchKeysOfCode { code, secrets } => {
                    self.fetch_room_keys_of_code(&status.room, code, secrets).await?;
                }
            }
        }
        Ok(())
    }
}
