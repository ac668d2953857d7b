//! The settings of a benchmark run.

use crate::error::BenchError;
use crate::load::keys::Keys;
use outvote_types::limits::{MAX_OPERATION_BYTES, MAX_OPERATIONS_PER_REQUEST, NONCE_WINDOW};
use std::path::PathBuf;
use std::time::Duration;

/// The maximum number of clients.
const CLIENTS_MAX: usize = 20_000;
/// The number of clients that share one connection to each replica.
const CLIENTS_PER_CONNECTION: usize = 128;
/// The default maximum number of connection sets.
const CONNECTIONS_MAX: usize = 8;
/// The smallest operation of the key-value application that this load makes: its tags, lengths and
/// an eight-byte key.
pub(crate) const PAYLOAD_MIN: usize = 17;

/// How operations are signed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signatures {
    /// Each operation has a signature of its own.
    Each,
    /// A signature covers an envelope of this many operations.
    Envelope(usize),
    /// The clients are callers of `Client::execute`, which signs waiting operations together. The
    /// callers on one connection set share one key.
    Automatic,
}

impl Signatures {
    /// Returns the number of operations that a client sends with one call.
    #[must_use]
    pub const fn operations(self) -> usize {
        match self {
            Self::Each | Self::Automatic => 1,
            Self::Envelope(operations) => operations,
        }
    }

    /// Returns the name used in reports.
    #[must_use]
    pub const fn to_text(self) -> &'static str {
        match self {
            Self::Each => "each",
            Self::Envelope(_) => "envelope",
            Self::Automatic => "automatic",
        }
    }
}

/// The settings of a load.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// Bytes of an operation.
    pub payload_bytes: usize,
    /// The keys that the operations write.
    pub keys: Keys,
    /// Client keys, each with its own session.
    pub clients: usize,
    /// Requests of a client in flight.
    pub in_flight: usize,
    /// The number of connection sets that the clients share. A set has one connection to each
    /// replica.
    pub connections: usize,
    /// The duration of the measurement.
    pub measured: Duration,
    /// The warm-up before the measurement.
    pub warm_up: Duration,
    /// The maximum requests per batch. With `None`, the replicas adapt it to the load.
    pub batch_max: Option<usize>,
    /// How operations are signed.
    pub signatures: Signatures,
    /// The operations per second of an open loop, or `None` for a closed loop.
    pub rate: Option<u64>,
    /// A file whose lines are the operations' contents.
    pub data: Option<PathBuf>,
    /// Whether to profile the CPU time with `perf`.
    pub kinds: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            payload_bytes: 256,
            keys: Keys::Fixed,
            clients: 64,
            in_flight: 1,
            connections: 1,
            measured: Duration::from_secs(10),
            warm_up: Duration::from_secs(2),
            batch_max: None,
            signatures: Signatures::Each,
            rate: None,
            data: None,
            kinds: false,
        }
    }
}

impl Options {
    /// Returns the default number of connection sets for this many clients.
    #[must_use]
    pub fn connections_for(clients: usize) -> usize {
        clients.div_ceil(CLIENTS_PER_CONNECTION).min(CONNECTIONS_MAX)
    }

    /// Returns the limit on requests in flight per client. An open loop uses the session's whole
    /// window.
    #[must_use]
    pub fn max_in_flight(&self) -> usize {
        if self.rate.is_some() { NONCE_WINDOW as usize } else { self.in_flight }
    }

    /// Returns the replica settings that these options require.
    #[must_use]
    pub fn settings(&self) -> Vec<(&'static str, String)> {
        let fixed = |count: usize| vec![("count_max", count.to_string()), ("growth", "1".to_owned())];
        self.batch_max.map(fixed).unwrap_or_default()
    }

    /// Checks every value against its range.
    ///
    /// # Errors
    /// Names the invalid option and its allowed values.
    pub fn check(&self) -> Result<(), BenchError> {
        let window = NONCE_WINDOW as usize;
        let rules: [(bool, &'static str, String); 6] = [
            (
                (PAYLOAD_MIN..=MAX_OPERATION_BYTES).contains(&self.payload_bytes),
                "--payload",
                format!("between {PAYLOAD_MIN} and {MAX_OPERATION_BYTES} bytes"),
            ),
            ((1..=CLIENTS_MAX).contains(&self.clients), "--clients", format!("between 1 and {CLIENTS_MAX}")),
            (
                (1..=window).contains(&self.in_flight),
                "--in-flight",
                format!("between 1 and {window}, the window of a session"),
            ),
            ((1..=64).contains(&self.connections), "--connections", "between 1 and 64".into()),
            (
                (1..=MAX_OPERATIONS_PER_REQUEST).contains(&self.signatures.operations()),
                "--envelope-ops",
                format!("between 1 and {MAX_OPERATIONS_PER_REQUEST}"),
            ),
            (
                self.rate.is_none_or(|rate| (1..=10_000_000).contains(&rate)),
                "--rate",
                "between 1 and 10000000 operations a second".into(),
            ),
        ];
        for (holds, option, hint) in rules {
            if !holds {
                return Err(BenchError::Option { option, hint });
            }
        }
        if self.measured.is_zero() {
            return Err(BenchError::Option { option: "--seconds", hint: "at least 1".into() });
        }
        Ok(())
    }
}
