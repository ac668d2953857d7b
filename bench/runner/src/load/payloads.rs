//! Builds key-value operations that have an exact size, or that use the lines of a file as values.

use super::keys::{KeySource, mix};
use crate::error::BenchError;
use crate::options::{Options, PAYLOAD_MIN};
use outvote_kv::KvOperation;
use outvote_types::{Blob, Operation};
use std::io::{BufRead as _, BufReader, Read as _};
use std::sync::Arc;

/// The maximum number of bytes read from a data file.
const DATA_BYTES_MAX: u64 = 256 << 20;

/// Generates operations. Only new keys depend on the order of the calls.
#[derive(Clone, Debug)]
pub struct Payloads {
    bytes: usize,
    keys: KeySource,
    lines: Arc<Vec<Vec<u8>>>,
}

impl Payloads {
    /// The source that these options ask for.
    ///
    /// # Errors
    /// Fails if the data file cannot be read or is empty.
    pub fn new(options: &Options) -> Result<Self, BenchError> {
        let mut lines = Vec::new();
        if let Some(path) = &options.data {
            let failed = |source| BenchError::File { path: path.clone(), source };
            let file = std::fs::File::open(path).map_err(failed)?;
            let longest = outvote_types::limits::MAX_OPERATION_BYTES - PAYLOAD_MIN;
            for line in BufReader::new(file.take(DATA_BYTES_MAX)).split(b'\n') {
                let mut line = line.map_err(failed)?;
                line.truncate(longest);
                if !line.is_empty() {
                    lines.push(line);
                }
            }
            if lines.is_empty() {
                return Err(failed(std::io::Error::other(
                    "it has no line; name a file with one operation a line",
                )));
            }
        }
        Ok(Self { bytes: options.payload_bytes, keys: KeySource::new(options.keys), lines: Arc::new(lines) })
    }

    /// The `number`-th operation of the client.
    #[must_use]
    pub fn operation(&self, client: u64, number: u64) -> Operation {
        let Some(payload) = Blob::new(self.command(client, number)) else {
            unreachable!("options and lines are cut to what an operation may hold");
        };
        Operation { author: None, query: false, payload }
    }

    /// Returns the bytes of the client's `number`-th operation.
    pub(super) fn command(&self, client: u64, number: u64) -> Vec<u8> {
        let mixed = mix(client << 32 ^ number);
        let key = self.keys.key(mixed).to_be_bytes().to_vec();
        let value = match self.lines.len() as u64 {
            0 => filler(mixed, self.bytes.saturating_sub(PAYLOAD_MIN)),
            // Each client starts at its own line, and continues through the file in order.
            lines => self.lines[((mix(client) % lines + number) % lines) as usize].clone(),
        };
        KvOperation::Put { key, value }.encode()
    }

    /// Bytes of an operation on average.
    #[must_use]
    pub fn mean_bytes(&self) -> usize {
        if self.lines.is_empty() {
            return self.bytes;
        }
        PAYLOAD_MIN + self.lines.iter().map(Vec::len).sum::<usize>() / self.lines.len()
    }
}

/// Generates incompressible bytes cheaply.
pub(super) fn filler(mut state: u64, count: usize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(count + 8);
    while bytes.len() < count {
        state = mix(state);
        bytes.extend_from_slice(&state.to_le_bytes());
    }
    bytes.truncate(count);
    bytes
}
