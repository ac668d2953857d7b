//! The state that a client shares with its messages and event streams.

use crate::error::Error;
use crate::notice::Notice;
use crate::session::{ChatSession, Frontend};
use outvote_chat_core::{ChatOperation, Content, MAX_TEXT_BYTES};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::task::AbortHandle;
use tokio::time::sleep;

/// The delay before the background task tries again to send what earlier runs left queued.
const RESUME_DELAY: Duration = Duration::from_secs(1);

pub(super) type NoticeCallback = Arc<dyn Fn(&Notice) + Send + Sync>;

/// Passes notices to the user's callback, or else logs them.
#[derive(Default)]
pub(super) struct NoticeSink(pub(super) Mutex<Option<NoticeCallback>>);

impl Frontend for NoticeSink {
    fn notice(&self, notice: &Notice) {
        let callback = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        match callback {
            Some(callback) => callback(notice),
            None => tracing::warn!("{notice}"),
        }
    }
}

/// A session with its background task, which stops when the handle is dropped.
pub(super) struct Handle {
    pub(super) session: Arc<ChatSession>,
    pub(super) notices: Arc<NoticeSink>,
    task: AbortHandle,
}

impl Handle {
    pub(super) fn start(session: ChatSession, notices: Arc<NoticeSink>) -> Self {
        let session = Arc::new(session);
        let background = Arc::clone(&session);
        let task = tokio::spawn(async move {
            let resume = async {
                while background.send_queued().await.is_err() {
                    sleep(RESUME_DELAY).await;
                }
            };
            tokio::select! {
                never = background.maintain_keys_during(resume) => never,
                never = background.send_marks_forever() => never,
            }
        });
        Self { session, notices, task: task.abort_handle() }
    }

    /// Replaces the IDs of encrypted rooms in a rejection with the names that the user knows.
    pub(super) fn with_room_names(&self, error: Error) -> Error {
        error.map_reason(|reason| self.session.room_names().replace_in_text(reason))
    }

    /// Builds the operation that posts a text, optionally as a reply to the message at an index.
    pub(super) async fn compose(
        &self,
        room: &str,
        text: String,
        reply: Option<u64>,
    ) -> Result<ChatOperation, Error> {
        if text.is_empty() || text.len() > MAX_TEXT_BYTES {
            let message =
                format!("a message must have 1 to {MAX_TEXT_BYTES} bytes, but this one has {}", text.len());
            return Err(Error::invalid_input(message));
        }
        self.session.compose(room.into(), &Content::Text { text, reply, original_time: None }).await
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.task.abort();
    }
}
