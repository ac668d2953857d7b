//! Attackers that resend the same requests endlessly.

use super::Targets;
use super::links::{Link, crowd};
use super::requests::{frame, key, request};
use std::sync::Arc;

/// The number of clients that resend executed requests.
const REPEATERS: usize = 250;
/// The number of clients that never wait for a response.
const RETRYING_CLIENTS: usize = 1000;
/// The number of requests per client.
const REQUESTS: u64 = 16;

/// Sends the same requests to these replicas forever.
async fn repeat(targets: Arc<Targets>, number: usize, replicas: Vec<usize>) {
    let Some(key) = key() else { return };
    // Use one message per request, so that the replica handles each separately.
    let frames: Vec<_> = (1..=REQUESTS).map(|nonce| frame(vec![request(&targets, &key, nonce, 4)])).collect();
    let mut links: Vec<Option<Link>> = replicas.iter().map(|_| None).collect();
    loop {
        for (replica, link) in replicas.iter().zip(&mut links) {
            if !targets.send(link, number, *replica, &frames).await {
                super::pause(50).await;
            }
        }
    }
}

// Faults: F-K04
pub(super) async fn old_requests(targets: &Arc<Targets>) {
    let n = targets.n();
    crowd(targets, REPEATERS, |targets, number| repeat(targets, number, (0..n).collect())).await;
}

// Faults: F-K11
pub(super) async fn retry_storm(targets: &Arc<Targets>) {
    let n = targets.n();
    // Each client uses only two replicas, so that all of them get a connection slot.
    crowd(targets, RETRYING_CLIENTS, |targets, number| {
        repeat(targets, number, vec![number % n, (number + 1) % n])
    })
    .await;
}
