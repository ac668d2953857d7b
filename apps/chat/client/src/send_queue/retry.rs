//! K8: the loop that repeats an attempt to encrypt and send.

use crate::error::{Error, ErrorKind};
use crate::notice::Notice;
use crate::session::ChatSession;
use std::time::Duration;
use tokio::time::sleep;

/// The delay before retrying a failed attempt.
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(300);
/// The rejections which mean that the room's key or roster changed after the attempt began.
const OUTDATED: [&str; 4] = ["key-outdated", "roster-changed", "text-not-sealed", "expired"];

/// The failures that are retried.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Persistence {
    /// Only changes of the room's key or roster. The caller can resume after any other failure.
    WhileOutdated,
    /// Also every [retryable](Error::is_retryable) error.
    UntilCommitted,
}

/// Returns true if another attempt may succeed.
pub(super) fn is_temporary(error: &Error) -> bool {
    error.is_retryable() || OUTDATED.iter().any(|code| error.has_code(code))
}

/// Repeats `attempt`, which must encrypt for the room's current members each time.
pub(crate) async fn retry<T, F: Future<Output = Result<T, Error>>>(
    session: &ChatSession,
    persistence: Persistence,
    attempt: impl Fn() -> F,
) -> Result<T, Error> {
    let mut last_reason = String::new();
    loop {
        match attempt().await {
            Err(error) if OUTDATED.iter().any(|code| error.has_code(code)) => {}
            Err(error) if error.is_retryable() && persistence == Persistence::UntilCommitted => {
                let reason = error.to_string();
                if error.kind() != ErrorKind::Pending && reason != last_reason {
                    last_reason.clone_from(&reason);
                    session.frontend.notice(&Notice::Retrying { reason });
                }
            }
            result => return result,
        }
        sleep(RETRY_DELAY).await;
    }
}
