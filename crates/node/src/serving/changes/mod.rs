//! The parts of a membership change that happen outside the consensus protocol: proposals and their
//! signatures, proofs of epoch changes, members' addresses, and copying data to new machines. All
//! of this traffic uses the client port (H19).

mod addresses;
mod board;
mod contacts;
mod desk;
mod line;
mod obstacles;
mod open;
mod readiness;
mod signing;
mod telling;
mod withdrawn;

pub(crate) use addresses::{AddressBook, NotedPlace, Place};
pub(crate) use board::{Board, Known, Standing};
pub(crate) use desk::Desk;
pub(crate) use line::Line;
pub(crate) use obstacles::CopyProgress;
pub use readiness::newcomer_code;
pub use signing::{ChangeRefusal, Newcomer, Proposal, Wish};
pub(crate) use telling::{Teller, keep_telling};

/// A message contained data that no honest sender produces, usually an invalid signature. The rest
/// of the message is ignored.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Forged;
