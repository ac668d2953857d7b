//! Compares this machine's clock with the inviter's, before either relies on the other.

use super::relays::inviter_address;
use crate::common::failure::Failure;
use crate::common::output::note;
use crate::common::time_format::minute;
use outvote_node::clocks::{ClockReading, prevents_voting};
use outvote_node::joining::{JoinToken, TokenKind};
use outvote_transport::{Connector, Limits};
use outvote_types::{Blob, ToClient, ToReplica, decode, encode};
use outvote_util::clock::now_us;
use outvote_util::words::format_duration;
use serde::Deserialize;
use serde_json::json;
use std::sync::Once;
use std::time::{Duration, Instant};

/// W7: even a crash-tolerant cluster doubts a clock that differs by more than this.
const DIFFERENCE_MAX_US: u64 = 10_000_000;
const TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the request for an inviter's time. A meeting has no status, because it is no replica.
fn request(kind: TokenKind) -> Vec<u8> {
    let what = if kind == TokenKind::Meeting { "clock" } else { "status" };
    encode(&ToReplica::Inspect { id: 0, what: Blob::new(what.into()).unwrap_or_default() })
}

/// Returns a meeting's response, if `frame` asks for its time.
pub(super) fn response_to(frame: &[u8]) -> Option<Vec<u8>> {
    let json = Blob::new(json!({"now_us": now_us()}).to_string().into())?;
    (frame == request(TokenKind::Meeting)).then(|| encode(&ToClient::Report { id: 0, json }))
}

/// The only field of the inviter's report that is parsed.
#[derive(Deserialize)]
struct ClockReport {
    now_us: u64,
}

async fn read(connector: &Connector, token: &JoinToken) -> Option<ClockReading> {
    let (mut reader, mut writer) =
        connector.connect(&inviter_address(token), token.inviter, &Limits::default()).await.ok()?;
    let asked_us = now_us();
    let asked_at = Instant::now();
    writer.send(&[request(token.kind)]).await.ok()?;
    loop {
        if let ToClient::Report { json, .. } = decode(&reader.next().await.ok()??).ok()? {
            let report: ClockReport = serde_json::from_slice(&json).ok()?;
            return Some(ClockReading::new(report.now_us, asked_us, asked_at.elapsed()));
        }
    }
}

/// Fails if the clocks are far apart. Warns if they differ enough to cost a vote, or cannot be
/// compared.
pub(super) async fn compare(connector: &Connector, token: &JoinToken) -> Result<(), Failure> {
    let Ok(Some(ClockReading { ahead_us, error_us })) =
        tokio::time::timeout(TIMEOUT, read(connector, token)).await
    else {
        // A command compares the clocks again whenever it reconnects.
        static WARNING: Once = Once::new();
        WARNING.call_once(|| {
            note(&format!(
                "warning: the clocks were not compared, because the inviter's machine did not report its time. \
                 Check that it also shows {}, because a replica with a wrong clock may be unable to vote.",
                minute(now_us())
            ));
        });
        return Ok(());
    };
    let certain_us = ahead_us.unsigned_abs().saturating_sub(error_us);
    let side = if ahead_us > 0 { "ahead of" } else { "behind" };
    let found =
        format!("the inviter's clock is {} {side} this machine's", format_duration(ahead_us.unsigned_abs()));
    if certain_us > DIFFERENCE_MAX_US {
        return Err(Failure::failed(format!(
            "this machine did not join, because {found}, which shows {}. Correct the wrong clock with NTP, and \
             run this command again. If it is the inviter's, the inviter should then run `outvote doctor`",
            minute(now_us())
        )));
    }
    if prevents_voting(0_i64.saturating_sub_unsigned(certain_us)) {
        note(&format!(
            "warning: {found}. Synchronize both with NTP, because a replica with a wrong clock may be unable to vote."
        ));
    }
    Ok(())
}
