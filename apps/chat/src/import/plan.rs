//! Many messages of many people, as envelopes of one ordering session.

use super::lines::{LoggedFile, Message};
use super::stamp::stamped;
use crate::content::{Attachment, Content, Nick};
use crate::operation::{Access, ChatOperation, PIECE_BYTES};
use outvote_crypto::{Sign, sign_author};
use outvote_types::limits::{MAX_OPERATIONS_PER_REQUEST, MAX_REQUEST_BYTES};
use outvote_types::{Blob, BoundedVec, Domain, Nonce, Operation, PublicKey};
use std::collections::BTreeSet;

/// Bytes of an envelope around its operations, rounded up.
const ENVELOPE_BYTES: usize = 256;
/// Bytes of an operation around its payload: the author's key and signature, lengths and flags,
/// rounded up.
const OPERATION_BYTES: usize = 128;

/// From where a message came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin {
    /// Which of the files that were planned, from 0.
    pub file: usize,
    /// The line in it, from 1.
    pub line: u64,
}

/// One operation and who is to sign it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedOperation {
    /// The nick whose key signs it.
    pub nick: String,
    /// What it does: takes a name, opens the room, lets somebody in, or says something.
    pub operation: ChatOperation,
    /// The message's place; `None` for what is no message.
    pub origin: Option<Origin>,
}

/// Operations that travel under one nonce.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    /// In the order in which they are executed.
    pub operations: Vec<PlannedOperation>,
}

impl Envelope {
    /// Whether it opens the room.
    #[must_use]
    pub fn opens_room(&self) -> bool {
        self.operations.iter().any(|planned| matches!(planned.operation, ChatOperation::CreateRoom { .. }))
    }

    /// The operations, each signed by its author's own key for this place in this session. Each
    /// signature covers session, nonce and index, so the session that orders them can neither move
    /// nor repeat one.
    ///
    /// # Errors
    /// The nick for which `signer` has no key.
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
                .unwrap_or_else(|| unreachable!("a text of 16 KiB fits an operation of 68 KiB"));
            let mut operation = Operation { author: None, query: false, payload };
            operation.author = Some(sign_author(key, clients, session, nonce, index, &operation).into());
            Ok(operation)
        });
        operations.collect()
    }
}

/// Everything that an import sends, in order: first the registrations of people who have no name
/// yet, then the room if there is none and who is let in, then all messages in the order in which
/// they were planned.
#[derive(Clone, Debug)]
pub struct ImportPlan {
    room: String,
    operations_max: usize,
    /// Whether the chat knows a message's own time as a field: since the second rules.
    has_fields: bool,
    /// Who signs everything, where nicks do not become people.
    importer: Option<String>,
    seen: BTreeSet<String>,
    new_nicks: Vec<String>,
    /// What opens the room, and lets people in.
    opening: Vec<PlannedOperation>,
    posts: Vec<PlannedOperation>,
    files: usize,
}

impl ImportPlan {
    /// A plan for one room, with at most `operations_max` operations in an envelope. `registered`
    /// are the nicks whose keys have their name already.
    #[must_use]
    pub fn new(room: &str, operations_max: usize, registered: impl IntoIterator<Item = String>) -> Self {
        Self {
            room: room.into(),
            operations_max: operations_max.clamp(1, MAX_OPERATIONS_PER_REQUEST),
            has_fields: false,
            importer: None,
            seen: registered.into_iter().collect(),
            new_nicks: Vec::new(),
            opening: Vec::new(),
            posts: Vec::new(),
            files: 0,
        }
    }

    /// Keeps the time of each message beside its text, and not in it, where its log tells the whole
    /// of it. That takes a chat of the second rules.
    pub fn keep_times_as_fields(&mut self) {
        self.has_fields = true;
    }

    /// Has this person, who is registered, post all lines, each with its nick.
    pub fn post_as(&mut self, importer: &str) {
        self.seen.insert(importer.into());
        self.importer = Some(importer.into());
    }

    /// What is to be posted, as the bytes of its operations.
    #[must_use]
    pub fn payloads(&self) -> Vec<Vec<u8>> {
        let messages = self.posts.iter().filter(|planned| planned.origin.is_some());
        messages.map(|planned| planned.operation.encode()).collect()
    }

    /// Leaves out one message with these bytes, and the pieces of its file.
    pub fn leave_out(&mut self, payload: &[u8]) {
        if let Some(at) = self.posts.iter().position(|planned| planned.operation.encode() == payload) {
            let before = self.posts[..at].iter().rposition(|planned| planned.origin.is_some());
            self.posts.drain(before.map_or(0, |before| before + 1)..=at);
        }
    }

    /// Opens the room first, for everybody. It belongs to `owner`.
    pub fn open_room(&mut self, owner: &str) {
        self.introduce(owner);
        let operation = ChatOperation::CreateRoom { room: self.room.clone(), access: Access::Public };
        self.opening.push(PlannedOperation { nick: owner.into(), operation, origin: None });
    }

    /// Lets these people into the room before anybody speaks. `inviter` looks after it.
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

    /// Adds the messages of the next file, in its order.
    pub fn add_file(&mut self, messages: impl IntoIterator<Item = Message>) {
        let file = self.files;
        self.files += 1;
        for Message { nick, text, time, line, file: sent } in messages {
            let (nick, named) = match self.importer.clone() {
                Some(importer) if importer != nick => (importer, Some(Nick(nick))),
                _ => (nick, None),
            };
            self.introduce(&nick);
            let said = time.as_wall().filter(|_| self.has_fields);
            let content = match (said, sent) {
                (Some(_), Some(sent)) => {
                    self.store(&nick, &sent);
                    Some(Content::File(Attachment { said, reply: None, ..sent.about.clone() }))
                }
                (Some(_), None) => Some(Content::Text { text: text.clone(), reply: None, said }),
                (None, _) => named.as_ref().map(|_| Content::text(stamped(time, text.clone()))),
            };
            let room = self.room.clone();
            let bytes =
                |content: Content| named.map_or_else(|| content.encode(), |named| named.behind(&content));
            let operation = match content.map(bytes).and_then(Blob::new) {
                Some(content) => ChatOperation::PostContent { room, notify: BoundedVec::default(), content },
                None => ChatOperation::Post { room, text: stamped(time, text) },
            };
            self.posts.push(PlannedOperation { nick, operation, origin: Some(Origin { file, line }) });
        }
    }

    /// Stores the pieces of a file before its message is posted.
    fn store(&mut self, nick: &str, sent: &LoggedFile) {
        let (file, size) = (sent.about.file, sent.about.size);
        for (piece, number) in sent.bytes.chunks(PIECE_BYTES).zip(0u16..) {
            let data = Blob::new(piece.to_vec()).unwrap_or_default();
            let operation = ChatOperation::PutPiece { room: self.room.clone(), file, size, number, data };
            self.posts.push(PlannedOperation { nick: nick.into(), operation, origin: None });
        }
    }

    /// The nicks that are to be registered, in the order in which they first spoke: each needs a
    /// fresh key.
    #[must_use]
    pub fn new_nicks(&self) -> &[String] {
        &self.new_nicks
    }

    /// The messages that are to be posted.
    #[must_use]
    pub fn messages(&self) -> usize {
        self.posts.iter().filter(|planned| planned.origin.is_some()).count()
    }

    /// The envelopes, in the order in which one session must send them. A registration never shares
    /// an envelope with a post.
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

/// Fills one envelope after the other.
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

/// Bytes of an operation in its envelope, rounded up.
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
