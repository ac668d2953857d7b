//! An author's own signature, for applications that keep it.

use outvote_types::{Nonce, Operation, Signature};

/// An author's own signature under the operation that is being applied, and the place in the
/// session that it covers (M10). Replicas have checked it. With the context, the operation's bytes
/// and [`Operation::author_signing_bytes`], anybody can check it again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Authorship {
    /// The request's nonce.
    pub nonce: Nonce,
    /// The operation's index in that request.
    pub index: u32,
    /// The author's signature.
    pub signature: Signature,
}

impl Authorship {
    pub(crate) fn of(operation: &Operation, nonce: Nonce, index: u32) -> Option<Self> {
        operation.author.as_ref().map(|author| Self { nonce, index, signature: author.signature })
    }
}
