//! Tests that outsiders and malicious relays cannot exhaust a replica's resources.

use crate::common::*;
use crate::relay_server::{Server, no_dns, token};
use futures_util::{SinkExt as _, StreamExt as _};
use iroh::endpoint::{PortmapperConfig, presets};
use iroh::{EndpointAddr, EndpointId, NetReportConfig, RelayConfig, RelayMode, RelayUrl, SecretKey};
use iroh_relay::MAX_PACKET_SIZE;
use iroh_relay::client::Client;
use iroh_relay::protos::relay::{ClientToRelayMsg, RelayToClientMsg};
use iroh_relay::quic::QuicClient;
use outvote_overlay::Endpoint;
use outvote_transport::overlay::Overlay as _;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpStream, UdpSocket};
use tokio_rustls::TlsConnector;
use tokio_websockets::Message;

fn secret(seed: u8) -> SecretKey {
    SecretKey::from_bytes(&key_pair(seed).seed())
}

async fn send(client: &mut Client, to: EndpointId, data: &[u8]) {
    client.send(ClientToRelayMsg::Datagrams { dst_endpoint_id: to, datagrams: data.into() }).await.unwrap();
}

async fn receive(client: &mut Client) -> Vec<u8> {
    loop {
        let message = within(PATIENCE, client.next()).await.unwrap().unwrap().unwrap();
        if let RelayToClientMsg::Datagrams { datagrams, .. } = message {
            return datagrams.contents.into();
        }
    }
}

/// Waits until the relay has handled everything that `client` has sent.
async fn ping(client: &mut Client) {
    client.send(ClientToRelayMsg::Ping([0; 8])).await.unwrap();
    while within(PATIENCE, client.next()).await.unwrap().unwrap().unwrap() != RelayToClientMsg::Pong([0; 8]) {
    }
}

#[tokio::test]
async fn a_packet_that_cannot_be_forwarded_disconnects_its_sender_and_not_its_receiver() {
    let server = Server::start_plain().await;
    let mut receiver = server.log_in(secret(1)).await.unwrap();
    let mut honest = server.log_in(secret(2)).await.unwrap();
    let frame = |kind: &[u8], rest: &[u8]| [kind, &public(1).0, rest].concat();
    let frames = [
        frame(&[4], &[0]),
        frame(&[5], &[0, 0, 1]),
        frame(&[0x40, 4], &[0]),
        frame(&[4], &vec![0; MAX_PACKET_SIZE - 32]),
    ];
    for frame in frames {
        let mut connection = TcpStream::connect(server.address).await.unwrap();
        server.log_in_through(&mut connection, SecretKey::generate()).await.unwrap();
        let mut sender = tokio_websockets::ClientBuilder::new().take_over(connection);
        // The relay may close the connection before it has read the whole frame.
        let _ = sender.send(Message::binary(frame)).await;
        let answer = within(PATIENCE, sender.next()).await.unwrap();
        assert!(!matches!(answer, Some(Ok(message)) if message.is_binary()));
        for data in [vec![1], vec![2; MAX_PACKET_SIZE - 34]] {
            send(&mut honest, secret(1).public(), &data).await;
            assert!(receive(&mut receiver).await == data);
        }
    }
}

#[tokio::test]
async fn a_login_that_another_relay_passes_on_is_refused() {
    let server = Server::start().await;
    let connector = TlsConnector::from(Arc::new(server.client_tls.clone()));
    let socket = TcpStream::connect(server.address).await.unwrap();
    let mut connection = connector.connect(server.address.ip().into(), socket).await.unwrap();
    let error = server.log_in_through(&mut connection, secret(1)).await.unwrap_err();
    assert!(format!("{error:#}").contains("not signed for this TLS session"), "{error:#}");
    server.log_in(secret(1)).await.unwrap();
}

/// Returns the destination and source connection IDs of a QUIC packet with a long header.
fn connection_ids(packet: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = packet.get(5..)?.split_first()?;
    let (destination, rest) = rest.split_at_checked((*length).into())?;
    let (length, rest) = rest.split_first()?;
    Some((destination, rest.get(..(*length).into())?))
}

/// Returns the first packets of `count` QUIC handshakes, by source connection ID.
async fn first_packets(server: &Server, count: usize) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let own = noq::Endpoint::client(([127, 0, 0, 1], 0).into()).unwrap();
    let client = QuicClient::new(own, server.client_tls.clone());
    let mut packets = BTreeMap::new();
    let mut buffer = [0; 2048];
    for wanted in 1..=count {
        let capture = async {
            while packets.len() < wanted {
                let length = socket.recv(&mut buffer).await.unwrap();
                let (_, id) = connection_ids(&buffer[..length]).unwrap();
                packets.entry(id.to_vec()).or_insert_with(|| buffer[..length].to_vec());
            }
        };
        tokio::select! {
            _ = client.create_conn(socket.local_addr().unwrap(), "127.0.0.1") => panic!("nothing was sent"),
            () = capture => {}
        }
    }
    packets
}

/// Sends each packet once to the member with key 1, and waits until it has answered all of them.
async fn begin_handshakes(client: &mut Client, mut packets: BTreeMap<Vec<u8>, Vec<u8>>) {
    for packet in packets.values() {
        send(client, secret(1).public(), packet).await;
    }
    while !packets.is_empty() {
        if let Some((id, _)) = connection_ids(&receive(client).await) {
            packets.remove(id);
        }
    }
}

#[tokio::test]
async fn handshakes_through_one_relay_do_not_use_up_those_through_another() {
    let servers = [Server::start_plain().await, Server::start_plain().await];
    let urls = servers.each_ref().map(|server| server.url.clone());
    let flood = first_packets(&servers[0], 32).await;
    let single = first_packets(&servers[0], 1).await;
    let member = Endpoint::for_replica(&key_pair(1), settings().relays(&urls).unwrap());
    member.set_members(&[public(1), public(2)]);
    servers.iter().for_each(|server| server.relay.set_members(&[public(1), public(2)]));
    // To the member, this login looks the same as a relay that forges the sender.
    let mut forged = servers[0].log_in(secret(2)).await.unwrap();
    let mut honest = servers[1].log_in(secret(2)).await.unwrap();
    // Dialling makes the member connect to both relays.
    let dial = async {
        loop {
            member.open(public(2), &[]).await.unwrap_err();
        }
    };
    tokio::select! {
        _ = dial => {}
        _ = async { (receive(&mut forged).await, receive(&mut honest).await) } => {}
    }
    begin_handshakes(&mut forged, flood).await;
    within(PATIENCE, begin_handshakes(&mut honest, single)).await.unwrap();
}

#[tokio::test]
async fn strangers_share_a_low_rate_towards_a_member_and_votes_still_arrive() {
    let server = Server::start().await;
    server.relay.set_members(&[public(1), public(2)]);
    let mut member = server.log_in(secret(1)).await.unwrap();
    let mut voter = server.log_in(secret(2)).await.unwrap();
    let started = Instant::now();
    for _ in 0..8 {
        let mut stranger = server.log_in(SecretKey::generate()).await.unwrap();
        for _ in 0..128 {
            send(&mut stranger, secret(1).public(), &[0; 1024]).await;
        }
        ping(&mut stranger).await;
    }
    // The rate is 256 packets per second, after a burst of 32. A slow machine only allows more.
    let allowed = 33 + started.elapsed().as_millis() * 256 / 1000;
    let mut forwarded = 0;
    let count = async {
        while receive(&mut member).await != b"vote" {
            forwarded += 1;
        }
    };
    tokio::join!(send(&mut voter, secret(1).public(), b"vote"), count);
    assert!((1..=allowed).contains(&forwarded), "{forwarded} packets arrived, but {allowed} are allowed");
}

#[tokio::test]
async fn an_honest_relay_passes_on_too_few_new_senders_to_be_banned() {
    let server = Server::start_plain().await;
    server.relay.set_members(&[public(2)]);
    // The receiver is no member, so that no other limit applies.
    let mut receiver = server.log_in(secret(1)).await.unwrap();
    let mut voter = server.log_in(secret(2)).await.unwrap();
    let started = Instant::now();
    let mut forwarded = 0;
    let flood = async {
        for _ in 0..400 {
            let mut stranger = server.log_in(SecretKey::generate()).await.unwrap();
            send(&mut stranger, secret(1).public(), b"new").await;
            ping(&mut stranger).await;
        }
        send(&mut voter, secret(1).public(), b"vote").await;
    };
    let count = async {
        while receive(&mut receiver).await != b"vote" {
            forwarded += 1;
        }
    };
    tokio::join!(flood, count);
    // The rate is 8 senders per second, after a burst of 256. A slow machine only allows more.
    let allowed = 257 + started.elapsed().as_millis() / 125;
    assert!((256..=allowed).contains(&forwarded), "{forwarded} senders arrived, but {allowed} are allowed");
}

/// Returns an endpoint without a UDP socket, so that all of its packets pass through the relay.
async fn relayed_stranger(relay: RelayUrl) -> iroh::Endpoint {
    let mut config = RelayConfig::from(relay);
    config.quic = None;
    config.auth_token = Some(token());
    let mut probes = NetReportConfig::default();
    probes.captive_portal_check = false;
    let builder = iroh::Endpoint::builder(presets::Empty)
        .crypto_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .secret_key(secret(2))
        .relay_mode(RelayMode::Custom([Arc::new(config)].into_iter().collect()))
        .dns_resolver(no_dns())
        .net_report_config(probes)
        .portmapper_config(PortmapperConfig::Disabled);
    builder.clear_ip_transports().bind().await.unwrap()
}

#[tokio::test]
async fn a_relayed_stranger_downloads_and_uploads_but_holds_at_most_a_mebibyte() {
    let server = Server::start_plain().await;
    server.relay.set_members(&[public(1)]);
    let member =
        Endpoint::for_replica(&key_pair(1), settings().relays(std::slice::from_ref(&server.url)).unwrap());
    member.bind().await.unwrap();
    within(PATIENCE, member.until_settled()).await.unwrap();
    let url: RelayUrl = server.url.parse().unwrap();
    let stranger = relayed_stranger(url.clone()).await;
    let target = EndpointAddr::new(secret(1).public()).with_relay_url(url);
    let connection = within(PATIENCE, stranger.connect(target, b"outvote/overlay/1")).await.unwrap().unwrap();
    until(|| member.path(&public(2))).await;

    let history = vec![7; 4 << 20];
    let upload = vec![8; 128 << 10];
    let mut stream = member.open(public(2), &[]).await.unwrap();
    let buffered = stream.write(&history).await.unwrap();
    assert!(buffered <= 1 << 20, "{buffered} bytes wait for an acknowledgement");
    let serve = async {
        stream.write_all(&history[buffered..]).await.unwrap();
        stream.shutdown().await.unwrap();
        let mut uploaded = Vec::new();
        tokio::io::copy(&mut stream, &mut uploaded).await.unwrap();
        uploaded
    };
    let copy = async {
        let (mut send, mut receive) = connection.accept_bi().await.unwrap();
        let downloaded = receive.read_to_end(history.len()).await.unwrap();
        send.write_all(&upload).await.unwrap();
        send.finish().unwrap();
        downloaded
    };
    let (uploaded, downloaded) = within(PATIENCE, async { tokio::join!(serve, copy) }).await.unwrap();
    assert!(downloaded == history && uploaded == upload);
}
