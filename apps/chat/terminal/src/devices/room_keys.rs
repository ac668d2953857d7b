//! Gives new devices and recovery codes access to the user's encrypted rooms.

use crate::sealing::Device;
use crate::speaker::Speaker;
use outvote_chat::sealed::DecryptionKey;
use outvote_command::failure::Failure;
use outvote_types::PublicKey;

/// Returns the first encryption key of this device, which is not on the device list yet.
pub(super) fn encryption_key(speaker: &Speaker) -> Result<[u8; 32], Failure> {
    speaker.own_keyring()?.first_encryption_key()
}

/// Shares all room keys with a device or recovery code that the user has just added.
pub(super) async fn share_with(speaker: &Speaker, key: PublicKey) -> Result<(), Failure> {
    Device::speaking(speaker).await?.share_all(speaker, key).await
}

/// Fetches the room keys that were encrypted for the recovery code that has just added this device.
pub(super) async fn recovered(
    speaker: &Speaker,
    code: PublicKey,
    secret: &DecryptionKey,
) -> Result<(), Failure> {
    Device::speaking(speaker).await?.take_from_code(code, secret.clone()).await
}
