//! Replicas on TCP find each other again after all of them have moved.

use crate::peers::{Adds, Peers, add, connect, until};
use outvote::transport::key_address;
use outvote::{Mode, Node, PublicKey};
use outvote_testkit::free_ports;
use std::io::ErrorKind;

fn address(port: u16) -> String {
    format!("127.0.0.1:{port}")
}

async fn start_at(peers: &mut Peers, first_port: u16) {
    for (index, port) in (0..peers.members.len()).zip(first_port..) {
        let mut settings = peers.settings(index);
        settings.network.listen = address(port).parse().unwrap();
        peers.run(index, Node::with_settings(peers.home(index), settings, Box::new(Adds(1)))).await;
    }
}

fn listed_from(count: usize, mode: Mode, first_port: u16) -> Peers {
    Peers::listed_at(count, mode, |index, _| address(first_port + u16::try_from(index).unwrap()))
}

// Faults: F-N23
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn four_replicas_that_have_all_moved_find_each_other_and_remember_the_announced_addresses() {
    let old = free_ports();
    let new = free_ports();
    let mut peers = listed_from(4, Mode::Byzantine, old);
    start_at(&mut peers, old).await;
    assert_eq!(add(&connect(peers.handle(0).client_builder()).await).await, 1);
    peers.stop_all().await;

    start_at(&mut peers, new).await;
    let addresses: Vec<_> = (new..new + 4).map(address).collect();
    for index in 0..4 {
        for (peer, address) in addresses.iter().enumerate() {
            peers.handle(index).set_peer_address(peers.link_key(peer), address).unwrap();
        }
    }
    assert_eq!(add(&connect(peers.handle(0).client_builder()).await).await, 2);
    peers.until_total(2).await;

    for (index, address) in addresses.iter().enumerate() {
        peers.handle(index).announce_address(address, None).unwrap();
    }
    let saved = |index| outvote::read_committee(peers.home(index).present_committee()).unwrap().addresses;
    until("all replicas have saved the new addresses", || (0..4).all(|index| saved(index) == addresses))
        .await;
    peers.stop_all().await;
    start_at(&mut peers, new).await;
    assert_eq!(add(&connect(peers.handle(0).client_builder()).await).await, 3);
    peers.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_malformed_address_or_an_unknown_key_is_refused() {
    let port = free_ports();
    let mut peers = listed_from(1, Mode::Federated, port);
    start_at(&mut peers, port).await;
    let handle = peers.handle(0);
    let key = peers.link_key(0);
    for malformed in ["", "127.0.0.1", "127.0.0.1:port", "a b:1", &key_address(&key)] {
        assert_eq!(handle.set_peer_address(key, malformed).unwrap_err().kind(), ErrorKind::InvalidInput);
    }
    for unknown in [PublicKey([1; 32]), peers.members[0].consensus_key] {
        assert_eq!(handle.set_peer_address(unknown, &address(port)).unwrap_err().kind(), ErrorKind::NotFound);
    }
    assert_eq!(add(&connect(handle.client_builder()).await).await, 1);
    peers.stop_all().await;
}
