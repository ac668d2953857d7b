//! Sends a command's requests, and reports delays to the user.

use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::note;
use outvote::Client;
use outvote::client::OutboxEvent;
use outvote::client::untyped::{Outcome, SubmitResult};
use outvote_client_dir::Error;
use outvote_client_dir::identities::Identity;
use outvote_client_dir::sending;
use std::pin::pin;
use std::time::Duration;
use tokio::time::sleep;

/// After this time, the user is told that the operation is still pending and will not be lost.
const NOTIFY_AFTER: Duration = Duration::from_millis(1_500);
/// How much longer a command waits for the commit after that note.
const REMAINING_TIMEOUT: Duration = Duration::from_millis(8_500);
/// The outcomes of earlier operations that were pending for less than this are not reported.
const REPORT_AFTER: Duration = Duration::from_secs(2);

/// A callback for the outcome of an operation that an earlier command left pending. The outcome is
/// `None` if the replicas no longer report it.
pub type OutcomeCallback = Box<dyn Fn(&[u8], Option<&Outcome>) + Send + Sync>;

/// Ends when a command should stop waiting for a saved request. After a short delay, it tells the
/// user that nothing will be lost.
pub async fn write_deadline() {
    sleep(NOTIFY_AFTER).await;
    note(
        "not committed yet, still waiting. The request is saved and will be sent again, even if you press Ctrl-C",
    );
    sleep(REMAINING_TIMEOUT).await;
}

/// Prints the warning for an event in the outbox of the identity `name`, if it needs one.
fn report_event(name: &str, event: &OutboxEvent<'_>) {
    match event {
        OutboxEvent::Locked => {
            note(&format!("waiting for another outvote process that is using the identity `{name}`"))
        }
        OutboxEvent::NotWritten(error) => {
            note(&format!(
                "{error}. The request is sent anyway, but it will be lost if it is not committed now"
            ));
        }
        _ => {}
    }
}

/// Submits a command's operations as one identity.
pub struct Sender {
    inner: sending::Sender,
    /// The end of a sentence that tells the user which command will send a pending operation.
    next_time: String,
}

impl Sender {
    /// Creates a sender that uses `client`, or connects on demand if that is `None`.
    pub fn new(
        home_dir: &HomeDir,
        identity: Identity,
        client: Option<Client>,
        next_time: String,
        on_outcome: OutcomeCallback,
    ) -> Result<Self, Failure> {
        let name = identity.name.clone();
        let inner = sending::Sender::new(&home_dir.dir(), identity, client, move |event| match event {
            OutboxEvent::Delivered { operation, outcome, waited } if waited >= REPORT_AFTER => {
                on_outcome(operation, outcome);
            }
            other => report_event(&name, &other),
        })?;
        Ok(Self { inner, next_time })
    }

    /// Submits an operation, with the progress note and the time limit of [`write_deadline`].
    pub async fn submit(&self, operation: Vec<u8>) -> Result<SubmitResult, Failure> {
        let mut work = pin!(self.inner.submit(operation));
        let result = tokio::select! {
            biased;
            result = &mut work => result,
            () = write_deadline() => Err(self.inner.timeout_error().await),
        };
        result.map_err(|error| self.failure(error))
    }

    /// See [`sending::Sender::forget_identity`].
    pub fn forget_identity(&self) {
        self.inner.forget_identity();
    }

    /// Converts an error. For a request that stays in the outbox, it says when that will be sent.
    fn failure(&self, error: Error) -> Failure {
        match error {
            Error::Queued { .. } => {
                Failure::pending(format!("{error}. It is saved and will be sent with {}", self.next_time))
            }
            other => other.into(),
        }
    }
}
