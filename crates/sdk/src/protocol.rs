//! The protocol's identifiers and messages. Most programs need only [`Sequence`] and [`WallTime`].
//!
//! [`encode`] and [`decode`] use the protocol's own format, `borsh` (version 1). An application
//! that works with bytes may use them too.

pub use outvote_types::client::StreamedOperation;
pub use outvote_types::{
    Author, Blob, BoundedVec, DecodeError, Digest, Domain, Evidence, Header, MigrationCertificate, Nonce,
    Operation, Request, RequestBody, ResultKind, Sequence, SequenceOffset, View, WallTime, decode, encode,
};
