//! Build, check and explain whole requests, for a client that batches or stores them itself.
//!
//! A request holds at most [`MAX_OPERATIONS_PER_REQUEST`] operations in [`MAX_REQUEST_BYTES`]. A
//! request that arrives outside a block, for example from another user, has not been checked by the
//! replicas, so call [`has_valid_signatures`] before you trust its session or authors.
//!
//! ```
//! use outvote_sdk::keys::sign_request;
//! use outvote_sdk::protocol::{Blob, BoundedVec, Domain, Nonce, Operation, RequestBody};
//! use outvote_sdk::unstable::requests::has_valid_signatures;
//! use outvote_sdk::{Digest, KeyPair};
//!
//! # let cluster_id = Digest::ZERO;
//! let clients = Domain::clients(&cluster_id);
//! let ada = KeyPair::from_seed([1; 32]);
//! let payload = Blob::new(b"add 1".to_vec()).unwrap();
//! let operations = BoundedVec::truncated(vec![Operation { author: None, query: false, payload }]);
//! let body = RequestBody { session: ada.public_key(), nonce: Nonce(1), salt: None, operations };
//! assert!(has_valid_signatures(&sign_request(&ada, &clients, body), &clients));
//! ```
//!
//! [`sign_request`](crate::keys::sign_request) produces the flat form, which every cluster accepts.
//! The nested form signs a Merkle root of the operations, and needs a newer committee.

use super::statements::is_signed;
use outvote_types::{Domain, Request};

#[doc(inline)]
pub use outvote_client::BUSY_REASON;
pub use outvote_crypto::sign_nested_request;
pub use outvote_types::limits::{MAX_OPERATIONS_PER_REQUEST, MAX_REQUEST_BYTES};
pub use outvote_types::nested::is_nested;

/// Returns true if the request's session and all its authors signed it for this cluster.
#[must_use]
pub fn has_valid_signatures(request: &Request, clients: &Domain) -> bool {
    request.signatures(clients).all(|(key, bytes, signature)| is_signed(key, bytes, signature))
}
