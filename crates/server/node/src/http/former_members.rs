//! Remembers the web addresses of members that have left the committee.
//!
//! A browser keeps its user's keys per origin. The users of a removed member can therefore only
//! move to another machine from that member's web app, which must still be allowed to reach the
//! remaining members.

use crate::process::{Clock, Identity};
use outvote_directory::ReplicaFile;
use outvote_session::committee_file::is_plain_address;
use outvote_types::WallTime;
use outvote_types::limits::MAX_REPLICAS;
use outvote_util::fs::{atomic_file, text_file};
use std::path::Path;

/// One line per address: `HOST:PORT`, and the end of its grace period in microseconds since 1970.
const FILE: ReplicaFile = ReplicaFile::FormerWebAddresses;
/// How long a removed member's web app stays allowed: 90 days, in microseconds.
const GRACE_US: u64 = 90 * 24 * 60 * 60 * 1_000_000;

/// The web address of a removed member.
#[derive(Clone, Debug)]
pub(super) struct FormerAddress {
    pub(super) http: String,
    pub(super) allowed_until: WallTime,
}

/// Reads the addresses in a replica directory. Damaged lines and a missing file allow nothing.
pub(super) fn load(home: &Path) -> Vec<FormerAddress> {
    let text = text_file::read_small(&home.join(FILE)).unwrap_or_default();
    let parse = |line: &str| {
        let (http, until_us) = line.split_once(' ').filter(|(http, _)| is_plain_address(http))?;
        Some(FormerAddress { http: http.into(), allowed_until: WallTime(until_us.parse().ok()?) })
    };
    text.lines().filter_map(parse).take(MAX_REPLICAS).collect()
}

/// Saves the web addresses of the members that are in `before` but not in `after`. A failure is
/// only logged, because the replica works without them.
pub(crate) fn record_former_members(before: &Identity, after: &Identity) {
    let allowed_until = WallTime(after.lineage.base().time.0.saturating_add(GRACE_US));
    let members = before.committee.committee.members.iter().zip(&before.committee.http);
    let mut addresses: Vec<FormerAddress> = members
        .filter(|(member, http)| !http.is_empty() && after.place_of(&member.consensus_key).is_none())
        .map(|(_, http)| FormerAddress { http: http.clone(), allowed_until })
        .collect();
    if addresses.is_empty() {
        return;
    }
    let now = Clock::wall();
    addresses.extend(load(&after.home).into_iter().filter(|former| former.allowed_until > now));
    let lines = addresses.iter().take(MAX_REPLICAS);
    let text: String = lines.map(|former| format!("{} {}\n", former.http, former.allowed_until.0)).collect();
    let path = after.home.join(FILE);
    if let Err(error) = atomic_file::replace(&path, text.as_bytes(), 0o644) {
        tracing::warn!(%error, path = %path.display(), "cannot save the web addresses of the removed \
            members, so this replica will refuse requests from their web apps. To allow them, add \
            their host names to network.http_hosts");
    }
}
