//! Attackers whose requests are invalid, or valid for only some replicas.

use super::links::{Link, crowd};
use super::requests::{badly_signed, frame, key, request};
use super::{Targets, pause};
use outvote_types::client::MAX_REQUESTS_PER_MESSAGE;
use outvote_types::{ReplicaId, ToClient, decode};
use std::sync::Arc;

/// The number of clients that send invalid signatures.
const BAD_SIGNERS: usize = 1000;
/// The number of clients that send conflicting requests. Each connects to every replica.
const EQUIVOCATING_CLIENTS: usize = 250;
/// The pause between their requests.
const EQUIVOCATION_PAUSE_MS: u64 = 1000;
/// The number of clients that avoid the leader. The next constant is their pause between requests.
const BACKUP_ONLY_CLIENTS: usize = 100;
const BACKUP_ONLY_PAUSE_MS: u64 = 500;

// Faults: F-K01
pub(super) async fn bad_signatures(targets: &Arc<Targets>) {
    let Some(key) = key() else { return };
    let good = request(targets, &key, 1, 0);
    // Reusing one signature costs the attacker nothing, but the replica must still verify it.
    let many = u64::try_from(MAX_REQUESTS_PER_MESSAGE).unwrap_or(1);
    let bad = frame((0..many).map(|number| badly_signed(&good, 2 + number)).collect());
    crowd(targets, BAD_SIGNERS, |targets, number| {
        let bad = Arc::clone(&bad);
        async move {
            let replica = targets.target(number);
            let mut link = None;
            loop {
                if !targets.send(&mut link, number, replica, std::slice::from_ref(&bad)).await {
                    pause(100).await;
                }
            }
        }
    })
    .await;
}

/// A client that keeps sending one request to half of the replicas and a conflicting one to the
/// rest.
async fn send_conflicting_requests(targets: Arc<Targets>, number: usize, has_second_signature: bool) {
    let Some(key) = key() else { return };
    let mut links: Vec<Option<Link>> = (0..targets.n()).map(|_| None).collect();
    for nonce in 1..u64::MAX {
        let good = request(&targets, &key, nonce, 1);
        let other = if has_second_signature {
            request(&targets, &key, nonce, 2)
        } else {
            badly_signed(&request(&targets, &key, nonce + 1, 1), nonce)
        };
        let good = frame(vec![good]);
        let other = frame(vec![other]);
        let half = targets.n() / 2;
        for (replica, link) in links.iter_mut().enumerate() {
            let turned = (replica + number) % targets.n();
            let bytes = if turned < half { &good } else { &other };
            targets.send(link, number, replica, std::slice::from_ref(bytes)).await;
        }
        // Send slowly, to measure the cost of the conflict and not that of the valid requests.
        pause(EQUIVOCATION_PAUSE_MS).await;
    }
}

// Faults: F-K02
pub(super) async fn half_valid(targets: &Arc<Targets>) {
    crowd(targets, EQUIVOCATING_CLIENTS, |targets, number| send_conflicting_requests(targets, number, false))
        .await;
}

// Faults: F-K03
pub(super) async fn two_stories(targets: &Arc<Targets>) {
    crowd(targets, EQUIVOCATING_CLIENTS, |targets, number| send_conflicting_requests(targets, number, true))
        .await;
}

/// Finds the leader from the first replica's welcome message.
async fn leader(targets: &Targets) -> Option<ReplicaId> {
    let (mut reader, _writer) = targets.connect(0, 0).await?;
    let bytes = reader.next().await.ok()??;
    match decode(&bytes) {
        Ok(ToClient::Welcome { hint, .. }) => Some(targets.leader(hint.view)),
        _ => None,
    }
}

// Faults: F-K07
pub(super) async fn backups_only(targets: &Arc<Targets>) {
    let leader = leader(targets).await.map_or(0, |leader| usize::from(leader.0));
    crowd(targets, BACKUP_ONLY_CLIENTS, |targets, number| async move {
        let Some(key) = key() else { return };
        let mut links: Vec<Option<Link>> = (0..targets.n()).map(|_| None).collect();
        for nonce in 1..u64::MAX {
            let good = frame(vec![request(&targets, &key, nonce, 3)]);
            for (replica, link) in links.iter_mut().enumerate().filter(|(replica, _)| *replica != leader) {
                targets.send(link, number, replica, std::slice::from_ref(&good)).await;
            }
            pause(BACKUP_ONLY_PAUSE_MS).await;
        }
    })
    .await;
}
