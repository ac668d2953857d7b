//! The field `push` of a replica's status.

use outvote::unstable::status::{Note, StatusPart};
use serde::{Deserialize, Serialize};

/// The work of a replica's push sender since it started.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct PushStatus {
    /// The number of acknowledgements from subscribed devices.
    pub acknowledgements: u64,
    /// The recent failures, starting with the one that affects the most devices.
    pub failures: Vec<PushFailure>,
    /// The number of notifications that push services have accepted.
    pub sent: u64,
}

/// One reason why notifications through one push service fail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct PushFailure {
    /// The machine-readable reason, such as `unavailable`.
    pub code: String,
    /// The number of affected devices.
    pub devices: u32,
    /// The push service's host, or an empty string if that host is not allowed.
    pub host: String,
    /// The reason and its remedy, for an operator.
    pub message: String,
}

impl StatusPart for PushStatus {
    const NAME: &'static str = "push";

    fn notes(&self) -> Vec<Note> {
        self.failures.iter().map(PushFailure::note).collect()
    }
}

impl PushFailure {
    fn note(&self) -> Note {
        let Self { code, devices, host, message } = self;
        let host = if host.is_empty() { "an unlisted push service" } else { host };
        Note {
            message: format!("notifications through {host} fail for {devices} device(s) ({code})"),
            remedy: message.clone(),
        }
    }
}
