//! A running replica's paths and relays, which it writes to `data/paths.json` for `status` and
//! `doctor`. They are not part of its report, which anybody on the network may ask for.

use super::key_in_address;
use crate::common::cluster_status::ClusterStatus;
use crate::common::files;
use outvote::{CommitteeFile, NodeDir};
use outvote_directory::ReplicaFile;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The content of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SavedPaths {
    /// The process that wrote the file, which tells a current file from a leftover.
    pub(super) pid: u32,
    /// The path to each connected member, by its link key in hexadecimal.
    pub(super) paths: BTreeMap<String, String>,
    pub(super) relays: Vec<RelayReport>,
}

impl SavedPaths {
    pub(super) fn file(home: &NodeDir) -> PathBuf {
        home.root().join(ReplicaFile::Paths)
    }
}

/// What a replica knows about one relay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RelayReport {
    pub(crate) url: String,
    pub(crate) public: bool,
    /// Whether the last check succeeded, or `None` before the first one has finished.
    pub(crate) reachable: Option<bool>,
    pub(crate) error: Option<String>,
}

/// How the replica in one directory is connected to the other members.
#[derive(Debug)]
pub(crate) struct Paths {
    /// Each other member's index, and its path unless it is disconnected.
    pub(crate) members: Vec<(usize, Option<String>)>,
    pub(crate) relays: Vec<RelayReport>,
    /// The indexes of the members that have key addresses, which may include this one.
    pub(crate) with_key_address: Vec<usize>,
    pub(crate) own: usize,
}

impl Paths {
    /// Returns `None` unless `home` belongs to a member that responded in the cluster's `report`.
    pub(crate) fn of(home: &NodeDir, file: &CommitteeFile, report: &ClusterStatus) -> Option<Self> {
        let link_key = home.keys().ok()?.link.public_key();
        let members = &file.committee.members;
        let own = members.iter().position(|member| member.link_key == link_key)?;
        let entry = report.replicas.get(own).filter(|entry| entry.reachable)?;
        let text = files::read(&SavedPaths::file(home), files::CONFIG_BYTES_MAX).unwrap_or_default();
        let saved = serde_json::from_str::<SavedPaths>(&text).ok();
        let saved = saved.filter(|saved| entry.pid == saved.pid).unwrap_or_default();
        let has_key_address =
            |id: &usize| file.addresses.get(*id).is_some_and(|one| key_in_address(one).is_some());
        let path = |id: usize| {
            if entry.cannot_reach.iter().any(|other| usize::from(*other) == id) {
                None
            } else if has_key_address(&own) || has_key_address(&id) {
                saved.paths.get(&members[id].link_key.to_hex()).cloned()
            } else {
                Some("tcp".to_owned())
            }
        };
        Some(Self {
            members: (0..members.len()).filter(|id| *id != own).map(|id| (id, path(id))).collect(),
            relays: saved.relays,
            with_key_address: (0..members.len()).filter(has_key_address).collect(),
            own,
        })
    }

    /// Returns the fields `paths` and `relays` of the JSON output of `status`.
    pub(crate) fn to_json(&self) -> Value {
        let paths: Value = self.members.iter().map(|(id, path)| json!({"id": id, "path": path})).collect();
        json!({"paths": paths, "relays": self.relays})
    }

    /// Lists the paths in one line. Returns `None` if they can only be TCP.
    pub(crate) fn to_text(&self) -> Option<String> {
        let describe = |(id, path): &(usize, Option<String>)| {
            format!("to {id}: {}", path.as_deref().unwrap_or("not connected"))
        };
        let paths: Vec<_> = self.members.iter().map(describe).collect();
        (!self.with_key_address.is_empty() && !paths.is_empty()).then(|| paths.join(", "))
    }
}
