//! P17: tells the user why a write waits, while the replicas keep answering "busy".

use crate::notice::Notice;
use crate::session::ChatSession;
use outvote_sdk::unstable::requests::BUSY_REASON;
use std::time::Duration;
use tokio::time::sleep;

/// How long a write waits before the first check, and between checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(3);

/// Awaits `write`, and gives one notice if the replicas hold it back for seconds.
pub(super) async fn explain_busy<T>(session: &ChatSession, write: impl Future<Output = T>) -> T {
    let explain = async {
        loop {
            sleep(CHECK_INTERVAL).await;
            if let Ok(client) = session.client().await
                && client.is_told_busy().await
            {
                session.frontend.notice(&Notice::Retrying { reason: BUSY_REASON.into() });
                return std::future::pending::<T>().await;
            }
        }
    };
    tokio::select! {
        biased;
        done = Box::pin(write) => done,
        never = Box::pin(explain) => never,
    }
}
