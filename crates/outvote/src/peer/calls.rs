//! The calls with which a peer gives a voter its unconfirmed commands, and gets those of the
//! others. They need no quorum, and each response is one voter's unverified word.

use outvote_client::{Client, RouteConnection, SessionKey};
use outvote_crypto::{Check, Verifier};
use outvote_types::nested::is_nested;
use outvote_types::{BoundedVec, Digest, Domain, PublicKey, ReplicaId, Request, Signature, decode, encode};
use serde::{Deserialize, Serialize};
use std::time::Duration;
use tokio::time::timeout;

/// The start of the signed bytes, where Outvote's other signatures have a domain and a kind.
const LABEL: &[u8; 33] = b"outvote: list the unconfirmed v1.";
const STORE: u8 = 0;
const LIST: u8 = 1;
/// The most keys whose next nonces one call asks for.
pub(super) const SESSIONS_MAX: usize = 256;
/// How long a voter holds back a listing in which nothing has changed.
pub(super) const QUIET_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a voter may take to connect or to respond.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) enum Call {
    Store(Box<Request>),
    List(ListQuery),
}

pub(super) struct ListQuery {
    pub(super) caller: PublicKey,
    signature: Signature,
    /// If the voter's store still has this version, the response waits for a change.
    pub(super) version: Option<u64>,
    /// The position of the first request to list.
    pub(super) from: u64,
    pub(super) sessions: Vec<PublicKey>,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Listing {
    /// `None` if more requests follow.
    pub(super) version: Option<u64>,
    /// The position after the last listed request.
    pub(super) next: u64,
    /// The requests in hexadecimal, in the order of their arrival, and then other versions of them.
    pub(super) requests: Vec<String>,
    /// The next nonce of each session in the query, or 0 if the voter cannot tell at the moment.
    pub(super) nonces: Vec<u64>,
}

impl Call {
    pub(super) fn parse(bytes: &[u8]) -> Option<Self> {
        match bytes.split_first()? {
            (&STORE, request) => decode(request).ok().map(Self::Store),
            (&LIST, query) => {
                let (caller, signature, version, from, sessions): (_, _, _, _, BoundedVec<_, SESSIONS_MAX>) =
                    decode(query).ok()?;
                Some(Self::List(ListQuery { caller, signature, version, from, sessions: sessions.to_vec() }))
            }
            _ => None,
        }
    }
}

impl ListQuery {
    /// Returns true if the caller has signed this query for the replica with this link key. The
    /// signature needs no expiry, because only that replica ever sees it.
    pub(super) fn is_signed(&self, verifier: &Verifier, cluster: &Digest, link_key: &PublicKey) -> bool {
        let bytes = signed_bytes(cluster, link_key);
        verifier.verify_one(&Check { key: self.caller, bytes, signature: self.signature })
    }
}

fn signed_bytes(cluster: &Digest, link_key: &PublicKey) -> [u8; 65] {
    let mut bytes = [0; 65];
    bytes[..LABEL.len()].copy_from_slice(LABEL);
    bytes[LABEL.len()..].copy_from_slice(&Digest::of_parts(&[&cluster.0, &link_key.0]).0);
    bytes
}

/// Returns the command in a request, if the session's own key has signed just that one command.
pub(super) fn signed_command<'a>(
    request: &'a Request,
    verifier: &Verifier,
    cluster: &Digest,
) -> Option<&'a [u8]> {
    let [operation] = &request.body.operations[..] else { return None };
    let is_plain = operation.author.is_none() && !operation.query && !is_nested(request);
    let is_valid = |(key, bytes, signature)| verifier.verify_one(&Check { key, bytes, signature });
    (is_plain && request.signatures(&Domain::clients(cluster)).all(is_valid))
        .then_some(&operation.payload[..])
}

/// A connection to one voter. Drop it once a call has failed.
pub(super) struct Line {
    connection: RouteConnection,
    caller: PublicKey,
    signature: Signature,
}

impl Line {
    pub(super) async fn open(client: &Client, voter: ReplicaId, key: &SessionKey) -> Option<Self> {
        let committee = &client.committee().committee;
        let signature = key.sign(&signed_bytes(&committee.cluster_id(), &committee.member(voter)?.link_key));
        let connection = timeout(CALL_TIMEOUT, RouteConnection::open(client, voter)).await.ok()??;
        // After a change of the voters, another replica may have that number, and must not get a
        // signature that it could show to this one.
        (client.committee().committee == *committee).then(|| Self {
            connection,
            caller: key.public_key(),
            signature,
        })
    }

    /// Returns true if the voter says that it has the request on disk.
    pub(super) async fn store(&mut self, request: &Request) -> Option<bool> {
        let call = encode(&(STORE, request));
        serde_json::from_slice(&timeout(CALL_TIMEOUT, self.connection.call(&call)).await.ok()??).ok()
    }

    pub(super) async fn list(
        &mut self,
        version: Option<u64>,
        from: u64,
        sessions: &[PublicKey],
    ) -> Option<Listing> {
        let call = encode(&(LIST, self.caller, self.signature, version, from, sessions));
        let patience = if version.is_some() { QUIET_TIMEOUT + CALL_TIMEOUT } else { CALL_TIMEOUT };
        serde_json::from_slice(&timeout(patience, self.connection.call(&call)).await.ok()??).ok()
    }
}
