//! E29: the request that ends a session, so that none of its other requests can execute later.

use crate::{Answer, Blob, BoundedVec, Nonce, Operation, PublicKey, RequestBody};
use alloc::vec;

/// The request's nonce. No command can have it, so an application's bytes never end a session.
pub const NONCE: Nonce = Nonce(u64::MAX);
/// The code of the request's result.
pub const CODE: &str = "session-ended";
/// The request's payload. A stored request that merely has the nonce must keep its result.
const MARK: &[u8] = b"outvote/end-of-session/1";

/// Returns the request that ends `session`.
#[must_use]
pub fn request(session: PublicKey) -> RequestBody {
    let payload = Blob::new(MARK.to_vec()).unwrap_or_default();
    let operations = BoundedVec::truncated(vec![Operation { author: None, query: false, payload }]);
    RequestBody { session, nonce: NONCE, salt: None, operations }
}

/// Returns true if `body` ends its session.
#[must_use]
pub fn is_end(body: &RequestBody) -> bool {
    *body == request(body.session)
}

/// Returns the request's result. It is a rejection, so that nobody takes the request for one of the
/// application's commands. The text is hashed into the results, and must never change.
#[must_use]
pub fn result() -> Answer {
    Answer::refused(CODE, "this session has ended")
}
