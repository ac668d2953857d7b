//! Fuzzes the decoders of messages between clients and replicas.

use super::{choice, chosen};
use crate::canonical::read;
use crate::client_samples;
use outvote_types::client::{ToClient, ToReplica};
use outvote_types::encode;

pub(crate) fn run(input: &[u8]) {
    match choice(input, 2) {
        Some((0, bytes)) => {
            let _ = read::<ToReplica>(bytes);
        }
        Some((_, bytes)) => match read::<ToClient>(bytes) {
            Some(ToClient::Results { reply, bundle, .. }) => {
                // Results that differ from the proven ones give a different root, or none.
                let _ = bundle.result_root() == Some(reply.body.result_root);
            }
            Some(ToClient::Receipt { parts: Some(parts), .. }) => {
                let _ = parts.payload_path.root_from(parts.payload_leaf.digest());
                let _ = parts.result_path.root_from(parts.result_leaf.digest());
            }
            _ => {}
        },
        None => {}
    }
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    // Seeds are saved by number, so later additions go to the end.
    let to_replica = client_samples::to_replica().into_iter().map(|message| {
        let addition = match message {
            ToReplica::Apply(_) => 1,
            ToReplica::Blob(_) | ToReplica::Broadcast(_) => 2,
            ToReplica::Introduce { .. } | ToReplica::WatchQuery { .. } | ToReplica::UnwatchQuery { .. } => 3,
            ToReplica::Forwarded(_) => 4,
            ToReplica::RouteMessage(_) => 5,
            _ => 0,
        };
        (addition, chosen(0, encode(&message)))
    });
    let to_client = client_samples::to_client().into_iter().map(|message| {
        let addition = match message {
            ToClient::Blob(_) => 2,
            ToClient::Changed { .. } | ToClient::WatchRefused { .. } => 3,
            _ => 0,
        };
        (addition, chosen(1, encode(&message)))
    });
    let mut seeds: Vec<_> = to_replica.chain(to_client).collect();
    seeds.sort_by_key(|(addition, _)| *addition);
    seeds.into_iter().map(|(_, seed)| seed).collect()
}
