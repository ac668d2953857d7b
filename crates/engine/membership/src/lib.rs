//! The parts of a membership change that happen outside the consensus protocol, as a state machine
//! without I/O, clocks or threads. This crate is internal to Outvote.
//!
//! A change goes through five steps:
//!
//! 1. Operators sign approvals (H2), which spread by gossip over the client port (H19).
//! 2. Each new machine copies the blocks and the state from the members (H18).
//! 3. It signs its consent once its copy is verified and durable, and a quorum has reached it (H3).
//! 4. Each member passes the change to consensus while all machines are ready (H6).
//! 5. Every node follows the proof that the epoch has ended (H20).
//!
//! [`Membership`] is the state machine, and [`MembershipState`] is the part of it that operators'
//! commands also use. Both `outvote-node` and the simulator drive it.
//!
//! The node keeps the state machine behind one mutex, and verifies copied blocks outside that lock.
//! The waiting list, the rate limits for serving copies, and the delay in discarding blocks stay in
//! the node, because they consist mostly of files, sockets and locks.

mod addresses;
mod contacts;
mod copy;
mod exchange;
mod gossip;
mod interface;
mod machine;
mod obstacles;
mod open;
mod readiness;
mod rejection;
mod rejoining;
mod removals;
mod report;
mod serving;
mod signing;
mod state;
mod withdrawals;

pub use addresses::{AddressBook, NodeAddress, SavedAddress};
pub use copy::{LedgerQuery, NOT_A_MEMBER, durable_state};
pub use exchange::{Exchange, ExchangeStep, GOSSIP_TIMEOUT_US};
pub use interface::{Channel, Completion, ConfirmationQuery, Input, Notice, Output, Request};
pub use machine::{Duties, LocalNode, Membership, Role, Runtime, Transition};
pub use readiness::learner_code;
pub use rejection::ChangeRejection;
pub use rejoining::{RejoiningRecord, replacement_time};
pub use report::{ChangeReport, ForkReport, LearnerReport};
pub use signing::{Learner, MembershipChangeRequest, Proposal};
pub use state::{Forged, Fork, LedgerStatus, MembershipState};
