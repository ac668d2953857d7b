//! The errors of blob transfers.

use outvote_types::blob_transfer::BlobRefusal;
use std::io;

/// The reason why an upload or a download failed.
///
/// The client has already tried every replica, because a single replica's refusal may be a lie.
/// [`is_permanent`](Self::is_permanent) tells you whether to try again later.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BlobError {
    /// A quorum of replicas denied access.
    #[error(
        "the replicas denied access to the blob. Check that this user may transfer it, and that the access \
         query has not expired"
    )]
    Denied,
    /// A quorum of replicas reported that the application does not list the blob.
    #[error(
        "the blob does not exist. It was deleted or never reserved, or its reservation expired. To upload \
         it, reserve it again"
    )]
    NotFound,
    /// The manifest or the source does not match the reservation.
    #[error("the upload does not match its reservation: {reason}. Make a new manifest, and reserve it")]
    #[non_exhaustive]
    Mismatch {
        /// The part that differs.
        reason: String,
    },
    /// The access query cannot be sent.
    #[error("the access query for the blob cannot be sent: {reason}")]
    #[non_exhaustive]
    InvalidQuery {
        /// The problem with the query.
        reason: String,
    },
    /// The source of an upload cannot be read.
    #[error("cannot read the data to upload: {0}")]
    Source(#[source] io::Error),
    /// So many replicas lack disk space that no quorum can store the blob.
    #[error(
        "too many replicas have a full disk to store the blob. Ask their operators to free space, and try again"
    )]
    DiskFull,
    /// No replica completed the transfer in time.
    #[error(
        "no replica could complete the transfer. Check your connection, and try again later. Details: {details}"
    )]
    #[non_exhaustive]
    Unavailable {
        /// The most recent failure of each replica.
        details: String,
    },
}

impl BlobError {
    /// Returns true if repeating the same transfer will fail again. After any other error, repeat
    /// it later: an upload then continues where it stopped.
    #[must_use]
    pub const fn is_permanent(&self) -> bool {
        !matches!(self, Self::DiskFull | Self::Unavailable { .. })
    }
}

/// The reason why one replica did not complete a step of a transfer.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error(transparent)]
    Refused(BlobRefusal),
    #[error("{0}")]
    Other(String),
    /// The fault is the caller's, so no other replica can help.
    #[error(transparent)]
    Local(#[from] BlobError),
}

impl Failure {
    pub(super) fn other(reason: impl ToString) -> Self {
        Self::Other(reason.to_string())
    }
}
