//! Fuzzes the parsers of NAT traversal: a relay's frames and upgrade request, and lists of peers.
//!
//! The tests of `outvote-overlay` include this file, so it uses nothing else from this crate.

use axum::body::Bytes;
use axum::http::{HeaderMap, HeaderValue, header};
use futures_util::{FutureExt as _, SinkExt as _, StreamExt as _, sink, stream};
use iroh_relay::protos::relay::{ClientToRelayMsg, RelayToClientMsg};
use iroh_relay::protos::streams::StreamError;
use iroh_relay::server::streams::RelayedStream;
use iroh_relay::{KeyCache, MAX_PACKET_SIZE};
use outvote_overlay::Peers;
use outvote_overlay::probes::{Frame, negotiate};
use outvote_transport::overlay::{key_address, key_in_address};
use outvote_types::PublicKey;

/// The Ed25519 base point, because iroh accepts only valid keys.
const KEY: [u8; 32] = *b"Xfffffffffffffffffffffffffffffff";

pub(crate) fn run_frame(input: &[u8]) {
    // Inputs are far shorter than the size limit, so also pad them to both sides of it.
    for length in [input.len(), MAX_PACKET_SIZE, MAX_PACKET_SIZE + 1] {
        let mut frame = input.to_vec();
        frame.resize(length, 0);
        compare_with_iroh(frame.into());
    }
}

/// If iroh reads a packet from a frame that passed the check, the check must have seen the same
/// receiver, and iroh must be able to forward the packet.
fn compare_with_iroh(bytes: Bytes) {
    let Some(frame) = Frame::parse(&bytes) else { return };
    let mut sender = RelayedStream::new(stream::iter([Ok(bytes)]), KeyCache::new(0));
    let Some(Some(Ok(ClientToRelayMsg::Datagrams { dst_endpoint_id, datagrams }))) =
        sender.next().now_or_never()
    else {
        return;
    };
    let is_same = matches!(frame, Frame::Packet(key) if key.0 == *dst_endpoint_id.as_bytes());
    assert!(is_same, "the check missed a packet's receiver");
    let mut receiver =
        RelayedStream::new(sink::drain().sink_map_err(StreamError::from_std), KeyCache::new(0));
    let packet = RelayToClientMsg::Datagrams { remote_endpoint_id: dst_endpoint_id, datagrams };
    let sent = receiver.send(packet).now_or_never();
    assert!(matches!(sent, Some(Ok(()))), "this packet would disconnect its receiver: {sent:?}");
}

/// A packet, a batch, a packet with a padded type, and a ping.
pub(crate) fn frame_seeds() -> Vec<Vec<u8>> {
    vec![
        [&[4], &KEY[..], b"\0data"].concat(),
        [&[5], &KEY[..], b"\0\0\x02data"].concat(),
        [&[0x40, 4], &KEY[..], b"\0data"].concat(),
        b"\x0912345678".to_vec(),
    ]
}

/// Each line of the input is the value of one header.
pub(crate) fn run_upgrade(input: &[u8]) {
    let names = [
        header::UPGRADE,
        header::SEC_WEBSOCKET_VERSION,
        header::SEC_WEBSOCKET_PROTOCOL,
        header::SEC_WEBSOCKET_KEY,
    ];
    let lines = names.into_iter().zip(input.split(|byte| *byte == b'\n'));
    let headers: HeaderMap =
        lines.filter_map(|(name, line)| Some((name, HeaderValue::from_bytes(line).ok()?))).collect();
    let Some((accept, version)) = negotiate(&headers) else { return };
    assert!(accept.len() == 28 && HeaderValue::from_str(&accept).is_ok(), "{accept:?} is not a SHA-1 hash");
    let offered = String::from_utf8_lossy(headers[header::SEC_WEBSOCKET_PROTOCOL].as_bytes());
    assert!(offered.contains(version.to_str()), "the client did not offer the chosen version");
}

pub(crate) fn upgrade_seeds() -> Vec<Vec<u8>> {
    vec![b"websocket\n13\niroh-relay-v2, iroh-relay-v1\ndGhlIHNhbXBsZSBub25jZQ==".to_vec()]
}

pub(crate) fn run_peers(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let peers = Peers::parse(&text);
    assert_eq!(Peers::parse(&peers.to_text()), peers, "a list changes when it is saved");
    for key in text.split_whitespace().filter_map(key_in_address) {
        assert!(peers.of(&key).len() <= 8, "a replica has too many addresses");
        for address in peers.of(&key) {
            let ip = address.ip().to_canonical();
            assert!(
                address.port() != 0 && !ip.is_unspecified() && !ip.is_multicast(),
                "{address} would be dialled"
            );
        }
    }
}

pub(crate) fn peers_seeds() -> Vec<Vec<u8>> {
    let [first, second] = [KEY, [2; 32]].map(|key| key_address(&PublicKey(key)));
    vec![
        format!("{first} 192.0.2.7:4100 [2001:db8::1]:4100\n{second} [fe80::1%2]:1\n").into(),
        format!("{first} 0.0.0.0:1 [::ffff:224.0.0.1]:1 192.0.2.7:0{}\n", " 192.0.2.8:1".repeat(9)).into(),
    ]
}
