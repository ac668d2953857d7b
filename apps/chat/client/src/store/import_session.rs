//! The key of the client session that sends an import. It stays on disk until the import is
//! complete, because the requests of an interrupted import may still commit later.

use super::json_file::write_json;
use crate::error::{Error, ErrorKind};
use outvote_sdk::KeyPair;
use outvote_sdk::unstable::directory::{Error as DirError, files};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::sync::Arc;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Saved {
    session_secret: String,
    session_key: String,
}

/// The file that stores the session key of an unfinished import.
pub(crate) struct ImportSessionFile(pub(crate) PathBuf);

impl ImportSessionFile {
    /// Returns the session key, or `None` if no import is unfinished.
    pub(crate) fn load(&self) -> Result<Option<Arc<KeyPair>>, Error> {
        let Some(text) = files::read_secret(&self.0)? else { return Ok(None) };
        let damaged = |reason: &str| {
            let message = format!(
                "{} is not a valid import session file: {reason}. Restore it from a backup. Without this \
                 file, messages from a recently interrupted import could be posted twice",
                self.0.display()
            );
            Error::new(ErrorKind::Directory, message)
        };
        let saved: Saved = serde_json::from_str(&text).map_err(|error| damaged(&error.to_string()))?;
        Ok(Some(Arc::new(pair_of(&saved).ok_or_else(|| damaged("its key is damaged"))?)))
    }

    /// Creates a new session key, and saves it before anything is sent with it.
    pub(crate) fn create(&self) -> Result<Arc<KeyPair>, Error> {
        let pair = KeyPair::generate().map_err(|error| DirError::Random(error.to_string()))?;
        let saved =
            Saved { session_secret: hex::encode(&pair.seed()[..]), session_key: pair.public_key().to_hex() };
        write_json(&self.0, &saved)?;
        Ok(Arc::new(pair))
    }

    /// Deletes the file. Call this once none of the session's requests can execute any more.
    pub(crate) fn remove(&self) -> Result<(), Error> {
        std::fs::remove_file(&self.0).map_err(|error| files::cannot("remove", &self.0, &error).into())
    }
}

/// Decodes the key pair. Returns `None` unless the stored public key matches the secret.
fn pair_of(saved: &Saved) -> Option<KeyPair> {
    let mut seed = [0; 32];
    hex::decode_to_slice(&saved.session_secret, &mut seed).ok()?;
    let pair = KeyPair::from_seed(seed);
    (pair.public_key().to_hex() == saved.session_key).then_some(pair)
}
