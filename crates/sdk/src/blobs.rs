//! Store values of up to 128 MiB, such as photos and videos, outside the consensus log.
//!
//! Such a value is called a blob. Replicas agree only on its digest, and copy its bytes in the
//! background. Storing a blob takes three steps:
//!
//! 1. **Reserve.** The client sends a command with the digest of the blob's [`Manifest`]. Your
//!    `apply` creates a [`BlobId`] and records it, so that
//!    [`StateMachine::blobs`](crate::StateMachine::blobs) lists it.
//! 2. **Upload.** [`TypedClient::upload_blob`](crate::TypedClient::upload_blob) sends the bytes,
//!    and returns a [`BlobCertificate`].
//! 3. **Post.** The client sends a command with the certificate. Your `apply` checks it with
//!    [`is_stored`], and from then on lists the blob as [posted](KeptBlob::posted).
//!
//! [`StateMachine::may_access`](crate::StateMachine::may_access) decides who may upload and
//! download. To delete a blob, stop listing it. In the repository, `examples/blobs.rs` is a
//! complete program, and `docs/blobs.md` is the guide.

use crate::table::ReadState;

pub use outvote_application::{BlobAccess, KeptBlob};
pub use outvote_blobs::{Manifest, ManifestBuilder, ManifestError};
pub use outvote_client::{BlobDownload, BlobError, BlobOptions, BlobUpload};
pub use outvote_crypto::BlobCertificate;
pub use outvote_types::{BLOB_CHUNK_BYTES, BlobId, MAX_BLOB_BYTES};

/// Returns true if `certificate` proves that a quorum of the current committee has stored the blob
/// `id`. Call this in `apply` before you accept a reference to the blob.
///
/// A sandbox has no replicas that could store a blob, so test this command with a cluster.
#[must_use]
pub fn is_stored(state: &impl ReadState, id: BlobId, certificate: &BlobCertificate) -> bool {
    state.as_reader().members().is_some_and(|members| certificate.verify(id, &members.committee))
}
