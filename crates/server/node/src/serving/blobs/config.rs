//! The `[blobs]` section of `config/config.toml`.

use outvote_blobs::DEFAULT_MIN_FREE_BYTES;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use std::time::Duration;

const MINUTE_MS: u64 = 60 * 1000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

/// The keys of the section, which the generated file does not contain, and their descriptions.
pub(crate) const BLOB_KEYS: &[(&str, &str)] = &[
    ("capacity", "The disk space that this replica offers for large files. Defaults to \"20 GiB\"."),
    ("min_free", "The replica stores no more files while less space is free. Defaults to \"2 GiB\"."),
    ("repair_interval_ms", "The longest time between two searches for missing files. Defaults to 5 minutes."),
    ("sweep_interval_ms", "How often deleted and abandoned files are removed. Defaults to an hour."),
    ("verify_interval_ms", "How often each stored file is checked for damage. Defaults to 30 days."),
];

/// How a replica stores and maintains blobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct BlobConfig {
    /// The bytes that this replica offers for blobs. The application turns the offers into quotas.
    #[serde(deserialize_with = "byte_size")]
    pub capacity: u64,
    /// The replica stores no further chunks while fewer bytes than this are free.
    #[serde(deserialize_with = "byte_size")]
    pub min_free: u64,
    /// The longest time between two searches for missing blobs.
    pub repair_interval_ms: u64,
    /// The time between two deletions of released and expired blobs.
    pub sweep_interval_ms: u64,
    /// The time between two verifications of the same blob.
    pub verify_interval_ms: u64,
}

impl Default for BlobConfig {
    fn default() -> Self {
        Self {
            capacity: 20 << 30,
            min_free: DEFAULT_MIN_FREE_BYTES,
            repair_interval_ms: 5 * MINUTE_MS,
            sweep_interval_ms: 60 * MINUTE_MS,
            verify_interval_ms: 30 * DAY_MS,
        }
    }
}

impl BlobConfig {
    /// Makes the sweep frequent enough that a deleted blob is gone within `age`.
    pub(crate) fn sweeping_within(self, age: Option<Duration>) -> Self {
        let limit_ms = age.and_then(|age| u64::try_from(age.as_millis() / 4).ok()).unwrap_or(u64::MAX);
        Self { sweep_interval_ms: self.sweep_interval_ms.min(limit_ms), ..self }
    }

    /// Checks that every value is within its range. The error names the first invalid key.
    pub(crate) fn check(&self) -> Result<(), String> {
        let intervals = [
            ("repair_interval_ms", self.repair_interval_ms),
            ("sweep_interval_ms", self.sweep_interval_ms),
            ("verify_interval_ms", self.verify_interval_ms),
        ];
        match intervals.iter().find(|(_, interval)| !(10..=365 * DAY_MS).contains(interval)) {
            Some((key, _)) => Err(format!("blobs.{key} must be between 10 and {} (a year)", 365 * DAY_MS)),
            None => Ok(()),
        }
    }
}

/// Reads a number of bytes, or text such as `20 GiB`.
pub(crate) fn byte_size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let bytes = match toml::Value::deserialize(deserializer)? {
        toml::Value::Integer(bytes) => u64::try_from(bytes).ok(),
        toml::Value::String(text) => {
            [("KiB", 10), ("MiB", 20), ("GiB", 30), ("TiB", 40)].into_iter().find_map(|(unit, bits)| {
                text.strip_suffix(unit)?.trim().parse::<u64>().ok()?.checked_mul(1 << bits)
            })
        }
        _ => None,
    };
    bytes.ok_or_else(|| {
        D::Error::custom(
            "invalid size: write a number of bytes, or a whole number with KiB, MiB, GiB or TiB, such as \
             \"20 GiB\"",
        )
    })
}
