//! Packs the messages of many users into multi-operation requests, which a single client session
//! submits.

use super::message::{LoggedFile, Message};
use super::stamp::stamped;
use crate::formats::{Access, Attachment, ChatOperation, Content, MAX_SEALED_FILE_BYTES, Nick, PIECE_BYTES};
use outvote_sdk::keys::{Sign, sign_author};
use outvote_sdk::protocol::{Blob, BoundedVec, Domain, Nonce, Operation, WallTime};
use outvote_sdk::unstable::requests::{MAX_OPERATIONS_PER_REQUEST, MAX_REQUEST_BYTES};
use outvote_sdk::{Digest, PublicKey};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// An upper bound on a request's size in bytes, excluding its operations.
const ENVELOPE_BYTES: usize = 256;
/// An upper bound on the per-operation overhead in bytes: the author's key and signature, lengths
/// and flags.
const OPERATION_BYTES: usize = 128;
/// The total size of the files that an import sends through the log. It is half of a user's daily
/// quota (G19), which leaves room for padding.
const INLINE_BYTES_MAX: usize = 16 << 20;

/// Identifies a message in the imported files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin {
    /// The index of the file, in the order in which files were added to the plan.
    pub file: usize,
    /// The line number in that file, counting from 1.
    pub line: u64,
    /// The digest of the message's time and text, by which a later import recognises it.
    pub digest: Digest,
}

/// An unsigned operation of an import, and the user who must sign it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedOperation {
    /// The nickname of the user whose key signs the operation.
    pub nick: String,
    /// The operation, such as a registration, a room creation, an invitation or a post.
    pub operation: ChatOperation,
    /// The location of the imported message, or `None` if the operation does not post a message.
    pub origin: Option<Origin>,
}

/// A message whose file is stored as a blob. Its operation cannot be planned, because it must
/// contain the replicas' approvals of the upload.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PlannedBlob {
    /// The file and its caption.
    pub file: Arc<LoggedFile>,
    /// The time at which the message was first sent.
    pub original_time: WallTime,
    /// The original sender, if another user posts the message.
    pub sender: Option<String>,
}

/// A multi-operation request: operations that are submitted together under one nonce.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    /// The operations, in order of execution.
    pub operations: Vec<PlannedOperation>,
}

impl Envelope {
    /// Returns true if the request contains the operation that creates the room.
    #[must_use]
    pub fn opens_room(&self) -> bool {
        self.operations.iter().any(|planned| matches!(planned.operation, ChatOperation::CreateRoom { .. }))
    }

    /// Signs each operation with its author's key. A signature covers the session, the nonce and
    /// the operation's index, so the submitting session cannot reorder or replay an operation.
    ///
    /// # Errors
    /// Fails if `signer` has no key for a nickname. The error is that nickname.
    pub fn sign<'k, S: Sign + ?Sized + 'k>(
        &self,
        clients: &Domain,
        session: &PublicKey,
        nonce: Nonce,
        signer: impl Fn(&str) -> Option<&'k S>,
    ) -> Result<Vec<Operation>, String> {
        let operations = self.operations.iter().zip(0u32..).map(|(planned, index)| {
            let key = signer(&planned.nick).ok_or_else(|| planned.nick.clone())?;
            let payload = Blob::new(planned.operation.encode())
                .unwrap_or_else(|| unreachable!("a text of 16 KiB fits into an operation of 68 KiB"));
            let mut operation = Operation { author: None, query: false, payload };
            operation.author = Some(sign_author(key, clients, session, nonce, index, &operation).into());
            Ok(operation)
        });
        operations.collect()
    }
}

/// The operations of an import, in order: registering new users, then creating the room if
/// necessary and inviting users, and finally posting the messages in the order in which they were
/// added.
#[derive(Clone, Debug)]
pub struct ImportPlan {
    room: String,
    operations_max: usize,
    /// The user who posts all messages, if nicknames are not registered as separate users.
    importer: Option<String>,
    seen: BTreeSet<String>,
    new_nicks: Vec<String>,
    /// The operations that create the room and invite users.
    opening: Vec<PlannedOperation>,
    posts: Vec<PlannedOperation>,
    files: usize,
    blobs: BTreeMap<Origin, PlannedBlob>,
    /// The total size of the files that go through the log.
    inline_bytes: usize,
}

impl ImportPlan {
    /// Creates a plan for one room, with at most `operations_max` operations per request.
    /// `registered` lists the nicknames that are already registered.
    #[must_use]
    pub fn new(room: &str, operations_max: usize, registered: impl IntoIterator<Item = String>) -> Self {
        Self {
            room: room.into(),
            operations_max: operations_max.clamp(1, MAX_OPERATIONS_PER_REQUEST),
            importer: None,
            seen: registered.into_iter().collect(),
            new_nicks: Vec::new(),
            opening: Vec::new(),
            posts: Vec::new(),
            files: 0,
            blobs: BTreeMap::new(),
            inline_bytes: 0,
        }
    }

    /// Returns the messages whose files must be uploaded as blobs. Each replaces the operation with
    /// the same origin, which posts only the message's text.
    #[must_use]
    pub const fn blobs(&self) -> &BTreeMap<Origin, PlannedBlob> {
        &self.blobs
    }

    /// Makes one registered user post all messages, each labelled with its original sender's
    /// nickname.
    pub fn post_as(&mut self, importer: &str) {
        self.seen.insert(importer.into());
        self.importer = Some(importer.into());
    }

    /// Returns the encoded operation of each message that will be posted.
    #[must_use]
    pub fn payloads(&self) -> Vec<Vec<u8>> {
        let messages = self.posts.iter().filter(|planned| planned.origin.is_some());
        messages.map(|planned| planned.operation.encode()).collect()
    }

    /// Removes the first message whose encoded operation equals `payload`, together with the upload
    /// of its file.
    pub fn leave_out(&mut self, payload: &[u8]) {
        if let Some(at) = self.posts.iter().position(|planned| planned.operation.encode() == payload) {
            let before = self.posts[..at].iter().rposition(|planned| planned.origin.is_some());
            let removed = self.posts.drain(before.map_or(0, |before| before + 1)..=at);
            for origin in removed.filter_map(|planned| planned.origin) {
                self.blobs.remove(&origin);
            }
        }
    }

    /// Removes the messages for which `is_left_out` returns true, together with their files. It is
    /// called once for each message, in order.
    pub fn leave_out_if(&mut self, mut is_left_out: impl FnMut(Origin) -> bool) {
        // A file's pieces precede its message.
        let mut pieces = Vec::new();
        for planned in std::mem::take(&mut self.posts) {
            match planned.origin {
                None => pieces.push(planned),
                Some(origin) if is_left_out(origin) => {
                    pieces.clear();
                    self.blobs.remove(&origin);
                }
                Some(_) => self.posts.extend(pieces.drain(..).chain([planned])),
            }
        }
    }

    /// Creates the room before posting, as a public room owned by `owner`.
    pub fn open_room(&mut self, owner: &str) {
        self.introduce(owner);
        let operation = ChatOperation::CreateRoom { room: self.room.clone(), access: Access::Public };
        self.opening.push(PlannedOperation { nick: owner.into(), operation, origin: None });
    }

    /// Invites these users before any message is posted. `inviter` must be a moderator or an owner
    /// of the room.
    pub fn invite(&mut self, inviter: &str, people: impl IntoIterator<Item = PublicKey>) {
        self.opening.extend(people.into_iter().map(|member| {
            let operation = ChatOperation::Invite { room: self.room.clone(), member };
            PlannedOperation { nick: inviter.into(), operation, origin: None }
        }));
    }

    fn introduce(&mut self, nick: &str) {
        if self.seen.insert(nick.into()) {
            self.new_nicks.push(nick.into());
        }
    }

    /// Appends the messages of another file to the plan, keeping their order. A message's original
    /// time is stored in a field if the log has the full date, and otherwise in front of the text.
    pub fn add_file(&mut self, messages: impl IntoIterator<Item = Message>) {
        let file = self.files;
        self.files += 1;
        for Message { nick, text, time, line, file: sent } in messages {
            let (nick, named) = match self.importer.clone() {
                Some(importer) if importer != nick => (importer, Some(Nick(nick))),
                _ => (nick, None),
            };
            self.introduce(&nick);
            let origin = Origin { file, line, digest: Digest::of_canonical(&(time.to_string(), &text)) };
            let original_time = time.as_wall();
            let content = match (original_time, sent) {
                (Some(time), Some(sent)) if self.needs_blob(&sent) => {
                    let sender = named.as_ref().map(|nick| nick.0.clone());
                    let blob = PlannedBlob { file: sent, original_time: time, sender };
                    self.blobs.insert(origin, blob);
                    Some(Content::Text { text: text.clone(), reply: None, original_time })
                }
                (Some(_), Some(sent)) => {
                    self.store(&nick, &sent);
                    Some(Content::File(Attachment { original_time, reply: None, ..sent.about.clone() }))
                }
                (Some(_), None) => Some(Content::Text { text: text.clone(), reply: None, original_time }),
                (None, _) => named.as_ref().map(|_| Content::text(stamped(time, text.clone()))),
            };
            let room = self.room.clone();
            let bytes =
                |content: Content| named.map_or_else(|| content.encode(), |named| named.behind(&content));
            let operation = match content.map(bytes).and_then(Blob::new) {
                Some(content) => ChatOperation::PostContent { room, notify: BoundedVec::default(), content },
                None => ChatOperation::Post { room, text: stamped(time, text) },
            };
            self.posts.push(PlannedOperation { nick, operation, origin: Some(origin) });
        }
    }

    /// Small files stay in the log, where a later import can recognise their deleted messages.
    fn needs_blob(&self, sent: &LoggedFile) -> bool {
        let most = MAX_SEALED_FILE_BYTES.min(INLINE_BYTES_MAX.saturating_sub(self.inline_bytes));
        !(1..=most).contains(&sent.bytes.len())
    }

    /// Adds the operations that upload a file, which must precede the file's message.
    fn store(&mut self, nick: &str, sent: &LoggedFile) {
        let file = sent.about.file;
        let size = sent.about.size;
        self.inline_bytes += sent.bytes.len();
        for (piece, number) in sent.bytes.chunks(PIECE_BYTES).zip(0u16..) {
            let data = Blob::new(piece.to_vec()).unwrap_or_default();
            let operation = ChatOperation::PutPiece { room: self.room.clone(), file, size, number, data };
            self.posts.push(PlannedOperation { nick: nick.into(), operation, origin: None });
        }
    }

    /// Returns the nicknames that must be registered, in order of first appearance. Each needs a
    /// newly generated key.
    #[must_use]
    pub fn new_nicks(&self) -> &[String] {
        &self.new_nicks
    }

    /// Returns the number of messages that will be posted.
    #[must_use]
    pub fn messages(&self) -> usize {
        self.posts.iter().filter(|planned| planned.origin.is_some()).count()
    }

    /// Packs the plan into requests, which a single session must submit in this order.
    /// Registrations and posts never share a request.
    pub fn envelopes(self) -> impl Iterator<Item = Envelope> {
        let operations_max = self.operations_max;
        let registrations = self.new_nicks.into_iter().map(|nick| {
            let operation = ChatOperation::Register { name: nick.clone() };
            PlannedOperation { nick, operation, origin: None }
        });
        let registrations = Packed { operations: registrations.peekable(), operations_max };
        let packed =
            |operations: Vec<_>| Packed { operations: operations.into_iter().peekable(), operations_max };
        registrations.chain(packed(self.opening)).chain(packed(self.posts))
    }
}

/// An iterator that greedily packs operations into requests, within the count and size limits.
struct Packed<I: Iterator<Item = PlannedOperation>> {
    operations: std::iter::Peekable<I>,
    operations_max: usize,
}

impl<I: Iterator<Item = PlannedOperation>> Iterator for Packed<I> {
    type Item = Envelope;

    fn next(&mut self) -> Option<Envelope> {
        let mut operations = Vec::new();
        let mut bytes = ENVELOPE_BYTES;
        while operations.len() < self.operations_max {
            let fits = |planned: &PlannedOperation| bytes + cost(planned) <= MAX_REQUEST_BYTES;
            let Some(planned) = self.operations.next_if(fits) else { break };
            bytes += cost(&planned);
            operations.push(planned);
        }
        (!operations.is_empty()).then_some(Envelope { operations })
    }
}

/// Returns an upper bound on the bytes that an operation occupies in a request.
fn cost(planned: &PlannedOperation) -> usize {
    let text = match &planned.operation {
        ChatOperation::Post { room, text } => room.len() + text.len(),
        ChatOperation::PostContent { room, content, .. } => room.len() + content.len(),
        ChatOperation::PutPiece { room, data, .. } => room.len() + data.len(),
        ChatOperation::Invite { room, .. } => room.len() + size_of::<PublicKey>(),
        _ => planned.nick.len(),
    };
    OPERATION_BYTES + text
}
