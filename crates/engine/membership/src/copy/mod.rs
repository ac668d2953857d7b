//! Copies blocks and state through the members' client ports, and executes the blocks outside the
//! consensus protocol (H18). A new machine uses this to catch up before it consents to join (H3). A
//! member uses it if it lacks the previous epoch's final block.
//!
//! Blocks are copied from as far back as any member has them. The archive, from which receipts are
//! built, therefore survives even if all original members are replaced.

mod copier;
mod digests;
mod final_state;
mod ledger;
mod repairs;
mod verifier;
mod visit;

pub(crate) use copier::Copier;
pub(crate) use ledger::LedgerAnswer;
pub use ledger::{LedgerQuery, durable_state};
pub(crate) use verifier::{CopyAnswer, CopyVerifier};
pub use visit::NOT_A_MEMBER;
