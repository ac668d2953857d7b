//! The local users' identities: one key file each, and a default for callers that name none.

use crate::dir::ClientDir;
use crate::error::Error;
use crate::files;
use outvote_client::{Outbox, SessionKey};
use outvote_crypto::{KeyFile, KeyFileError, KeyPair, KeyRole};
use outvote_directory::{RECOVERABLE, ReplicaFile};
use outvote_text::composed;
use outvote_types::Digest;
use outvote_util::os::{self, Lock};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The file that names the identity to use when no name is given.
const DEFAULT_FILE: &str = "default";

/// The directory that contains the users' key files.
#[derive(Debug)]
pub struct Identities {
    dir: PathBuf,
}

/// A user's name and signing key.
#[derive(Debug)]
#[non_exhaustive]
pub struct Identity {
    /// The name under which the key was registered.
    pub name: String,
    /// The signing key pair.
    pub keys: Arc<KeyPair>,
    /// The path of the key file.
    pub file: PathBuf,
}

impl Identity {
    /// The extension of the data file in which a [`Sender`](crate::sending::Sender) keeps the
    /// requests that have no outcome yet.
    pub const OUTBOX: &str = "outbox";

    /// Returns the signer for this identity's client session.
    pub fn signer(&self) -> SessionKey {
        Arc::clone(&self.keys) as SessionKey
    }

    /// Returns the path of this identity's data file with the extension `extension`. The name
    /// depends on the cluster, so that a new cluster in the same directory ignores the old one's
    /// data.
    ///
    /// Give a queue of requests the extension `unsent` or `uploads`. A replica's backups leave out
    /// those files and the [outbox](Self::OUTBOX), so that a restore sends nothing a second time.
    pub fn data_file(&self, cluster: &Digest, extension: &str) -> PathBuf {
        let session = Digest::of_parts(&[&cluster.0, &self.keys.public_key().0]).to_hex();
        self.file.with_extension(format!("{}.{extension}", &session[..16]))
    }

    /// Renames this identity's data files with these extensions from an earlier cluster, so that
    /// they apply to `cluster`. The files then survive a move through a snapshot.
    pub fn migrate_files(&self, extensions: &[&str], cluster: &Digest, dir: &ClientDir) {
        let earlier = dir.earlier_clusters();
        for extension in extensions {
            let own = self.data_file(cluster, extension);
            for (before, _) in earlier.iter().filter(|_| !own.exists()) {
                // Errors are ignored, because the old file usually does not exist.
                let _ = os::rename(self.data_file(before, extension), &own);
            }
        }
    }

    /// Returns the path of a marker file. Create it, empty, once the user can regain access without
    /// this key. A replica's backups then leave out the key and its data files.
    pub fn recoverable_marker(&self) -> PathBuf {
        self.file.with_extension(RECOVERABLE)
    }

    /// Replaces each operation in the outbox for `cluster` for which `replace` returns a new one.
    /// Use it before an earlier cluster's outbox is migrated. A damaged outbox stays as it is,
    /// because sending reports it.
    pub fn replace_waiting(
        &self,
        cluster: &Digest,
        replace: impl FnMut(&[u8]) -> Option<Vec<u8>>,
    ) -> Result<(), Error> {
        let outbox = Outbox::new(self.data_file(cluster, Self::OUTBOX), self.signer()).locking(&self.file);
        if outbox.waiting().is_ok() {
            outbox.replace_waiting(replace)?;
        }
        Ok(())
    }
}

impl ClientDir {
    /// Returns the identities that are stored in this directory.
    pub fn identities(&self) -> Identities {
        Identities { dir: self.path().join(ReplicaFile::ClientIdentities) }
    }
}

impl Identities {
    /// Returns the path of a name's key file. Some file systems ignore case, so if `Ada` exists,
    /// `ada` gets a fully escaped file name. So does a name that Windows reserves, such as `con`.
    pub fn path(&self, name: &str) -> PathBuf {
        let [plain, escaped] =
            [is_plain, |_| false].map(|is_plain| format!("{}.key", file_name(name, is_plain)));
        let files = self.files();
        let is_taken = os::is_reserved_name(&plain)
            || files.iter().any(|file| *file == escaped || file.eq_ignore_ascii_case(&plain));
        self.dir.join(if is_taken && !files.contains(&plain) { escaped } else { plain })
    }

    /// Returns the name as typed if a key exists under that spelling, and otherwise its
    /// Unicode-normalised form.
    fn stored_name(&self, typed: &str) -> String {
        if self.path(typed).exists() { typed.into() } else { composed(typed) }
    }

    /// Loads the identity with this name. The default is the most recently registered identity, or
    /// the only one.
    pub fn load(&self, wanted: Option<&str>) -> Result<Identity, Error> {
        let name = match wanted {
            Some(name) => self.stored_name(name),
            None => self.default_name()?,
        };
        self.open(name)
    }

    /// Like [`Identities::load`], but returns `None` if no name was given and there is no default
    /// identity. Reading does not always need one.
    pub fn key_if_any(&self, wanted: Option<&str>) -> Result<Option<(String, Arc<KeyPair>)>, Error> {
        let name = match (wanted, self.default_name()) {
            (Some(name), _) => self.stored_name(name),
            (None, Ok(name)) => name,
            (None, Err(_)) => return Ok(None),
        };
        let keys = self.read(&name)?;
        Ok(Some((name, Arc::new(keys))))
    }

    /// Loads a name's key, generating one if necessary. The flag is true if the key is new.
    pub fn load_or_create(&self, name: &str) -> Result<(Identity, bool), Error> {
        if !outvote_text::is_name(name) {
            return Err(Error::InvalidName);
        }
        let name = self.stored_name(name);
        let path = self.path(&name);
        let mut is_new = !path.exists() || move_if_truncated(&path);
        if is_new {
            let pair = KeyPair::generate().map_err(|error| Error::Random(error.to_string()))?;
            is_new = self.save(&name, &pair)?;
        }
        Ok((self.open(name)?, is_new))
    }

    /// Atomically saves a key for a name that has none. Returns false if a concurrent process saved
    /// one first, in which case that key stays.
    pub fn save(&self, name: &str, pair: &KeyPair) -> Result<bool, Error> {
        files::create_private_dir(&self.dir)?;
        let path = self.path(name);
        let temporary = path.with_extension(format!("{}.new", std::process::id()));
        // Remove any leftover from an earlier process with the same process ID.
        let _ = fs::remove_file(&temporary);
        KeyFile::save(&temporary, KeyRole::Client, pair).map_err(|error| {
            let _ = fs::remove_file(&temporary);
            match error {
                // Report the final path instead of the temporary one.
                KeyFileError::Io { doing, source, .. } => {
                    Error::KeyFile(KeyFileError::Io { path: path.clone(), doing, source })
                }
                other => Error::KeyFile(other),
            }
        })?;
        let linked = match fs::hard_link(&temporary, &path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
            // Fall back to a rename on file systems without hard links.
            Err(_) if !path.exists() => os::rename(&temporary, &path).map(|()| true),
            linked => linked.map(|()| true),
        };
        let _ = fs::remove_file(&temporary);
        let synced =
            linked.and_then(|is_saved| outvote_util::fs::sync_directory(&self.dir).map(|()| is_saved));
        synced.map_err(|error| files::cannot("write", &path, &error))
    }

    /// Sets the identity to use when no name is given.
    pub fn set_default(&self, name: &str) -> Result<(), Error> {
        let dir = Lock::for_path(&self.dir).map_err(|error| files::cannot("open", &self.dir, &error))?;
        // Serialise concurrent writers, if the file system supports locks.
        let _ = dir.lock();
        files::replace(&self.dir.join(DEFAULT_FILE), name.as_bytes())
    }

    fn open(&self, name: String) -> Result<Identity, Error> {
        Ok(Identity { keys: Arc::new(self.read(&name)?), file: self.path(&name), name })
    }

    fn read(&self, name: &str) -> Result<KeyPair, Error> {
        KeyFile::load(&self.path(name), KeyRole::Client).map_err(|error| match error {
            KeyFileError::Missing { path } => {
                Error::UnknownIdentity { name: name.into(), path, known: self.names() }
            }
            other => other.into(),
        })
    }

    fn default_name(&self) -> Result<String, Error> {
        if let Ok(name) = files::read(&self.dir.join(DEFAULT_FILE), files::NOTE_BYTES_MAX) {
            return Ok(name);
        }
        match self.names().as_slice() {
            [name] => Ok(name.clone()),
            [] => Err(Error::NoIdentity),
            names => Err(Error::AmbiguousIdentity { known: names.to_vec() }),
        }
    }

    fn files(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.dir).into_iter().flatten().flatten();
        entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
    }

    /// Returns the sorted names of all identities in this directory.
    pub fn names(&self) -> Vec<String> {
        let mut names: Vec<String> =
            self.files().iter().filter_map(|file| name_of(file.strip_suffix(".key")?)).collect();
        names.sort();
        names
    }
}

/// Moves aside a truncated key file, which an older version left if it was killed while writing.
/// Nothing was ever signed with such a key. Returns true if the file was moved.
fn move_if_truncated(path: &Path) -> bool {
    let is_malformed = matches!(KeyFile::load(path, KeyRole::Client), Err(KeyFileError::Malformed { .. }));
    let is_short = fs::metadata(path).is_ok_and(|file| file.len() <= files::NOTE_BYTES_MAX);
    let is_truncated = is_malformed && is_short && fs::read(path).is_ok_and(|bytes| !bytes.ends_with(b"\n"));
    is_truncated && os::rename(path, path.with_extension("cut")).is_ok()
}

/// Returns true if a byte is safe in a file name.
fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_')
}

/// Encodes a name as a file name, writing each unsafe byte as `%` and two hexadecimal digits.
fn file_name(name: &str, is_plain: fn(u8) -> bool) -> String {
    let mut file = String::new();
    for byte in name.bytes() {
        if is_plain(byte) {
            file.push(char::from(byte));
        } else {
            file.push_str(&format!("%{byte:02x}"));
        }
    }
    file
}

/// Decodes a file name that `file_name` produced.
fn name_of(file: &str) -> Option<String> {
    let mut bytes = Vec::new();
    let mut rest = file.bytes();
    while let Some(byte) = rest.next() {
        if byte == b'%' {
            let digits = [rest.next()?, rest.next()?];
            bytes.push(u8::from_str_radix(std::str::from_utf8(&digits).ok()?, 16).ok()?);
        } else {
            bytes.push(byte);
        }
    }
    String::from_utf8(bytes).ok()
}
