//! Re-exports the types that a program needs to change its cluster's membership.

pub use outvote_client::LatestCommittee;
pub use outvote_crypto::Lineage;
pub use outvote_node::{
    ChangeRefusal, ChangeReport, ForkReport, Newcomer, NewcomerReport, Operator, Proposal, Wish,
    newcomer_code,
};
pub use outvote_types::news::OpenChange;
pub use outvote_types::{Change, ChangeError, Committee, Epoch, Member, Mode};
