//! G2: holds back all writes until the chat has the newest rules version.

use super::chat_session::ChatSession;
use super::responses::{rules_version, upgrade_required, version_in};
use crate::error::Error;
use crate::notice::Notice;
use outvote_chat_core::{ChatQuestion, NEWEST_RULES};
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How often a waiting write asks for the rules version.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// An upgrade that all replicas approve takes less than this, and is not worth mentioning.
const QUICK_UPGRADE: Duration = Duration::from_secs(4);

impl ChatSession {
    /// Returns true if the chat does not have the newest rules version yet. An upgrade is
    /// permanent, so this sends no more queries once it has returned false.
    pub(crate) async fn is_upgrading(&self) -> Result<bool, Error> {
        if !self.knows_newest_rules() {
            let client = self.client().await?;
            let version = match self.early.take(&ChatQuestion::Rules {}).await {
                Some(response) => version_in(&response),
                None => rules_version(client).await?,
            };
            self.rules_seen.fetch_max(version, Ordering::Relaxed);
        }
        Ok(self.was_upgrading())
    }

    /// Returns true if the replicas have reported the newest rules version to this session.
    pub(crate) fn knows_newest_rules(&self) -> bool {
        self.rules_seen.load(Ordering::Relaxed) >= NEWEST_RULES
    }

    /// Returns the last result of `is_upgrading`, or false if there is none.
    pub(super) fn was_upgrading(&self) -> bool {
        (1..NEWEST_RULES).contains(&self.rules_seen.load(Ordering::Relaxed))
    }

    /// Fails with [`ErrorKind::Unsupported`](crate::ErrorKind::Unsupported) if the chat is
    /// upgrading, and does not finish within a few seconds. Call this before a change that cannot
    /// wait in the send queue.
    pub async fn require_newest_rules(&self) -> Result<(), Error> {
        let end = Instant::now() + QUICK_UPGRADE;
        while self.is_upgrading().await? {
            if Instant::now() >= end {
                return Err(upgrade_required());
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Waits until the chat has upgraded. Fails if the replicas do not respond.
    pub(crate) async fn wait_for_upgrade(&self) -> Result<(), Error> {
        match self.require_newest_rules().await {
            Err(error) if error.is_rejection() => self.frontend.notice(&Notice::Upgrading),
            result => return result,
        }
        while self.is_upgrading().await? {
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Like `wait_for_upgrade`, but also waits for the replicas. Any other failure ends the wait,
    /// because the delivery that follows reports it.
    pub(crate) async fn wait_until_writable(&self) {
        while self.wait_for_upgrade().await.is_err_and(|error| error.is_retryable()) {
            sleep(POLL_INTERVAL).await;
        }
    }
}
