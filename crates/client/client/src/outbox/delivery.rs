//! Sends an outbox's stored requests and waits for their outcomes.

use super::contents::{Contents, NonceStatus, WaitingRequest};
use super::entry_id::EntryId;
use super::signing::Form;
use super::{Outbox, OutboxError, OutboxEvent, StoredRequest, now_s};
use crate::client::Client;
use crate::command::Work;
use crate::error::ClientError;
use crate::submission::{Submission, SubmitResult};
use outvote_session::{Outcome, Rejected};
use outvote_types::{Nonce, Request};
use std::time::{Duration, SystemTime};
use tokio::time::{sleep, timeout};

/// The timeout for looking up the outcome of a request whose nonce is already used. Too few
/// replicas may still know the outcome.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause before an expiring request is submitted again.
const RESUBMIT_PAUSE: Duration = Duration::from_millis(200);

/// The state of one call to `deliver` or `flush`.
pub(super) struct Delivery<'a> {
    outbox: &'a Outbox,
    /// A handle for the outbox's session.
    client: Client,
    nonce_status: NonceStatus,
    /// The request whose outcome the caller wants, or `None` for a flush.
    own: Option<EntryId>,
}

/// The version of a request that is being sent with its nonce.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Version {
    /// The original request, which never expires.
    NonExpiring,
    /// The original request, which has not expired yet.
    Fresh,
    /// The substitute for an expired request.
    Substitute,
    /// The expired original, resent to learn its outcome because the substitute found the nonce
    /// already used.
    Taken,
}

/// A request that has been sent and has no outcome yet.
struct InFlight<'a> {
    request: WaitingRequest,
    submission: (Version, Submission),
    /// `None` for the caller's own request, which the caller has already claimed.
    claim: Option<StoredRequest<'a>>,
}

impl<'a> Delivery<'a> {
    pub(super) async fn begin(
        outbox: &'a Outbox,
        client: &Client,
        own: Option<EntryId>,
    ) -> Result<Self, OutboxError> {
        let nonce_status = outbox.nonce_status(client).await?;
        let client = client.open(outbox.signer.clone(), Some(Nonce(nonce_status.next))).await?;
        Ok(Self { outbox, client, nonce_status, own })
    }

    /// Sends the stored requests up to and including `own`, and returns the outcome of `own`. If
    /// `own` is `None`, sends all stored requests.
    pub(super) async fn run(&self) -> Result<Option<SubmitResult>, OutboxError> {
        let own = self.own;
        loop {
            let (next, mut waiting) = self.assign_nonces().await?;
            if own.is_some() {
                let Some(at) = waiting.iter().position(|request| Some(request.id) == own) else {
                    return Ok(None);
                };
                let later = waiting.split_off(at + 1);
                // A request that has lost its nonce may find the window full of later requests.
                if waiting[at].nonce.is_none() {
                    waiting.extend(later.into_iter().filter(|request| request.nonce.is_some()));
                }
            }
            let mut in_flight = Vec::new();
            let mut first_unnumbered = None;
            for request in waiting {
                let claim = self.outbox.claim(request.id);
                match request.nonce {
                    _ if claim.is_none() && Some(request.id) != own => {}
                    Some(_) => in_flight.push(InFlight { submission: self.start(&request), request, claim }),
                    None => first_unnumbered = first_unnumbered.or(Some(request.id)),
                }
            }
            match (in_flight.is_empty(), first_unnumbered) {
                (true, None) => return Ok(None),
                // The nonce window is full of requests that other calls are delivering.
                (true, Some(request)) => self.outbox.window_queue.wait(request).await,
                (false, _) => {}
            }
            for one in in_flight {
                let is_own = one.claim.is_none();
                let finished = self.finish(one, next).await?;
                // If there is no outcome, the next iteration checks whether the request is still in
                // the outbox.
                if is_own && finished.is_some() {
                    return Ok(finished);
                }
            }
        }
    }

    /// Assigns nonces, and returns the first unused nonce and all stored requests.
    async fn assign_nonces(&self) -> Result<(u64, Vec<WaitingRequest>), OutboxError> {
        let cluster = self.client.committee().committee.cluster_id();
        let (next, waiting) = self.outbox.update(|contents| {
            contents.send_to(cluster.to_hex(), self.nonce_status.next);
            (self.number(contents), contents.waiting.clone())
        })?;
        // Update the session, because other processes may have used nonces that this process has
        // not seen.
        self.client.open(self.outbox.signer.clone(), Some(Nonce(next))).await?;
        Ok((next, waiting))
    }

    /// Assigns the free nonces, wakes the deliveries that wait for them, and returns the first
    /// unused nonce.
    fn number(&self, contents: &mut Contents) -> u64 {
        let next = contents.number(&self.nonce_status);
        self.outbox.window_queue.on_numbered(&contents.waiting);
        next
    }

    /// Sends a request, or its substitute if the request has expired.
    fn start(&self, request: &WaitingRequest) -> (Version, Submission) {
        match self.outbox.form_of(request) {
            Form::Lasting => (Version::NonExpiring, self.client.start_signed(self.sign(request))),
            Form::Fresh { until } => (Version::Fresh, self.replace(request, until)),
            Form::Expired { substitute } => (Version::Substitute, self.replace(&substitute, None)),
        }
    }

    fn replace(&self, request: &WaitingRequest, until: Option<SystemTime>) -> Submission {
        self.client.begin(Work::Replacing(Box::new(self.sign(request)), until))
    }

    fn sign(&self, request: &WaitingRequest) -> Request {
        self.outbox.sign(&self.client.committee().committee.cluster_id(), request)
    }

    /// Waits for a request's outcome and removes the request from the outbox.
    async fn finish(&self, one: InFlight<'_>, next: u64) -> Result<Option<SubmitResult>, OutboxError> {
        let InFlight { request, submission, claim } = one;
        let following = self.follow(request.clone(), submission);
        let finished = if request.nonce < Some(next) {
            // The nonce is used, so the request has either been executed or never will be.
            timeout(LOOKUP_TIMEOUT, following).await.unwrap_or(Ok(None))?
        } else {
            following.await?
        };
        let outcome = finished.as_ref().map(|finished| &finished.outcome);
        let nonce = finished.as_ref().map_or(request.nonce, |finished| Some(finished.ticket.nonce.0));
        // A request that is rejected as `invalid` does not consume its nonce.
        let is_used_up = outcome.is_some_and(|outcome| !is_rejected_as(outcome, "invalid"));
        let was_waiting = self.outbox.update(|contents| {
            let was_waiting = contents.settle(request.id, nonce, is_used_up, now_s());
            if self.outbox.window_queue.is_in_use() {
                self.number(contents);
            }
            was_waiting
        })?;
        if was_waiting && claim.is_some() {
            let waited = Duration::from_secs(now_s().saturating_sub(request.since_s));
            (self.outbox.listener)(OutboxEvent::Delivered { operation: &request.operation, outcome, waited });
        }
        Ok(finished)
    }

    /// Retries a request until it has an outcome. Returns `None` if another process has completed
    /// it, or if its outcome was left behind in an earlier cluster.
    async fn follow(
        &self,
        mut request: WaitingRequest,
        (mut version, submission): (Version, Submission),
    ) -> Result<Option<SubmitResult>, OutboxError> {
        let mut finished = submission.finished().await;
        loop {
            finished = match finished {
                Ok(SubmitResult { ticket: request_id, outcome: Outcome::Pending })
                    if version == Version::NonExpiring =>
                {
                    self.start_abandoned(&request).await?;
                    self.client.retry(request_id).await
                }
                // Submit the request again instead of retrying by ID. Another outbox on the
                // same client may have replaced it with a different `Version` under that ID.
                Ok(SubmitResult { outcome: Outcome::Pending, .. }) => {
                    self.start_abandoned(&request).await?;
                    sleep(RESUBMIT_PAUSE).await;
                    let again;
                    (version, again) = match version {
                        Version::Taken => (version, self.replace(&request, None)),
                        _ => self.start(&request),
                    };
                    again.finished().await
                }
                Ok(SubmitResult { ticket: request_id, outcome })
                    if version == Version::Substitute && consumed_nonce(&outcome) =>
                {
                    let reason = "the request expired and was not executed. Send it again".into();
                    let outcome = Outcome::Rejected(Rejected { code: "expired".into(), reason });
                    return Ok(Some(SubmitResult { ticket: request_id, outcome }));
                }
                Ok(SubmitResult { outcome, .. })
                    if is_rejected_as(&outcome, "nonce-reused") && self.has_changed_in_move(&request)? =>
                {
                    return Ok(None);
                }
                Ok(SubmitResult { outcome, .. }) if is_rejected_as(&outcome, "nonce-reused") => {
                    let again;
                    (version, again) = if version == Version::Substitute {
                        (Version::Taken, self.replace(&request, None))
                    } else {
                        let Some(renumbered) = self.renumber(&request).await? else { return Ok(None) };
                        request = renumbered;
                        self.start(&request)
                    };
                    again.finished().await
                }
                Err(error @ ClientError::Contradicted { .. }) => {
                    self.outbox
                        .update(|contents| contents.settle(request.id, request.nonce, true, now_s()))?;
                    return Err(error.into());
                }
                done => return Ok(Some(done?)),
            };
        }
    }

    /// R13: if a request differs after a move, the request that used its nonce may be its earlier
    /// form, and a new nonce would repeat it.
    fn has_changed_in_move(&self, request: &WaitingRequest) -> Result<bool, OutboxError> {
        Ok(request.differs_between_clusters()
            && self.outbox.update(|contents| contents.moved.contains(&request.id))?)
    }

    /// Sends earlier requests whose callers have stopped waiting, because this request cannot be
    /// executed before them. They stay in the outbox until a later call sees their outcomes.
    /// The caller's own request can be one of them, if it got its nonce during the wait.
    async fn start_abandoned(&self, before: &WaitingRequest) -> Result<(), OutboxError> {
        for request in self.assign_nonces().await?.1 {
            if request.nonce.is_some()
                && request.nonce < before.nonce
                && (Some(request.id) == self.own || self.outbox.claim(request.id).is_some())
            {
                drop(self.start(&request));
            }
        }
        Ok(())
    }

    /// Assigns a new nonce to a request after another program with the same key has used its nonce.
    /// Returns `None` if the request is gone, or if no nonce is free, for which `run` then waits.
    async fn renumber(&self, request: &WaitingRequest) -> Result<Option<WaitingRequest>, OutboxError> {
        // Connect a new client, because only a newly opened session asks the replicas for its next
        // nonce.
        let asked_s = now_s();
        let signer = &self.outbox.signer;
        let fresh = self.client.builder_for_same_cluster().identity(signer.clone()).connect().await?;
        let nonce_status = NonceStatus { next: fresh.next_nonce().await?.0, asked_s };
        let renumbered = self.outbox.update(|contents| contents.renumber(request, &nonce_status, now_s()))?;
        self.client.open(signer.clone(), Some(Nonce(nonce_status.next))).await?;
        Ok(renumbered.filter(|request| request.nonce.is_some()))
    }
}

/// Returns true if this outcome means that the request was executed. A refusal by the application
/// counts as execution.
fn consumed_nonce(outcome: &Outcome) -> bool {
    !["nonce-reused", "bad-nonce", "invalid"].iter().any(|code| is_rejected_as(outcome, code))
}

fn is_rejected_as(outcome: &Outcome, code: &str) -> bool {
    matches!(outcome, Outcome::Rejected(reason) if reason.code == code)
}
