//! The mode for a `Peer`, whose user sees the whole life of each request.
//!
//! A request gets its nonce only when it is sent, so it can be cancelled until then. It leaves the
//! queue and gets its [`Ending`] in one write, and that ending stays until it is forgotten.

use super::contents::{Contents, ENTRY_BYTES, NonceStatus, WaitingRequest};
use super::delivery::{Delivery, Verdict, is_rejected_as};
use super::entry_id::EntryId;
use super::list::Entry;
use super::{Outbox, OutboxError, now_s};
use crate::client::Client;
use crate::error::ClientError;
use outvote_session::Outcome;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Digest, Request};
use serde::{Deserialize, Serialize};
use std::sync::PoisonError;

/// The way in which a request has left the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Ending {
    /// The application has accepted the request.
    Executed,
    /// The request has had no effect.
    Rejected {
        /// The replicas' error code.
        code: String,
        /// The replicas' explanation.
        reason: String,
    },
    /// The request has either been executed or never will be.
    Unknown,
    /// The request was cancelled while it had no nonce.
    Cancelled,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EndedRequest {
    id: EntryId,
    ending: Ending,
    /// Empty unless the user may want to send the operation again.
    #[serde(default, with = "hex", skip_serializing_if = "Vec::is_empty")]
    operation: Vec<u8>,
}

impl Entry for EndedRequest {
    fn id(&self) -> EntryId {
        self.id
    }

    fn file_bytes(&self) -> usize {
        // JSON needs up to six bytes for a character.
        let texts = match &self.ending {
            Ending::Rejected { code, reason } => 6 * (code.len() + reason.len()),
            _ => 0,
        };
        ENTRY_BYTES + 2 * self.operation.len() + texts
    }
}

/// A request in a tracking outbox.
#[derive(Debug)]
pub struct TrackedRequest {
    /// The ID, which survives restarts.
    pub id: EntryId,
    /// The operation. It is empty once the request was executed or cancelled.
    pub operation: Vec<u8>,
    /// `None` while the request is in the queue.
    pub ending: Option<Ending>,
}

/// A step of [`Outbox::deliver_round`], which is already on disk.
#[derive(Debug)]
pub enum Progress {
    /// These requests are about to be sent.
    Sending(Vec<EntryId>),
    /// This request has had no effect, and keeps its place in the queue without a nonce.
    Deferred(EntryId),
    /// This request has ended, with the replicas' outcome if there is one.
    Ended(EntryId, Ending, Option<Outcome>),
}

impl Outbox {
    /// Makes this a tracking outbox. Use it only through the methods of this module.
    #[doc(hidden)]
    #[must_use]
    pub fn tracking(self) -> Self {
        Self { is_tracking: true, ..self }
    }

    /// Returns the ended requests, and then the queue. Call it once, before storing a request.
    ///
    /// # Errors
    /// Fails if the file cannot be read.
    #[doc(hidden)]
    pub fn load_tracked(&self) -> Result<Vec<TrackedRequest>, OutboxError> {
        // A directory that has no outbox yet needs no lock file either.
        if self.path.try_exists().is_ok_and(|exists| !exists) {
            return Ok(Vec::new());
        }
        self.update(|contents| {
            *self.inherited.lock().unwrap_or_else(PoisonError::into_inner) =
                contents.waiting.unnumbered().map(|request| request.id).collect();
            let ended = contents.ended.iter().cloned().map(|EndedRequest { id, ending, operation }| {
                TrackedRequest { id, operation, ending: Some(ending) }
            });
            let waiting = contents.waiting.iter().map(|request| TrackedRequest {
                id: request.id,
                operation: request.operation.clone(),
                ending: None,
            });
            ended.chain(waiting).collect()
        })
    }

    /// Stores an operation, and returns its ID.
    ///
    /// # Errors
    /// See [`Outbox::store`].
    #[doc(hidden)]
    pub fn store_tracked(&self, operation: Vec<u8>) -> Result<EntryId, OutboxError> {
        Ok(self.store(operation)?.id)
    }

    /// Cancels a request. Returns false if it may have been sent, or is not in the queue.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    #[doc(hidden)]
    pub fn cancel(&self, id: EntryId) -> Result<bool, OutboxError> {
        self.update(|contents| {
            let is_unsent = contents.find(id).is_some_and(|one| one.nonce.is_none() && !one.is_doubtful);
            if is_unsent {
                contents.end(id, Ending::Cancelled);
            }
            is_unsent
        })
    }

    /// Stores these IDs of other users' requests as executed, for the next run to load.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    #[doc(hidden)]
    pub fn remember(&self, ids: &[EntryId]) -> Result<(), OutboxError> {
        let ended = |id: &EntryId| EndedRequest { id: *id, ending: Ending::Executed, operation: Vec::new() };
        self.update(|contents| ids.iter().for_each(|id| contents.ended.put(ended(id))))
    }

    /// Deletes the endings of these requests.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    #[doc(hidden)]
    pub fn forget(&self, ids: &[EntryId]) -> Result<(), OutboxError> {
        self.update(|contents| ids.iter().for_each(|id| drop(contents.ended.remove(*id))))
    }

    /// Sends the requests that have a nonce, and the next ones up to `limit` in all, and waits for
    /// their outcomes. A request that is rejected with the code `defer_on` stays in the queue.
    ///
    /// # Errors
    /// Fails if the client fails or the file cannot be read or written. Call it again later.
    #[doc(hidden)]
    pub async fn deliver_round(
        &self,
        client: &Client,
        limit: usize,
        defer_on: Option<&str>,
        mut report: impl FnMut(Progress),
    ) -> Result<(), OutboxError> {
        let delivery = Delivery::begin(self, client, None).await?;
        let (next, requests) = self.number_round(client, &delivery.nonce_status, limit)?;
        report(Progress::Sending(requests.iter().map(|request| request.id).collect()));
        delivery.skip_to(next).await?;
        let _claims: Vec<_> = requests.iter().map(|request| self.claim(request.id)).collect();
        let submissions: Vec<_> = requests.iter().map(|request| delivery.start(request)).collect();
        for (mut request, submission) in requests.into_iter().zip(submissions) {
            let verdict = delivery.verdict(&mut request, submission, next).await?;
            let leaves_gap = verdict.outcome().is_some_and(|outcome| is_rejected_as(outcome, "invalid"));
            let steps = self.update(|contents| contents.conclude(&request, &verdict, defer_on))?;
            steps.into_iter().for_each(&mut report);
            if leaves_gap {
                // The later requests cannot run before the next round has used this nonce.
                break;
            }
        }
        Ok(())
    }

    /// Assigns nonces without a quorum, to `limit` requests in all, and returns the signed requests
    /// that may be unexecuted. `reported` is a next nonce that an honest replica has reached, or 0.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    #[doc(hidden)]
    pub fn sign_tracked(
        &self,
        cluster: &Digest,
        reported: u64,
        limit: usize,
    ) -> Result<Vec<(EntryId, Request)>, OutboxError> {
        let mut requests = self.update(|contents| {
            let name = cluster.to_hex();
            if reported == 0 && (contents.header.cluster != name || contents.header.next == 0) {
                return Vec::new();
            }
            self.prepare_to_send(contents, name, reported);
            // An old time keeps a replica that lags from lowering the file's next nonce.
            let nonce_status = NonceStatus { next: reported, asked_s: 0 };
            let next = contents.number_doubtful(&nonce_status);
            // The outcomes under used nonces may be out of reach, so only doubts hold up the queue.
            let is_open = |request: &WaitingRequest| request.is_doubtful && request.nonce < Some(next);
            if !contents.waiting.numbered().chain(contents.waiting.unnumbered().take(1)).any(is_open) {
                contents.number_new(&nonce_status, limit);
            }
            contents.waiting.numbered().filter(|request| request.nonce >= Some(next)).cloned().collect()
        })?;
        requests.sort_by_key(|request| request.nonce);
        Ok(requests.iter().map(|request| (request.id, self.sign(cluster, request))).collect())
    }

    /// Ends the requests that were executed under the nonces below `next`, which needs no quorum.
    /// It leaves the others to a round, and also those that are rejected with the code `defer_on`.
    ///
    /// # Errors
    /// Fails if the client fails or the file cannot be read or written.
    #[doc(hidden)]
    pub async fn look_up_used(
        &self,
        connect: impl FnOnce() -> Result<Client, ClientError>,
        next: u64,
        defer_on: Option<&str>,
        mut report: impl FnMut(Progress),
    ) -> Result<(), OutboxError> {
        let requests: Vec<_> = self.update(|contents| {
            contents.waiting.numbered().filter(|request| request.nonce < Some(next)).cloned().collect()
        })?;
        if requests.is_empty() {
            return Ok(());
        }
        let delivery = Delivery::with(self, &connect()?, NonceStatus { next, asked_s: 0 }, None).await?;
        let submissions: Vec<_> = requests.iter().map(|request| delivery.start(request).1).collect();
        for (request, submission) in requests.iter().zip(submissions) {
            let finished = submission.finished().await?;
            let is_rejected = |code| is_rejected_as(&finished.outcome, code);
            if finished.outcome == Outcome::Pending
                || is_rejected("nonce-reused")
                || defer_on.is_some_and(is_rejected)
            {
                break;
            }
            let verdict = Verdict::Finished(finished);
            self.update(|contents| contents.conclude(request, &verdict, None))?
                .into_iter()
                .for_each(&mut report);
        }
        Ok(())
    }

    /// Returns the first unused nonce, and the requests to send.
    fn number_round(
        &self,
        client: &Client,
        nonce_status: &NonceStatus,
        limit: usize,
    ) -> Result<(u64, Vec<WaitingRequest>), OutboxError> {
        let cluster = client.committee().committee.cluster_id().to_hex();
        let round = self.update(|contents| {
            self.prepare_to_send(contents, cluster, nonce_status.next);
            let next = contents.number_doubtful(nonce_status);
            // A request with a used nonce may need a new one, and later ones must not overtake it.
            if contents.waiting.numbered().all(|request| request.nonce >= Some(next)) {
                contents.number_new(nonce_status, limit);
            }
            (next, contents.waiting.numbered().cloned().collect())
        })?;
        *self.inherited.lock().unwrap_or_else(PoisonError::into_inner) = Vec::new();
        Ok(round)
    }

    fn prepare_to_send(&self, contents: &mut Contents, cluster: String, next: u64) {
        if contents.is_old_copy(&cluster, next) {
            for id in self.inherited.lock().unwrap_or_else(PoisonError::into_inner).iter() {
                if contents.find(*id).is_some_and(|request| !request.is_doubtful) {
                    contents.waiting.modify(*id, |request| request.is_doubtful = true);
                }
            }
        }
        contents.send_to(cluster, next);
    }
}

impl Contents {
    /// R13: returns true if the key has used nonces that this file has never assigned. The file may
    /// then be an old copy, whose original has already sent the requests without a nonce.
    fn is_old_copy(&self, cluster: &str, next: u64) -> bool {
        self.header.cluster == cluster && self.header.next > 0 && self.first_unassigned() < next
    }

    fn first_unassigned(&self) -> u64 {
        let after_numbered = self.waiting.numbered().filter_map(|request| request.nonce?.checked_add(1));
        after_numbered.fold(self.header.next, u64::max)
    }

    /// R13: gives each doubtful request the used nonce that the original file would have given it.
    /// The replicas then report its outcome, and cannot execute it again. Returns the first unused
    /// nonce.
    fn number_doubtful(&mut self, nonce_status: &NonceStatus) -> u64 {
        let next = self.number_at_most(nonce_status, 0);
        let used = self.first_unassigned()..nonce_status.next;
        let doubtful = self.waiting.unnumbered().take_while(|request| request.is_doubtful);
        let room = (NONCE_WINDOW as usize).saturating_sub(self.waiting.numbered().count());
        let repeats: Vec<_> = doubtful.map(|request| request.id).zip(used).take(room).collect();
        for (id, nonce) in repeats {
            self.set_nonce(id, Some(nonce));
        }
        next
    }

    /// Assigns unused nonces until `limit` requests have one.
    fn number_new(&mut self, nonce_status: &NonceStatus, limit: usize) {
        let room = limit.saturating_sub(self.waiting.numbered().count());
        self.header.next = self.number_at_most(nonce_status, room);
    }

    /// Records the verdict on a request that was sent, and returns the resulting steps.
    fn conclude(
        &mut self,
        sent: &WaitingRequest,
        verdict: &Verdict,
        defer_on: Option<&str>,
    ) -> Vec<Progress> {
        let id = sent.id;
        if self.find(id).is_none_or(|request| request.nonce != sent.nonce) {
            return Vec::new();
        }
        let outcome = verdict.outcome().cloned();
        let is_deferred = defer_on.zip(outcome.as_ref()).is_some_and(|(code, one)| is_rejected_as(one, code));
        if is_deferred && !sent.is_doubtful {
            self.used_up_below(sent.nonce.map_or(0, |nonce| nonce.saturating_add(1)), now_s());
            self.set_nonce(id, None);
            return vec![Progress::Deferred(id)];
        }
        // The original file may have sent a deferred request again.
        let outcome = outcome.filter(|_| !is_deferred);
        let ending = match &outcome {
            Some(Outcome::Committed(_)) => Ending::Executed,
            Some(Outcome::Rejected(why)) => {
                Ending::Rejected { code: why.code.clone(), reason: why.reason.clone() }
            }
            Some(Outcome::Pending) | None => Ending::Unknown,
        };
        // Once a doubtful request is not found under its nonce, nothing is known about the others.
        let is_lost = sent.is_doubtful && ending == Ending::Unknown;
        self.end(id, ending.clone());
        self.settle(id, sent.nonce, verdict.uses_nonce(), now_s());
        let mut steps = vec![Progress::Ended(id, ending, outcome)];
        if is_lost {
            let others = self.waiting.unnumbered().filter(|request| request.is_doubtful);
            for id in others.map(|request| request.id).collect::<Vec<_>>() {
                self.end(id, Ending::Unknown);
                steps.push(Progress::Ended(id, Ending::Unknown, None));
            }
        }
        steps
    }

    /// Moves a request from the queue to the ended ones.
    fn end(&mut self, id: EntryId, ending: Ending) {
        if let Some(request) = self.waiting.remove(id) {
            let may_repeat = matches!(ending, Ending::Rejected { .. } | Ending::Unknown);
            let operation = if may_repeat { request.operation } else { Vec::new() };
            self.ended.put(EndedRequest { id, ending, operation });
        }
    }
}
