//! Facts that a replica signs about itself, so that another replica can relay them to a browser
//! without being able to change them.

use crate::execution::ExecutionJob;
use crate::process::Clock;
use crate::serving::{NodeHandle, ServingState};
use outvote_crypto::Scheme;
use outvote_types::news::MembershipGossip;
use outvote_types::{Digest, Domain, Epoch, Kind, PublicKey};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use tokio::sync::oneshot;

/// Precedes the text in the signed digest, which separates attestations from all other signatures.
const TAG: &[u8] = b"outvote/attestation";
const PROFILE_REPORT: &str = "profile";

/// The subject of an [`Attestation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Subject {
    /// The replica's name, and the addresses of the replica and of its web server.
    Profile,
    /// The nonce that the replica expects next from this session.
    NextNonce(PublicKey),
}

impl Subject {
    /// The name of the report that asks another replica for this attestation. A name has at most
    /// 64 bytes, so a session's key is used without a prefix.
    #[must_use]
    pub fn report_name(&self) -> String {
        match self {
            Self::Profile => PROFILE_REPORT.into(),
            Self::NextNonce(session) => session.to_hex(),
        }
    }

    pub(crate) fn in_report_name(name: &[u8]) -> Option<Self> {
        match std::str::from_utf8(name).ok()? {
            PROFILE_REPORT => Some(Self::Profile),
            name => PublicKey::from_hex(name).map(Self::NextNonce),
        }
    }
}

/// A JSON text signed with a replica's consensus key. The signature is in the clients' domain, so
/// it stays valid after a membership change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Attestation {
    /// The signer's consensus key, in hexadecimal.
    pub key: String,
    /// A JSON object whose `kind` is `profile` or `next-nonce`.
    pub text: String,
    /// The signature of kind 15 over the SHA-256 of `outvote/attestation` and the text, in
    /// hexadecimal.
    pub signature: String,
}

/// The key that signs attestations, and the settings that the profile reports.
pub(crate) struct Attester {
    pub(crate) scheme: Arc<dyn Scheme>,
    pub(crate) link_key: PublicKey,
    /// The socket of the web server.
    pub(crate) http: Option<SocketAddr>,
    /// The host names in `network.http_hosts`.
    pub(crate) hosts: Vec<String>,
}

impl std::fmt::Debug for Attester {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Attester").field("http", &self.http).finish_non_exhaustive()
    }
}

impl Attester {
    /// Only configured addresses are signed, never the `Host` of a request: another machine could
    /// otherwise obtain a signature for its own address.
    fn profile(&self, state: &ServingState) -> Value {
        let key = self.scheme.public_key();
        let place = state.changes.known().addresses.place(&key).cloned().unwrap_or_default();
        let mut pages: Vec<String> = self.http.iter().map(ToString::to_string).collect();
        if let Some(http) = self.http {
            let ip = http.ip();
            let port = http.port();
            if ip.is_loopback() || ip.is_unspecified() {
                pages.extend(["127.0.0.1", "localhost", "[::1]"].map(|host| format!("{host}:{port}")));
            }
            if ip.is_unspecified() {
                // The profile is signed, so the host keeps the committee file's exact spelling.
                pages.extend(place.address.rsplit_once(':').map(|(host, _)| format!("{host}:{port}")));
            }
        }
        json!({
            "kind": "profile",
            "time_us": Clock::wall().0,
            "link_key": self.link_key.to_hex(),
            "name": place.name,
            "address": place.address,
            "http": place.http,
            "pages": pages,
            "hosts": self.hosts,
        })
    }

    fn sign(&self, state: &ServingState, facts: &Value) -> Attestation {
        let text = facts.to_string();
        let domain = Domain::clients(&state.identity().committee.committee.cluster_id());
        let bytes = domain.signing_bytes(Kind::Approval, &Digest::of_parts(&[TAG, text.as_bytes()]));
        let signature = hex::encode(self.scheme.sign(&bytes).0);
        Attestation { key: self.scheme.public_key().to_hex(), text, signature }
    }
}

/// Returns `None` if the node is stopping or has too many queries waiting.
pub(crate) async fn sign_attestation(
    state: &ServingState,
    execution: &Sender<ExecutionJob>,
    subject: Subject,
) -> Option<Attestation> {
    let attester = state.attester.get()?;
    let facts = match subject {
        Subject::Profile => attester.profile(state),
        Subject::NextNonce(session) => {
            // B1: the budget is held until the query is answered, even if the caller hangs up.
            let budget = state.query_budget.take_session()?;
            let (sender, receiver) = oneshot::channel();
            let job = ExecutionJob::session(session, move |sequence, session_state| {
                let _ = sender.send((sequence, session_state.next));
                drop(budget);
            });
            execution.send(job).ok()?;
            let (sequence, next) = receiver.await.ok()?;
            json!({"kind": "next-nonce", "session": session.to_hex(), "sequence": sequence.0, "next_nonce": next.0})
        }
    };
    Some(attester.sign(state, &facts))
}

/// Signs what this node knows about the subject. Newcomers and former members sign, too. Returns
/// `None` if the node is stopping or overloaded. A nonce shows when its session sends requests, so
/// the routes of a private application must not pass it on to strangers.
pub async fn attest(handle: &NodeHandle, subject: Subject) -> Option<Attestation> {
    sign_attestation(&handle.state, &handle.execution, subject).await
}

/// Returns the open membership changes and the announced addresses, with their signatures.
#[must_use]
pub fn signed_changes(handle: &NodeHandle) -> MembershipGossip {
    handle.state.changes.known().gossip(Epoch(u64::MAX))
}
