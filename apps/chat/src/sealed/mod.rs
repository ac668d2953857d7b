//! Sealed rooms as clients read and write them: what no replica can open.
//!
//! The page has the same in `web/src/lib/sealed`, and `vectors/sealed.json` holds both to the same
//! bytes.

pub mod primitives;

mod check;
mod file;
mod keys;
mod lines;
mod message;
mod names;
mod refusal;
mod roster;
mod step;
mod views;

pub use check::{Checked, CheckedKey, Look, Plan};
pub use file::{FileKey, MAX_SEALED_FILE_BYTES};
pub use keys::{DecryptionKey, MAX_SHARED_KEYS, RoomKey, WRAPPED_BYTES, share};
pub use lines::{Note, TITLE_WITHIN, TitleLine};
pub use message::{MAX_SEALED_CONTENT_BYTES, Opened, Sealed, Secret};
pub use names::{UNVERIFIED_NAME, VerifiedNames};
pub use refusal::SealRefusal;
pub use roster::{
    Admission, FROM_NOW_ON, MAX_READERS, MAX_SHARE_BYTES, Roster, RotationHeader, SEALED_NOTE, Seat, Step,
    WRAPPED_KEY_BYTES, guest_mark, is_drawn_name, readers_digest, room_digits,
};
pub use step::{Chains, Lie, Stop};
pub use views::{KeyRequest, NextRoster, Rotation, Seal, Share};
