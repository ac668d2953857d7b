//! Address records travel from members to other members and to clients.

use crate::common::*;
use crate::relay_server::Server;
use data_encoding::BASE64URL_NOPAD;
use outvote_overlay::{AddressRecords, Endpoint, Settings};
use outvote_testkit::until_async;
use outvote_transport::overlay::Overlay as _;
use std::net::SocketAddr;

fn member(seed: u8, settings: Settings) -> Endpoint {
    let endpoint = Endpoint::for_replica(&key_pair(seed), settings);
    endpoint.set_members(&[1, 2, 3].map(public));
    endpoint
}

/// Keeps `callers` connected to the first member, as the transport does, until `is_done`.
async fn call_until(callers: &[&Endpoint], first: &[SocketAddr], is_done: impl AsyncFn() -> bool) {
    until_async("the records have arrived", PATIENCE, async || {
        for caller in callers.iter().filter(|caller| caller.path(&public(1)).is_none()) {
            drop(caller.open(public(1), first).await);
        }
        is_done().await.then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_connected_client_learns_a_new_relay_unless_it_refuses_offers() {
    let server = Server::start().await;
    let directory = tempfile::tempdir().unwrap();
    let file = |accepts: bool| directory.path().join(accepts.to_string());
    let [client, refusing] = [true, false].map(|accepts| {
        let settings = settings().trust(server.root.path()).unwrap().offered_relays(accepts);
        let client = Endpoint::for_client(settings.records_file(file(accepts)));
        client.set_records(AddressRecords::default(), &[1, 2].map(public));
        client
    });
    let one = member(1, settings());
    let first = one.bind().await.unwrap();
    let has_saved =
        |accepts, seed| AddressRecords::load(&file(accepts)).addresses_of(&public(seed)).is_some();
    // The clients do not know the third key, so its offer must not count.
    let three = member(3, settings().own_relay(server.url.replace("127.0.0.1", "localhost")));
    call_until(&[&three, &client, &refusing], &first, async || has_saved(true, 1)).await;

    let two = member(2, settings().own_relay(server.url.clone()));
    let is_known = async || has_saved(true, 2) && has_saved(false, 2);
    call_until(&[&two, &three, &client, &refusing], &first, is_known).await;
    until(|| server.relay.users().contains(&client.key()).then_some(())).await;
    assert_eq!((client.relays().len(), refusing.relays().len()), (1, 0));
    assert!(!has_saved(true, 3));
}

#[tokio::test]
async fn a_broken_relay_does_not_keep_two_members_apart() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let members = [1, 2, 3].map(|seed| member(seed, settings()));
    let offered = [format!("https://{}", silent.local_addr().unwrap())];
    members.iter().for_each(|member| member.set_member_relays(&offered));
    let [one, two, three] = &members;
    let first = one.bind().await.unwrap();
    call_until(&[two, three], &first, async || two.open(public(3), &[]).await.is_ok()).await;
}

#[tokio::test]
async fn two_members_of_four_correct_an_outdated_record() {
    let keys = [1, 2, 3, 4].map(public);
    let silent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let secret = iroh::SecretKey::from_bytes(&key_seed(4));
    let body = format!("{};1;;{}", BASE64URL_NOPAD.encode(&keys[3].0), silent.local_addr().unwrap());
    let signature = secret.sign(format!("outvote address record v1\n{body}").as_bytes());
    let mut outdated = AddressRecords::default();
    assert!(outdated.add(&format!("{body};{}", BASE64URL_NOPAD.encode(&signature.to_bytes()))));

    let members = [1, 2, 3, 4].map(|seed| Endpoint::for_replica(&key_pair(seed), settings()));
    let [one, two, caller, moved] = &members;
    caller.set_records(outdated, &keys);
    // Like replicas of an earlier release, these two do not pass on the newer record.
    [one, two].iter().for_each(|member| member.set_members(&keys[..3]));
    caller.set_members(&keys);
    let mut streams = Vec::new();
    for introducer in [one, two] {
        let addresses = introducer.bind().await.unwrap();
        for member in [caller, moved] {
            streams.push(member.open(introducer.key(), &addresses).await.unwrap());
        }
    }
    until_async("the caller connects", PATIENCE, async || caller.open(keys[3], &[]).await.ok()).await;
}
