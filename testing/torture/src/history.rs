//! The history of client calls and their responses, with real timestamps.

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
    /// Reads the key with `query_latest`, from a client that also writes.
    Get,
    /// Reads the key without a block.
    Read(ReadMethod),
}

/// The client's methods that read without a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMethod {
    /// `Client::query_latest`.
    QueryLatest,
    /// `Client::read_latest`.
    ReadLatest,
    /// `Watch::next`.
    Watch,
    /// `Client::query_at` with block 0. It alone does not promise to be linearizable.
    AnyAge,
}

impl ReadMethod {
    /// The methods that promise to be linearizable.
    pub const LINEARIZABLE: [Self; 3] = [Self::QueryLatest, Self::ReadLatest, Self::Watch];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::QueryLatest => "query_latest",
            Self::ReadLatest => "read_latest",
            Self::Watch => "watch",
            Self::AnyAge => "read of any age",
        }
    }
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
