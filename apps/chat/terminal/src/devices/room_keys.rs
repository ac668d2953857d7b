//! What sealed rooms need when devices come.

use crate::speaker::Speaker;
use outvote_chat::devices::NO_KEY;
use outvote_chat::sealed::DecryptionKey;
use outvote_command::failure::Failure;
use outvote_types::PublicKey;

/// The first encryption key of the speaker's device, which is not listed yet.
pub(super) fn encryption_key(_: &Speaker) -> Result<[u8; 32], Failure> {
    Ok(NO_KEY)
}

/// Gives all room keys to a device or code that the speaker has just listed.
pub(super) async fn share_with(_: &Speaker, _: PublicKey) -> Result<(), Failure> {
    Ok(())
}

/// Takes the room keys of the code that has just listed the speaker's device.
pub(super) async fn recovered(_: &Speaker, _: PublicKey, _: &DecryptionKey) -> Result<(), Failure> {
    Ok(())
}
