//! Receipts. A receipt proves to anyone who knows the committee that an operation was committed,
//! and what its result was.
//!
//! `docs/reference/receipt.md` specifies the format byte by byte. A receipt has no redundant or
//! unchecked data: every digest and signature in it is hashed or verified, derivable fields are
//! omitted, and unknown fields are rejected.
//!
//! Before parsing, `outvote receipt verify` undoes changes that mail programs commonly make: a
//! byte order mark, conversion to UTF-16, and line breaks inside strings.

mod build;
mod conclusion;
mod format;
mod hex;
mod lineage;
mod verify;

pub use conclusion::ReceiptOutcome;
pub use format::{
    AnswerPart, BatchPart, BlockProof, HeaderPart, KindPart, LineagePart, OperationPart, Receipt, ResultPart,
    SignaturePart, Step,
};
pub use hex::{Hex, HexBytes};
pub use verify::{ProvenOperation, ReceiptError};

/// The `format` value of a receipt signed by a cluster's first committee.
pub const FORMAT: &str = "outvote-receipt/1";
/// The `format` value of a receipt signed by a later committee, after a membership change.
pub const LATER_FORMAT: &str = "outvote-receipt/2";
/// The `format` value of a receipt for an operation of a nested request (M15), from any committee.
pub const NESTED_FORMAT: &str = "outvote-receipt/3";
/// Maximum length of a receipt's JSON. It allows for the longest result at two hexadecimal digits
/// per byte, plus all other fields.
pub const MAX_RECEIPT_CHARACTERS: usize = 16 * 1024 * 1024;
