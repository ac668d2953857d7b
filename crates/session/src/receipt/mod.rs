//! Receipts: proof to anyone who knows the committee that an operation stands in the agreed order,
//! and what came of it.
//!
//! `docs/reference/receipt.md` specifies the format byte by byte. Nothing in a receipt is
//! decoration: each digest and each signature in it is either hashed or checked, fields that could
//! be derived are left out, and unknown fields are refused.

mod build;
mod conclusion;
mod format;
mod hex;
mod lineage;
mod verify;

pub use conclusion::Conclusion;
pub use format::{
    AnswerPart, BatchPart, BlockProof, HeaderPart, KindPart, LineagePart, OperationPart, Receipt, ResultPart,
    SignaturePart, Step,
};
pub use hex::{Hex, HexBytes};
pub use verify::{ProvenOperation, ReceiptError};

/// The first field of a receipt of a cluster's first committee.
pub const FORMAT: &str = "outvote-receipt/1";
/// The first field of a receipt that a later committee has answered for.
pub const LATER_FORMAT: &str = "outvote-receipt/2";
/// Characters of a receipt's JSON at most: two bytes per hexadecimal digit of the longest answer,
/// and room for the rest.
pub const MAX_RECEIPT_CHARACTERS: usize = 16 * 1024 * 1024;

// The name that released programs know.
#[doc(hidden)]
pub use ProvenOperation as Verdict;
