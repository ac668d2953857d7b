//! The chat's settings, files and status, which the library must know even in commands that start
//! no replica.

use crate::push::{PushConfig, PushStatus};
use outvote::unstable::files::{AppFile, register_files};
use outvote::unstable::settings::register_section;
use outvote::unstable::status::register_status_part;

/// The token with which scripts read the public rooms.
pub(crate) const HTTP_TOKEN: AppFile = AppFile::secret("http.token");
/// The waiting requests. They are signed for one cluster, and their senders have them.
pub(crate) const UNCONFIRMED_REQUESTS: AppFile = AppFile::cache_of_commands("unconfirmed");
/// The read marks. They are signed for one cluster, and the other replicas have them.
pub(crate) const READ_MARKS: AppFile = AppFile::cache("read-marks");

/// The chat's own files in a replica directory.
pub const REPLICA_FILES: [AppFile; 3] = [HTTP_TOKEN, UNCONFIRMED_REQUESTS, READ_MARKS];

/// Tells this process about the chat's section `[push]`, its files and its part of the status. A
/// program that runs or operates the chat's replicas calls this first.
pub fn register() {
    register_section::<PushConfig>();
    register_files(&REPLICA_FILES);
    register_status_part::<PushStatus>();
}
