//! Proofs that anyone who has the committee file can verify offline.
//!
//! A [`Receipt`] proves that a command was executed. A [`SignedResponse`] proves a query's
//! response, and [`ProvenResponse`] is its typed form.

pub use crate::typed_client::ProvenResponse;
pub use outvote_client::{
    ProvenOperation, Receipt, ReceiptError, ReceiptOutcome, SignedResponse, SignedResponseError,
    SignedStatement,
};
pub use outvote_types::{Challenge, StatusStatement};
