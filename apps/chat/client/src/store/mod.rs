//! The files in which a device keeps its keys, its send queue and its preferences.

mod carry_over;
mod code_progress;
mod cursor;
pub(crate) mod file_names;
mod import_session;
mod imported_blobs;
mod imported_messages;
mod json_file;
mod keyring;
mod keyring_changes;
mod keyring_file;
mod keyring_handle;
mod pins;
mod preferences;
mod queue;
mod removals;
mod replies;
mod reply_id;
mod room_names;
mod shared_record;
mod signed_lists;
mod uploads;
mod verified_names;

pub(crate) use cursor::{EventCursor, RoomCursor};
pub(crate) use file_names::{
    DEVICES, DRAFTS, EVENTS, IMPORT_FOLDER, KEYRING, NOTIFICATION_LEVELS, PER_CLUSTER, READ, RECOVERY_CODE,
    UNSENT, UPLOADS,
};
pub(crate) use import_session::ImportSessionFile;
pub(crate) use imported_blobs::ImportedBlobs;
pub(crate) use imported_messages::ImportedMessages;
pub(crate) use json_file::write_json;
pub(crate) use keyring::{Deletion, Hex, KeyringData, OwnSecret, RoomRecord};
pub use keyring_handle::Keyring;
pub(crate) use keyring_handle::KeyringDraft;
pub(crate) use preferences::load_by_room;
pub use preferences::{NotifyLevel, NotifyLevels};
pub(crate) use queue::{Attempt, QueueDir, QueuedOperation};
pub(crate) use reply_id::ReplyId;
pub use room_names::RoomNames;
pub(crate) use room_names::{
    TAG_DIGITS, UNENCRYPTED_SUFFIX, free_name, is_direct, is_plain_title, similar_to, tagged,
};
pub(crate) use uploads::{LockedUpload, UploadRecord, UploadStep, UploadsDir, unreadable_file};
