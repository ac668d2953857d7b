//! Sends many messages to an encrypted room, several per request. K8: each request is encrypted
//! just before it is sent.

use super::pace::{OVERHEAD_BYTES, size_of_operation};
use super::retry::{Persistence, retry};
use crate::e2ee::{Device, encrypt_file};
use crate::error::Error;
use crate::session::{ChatSession, unexpected_response};
use outvote_chat_core::import::{Envelope, PlannedOperation};
use outvote_chat_core::sealed::FileKey;
use outvote_chat_core::{ChatOperation, Content, Nick, PIECE_BYTES};
use outvote_sdk::Answer;
use outvote_sdk::protocol::{Blob, BoundedVec, encode};
use outvote_sdk::unstable::requests::{MAX_OPERATIONS_PER_REQUEST, MAX_REQUEST_BYTES};
use std::collections::VecDeque;

/// Messages and files for one encrypted room, such as an import's.
pub(super) struct EncryptedBatch {
    room: String,
    remaining: VecDeque<PlannedOperation>,
}

impl EncryptedBatch {
    /// Prepares posts and file pieces for the room with this ID.
    pub(super) fn new(room: &str, planned: impl Iterator<Item = PlannedOperation>) -> Result<Self, Error> {
        Ok(Self { room: room.into(), remaining: with_encrypted_files(planned, room)? })
    }

    /// Returns the number of operations that have no result yet.
    pub(super) fn remaining(&self) -> usize {
        self.remaining.len()
    }

    /// Encrypts as many of the remaining operations as fit in a request of `limit` bytes, and at
    /// least one.
    pub(super) async fn next_request(&self, session: &ChatSession, limit: usize) -> Result<Envelope, Error> {
        retry(session, Persistence::WhileOutdated, || self.encrypt_next(session, limit)).await
    }

    /// Takes the results of the last request, and removes and returns the operations that are
    /// finished. The others go into the next request.
    pub(super) fn remove_finished(
        &mut self,
        answers: Vec<Answer>,
    ) -> impl Iterator<Item = (PlannedOperation, Answer)> {
        // All messages after an outdated one use the same key, so they are encrypted again.
        // Resending a file piece is harmless, because storing one is idempotent.
        let is_final =
            |answer: &Answer| !matches!(answer, Answer::Refused { code, .. } if code == "key-outdated");
        answers
            .into_iter()
            .take_while(is_final)
            .map_while(|answer| Some((self.remaining.pop_front()?, answer)))
    }

    async fn encrypt_next(&self, session: &ChatSession, limit: usize) -> Result<Envelope, Error> {
        let device = Device::for_session(session).await?;
        let state = device.prepare_key(session, &self.room).await?;
        let mut operations = Vec::new();
        let mut bytes = OVERHEAD_BYTES;
        for mut planned in self.remaining.iter().take(MAX_OPERATIONS_PER_REQUEST).cloned() {
            if let ChatOperation::PostContent { content, .. } | ChatOperation::PostBlob { content, .. } =
                &mut planned.operation
            {
                *content = Blob::new(device.encrypt(&state, content)?).ok_or_else(unexpected_response)?;
            }
            bytes += size_of_operation(&planned);
            if bytes > limit.min(MAX_REQUEST_BYTES) && !operations.is_empty() {
                break;
            }
            operations.push(planned);
        }
        Ok(Envelope { operations })
    }
}

/// Prepares operations for an encrypted room: encrypts each file with its own key, and converts
/// each plain post to `PostContent`.
fn with_encrypted_files(
    planned: impl Iterator<Item = PlannedOperation>,
    room: &str,
) -> Result<VecDeque<PlannedOperation>, Error> {
    let mut all = VecDeque::new();
    let mut pieces = Vec::new();
    for one in planned {
        let mut content = match &one.operation {
            ChatOperation::PutPiece { data, .. } => {
                pieces.extend_from_slice(data);
                continue;
            }
            // The blob was encrypted before its upload.
            ChatOperation::PostBlob { .. } => {
                all.push_back(one);
                continue;
            }
            ChatOperation::Post { text, .. } => Content::text(text).encode(),
            ChatOperation::PostContent { content, .. } => content.to_vec(),
            _ => return Err(unexpected_response()),
        };
        if let Some(Content::File(mut about)) = Content::read(&content) {
            let key = FileKey::generate();
            let stored = encrypt_file(&key, &mut about, &std::mem::take(&mut pieces))?;
            let file = about.file;
            let size = u32::try_from(stored.len()).unwrap_or(u32::MAX);
            for (piece, number) in stored.chunks(PIECE_BYTES).zip(0..) {
                let data = Blob::new(piece.to_vec()).unwrap_or_default();
                let operation = ChatOperation::PutPiece { room: room.into(), file, size, number, data };
                all.push_back(PlannedOperation { nick: one.nick.clone(), operation, origin: None });
            }
            content = [key.content(about), encode(&Nick::read(&content))].concat();
        }
        let content = Blob::new(content).ok_or_else(unexpected_response)?;
        let operation =
            ChatOperation::PostContent { room: room.into(), notify: BoundedVec::default(), content };
        all.push_back(PlannedOperation { operation, ..one });
    }
    Ok(all)
}
