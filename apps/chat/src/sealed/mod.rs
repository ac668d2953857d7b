//! Sealed rooms as clients read and write them: what no replica can open.
//!
//! The page has the same in `web/src/lib/sealed`, and `vectors/sealed.json` holds both to the same
//! bytes.

pub mod primitives;

mod file;
mod keys;
mod lines;
mod message;

pub use file::{FileKey, MAX_SEALED_FILE_BYTES};
pub use keys::{DecryptionKey, MAX_SHARED_KEYS, RoomKey, WRAPPED_BYTES, share};
pub use lines::{Note, TITLE_WITHIN, TitleLine};
pub use message::{MAX_SEALED_CONTENT_BYTES, Opened, Sealed, Secret};
