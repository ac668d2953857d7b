//! H40: prepares a user's pending operations for a successor, which may lack the old cluster's last
//! blocks. New messages there get the indices of lost ones, and new blocks their numbers.

use super::chat_session::ChatSession;
use super::outbox::substitute;
use crate::error::{Error, ErrorKind};
use crate::store::{Attempt, QueueDir, RoomNames, UNSENT, UPLOADS, UploadsDir};
use outvote_chat_core::{ChatOperation, Content, Reported};
use outvote_sdk::Digest;
use outvote_sdk::protocol::{Blob, encode};
use outvote_sdk::unstable::directory::Identity;
use std::collections::BTreeMap;

const DROPPED: &str = "it refers to a message that may have been lost when the chat moved to a successor. Check \
    whether it has taken effect earlier, and repeat it if necessary";

impl ChatSession {
    /// Rewrites the files that still have an earlier cluster's names, so this precedes
    /// [`Identity::migrate_files`]. Repeating it changes nothing.
    pub(super) fn prepare_pending(&self, me: &Identity, cluster: &Digest) -> Result<(), Error> {
        let mut dropped = BTreeMap::new();
        let mut detach = |operation: &ChatOperation| {
            let detached = without_reference(operation);
            if detached.is_none() {
                dropped.insert(operation.encode(), operation.clone());
            }
            detached
        };
        let result = self.dir.earlier_clusters().into_iter().try_for_each(|(before, last_shared)| {
            let left = |extension| {
                let is_left = |path: &std::path::PathBuf| {
                    path.exists()
                        && !me.data_file(cluster, extension).exists()
                        && self.dir.may_have_lost_blocks(&before)
                };
                Some(me.data_file(&before, extension)).filter(is_left)
            };
            if let Some(path) = left(UNSENT) {
                QueueDir(path).rewrite(|operation, attempts| {
                    let detached = detach(operation)?;
                    rewind(attempts, last_shared.0, operation, &detached);
                    Some(detached)
                })?;
            }
            if left(Identity::OUTBOX).is_some() {
                me.replace_waiting(&before, |bytes| {
                    let operation = ChatOperation::decode(bytes).ok()?;
                    let detached = detach(&operation).unwrap_or_else(|| substitute(operation.room()));
                    (detached != operation).then(|| detached.encode())
                })?;
            }
            left(UPLOADS).map_or(Ok(()), |path| UploadsDir(path).detach_replies())
        });
        for operation in dropped.values() {
            self.frontend.queue_outcome(
                operation,
                Err(Error::new(ErrorKind::Directory, DROPPED)),
                &RoomNames::default(),
            );
        }
        result
    }
}

/// Makes the sender search all of the successor's blocks for an unencrypted attempt, which the
/// outbox may yet deliver there in its `detached` form. An encrypted attempt has expired instead.
fn rewind(
    attempts: &mut Vec<Attempt>,
    last_shared: u64,
    operation: &ChatOperation,
    detached: &ChatOperation,
) {
    let digest = |operation: &ChatOperation| match operation {
        ChatOperation::Post { text, .. } => Some(Digest::of(&Content::text(text).encode())),
        ChatOperation::PostContent { content, .. } => Some(Digest::of(content)),
        _ => None,
    };
    let unencrypted = attempts.iter().filter(|attempt| Some(attempt.content) == digest(operation));
    let after = unencrypted.map(|attempt| attempt.after.min(last_shared)).min();
    let rewound = after.zip(digest(detached)).map(|(after, content)| Attempt { after, content });
    let new = rewound.filter(|attempt| !attempts.contains(attempt));
    attempts.extend(new);
}

/// Turns a reply into an ordinary message. Returns `None` for an operation that has no meaning
/// without the message to which it refers.
fn without_reference(operation: &ChatOperation) -> Option<ChatOperation> {
    let mut detached = operation.clone();
    let bytes = match &mut detached {
        ChatOperation::HideMessage { index, .. } if *index != u64::MAX => return None,
        ChatOperation::PostContent { content, .. } | ChatOperation::PostBlob { content, .. } => content,
        _ => return Some(detached),
    };
    let Some(mut content) = Content::read(bytes) else { return Some(detached) };
    // Optional fields, such as a file's key, follow the content.
    let trailing = bytes.get(encode(&content).len()..).unwrap_or_default().to_vec();
    match &mut content {
        Content::Edit { .. } | Content::Reaction { .. } => return None,
        Content::Text { .. } if Reported::read(bytes).is_some() => return None,
        Content::Text { reply, .. } => *reply = None,
        Content::File(file) => file.reply = None,
        Content::Blob(file) => file.reply = None,
        _ => {}
    }
    *bytes = Blob::new([content.encode(), trailing].concat())?;
    Some(detached)
}
