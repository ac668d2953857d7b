//! Key files. A key file has three lines of text and mode 0600, and is never overwritten.
//!
//! ```text
//! outvote-key 1 consensus
//! secret <64 hexadecimal characters>
//! public <64 hexadecimal characters>
//! ```
//!
//! Loading checks the public key against the secret key, so a damaged file is detected before
//! anything is signed.

use crate::error::KeyFileError;
use crate::key::KeyPair;
use outvote_util::os::{self, UnixMode as _};
use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Read as _, Write as _};
use std::path::Path;
use zeroize::Zeroizing;

/// Maximum size of a key file in bytes. Longer files are rejected.
const MAX_KEY_FILE_BYTES: u64 = 1024;
/// The start of the first line, which identifies the file format and its version.
const HEADER: &str = "outvote-key 1 ";

/// The purpose of a key. Each key has exactly one role, which is recorded in its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyRole {
    /// Signs a replica's votes.
    Consensus,
    /// Authenticates TLS connections.
    Link,
    /// Signs a client's requests.
    Client,
}

impl KeyRole {
    /// Returns the role's name as written in a key file.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Consensus => "consensus",
            Self::Link => "link",
            Self::Client => "client",
        }
    }
}

fn check_profile(path: &Path) -> Result<(), KeyFileError> {
    if os::is_outside_profile(path) {
        Err(KeyFileError::OutsideProfile { path: path.into() })
    } else {
        Ok(())
    }
}

/// Reads and writes key files.
#[derive(Clone, Copy, Debug)]
pub struct KeyFile;

impl KeyFile {
    /// Loads a key. Rejects a file that other users can access or that belongs to another user.
    /// On Windows, rejects a file outside the user's profile instead.
    ///
    /// # Errors
    /// See [`KeyFileError`]. Each error message includes the path and suggests a fix.
    pub fn load(path: &Path, role: KeyRole) -> Result<KeyPair, KeyFileError> {
        let failed = |source| KeyFileError::Io { path: path.into(), doing: "check the owner of", source };
        Self::load_as(path, role, os::try_user_id().map_err(failed)?.unwrap_or_default())
    }

    /// Loads a key, or generates one and saves it if there is no file at `path`. A file that cannot
    /// be loaded is an error and is never replaced. The file's directory must exist.
    ///
    /// # Errors
    /// Fails in the same cases as [`KeyFile::load`] and [`KeyFile::save`].
    pub fn load_or_create(path: impl AsRef<Path>, role: KeyRole) -> Result<KeyPair, KeyFileError> {
        let path = path.as_ref();
        match Self::load(path, role) {
            Err(KeyFileError::Missing { .. }) => {}
            loaded => return loaded,
        }
        let pair = KeyPair::generate().map_err(|error| KeyFileError::Io {
            path: path.into(),
            doing: "generate a key for",
            source: std::io::Error::other(error.to_string()),
        })?;
        Self::save(path, role, &pair).map(|()| pair)
    }

    /// Like [`KeyFile::load`], but expects the file to belong to user ID `us`. This lets root
    /// inspect the keys of a service that runs as another user.
    ///
    /// # Errors
    /// Fails in the same cases as [`KeyFile::load`].
    #[doc(hidden)]
    pub fn load_as(path: &Path, role: KeyRole, us: u32) -> Result<KeyPair, KeyFileError> {
        let io = |doing| move |source| KeyFileError::Io { path: path.into(), doing, source };
        let file = File::open(path).map_err(|source| match source.kind() {
            ErrorKind::NotFound => KeyFileError::Missing { path: path.into() },
            _ => io("open")(source),
        })?;
        // Check the open file rather than the path, so that the file cannot be swapped between the
        // check and the read.
        let metadata = file.metadata().map_err(io("inspect"))?;
        if !metadata.is_file() {
            return Err(malformed(path, "it is not a regular file"));
        }
        if let Some(owner) = os::owner(&metadata).filter(|owner| *owner != us) {
            return Err(KeyFileError::Foreign { path: path.into(), owner, us });
        }
        if let Some(mode) = os::mode(&metadata).filter(|mode| mode & 0o077 != 0) {
            return Err(KeyFileError::TooOpen { path: path.into(), mode });
        }
        check_profile(path)?;
        // Allocate the full size up front, because a reallocation would leave an unwiped copy of
        // the secret in memory.
        let mut text = Zeroizing::new(Vec::with_capacity(MAX_KEY_FILE_BYTES as usize + 1));
        file.take(MAX_KEY_FILE_BYTES + 1).read_to_end(&mut text).map_err(io("read"))?;
        if text.len() as u64 > MAX_KEY_FILE_BYTES {
            return Err(malformed(path, "it is longer than any key file"));
        }
        let text = std::str::from_utf8(&text).map_err(|_| malformed(path, "it is not text"))?;
        Self::parse(path, text, role)
    }

    /// Writes a key to a new file with mode 0600, then fsyncs the file and its directory.
    ///
    /// # Errors
    /// Fails if the file already exists, if it is outside the user's profile on Windows, or if an
    /// I/O error occurs.
    pub fn save(path: &Path, role: KeyRole, pair: &KeyPair) -> Result<(), KeyFileError> {
        check_profile(path)?;
        let io = |doing| move |source| KeyFileError::Io { path: path.into(), doing, source };
        let mut file = OpenOptions::new().write(true).create_new(true).unix_mode(0o600).open(path).map_err(
            |source| match source.kind() {
                ErrorKind::AlreadyExists => KeyFileError::Exists { path: path.into() },
                _ => io("create")(source),
            },
        )?;
        let mut secret = Zeroizing::new([0u8; 64]);
        if hex::encode_to_slice(pair.seed().as_ref(), secret.as_mut()).is_err() {
            unreachable!("32 bytes are 64 hexadecimal characters");
        }
        let mut text = Zeroizing::new(Vec::with_capacity(MAX_KEY_FILE_BYTES as usize));
        text.extend_from_slice(HEADER.as_bytes());
        text.extend_from_slice(role.word().as_bytes());
        text.extend_from_slice(b"\nsecret ");
        text.extend_from_slice(secret.as_ref());
        text.extend_from_slice(b"\npublic ");
        text.extend_from_slice(pair.public_key().to_hex().as_bytes());
        text.push(b'\n');
        file.write_all(&text).and_then(|()| outvote_util::fs::sync_all(&file)).map_err(|error| {
            // Remove the partial file, which is useless and would make the next attempt fail.
            let _ = fs::remove_file(path);
            io("write")(error)
        })?;
        let directory =
            path.parent().filter(|directory| !directory.as_os_str().is_empty()).unwrap_or(Path::new("."));
        outvote_util::fs::sync_directory(directory).map_err(io("sync the directory of"))
    }

    /// Parses the contents of a key file. `path` is only used in error messages.
    ///
    /// # Errors
    /// Fails if `text` is not a valid key for `role`.
    pub fn parse(path: &Path, text: &str, role: KeyRole) -> Result<KeyPair, KeyFileError> {
        let mut lines = text.lines();
        let header = lines.next().unwrap_or_default();
        let found = header.strip_prefix(HEADER).ok_or_else(|| {
            malformed(
                path,
                "its first line is not `outvote-key 1 <role>`, so it comes from another program or a \
                 newer version",
            )
        })?;
        if found != role.word() {
            let found = found.chars().filter(char::is_ascii_alphanumeric).take(16).collect();
            return Err(KeyFileError::WrongRole { path: path.into(), found, expected: role.word() });
        }
        let mut seed = Zeroizing::new([0u8; 32]);
        let secret = lines.next().and_then(|line| line.strip_prefix("secret "));
        secret.and_then(|hex| hex::decode_to_slice(hex, seed.as_mut()).ok()).ok_or_else(|| {
            malformed(path, "its second line is not `secret ` and 64 hexadecimal characters")
        })?;
        let mut public = [0u8; 32];
        let line = lines.next().and_then(|line| line.strip_prefix("public "));
        line.and_then(|hex| hex::decode_to_slice(hex, &mut public).ok()).ok_or_else(|| {
            malformed(path, "its third line is not `public ` and 64 hexadecimal characters")
        })?;
        if lines.next().is_some() {
            return Err(malformed(path, "it has more than three lines"));
        }
        let pair = KeyPair::from_seed(*seed);
        if pair.public_key().0 != public {
            return Err(malformed(
                path,
                "its public key does not match its secret key, so the file is damaged",
            ));
        }
        Ok(pair)
    }
}

fn malformed(path: &Path, reason: &'static str) -> KeyFileError {
    KeyFileError::Malformed { path: path.into(), reason }
}
