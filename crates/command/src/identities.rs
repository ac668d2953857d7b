//! The local users' identities: one key file each, and a default for commands without `--as`.

use crate::failure::Failure;
use crate::files;
use crate::home_folder::HomeFolder;
use outvote::{KeyPair, SessionKey};
use outvote_crypto::shell::shell_word;
use outvote_crypto::{KeyFile, KeyFileError, KeyRole};
use outvote_text::composed;
use outvote_types::{Digest, Handover};
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The extension of an identity's file of requests that have no outcome yet.
pub const OUTBOX: &str = "outbox";
/// The extension of an identity's file of read positions.
pub const READ: &str = "read";
/// The extension of an identity's file of notification levels.
pub const WISHES: &str = "wishes";
/// The extension of an identity's file of verified device lists.
pub const DEVICES: &str = "devices";
/// The extension of an identity's file of unsent drafts.
pub const DRAFTS: &str = "drafts";
/// The extension of an identity's file of keys for encrypted rooms.
pub const KEYRING: &str = "keyring";
/// The extension of an identity's directory of operations that wait to be encrypted and sent.
pub const UNSENT: &str = "unsent";
/// The file that names the identity to use when `--as` is omitted.
const DEFAULT_FILE: &str = "default";

/// The directory that contains the users' key files.
#[derive(Debug)]
pub struct Identities {
    folder: PathBuf,
}

/// A user's name and signing key.
#[derive(Debug)]
pub struct Identity {
    /// The name under which the key was registered.
    pub name: String,
    /// The signing key pair.
    pub keys: Arc<KeyPair>,
    /// The path of the key file.
    pub file: PathBuf,
}

impl Identity {
    /// Returns the signer for this identity's client session.
    pub fn signer(&self) -> SessionKey {
        Arc::clone(&self.keys) as SessionKey
    }

    /// Returns the path of this identity's data file with the extension `what`. The name depends on
    /// the cluster, so that a new cluster in the same directory ignores the old one's data.
    pub fn file_about(&self, cluster: &Digest, what: &str) -> PathBuf {
        let session = Digest::of_parts(&[&cluster.0, &self.keys.public_key().0]).to_hex();
        self.file.with_extension(format!("{}.{what}", &session[..16]))
    }

    /// Renames this identity's data files from a predecessor cluster so that they apply to
    /// `cluster`. This preserves pending requests, read positions and room keys across a snapshot.
    pub fn take_along(&self, cluster: &Digest, handovers: &[Handover]) {
        for what in [OUTBOX, READ, WISHES, DEVICES, DRAFTS, KEYRING, UNSENT] {
            let own = self.file_about(cluster, what);
            for handover in handovers.iter().filter(|_| !own.exists()) {
                // Errors are ignored, because the old file usually does not exist.
                let _ = fs::rename(self.file_about(&handover.record.committee.cluster_id(), what), &own);
            }
        }
    }
}

impl Identities {
    /// Returns the identities stored in this directory.
    pub fn of(folder: &HomeFolder) -> Self {
        Self { folder: folder.identities() }
    }

    /// Returns the path of a name's key file. Some file systems ignore case, so if `Ada` exists,
    /// `ada` gets a fully escaped file name.
    pub fn path(&self, name: &str) -> PathBuf {
        let [plain, escaped] =
            [is_plain, |_| false].map(|is_plain| format!("{}.key", file_name(name, is_plain)));
        let files = self.files();
        let is_taken = files.iter().any(|file| *file == escaped || file.eq_ignore_ascii_case(&plain));
        self.folder.join(if is_taken && !files.contains(&plain) { escaped } else { plain })
    }

    /// Returns the name as typed if a key exists under that spelling, and otherwise its
    /// Unicode-normalised form.
    fn known_as(&self, typed: &str) -> String {
        if self.path(typed).exists() { typed.into() } else { composed(typed) }
    }

    /// Loads the identity that `--as` names. The default is the most recently registered identity,
    /// or the only one.
    pub fn load(&self, wanted: Option<&str>) -> Result<Identity, Failure> {
        let name = match wanted {
            Some(name) => self.known_as(name),
            None => self.default_name()?,
        };
        self.open(name)
    }

    /// Like [`Identities::load`], but returns `None` if no name was given and there is no default
    /// identity. Reading does not always need one.
    pub fn key_if_any(&self, wanted: Option<&str>) -> Result<Option<(String, Arc<KeyPair>)>, Failure> {
        let name = match (wanted, self.default_name()) {
            (Some(name), _) => self.known_as(name),
            (None, Ok(name)) => name,
            (None, Err(_)) => return Ok(None),
        };
        let keys = self.read(&name)?;
        Ok(Some((name, Arc::new(keys))))
    }

    /// Loads a name's key, generating one if necessary. The flag is true if the key is new.
    pub fn load_or_create(&self, name: &str) -> Result<(Identity, bool), Failure> {
        if !outvote_text::is_name(name) {
            let max = outvote_text::MAX_NAME_BYTES;
            return Err(Failure::usage(format!(
                "that is no name: it takes 1 to {max} bytes, no control characters, and not only white space"
            )));
        }
        let name = self.known_as(name);
        let path = self.path(&name);
        let mut is_new = !path.exists() || set_aside_if_cut(&path);
        if is_new {
            let pair =
                KeyPair::generate().map_err(|error| Failure::failed(format!("no random bytes: {error}")))?;
            is_new = self.save(&name, &pair)?;
        }
        Ok((self.open(name)?, is_new))
    }

    /// Atomically saves a key for a name that has none. Returns false if a concurrent command saved
    /// one first, in which case that key stays.
    pub fn save(&self, name: &str, pair: &KeyPair) -> Result<bool, Failure> {
        files::create_private_folder(&self.folder)?;
        let path = self.path(name);
        let draft = path.with_extension(format!("{}.new", std::process::id()));
        // Remove any leftover from an earlier process with the same process ID.
        let _ = fs::remove_file(&draft);
        KeyFile::save(&draft, KeyRole::Client, pair).map_err(|error| {
            let _ = fs::remove_file(&draft);
            match error {
                // Report the final path instead of the temporary one.
                KeyFileError::Io { doing, source, .. } => {
                    Failure::usage(KeyFileError::Io { path: path.clone(), doing, source })
                }
                other => Failure::usage(other),
            }
        })?;
        let linked = match fs::hard_link(&draft, &path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
            // Fall back to a rename on file systems without hard links.
            Err(_) if !path.exists() => fs::rename(&draft, &path).map(|()| true),
            linked => linked.map(|()| true),
        };
        let _ = fs::remove_file(&draft);
        let synced = linked.and_then(|is_kept| outvote_fsync::sync_directory(&self.folder).map(|()| is_kept));
        synced.map_err(|error| files::cannot("write", &path, &error))
    }

    /// Sets the identity to use when `--as` is omitted.
    pub fn set_default(&self, name: &str) -> Result<(), Failure> {
        let folder = File::open(&self.folder).map_err(|error| files::cannot("open", &self.folder, &error))?;
        // Serialise concurrent writers, if the file system supports locks.
        let _ = folder.lock();
        files::replace(&self.folder.join(DEFAULT_FILE), name.as_bytes())
    }

    fn open(&self, name: String) -> Result<Identity, Failure> {
        Ok(Identity { keys: Arc::new(self.read(&name)?), file: self.path(&name), name })
    }

    fn read(&self, name: &str) -> Result<KeyPair, Failure> {
        KeyFile::load(&self.path(name), KeyRole::Client).map_err(|error| match error {
            KeyFileError::Missing { path } => Failure::usage(format!(
                "there is no identity `{name}` here (no {}): `outvote chat register {}` makes one{}",
                path.display(),
                shell_word(name),
                self.known()
            )),
            other => Failure::usage(other),
        })
    }

    fn known(&self) -> String {
        let names = self.names();
        if names.is_empty() { String::new() } else { format!("; known here: {}", names.join(", ")) }
    }

    fn default_name(&self) -> Result<String, Failure> {
        if let Ok(name) = files::read(&self.folder.join(DEFAULT_FILE), files::NOTE_BYTES_MAX) {
            return Ok(name);
        }
        match self.names().as_slice() {
            [name] => Ok(name.clone()),
            [] => {
                Err(Failure::usage("there is no identity here yet: `outvote chat register NAME` makes one"))
            }
            names => {
                Err(Failure::usage(format!("who are you? Say --as NAME; known here: {}", names.join(", "))))
            }
        }
    }

    fn files(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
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
fn set_aside_if_cut(path: &Path) -> bool {
    let is_malformed = matches!(KeyFile::load(path, KeyRole::Client), Err(KeyFileError::Malformed { .. }));
    let is_short = fs::metadata(path).is_ok_and(|file| file.len() <= files::NOTE_BYTES_MAX);
    let is_cut = is_malformed && is_short && fs::read(path).is_ok_and(|bytes| !bytes.ends_with(b"\n"));
    is_cut && fs::rename(path, path.with_extension("cut")).is_ok()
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
