//! Signs the protocol's drafts to turn them into complete messages.

use outvote_crypto::Scheme;
use outvote_protocol::Draft;
use outvote_types::logic::{Declaration, Made};
use outvote_types::{
    Batch, BoundedVec, Digest, Domain, Hashed, Header, Kind, Message, NewView, Nonce, Phase, Prepare,
    Propose, ReplicaId, Request, RequestBody, Sequence, Signable, Signed, ViewChange, Vote,
};
use std::sync::Arc;

/// This replica's signing key and signing domain.
pub(crate) struct Signer {
    scheme: Arc<dyn Scheme>,
    domain: Domain,
    me: ReplicaId,
    /// The number of signatures created so far.
    signature_count: u64,
    /// A COMMIT that was signed in advance while it waits for the disk.
    ahead: Option<Signed<Vote>>,
}

impl Signer {
    pub(crate) const fn new(scheme: Arc<dyn Scheme>, domain: Domain, me: ReplicaId) -> Self {
        Self { scheme, domain, me, signature_count: 0, ahead: None }
    }

    pub(crate) const fn signature_count(&self) -> u64 {
        self.signature_count
    }

    /// Signs a message body that names this replica as its signer.
    pub(crate) fn sign<B: Signable>(&mut self, body: B) -> Signed<B> {
        let digest = body.digest();
        self.sign_as(body, &digest)
    }

    /// Like `sign`, but takes the body's precomputed digest.
    fn sign_as<B: Signable>(&mut self, body: B, digest: &Digest) -> Signed<B> {
        assert_eq!(body.signer(), self.me, "a replica was about to sign as another replica");
        self.signature_count = self.signature_count.saturating_add(1);
        // M2: a signature covers the domain, the message kind and the digest of the canonical body.
        let signature = self.scheme.sign(&self.domain.signing_bytes(body.kind(), digest));
        Signed::new(body, signature)
    }

    /// E15: signs a tick as a client would, with this replica's key as the session key.
    pub(crate) fn sign_tick(&mut self, clients: &Domain, first: Nonce, committed: Sequence) -> Request {
        self.sign_request(clients, crate::ticker::tick(self.scheme.public_key(), first, committed))
    }

    /// E24: signs a declaration in the same way.
    pub(crate) fn sign_declaration(
        &mut self,
        clients: &Domain,
        declaration: Declaration,
        made: Made,
    ) -> Request {
        self.sign_request(clients, declaration.request(self.scheme.public_key(), made))
    }

    fn sign_request(&mut self, clients: &Domain, body: RequestBody) -> Request {
        let body = Hashed::new(body);
        self.signature_count = self.signature_count.saturating_add(1);
        let signature = self.scheme.sign(&clients.signing_bytes(Kind::Request, &body.digest()));
        Request { body, signature }
    }

    /// Signs a COMMIT in advance and caches it for `complete`, unless it is already cached.
    pub(crate) fn sign_ahead(&mut self, vote: Vote) {
        if self.ahead.as_ref().is_none_or(|ahead| ahead.body != vote) {
            self.ahead = Some(self.sign(vote));
        }
    }

    /// Signs a draft and returns the complete message.
    pub(crate) fn complete(&mut self, draft: Draft) -> Message {
        match draft {
            Draft::Propose { header, batches } => Message::Propose(Box::new(self.propose(*header, batches))),
            // N4: a PREPARE includes the leader-signed header.
            Draft::Prepare { vote, header } => {
                Message::Prepare(Box::new(Prepare { vote: self.sign(vote), header: *header }))
            }
            Draft::Commit(vote) => {
                let ahead = self.ahead.take().filter(|ahead| ahead.body == vote);
                Message::Commit(ahead.unwrap_or_else(|| self.sign(vote)))
            }
            Draft::Suspect(suspect) => Message::Suspect(self.sign(suspect)),
            Draft::ViewChange { head, certificate, timeout } => {
                let head = self.sign(head);
                let certificate = certificate.map(|certificate| *certificate);
                Message::ViewChange(Box::new(ViewChange { head, certificate, timeout: *timeout }))
            }
            Draft::NewView { body, certificate } => {
                let certificate = certificate.map(|certificate| *certificate);
                Message::NewView(Box::new(NewView { signed: self.sign(body), certificate }))
            }
            Draft::Heartbeat(heartbeat) => Message::Heartbeat(self.sign(heartbeat)),
            Draft::Status(status) => Message::Status(self.sign(status)),
            Draft::Checkpoint(vote) => Message::Checkpoint(self.sign(vote).into()),
            Draft::Fetch(fetch) => Message::Fetch(self.sign(fetch)),
            Draft::Ready(message) => *message,
        }
    }

    /// Builds a proposal from the signed header, the leader's PREPARE and the batches. Including
    /// the PREPARE saves the leader from sending a separate vote.
    fn propose(&mut self, header: Header, batches: Vec<Hashed<Batch>>) -> Propose {
        let vote = Vote {
            phase: Phase::Prepare,
            view: header.view,
            sequence: header.sequence,
            id: header.id(),
            replica: self.me,
        };
        Propose {
            header: self.sign_as(header, &vote.id),
            prepare: self.sign(vote),
            // A valid header's batches always fit. If they did not, peers would fetch them by
            // digest.
            batches: BoundedVec::new(batches).unwrap_or_default(),
        }
    }
}
