//! One replica's response to a request for its status.

use outvote_node::Status;
use outvote_node::clocks::ClockReading;
use outvote_node::extension::status_part_names;
use outvote_node::status::ReplicaStatus;
use outvote_text::escape;
use serde_json::{Map, Value};

/// The parts of a status that concern only the replica that sent it.
const SERVICES: [&str; 6] = ["blobs", "execution", "disk", "rules", "logic", "forget_after_seconds"];

#[derive(Clone, Debug)]
pub(super) struct StatusResponse {
    pub(super) status: Status,
    /// `None` unless the replica has responded to a second, timed request.
    pub(super) clock: Option<ClockReading>,
    /// The same response, including the fields that only newer releases know.
    json: Map<String, Value>,
}

impl StatusResponse {
    pub(super) fn parse(text: &str) -> Option<Self> {
        Some(Self { status: Status::from_json(text)?, clock: None, json: serde_json::from_str(text).ok()? })
    }

    /// Returns a replica's entry, unless it is missing or entirely malformed. Its text is escaped,
    /// so that a liar cannot forge a line about another replica in the output.
    pub(super) fn entry(&self, index: usize) -> Option<ReplicaStatus> {
        let mut entry =
            self.status.replicas.get(index).filter(|entry| **entry != ReplicaStatus::default())?.clone();
        for text in [&mut entry.address, &mut entry.http, &mut entry.state_digest, &mut entry.behaviour] {
            *text = escape(text).into_owned();
        }
        Some(entry)
    }

    /// A replica reports null until it has counted its blobs.
    pub(super) fn is_counting_blobs(&self) -> bool {
        self.json.get("blobs") == Some(&Value::Null)
    }

    /// Returns all fields that the replica at `index` has sent about itself, for JSON output.
    pub(super) fn own_fields(&self, index: usize) -> Map<String, Value> {
        let entry = self.json.get("replicas").and_then(|all| all.get(index)?.as_object());
        let mut fields = entry.cloned().unwrap_or_default();
        for value in fields.values_mut() {
            if let Value::String(text) = value {
                *text = escape(text).into_owned();
            }
        }
        let names = SERVICES.into_iter().chain(status_part_names());
        fields.extend(names.filter_map(|name| Some((name.to_string(), self.json.get(name)?.clone()))));
        fields
    }
}
