//! Which HTTP connection is evicted when all slots are taken.

use crate::http::connection_permits::{CONNECTIONS_MAX, ConnectionPermits};
use std::net::IpAddr;
use tokio::task::JoinHandle;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Activity {
    Handshake,
    BetweenRequests,
    Busy,
}

/// Simulates a connection. Returns its task, or `None` if it only got a slot for health checks.
async fn connect(slots: &mut ConnectionPermits, client: u8, activity: Activity) -> Option<JoinHandle<()>> {
    let (permit, caller) = slots.take(IpAddr::from([192, 0, 2, client])).await;
    if caller.is_health_only {
        return None;
    }
    let request = (activity != Activity::Handshake).then(|| caller.activity.begin());
    let held = (permit, request.filter(|_| activity == Activity::Busy));
    let task = tokio::spawn(async move {
        let _held = held;
        std::future::pending().await
    });
    slots.add(task.abort_handle(), &caller);
    Some(task)
}

// B1
#[tokio::test]
async fn three_addresses_that_keep_connecting_abort_no_handshake_of_other_clients() {
    for activity in [Activity::Handshake, Activity::BetweenRequests, Activity::Busy] {
        let (mut slots, mut handshakes) = (ConnectionPermits::default(), Vec::new());
        for client in 10..13 {
            for flooder in (0..3).cycle().take(CONNECTIONS_MAX) {
                connect(&mut slots, flooder, activity).await;
            }
            handshakes.push(connect(&mut slots, client, Activity::Handshake).await.expect("a slot is freed"));
        }
        assert!(!handshakes.iter().any(JoinHandle::is_finished), "{activity:?}");
    }
}

#[tokio::test]
async fn an_unused_connection_is_evicted_before_a_busy_one() {
    let (mut slots, mut busy) = (ConnectionPermits::default(), Vec::new());
    let unused = connect(&mut slots, 10, Activity::BetweenRequests).await.unwrap();
    for client in (0..3).cycle().take(CONNECTIONS_MAX - 1) {
        busy.push(connect(&mut slots, client, Activity::Busy).await.unwrap());
    }
    connect(&mut slots, 11, Activity::Handshake).await.unwrap();
    assert!(unused.is_finished() && !busy.iter().any(JoinHandle::is_finished));
}
