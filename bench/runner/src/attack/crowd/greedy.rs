//! A single user that writes as fast as it is served and ignores the replicas' overload signals.

use super::links::Link;
use super::requests::{frame, key, request};
use super::{Targets, pause};
use outvote_transport::FrameReader;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{ToClient, ToReplica, decode, encode};
use std::slice;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// If nothing is executed for this long, some requests were refused, so all outstanding ones are
/// resent.
const RESEND_TIMEOUT: Duration = Duration::from_millis(500);
/// The pause between two checks of the session's progress.
const POLL_INTERVAL_MS: u64 = 2;

/// Reads the session's next nonce from the replica's response.
async fn next_number(reader: &mut FrameReader) -> Option<u64> {
    loop {
        let bytes = reader.next().await.ok()??;
        if let Ok(ToClient::Session { next, .. }) = decode(&bytes) {
            return Some(next.0);
        }
    }
}

// Faults: F-K17
pub(super) async fn greedy_user(targets: &Arc<Targets>) {
    let Some(key) = key() else { return };
    let query: Arc<[u8]> = encode(&ToReplica::Session(key.public_key())).into();
    let mut links: Vec<Option<Link>> = (0..targets.n()).map(|_| None).collect();
    // The next nonce to be executed, when it last changed, and the next nonce to send.
    let mut next = 1;
    let mut since = Instant::now();
    let mut unsent = 1;
    loop {
        let Some((mut reader, mut writer)) = targets.connect(0, 0).await else {
            pause(100).await;
            continue;
        };
        while writer.send(slice::from_ref(&query)).await.is_ok() {
            let Some(message) = next_number(&mut reader).await else { break };
            if message > next {
                next = message;
                since = Instant::now();
            } else if since.elapsed() > RESEND_TIMEOUT {
                unsent = next;
                since = Instant::now();
            }
            // Keep the maximum number of requests in flight.
            let end = next + NONCE_WINDOW;
            if unsent < end {
                let bytes = frame((unsent..end).map(|nonce| request(targets, &key, nonce, 5)).collect());
                for (replica, link) in links.iter_mut().enumerate() {
                    targets.send(link, 0, replica, slice::from_ref(&bytes)).await;
                }
                unsent = end;
            }
            pause(POLL_INTERVAL_MS).await;
        }
        pause(100).await;
    }
}
