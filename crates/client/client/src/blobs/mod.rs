//! Uploads and downloads blobs, which are large values that replicas store outside the log.
//!
//! A transfer has its own connections, so requests never wait behind it. `connection` exchanges
//! messages with one replica, at the speed that `spreading` sets. `replicas` decides which replica
//! to use and when to give up, and `approvals` collects the proof that ends an upload.

mod error;
mod options;
mod transfer;

mod connection;
mod replicas;
mod spreading;

mod approvals;
mod download;
mod upload;

pub use download::BlobDownload;
pub use error::BlobError;
pub use options::BlobOptions;
pub use upload::BlobUpload;
