//! A client session of its own for an import, which bypasses the user's outbox so that it can have
//! many requests in flight.

use super::busy::explain_busy;
use crate::error::{Error, ErrorKind};
use crate::notice::Notice;
use crate::session::ChatSession;
use outvote_chat_core::import::Envelope;
use outvote_sdk::client::ClientError;
use outvote_sdk::client::untyped::{Outcome, Submission, SubmitError, SubmitResult};
use outvote_sdk::protocol::{Domain, Nonce, Operation, ResultKind, Sequence};
use outvote_sdk::unstable::requests::BUSY_REASON;
use outvote_sdk::{Answer, Client, KeyPair, PublicKey};
use std::collections::BTreeMap;
use std::sync::Arc;

/// How many times a request's outcome is asked for again. Each attempt waits for a full client
/// deadline.
const RETRIES_MAX: u64 = 30;
/// Like [`RETRIES_MAX`], for the request that ends a session.
const CANCEL_RETRIES_MAX: u32 = 10;

/// The outcome of one request.
pub(super) enum RequestResult {
    Committed {
        block: Sequence,
        answers: Vec<Answer>,
    },
    /// All operations were rejected, the first one with this error code.
    Rejected {
        code: String,
    },
    /// The client did not accept the submission, so it must be started again.
    NotAccepted,
}

/// Signs requests, submits them and waits for their outcomes.
pub(super) struct Pipeline<'a> {
    pub(super) chat: &'a ChatSession,
    client: Client,
    signers: Arc<Signers>,
}

struct Signers {
    session: PublicKey,
    domain: Domain,
    by_nick: BTreeMap<String, Arc<KeyPair>>,
}

impl Signers {
    /// If a nick has no key, the request is empty and is rejected immediately.
    fn sign(&self, envelope: &Envelope, nonce: Nonce) -> Vec<Operation> {
        let key_of = |nick: &str| self.by_nick.get(nick).map(|pair| &**pair);
        envelope.sign(&self.domain, &self.session, nonce, key_of).unwrap_or_default()
    }
}

impl<'a> Pipeline<'a> {
    /// Opens a session with a `key` that has never been used.
    pub(super) async fn open(
        chat: &'a ChatSession,
        key: Arc<KeyPair>,
        by_nick: BTreeMap<String, Arc<KeyPair>>,
    ) -> Result<Self, Error> {
        let client = chat.client().await?;
        let session = key.public_key();
        let domain = Domain::clients(&client.committee().committee.cluster_id());
        let client = client.open(key, Some(Nonce(1))).await?;
        Ok(Self { chat, client, signers: Arc::new(Signers { session, domain, by_nick }) })
    }

    pub(super) fn session_key(&self) -> PublicKey {
        self.signers.session
    }

    pub(super) fn signer(&self, nick: &str) -> Option<&KeyPair> {
        self.signers.by_nick.get(nick).map(|pair| &**pair)
    }

    /// Submits an envelope under the session's next nonce.
    pub(super) fn start(&self, envelope: Envelope) -> Submission {
        let signers = Arc::clone(&self.signers);
        self.client.start_with(move |nonce| signers.sign(&envelope, nonce))
    }

    /// Submits the envelope that belongs to the session's next nonce. The first envelope has the
    /// nonce `first`.
    pub(super) fn start_by_nonce(&self, envelopes: Arc<[Envelope]>, first: Nonce) -> Submission {
        let signers = Arc::clone(&self.signers);
        self.client.start_with(move |nonce| {
            let index = usize::try_from(nonce.0.saturating_sub(first.0)).unwrap_or(usize::MAX);
            envelopes.get(index).map(|envelope| signers.sign(envelope, nonce)).unwrap_or_default()
        })
    }

    /// Waits for a submission's final outcome. It asks again after each deadline, which may pass
    /// during a leader change, and also returns how often it did.
    pub(super) async fn wait(&self, submission: Submission) -> Result<(RequestResult, u64), Error> {
        let mut finished = explain_busy(self.chat, submission.finished()).await;
        for retries in 0..RETRIES_MAX {
            let SubmitResult { ticket, outcome } = match finished {
                Err(ClientError::Submit(SubmitError::WindowFull | SubmitError::NotReady)) => {
                    return Ok((RequestResult::NotAccepted, retries));
                }
                finished => finished?,
            };
            if let Some(result) = final_result(ticket.nonce, outcome)? {
                return Ok((result, retries));
            }
            notify_of_retry(self.chat, &self.client).await;
            finished = self.client.retry(ticket).await;
        }
        Err(Error::pending("the cluster is not responding; run the same import again later to resume it"))
    }
}

/// Returns `None` while the request is pending. A rejection by the application consumes the nonce,
/// so the import can continue. A rejection before execution is an error.
fn final_result(nonce: Nonce, outcome: Outcome) -> Result<Option<RequestResult>, Error> {
    Ok(match outcome {
        Outcome::Pending => None,
        Outcome::Committed(committed) => {
            let answers = committed.results.into_iter().map(|result| match result.answer {
                Answer::Done(_) if result.kind != ResultKind::Applied => Answer::refused("not-applied", ""),
                answer => answer,
            });
            Some(RequestResult::Committed { block: committed.sequence, answers: answers.collect() })
        }
        Outcome::Rejected(rejection)
            if matches!(&*rejection.code, "nonce-reused" | "too-far" | "invalid") =>
        {
            let message =
                format!("request {} was rejected ({}): {}", nonce.0, rejection.code, rejection.reason);
            return Err(Error::new(ErrorKind::UnexpectedResponse, message));
        }
        Outcome::Rejected(rejection) => Some(RequestResult::Rejected { code: rejection.code }),
    })
}

/// Tells the user why a request has missed its deadline.
async fn notify_of_retry(chat: &ChatSession, client: &Client) {
    let is_busy = client.is_told_busy().await;
    let reason =
        if is_busy { BUSY_REASON } else { "no response yet (the cluster may be changing its leader)" };
    chat.frontend.notice(&Notice::Retrying { reason: reason.into() });
}

/// E29: ends the session with this key, so that none of its requests can execute later.
pub(super) async fn cancel_pending(chat: &ChatSession, key: Arc<KeyPair>) -> Result<(), Error> {
    let client = chat.client().await?;
    for _ in 0..CANCEL_RETRIES_MAX {
        match explain_busy(chat, client.end_session(key.clone())).await {
            Err(ClientError::Deadline) => notify_of_retry(chat, client).await,
            ended => return Ok(ended?),
        }
    }
    Err(ClientError::Deadline.into())
}
