//! The `directory` report, from which a client that only knows the cluster ID finds the cluster.
//!
//! It contains the first committee, whose digest is the cluster ID, and the current members'
//! addresses. The client fetches the proofs of membership changes separately, page by page (H22),
//! so the size of this report does not grow with the cluster's history.

use crate::serving::ServingState;
use outvote_session::handovers::with_handovers;
use serde_json::json;

/// Builds the report as JSON. Everything in it is also in the public `committee.toml`.
pub(crate) fn directory_report(state: &ServingState) -> serde_json::Result<Vec<u8>> {
    let (first, (current, names)) = {
        let known = state.changes.known();
        (known.addresses.file_of(known.lineage.first()).0, known.addresses.file_of(known.lineage.present()))
    };
    let places = current.addresses.iter().zip(&current.http).zip(&names);
    let members = current.committee.members.iter().zip(places).map(|(member, ((address, http), name))| {
        json!({"link_key": member.link_key.to_hex(), "address": address, "http": http, "name": name})
    });
    serde_json::to_vec(&json!({
        "first_committee_file": with_handovers(&first.to_toml(), &state.identity().handovers),
        "members": members.collect::<Vec<_>>(),
    }))
}
