//! Reads the records with which earlier releases listed their imported large files. Imports now
//! list all messages in `imported_messages`.

use super::imported_messages::Place;
use outvote_chat_core::import::PlannedBlob;
use outvote_sdk::Digest;
use outvote_sdk::protocol::decode;
use outvote_sdk::unstable::directory::files;
use std::path::PathBuf;

/// The directory with one small file for each imported message that has a blob.
pub(crate) struct ImportedBlobs(pub(crate) PathBuf);

impl ImportedBlobs {
    fn path(&self, room: &str, blob: &PlannedBlob) -> PathBuf {
        let about = &blob.file.about;
        self.0.join(Digest::of_canonical(&(room, blob.original_time, about.file, &about.text)).to_hex())
    }

    /// Returns the messages in `room` that this file has become. An export may list it twice.
    pub(crate) fn places(&self, room: &str, blob: &PlannedBlob) -> Vec<Place> {
        files::read_cache(&self.path(room, blob)).and_then(|bytes| decode(&bytes).ok()).unwrap_or_default()
    }
}
