//! The digest of a batch under each version of the engine's rules, and the encoding that tells a
//! receiver which digest to compute (M12).

use crate::block::Batch;
use crate::bounded::BoundedVec;
use crate::digest::Digest;
use crate::engine_rules::EngineRules;
use crate::hashed::Hashed;
use crate::limits::MAX_BATCHES_PER_HEADER;
use crate::nested;
use alloc::vec::Vec;
use borsh::io::{Error, ErrorKind, Read, Result, Write};
use borsh::{BorshDeserialize, BorshSerialize};

/// The prefix with which a batch of version 2 is hashed. No encoded batch starts like this, because
/// its number of requests would exceed the limit. The two versions therefore never share a digest.
const TAG: &[u8] = b"outvote/batch/2";

type Batches = BoundedVec<Hashed<Batch>, MAX_BATCHES_PER_HEADER>;

/// Encodes a batch with each request's signed digest in place of its body.
struct Outline<'a>(&'a Batch);

impl BorshSerialize for Outline<'_> {
    fn serialize<W: Write>(&self, writer: &mut W) -> Result<()> {
        let Batch { author, lane_sequence, requests } = self.0;
        let count = u32::try_from(requests.len()).map_err(|_| ErrorKind::InvalidInput)?;
        (author, lane_sequence, count).serialize(writer)?;
        // M9: a signed digest covers the request's form and its authors' signatures, but not the
        // session's.
        requests.iter().try_for_each(|request| {
            (nested::signed_digest(&request.body), request.signature).serialize(writer)
        })
    }
}

/// Wraps `batch` with its digest under `version`. [`Hashed::new`] always uses version 1.
#[must_use]
pub fn hashed(batch: Batch, version: EngineRules) -> Hashed<Batch> {
    let digest = match version {
        EngineRules::V1 => Digest::of_canonical(&batch),
        // M12: the requests were hashed when they were decoded, so their payloads are not read.
        EngineRules::V2 => Digest::of_prefixed(TAG, &Outline(&batch)),
    };
    Hashed::with_digest(batch, digest, version)
}

/// Encodes a list of batches as a 16-bit count, 16 bits that mark the batches of version 2, and the
/// batches. Without marks, this is the encoding of any other list.
///
/// A batch that is encoded outside such a list loses its version.
pub(crate) fn write_list<W: Write>(batches: &Batches, writer: &mut W) -> Result<()> {
    let count = u16::try_from(batches.len()).map_err(|_| ErrorKind::InvalidInput)?;
    let is_marked = batches.iter().map(|batch| batch.version() == EngineRules::V2);
    let marks = is_marked.rev().fold(0u16, |marks, is_marked| (marks << 1) | u16::from(is_marked));
    (count, marks).serialize(writer)?;
    batches.iter().try_for_each(|batch| batch.serialize(writer))
}

/// Decodes the output of `write_list`.
pub(crate) fn read_list<R: Read>(reader: &mut R) -> Result<Batches> {
    let (count, marks) = <(u16, u16)>::deserialize_reader(reader)?;
    // M1: a mark without a batch would be a second encoding of the same list.
    if usize::from(count) > MAX_BATCHES_PER_HEADER || marks >> count != 0 {
        return Err(Error::new(ErrorKind::InvalidData, "a length exceeds its bound"));
    }
    let mut batches = Vec::with_capacity(usize::from(count));
    for index in 0..count {
        let version = if (marks >> index) & 1 == 1 { EngineRules::V2 } else { EngineRules::V1 };
        let batch = Batch::deserialize_reader(reader)?;
        // M16: only version 2 has nested requests.
        if version == EngineRules::V1 && batch.requests.iter().any(nested::is_nested) {
            return Err(Error::new(ErrorKind::InvalidData, "a batch of version 1 has a nested request"));
        }
        batches.push(hashed(batch, version));
    }
    Ok(BoundedVec::truncated(batches))
}
