//! Tests that one client of the dispatcher cannot exhaust memory or starve the others.

// No part of the crate's face, and they know nothing of the rest of it.
#[path = "../../src/serving/clients/client_queue.rs"]
#[allow(dead_code, reason = "the streams of followers are tried under every order of turns")]
mod client_queue;
#[path = "../../src/serving/clients/request_budget.rs"]
mod request_budget;
#[path = "../../src/serving/clients/session_owners.rs"]
mod session_owners;
#[path = "../../src/serving/clients/subscriptions.rs"]
mod subscriptions;

use client_queue::{ClientQueue, largest_queue, queue};
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{Nonce, PublicKey};
use request_budget::RequestBudget;
use session_owners::SessionOwners;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;
use subscriptions::Subscriptions;
use tokio::time::timeout;

/// As the dispatcher has it.
type ConnectionId = u64;

/// As many as may be connected.
const CLIENTS: usize = 1_024;

// B1: otherwise each of a thousand clients could queue a message of 8 MiB, which takes several
// times as much memory once decoded.
#[tokio::test]
async fn large_queued_messages_are_bounded() {
    let room = RequestBudget::default();
    let mut here: Vec<_> = (0..CLIENTS).map_while(|_| room.place(MAX_MESSAGE_BYTES)).collect();
    assert!((16..=64).contains(&here.len()), "{}", here.len());
    // Short ones have a place in any case, and their turn: none of the long ones has begun.
    let short: Vec<_> = (0..CLIENTS).map_while(|_| room.place(64 << 10)).collect();
    assert_eq!(short.len(), CLIENTS);
    assert!(
        timeout(Duration::from_secs(10), room.room(&RequestBudget::own(), 64 << 10)).await.unwrap().is_some()
    );
    here.pop();
    assert!(room.place(MAX_MESSAGE_BYTES).is_some(), "one that was dealt with leaves its place");
}

// B3: there is one limit for all connections together, and one for each.
#[tokio::test]
async fn a_connection_gets_only_its_share_of_the_memory_budget() {
    let (room, greedy) = (RequestBudget::default(), RequestBudget::own());
    let mut taken = Vec::new();
    while let Ok(room) = timeout(Duration::from_millis(20), room.room(&greedy, 1 << 20)).await {
        taken.push(room.unwrap());
    }
    assert_eq!(taken.len(), 16);
    assert!(timeout(Duration::from_secs(10), room.room(&RequestBudget::own(), 1 << 20)).await.is_ok());
}

// B1, B3: three clients that read nothing could keep the shared budget almost full, so that the
// next recipient of any message would be evicted.
// Faults: F-K12
#[test]
fn the_client_with_most_unread_data_is_evicted_instead_of_the_latest_recipient() {
    let (all, mut clients, mut ends) = (Arc::new(AtomicUsize::new(0)), BTreeMap::new(), Vec::new());
    for id in 0..100 {
        let (outgoing, drain, given_up) = queue();
        clients.insert(id, outgoing);
        ends.push((drain, given_up));
    }
    let tell = |clients: &BTreeMap<ConnectionId, ClientQueue>, id: ConnectionId, mib: usize| {
        (0..mib).all(|_| clients[&id].push(vec![0; 1 << 20], &all))
    };
    assert!([1, 2, 3].into_iter().all(|deaf| tell(&clients, deaf, 20 + usize::from(deaf == 2))));
    assert_eq!(largest_queue(&clients, &all), None, "there is room for all of it");
    assert!(tell(&clients, 7, 4));
    assert_eq!(largest_queue(&clients, &all), Some(2));
    clients.remove(&2);
    assert_eq!(largest_queue(&clients, &all), None, "what was for that one is about to be dropped");
    assert!(!tell(&clients, 3, 4), "nobody alone may leave so much");
}

// B3: otherwise each result would go to a thousand unrelated clients before the next result is sent
// to anyone.
// Faults: F-K12
#[test]
fn only_a_few_watchers_of_another_clients_session_are_notified() {
    let (mut subscriptions, owners) = (Subscriptions::default(), SessionOwners::default());
    let [session, other] = [1, 2].map(|byte| PublicKey([byte; 32]));
    let told = |subscriptions: &Subscriptions| -> Vec<ConnectionId> {
        subscriptions.of(&session, || owners.of(&session)).collect()
    };
    (1..=8).for_each(|id| subscriptions.watch(id, vec![session]));
    assert_eq!(told(&subscriptions), [8, 7, 6, 5, 4, 3, 2, 1], "a user may have several");
    assert!(!subscriptions.has_crowd());
    (9..=1_000).for_each(|id| subscriptions.watch(id, vec![session, other]));
    assert_eq!(told(&subscriptions), [1_000, 999, 998, 997, 996, 995, 994, 993]);
    // The holder of the session's key is among them, whenever it connected.
    owners.note(3, [(session, Nonce(7))].into_iter());
    assert_eq!(told(&subscriptions), [3, 1_000, 999, 998, 997, 996, 995, 994]);
    // One of the others has seen its requests, and brings them, too.
    owners.note(4, [(session, Nonce(6)), (session, Nonce(7))].into_iter());
    assert_eq!(told(&subscriptions)[0], 3);
    // It reconnects.
    subscriptions.stop(3);
    assert_eq!(told(&subscriptions).len(), 8);
    subscriptions.watch(1_001, vec![session]);
    owners.note(1_001, [(other, Nonce(1)), (session, Nonce(8))].into_iter());
    assert_eq!(told(&subscriptions), [1_001, 1_000, 999, 998, 997, 996, 995, 994], "once each");
    (1..=992).for_each(|id| subscriptions.stop(id));
    assert!(subscriptions.has_crowd());
    subscriptions.stop(993);
    assert!(!subscriptions.has_crowd());
}

// B1
#[test]
fn session_owners_are_remembered_for_a_limited_time() {
    let (owners, session) = (SessionOwners::default(), |number: u32| {
        let mut key = [0; 32];
        key[..4].copy_from_slice(&number.to_le_bytes());
        (PublicKey(key), Nonce(1))
    });
    owners.note(1, (0..16_384).map(session));
    owners.note(2, (16_384..32_768).map(session));
    assert_eq!([0, 16_384].map(|number| owners.of(&session(number).0)), [Some(1), Some(2)]);
    owners.note(3, (32_768..32_769).map(session));
    assert_eq!([0, 16_384, 32_768].map(|number| owners.of(&session(number).0)), [None, Some(2), Some(3)]);
}
