//! R15, R16: handles whose queries name a caller, and the proof of keys on each connection.

use crate::client::Client;
use crate::command::Command;
use crate::driver::Driver;
use crate::error::ClientError;
use outvote_crypto::sign_caller_query;
use outvote_session::{Receipt, RequestId, SessionKey};
use outvote_types::caller::{CallerQuery, Purpose, introduction_bytes};
use outvote_types::limits::MAX_REQUEST_BYTES;
use outvote_types::{
    BlobId, BoundedVec, Domain, PublicKey, ReplicaId, Request, Signature, ToReplica, WallTime, encode,
};
use std::panic::AssertUnwindSafe;
use std::time::Duration;

/// How often a request is presented again while its receipt is missing.
const PRESENT_INTERVAL: Duration = Duration::from_millis(500);

/// A client with at most this many keys proves them before it knows that it has to.
const EARLY_PROOFS_MAX: usize = 8;

/// The key of a handle's session.
pub(crate) struct Signer(AssertUnwindSafe<SessionKey>);

impl Signer {
    pub(crate) fn of(key: &SessionKey) -> Self {
        Self(AssertUnwindSafe(SessionKey::clone(key)))
    }

    pub(crate) fn key(&self) -> SessionKey {
        SessionKey::clone(&self.0)
    }
}

impl Clone for Signer {
    fn clone(&self) -> Self {
        Self::of(&self.0)
    }
}

impl std::fmt::Debug for Signer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Signer").field(&self.0.public_key()).finish()
    }
}

/// The identity under which a handle sends queries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QueryIdentity {
    Anonymous,
    /// The handle's session is the caller.
    Session,
    /// The queries are other callers', who have delegated them to this key.
    Presenter(PublicKey),
}

/// What a replica has reported about itself on the current connection.
#[derive(Debug, Default)]
pub(crate) struct Features {
    is_private: bool,
}

impl Client {
    /// Returns a handle whose queries, watches and blob transfers prove this client's key, which
    /// the application sees as `StateReader::caller`. Such a query never enters the log. Without an
    /// identity, the handle stays anonymous.
    #[must_use]
    pub fn as_caller(&self) -> Self {
        let mut handle = self.clone();
        handle.query_identity = QueryIdentity::Session;
        handle
    }

    /// Returns the bytes that a handle from [`as_caller`](Self::as_caller) sends for `query`. Pass
    /// them to [`SignedResponse::verify`](crate::SignedResponse::verify) to check such a response.
    /// Returns `None` if the query is too long.
    #[must_use]
    pub fn caller_query(caller: PublicKey, query: impl Into<Vec<u8>>) -> Option<Vec<u8>> {
        Some(CallerQuery::direct(caller, query.into())?.to_bytes())
    }

    /// Returns the bytes that this handle sends for `query`.
    pub(crate) fn wire_query(&self, query: Vec<u8>) -> Result<Vec<u8>, ClientError> {
        let is_delegated_to = |key| {
            CallerQuery::parse(&query)
                .and_then(|query| query.delegation)
                .is_some_and(|to| to.presenter == key)
        };
        match (self.query_identity, self.session()) {
            (QueryIdentity::Session, Some(key)) => {
                Self::caller_query(key, query).ok_or(ClientError::QuestionTooLong)
            }
            (QueryIdentity::Presenter(key), _) if is_delegated_to(key) => Ok(query),
            // A program that forwards strangers' queries must not lend them its connections' keys.
            _ if CallerQuery::is_marked(&query) => Err(ClientError::NoIdentity),
            _ => Ok(query),
        }
    }

    /// Returns the credential with which this handle asks the replica `link_key` for a blob, or
    /// `None` if it is too long. It needs no expiry, because only that replica ever sees it.
    pub(crate) fn blob_query(&self, id: BlobId, link_key: PublicKey, query: Vec<u8>) -> Option<Vec<u8>> {
        let QueryIdentity::Session = self.query_identity else { return Some(query) };
        let Some(signer) = &self.signer else { return Some(query) };
        let clients = Domain::clients(&self.committee().committee.cluster_id());
        let query = [&id.to_bytes()[..], &query].concat();
        let expires = WallTime(u64::MAX);
        sign_caller_query(&*signer.0.0, &clients, Purpose::Blob, query, link_key, expires, [0; 16])
    }

    /// Fetches and verifies the receipt for operation `index` of a request that was signed
    /// elsewhere. Unlike [`receipt`](Self::receipt), this works for a private application without
    /// the session's key, because it presents the request to the replicas. That submits the request
    /// if it has not been executed yet.
    ///
    /// # Errors
    /// See [`Client::receipt`].
    pub async fn receipt_for_request(&self, request: &Request, index: u32) -> Result<Receipt, ClientError> {
        let request_id = RequestId { session: request.body.session, nonce: request.body.nonce };
        let payloads =
            request.body.operations.get(index as usize).map(|operation| operation.payload.to_vec());
        let mut receipt =
            std::pin::pin!(self.receipt_with_payloads(request_id, index, Vec::from_iter(payloads)));
        loop {
            // Sending fails only if the client has shut down, which the receipt reports.
            let _ = self.commands.send(Command::Present(Box::new(request.clone())));
            if let Ok(receipt) = tokio::time::timeout(PRESENT_INTERVAL, &mut receipt).await {
                return receipt;
            }
        }
    }
}

impl Driver {
    /// Handles a replica's report on its features.
    pub(crate) fn on_features(&mut self, replica: ReplicaId, json: &[u8]) {
        let features: serde_json::Value = serde_json::from_slice(json).unwrap_or_default();
        let Some(slot) = self.links.get_mut(replica.index()) else { return };
        slot.progress.executed = features["executed"].as_u64();
        // B3: this has an effect only once per connection.
        let is_newly_private =
            features["private"] == true && !std::mem::replace(&mut slot.features.is_private, true);
        if is_newly_private {
            // The replica has ignored what was sent without a proof, so start over with it.
            self.pool.on_link(replica, false);
            self.pool.on_link(replica, true);
        }
    }

    /// R16: shows a request to every replica of a private application, so that all of them send its
    /// outcome to a client that lacks the session's key.
    pub(crate) fn present(&self, request: &Request) {
        if request.encoded_bytes() > MAX_REQUEST_BYTES {
            return;
        }
        let lacking = self
            .links
            .iter()
            .filter(|slot| slot.features.is_private && !slot.proven.contains(&request.body.session));
        for queue in lacking.filter_map(|slot| slot.queue.as_ref()) {
            queue.push(encode(&ToReplica::Submit(BoundedVec::truncated(vec![request.clone()]))).into());
        }
    }

    /// Queues the proofs of those keys that `message` needs and that this client has. Returns false
    /// if the connection's queue is full.
    pub(crate) fn introduce_for(&mut self, to: ReplicaId, message: &ToReplica) -> bool {
        let Some(slot) = self.links.get_mut(to.index()) else { return false };
        let presenter =
            |query: &[u8]| Vec::from_iter(CallerQuery::parse(query).map(|query| query.presenter()));
        let keys = match message {
            ToReplica::Query { query, .. } => presenter(query),
            ToReplica::WatchQuery { query, .. } => presenter(query),
            ToReplica::Watch(sessions) if slot.features.is_private => sessions.to_vec(),
            // Waiting to hear whether the application is private would cost a round trip.
            ToReplica::Session(session) if self.signers.len() <= EARLY_PROOFS_MAX => vec![*session],
            ToReplica::Session(session)
            | ToReplica::Ask { session, .. }
            | ToReplica::Receipt { session, .. }
                if slot.features.is_private =>
            {
                vec![*session]
            }
            // R16: a replica's own client gets every receipt and nonce from the other members.
            ToReplica::ReceiptAt { .. } | ToReplica::Inspect { .. } => {
                let members = self.pool.keyring().committee().members.iter();
                members
                    .map(|member| member.consensus_key)
                    .filter(|key| self.signers.contains_key(key))
                    .collect()
            }
            _ => return true,
        };
        let keyring = self.pool.keyring();
        let Some(queue) = &slot.queue else { return false };
        let Some(member) = keyring.committee().member(to) else { return false };
        for key in keys {
            let Some(signer) = self.signers.get(&key).filter(|_| !slot.proven.contains(&key)) else {
                continue;
            };
            let signature = signer.sign(&introduction_bytes(keyring.client_domain(), &member.link_key));
            // The placeholder for a key that signs elsewhere returns a blank signature.
            if signature == Signature::default() {
                continue;
            }
            if !queue.push(encode(&ToReplica::Introduce { key, signature }).into()) {
                return false;
            }
            slot.proven.insert(key);
        }
        true
    }
}
