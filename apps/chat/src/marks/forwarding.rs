//! U31: sends marks to the other replicas. No connection stays open while nobody reads.

use super::service::Marks;
use outvote::unstable::messages::{Connection, is_reachable, to_each_peer};
use outvote_sdk::committee::ReplicaId;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// Distinguishes a mark from the other messages that replicas forward.
pub(crate) const FORWARDED_PREFIX: &[u8] = b"outvote read mark";
/// How often to check whether a peer is reachable, which causes no traffic.
const REACH_POLL: Duration = Duration::from_secs(1);
/// A connection is closed after this time, and opened again for the next mark.
const CONNECTION_TIME: Duration = Duration::from_secs(20);
/// A connection stays open for this long after a mark, so that closing it does not lose the mark.
const QUIET: Duration = Duration::from_secs(2);
/// The pause after a broken connection. It doubles, because an old release breaks every one.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(250);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(60);

/// A peer that returns refuses the marks of new rooms and devices until it has caught up. It
/// therefore gets all marks again after each of these times.
const RESEND_AFTER: [Duration; 3] =
    [Duration::from_secs(15), Duration::from_secs(120), Duration::from_secs(1_800)];

/// Forwards marks until the node stops.
pub(super) async fn forward(marks: &Marks) {
    to_each_peer(marks.handle(), |peer| forward_to(marks, peer)).await;
}

async fn forward_to(marks: &Marks, peer: ReplicaId) {
    let mut changes = marks.changes();
    // `None` means that the peer may lack any mark.
    let mut sent = None;
    let mut pause = RETRY_PAUSE_MIN;
    let mut reached_at = Instant::now();
    let mut resent = 0;
    loop {
        if RESEND_AFTER.get(resent).is_some_and(|after| reached_at.elapsed() >= *after) {
            resent += 1;
            sent = None;
        }
        if !is_reachable(marks.handle(), peer) {
            sent = None;
            reached_at = Instant::now();
            resent = 0;
            pause = RETRY_PAUSE_MIN;
            sleep(REACH_POLL).await;
            continue;
        }
        let (messages, end) = unsent(marks, sent);
        if messages.is_empty() {
            sent = Some(end);
            // A timeout is as good as a change.
            let _ = timeout(REACH_POLL, changes.changed()).await;
            continue;
        }
        sent = run_connection(marks, peer, sent).await;
        if sent.is_some() {
            pause = RETRY_PAUSE_MIN;
        } else {
            sleep(pause).await;
            pause = pause.saturating_mul(2).min(RETRY_PAUSE_MAX);
        }
    }
}

/// Returns the messages for a peer that has the marks before position `sent`, and the position
/// after them.
fn unsent(marks: &Marks, sent: Option<u64>) -> (Vec<Vec<u8>>, u64) {
    let (records, end) = marks.since(sent.unwrap_or(0));
    let records = records.iter().filter(|record| sent.is_none() || record.is_from_client);
    (records.map(|record| [FORWARDED_PREFIX, &record.signed()].concat()).collect(), end)
}

/// Sends marks for a while. Returns the position after the last one, or `None`
/// if the connection fails.
async fn run_connection(marks: &Marks, peer: ReplicaId, mut sent: Option<u64>) -> Option<u64> {
    let mut connection = Connection::open(marks.handle(), peer).await?;
    let mut changes = marks.changes();
    let close_at = Instant::now() + CONNECTION_TIME;
    loop {
        let (messages, end) = unsent(marks, sent);
        for message in messages {
            connection.send(message).await.ok()?;
        }
        sent = Some(end);
        tokio::select! {
            changed = changes.changed() => changed.ok()?,
            () = connection.closed() => return None,
            () = sleep_until(close_at.max(Instant::now() + QUIET)) => return sent,
        }
    }
}
