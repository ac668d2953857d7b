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

/// Where nothing was executed for so long, some of it was refused, and all that is left is sent
/// again.
const PATIENCE: Duration = Duration::from_millis(500);
/// A pause between two looks at what was executed.
const LOOK_EVERY_MS: u64 = 2;

/// The number of the request that is executed next, as the replica says when it is asked.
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
    let question: Arc<[u8]> = encode(&ToReplica::Session(key.public_key())).into();
    let mut links: Vec<Option<Link>> = (0..targets.n()).map(|_| None).collect();
    // The next one to be executed, since when, and the next one to be sent.
    let (mut next, mut since, mut unsent) = (1, Instant::now(), 1);
    loop {
        let Some((mut reader, mut writer)) = targets.connect(0, 0).await else {
            pause(100).await;
            continue;
        };
        while writer.send(slice::from_ref(&question)).await.is_ok() {
            let Some(message) = next_number(&mut reader).await else { break };
            if message > next {
                (next, since) = (message, Instant::now());
            } else if since.elapsed() > PATIENCE {
                (unsent, since) = (next, Instant::now());
            }
            // As many as a session may have under way.
            let end = next + NONCE_WINDOW;
            if unsent < end {
                let bytes = frame((unsent..end).map(|nonce| request(targets, &key, nonce, 5)).collect());
                for (replica, link) in links.iter_mut().enumerate() {
                    targets.send(link, 0, replica, slice::from_ref(&bytes)).await;
                }
                unsent = end;
            }
            pause(LOOK_EVERY_MS).await;
        }
        pause(100).await;
    }
}
