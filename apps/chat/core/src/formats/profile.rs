//! A user's display name, picture and switch for read marks.

use super::is_name;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::{Digest, PublicKey};

/// The maximum size of a profile picture in bytes.
pub const MAX_PROFILE_PICTURE_BYTES: usize = 32 * 1024;
/// G86: the maximum width and height of a profile picture that clients show.
pub const MAX_PROFILE_PICTURE_PIXELS: u32 = 512;

/// A user's profile, without the picture's bytes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ProfileView {
    /// The number of the profile's last change, which is unique in the chat.
    pub revision: u64,
    /// The user's key.
    pub key: PublicKey,
    /// The user's unique name.
    pub name: String,
    /// The display name, or an empty text if there is none.
    pub display_name: String,
    /// The SHA-256 of the picture.
    pub picture: Option<Digest>,
    /// False if the user has switched read marks off.
    pub shares_reading: bool,
}

/// G83: returns true for a valid display name. An at sign could fake the unique name beside it.
#[must_use]
pub fn is_display_name(name: &str) -> bool {
    is_name(name) && !name.contains(['@', '\u{fe6b}', '\u{ff20}'])
}

/// G83: returns true if the bytes start like a JPEG, PNG or WebP file.
pub(crate) fn is_profile_picture(bytes: &[u8]) -> bool {
    bytes.starts_with(b"\xff\xd8\xff")
        || bytes.starts_with(b"\x89PNG\r\n\x1a\n")
        || bytes.starts_with(b"RIFF") && bytes.get(8..12) == Some(b"WEBP")
}
