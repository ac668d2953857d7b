//! The block type: client operations and their position in the chain.

use bytes::{BufMut, Bytes};
use commonware_codec::{Buf, BufsMut, EncodeSize, Error, FixedSize as _, Read, ReadExt as _, Write};
use commonware_consensus::types::Height;
use commonware_consensus::{BoundedBlock, Heightable};
use commonware_cryptography::blake3::Digest;
use commonware_cryptography::{Blake3, Digested, Digestible, Hasher as _};

/// The maximum size of a block's operations, including their length prefixes.
pub(crate) const BODY_MAX: usize = 4 << 20;
/// The size of an operation's length prefix.
pub(crate) const LENGTH_BYTES: usize = size_of::<u32>();
/// The maximum size of the body's length prefix.
const VARINT_MAX: usize = 5;
/// The encoded size of the parent, height and view.
const HEAD_BYTES: usize = Digest::SIZE + 2 * u64::SIZE;

/// A block of client operations.
#[derive(Clone, Debug)]
pub(crate) struct Block {
    pub(crate) parent: Digest,
    pub(crate) height: u64,
    /// The view in which the block was proposed.
    pub(crate) view: u64,
    /// The operations, each with a length prefix.
    pub(crate) body: Bytes,
}

impl Block {
    pub(crate) fn genesis() -> Digested<Self> {
        Self { parent: Blake3::hash(&[]), height: 0, view: 0, body: Bytes::new() }.sealed()
    }

    pub(crate) fn sealed(self) -> Digested<Self> {
        let digest = self.digest();
        Digested::precomputed(self, digest)
    }

    /// Adds an operation of less than [`BODY_MAX`] bytes to a body.
    pub(crate) fn append(body: &mut Vec<u8>, operation: &[u8]) {
        body.put_u32_le(u32::try_from(operation.len()).unwrap_or(u32::MAX));
        body.put_slice(operation);
    }

    /// Iterates over the operations. Any body is valid: iteration stops at the first length that
    /// does not fit.
    pub(crate) fn operations(&self) -> impl Iterator<Item = &[u8]> {
        let mut rest = &self.body[..];
        std::iter::from_fn(move || {
            let (length, after) = rest.split_first_chunk()?;
            let (operation, after) = after.split_at_checked(u32::from_le_bytes(*length) as usize)?;
            rest = after;
            Some(operation)
        })
    }

    fn write_head(&self, out: &mut impl BufMut) {
        self.parent.write(out);
        self.height.write(out);
        self.view.write(out);
    }
}

impl Write for Block {
    fn write(&self, out: &mut impl BufMut) {
        self.write_head(out);
        self.body.write(out);
    }

    /// Avoids copying the body.
    fn write_bufs(&self, out: &mut impl BufsMut) {
        self.write_head(out);
        self.body.write_bufs(out);
    }
}

impl EncodeSize for Block {
    fn encode_size(&self) -> usize {
        HEAD_BYTES + self.body.encode_size()
    }

    fn encode_inline_size(&self) -> usize {
        HEAD_BYTES + self.body.encode_inline_size()
    }
}

impl Read for Block {
    type Cfg = ();

    fn read_cfg(from: &mut impl Buf, (): &()) -> Result<Self, Error> {
        let parent = Digest::read(from)?;
        let height = u64::read(from)?;
        let view = u64::read(from)?;
        Ok(Self { parent, height, view, body: Bytes::read_cfg(from, &(..=BODY_MAX).into())? })
    }
}

impl Digestible for Block {
    type Digest = Digest;

    fn digest(&self) -> Digest {
        let mut head = Vec::with_capacity(HEAD_BYTES);
        self.write_head(&mut head);
        // Hash the body first, because BLAKE3 is fastest on input that starts at a chunk boundary.
        Blake3::hash(&[&self.body, &head])
    }
}

impl Heightable for Block {
    fn height(&self) -> Height {
        Height::new(self.height)
    }
}

impl commonware_consensus::Block for Block {
    fn parent(&self) -> Digest {
        self.parent
    }
}

impl BoundedBlock for Block {
    fn max_encode_size((): &()) -> usize {
        HEAD_BYTES + VARINT_MAX + BODY_MAX
    }
}
