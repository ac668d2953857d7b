//! Records where imports have posted each message. Replicas erase a deleted message, so without
//! this record a later import would take it for a new one.

use crate::error::Error;
use outvote_sdk::Digest;
use outvote_sdk::protocol::{decode, encode};
use outvote_sdk::unstable::directory::files;
use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

/// A message's index and commit time. After a move, the index alone may belong to another message.
pub(crate) type Place = (u64, u64);

/// The size of an encoded place and digest.
const RECORD_BYTES: usize = 48;

/// The file that lists the imported messages of one room. It holds digests, and no text.
#[derive(Debug)]
pub(crate) struct ImportedMessages {
    path: PathBuf,
    file: File,
}

fn path_of(directory: &Path, room: &str) -> PathBuf {
    directory.join(Digest::of(room.as_bytes()).to_hex())
}

impl ImportedMessages {
    /// Returns the place and the digest of each message that was imported into `room`.
    pub(crate) fn read(directory: &Path, room: &str) -> Result<Vec<(Place, Digest)>, Error> {
        let path = path_of(directory, room);
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            bytes => bytes.map_err(|error| files::cannot("read", &path, &error))?,
        };
        Ok(bytes.as_chunks::<RECORD_BYTES>().0.iter().filter_map(|record| decode(record).ok()).collect())
    }

    /// Opens a room's list for adding messages. The first one overwrites a torn last record.
    pub(crate) fn open(directory: &Path, room: &str) -> Result<Self, Error> {
        files::create_private_dir(directory)?;
        let path = path_of(directory, room);
        let opened = OpenOptions::new().write(true).create(true).truncate(false).open(&path);
        let positioned = opened.and_then(|mut file| {
            let length = file.metadata()?.len();
            file.seek(SeekFrom::Start(length - length % RECORD_BYTES as u64))?;
            Ok(file)
        });
        let file = positioned.map_err(|error| files::cannot("write", &path, &error))?;
        Ok(Self { path, file })
    }

    pub(crate) fn add(&mut self, place: Place, digest: Digest) -> Result<(), Error> {
        let written = self.file.write_all(&encode(&(place, digest)));
        Ok(written.map_err(|error| files::cannot("write", &self.path, &error))?)
    }
}
