//! The names of the chat's files in a client's directory. Each user's files lie beside their key,
//! and differ in their extensions.

use outvote_sdk::unstable::directory::Identity;

/// The extension of the file of read positions.
pub(crate) const READ: &str = "read";
/// The extension of the file of notification levels.
pub(crate) const NOTIFICATION_LEVELS: &str = "wishes";
/// The extension of the file of verified device lists.
pub(crate) const DEVICES: &str = "devices";
/// The extension of the file of unsent drafts.
pub(crate) const DRAFTS: &str = "drafts";
/// The extension of the file of keys for encrypted rooms.
pub(crate) const KEYRING: &str = "keyring";
/// The extension of the directory of operations that wait to be encrypted and sent. A replica's
/// backups recognise a queue by this extension or by the next one, and leave it out.
pub const UNSENT: &str = "unsent";
/// The extension of the directory of unfinished file uploads.
pub(crate) const UPLOADS: &str = "uploads";
/// The extension of the file of positions in the chat's event stream.
pub(crate) const EVENTS: &str = "events";
/// The extensions of the files that are named after a cluster, and follow the chat when it moves.
pub(crate) const PER_CLUSTER: [&str; 9] =
    [Identity::OUTBOX, READ, NOTIFICATION_LEVELS, DEVICES, DRAFTS, KEYRING, UNSENT, UPLOADS, EVENTS];

/// The extension of the file that holds a recovery code until its user has saved it elsewhere.
pub(crate) const RECOVERY_CODE: &str = "recovery-code";

/// The folder with the progress of an import of chat logs, which all users share.
pub const IMPORT_FOLDER: &str = "import";
