//! What can break safety: the chain, votes, certificates and the change of view.
//!
//! Read in this order: `propose`, `header`, `prepare`, `certificate`, `commit`. A view that fails
//! is left by `view_change`, and `new_view` opens the next one. `border` ends the epoch.

mod chain;
mod current_view;
mod slot;

mod block_time;
mod border;
mod certificate;
mod commit;
mod header;
mod prepare;
mod propose;
mod shared_commits;

mod evidence;
mod new_view;
mod view_change;

mod member_set;
mod sequential_map;

pub(crate) use border::Ending;
pub(crate) use chain::{Chain, HeldBlock, Missing, bytes_of};
pub(crate) use current_view::{Above, CurrentView, Mode, Tip};
pub(crate) use evidence::Charges;
pub(crate) use sequential_map::SequentialMap;
pub(crate) use slot::{Slot, Slots};
