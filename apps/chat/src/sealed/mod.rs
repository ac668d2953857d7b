//! The client side of end-to-end encrypted ("sealed") rooms, which replicas cannot decrypt.
//!
//! The web app has the same logic in `apps/chat/web/src/lib/encryption`, and both are tested
//! against `vectors/sealed.json`.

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
