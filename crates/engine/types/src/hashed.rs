//! An immutable value with a cached digest.

use crate::byte_storage::SharedBuffer;
use crate::digest::Digest;
use crate::engine_rules::EngineRules;
use alloc::sync::Arc;
use borsh::io::{Read, Result, Write};
use borsh::{BorshDeserialize, BorshSerialize};
use core::fmt;
use core::ops::Deref;

/// An immutable, reference-counted value with a cached digest.
///
/// The digest is computed once, when the value is created or decoded, and clones are cheap. This
/// matters because a request passes through the gateway, the pool, a block, the log, the executor
/// and the archive, and its batch through most of them.
pub struct Hashed<T>(Arc<Inner<T>>);

struct Inner<T> {
    value: T,
    digest: Digest,
    /// The version of the rules that the value needs. It selects the digest of a batch (M12), and
    /// the form of a request (M15).
    version: EngineRules,
    /// The encoded operations of a request that was decoded into one buffer.
    buffer: Option<SharedBuffer>,
}

impl<T: BorshSerialize> Hashed<T> {
    /// Wraps `value` and computes its digest.
    #[must_use]
    pub fn new(value: T) -> Self {
        let digest = Digest::of_canonical(&value);
        Self::with_digest(value, digest, EngineRules::V1)
    }
}

impl<T> Hashed<T> {
    pub(crate) fn with_digest(value: T, digest: Digest, version: EngineRules) -> Self {
        Self::with_buffer(value, digest, version, None)
    }

    pub(crate) fn with_buffer(
        value: T,
        digest: Digest,
        version: EngineRules,
        buffer: Option<SharedBuffer>,
    ) -> Self {
        Self(Arc::new(Inner { value, digest, version, buffer }))
    }

    pub(crate) fn buffer(&self) -> Option<&SharedBuffer> {
        self.0.buffer.as_ref()
    }

    pub(crate) fn version(&self) -> EngineRules {
        self.0.version
    }

    /// Returns the SHA-256 digest of the value's canonical encoding, which serves as its ID (M5). A
    /// batch in a block may have the digest of rule M12 instead.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.0.digest
    }
}

impl<T> Clone for Hashed<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> Deref for Hashed<T> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.0.value
    }
}

impl<T: BorshSerialize> From<T> for Hashed<T> {
    fn from(value: T) -> Self {
        Self::new(value)
    }
}

impl<T: PartialEq> PartialEq for Hashed<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.digest == other.0.digest && self.0.value == other.0.value
    }
}

impl<T: Eq> Eq for Hashed<T> {}

impl<T: fmt::Debug> fmt::Debug for Hashed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.value.fmt(f)
    }
}

impl<T: BorshSerialize> BorshSerialize for Hashed<T> {
    fn serialize<W: Write>(&self, writer: &mut W) -> Result<()> {
        self.0.value.serialize(writer)
    }
}

impl<T: BorshSerialize + BorshDeserialize> BorshDeserialize for Hashed<T> {
    fn deserialize_reader<R: Read>(reader: &mut R) -> Result<Self> {
        T::deserialize_reader(reader).map(Self::new)
    }
}
