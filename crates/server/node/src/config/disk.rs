//! The `[disk]` section of `config/config.toml`.

use crate::serving::byte_size;
use serde::{Deserialize, Deserializer, Serialize};

/// The keys of the section, which the generated file does not contain, and their descriptions.
pub(super) const DISK_KEYS: &[(&str, &str)] = &[(
    "min_free",
    "New writes need this much free space on a quorum of replicas. Below half of it, this replica pauses. \
     Defaults to \"512 MiB\", or to an eighth of the disk if that is less.",
)];

/// When a replica considers its disk full.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct DiskConfig {
    /// The disk is nearly full while fewer bytes are free. `None` stands for 512 MiB, or an eighth
    /// of the disk if that is less. With 0, the replica writes until a write fails.
    #[serde(deserialize_with = "given_size", skip_serializing_if = "Option::is_none")]
    pub min_free: Option<u64>,
}

fn given_size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    byte_size(deserializer).map(Some)
}
