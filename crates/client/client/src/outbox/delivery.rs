//! Sends an outbox's stored requests and waits for their outcomes.

use super::contents::{Contents, NonceStatus, WaitingRequest};
use super::entry_id::EntryId;
use super::signing::Form;
use super::window_queue::Place;
use super::{Outbox, OutboxError, OutboxEvent, StoredRequest, now_s};
use crate::client::Client;
use crate::command::Work;
use crate::error::ClientError;
use crate::submission::{Submission, SubmitResult};
use outvote_session::{Outcome, Rejected};
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Nonce, Request};
use std::time::{Duration, SystemTime};
use tokio::time::{Instant, sleep, timeout_at};

/// The timeout for looking up the outcome of a request whose nonce is already used. Too few
/// replicas may still know the outcome.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// A tracking outbox works in the background, so all lookups of a round may take this long.
const TRACKED_LOOKUP_TIMEOUT: Duration = Duration::from_secs(15);
/// The pause before an expiring request is submitted again.
const RESUBMIT_PAUSE: Duration = Duration::from_millis(200);

/// The state of one call to `deliver` or `flush`.
pub(super) struct Delivery<'a> {
    outbox: &'a Outbox,
    /// A handle for the outbox's session.
    client: Client,
    pub(super) nonce_status: NonceStatus,
    began: Instant,
    /// The request whose outcome the caller wants, or `None` for a flush.
    own: Option<EntryId>,
}

/// The version of a request that is being sent with its nonce.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Version {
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

/// The end of an attempt to deliver a request.
pub(super) enum Verdict {
    /// The request was committed or rejected.
    Finished(SubmitResult),
    /// The replicas have used the request's nonce, but cannot say for which request.
    Contradicted(ClientError),
    /// There is no outcome under this nonce. The request may have another one by now.
    Unknown,
}

impl Verdict {
    pub(super) const fn outcome(&self) -> Option<&Outcome> {
        match self {
            Self::Finished(finished) => Some(&finished.outcome),
            Self::Contradicted(_) | Self::Unknown => None,
        }
    }

    /// A request that is rejected as `invalid` does not consume its nonce.
    pub(super) fn uses_nonce(&self) -> bool {
        match self {
            Self::Finished(finished) => !is_rejected_as(&finished.outcome, "invalid"),
            Self::Contradicted(_) => true,
            Self::Unknown => false,
        }
    }
}

/// The next step of a delivery.
enum Plan<'a> {
    /// The claim is `None` for the caller's own request, which the caller has already claimed.
    Send(Vec<(WaitingRequest, Option<StoredRequest<'a>>)>),
    /// The nonce window is full of requests that other calls are delivering.
    Wait(Place),
    Done,
}

impl<'a> Delivery<'a> {
    pub(super) async fn begin(
        outbox: &'a Outbox,
        client: &Client,
        own: Option<EntryId>,
    ) -> Result<Self, OutboxError> {
        Self::with(outbox, client, outbox.nonce_status(client).await?, own).await
    }

    /// Like `begin`, for a caller that knows which nonces are used.
    pub(super) async fn with(
        outbox: &'a Outbox,
        client: &Client,
        nonce_status: NonceStatus,
        own: Option<EntryId>,
    ) -> Result<Self, OutboxError> {
        let client = client.open(outbox.signer.clone(), Some(Nonce(nonce_status.next))).await?;
        Ok(Self { outbox, client, nonce_status, began: Instant::now(), own })
    }

    /// Sends the stored requests up to and including `own`, and returns the outcome of `own`. If
    /// `own` is `None`, sends all stored requests.
    pub(super) async fn run(&self) -> Result<Option<SubmitResult>, OutboxError> {
        let mut is_turn = false;
        loop {
            let (next, plan) = self.assign_nonces(|contents| self.plan(contents, is_turn)).await?;
            is_turn = false;
            let requests = match plan {
                Plan::Send(requests) => requests,
                Plan::Wait(place) => {
                    is_turn = self.outbox.window_queue.wait(place).await;
                    continue;
                }
                Plan::Done => return Ok(None),
            };
            let submissions: Vec<_> = requests.iter().map(|(request, _)| self.start(request)).collect();
            for ((mut request, claim), submission) in requests.into_iter().zip(submissions) {
                let verdict = self.verdict(&mut request, submission, next).await?;
                self.finish(&request, &verdict, claim.is_none())?;
                match verdict {
                    Verdict::Finished(finished) if claim.is_none() => return Ok(Some(finished)),
                    Verdict::Contradicted(error) if claim.is_none() => return Err(error.into()),
                    // The next iteration checks whether the own request is still in the outbox.
                    _ => {}
                }
            }
        }
    }

    fn plan(&self, contents: &Contents, is_turn: bool) -> Plan<'a> {
        let waiting = &contents.waiting;
        if is_turn {
            self.outbox.window_queue.on_turn(waiting);
        }
        let own = self.own.and_then(|own| waiting.get(own));
        if self.own.is_some() && own.is_none() {
            return Plan::Done;
        }
        // A request that has lost its nonce may find the window full of later requests.
        let last = own.filter(|own| own.nonce.is_some()).and_then(|own| waiting.position(own.id));
        let claim = |request: &WaitingRequest| match self.outbox.claim(request.id) {
            None if Some(request.id) != self.own => None,
            claim => Some((request.clone(), claim)),
        };
        let due = waiting.numbered().take_while(|one| last.is_none() || waiting.position(one.id) <= last);
        let requests: Vec<_> = due.filter_map(claim).collect();
        if !requests.is_empty() {
            return Plan::Send(requests);
        }
        // Only the next window can get nonces soon, and the own request must not wait for later
        // ones.
        let ahead = if own.is_some() { NONCE_WINDOW as usize } else { usize::MAX };
        let first = waiting.unnumbered().take(ahead).find_map(claim).map(|(request, _)| request.id);
        first.or(self.own).map_or(Plan::Done, |id| Plan::Wait(self.outbox.window_queue.join(id)))
    }

    /// Assigns nonces, and returns the first unused nonce and the result of `read`.
    async fn assign_nonces<T>(&self, read: impl FnOnce(&Contents) -> T) -> Result<(u64, T), OutboxError> {
        let cluster = self.client.committee().committee.cluster_id();
        let (next, result) = self.outbox.update(|contents| {
            contents.send_to(cluster.to_hex(), self.nonce_status.next);
            (self.number(contents), read(contents))
        })?;
        self.skip_to(next).await?;
        Ok((next, result))
    }

    /// Updates the session, because other processes may have used nonces that this process has not
    /// seen.
    pub(super) async fn skip_to(&self, next: u64) -> Result<(), ClientError> {
        self.client.open(self.outbox.signer.clone(), Some(Nonce(next))).await.map(drop)
    }

    /// Assigns the free nonces, wakes the deliveries that wait for them, and returns the first
    /// unused nonce.
    fn number(&self, contents: &mut Contents) -> u64 {
        // A tracking outbox assigns nonces only at the start of a round.
        let limit = if self.outbox.is_tracking { 0 } else { usize::MAX };
        let next = contents.number_at_most(&self.nonce_status, limit);
        self.outbox.window_queue.on_numbered(&contents.waiting);
        next
    }

    /// Sends a request, or its substitute if the request has expired.
    pub(super) fn start(&self, request: &WaitingRequest) -> (Version, Submission) {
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

    /// Removes a request from the outbox, and reports it unless it is the caller's own.
    fn finish(&self, request: &WaitingRequest, verdict: &Verdict, is_own: bool) -> Result<(), OutboxError> {
        let was_waiting = self.outbox.update(|contents| {
            let was_waiting = contents.settle(request.id, request.nonce, verdict.uses_nonce(), now_s());
            if self.outbox.window_queue.is_in_use() {
                self.number(contents);
            }
            was_waiting
        })?;
        if was_waiting && !is_own {
            let waited = Duration::from_secs(now_s().saturating_sub(request.since_s));
            let outcome = verdict.outcome();
            (self.outbox.listener)(OutboxEvent::Delivered { operation: &request.operation, outcome, waited });
        }
        Ok(())
    }

    /// Waits for a request's outcome. If another request has used its nonce, `request` gets a new
    /// one. All nonces below `next` are known to be used.
    pub(super) async fn verdict(
        &self,
        request: &mut WaitingRequest,
        submission: (Version, Submission),
        next: u64,
    ) -> Result<Verdict, OutboxError> {
        let following = self.follow(request, submission);
        let mut verdict = if request.nonce < Some(next) {
            // The nonce is used, so the request has either been executed or never will be under it.
            // Only this lookup may time out. A request that is known to need a new nonce is sent.
            let shared = if self.outbox.is_tracking { TRACKED_LOOKUP_TIMEOUT } else { Duration::ZERO };
            let deadline = (self.began + shared).max(Instant::now() + LOOKUP_TIMEOUT);
            timeout_at(deadline, following).await.unwrap_or(Ok(Verdict::Unknown))?
        } else {
            following.await?
        };
        while verdict.outcome().is_some_and(|outcome| is_rejected_as(outcome, "nonce-reused")) {
            if request.is_doubtful || self.has_changed_in_move(request)? {
                return Ok(Verdict::Unknown);
            }
            let Some(renumbered) = self.renumber(request).await? else { return Ok(Verdict::Unknown) };
            *request = renumbered;
            verdict = self.follow(request, self.start(request)).await?;
        }
        Ok(verdict)
    }

    /// Retries a request until it has an outcome under its current nonce.
    async fn follow(
        &self,
        request: &WaitingRequest,
        (mut version, submission): (Version, Submission),
    ) -> Result<Verdict, OutboxError> {
        let mut finished = submission.finished().await;
        loop {
            finished = match finished {
                Ok(SubmitResult { ticket: request_id, outcome: Outcome::Pending })
                    if version == Version::NonExpiring =>
                {
                    self.start_abandoned(request).await?;
                    self.client.retry(request_id).await
                }
                // Submit the request again instead of retrying by ID. Another outbox on the
                // same client may have replaced it with a different `Version` under that ID.
                Ok(SubmitResult { outcome: Outcome::Pending, .. }) => {
                    self.start_abandoned(request).await?;
                    sleep(RESUBMIT_PAUSE).await;
                    let again;
                    (version, again) = match version {
                        Version::Taken => (version, self.replace(request, None)),
                        _ => self.start(request),
                    };
                    again.finished().await
                }
                Ok(SubmitResult { ticket: request_id, outcome })
                    if version == Version::Substitute && consumed_nonce(&outcome) =>
                {
                    let reason = "the request expired and was not executed. Send it again".into();
                    let outcome = Outcome::Rejected(Rejected { code: "expired".into(), reason });
                    return Ok(Verdict::Finished(SubmitResult { ticket: request_id, outcome }));
                }
                Ok(SubmitResult { outcome, .. })
                    if version == Version::Substitute
                        && is_rejected_as(&outcome, "nonce-reused")
                        && !self.has_changed_in_move(request)? =>
                {
                    version = Version::Taken;
                    self.replace(request, None).finished().await
                }
                Err(error @ ClientError::Contradicted { .. }) => return Ok(Verdict::Contradicted(error)),
                done => return Ok(Verdict::Finished(done?)),
            };
        }
    }

    /// R13: if a request differs after a move, the request that used its nonce may be its earlier
    /// form, and a new nonce would repeat it.
    fn has_changed_in_move(&self, request: &WaitingRequest) -> Result<bool, OutboxError> {
        Ok(request.differs_between_clusters()
            && self.outbox.update(|contents| contents.header.moved.contains(&request.id))?)
    }

    /// Sends earlier requests whose callers have stopped waiting, because this request cannot be
    /// executed before them. They stay in the outbox until a later call sees their outcomes.
    /// The caller's own request can be one of them, if it got its nonce during the wait.
    async fn start_abandoned(&self, before: &WaitingRequest) -> Result<(), OutboxError> {
        let earlier = |contents: &Contents| -> Vec<_> {
            contents.waiting.numbered().filter(|request| request.nonce < before.nonce).cloned().collect()
        };
        for request in self.assign_nonces(earlier).await?.1 {
            if Some(request.id) == self.own || self.outbox.claim(request.id).is_some() {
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
        let limit = if self.outbox.is_tracking { 1 } else { usize::MAX };
        let renumbered =
            self.outbox.update(|contents| contents.renumber(request, &nonce_status, limit, now_s()))?;
        self.skip_to(nonce_status.next).await?;
        Ok(renumbered.filter(|request| request.nonce.is_some()))
    }
}

/// Returns true if this outcome means that the request was executed. A refusal by the application
/// counts as execution.
fn consumed_nonce(outcome: &Outcome) -> bool {
    !["nonce-reused", "bad-nonce", "invalid"].iter().any(|code| is_rejected_as(outcome, code))
}

pub(super) fn is_rejected_as(outcome: &Outcome, code: &str) -> bool {
    matches!(outcome, Outcome::Rejected(reason) if reason.code == code)
}
