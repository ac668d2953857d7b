//! The identities of the people at this terminal: one key file each, and which of them is meant
//! when that is not said.

use crate::failure::Failure;
use crate::files;
use crate::home_folder::HomeFolder;
use outvote::{KeyPair, SessionKey};
use outvote_chat::composed;
use outvote_crypto::shell::shell_word;
use outvote_crypto::{KeyFile, KeyFileError, KeyRole};
use outvote_types::{Digest, Handover};
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The ending of an identity's file with requests that have no outcome yet.
pub const OUTBOX: &str = "outbox";
/// The ending of its file that says how far it has read each room.
pub const READ: &str = "read";
/// The ending of its file that says which messages it wants to be told of.
pub const WISHES: &str = "wishes";
/// The ending of its file with its person's lists of devices, as far as they were checked.
pub const DEVICES: &str = "devices";
/// The ending of its file with what was begun in each room and not sent.
pub const DRAFTS: &str = "drafts";
/// The ending of its file with the keys of sealed rooms.
pub const KEYRING: &str = "keyring";
/// The ending of its folder with what waits to be sealed and sent.
pub const UNSENT: &str = "unsent";
/// Names the identity that is used when `--as` is left out.
const DEFAULT_FILE: &str = "default";

/// The folder with the key files.
#[derive(Debug)]
pub struct Identities {
    folder: PathBuf,
}

/// One identity.
#[derive(Debug)]
pub struct Identity {
    /// The name that it was registered under.
    pub name: String,
    /// Its keys.
    pub keys: Arc<KeyPair>,
    /// Where its key is.
    pub file: PathBuf,
}

impl Identity {
    /// What signs for a session of this identity.
    pub fn signer(&self) -> SessionKey {
        Arc::clone(&self.keys) as SessionKey
    }

    /// A file beside the key about what it does in one cluster: in a folder that has a new one,
    /// what belongs to the old one must not count.
    pub fn file_about(&self, cluster: &Digest, what: &str) -> PathBuf {
        let session = Digest::of_parts(&[&cluster.0, &self.keys.public_key().0]).to_hex();
        self.file.with_extension(format!("{}.{what}", &session[..16]))
    }

    /// Where a cluster went on from others, what this identity noted of those counts in it: what
    /// waits for an outcome, what was read, and the keys of its rooms.
    pub fn take_along(&self, cluster: &Digest, handovers: &[Handover]) {
        for what in [OUTBOX, READ, WISHES, DEVICES, DRAFTS, KEYRING, UNSENT] {
            let own = self.file_about(cluster, what);
            for handover in handovers.iter().filter(|_| !own.exists()) {
                // Mostly there is none.
                let _ = fs::rename(self.file_about(&handover.record.committee.cluster_id(), what), &own);
            }
        }
    }
}

impl Identities {
    /// Those of this home.
    pub fn of(folder: &HomeFolder) -> Self {
        Self { folder: folder.identities() }
    }

    /// Where a name's key is. Some disks ignore case, so `ada` beside `Ada` gets a file whose name
    /// is all escapes.
    pub fn path(&self, name: &str) -> PathBuf {
        let [plain, escaped] =
            [is_plain, |_| false].map(|is_plain| format!("{}.key", file_name(name, is_plain)));
        let files = self.files();
        let is_taken = files.iter().any(|file| *file == escaped || file.eq_ignore_ascii_case(&plain));
        self.folder.join(if is_taken && !files.contains(&plain) { escaped } else { plain })
    }

    /// The name under which a key is here: as it was typed, if it was taken so, and otherwise
    /// composed.
    fn known_as(&self, typed: &str) -> String {
        if self.path(typed).exists() { typed.into() } else { composed(typed) }
    }

    /// The identity that `--as` names; without it the last registered one, or the only one.
    pub fn load(&self, wanted: Option<&str>) -> Result<Identity, Failure> {
        let name = match wanted {
            Some(name) => self.known_as(name),
            None => self.default_name()?,
        };
        self.open(name)
    }

    /// As [`Identities::load`], but nothing when there is no identity at all and none was named:
    /// who only reads needs none.
    pub fn key_if_any(&self, wanted: Option<&str>) -> Result<Option<(String, Arc<KeyPair>)>, Failure> {
        let name = match (wanted, self.default_name()) {
            (Some(name), _) => self.known_as(name),
            (None, Ok(name)) => name,
            (None, Err(_)) => return Ok(None),
        };
        let keys = self.read(&name)?;
        Ok(Some((name, Arc::new(keys))))
    }

    /// The key of a name, made now if there is none; says whether it was made.
    pub fn load_or_create(&self, name: &str) -> Result<(Identity, bool), Failure> {
        if !outvote_chat::is_name(name) {
            let max = outvote_chat::MAX_NAME_BYTES;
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

    /// Keeps a key under a name that has none; says whether it did. Another command may have been
    /// quicker, and its key stays. It is there as a whole or not at all, whatever ends this
    /// program.
    pub fn save(&self, name: &str, pair: &KeyPair) -> Result<bool, Failure> {
        files::create_private_folder(&self.folder)?;
        let path = self.path(name);
        let draft = path.with_extension(format!("{}.new", std::process::id()));
        // From a process that had this number before.
        let _ = fs::remove_file(&draft);
        KeyFile::save(&draft, KeyRole::Client, pair).map_err(|error| {
            let _ = fs::remove_file(&draft);
            match error {
                // People know the file by the name that it was to have.
                KeyFileError::Io { doing, source, .. } => {
                    Failure::usage(KeyFileError::Io { path: path.clone(), doing, source })
                }
                other => Failure::usage(other),
            }
        })?;
        let linked = match fs::hard_link(&draft, &path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
            // Some file systems know no links.
            Err(_) if !path.exists() => fs::rename(&draft, &path).map(|()| true),
            linked => linked.map(|()| true),
        };
        let _ = fs::remove_file(&draft);
        let synced = linked.and_then(|is_kept| outvote_fsync::sync_directory(&self.folder).map(|()| is_kept));
        synced.map_err(|error| files::cannot("write", &path, &error))
    }

    /// Remembers who is meant when that is not said.
    pub fn set_default(&self, name: &str) -> Result<(), Failure> {
        let folder = File::open(&self.folder).map_err(|error| files::cannot("open", &self.folder, &error))?;
        // Commands that write it at the same moment take turns, where the file system lets them.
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

    /// All that have a key here.
    pub fn names(&self) -> Vec<String> {
        let mut names: Vec<String> =
            self.files().iter().filter_map(|file| name_of(file.strip_suffix(".key")?)).collect();
        names.sort();
        names
    }
}

/// Moves away a key file whose end is missing, as an older version left it when it was killed while
/// it wrote: nothing was signed with that key yet. Says whether it did.
fn set_aside_if_cut(path: &Path) -> bool {
    let is_malformed = matches!(KeyFile::load(path, KeyRole::Client), Err(KeyFileError::Malformed { .. }));
    let is_short = fs::metadata(path).is_ok_and(|file| file.len() <= files::NOTE_BYTES_MAX);
    let is_cut = is_malformed && is_short && fs::read(path).is_ok_and(|bytes| !bytes.ends_with(b"\n"));
    is_cut && fs::rename(path, path.with_extension("cut")).is_ok()
}

/// Whether a byte means nothing to a file system.
fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_')
}

/// A file name for any name: what is not plain is written as `%` and two hexadecimal digits.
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

/// The name that a file name stands for.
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
