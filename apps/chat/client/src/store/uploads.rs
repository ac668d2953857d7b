//! Unfinished uploads. Each has a directory with the blob's bytes and a record of its progress.
//!
//! A file is encrypted only once, into that directory. Encrypting it again after it had changed
//! would reuse nonces.

use crate::error::{Error, ErrorKind};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_chat_core::BlobAttachment;
use outvote_chat_core::terminal::escape_name;
use outvote_sdk::blobs::{Manifest, ManifestBuilder};
use outvote_sdk::protocol::{decode, encode};
use outvote_sdk::unstable::directory::files;
use outvote_sdk::{Digest, PublicKey};
use outvote_util::os::{self, Lock, UnixMode as _};
use std::fs::{self, File, TryLockError};
use std::io::{self, Read, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The blob's bytes. The process that works on the upload holds this file's lock.
const BLOB_FILE: &str = "blob";
/// The [`UploadRecord`], which is written once the blob's bytes are durable.
const RECORD_FILE: &str = "record";
/// The name that the record has after a cancellation. Only sending the same file again restores it.
const CANCELLED_FILE: &str = "cancelled";
/// How long a cancelled upload is kept.
const CANCELLED_LIFETIME: Duration = Duration::from_secs(3600);

/// The directory of one user's unfinished uploads.
pub(crate) struct UploadsDir(pub(crate) PathBuf);

/// How far an upload has got.
#[derive(Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) enum UploadStep {
    /// No storage is reserved, so the attachment's blob ID is a placeholder.
    Saved,
    Reserved,
    /// The message was submitted, and may have been committed.
    Posting,
}

/// Everything that is needed to finish an upload in another process.
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct UploadRecord {
    pub(crate) room: String,
    pub(crate) notify: Vec<PublicKey>,
    pub(crate) file: BlobAttachment,
    pub(crate) step: UploadStep,
    manifest: Vec<u8>,
}

/// An upload's directory. While this value exists, no other process works on the upload.
pub(crate) struct LockedUpload {
    path: PathBuf,
    blob: File,
    _lock: Lock,
}

impl UploadsDir {
    /// Locks the upload with this name, creating its directory if necessary. Returns `None` if
    /// another process is working on it.
    pub(crate) fn lock(&self, name: &Digest) -> Result<Option<LockedUpload>, Error> {
        let path = self.0.join(name.to_hex());
        files::create_private_dir(&path)?;
        let blob = File::options()
            .write(true)
            .create(true)
            .truncate(false)
            .unix_mode(0o600)
            .open(path.join(BLOB_FILE));
        let cannot_write = |error| files::cannot("write to", &path, &error);
        let blob = blob.map_err(cannot_write)?;
        let lock = Lock::for_file(&blob, &path.join(BLOB_FILE)).map_err(cannot_write)?;
        let is_busy = matches!(lock.try_lock(), Err(TryLockError::WouldBlock));
        Ok((!is_busy).then_some(LockedUpload { path, blob, _lock: lock }))
    }

    /// Deletes the uploads that were cancelled some time ago.
    pub(crate) fn remove_cancelled(&self) {
        for name in self.names() {
            let age = modified(&self.0.join(name.to_hex()).join(CANCELLED_FILE))
                .and_then(|time| time.elapsed().ok());
            if age > Some(CANCELLED_LIFETIME)
                && let Ok(Some(upload)) = self.lock(&name)
                && upload.record().is_none()
            {
                upload.remove();
            }
        }
    }

    /// Locks and returns the cancelled uploads whose messages were never submitted.
    pub(crate) fn cancelled(&self) -> Vec<(LockedUpload, UploadRecord)> {
        let locked = |name: Digest| {
            // Locking any other upload could turn away the process that wants to continue it.
            let path = Some(self.0.join(name.to_hex()).join(CANCELLED_FILE)).filter(|path| path.exists())?;
            let upload = self.lock(&name).ok()??;
            let record: UploadRecord = decode(&files::read_cache(&path)?).ok()?;
            (record.step != UploadStep::Posting).then_some((upload, record))
        };
        self.names().into_iter().filter_map(locked).collect()
    }

    /// H40: turns the replies among the uploads into ordinary messages, including cancelled ones.
    pub(crate) fn detach_replies(&self) -> Result<(), Error> {
        for name in self.names() {
            for path in [RECORD_FILE, CANCELLED_FILE].map(|file| self.0.join(name.to_hex()).join(file)) {
                let record = files::read_cache(&path).and_then(|bytes| decode::<UploadRecord>(&bytes).ok());
                if let Some(mut record) = record
                    && record.file.reply.take().is_some()
                {
                    files::replace(&path, &encode(&record))?;
                }
            }
        }
        Ok(())
    }

    /// Returns the names of the uploads, oldest first.
    pub(crate) fn names(&self) -> Vec<Digest> {
        let mut entries: Vec<_> = fs::read_dir(&self.0).into_iter().flatten().flatten().collect();
        entries.sort_by_cached_key(|entry| modified(&entry.path().join(BLOB_FILE)));
        entries.iter().filter_map(|entry| Digest::from_hex(entry.file_name().to_str()?)).collect()
    }
}

/// Describes a failure to read the file that is being sent.
pub(crate) fn unreadable_file(name: &str, error: &io::Error) -> Error {
    Error::invalid_input(format!(
        "cannot read {}: {error}. Check that the file is not being changed, and send it again",
        escape_name(name)
    ))
}

fn modified(path: &Path) -> Option<std::time::SystemTime> {
    fs::metadata(path).ok()?.modified().ok()
}

impl LockedUpload {
    /// Returns the upload's record, or `None` if the file was not saved completely.
    pub(crate) fn record(&self) -> Option<UploadRecord> {
        decode(&files::read_cache(&self.path.join(RECORD_FILE))?).ok()
    }

    /// Hides the upload's record, so that the upload is not resumed.
    pub(crate) fn cancel(&self) {
        if os::rename(self.path.join(RECORD_FILE), self.path.join(CANCELLED_FILE)).is_err() {
            self.remove();
        }
    }

    /// Undoes a cancellation. If that fails, the upload starts from the beginning.
    pub(crate) fn restore(&self) {
        let _ = os::rename(self.path.join(CANCELLED_FILE), self.path.join(RECORD_FILE));
    }

    /// Stores a file as a blob, encrypted if `file` has a key, and returns the new upload's record.
    pub(crate) fn save_file(
        &self,
        room: String,
        notify: Vec<PublicKey>,
        file: BlobAttachment,
        source: impl Read,
    ) -> Result<UploadRecord, Error> {
        let manifest = self.write_blob(&file, source)?;
        let record = UploadRecord {
            room,
            notify,
            file,
            step: UploadStep::Saved,
            manifest: manifest.as_bytes().into(),
        };
        self.save_record(&record)?;
        Ok(record)
    }

    fn write_blob(&self, file: &BlobAttachment, mut source: impl Read) -> Result<Manifest, Error> {
        let cannot_write = |error| files::cannot("write to", &self.path, &error);
        let too_large = || Error::invalid_input("the file is too large for a blob. Make it smaller first");
        let layout = file.layout().ok_or_else(too_large)?;
        let mut manifest = ManifestBuilder::new();
        self.blob.set_len(0).and_then(|()| (&self.blob).rewind()).map_err(cannot_write)?;
        for chunk in 0..layout.chunk_count() {
            let mut plaintext = vec![0; layout.plaintext_range(chunk).len()];
            source.read_exact(&mut plaintext).map_err(|error| unreadable_file(&file.name, &error))?;
            let stored = layout.encode_chunk(chunk, plaintext).ok_or_else(too_large)?;
            manifest.update(&stored).map_err(|_| too_large())?;
            (&self.blob).write_all(&stored).map_err(cannot_write)?;
        }
        outvote_util::fs::sync_all(&self.blob).map_err(cannot_write)?;
        Ok(manifest.finish())
    }

    pub(crate) fn save_record(&self, record: &UploadRecord) -> Result<(), Error> {
        Ok(files::replace(&self.path.join(RECORD_FILE), &encode(record))?)
    }

    /// Opens the blob's bytes for reading.
    pub(crate) fn open_blob(&self) -> Result<File, Error> {
        let path = self.path.join(BLOB_FILE);
        Ok(File::open(&path).map_err(|error| files::cannot("read", &path, &error))?)
    }

    /// Deletes the upload. A leftover is harmless, because resuming it finds its message and posts
    /// nothing.
    pub(crate) fn remove(&self) {
        let _ = os::remove_file(self.path.join(RECORD_FILE));
        let _ = fs::remove_dir_all(&self.path);
    }
}

impl UploadRecord {
    pub(crate) fn manifest(&self) -> Result<Manifest, Error> {
        Manifest::parse(&self.manifest)
            .map_err(|_| Error::new(ErrorKind::Directory, "the saved upload is damaged. Send the file again"))
    }
}
