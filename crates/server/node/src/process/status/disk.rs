//! The entry of a status that describes the free disk space.

use serde::{Deserialize, Serialize};

/// How full a replica's disk is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum DiskLevel {
    /// The disk has enough space.
    #[default]
    Enough,
    /// The operator should free some space soon.
    Low,
    /// Less than `disk.min_free` is free.
    NearlyFull,
    /// Less than half of `disk.min_free` is free, so the replica takes no more blocks with clients'
    /// requests.
    Full,
}

/// The free space on the disk that holds a replica's data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct DiskStatus {
    /// The bytes that the replica's user may still write.
    pub free_bytes: u64,
    /// The space that new writes need: the setting `disk.min_free` or its default for this disk,
    /// plus room for the database to grow if the file system has no sparse files.
    pub min_free_bytes: u64,
    /// How full the disk is.
    pub level: DiskLevel,
    /// True if the replica admits only queries and deletions, because fewer replicas than a quorum
    /// have space. Its own disk need not be one of the full ones.
    pub refuses_writes: bool,
    /// D30: true if the disk still has room to forget history and to replace a member.
    #[serde(skip)]
    pub(crate) has_reserve: bool,
}

impl DiskStatus {
    /// Returns true if less than `disk.min_free` is free.
    #[must_use]
    pub fn is_nearly_full(&self) -> bool {
        self.level >= DiskLevel::NearlyFull
    }

    /// Describes the shortage of space for an operator, if there is one.
    #[must_use]
    pub fn problem(&self) -> Option<String> {
        let condition = match self.level {
            DiskLevel::Enough => return None,
            DiskLevel::Low => "the disk is running out of space",
            DiskLevel::NearlyFull => "the disk is nearly full",
            DiskLevel::Full => "the disk is full, so the replica does not vote on requests",
        };
        let free = self.free_bytes >> 20;
        let needed = self.min_free_bytes >> 20;
        Some(format!("{condition} ({free} MiB are free, and new writes need {needed} MiB)"))
    }
}
