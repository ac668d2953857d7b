//! R18: the feed, which gives the embedding program this replica's blocks and state once the other
//! members have confirmed them. The crate `outvote` adds the types.

mod block_feed;
mod blocks;
mod confirmation_report;
mod peers;
mod verdict;

pub use block_feed::{BlockFeed, FeedFailure};
pub use blocks::FeedBlock;
pub(crate) use confirmation_report::{ConfirmationReport, Topic};
