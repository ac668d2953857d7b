//! Decode untrusted bytes without trusting their length prefixes.
//!
//! An [`Application`](crate::Application) that uses the protocol's format, `borsh`, decodes
//! operations and queries from strangers. Borsh's own decoder reserves up to 1 MiB as soon as it
//! has read a length, so four bytes could cost a replica a megabyte. There are two remedies, and
//! neither changes the encoding:
//!
//! - Give a field a maximum length with [`Blob`](crate::protocol::Blob) or
//!   [`BoundedVec`](crate::protocol::BoundedVec). The constants here are the protocol's own bounds.
//! - Decode it with [`text`], [`maybe_text`] or [`bytes`], which allocate only as data arrives. A
//!   value that is too long then reaches your rules, which can explain the limit to the user.
//!
//! ```
//! use borsh::BorshDeserialize;
//! use outvote_sdk::protocol::{decode, encode};
//!
//! #[derive(BorshDeserialize)]
//! struct Rename {
//!     #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
//!     title: String,
//! }
//!
//! assert_eq!(decode::<Rename>(&encode("Minutes"))?.title, "Minutes");
//! // This input claims four gigabytes of text, and contains none.
//! assert!(decode::<Rename>(&u32::MAX.to_le_bytes()).is_err());
//! # Ok::<(), outvote_sdk::protocol::DecodeError>(())
//! ```

pub use outvote_types::bounded::{bytes, maybe_text, text};
pub use outvote_types::limits::{MAX_OPERATION_BYTES, MAX_QUERY_BYTES, MAX_REPLICAS};
