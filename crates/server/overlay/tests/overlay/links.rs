//! How members find each other without a relay.

use crate::common::*;
use outvote_overlay::{Endpoint, Peers};
use outvote_testkit::until_async;
use outvote_transport::overlay::{Overlay as _, Path};
use outvote_transport::{LinkEvent, VersionMismatch};
use outvote_types::ReplicaId;
use std::sync::Arc;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

#[tokio::test]
async fn a_member_with_a_key_address_dials_one_with_a_host_address_whichever_comes_first() {
    for host in [0, 1] {
        let mut members = two_members();
        let endpoints = [1, 2].map(|seed| Arc::new(Endpoint::for_replica(&key_pair(seed), settings())));
        members[host].1 = endpoints[host].bind().await.unwrap()[0].to_string();
        let [mut a, mut b] =
            [0, 1].map(|me| start_on(endpoints[usize::from(me)].clone(), me, &members, limits()));
        a.until_up(1).await;
        b.until_up(0).await;
        assert_eq!(a.sender.path(ReplicaId(1)), Some(Path::Direct));
    }
}

#[tokio::test]
async fn a_restarted_member_dials_the_address_that_it_saved() {
    let directory = tempfile::tempdir().unwrap();
    let members = two_members();
    let file = directory.path().join("peers");
    let first = || Arc::new(Endpoint::for_replica(&key_pair(1), settings().peers_file(file.clone())));
    let one = first();
    let two = Arc::new(Endpoint::for_replica(&key_pair(2), settings()));
    let at_one = one.bind().await.unwrap();
    let at_two = two.bind().await.unwrap();
    two.set_addresses(public(1), &at_one);
    let a = start_on(one.clone(), 0, &members, limits());
    let _b = start_on(two, 1, &members, limits());
    until(|| (Peers::load(&file).of(&public(2)) == at_two).then_some(())).await;
    assert_eq!(Peers::load(&file).of(&public(1)), at_one);
    a.stop().await;
    one.close();
    // The new endpoint has another port, which the second member does not know.
    start_on(first(), 0, &members, limits()).until_up(1).await;
}

#[tokio::test]
async fn a_member_introduces_two_endpoints_that_know_only_its_address() {
    let endpoints = [1, 2, 3].map(|seed| Endpoint::for_replica(&key_pair(seed), settings()));
    let [inviter, member, newcomer] = &endpoints;
    let addresses = inviter.bind().await.unwrap();
    let mut streams = Vec::new();
    for endpoint in [member, newcomer] {
        endpoint.set_addresses(public(1), &addresses);
        streams.push(endpoint.open(public(1), &[]).await.unwrap());
    }
    endpoints.iter().for_each(|endpoint| endpoint.set_members(&[public(1), public(2)]));
    until_async("the member connects", PATIENCE, async || member.open(public(3), &[]).await.ok()).await;
    assert_eq!(member.path(&public(3)), Some(Path::Direct));
}

#[tokio::test]
async fn a_member_without_any_route_says_how_to_get_one() {
    let (a, _) = with_clients().await;
    let error = until(|| a.sender.states()[1].last_error.clone()).await;
    assert!(error.contains("`relays`") && error.contains("mdns"), "{error}");
}

#[tokio::test]
async fn a_second_process_with_a_members_key_is_told_to_exit() {
    let (_a, _b, members) = pair(limits()).await;
    let mut copy = restart(1, &members).await;
    while !matches!(copy.event().await, LinkEvent::Younger { .. }) {}
}

#[tokio::test]
async fn a_replica_is_its_own_client_without_a_socket() {
    let endpoint = Endpoint::for_replica(&key_pair(1), settings());
    let mut stream = endpoint.open(public(1), &[]).await.unwrap();
    stream.write_all(b"hello").await.unwrap();
    drop(endpoint.accept().await);
    assert_eq!(stream.read(&mut [0]).await.unwrap(), 0);
}

#[tokio::test]
async fn a_port_in_use_is_reported() {
    let first = Endpoint::for_replica(&key_pair(1), settings());
    let address = first.bind().await.unwrap()[0];
    let second = Endpoint::for_replica(&key_pair(2), outvote_overlay::Settings::new(address, CLUSTER));
    let error = second.bind().await.unwrap_err().to_string();
    assert!(error.contains(&format!("UDP {address}")) && error.contains("config.toml"), "{error}");
}

// A successor's founder closes one endpoint, and at once starts another on the same port.
#[tokio::test]
async fn closing_frees_the_port_although_streams_wait_to_be_accepted() {
    let replica = Endpoint::for_replica(&key_pair(1), settings());
    let addresses = replica.bind().await.unwrap();
    let client = Endpoint::for_client(settings());
    let mut streams = Vec::new();
    for _ in 0..4 {
        streams.push(client.open(public(1), &addresses).await.unwrap());
    }
    // This byte opens all four streams at the other end.
    streams[3].write_all(&[1]).await.unwrap();
    drop(replica.accept().await);
    replica.close();
    until(|| std::net::UdpSocket::bind(addresses[0]).ok()).await;
}

// M18
#[tokio::test]
async fn another_wire_version_is_refused() {
    let members = two_members();
    let mut config = crate::tcp::config(0, &members, limits());
    config.cluster.wire_version -= 1;
    let older = start_with(known_endpoint(1).await, config, &members);
    let current = restart(1, &members).await;
    for member in [&older, &current] {
        until(|| member.sender.refusals().1.filter(|why| why.contains("wire version"))).await;
        assert!(member.sender.states().iter().all(|peer| peer.connects == 0));
    }
    let error = connector().connect(&members[0].1, public(1), &limits()).await.unwrap_err();
    assert_eq!(error.version_mismatch(), Some(VersionMismatch::Older), "{error}");
}
