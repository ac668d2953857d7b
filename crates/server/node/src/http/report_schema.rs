//! The JSON Schema of the status report, for `/openapi.json`.

use super::schema::{count, flag, hexadecimal, list, maybe, object, one_of, text, whole};
use serde_json::Value;

/// Returns the schema of `Status`.
pub(super) fn report() -> Value {
    object(&[
        ("cluster", hexadecimal()),
        ("mode", one_of(&["byzantine", "federated"])),
        ("demo", flag()),
        ("n", count()),
        ("f", count()),
        ("quorum", count()),
        ("epoch", count()),
        ("committee", hexadecimal()),
        ("me", count()),
        ("standing", one_of(&["member", "behind", "newcomer", "former"])),
        ("entered", list(count())),
        ("changes", list(change())),
        ("forks", list(object(&[("epoch", count()), ("signed_both", list(count()))]))),
        ("now_us", count()),
        ("clocks_agree", flag()),
        ("dated_us", maybe(count())),
        ("replicas", list(replica())),
        ("evidence", list(evidence())),
        ("blobs", maybe(object(&[("stored", count()), ("missing", count()), ("disk_full", flag())]))),
    ])
}

fn replica() -> Value {
    object(&[
        ("id", count()),
        ("pid", count()),
        ("address", text()),
        ("http", text()),
        ("reachable", flag()),
        ("away_since_us", maybe(count())),
        ("leader", flag()),
        ("view", count()),
        ("committed", count()),
        ("executed", count()),
        ("stable_checkpoint", count()),
        ("state_digest", hexadecimal()),
        ("state_digest_at", count()),
        ("sitting_out", flag()),
        ("observer", flag()),
        ("may_vote", maybe(flag())),
        ("clock_ahead_us", maybe(whole())),
        ("clock_wrong", flag()),
        ("repairing", flag()),
        ("disk_stuck", flag()),
        ("twins_met", count()),
        ("behaviour", text()),
        ("view_changes", count()),
        ("pending", count()),
    ])
}

fn evidence() -> Value {
    object(&[
        ("id", hexadecimal()),
        ("accused", count()),
        ("rule", text()),
        ("view", count()),
        ("sequence", count()),
        ("proof", hexadecimal()),
    ])
}

fn change() -> Value {
    let newcomer = object(&[
        ("consensus_key", hexadecimal()),
        ("link_key", hexadecimal()),
        ("code", text()),
        ("address", text()),
        ("http", text()),
        ("name", text()),
        ("consented", flag()),
        ("reached", flag()),
        ("waits_for", text()),
        ("obstacle", text()),
        ("remedy", text()),
    ]);
    object(&[
        ("id", hexadecimal()),
        ("mode", one_of(&["byzantine", "federated"])),
        ("leave", list(count())),
        ("come", list(newcomer)),
        ("approved_by", list(count())),
        ("needed", count()),
        ("expires_us", count()),
        ("copied_percent", count()),
        ("waits_for", text()),
        ("obstacle", text()),
        ("remedy", text()),
    ])
}
