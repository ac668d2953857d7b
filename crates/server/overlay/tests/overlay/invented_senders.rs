//! A member's relay that invents senders is banned, and an honest one cannot be made to look so.

use crate::common::*;
use crate::relay_server::Server;
use iroh::EndpointId;
use iroh_relay::protos::common::FrameType;
use outvote_overlay::Endpoint;
use outvote_transport::overlay::Overlay as _;
use outvote_types::Digest;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Passes a connection on to an honest relay until `lies` is set, and then sends its own packets.
async fn proxy(mut client: TcpStream, honest: SocketAddr, mut lies: watch::Receiver<bool>) {
    let mut relay = TcpStream::connect(honest).await.unwrap();
    tokio::select! {
        _ = tokio::io::copy_bidirectional(&mut client, &mut relay) => return,
        _ = lies.wait_for(|lies| *lies) => {}
    }
    let keys =
        (0..u64::MAX).filter_map(|number| EndpointId::from_bytes(&Digest::of(&number.to_le_bytes()).0).ok());
    for key in keys {
        // A binary WebSocket frame with the packet's type, its sender, its ECN bits and one byte.
        let frame =
            [&[0x82, 35, FrameType::RelayToClientDatagram as u8][..], key.as_bytes(), &[0, 0]].concat();
        if client.write_all(&frame).await.is_err() {
            return;
        }
    }
}

#[tokio::test]
async fn an_endpoint_bans_the_relay_that_invents_senders_and_keeps_the_other() {
    let behind = Server::start_plain().await;
    let honest = Server::start_plain().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let liar = format!("http://{}", listener.local_addr().unwrap());
    let (lie, lies) = watch::channel(false);
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(proxy(client, behind.address, lies.clone()));
        }
    });
    let member = Endpoint::for_replica(&key_pair(1), settings());
    member.set_member_relays(std::slice::from_ref(&liar));
    member.bind().await.unwrap();
    within(PATIENCE, member.until_settled()).await.unwrap();
    member.set_member_relays(&[liar.clone(), honest.url.clone()]);
    lie.send_replace(true);
    let is_banned = |url: &str| {
        let state = member.relays().into_iter().find(|state| state.url == url).unwrap();
        state.error.is_some_and(|error| error.contains("invented senders"))
    };
    let moved = async {
        let is_home = || member.relays().iter().any(|state| state.url == honest.url && state.is_home);
        while !(is_banned(&liar) && is_home()) {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    within(PATIENCE, moved).await.unwrap();
    assert!(!tracing::dispatcher::has_been_set(), "a subscriber switches off the fallback to `log`");
}
