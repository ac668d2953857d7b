//! The client session that sends an import. Its key stays on disk until the import is complete.
//!
//! Requests of an interrupted import may still commit later. Before the room is read again, that
//! session's nonces are therefore used up, so that none of its requests can execute any more.

use crate::error::CommandError;
use outvote::{Client, ClientError, KeyPair, Operation, Outcome};
use outvote_chat::ChatQuestion;
use outvote_command::files;
use outvote_types::Blob;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The maximum number of a session's requests that can be held waiting for an earlier one (`HOLD`
/// in the protocol).
const HELD_MAX: usize = 64;
/// How many times the outcome of one such request is requested.
const ATTEMPTS_MAX: u32 = 10;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Saved {
    session_secret: String,
    session_key: String,
}

/// The file that stores the session of an unfinished import.
pub(super) struct Unfinished {
    path: PathBuf,
    session: Option<Arc<KeyPair>>,
}

impl Unfinished {
    /// Reads the file. A missing file means that no import is unfinished.
    pub(super) fn load(path: &Path) -> Result<Self, CommandError> {
        let session = files::read_secret(path)?.map(|text| {
            let saved = serde_json::from_str(&text).map_err(|error| error.to_string());
            saved.and_then(|saved: Saved| pair_of(&saved).ok_or_else(|| "its key is damaged".into())).map_err(
                |what: String| {
                    CommandError::usage(format!(
                        "{} is not a valid import session file: {what}. Restore it from a backup. \
                         Without this file, messages from a recently interrupted import could be posted \
                         twice",
                        path.display()
                    ))
                },
            )
        });
        Ok(Self { path: path.into(), session: session.transpose()?.map(Arc::new) })
    }

    /// Returns true if an earlier import was interrupted.
    pub(super) const fn is_there(&self) -> bool {
        self.session.is_some()
    }

    /// Uses up the interrupted session's nonces, so that none of its requests can execute later.
    pub(super) async fn settle(&mut self, client: &Client, room: &str) -> Result<(), CommandError> {
        let Some(session) = self.session.clone() else { return Ok(()) };
        let old = client.open(session, None).await?;
        // An ordered query consumes a nonce without changing the state.
        let payload = Blob::new(ChatQuestion::Head { room: room.into() }.encode());
        let question: Vec<_> =
            payload.map(|payload| Operation { author: None, query: true, payload }).into_iter().collect();
        for _ in 0..HELD_MAX {
            let mut finished = old.start(question.clone()).finished().await?;
            for _ in 0..ATTEMPTS_MAX {
                if finished.outcome != Outcome::Pending {
                    break;
                }
                finished = old.ask_again(finished.ticket).await?;
            }
            if finished.outcome == Outcome::Pending {
                return Err(ClientError::Deadline.into());
            }
        }
        old.close();
        self.end()
    }

    /// Creates a new session key, and saves it before anything is sent with it.
    pub(super) fn begin(&mut self) -> Result<Arc<KeyPair>, CommandError> {
        let pair = KeyPair::generate().map_err(|error| {
            CommandError::failed(format!(
                "the operating system's random number \
                generator failed: {error}"
            ))
        })?;
        let saved =
            Saved { session_secret: hex::encode(&pair.seed()[..]), session_key: pair.public_key().to_hex() };
        let text = serde_json::to_string(&saved).map_err(CommandError::failed)?;
        files::replace(&self.path, text.as_bytes())?;
        let pair = Arc::new(pair);
        self.session = Some(Arc::clone(&pair));
        Ok(pair)
    }

    /// Deletes the session file. Call this once every outcome is known.
    pub(super) fn end(&mut self) -> Result<(), CommandError> {
        self.session = None;
        std::fs::remove_file(&self.path).map_err(|error| files::cannot("remove", &self.path, &error).into())
    }
}

/// Decodes the key pair. Returns `None` unless the stored public key matches the secret.
fn pair_of(saved: &Saved) -> Option<KeyPair> {
    let mut seed = [0; 32];
    hex::decode_to_slice(&saved.session_secret, &mut seed).ok()?;
    let pair = KeyPair::from_seed(seed);
    (pair.public_key().to_hex() == saved.session_key).then_some(pair)
}
