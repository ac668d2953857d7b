//! The files through which the replicas of a demo cluster coordinate their lies and their reset.

mod liar_limit;
mod reset;

pub use liar_limit::{LiarRefusal, demo_directory, liar_refusal, lock_liar_changes};
pub use reset::{DEMO_RESET_FILE, DemoReset};
