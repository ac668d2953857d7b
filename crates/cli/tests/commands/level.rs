//! Waits for the slowest replica, so that no query can get an outdated response (R7).

use crate::door::get;
use outvote_chat::ChatQuestion;
use outvote_testkit::{PATIENCE, until};
use serde_json::Value;
use std::collections::BTreeSet;
use std::ops::Range;

/// Waits until the chat's replicas with these HTTP ports have executed the same blocks. A query
/// shows the present block and starts no process, unlike `outvote status`.
pub(crate) fn wait_until_level(ports: Range<u16>) {
    let path = format!("/api/v1/ask?question={}", hex::encode(ChatQuestion::Rules {}.encode()));
    let executed =
        |port| serde_json::from_str::<Value>(&get(port, &path).1).unwrap()["sequence"].as_u64().unwrap();
    until("the replicas are level", PATIENCE, || {
        (ports.clone().map(executed).collect::<BTreeSet<_>>().len() == 1).then_some(())
    });
}
