//! Decodes a request's operations into one buffer, of which their payloads are slices.
//!
//! The buffer holds the canonical encoding of the operations, so a replica hashes, forwards, logs
//! and archives them in one piece. It holds nothing else, and lives exactly as long as its request:
//! a [`Hashed`](crate::Hashed) body never gives up its operations, and a cloned payload is a copy.

use crate::bounded::{Blob, BoundedVec, READ_STEP_BYTES, append_steps, bounded_length, length};
use crate::byte_storage::{ByteStorage, SharedBuffer};
use crate::codec::encode_into;
use crate::limits::{MAX_OPERATION_BYTES, MAX_OPERATIONS_PER_REQUEST};
use crate::request::{Author, Operation};
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use borsh::BorshDeserialize;
use borsh::io::{Read, Result};

/// The buffer reserves at most this multiple of the bytes that it has received, or one step.
const RESERVE_FACTOR: usize = 3;

/// A request's operations.
pub(crate) type Operations = BoundedVec<Operation, MAX_OPERATIONS_PER_REQUEST>;

/// Decodes `count` operations, and returns them with their buffer, if they have one. The caller has
/// checked that a request may have that many.
pub(crate) fn read<R: Read>(count: usize, reader: &mut R) -> Result<(Operations, Option<SharedBuffer>)> {
    // A lone operation would need more allocations with a shared buffer than without.
    if count <= 1 {
        return Ok((Operations::read_items(count, reader)?, None));
    }
    let mut bytes = Vec::new();
    let mut parts = Vec::with_capacity(count);
    for operations_left in (1..=count).rev() {
        let (author, query) = <(Option<Box<Author>>, bool)>::deserialize_reader(reader)?;
        let payload_bytes = bounded_length::<R, MAX_OPERATION_BYTES>(reader)?;
        reserve(&mut bytes, Operation::encoded_bytes(author.is_some(), payload_bytes), operations_left);
        encode_into(&(&author, query, length(payload_bytes)?), &mut bytes);
        let start = length(bytes.len())?;
        append_steps(reader, payload_bytes, &mut bytes)?;
        parts.push((author, query, start..length(bytes.len())?));
    }
    // B1: the memory budgets charge a request for its length.
    bytes.shrink_to_fit();
    let buffer = Arc::new(bytes);
    let operations = parts.into_iter().map(|(author, query, range)| {
        let payload = Blob(ByteStorage::Slice { buffer: Arc::clone(&buffer), range });
        Operation { author, query, payload }
    });
    Ok((BoundedVec::truncated(operations.collect()), Some(buffer)))
}

/// Grows a buffer that has no room for the next operation, expecting the others to be as long.
fn reserve(bytes: &mut Vec<u8>, operation_bytes: usize, operations_left: usize) {
    if bytes.capacity() - bytes.len() < operation_bytes {
        // M1: the lengths are only claims, so the bytes that have arrived limit the reservation.
        let allowed = READ_STEP_BYTES.max(RESERVE_FACTOR * bytes.len());
        bytes.reserve(allowed.min(operation_bytes * operations_left));
    }
}
