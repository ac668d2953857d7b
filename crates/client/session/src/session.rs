//! A convenience wrapper for a single session.

use crate::output::{Output, QueryId, ReceiptId, RequestId, SubmitError};
use crate::pool::Pool;
use crate::session_state::SessionKey;
use crate::tunables::ClientConfig;
use crate::verifier::SharedVerify;
use outvote_types::client::ToClient;
use outvote_types::{
    Committee, Instant, Nonce, Operation, PublicKey, QuorumError, ReplicaId, Request, Sequence,
};

/// A `Pool` with a single session, for programs that use only one key.
pub struct Session {
    key: PublicKey,
    pool: Pool,
}

impl Session {
    /// Creates a session for `signer`. `next` is the nonce of its next request. If it is `None`,
    /// the session asks the replicas.
    ///
    /// # Errors
    /// Fails if the committee's size is not supported in its mode.
    pub fn new(
        committee: &Committee,
        verify: SharedVerify,
        signer: SessionKey,
        next: Option<Nonce>,
        tunables: ClientConfig,
    ) -> Result<Self, QuorumError> {
        let mut pool = Pool::new(committee, verify, tunables)?;
        let key = pool.open(Instant(0), signer, next);
        Ok(Self { key, pool })
    }

    /// Returns the session's public key.
    #[must_use]
    pub const fn key(&self) -> PublicKey {
        self.key
    }

    /// Signs the operations as one request and sends it. See [`Pool::submit`].
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub fn submit(&mut self, now: Instant, operations: Vec<Operation>) -> Result<RequestId, SubmitError> {
        self.pool.submit(now, &self.key, operations)
    }

    /// Sends an already signed request of this session. See [`Pool::submit_signed`].
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub fn submit_signed(&mut self, now: Instant, request: Request) -> Result<RequestId, SubmitError> {
        self.pool.submit_signed(now, request)
    }

    /// Retries a request whose deadline has passed. Also asks for the session's next nonce, because
    /// later requests would otherwise keep waiting for a request whose outcome can no longer be
    /// determined. See [`Pool::retry`].
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub fn retry(&mut self, now: Instant, request_id: RequestId) -> Result<(), SubmitError> {
        self.pool.retry(now, request_id)?;
        self.pool.check_nonce_used(now, request_id);
        Ok(())
    }

    /// Sends a query. See [`Pool::query`].
    pub fn query(&mut self, now: Instant, query: Vec<u8>, min_sequence: Sequence) -> Option<QueryId> {
        self.pool.query(now, query, min_sequence)
    }

    /// Sends a linearizable query, whose response reflects every previously confirmed write. See
    /// [`Pool::query_latest`].
    pub fn query_latest(&mut self, now: Instant, query: Vec<u8>) -> Option<QueryId> {
        self.pool.query_latest(now, query)
    }

    /// Like [`Session::query`], but cheaper and without a proof for third parties. See
    /// [`Pool::read`].
    pub fn read(&mut self, now: Instant, query: Vec<u8>) -> Option<QueryId> {
        self.pool.read(now, query)
    }

    /// Like [`Session::query_latest`], but cheaper and without a proof for third parties. See
    /// [`Pool::read_latest`].
    pub fn read_latest(&mut self, now: Instant, query: Vec<u8>) -> Option<QueryId> {
        self.pool.read_latest(now, query)
    }

    /// Requests a receipt. See [`Pool::receipt`].
    pub fn receipt(&mut self, now: Instant, request_id: RequestId, index: u32) -> ReceiptId {
        self.pool.receipt(now, request_id, index)
    }

    /// Returns the nonce of the next request, if it is known.
    #[must_use]
    pub fn next_nonce(&self) -> Option<Nonce> {
        self.pool.next_nonce(&self.key)
    }

    /// Returns true if `submit` would currently accept a request.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.pool.has_room(&self.key)
    }

    /// Returns the highest sequence number at which this session has seen a request committed or a
    /// query answered.
    #[must_use]
    pub const fn seen(&self) -> Sequence {
        self.pool.seen()
    }

    /// Handles a message from the authenticated connection to `from`.
    pub fn on_message(&mut self, now: Instant, from: ReplicaId, message: ToClient) {
        self.pool.on_message(now, from, message);
    }

    /// Reports that the connection to `peer` came up or went down.
    pub fn on_link(&mut self, peer: ReplicaId, up: bool) {
        self.pool.on_link(peer, up);
    }

    /// Handles expired timers. Call this at the time returned by `wake_at`.
    pub fn tick(&mut self, now: Instant) {
        self.pool.tick(now);
    }

    /// Returns the time at which [`Session::tick`] should next be called.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.pool.wake_at()
    }

    /// Takes the queued messages to send and events to report, in order.
    #[must_use]
    pub fn drain(&mut self) -> Vec<Output> {
        self.pool.drain()
    }
}
