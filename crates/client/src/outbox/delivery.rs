//! Sends what waits in an outbox, and follows each request to its outcome.

use super::contents::{Standing, WaitingRequest};
use super::{KeptRequest, Outbox, OutboxError, OutboxEvent, now_s};
use crate::client::Client;
use crate::command::Work;
use crate::error::ClientError;
use crate::submission::{Finished, Submission};
use outvote_crypto::{KeyPair, sign_author, sign_request};
use outvote_session::{Outcome, Rejected, SubmitError};
use outvote_types::{Blob, BoundedVec, Domain, Nonce, Operation, Request, RequestBody};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::{sleep, timeout};

/// How long replicas are asked what became of a request whose nonce is used up: too few may know it
/// by now.
const LOOKUP: Duration = Duration::from_secs(2);
/// How often a request looks whether the session's window has room for it.
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// One call that delivers.
pub(super) struct Delivery<'a> {
    outbox: &'a Outbox,
    /// A handle for the outbox's session.
    client: Client,
    standing: Standing,
}

/// What is sent under a request's nonce.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// Itself, for as long as it takes.
    Lasting,
    /// Itself, until it expires.
    Fresh,
    /// Its stand-in.
    StandIn,
    /// Itself although it has expired: the stand-in has found the nonce taken.
    Taken,
}

/// A request on its way.
struct InFlight<'a> {
    request: WaitingRequest,
    submission: (Form, Submission),
    /// None for the caller's own request, which the caller has claimed.
    claim: Option<KeptRequest<'a>>,
}

impl<'a> Delivery<'a> {
    pub(super) async fn begin(outbox: &'a Outbox, client: &Client) -> Result<Self, OutboxError> {
        let standing = outbox.standing(client).await?;
        let client = client.open(outbox.signer.clone(), Some(Nonce(standing.next))).await?;
        Ok(Self { outbox, client, standing })
    }

    /// Sends all that waits up to the request `own` and gives its outcome. Without one it sends
    /// all.
    pub(super) async fn run(&self, own: Option<u64>) -> Result<Option<Finished>, OutboxError> {
        loop {
            let (next, mut waiting) = self.numbered().await?;
            if own.is_some() {
                let Some(at) = waiting.iter().position(|request| Some(request.id) == own) else {
                    return Ok(None);
                };
                waiting.truncate(at + 1);
            }
            let (mut in_flight, mut is_crowded) = (Vec::new(), false);
            for request in waiting {
                let claim = self.outbox.claim(request.id);
                match request.nonce {
                    _ if claim.is_none() && Some(request.id) != own => {}
                    Some(_) => in_flight.push(InFlight { submission: self.start(&request), request, claim }),
                    None => is_crowded = true,
                }
            }
            match (in_flight.is_empty(), is_crowded) {
                (true, false) => return Ok(None),
                // The window is full of requests that other calls see to.
                (true, true) => sleep(LOOK_EVERY).await,
                (false, _) => {}
            }
            for one in in_flight {
                let is_own = one.claim.is_none();
                let finished = self.finish(one, next).await?;
                // Without an outcome, the next round shows whether it still waits.
                if is_own && finished.is_some() {
                    return Ok(finished);
                }
            }
        }
    }

    /// The first nonce that is not used up, and all that waits.
    async fn numbered(&self) -> Result<(u64, Vec<WaitingRequest>), OutboxError> {
        let (next, waiting) =
            self.outbox.update(|contents| (contents.number(&self.standing), contents.waiting.clone()))?;
        // Other processes may have used up more than this one has seen.
        self.client.open(self.outbox.signer.clone(), Some(Nonce(next))).await?;
        Ok((next, waiting))
    }

    /// Sends a request, or its stand-in once it has expired.
    fn start(&self, request: &WaitingRequest) -> (Form, Submission) {
        let expiry =
            self.outbox.expiry.and_then(|(life, stand_in)| Some((life, stand_in(&request.operation)?)));
        let Some((life, operation)) = expiry else {
            return (Form::Lasting, self.client.start_signed(self.sign(request)));
        };
        let now = SystemTime::now();
        // A clock that was set back tells no age.
        let since =
            UNIX_EPOCH.checked_add(Duration::from_secs(request.since_s)).filter(|since| *since <= now);
        if since.is_some_and(|since| now.duration_since(since).is_ok_and(|age| age < life)) {
            return (Form::Fresh, self.replace(request, since.and_then(|since| since.checked_add(life))));
        }
        (Form::StandIn, self.replace(&WaitingRequest { operation, author: Vec::new(), ..*request }, None))
    }

    fn replace(&self, request: &WaitingRequest, until: Option<SystemTime>) -> Submission {
        self.client.begin(Work::Replacing(Box::new(self.sign(request)), until))
    }

    /// The same bytes each time.
    fn sign(&self, request: &WaitingRequest) -> Request {
        let (signer, domain) =
            (&self.outbox.signer, Domain::clients(&self.client.committee().committee.cluster_id()));
        let (session, nonce) = (signer.public_key(), Nonce(request.nonce.unwrap_or_default()));
        // What is longer is not kept.
        let payload = Blob::new(request.operation.clone()).unwrap_or_default();
        let mut operation = Operation { author: None, query: false, payload };
        if let Ok(seed) = request.author.as_slice().try_into() {
            let signed = sign_author(&KeyPair::from_seed(seed), &domain, &session, nonce, 0, &operation);
            operation.author = Some(signed.into());
        }
        let body = RequestBody { session, nonce, operations: BoundedVec::truncated(vec![operation]) };
        sign_request(&**signer, &domain, body)
    }

    /// Waits for a request's outcome and takes it out of the outbox.
    async fn finish(&self, one: InFlight<'_>, next: u64) -> Result<Option<Finished>, OutboxError> {
        let InFlight { request, submission, claim } = one;
        let following = self.follow(request.clone(), submission);
        let finished = if request.nonce < Some(next) {
            // It was executed, or never will be.
            timeout(LOOKUP, following).await.unwrap_or(Ok(None))?
        } else {
            following.await?
        };
        let outcome = finished.as_ref().map(|finished| &finished.outcome);
        let nonce = finished.as_ref().map_or(request.nonce, |finished| Some(finished.ticket.nonce.0));
        // Replicas give back the nonce of invalid bytes.
        let is_used_up = outcome.is_some_and(|outcome| !is_rejected_as(outcome, "invalid"));
        let was_waiting =
            self.outbox.update(|contents| contents.settle(request.id, nonce, is_used_up, now_s()))?;
        if was_waiting && claim.is_some() {
            let waited = Duration::from_secs(now_s().saturating_sub(request.since_s));
            (self.outbox.listener)(OutboxEvent::Delivered { operation: &request.operation, outcome, waited });
        }
        Ok(finished)
    }

    /// Follows a request to its outcome. None if another process has seen to it.
    async fn follow(
        &self,
        mut request: WaitingRequest,
        (mut form, submission): (Form, Submission),
    ) -> Result<Option<Finished>, OutboxError> {
        let mut finished = submission.finished().await;
        loop {
            finished = match finished {
                Ok(Finished { ticket, outcome: Outcome::Pending }) if form == Form::Lasting => {
                    self.start_abandoned(&request).await?;
                    self.client.ask_again(ticket).await
                }
                // Its ticket may name another form by now, which another outbox on these links
                // sends.
                Ok(Finished { outcome: Outcome::Pending, .. }) => {
                    self.start_abandoned(&request).await?;
                    sleep(LOOK_EVERY).await;
                    let again;
                    (form, again) = match form {
                        Form::Taken => (form, self.replace(&request, None)),
                        _ => self.start(&request),
                    };
                    again.finished().await
                }
                Ok(Finished { ticket, outcome }) if form == Form::StandIn && has_got_its_nonce(&outcome) => {
                    let reason = "it waited too long, and was not executed: ask for it again".into();
                    let outcome = Outcome::Rejected(Rejected { code: "expired".into(), reason });
                    return Ok(Some(Finished { ticket, outcome }));
                }
                Ok(Finished { outcome, .. }) if is_rejected_as(&outcome, "nonce-reused") => {
                    let again;
                    (form, again) = if form == Form::StandIn {
                        (Form::Taken, self.replace(&request, None))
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

    /// Sends earlier requests whose callers have given up since: this one is executed behind them.
    /// They stay in the outbox until a later call has seen their outcomes.
    async fn start_abandoned(&self, before: &WaitingRequest) -> Result<(), OutboxError> {
        for request in self.numbered().await?.1 {
            if request.nonce.is_some()
                && request.nonce < before.nonce
                && self.outbox.claim(request.id).is_some()
            {
                drop(self.start(&request));
            }
        }
        Ok(())
    }

    /// Another program with the same key was quicker: the request gets another nonce.
    async fn renumber(&self, request: &WaitingRequest) -> Result<Option<WaitingRequest>, OutboxError> {
        // Only a session that is opened anew asks the replicas where it stands.
        let (asked_s, signer) = (now_s(), &self.outbox.signer);
        let fresh =
            Client::builder(self.client.committee().clone()).identity(signer.clone()).connect().await?;
        let standing = Standing { next: fresh.next_nonce().await?.0, asked_s };
        let renumbered = self.outbox.update(|contents| contents.renumber(request, &standing, now_s()))?;
        self.client.open(signer.clone(), Some(Nonce(standing.next))).await?;
        match renumbered {
            Some(WaitingRequest { nonce: None, .. }) => {
                Err(ClientError::from(SubmitError::WindowFull).into())
            }
            renumbered => Ok(renumbered),
        }
    }
}

/// Whether a request with this outcome was executed: an application's refusal is that, too.
fn has_got_its_nonce(outcome: &Outcome) -> bool {
    !["nonce-reused", "bad-nonce", "invalid"].iter().any(|code| is_rejected_as(outcome, code))
}

fn is_rejected_as(outcome: &Outcome, code: &str) -> bool {
    matches!(outcome, Outcome::Rejected(why) if why.code == code)
}
