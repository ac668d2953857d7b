//! Decides in which form a stored request is sent, and signs it.

use super::Outbox;
use super::contents::WaitingRequest;
use outvote_crypto::{KeyPair, Sign, sign_author, sign_author_salted, sign_request};
use outvote_types::{Blob, BoundedVec, Digest, Domain, Nonce, Operation, Request, RequestBody};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The form in which a stored request may be sent now.
pub(super) enum Form {
    /// The request never expires.
    Lasting,
    /// The request may be sent until this time.
    Fresh { until: Option<SystemTime> },
    /// Another request takes the expired one's nonce.
    Expired { substitute: WaitingRequest },
}

impl Outbox {
    pub(super) fn form_of(&self, request: &WaitingRequest) -> Form {
        let expiry = self.expiry.filter(|_| !request.is_handed_over);
        let expiry =
            expiry.and_then(|(lifetime, substitute)| Some((lifetime, substitute(&request.operation)?)));
        let Some((lifetime, operation)) = expiry else { return Form::Lasting };
        let now = SystemTime::now();
        // If the clock was set back, the request's age is unknown, so treat the request as expired.
        let since =
            UNIX_EPOCH.checked_add(Duration::from_secs(request.since_s)).filter(|since| *since <= now);
        if since.is_some_and(|since| now.duration_since(since).is_ok_and(|age| age < lifetime)) {
            return Form::Fresh { until: since.and_then(|since| since.checked_add(lifetime)) };
        }
        Form::Expired { substitute: WaitingRequest { operation, author: Vec::new(), ..*request } }
    }

    /// Signs a stored request. Signing is deterministic, so every retry sends the same bytes.
    pub(super) fn sign(&self, cluster: &Digest, request: &WaitingRequest) -> Request {
        let signer = &self.signer;
        let domain = Domain::clients(cluster);
        let session = signer.public_key();
        let nonce = Nonce(request.nonce.unwrap_or_default());
        // The default is never used, because `Outbox::add` refuses operations that are too long.
        let payload = Blob::new(request.operation.clone()).unwrap_or_default();
        let mut operation = Operation { author: None, query: false, payload };
        let author = request.author.as_slice().try_into().ok().map(KeyPair::from_seed);
        let signed = match request.id.signature_salt() {
            None => author.map(|author| sign_author(&author, &domain, &session, nonce, 0, &operation)),
            Some(salt) => {
                let author: &dyn Sign = match &author {
                    Some(author) => author,
                    None => &**signer,
                };
                sign_author_salted(author, &domain, &session, nonce, 0, &operation, &salt)
            }
        };
        operation.author = signed.map(Box::new);
        // R13: an outbox with another file may hold the same operation under the same nonce.
        let salt = request.id.body_salt();
        let body = RequestBody { session, nonce, salt, operations: BoundedVec::truncated(vec![operation]) };
        sign_request(&**signer, &domain, body)
    }
}
