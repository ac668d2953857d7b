//! Handles one connection's introductions and watches, and finds the caller of each query.

use super::connection::ConnectionContext;
use super::queries::SIGNING_COST;
use super::requests::LOOKUP_COST;
use super::{ConnectionId, DispatcherJob};
use crate::execution::{ExecutionJob, WatchRequest};
use crate::process::Clock;
use outvote_crypto::{Check, check_delegation};
use outvote_ledger::{Input, Reading};
use outvote_types::caller::{CallerQuery, Purpose, introduction_bytes};
use outvote_types::client::{FEATURES_ID, FEATURES_REPORT};
use outvote_types::{Blob, PublicKey, Signature, ToClient, ToReplica};

/// The codes and messages of the rejections of caller queries. They must never change, because
/// clients accept a response only if several replicas send the same bytes.
const NOT_PROVEN: [&str; 2] = [
    "caller-not-proven",
    "the query names a caller, but its proof is invalid or belongs to another connection; sign the \
     query again, and use at most 128 keys per client",
];
const EXPIRED: [&str; 2] = [
    "caller-proof-expired",
    "the caller's proof has expired, or lasts more than ten minutes; sign the query again with the \
     replicas' time",
];

/// One connection's introductions and watches. They end when this is dropped.
pub(super) struct Callers<'a> {
    id: ConnectionId,
    context: &'a ConnectionContext,
    /// Whether the client has been told that the application is private.
    is_told: bool,
}

impl<'a> Callers<'a> {
    pub(super) const fn of(id: ConnectionId, context: &'a ConnectionContext) -> Self {
        Self { id, context, is_told: false }
    }

    /// Returns true for the messages that `handle` takes.
    pub(super) fn handles(message: &ToReplica) -> bool {
        match message {
            ToReplica::Introduce { .. } | ToReplica::WatchQuery { .. } | ToReplica::UnwatchQuery { .. } => {
                true
            }
            ToReplica::Inspect { what, .. } => **what == *FEATURES_REPORT,
            _ => false,
        }
    }

    /// Returns the message's cost against the rate limit, or `None` if its signature is invalid.
    pub(super) fn handle(&self, message: ToReplica) -> Option<usize> {
        let connection = self.id;
        let context = self.context;
        match message {
            ToReplica::Introduce { key, signature } => self.introduce(key, signature).then_some(LOOKUP_COST),
            ToReplica::WatchQuery { id, min_sequence, known, query } => {
                let (reading, query, cost) = reading_of(connection, context, query.into_inner());
                let (reading, account) = match reading {
                    Reading::Anonymous => (Reading::Watched(None), None),
                    Reading::Caller(caller) => {
                        (Reading::Watched(Some(caller)), context.state.known_account(&caller))
                    }
                    other => (other, None),
                };
                let dispatcher = context.ports.dispatcher.clone();
                let hint = Box::new(move || {
                    let message = Box::new(ToClient::Changed { id, known });
                    // Here and below, sending fails only if the node is stopping.
                    let _ = dispatcher.send(DispatcherJob::Send { id: connection, message });
                });
                let watches = &context.state.watches;
                let request = WatchRequest { query, reading, account, known, min_sequence, hint };
                if !watches.add((connection, id), request) {
                    self.send(ToClient::WatchRefused { id });
                } else if watches.needs_wake() {
                    let _ = context.ports.execution.send(ExecutionJob::Step(Input::Tick));
                }
                Some(SIGNING_COST + cost)
            }
            ToReplica::UnwatchQuery { id } => {
                context.state.watches.remove((connection, id));
                Some(1)
            }
            _ => {
                self.send_features();
                Some(LOOKUP_COST)
            }
        }
    }

    /// R16: tells a client that uses sessions, once, that it has to prove their keys.
    pub(super) fn announce_privacy(&mut self, message: &ToReplica) {
        let uses_sessions = matches!(message, ToReplica::Session(_) | ToReplica::Watch(_));
        if uses_sessions && !self.is_told && self.context.state.proven_keys.is_private {
            self.is_told = true;
            self.send_features();
        }
    }

    fn introduce(&self, key: PublicKey, signature: Signature) -> bool {
        let ConnectionContext { state, scheme, clients, .. } = self.context;
        let Some(own) = state.attester.get() else { return false };
        let check = Check { key, bytes: introduction_bytes(clients, &own.link_key), signature };
        let is_valid = scheme.is_usable_key(&key) && scheme.verify_one(&check);
        if is_valid {
            state.proven_keys.add(self.id, key);
        }
        is_valid
    }

    fn send_features(&self) {
        let state = &self.context.state;
        // R17: a client moves its watches away from a replica that falls behind.
        let private = state.proven_keys.is_private;
        let executed = state.status.executed().borrow().0;
        let features = serde_json::json!({"private": private, "executed": executed});
        let json = Blob::new(features.to_string().into_bytes()).unwrap_or_default();
        self.send(ToClient::Report { id: FEATURES_ID, json });
    }

    fn send(&self, message: ToClient) {
        let _ = self
            .context
            .ports
            .dispatcher
            .send(DispatcherJob::Send { id: self.id, message: Box::new(message) });
    }
}

impl Drop for Callers<'_> {
    fn drop(&mut self) {
        self.context.state.proven_keys.close(self.id);
        self.context.state.watches.close(self.id);
    }
}

/// R15: verifies a query's caller. Returns how to answer it, the bytes for the application, and the
/// cost of the verification against the rate limit.
pub(super) fn reading_of(
    id: ConnectionId,
    context: &ConnectionContext,
    bytes: Vec<u8>,
) -> (Reading, Vec<u8>, usize) {
    if !CallerQuery::is_marked(&bytes) {
        return (Reading::Anonymous, bytes, 0);
    }
    let is_presenter = |query: &CallerQuery| context.state.proven_keys.has(id, &query.presenter());
    let Some(query) = CallerQuery::parse(&bytes).filter(is_presenter) else {
        return (Reading::Refused(&NOT_PROVEN), Vec::new(), 0);
    };
    let reading = match (query.delegation, query.purpose) {
        (Some(delegation), _) if !delegation.is_current(Clock::wall()) => Reading::Refused(&EXPIRED),
        (Some(_), _) if !check_delegation(&*context.scheme, &context.clients, &query) => {
            Reading::Refused(&NOT_PROVEN)
        }
        (_, Purpose::Query) => Reading::Caller(query.caller),
        (_, Purpose::NextNonce) => Reading::NextNonce(query.caller),
        (_, Purpose::Blob) => Reading::Refused(&NOT_PROVEN),
    };
    (reading, query.query.into_inner(), query.delegation.map_or(0, |_| SIGNING_COST))
}
