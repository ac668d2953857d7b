//! The route that describes the committee, with the keys that a browser needs to verify receipts.

use axum::Json;
use axum::extract::State;
use outvote_node::schema::{count, flag, hexadecimal, list, maybe, object, one_of, text};
use outvote_node::{NodeDir, NodeHandle, Route, Settings, demo_directory, learner_code, public_url, web_url};
use outvote_session::committee_file::machine_names;
use outvote_types::{Digest, Domain, Kind, Member, Quorum, encode};
use serde_json::{Value, json};

/// Describes the route.
pub(crate) fn about() -> Route {
    let member = object(&[
        ("id", count()),
        ("name", maybe(text())),
        ("consensus_key", hexadecimal()),
        ("link_key", hexadecimal()),
        ("address", text()),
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
        ("first_committee", hexadecimal()),
        ("borders", list(hexadecimal())),
        ("standing", one_of(&["member", "newcomer", "behind", "former"])),
        ("code", maybe(text())),
        ("committee_file", text()),
        ("folder", maybe(text())),
        ("public_url", maybe(text())),
        ("origin", object(&[("sequence", count()), ("time_us", count())])),
        ("handovers", list(hexadecimal())),
    ]);
    let about = "The current committee: keys, web addresses, signing domains and its canonical bytes. `borders` \
            are the epoch change proofs that lead to it from `first_committee`. `me` is 65535 on a node \
            that is not a member. Names, addresses, `me` and `standing` are not signed; /api/v1/profiles \
            has the signed versions";
    Route::new(about, answer)
}

/// `GET /api/v1/cluster`
pub(crate) async fn cluster(State(handle): State<NodeHandle>) -> Json<Value> {
    // Retry until all three values are from the same epoch, in case a membership change is taking
    // effect.
    let (file, lineage, me) = loop {
        let file = handle.committee();
        let me = handle.me();
        let lineage = handle.lineage();
        if lineage.epoch() == file.committee.epoch() {
            break (file, lineage, me);
        }
        tokio::task::yield_now().await;
    };
    let committee = &file.committee;
    let sizes = committee.quorum().ok();
    let report = handle.report();
    let origin = handle.origin();
    let handovers = handle.handovers().iter().map(|item| hex::encode(encode(item)));
    // Read the committee file itself, because the replicas' display names are not part of the
    // signed committee.
    let path = NodeDir::new(handle.home()).present_committee();
    let text = outvote_node::text_file::read(&path, outvote_session::epoch_changes::MAX_CHARACTERS as u64)
        .unwrap_or_default();
    let names = if committee.epoch.0 == 0 { machine_names(&text) } else { handle.machine_names() };
    let members: Vec<Value> = committee
        .members
        .iter()
        .zip(&file.http)
        .enumerate()
        .map(|(id, (member, http))| {
            json!({
                "id": id,
                "name": names.get(id).filter(|name| !name.is_empty()),
                "consensus_key": member.consensus_key.to_hex(),
                "link_key": member.link_key.to_hex(),
                "address": file.addresses.get(id).map_or("", String::as_str),
                // A replica that serves no web app has no URL.
                "http": if http.is_empty() { Value::Null } else { web_url(http).into() },
                "may_vote": report.replicas.get(id).and_then(|entry| entry.may_vote),
            })
        })
        .collect();
    Json(json!({
        "cluster": committee.cluster_id().to_hex(),
        "config_digest": committee.config_digest().to_hex(),
        "mode": report.mode,
        "demo": committee.demo,
        "epoch": committee.epoch.0,
        "n": committee.members.len(),
        "f": sizes.map_or(0, Quorum::f),
        "quorum": sizes.map_or(0, Quorum::quorum),
        "client_domain": domain_hex(&Domain::clients(&committee.cluster_id())),
        "replica_domain": domain_hex(&committee.domain()),
        "me": me.0,
        "standing": report.standing,
        "code": own_code(&handle),
        "members": members,
        "committee": hex::encode(encode(committee)),
        // H12: without the first committee and the proofs, a client cannot verify that a later
        // committee belongs to this cluster.
        "first_committee": hex::encode(encode(lineage.first())),
        "borders": lineage.proofs().iter().map(|proof| hex::encode(encode(proof))).collect::<Vec<_>>(),
        // Lets a command-line client join with only a web address. The operator's comments are
        // removed from the file.
        "committee_file": text.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n"),
        "public_url": own_public_url(&handle),
        "folder": committee.demo.then(|| demo_directory(handle.home()).display().to_string()),
        // Messages up to this point were committed by a predecessor cluster.
        "origin": {"sequence": origin.sequence.0, "time_us": origin.time.0},
        "handovers": handovers.collect::<Vec<_>>(),
    }))
}

/// If this node is waiting to join the committee, returns the verification code that its owner
/// reads out to the other operators.
fn own_code(handle: &NodeHandle) -> Option<String> {
    let keys = handle.place().is_none().then(|| NodeDir::new(handle.home()).keys().ok())??;
    Some(learner_code(&Member {
        consensus_key: keys.consensus.public_key(),
        link_key: keys.link.public_key(),
    }))
}

/// Returns the signing domain in hexadecimal. These 32 bytes are the prefix of everything that is
/// signed in the domain.
fn domain_hex(domain: &Domain) -> String {
    hex::encode(&domain.signing_bytes(Kind::Request, &Digest::ZERO)[..32])
}

/// [`public_url`] for a running replica, according to its configuration file.
fn own_public_url(handle: &NodeHandle) -> Option<String> {
    let network = Settings::load(&NodeDir::new(handle.home()).config()).ok()?.network;
    public_url(&network, handle.committee().address(handle.me())?)
}
