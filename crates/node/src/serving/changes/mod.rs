//! Changes of the members, as far as they happen outside of the protocol: what is proposed and
//! signed, the proofs of borders, where everybody is, and what newcomers copy. All of it travels
//! over the clients' port (H19).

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

/// Something came that no correct sender sends: a signature that does not hold, as a rule. Nothing
/// behind it is looked at.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Forged;
