//! Who the replicas are, in what a page needs to check receipts.

use axum::Json;
use axum::extract::State;
use outvote_node::schema::{count, flag, hexadecimal, list, maybe, object, one_of, text};
use outvote_node::{Home, NodeHandle, Route, demo_folder};
use outvote_session::committee_file::machine_names;
use outvote_types::{Digest, Domain, Kind, encode};
use serde_json::{Value, json};

pub(crate) fn about() -> Route {
    let member = object(&[
        ("id", count()),
        ("name", maybe(text())),
        ("consensus_key", hexadecimal()),
        ("link_key", hexadecimal()),
        ("http", maybe(text())),
        ("may_vote", maybe(flag())),
    ]);
    let answer = object(&[
        ("cluster", hexadecimal()),
        ("config_digest", hexadecimal()),
        ("mode", one_of(&["byzantine", "federated"])),
        ("demo", flag()),
        ("epoch", count()),
        ("n", count()),
        ("f", count()),
        ("quorum", count()),
        ("client_domain", hexadecimal()),
        ("replica_domain", hexadecimal()),
        ("me", count()),
        ("members", list(member)),
        ("committee", hexadecimal()),
        ("committee_file", text()),
        ("folder", maybe(text())),
        ("origin", object(&[("sequence", count()), ("time_us", count())])),
        ("handovers", list(hexadecimal())),
    ]);
    Route::new("The committee: keys, pages, signing domains, and its canonical bytes", answer)
}

/// `GET /api/v1/cluster`
pub(crate) async fn cluster(State(handle): State<NodeHandle>) -> Json<Value> {
    let file = handle.committee();
    let committee = &file.committee;
    let report = handle.report();
    let (origin, handovers) =
        (handle.origin(), handle.handovers().iter().map(|one| hex::encode(encode(one))));
    // The file itself: the committee's identity does not cover what people call its machines.
    let path = Home::new(handle.home()).committee();
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let names = if committee.epoch.0 == 0 { machine_names(&text) } else { handle.machine_names() };
    let members: Vec<Value> = committee
        .members
        .iter()
        .zip(&file.http)
        .zip(&report.replicas)
        .map(|((member, http), entry)| {
            json!({
                "id": entry.id,
                "name": names.get(usize::from(entry.id)).filter(|name| !name.is_empty()),
                "consensus_key": member.consensus_key.to_hex(),
                "link_key": member.link_key.to_hex(),
                // A member without a page has none to be linked to.
                "http": if http.is_empty() { Value::Null } else { format!("http://{http}").into() },
                "may_vote": entry.may_vote,
            })
        })
        .collect();
    Json(json!({
        "cluster": committee.cluster_id().to_hex(),
        "config_digest": committee.config_digest().to_hex(),
        "mode": report.mode,
        "demo": committee.demo,
        "epoch": committee.epoch.0,
        "n": report.n,
        "f": report.f,
        "quorum": report.quorum,
        "client_domain": domain_hex(&Domain::clients(&committee.cluster_id())),
        "replica_domain": domain_hex(&committee.domain()),
        "me": handle.me().0,
        "members": members,
        "committee": hex::encode(encode(committee)),
        // For a terminal that has nothing but a link. What was written into it by hand stays here.
        "committee_file": text.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n"),
        "folder": committee.demo.then(|| demo_folder(handle.home()).display().to_string()),
        // A message up to there was agreed on by an earlier committee.
        "origin": {"sequence": origin.sequence.0, "time_us": origin.time.0},
        "handovers": handovers.collect::<Vec<_>>(),
    }))
}

/// The domain's 32 bytes, which lead everything signed in it.
fn domain_hex(domain: &Domain) -> String {
    hex::encode(&domain.signing_bytes(Kind::Request, &Digest::ZERO)[..32])
}
