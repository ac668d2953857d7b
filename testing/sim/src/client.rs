//! Scripted clients that submit requests, retry them and check the signed responses, as every
//! client must (R2, R4).

use outvote_crypto::{Check, Scheme, sign_nested_request, sign_request};
use outvote_types::client::{Bundle, OperationOutcome, ProvenResult};
use outvote_types::{
    Blob, BoundedVec, Committee, Digest, Domain, Nonce, Operation, PublicKey, Quorum, ReplicaId, Reply,
    Request, RequestBody, ResultKind, Sequence, Signable, Signed,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// After this long without a result, the request is sent to all replicas.
const TIMEOUT_US: u64 = 1_500_000;
/// The maximum interval between retries.
const RETRY_INTERVAL_MAX_US: u64 = 4_000_000;

/// One replica's report of a result: sequence number, block ID, result root and result leaf.
type ReportedOutcome = (Sequence, Digest, Digest, (Digest, u8, Digest));

struct Pending {
    request: Request,
    digest: Digest,
    tries: u32,
    again_at: u64,
    words: BTreeMap<ReplicaId, ReportedOutcome>,
}

/// A result on which `f + 1` replicas agreed.
#[derive(Clone, Copy, Debug)]
pub struct Accepted {
    /// The client's session key.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The request's digest.
    pub request: Digest,
    /// The sequence number of the block that executed the request.
    pub sequence: Sequence,
    /// That block's ID.
    pub id: Digest,
    /// That block's result root.
    pub result_root: Digest,
    /// Whether the request was applied or refused.
    pub kind: ResultKind,
    /// The digest of the application's answer.
    pub answer: Digest,
}

/// One scripted client.
pub struct Client {
    scheme: Arc<dyn Scheme>,
    committee: Committee,
    replicas: Domain,
    clients: Domain,
    quorum: Quorum,
    next: u64,
    total: u64,
    window: usize,
    think_us: u64,
    next_at: u64,
    pending: BTreeMap<Nonce, Pending>,
    /// The number of requests that have finished.
    pub done: u64,
    /// Whether two of every three requests have a salt (M19).
    pub(crate) is_salting: bool,
}

impl Client {
    /// A client that wants to submit `total` requests.
    #[must_use]
    pub fn new(
        scheme: Arc<dyn Scheme>,
        committee: &Committee,
        quorum: Quorum,
        total: u64,
        window: u64,
        think_us: u64,
    ) -> Self {
        Self {
            scheme,
            replicas: committee.domain(),
            clients: Domain::clients(&committee.cluster_id()),
            committee: committee.clone(),
            quorum,
            next: 1,
            total,
            window: window as usize,
            think_us,
            next_at: 0,
            pending: BTreeMap::new(),
            done: 0,
            is_salting: false,
        }
    }

    /// Switches to a new committee, and discards the old one's replies to pending requests.
    pub(crate) fn follow(&mut self, committee: &Committee, quorum: Quorum) {
        self.committee = committee.clone();
        self.replicas = committee.domain();
        self.quorum = quorum;
        self.pending.values_mut().for_each(|pending| pending.words.clear());
    }

    /// Returns the client's session key.
    #[must_use]
    pub fn key(&self) -> PublicKey {
        self.scheme.public_key()
    }

    /// Returns true if all its requests have finished.
    #[must_use]
    pub fn is_done(&self) -> bool {
        self.next > self.total && self.pending.is_empty()
    }

    /// Returns the number of pending requests.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.pending.len()
    }

    /// Returns the nonces of the pending requests.
    pub fn pending_ids(&self) -> impl Iterator<Item = Nonce> + '_ {
        self.pending.keys().copied()
    }

    /// Raises the number of requests to submit.
    pub fn add_requests(&mut self, more: u64) {
        self.total += more;
    }

    /// Signs any request of this session.
    #[must_use]
    pub fn sign(&self, nonce: u64, payload: &[u8]) -> Request {
        let payload = Blob::new(payload.to_vec()).unwrap_or_default();
        let operation = Operation { author: None, query: false, payload };
        let operations = BoundedVec::truncated(vec![operation]);
        let salt = (self.is_salting && !nonce.is_multiple_of(3)).then(|| u128::from(nonce).to_le_bytes());
        let body = RequestBody { session: self.key(), nonce: Nonce(nonce), salt, operations };
        sign_request(&*self.scheme, &self.clients, body)
    }

    /// Returns one of this session's requests in the nested form (M15).
    #[must_use]
    pub fn nested(&self, request: &Request) -> Request {
        sign_nested_request(&*self.scheme, &self.clients, RequestBody::clone(&request.body))
    }

    /// Returns the requests to send now. The flag is true for retries, which go to all replicas.
    pub fn act(&mut self, now_us: u64) -> Vec<(Request, bool)> {
        let mut out = Vec::new();
        for pending in self.pending.values_mut().filter(|pending| pending.again_at <= now_us) {
            pending.tries += 1;
            pending.again_at = now_us + (TIMEOUT_US << pending.tries.min(3)).min(RETRY_INTERVAL_MAX_US);
            out.push((pending.request.clone(), true));
        }
        if self.next <= self.total && self.pending.len() < self.window && self.next_at <= now_us {
            let request = self.sign(self.next, format!("operation {}", self.next).as_bytes());
            self.track(request.clone(), now_us);
            self.next_at = now_us + self.think_us;
            self.next += 1;
            out.push((request, false));
        }
        out
    }

    /// Adds a request to the pending ones.
    pub fn track(&mut self, request: Request, now_us: u64) {
        let digest = request.digest();
        let again_at = now_us + TIMEOUT_US;
        let pending = Pending { digest, tries: 0, again_at, words: BTreeMap::new(), request };
        self.pending.insert(pending.request.body.nonce, pending);
    }

    /// Returns when the client next needs to act.
    #[must_use]
    pub fn wake_at(&self) -> Option<u64> {
        let again = self.pending.values().map(|pending| pending.again_at).min();
        let fresh = (self.next <= self.total && self.pending.len() < self.window).then_some(self.next_at);
        [again, fresh].into_iter().flatten().min()
    }

    /// Processes a replica's reply, and returns the results that now have enough matching replies.
    pub fn on_reply(&mut self, reply: &Signed<Reply>, bundle: &Bundle) -> Vec<Accepted> {
        let Some(member) = self.committee.member(reply.body.replica) else { return Vec::new() };
        // Skip verification for late replies, which are about half of all replies.
        if !bundle.results.iter().any(|result| self.pending.contains_key(&result.nonce)) {
            return Vec::new();
        }
        let bytes = self.replicas.signing_bytes(reply.body.kind(), &reply.body.digest());
        let check = Check { key: member.consensus_key, bytes, signature: reply.signature };
        let is_covered = bundle.result_root() == Some(reply.body.result_root);
        if !is_covered || !self.scheme.verify_one(&check) {
            return Vec::new();
        }
        bundle.results.iter().filter_map(|result| self.check_single_reply(&reply.body, result)).collect()
    }

    fn check_single_reply(&mut self, reply: &Reply, result: &ProvenResult) -> Option<Accepted> {
        // This client's requests have one operation each.
        let [OperationOutcome { kind, answer }] = &*result.operations else { return None };
        let is_final = matches!(kind, ResultKind::Applied | ResultKind::Refused);
        let pending = self.pending.get_mut(&result.nonce).filter(|_| is_final)?;
        if result.session != self.scheme.public_key() || pending.digest != result.request {
            return None;
        }
        let answer = answer.digest();
        let word = (reply.sequence, reply.id, reply.result_root, (result.request, *kind as u8, answer));
        pending.words.insert(reply.replica, word);
        let same = pending.words.values().filter(|other| **other == word).count();
        if same < self.quorum.weak() {
            return None;
        }
        let pending = self.pending.remove(&result.nonce)?;
        self.done += 1;
        Some(Accepted {
            session: self.key(),
            nonce: result.nonce,
            request: pending.digest,
            sequence: reply.sequence,
            id: reply.id,
            result_root: reply.result_root,
            kind: *kind,
            answer,
        })
    }
}
