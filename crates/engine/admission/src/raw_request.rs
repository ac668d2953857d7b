//! Splits a `Submit` message into its requests, without decoding or hashing their operations.

use outvote_types::client::MAX_REQUESTS_PER_MESSAGE;
use outvote_types::limits::MAX_OPERATIONS_PER_REQUEST;
use outvote_types::{Nonce, PublicKey, SALT_BYTES, SALT_MARK, Signature, nested};

/// The bytes of an operation's author: a key and a signature.
const AUTHOR_BYTES: usize = 96;
const SIGNATURE_BYTES: usize = 64;
/// The memory that the queue needs for a request, apart from its bytes.
const OVERHEAD_BYTES: usize = 768;

/// An encoded request. Nothing that it claims has been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RawRequest {
    /// The key of the request's session.
    pub session: PublicKey,
    /// The request's number in that session.
    pub nonce: Nonce,
    /// The number of operations in the request.
    pub operations: usize,
    /// The request's encoding, which ends with its signature.
    pub bytes: Vec<u8>,
}

impl RawRequest {
    /// Returns the requests of a `Submit` message, or `None` if the message is malformed.
    #[must_use]
    pub fn split(message: &[u8]) -> Option<Vec<Self>> {
        let (count, mut rest) = split_length(message.get(1..)?)?;
        if count > MAX_REQUESTS_PER_MESSAGE {
            return None;
        }
        let mut requests = Vec::with_capacity(count);
        for _ in 0..count {
            let request = Self::first_of(rest)?;
            rest = &rest[request.bytes.len()..];
            requests.push(request);
        }
        rest.is_empty().then_some(requests)
    }

    fn first_of(bytes: &[u8]) -> Option<Self> {
        let (session, rest) = bytes.split_first_chunk()?;
        let (nonce, rest) = rest.split_first_chunk()?;
        let (marked, rest) = split_length(rest)?;
        let salt_bytes = if marked & SALT_MARK as usize == 0 { 0 } else { SALT_BYTES };
        let mut rest = rest.get(salt_bytes..)?;
        let operations = marked & !((nested::MARK | SALT_MARK) as usize);
        // Decoding would reject the request too, but its size would first fill the window.
        if operations > MAX_OPERATIONS_PER_REQUEST {
            return None;
        }
        for _ in 0..operations {
            let (has_author, tail) = rest.split_first()?;
            let author_bytes = if *has_author == 0 { 0 } else { AUTHOR_BYTES };
            let (_is_query, tail) = tail.get(author_bytes..)?.split_first()?;
            let (payload_bytes, tail) = split_length(tail)?;
            rest = tail.get(payload_bytes..)?;
        }
        let bytes = bytes.get(..bytes.len() - rest.len() + SIGNATURE_BYTES)?.to_vec();
        Some(Self {
            session: PublicKey(*session),
            nonce: Nonce(u64::from_le_bytes(*nonce)),
            operations,
            bytes,
        })
    }

    pub(crate) fn has_signature(&self, signature: &Signature) -> bool {
        self.bytes.ends_with(&signature.0)
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        self.bytes.len() + OVERHEAD_BYTES
    }
}

/// Splits off the length with which an encoded list begins.
fn split_length(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let (length, rest) = bytes.split_first_chunk::<4>()?;
    Some((usize::try_from(u32::from_le_bytes(*length)).ok()?, rest))
}
