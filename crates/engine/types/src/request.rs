//! Client requests: one or more operations, signed together with one session key and one nonce.

use crate::bounded::{Blob, BoundedVec};
use crate::byte_storage::SharedBuffer;
use crate::digest::Digest;
use crate::hashed::Hashed;
use crate::id::Nonce;
use crate::limits::{MAX_OPERATION_BYTES, MAX_OPERATIONS_PER_REQUEST};
use crate::nested;
use crate::signing::{Domain, Kind, PublicKey, Signature};
use alloc::boxed::Box;
use borsh::io::{Error, ErrorKind, Read, Result, Write};
use borsh::{BorshDeserialize, BorshSerialize};

/// The size of a request's salt.
pub const SALT_BYTES: usize = 16;
/// M19: the bit in a request's encoded number of operations that says that a salt follows.
pub const SALT_MARK: u32 = 1 << 30;

/// An author's signature on a single operation that is submitted through someone else's session.
///
/// The signature covers the session, the nonce and the operation's index in the request, so the
/// session's owner can neither replay nor reorder the operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Author {
    /// The author's key.
    pub key: PublicKey,
    /// The author's signature on [`Operation::author_signing_bytes`].
    pub signature: Signature,
}

/// One operation within a request.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Operation {
    /// The operation's author, if different from the session key. It is boxed to keep operations
    /// small in memory: most have no author, and an attacker can fit a million empty 6-byte
    /// operations into one message.
    pub author: Option<Box<Author>>,
    /// Must be false. It is true for an *ordered query*, which replicas refuse to order, but still
    /// execute if they find it in a block (R14).
    pub query: bool,
    /// The operation, in the application's encoding.
    pub payload: Blob<MAX_OPERATION_BYTES>,
}

impl Operation {
    /// Returns the size of an operation's canonical encoding in bytes.
    pub(crate) const fn encoded_bytes(has_author: bool, payload_bytes: usize) -> usize {
        6 + payload_bytes + if has_author { 96 } else { 0 }
    }

    /// Returns the bytes that an author signs for the operation at `index` in the request
    /// identified by `session` and `nonce`.
    #[must_use]
    pub fn author_signing_bytes(
        &self,
        domain: &Domain,
        session: &PublicKey,
        nonce: Nonce,
        index: u32,
    ) -> [u8; 65] {
        // M10: cover the session, nonce and index, so that the signed operation cannot be replayed
        // elsewhere.
        let body = Digest::of_parts(&[
            &session.0,
            &nonce.0.to_le_bytes(),
            &index.to_le_bytes(),
            &[u8::from(self.query)],
            &Digest::of(&self.payload).0,
        ]);
        domain.signing_bytes(Kind::Operation, &body)
    }
}

/// The signed part of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestBody {
    /// The session key, which signs the request.
    pub session: PublicKey,
    /// The request's number within its session. Nonces start at 1 and have no gaps.
    pub nonce: Nonce,
    /// Random bytes that only affect the request's ID (M19). They make it differ from the ID of an
    /// equal request (R13), and keep strangers from confirming a guess of the operations (R16).
    pub salt: Option<[u8; SALT_BYTES]>,
    /// The operations, in execution order. There must be at least one.
    pub operations: BoundedVec<Operation, MAX_OPERATIONS_PER_REQUEST>,
}

impl RequestBody {
    /// Returns the request's ID, which is the digest of this body.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of_canonical(self)
    }
}

/// Encodes a body, and sets the bits of `mark` in its number of operations.
pub(crate) struct BodyEncoding<'a> {
    pub(crate) body: &'a RequestBody,
    pub(crate) mark: u32,
    /// The encoding of the body's operations, if it is known.
    pub(crate) buffer: Option<&'a SharedBuffer>,
}

impl BorshSerialize for BodyEncoding<'_> {
    fn serialize<W: Write>(&self, writer: &mut W) -> Result<()> {
        let RequestBody { session, nonce, salt, operations } = self.body;
        let count = u32::try_from(operations.len()).map_err(|_| ErrorKind::InvalidInput)?;
        let salt_mark = if salt.is_some() { SALT_MARK } else { 0 };
        (session, nonce, count | salt_mark | self.mark).serialize(writer)?;
        if let Some(salt) = salt {
            writer.write_all(salt)?;
        }
        match self.buffer {
            Some(buffer) => writer.write_all(buffer),
            None => operations.iter().try_for_each(|operation| operation.serialize(writer)),
        }
    }
}

/// The part of an encoded body that precedes its operations.
pub(crate) struct BodyHead {
    pub(crate) session: PublicKey,
    pub(crate) nonce: Nonce,
    pub(crate) salt: Option<[u8; SALT_BYTES]>,
    /// The number of operations, which is within its limit.
    pub(crate) count: usize,
    pub(crate) is_marked: bool,
}

impl BodyHead {
    /// Decodes a head whose number of operations may have the bit `mark`.
    pub(crate) fn read<R: Read>(mark: u32, reader: &mut R) -> Result<Self> {
        let (session, nonce, marked) = <(PublicKey, Nonce, u32)>::deserialize_reader(reader)?;
        let count = usize::try_from(marked & !(mark | SALT_MARK))
            .ok()
            .filter(|count| *count <= MAX_OPERATIONS_PER_REQUEST)
            .ok_or_else(|| Error::new(ErrorKind::InvalidData, "a length exceeds its bound"))?;
        let salt = if marked & SALT_MARK == 0 {
            None
        } else {
            Some(<[u8; SALT_BYTES]>::deserialize_reader(reader)?)
        };
        Ok(Self { session, nonce, salt, count, is_marked: marked & mark != 0 })
    }
}

impl BorshSerialize for RequestBody {
    fn serialize<W: Write>(&self, writer: &mut W) -> Result<()> {
        BodyEncoding { body: self, mark: 0, buffer: None }.serialize(writer)
    }
}

impl BorshDeserialize for RequestBody {
    fn deserialize_reader<R: Read>(reader: &mut R) -> Result<Self> {
        let BodyHead { session, nonce, salt, count, .. } = BodyHead::read(0, reader)?;
        // The owner of a bare body can take its operations apart, so they share no buffer.
        Ok(Self { session, nonce, salt, operations: BoundedVec::read_items(count, reader)? })
    }
}

/// A client's signed request, which contains one or more operations.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Request {
    /// The session key, nonce, salt and operations.
    #[borsh(serialize_with = "nested::write_body", deserialize_with = "nested::read_body")]
    pub body: Hashed<RequestBody>,
    /// The session key's signature on the body, made with [`Kind::Request`] in the client signing
    /// domain.
    pub signature: Signature,
}

impl Request {
    /// Returns the request's ID, which is the digest of its body and excludes its signature.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.body.digest()
    }

    /// Returns every `(key, signed bytes, signature)` that must verify for this request to be
    /// valid: first the session's, then the authors'.
    pub fn signatures(&self, domain: &Domain) -> impl Iterator<Item = (PublicKey, [u8; 65], Signature)> {
        let body = &self.body;
        let bytes = domain.signing_bytes(Kind::Request, &nested::signed_digest(body));
        let own = (body.session, bytes, self.signature);
        let authors = body.operations.iter().zip(0u32..).filter_map(move |(operation, index)| {
            let author = operation.author.as_deref()?;
            let bytes = operation.author_signing_bytes(domain, &body.session, body.nonce, index);
            Some((author.key, bytes, author.signature))
        });
        core::iter::once(own).chain(authors)
    }

    /// Returns the size of the request's canonical encoding in bytes.
    #[must_use]
    pub fn encoded_bytes(&self) -> usize {
        let bytes_of = |one: &Operation| Operation::encoded_bytes(one.author.is_some(), one.payload.len());
        let operations = match self.body.buffer() {
            Some(buffer) => buffer.len(),
            None => self.body.operations.iter().map(bytes_of).sum(),
        };
        64 + 32 + 8 + 4 + self.body.salt.map_or(0, |_| SALT_BYTES) + operations
    }
}
