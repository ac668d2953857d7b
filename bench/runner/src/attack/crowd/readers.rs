//! Attackers that request large amounts of data and never read it.

use super::links::crowd;
use super::{Targets, pause};
use outvote_types::{Sequence, ToReplica, encode};
use std::sync::Arc;

/// The number of clients that never read.
const NON_READING_CLIENTS: usize = 250;

// Faults: F-K12
pub(super) async fn deaf(targets: &Arc<Targets>) {
    let follow: Arc<[u8]> = encode(&ToReplica::Follow { from: Sequence(1) }).into();
    // Acknowledge blocks that were never read, so that the replica sends more.
    let more: Arc<[u8]> = encode(&ToReplica::More { upto: Sequence(u64::MAX / 2) }).into();
    crowd(targets, NON_READING_CLIENTS, |targets, number| {
        let frames = [Arc::clone(&follow), Arc::clone(&more)];
        async move {
            loop {
                // The reader is kept open but never read.
                if let Some((_reader, mut writer)) = targets.connect(number, targets.target(number)).await {
                    while writer.send(&frames).await.is_ok() {
                        targets.sent();
                        pause(500).await;
                    }
                    Targets::count(&targets.counts.cut_off);
                }
                pause(100).await;
            }
        }
    })
    .await;
}
