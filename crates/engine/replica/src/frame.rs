//! Encoded messages from peers, either owned by one replica or shared within a process.

use crate::intake::NOT_CANONICAL;
use outvote_types::{Message, decode};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

/// A message shared by several replicas in one process, as in the simulator. It is decoded only
/// once, with the normal decoder, and the replicas share the memory of the parts that they keep.
#[derive(Debug)]
pub struct SharedFrame {
    bytes: Arc<[u8]>,
    /// The cached result of decoding, which is `None` if the bytes are malformed.
    message: OnceLock<Option<Message>>,
}

impl SharedFrame {
    /// Wraps the bytes without decoding them yet.
    #[must_use]
    pub const fn new(bytes: Arc<[u8]>) -> Self {
        Self { bytes, message: OnceLock::new() }
    }

    /// Returns the decoded message, or `None` if the bytes are malformed.
    #[must_use]
    pub fn message(&self) -> Option<&Message> {
        // M1: the decoder accepts only the canonical encoding, and checks lengths before
        // allocating.
        self.message.get_or_init(|| decode(&self.bytes).ok()).as_ref()
    }

    /// Returns an owned copy of the decoded message. The last holder takes it without cloning.
    fn into_message(self: Arc<Self>) -> Option<Message> {
        match Arc::try_unwrap(self) {
            Ok(last) => last.message.into_inner().flatten(),
            Err(shared) => shared.message().cloned(),
        }
    }
}

impl Deref for SharedFrame {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        &self.bytes
    }
}

/// An incoming encoded message.
pub(crate) enum Frame {
    /// Bytes that only this replica has.
    Own(Vec<u8>),
    /// Bytes that other replicas in this process may share.
    Shared(Arc<SharedFrame>),
}

impl Frame {
    /// Decodes the message, and returns it if `is_wanted` accepts it.
    ///
    /// # Errors
    /// Fails if the bytes are not a canonical message encoding.
    #[inline]
    pub(crate) fn read(
        self,
        is_wanted: impl FnOnce(&Message) -> bool,
    ) -> Result<Option<Message>, &'static str> {
        match self {
            Self::Own(bytes) => {
                // M1: the decoder accepts only the canonical encoding.
                let message = decode(&bytes).map_err(|_| NOT_CANONICAL)?;
                Ok(is_wanted(&message).then_some(message))
            }
            Self::Shared(frame) => {
                let is_wanted = is_wanted(frame.message().ok_or(NOT_CANONICAL)?);
                Ok(if is_wanted { frame.into_message() } else { None })
            }
        }
    }
}

impl Default for Frame {
    fn default() -> Self {
        Self::Own(Vec::new())
    }
}

impl Deref for Frame {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        match self {
            Self::Own(bytes) => bytes,
            Self::Shared(frame) => frame,
        }
    }
}
