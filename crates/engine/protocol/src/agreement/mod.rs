//! The BFT agreement algorithm. Only bugs here or in `durable` can break safety.
//!
//! Every decision needs votes from a *quorum*, such as three of four replicas when one may lie. Any
//! two quorums share an honest replica, which never signs two contradictory votes. `docs/bft.md`
//! introduces the algorithm, and `docs/protocol.md` has the safety argument.
//!
//! A block is committed in four steps. Read the modules in this order:
//!
//! 1. `propose`: the leader signs a block of requests. `header` receives it.
//! 2. `prepare`: replicas vote PREPARE, so that at most one block per slot is certified.
//! 3. `certificate`: replicas lock that block and vote COMMIT, so that it survives a leader change.
//! 4. `commit`: a quorum of COMMIT votes makes the block final, and it is executed.
//!
//! If the leader fails, `view_change` moves to the next leader, and `new_view` checks that this
//! leader keeps every committed block. `evidence` catches liars, and `epoch_end` ends the epoch at
//! a membership change, whose block `final_state` checks. `endorsement` decides when a block's
//! requests need not be verified.

mod chain;
mod current_view;
mod slot;

mod block_time;
mod certificate;
mod commit;
mod endorsement;
mod epoch_end;
mod final_state;
mod header;
mod prepare;
mod propose;
mod shared_commits;

mod evidence;
mod new_view;
mod view_change;

mod member_set;
mod sequential_map;

pub(crate) use chain::{Chain, HeldBlock, Missing, bytes_of};
pub(crate) use current_view::{AllowedChildren, CurrentView, Mode, Tip};
pub(crate) use epoch_end::EpochEnd;
pub(crate) use evidence::EvidenceStore;
pub(crate) use sequential_map::SequentialMap;
pub(crate) use slot::{Slot, Slots};
