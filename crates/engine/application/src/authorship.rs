//! An author's signature on an operation, for applications that want to store it.

use outvote_types::{Nonce, Signature};

/// The author's signature on the operation being applied, with the nonce and index that it covers
/// (M10).
///
/// The replicas have already verified the signature. Anyone can verify it again using the
/// `Context`, the operation's bytes and
/// [`Operation::author_signing_bytes`](outvote_types::Operation::author_signing_bytes).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Authorship {
    /// The request's nonce.
    pub nonce: Nonce,
    /// The operation's index within the request.
    pub index: u32,
    /// The author's signature.
    pub signature: Signature,
}
