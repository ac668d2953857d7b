//! Records where imports have posted their large files. Replicas conceal a deleted message, and a
//! later import cannot guess a blob's operation as it does a text's.

use crate::error::Error;
use outvote_chat_core::import::PlannedBlob;
use outvote_client_dir::files;
use outvote_types::{Digest, decode, encode};
use std::path::PathBuf;

/// A message's index and commit time. After a move, the index alone may belong to another message.
pub(crate) type Place = (u64, u64);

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

    pub(crate) fn add(&self, room: &str, blob: &PlannedBlob, place: Place) -> Result<(), Error> {
        let mut places = self.places(room, blob);
        places.push(place);
        files::create_private_dir(&self.0)?;
        Ok(files::replace(&self.path(room, blob), &encode(&places))?)
    }
}
