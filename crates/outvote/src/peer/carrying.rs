//! A voter's part in a conversation without a quorum: it carries the members' unconfirmed commands,
//! and lists them to members.

use super::calls::{Call, ListQuery, Listing, QUIET_TIMEOUT, signed_command};
use super::supervisor::State;
use crate::unconfirmed::{Admission, Carrier, Policy, Refusal};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use outvote_client::{Client, ExternalSigner, Outcome};
use outvote_crypto::Verifier;
use outvote_directory::ReplicaFile;
use outvote_node::NodeHandle;
use outvote_node::extension::{ClientCall, receive, receive_client_calls};
use outvote_sdk::member_list::MemberList;
use outvote_types::{PublicKey, Request, encode};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// B1: the calls that are open at once. A member's listing stays open while nothing changes.
const CALLS_MAX: usize = 1024;
/// B1: the conflicting requests that are remembered. With a full listing, they fit into a response.
const CONFLICTS_MAX: usize = 3;
/// A listing ends once its text has this many bytes.
const LISTING_BYTES: usize = 256 << 10;
/// How long a voter's command waits until the list of members has her, and how often it looks.
const ENROLMENT_TIMEOUT: Duration = Duration::from_secs(20);
const ENROLMENT_INTERVAL: Duration = Duration::from_millis(50);

/// Carries commands until the replica stops, unless the state machine does not share them.
pub(super) async fn run(node: &NodeHandle, state: watch::Receiver<State>, is_shared: bool) {
    // The outbox's row in the list of a replica's files also covers this folder.
    let directory = node.home().join(ReplicaFile::Outbox).with_extension("carried");
    let policy =
        Members { node: node.clone(), state, verifier: Verifier::default(), conflicts: Mutex::default() };
    let opening = tokio::task::spawn_blocking(move || {
        if !is_shared {
            // An earlier program may have carried commands, which their authors still have.
            let _ = outvote_util::os::remove_dir_all(&directory);
        }
        is_shared.then(|| Carrier::open(&policy.node.clone(), directory, policy))
    });
    if let Ok(Some(carrier)) = opening.await {
        tokio::select! {
            () = carrier.run(receive(node)) => {}
            () = respond_to_calls(&carrier) => {}
        }
    }
}

async fn respond_to_calls(carrier: &Carrier<Members>) {
    let mut calls = receive_client_calls(carrier.handle());
    let mut open = FuturesUnordered::new();
    loop {
        tokio::select! {
            Some(()) = open.next() => {}
            call = calls.recv() => match call {
                Some(call) if open.len() < CALLS_MAX => open.push(respond(carrier, call)),
                // Dropping a call closes its connection.
                Some(_) => {}
                None => return,
            },
        }
    }
}

async fn respond(carrier: &Carrier<Members>, call: ClientCall) {
    let response = match Call::parse(&call.message) {
        Some(Call::Store(request)) => Some(carrier.admit(*request).await.is_ok().into()),
        Some(Call::List(query)) => {
            list(carrier, &query).await.and_then(|list| serde_json::to_value(list).ok())
        }
        None => None,
    };
    if let Some(response) = response {
        call.respond(&response);
    }
}

/// Returns `None` unless the caller is a member.
async fn list(carrier: &Carrier<Members>, query: &ListQuery) -> Option<Listing> {
    let policy = carrier.policy();
    let committee = &policy.node.committee().committee;
    let link_key = committee.member(policy.node.place()?)?.link_key;
    if !query.is_signed(&policy.verifier, &committee.cluster_id(), &link_key)
        || !policy.admits(query.caller).await?
    {
        return None;
    }
    let mut versions = carrier.versions();
    let _ =
        timeout(QUIET_TIMEOUT, versions.wait_for(|version| Some(*version) != query.version)).await.map(drop);
    let mut listing = Listing { version: Some(*versions.borrow()), next: query.from, ..Listing::default() };
    let store = carrier.store().await;
    let records = store.since(query.from);
    let is_stored = |other: &&Request| store.get(other.body.session, other.body.nonce).is_some();
    let conflicts: Vec<_> =
        policy.conflicts().iter().filter(is_stored).map(|other| hex::encode(encode(other))).collect();
    drop(store);
    let mut bytes = 0;
    for record in records {
        if bytes >= LISTING_BYTES {
            listing.version = None;
            break;
        }
        let text = hex::encode(encode(&record.request));
        bytes += text.len();
        listing.requests.push(text);
        listing.next = record.order.saturating_add(1);
    }
    if listing.version.is_some() {
        listing.requests.extend(conflicts);
    }
    for session in &query.sessions {
        let next = policy.node.next_nonce(*session).await;
        listing.nonces.push(next.map_or(0, |next| next.0));
    }
    // The caller may have been removed during the wait.
    policy.admits(query.caller).await?.then_some(listing)
}

/// Takes the commands of the group's members.
struct Members {
    node: NodeHandle,
    state: watch::Receiver<State>,
    verifier: Verifier,
    /// The latest requests whose nonces belong to stored ones.
    conflicts: Mutex<VecDeque<Request>>,
}

impl Members {
    /// Returns `None` while the replica's state cannot be read.
    async fn is_listed(&self, key: PublicKey) -> Option<bool> {
        self.node.read_state(move |state| MemberList::of(state).admits(Some(&key))).await
    }

    fn is_voter(&self, key: &PublicKey) -> bool {
        self.state.borrow().voters.contains(key)
    }

    /// The voters of a new group can talk before a quorum has ever listed them.
    async fn admits(&self, key: PublicKey) -> Option<bool> {
        if self.is_voter(&key) { Some(true) } else { self.is_listed(key).await }
    }

    fn conflicts(&self) -> MutexGuard<'_, VecDeque<Request>> {
        self.conflicts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Policy for Members {
    type Subject = ();
    type Error = ();
    type Submitter = Option<Client>;

    fn subject(_: &Request) {}

    async fn check(&self, request: &Request) -> Result<Admission, Refusal<()>> {
        let cluster = self.node.committee().committee.cluster_id();
        signed_command(request, &self.verifier, &cluster).ok_or(Refusal::Invalid(()))?;
        let account = request.body.session;
        let is_member = self.admits(account).await.ok_or(Refusal::Unavailable)?;
        is_member.then_some(Admission { account, is_shown: true }).ok_or(Refusal::Stranger)
    }

    fn on_conflict(&self, request: Request) {
        let mut conflicts = self.conflicts();
        conflicts.retain(|earlier| earlier.body.session != request.body.session);
        if conflicts.len() == CONFLICTS_MAX {
            conflicts.pop_front();
        }
        conflicts.push_back(request);
    }

    fn submitter(&self) -> Option<Client> {
        self.node.client_builder().connect_lazy().ok()
    }

    async fn submit(&self, client: &Option<Client>, request: Request) -> bool {
        let author = request.body.session;
        let since = Instant::now();
        while self.is_voter(&author)
            && self.is_listed(author).await != Some(true)
            && since.elapsed() < ENROLMENT_TIMEOUT
        {
            sleep(ENROLMENT_INTERVAL).await;
        }
        let Some(client) = client else { return false };
        let Ok(session) = client.open(Arc::new(ExternalSigner(author)), Some(request.body.nonce)).await
        else {
            return false;
        };
        let finished = session.start_signed(request).finished().await;
        session.close();
        finished.is_ok_and(|finished| finished.outcome != Outcome::Pending)
    }
}
