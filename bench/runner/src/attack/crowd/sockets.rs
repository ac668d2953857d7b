//! Attacks with connections that stay idle, send very slowly, or keep repeating the handshake.

use super::links::crowd;
use super::{Targets, pause};
use outvote_testkit::raise_open_file_limit;
use std::sync::Arc;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

/// The number of idle connections.
const IDLE: usize = 10_000;
/// The number of connections that send one byte at a time.
const LORIS: usize = 1000;
/// The number of concurrent handshakes.
const HANDSHAKE_CLIENTS: usize = 64;
/// The start of a TLS ClientHello in a 512-byte handshake record.
const HELLO: [u8; 9] = [0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xfc];

// Faults: F-X01
pub(super) async fn idle(targets: &Arc<Targets>) {
    raise_open_file_limit();
    crowd(targets, IDLE, |targets, number| async move {
        // Spread the connections over about a second, as if they came from many machines.
        pause(u64::try_from(number / 10).unwrap_or_default()).await;
        loop {
            if let Some(mut stream) = targets.tcp(number, targets.links[targets.target(number)]).await {
                // Wait until the replica disconnects.
                let _ = stream.read(&mut [0; 16]).await;
                Targets::count(&targets.counts.cut_off);
            }
            pause(1000).await;
        }
    })
    .await;
}

// Faults: F-K10
pub(super) async fn slow_loris(targets: &Arc<Targets>) {
    raise_open_file_limit();
    crowd(targets, LORIS, |targets, number| async move {
        loop {
            if let Some(mut stream) = targets.tcp(number, targets.links[targets.target(number)]).await {
                for byte in HELLO.into_iter().chain(std::iter::repeat(0)) {
                    if stream.write_all(&[byte]).await.is_err() {
                        break;
                    }
                    targets.sent();
                    pause(250).await;
                }
                Targets::count(&targets.counts.cut_off);
            }
            pause(200).await;
        }
    })
    .await;
}

// Faults: F-X02
pub(super) async fn handshakes(targets: &Arc<Targets>) {
    crowd(targets, HANDSHAKE_CLIENTS, |targets, number| async move {
        for round in 0..usize::MAX {
            let from = number + round * HANDSHAKE_CLIENTS;
            match targets.connect(from, targets.target(from)).await {
                Some(_) => targets.sent(),
                None => pause(5).await,
            }
        }
    })
    .await;
}
