//! The decisions that a carrier leaves to its application.

use super::Store;
use outvote_types::{PublicKey, Request};
use std::io;

/// The reason why a request was not stored.
#[derive(Debug)]
pub enum Refusal<E> {
    /// It is nested, or does not have exactly one operation.
    Malformed,
    /// The policy has found it invalid, for example because of its signature.
    Invalid(E),
    /// The policy does not know its session's key.
    Stranger,
    /// Its nonce is used, belongs to another stored request, or would leave a gap.
    WrongNonce,
    /// The limit for this subject is reached.
    TooMany(&'static str),
    /// The replica is not a member, or its state cannot be read at the moment.
    Unavailable,
    /// Its file could not be written.
    Disk(io::Error),
}

/// A policy's permission to store a request.
#[derive(Clone, Copy, Debug)]
pub struct Admission {
    /// The account whose share of the store the request uses.
    pub account: PublicKey,
    /// Whether other users may see the request. The carrier only stores this.
    pub is_shown: bool,
}

/// An application's part of a [`Carrier`](super::Carrier).
pub trait Policy: Send + Sync + 'static {
    /// A summary of a request, which the store keeps in memory beside it.
    type Subject: Send + 'static;
    /// The reason for [`Refusal::Invalid`].
    type Error: Send + 'static;
    /// The connections on which requests are submitted. They exist only while there is a quorum.
    type Submitter: Send + Sync;

    /// Summarises a request that is stored.
    fn subject(request: &Request) -> Self::Subject;

    /// Verifies a request's signatures, and decides whether its sender may use the store. Anybody
    /// can send a request.
    fn check(
        &self,
        request: &Request,
    ) -> impl Future<Output = Result<Admission, Refusal<Self::Error>>> + Send;

    /// Called once an admitted request is on disk.
    fn on_stored(&self, _request: &Request, _admission: Admission, _store: &Store<Self::Subject>) {}

    /// Called with an admitted request whose nonce belongs to another stored one.
    fn on_conflict(&self, _request: Request) {}

    /// Creates the connections for [`submit`](Self::submit).
    fn submitter(&self) -> Self::Submitter;

    /// Submits a request, and returns true if it has got an outcome within a few seconds.
    fn submit(&self, submitter: &Self::Submitter, request: Request) -> impl Future<Output = bool> + Send;
}
