//! H39: a client never follows a successor by itself, so it tells its user when there may be one.

use super::chat_session::ChatSession;
use crate::notice::Notice;
use outvote_sdk::Client;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::sleep;

/// How often a long-running client looks at its connections. This sends nothing.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The pause after the replicas have been asked whether they are running.
const ROLL_CALL_INTERVAL: Duration = Duration::from_secs(30);

impl ChatSession {
    /// Asks the replicas whether they are running, and returns [`Notice::NoQuorum`] if too few are.
    /// This takes several seconds if one is unreachable. A demo is not checked.
    pub async fn check_quorum(&self) -> Option<Notice> {
        self.dir.committee().ok().filter(|file| !file.committee.demo)?;
        let found = self.dir.attendance().await.ok().filter(|found| found.reached < found.quorum)?;
        Some(Notice::NoQuorum { has_successor: found.has_successor })
    }

    /// Reports each outage once. The caller must have a watch, whose heartbeats reveal suspended
    /// replicas.
    pub(crate) async fn report_outages(&self) -> Infallible {
        let mut reported = None;
        loop {
            sleep(CHECK_INTERVAL).await;
            if self.client().await.is_ok_and(Client::reaches_quorum) {
                reported = None;
                continue;
            }
            let found = self.check_quorum().await;
            found.iter().filter(|_| found != reported).for_each(|notice| self.frontend.notice(notice));
            reported = found;
            sleep(ROLL_CALL_INTERVAL).await;
        }
    }
}
