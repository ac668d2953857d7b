//! Numbers and signs an outbox's requests while there is no quorum, for an application whose
//! replicas store requests until they can execute them.

use super::contents::{NonceStatus, WaitingRequest};
use super::signing::Form;
use super::{Outbox, OutboxError, now_s};
use outvote_types::{Digest, Nonce, Request};

impl Outbox {
    /// Stores an operation that other users will read before it is executed. It never expires.
    ///
    /// # Errors
    /// See [`Outbox::store`].
    #[doc(hidden)]
    pub fn store_for_hand_over(&self, operation: Vec<u8>) -> Result<(), OutboxError> {
        self.add(WaitingRequest { is_handed_over: true, ..WaitingRequest::new(operation, now_s()) }).map(drop)
    }

    /// Returns the operations from `store_for_hand_over` that have no outcome yet.
    ///
    /// # Errors
    /// Fails if the file cannot be read.
    #[doc(hidden)]
    pub fn handed_over(&self) -> Result<Vec<Vec<u8>>, OutboxError> {
        self.update(|contents| {
            let handed = contents.waiting.iter().filter(|request| request.is_handed_over);
            handed.map(|request| request.operation.clone()).collect()
        })
    }

    /// Returns the signed requests from the nonce `next` on, which an honest replica must have
    /// reported as the session's next one. Returns `None` while one of them is about to expire or
    /// has no nonce, because a replica would keep the first and cannot take the second.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    #[doc(hidden)]
    pub fn sign_unexecuted(
        &self,
        cluster: &Digest,
        next: Nonce,
    ) -> Result<Option<Vec<Request>>, OutboxError> {
        let waiting = self.update(|contents| {
            contents.send_to(cluster.to_hex(), next.0);
            contents.number(&NonceStatus { next: next.0, asked_s: now_s() });
            let is_numbered = contents.waiting.unnumbered().next().is_none();
            is_numbered.then(|| contents.waiting.numbered().cloned().collect::<Vec<_>>())
        })?;
        let Some(mut waiting) = waiting else { return Ok(None) };
        waiting.retain(|request| request.nonce >= Some(next.0));
        waiting.sort_by_key(|request| request.nonce);
        let signed = waiting.iter().map(|request| match self.form_of(request) {
            Form::Lasting => Some(self.sign(cluster, request)),
            Form::Fresh { .. } => None,
            Form::Expired { substitute } => Some(self.sign(cluster, &substitute)),
        });
        Ok(signed.collect())
    }
}
