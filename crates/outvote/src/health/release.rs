//! Works out who must act while the replicas run different wire versions (M18).
//!
//! A replica counts as older or newer only if its own link key has told this program so.

use super::{Survey, Votes};
use outvote_transport::VersionMismatch;
use serde::Serialize;

/// The replicas whose release cannot connect to this program's, and the next step of the upgrade.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct ReleaseSummary {
    /// The replicas with an older release than this program's.
    pub older: Vec<u16>,
    /// The replicas with a newer release than this program's.
    pub newer: Vec<u16>,
    /// True if no quorum runs one wire version.
    pub pauses_writes: bool,
    /// The replicas that must be upgraded.
    pub replicas: Vec<u16>,
    /// How many more replicas a quorum of the newest release needs.
    pub needed: usize,
}

impl ReleaseSummary {
    /// Returns `None` if no replica has another wire version.
    #[must_use]
    pub fn of(survey: &Survey) -> Option<Self> {
        let ids = |wanted: Option<VersionMismatch>| -> Vec<u16> {
            let members = survey.numbered().filter(|(_, member)| member.version_mismatch == wanted);
            members.filter(|(_, member)| wanted.is_some() || !member.is_absent()).map(|(id, _)| id).collect()
        };
        let older = ids(Some(VersionMismatch::Older));
        let newer = ids(Some(VersionMismatch::Newer));
        if older.is_empty() && newer.is_empty() {
            return None;
        }
        let same = ids(None);
        // A replica that nobody here reaches may be connected to those of another version.
        let largest_other = older.len().max(newer.len()) + Votes::count(survey).unreachable;
        let pauses_writes = same.len().max(largest_other) < survey.quorum;
        // Liars can claim a release that does not exist, so they alone make nobody outdated.
        let (upgraded, mut replicas) = match newer.len() > survey.f {
            true => (newer.len(), [&older[..], &same[..]].concat()),
            false => (same.len(), older.clone()),
        };
        replicas.sort_unstable();
        Some(Self { older, newer, pauses_writes, replicas, needed: survey.quorum.saturating_sub(upgraded) })
    }
}
