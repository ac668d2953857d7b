//! What a replica starts from, the start itself, and the end: configuration, keys and folders.

pub mod atomic_file;
mod config;
mod config_keys;
mod disk;
mod environment;
mod founding;
mod home;
mod home_application;
mod liar_limit;
pub mod new_folder;
mod node;
mod only_copy;
mod running;
mod start_over;
mod stopped;
pub mod text_file;

pub use config::{BatchConfig, Limits, LogConfig, LogFormat, Network, NodeConfig, Timeouts};
pub use founding::{FoundingError, found_homes};
pub use home::{Home, HomeKeys, load_committee};
pub use liar_limit::{LiarRefusal, demo_folder, liar_refusal, liar_turn};
pub use node::{Listeners, Node};
pub use running::RunningNode;
pub(crate) use running::{Ports, queues};
pub use start_over::{START_OVER_FILE, StartOver};
pub use stopped::StoppedReplica;
