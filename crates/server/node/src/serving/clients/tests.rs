//! Tests of `client_queue` and `new_block_signal`. Those files cannot contain their own tests,
//! because `testing/schedules` also compiles them with simulated threads.

use super::ConnectionId;
use super::client_queue::{ClientQueue, largest_queue, queue};
use super::new_block_signal::NewBlockSignal;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

// B1, B3: three clients that read nothing could keep the shared budget almost full, so that the
// next recipient of any message would be evicted.
// Faults: F-K12
#[test]
fn the_client_with_most_unread_data_is_evicted_instead_of_the_latest_recipient() {
    let all = Arc::new(AtomicUsize::new(0));
    let mut clients = BTreeMap::new();
    let mut ends = Vec::new();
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

// B1, B3: the task that streams blocks to subscribers may be slower than consensus, and also has
// queries to answer.
// Faults: F-K12
#[test]
fn a_thousand_new_blocks_cause_one_notification_until_it_is_consumed() {
    let new_blocks = NewBlockSignal::default();
    let told = || (0..1_000).filter(|_| new_blocks.clone().needs_notification()).count();
    assert_eq!(told(), 1);
    new_blocks.heard();
    assert_eq!(told(), 1, "those after it may not have been looked for");
}

// B3
#[test]
fn the_lookup_thread_can_see_at_once_that_a_client_has_left() {
    let (first, receiver, _dropped) = queue();
    let second = first.second_handle();
    assert!(!second.is_closed());
    drop(receiver);
    assert!(second.is_closed());
}
