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
    let (later, first): (Vec<_>, Vec<_>) =
        client_samples::to_replica().into_iter().partition(|message| matches!(message, ToReplica::Apply(_)));
    let to_replica =
        |messages: Vec<ToReplica>| messages.into_iter().map(|message| chosen(0, encode(&message)));
    let to_client = client_samples::to_client().into_iter().map(|word| chosen(1, encode(&word)));
    to_replica(first).chain(to_client).chain(to_replica(later)).collect()
}
