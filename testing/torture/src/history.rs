//! The history of client calls and their responses, with real timestamps.

use std::fmt;

/// A client's call on one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Call {
    /// Stores a value.
    Put(u64),
    /// Compare and set; `None` stands for no value.
    Cas {
        /// The expected current value.
        expected: Option<u64>,
        /// The new value.
        value: Option<u64>,
    },
    /// Removes the key.
    Delete,
    /// Reads the key through consensus.
    Get,
}

/// The response to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Response {
    /// The value was stored.
    Stored,
    /// The comparison failed, and this was the current value.
    Mismatch(Option<u64>),
    /// The key was deleted. The flag tells whether it existed.
    Deleted(bool),
    /// The value that was read.
    Value(Option<u64>),
}

/// One operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistoryOperation {
    /// The client's index.
    pub client: u32,
    /// The key.
    pub key: u64,
    /// The call.
    pub call: Call,
    /// The time of the call, in nanoseconds since the load started.
    pub invoked: u64,
    /// The time and content of the response, or `None` if the outcome is unknown. In that case the
    /// operation may still take effect at any later time.
    pub returned: Option<(u64, Response)>,
}

impl fmt::Display for HistoryOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = |ns: u64| ns as f64 / 1e6;
        write!(f, "client {} key {} {:?} at {:.3} ms", self.client, self.key, self.call, ms(self.invoked))?;
        match &self.returned {
            Some((at, back)) => write!(f, " -> {back:?} at {:.3} ms", ms(*at)),
            None => write!(f, " -> unknown"),
        }
    }
}
