//! The encoding of a block in the database.
//!
//! The results of one request repeat about 150 bytes each. A block with many such results uses the
//! compact encoding, which stores only how each result differs from the previous one. All other
//! blocks keep the plain encoding, which older programs can read too.
//!
//! | Encoding | After the block and its result root |
//! | --- | --- |
//! | Plain | The number of results, and each result |
//! | Compact | `COMPACT`, the number of results, and a tag with its fields for each result |

use super::{ArchivedBlock, ArchivedResult};
use borsh::BorshDeserialize;
use borsh::io::{Error, ErrorKind, Read, Result};
use outvote_types::ResultLeaf;
use outvote_types::codec::encode_into;

/// Takes the place of the number of results in the compact encoding.
const COMPACT: u32 = u32::MAX;
/// A block is compact if at least this many of its results are not the first of their request.
const COMPACT_RESULTS_MIN: usize = 32;

/// The tag of a result that is stored in full.
const FULL: u8 = 4;
/// Any lower tag continues the previous result's request. With this bit, the author follows.
const AUTHOR: u8 = 1;
/// With this bit, the result's kind, digest and contents follow.
const OUTCOME: u8 = 2;

/// Returns true if `block` is stored in the compact encoding.
pub(super) fn is_compact(block: &ArchivedBlock) -> bool {
    block.results.iter().filter(|result| result.leaf.index > 0).nth(COMPACT_RESULTS_MIN - 1).is_some()
}

/// Appends the encoding of `block` to `bytes`.
pub(super) fn write(block: &ArchivedBlock, bytes: &mut Vec<u8>) {
    if !is_compact(block) {
        return encode_into(block, bytes);
    }
    let count = u32::try_from(block.results.len()).unwrap_or(u32::MAX);
    encode_into(&(block.id(), block.block(), block.result_root, COMPACT, count), bytes);
    let mut last = None;
    for result in &block.results {
        let tag = last.replace(result).map_or(FULL, |previous| tag(previous, result));
        bytes.push(tag);
        if tag == FULL {
            encode_into(result, bytes);
        }
        if tag & AUTHOR != 0 {
            encode_into(&result.author, bytes);
        }
        if tag & OUTCOME != 0 {
            encode_into(&(result.leaf.kind, result.leaf.answer, &result.answer), bytes);
        }
    }
}

fn tag(previous: &ArchivedResult, result: &ArchivedResult) -> u8 {
    // Name every field, so that a new one cannot be left out of the encoding unnoticed.
    let ArchivedResult { session, nonce, author, leaf, answer, ordered_at, held_payload } = result;
    let ResultLeaf { request, index, kind, answer: digest } = leaf;
    let is_continued = (session, nonce, ordered_at)
        == (&previous.session, &previous.nonce, &previous.ordered_at)
        && *request == previous.leaf.request
        && *index == previous.leaf.index.wrapping_add(1)
        && *held_payload == previous.held_payload;
    if !is_continued {
        return FULL;
    }
    let is_same_outcome =
        (kind, digest, answer) == (&previous.leaf.kind, &previous.leaf.answer, &previous.answer);
    (if *author == previous.author { 0 } else { AUTHOR }) | (if is_same_outcome { 0 } else { OUTCOME })
}

/// A block that was decoded from either encoding.
pub(super) struct StoredBlock(pub(super) ArchivedBlock);

impl BorshDeserialize for StoredBlock {
    fn deserialize_reader<R: Read>(reader: &mut R) -> Result<Self> {
        ArchivedBlock::read_with(reader, read_results).map(Self)
    }
}

fn read_results<R: Read>(reader: &mut R) -> Result<Vec<ArchivedResult>> {
    let count = u32::deserialize_reader(reader)?;
    if count != COMPACT {
        return (0..count).map(|_| ArchivedResult::deserialize_reader(reader)).collect();
    }
    let mut results: Vec<ArchivedResult> = Vec::new();
    for _ in 0..u32::deserialize_reader(reader)? {
        let result = match (u8::deserialize_reader(reader)?, results.last()) {
            (FULL, _) => ArchivedResult::deserialize_reader(reader)?,
            (tag, Some(previous)) if tag < FULL => read_continued(reader, tag, previous.clone())?,
            _ => return Err(Error::new(ErrorKind::InvalidData, "a result has an invalid tag")),
        };
        results.push(result);
    }
    Ok(results)
}

/// Turns a copy of the previous result into the next one.
fn read_continued<R: Read>(reader: &mut R, tag: u8, mut result: ArchivedResult) -> Result<ArchivedResult> {
    result.leaf.index = result.leaf.index.wrapping_add(1);
    if tag & AUTHOR != 0 {
        result.author = BorshDeserialize::deserialize_reader(reader)?;
    }
    if tag & OUTCOME != 0 {
        (result.leaf.kind, result.leaf.answer, result.answer) = BorshDeserialize::deserialize_reader(reader)?;
    }
    Ok(result)
}
