//! A member's relay, served over HTTPS with a private certificate.

use crate::common::*;
use crate::relay_server::Server;
use iroh::SecretKey;
use iroh_relay::quic::QuicClient;
use outvote_overlay::{AddressDiscovery, Endpoint, Peers, Settings};
use outvote_transport::overlay::Overlay as _;
use outvote_types::{Digest, ReplicaId};
use std::io::ErrorKind;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;

#[tokio::test]
async fn members_and_a_client_that_know_only_a_relay_connect() {
    let server = Server::start().await;
    let members = two_members();
    let trusting = || settings().trust(server.root.path()).unwrap();
    let urls = [server.url.clone()];
    let one = Arc::new(Endpoint::for_replica(&key_pair(1), trusting().relays(&urls).unwrap()));
    // The second member learns of the relay while it runs.
    let two = Arc::new(Endpoint::for_replica(&key_pair(2), trusting()));
    two.bind().await.unwrap();
    two.set_member_relays(&["junk".into(), server.url.clone()]);
    let mut a = start_on(one, 0, &members, limits());
    let mut b = start_on(two.clone(), 1, &members, limits());
    a.until_up(1).await;
    a.sender.send(ReplicaId(1), true, Arc::from(*b"vote"));
    assert_eq!(b.frames().await.2, [b"vote"]);
    let state = until(|| b.sender.relays().pop().filter(|state| state.is_checked && state.is_home)).await;
    assert_eq!((state.url, state.error, state.is_public), (server.url.clone(), None, false));

    let client = Endpoint::for_client(trusting().relays(&urls).unwrap());
    client.open(public(2), &[]).await.unwrap();
    two.set_member_relays(&[]);
    assert_eq!(two.relays(), []);
}

#[tokio::test]
async fn an_address_that_is_saved_for_two_replicas_is_not_dialled_if_there_is_a_relay() {
    let server = Server::start().await;
    let directory = tempfile::tempdir().unwrap();
    let relayed =
        || settings().trust(server.root.path()).unwrap().relays(std::slice::from_ref(&server.url)).unwrap();
    let member = Endpoint::for_replica(&key_pair(1), relayed());
    member.bind().await.unwrap();
    within(PATIENCE, member.until_settled()).await.unwrap();
    let other_replica = UdpSocket::bind("127.0.0.1:0").unwrap();
    let file = directory.path().join("peers");
    let mut peers = Peers::default();
    [1, 2].into_iter().for_each(|seed| peers.set(public(seed), [other_replica.local_addr().unwrap()]));
    peers.merge_into(&file).unwrap();

    Endpoint::for_client(relayed().peers_file(file)).open(public(1), &[]).await.unwrap();
    other_replica.set_nonblocking(true).unwrap();
    assert_eq!(other_replica.recv(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[tokio::test]
async fn a_replica_saves_its_home_relay_and_other_writers_keep_it() {
    let server = Server::start().await;
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("peers");
    let relayed = settings().trust(server.root.path()).unwrap().relays(std::slice::from_ref(&server.url));
    let member = Endpoint::for_replica(&key_pair(1), relayed.unwrap().peers_file(file.clone()));
    member.bind().await.unwrap();
    within(PATIENCE, member.until_settled()).await.unwrap();
    member.close();

    let mut added = Peers::default();
    added.set(public(2), [([192, 0, 2, 2], 4100).into()]);
    added.merge_into(&file).unwrap();
    let text = std::fs::read_to_string(file).unwrap();
    assert_eq!(text.lines().last(), Some(format!("relay {}", server.url).as_str()));
}

#[tokio::test]
async fn another_cluster_and_an_unknown_certificate_are_reported() {
    let server = Server::start().await;
    let other_cluster = Settings::new(([127, 0, 0, 1], 0).into(), Digest::ZERO).trust(server.root.path());
    for (settings, expected) in [(other_cluster.unwrap(), "401"), (settings(), "certificate")] {
        let endpoint =
            Endpoint::for_replica(&key_pair(1), settings.relays(std::slice::from_ref(&server.url)).unwrap());
        endpoint.bind().await.unwrap();
        let error = until(|| endpoint.relays().pop()?.error).await;
        assert!(error.contains(expected), "{error}");
    }
}

#[tokio::test]
async fn strangers_that_fill_a_relay_keep_no_member_out() {
    let server = Server::start().await;
    server.relay.set_members(&[public(1)]);
    let mut strangers = Vec::new();
    for _ in 0..128 {
        strangers.push(server.log_in(SecretKey::generate()).await.unwrap());
    }
    let error = server.log_in(SecretKey::generate()).await.unwrap_err();
    assert!(format!("{error:#}").contains("too many connections"), "{error:#}");
    server.log_in(SecretKey::from_bytes(&key_pair(1).seed())).await.unwrap();

    // The member checks the relay with a non-member's key, and must not give it up.
    let relayed = settings().trust(server.root.path()).unwrap().relays(std::slice::from_ref(&server.url));
    let member = Endpoint::for_replica(&key_pair(1), relayed.unwrap());
    member.bind().await.unwrap();
    let state = until(|| member.relays().pop().filter(|state| state.is_checked)).await;
    assert_eq!(state.error, None);
}

#[tokio::test]
async fn address_discovery_tells_an_endpoint_its_address() {
    let server = Server::start().await;
    let listen = SocketAddr::from(([127, 0, 0, 1], 0));
    let discovery = AddressDiscovery::start(listen, server.tls.cert_resolver.clone()).unwrap();
    let own = noq::Endpoint::client(listen).unwrap();
    let client = QuicClient::new(own.clone(), server.client_tls.clone());
    let connection = client.create_conn(discovery.address(), "127.0.0.1").await.unwrap();
    let observed = futures_util::StreamExt::next(&mut connection.observed_external_addr()).await;
    assert_eq!(observed, own.local_addr().ok());
}
