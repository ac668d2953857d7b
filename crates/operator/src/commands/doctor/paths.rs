//! Checks a replica's relays, and its paths to members that have key addresses.

use super::Finding;
use crate::overlay::{Paths, RelayReport};
use std::collections::BTreeSet;
use url::Url;

const ADD_A_RELAY: &str = "start a member that has a public address with --https, or restart every replica with \
     `--relays public` or `--relays URL`. After `--relays none`, a member's relay must be named by its URL too";

pub(super) fn examine(paths: &Paths, findings: &mut Vec<Finding>) {
    let Some(text) = paths.to_text() else { return };
    findings.push(Finding::pass("paths", text));
    let working: Vec<_> = paths.relays.iter().filter(|relay| relay.reachable == Some(true)).collect();
    // One of the public relays is as good as another.
    let has_public = working.iter().any(|relay| relay.public);
    let worth_naming =
        paths.relays.iter().filter(|relay| !(relay.public && has_public) || relay.reachable == Some(true));
    findings.extend(worth_naming.map(check_relay));
    let uses_overlay = |id: &usize| [*id, paths.own].iter().any(|id| paths.with_key_address.contains(id));
    let missing = paths.members.iter().filter(|(id, path)| path.is_none() && uses_overlay(id));
    findings.extend(missing.map(|(id, _)| report_missing(*id, !working.is_empty())));
    // A single member without a public address can dial all the others directly.
    if paths.with_key_address.len() > 1 {
        findings.push(check_redundancy(&working));
    }
}

fn check_relay(relay: &RelayReport) -> Finding {
    let subject = format!("relay {}", relay.url);
    let Some(error) = &relay.error else {
        return match relay.reachable {
            Some(_) => Finding::pass(subject, "it works"),
            None => Finding::unchecked(subject, "not checked yet", "run `outvote doctor` again in a minute"),
        };
    };
    Finding::fail(
        subject,
        format!("the relay is unreachable: {error}. Direct connections keep working without it"),
        "ask its operator to check that it runs, that its port is open, and that it serves this cluster. If \
         its certificate is not publicly trusted, pass the root certificate with --relay-ca. To stop using a \
         relay that you configured, restart with another value of --relays",
    )
}

fn report_missing(id: usize, has_relay: bool) -> Finding {
    let subject = format!("replica {id}: path");
    if has_relay {
        let fix = "check that the replica is running, and that its operator uses one of the same relays";
        return Finding::fail(subject, "it is not connected, directly or through a relay", fix);
    }
    Finding::fail(
        subject,
        "it is not connected, and no relay works. Two machines behind different routers cannot find each other \
         without a relay",
        format!(
            "check that the replica is running. Then {ADD_A_RELAY}. On one local network, `mdns = true` under \
             [overlay] in config/config.toml is enough"
        ),
    )
}

/// Relays are independent if their hosts differ. The public relays count as one.
fn check_redundancy(working: &[&RelayReport]) -> Finding {
    let owner = |relay: &&RelayReport| {
        let url = Url::parse(&relay.url).ok().filter(|_| !relay.public)?;
        url.host_str().map(str::to_owned)
    };
    let message = match working.iter().map(owner).collect::<BTreeSet<_>>().len() {
        0 => "no relay works, so replicas on different networks may not reconnect after an address changes",
        1 => "only one independent relay works. If it fails, relayed and new connections stop",
        count => return Finding::pass("relays", format!("{count} independent relays work")),
    };
    Finding::note("relays", message, format!("use two relays with different owners: {ADD_A_RELAY}"))
}
