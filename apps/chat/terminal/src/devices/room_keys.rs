//! What sealed rooms need when devices come.

use crate::sealing::Device;
use crate::speaker::Speaker;
use outvote_chat::sealed::DecryptionKey;
use outvote_command::failure::Failure;
use outvote_types::PublicKey;

/// The first encryption key of the speaker's device, which is not listed yet.
pub(super) fn encryption_key(speaker: &Speaker) -> Result<[u8; 32], Failure> {
    speaker.own_keyring()?.first_encryption_key()
}

/// Gives all room keys to a device or code that the speaker has just listed.
pub(super) async fn share_with(speaker: &Speaker, key: PublicKey) -> Result<(), Failure> {
    Device::speaking(speaker).await?.share_all(speaker, key).await
}

/// Takes the room keys of the code that has just listed the speaker's device.
pub(super) async fn recovered(
    speaker: &Speaker,
    code: PublicKey,
    secret: &DecryptionKey,
) -> Result<(), Failure> {
    Device::speaking(speaker).await?.take_from_code(code, secret.clone()).await
}
