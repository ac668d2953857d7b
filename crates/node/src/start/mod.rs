//! A replica's lifecycle: its configuration, keys and directories, startup, epoch transitions and
//! shutdown.

mod config;
mod config_keys;
mod copied;
mod copying;
mod disk;
mod environment;
mod epochs;
mod evidence_files;
mod former_key;
mod founding;
mod home;
mod home_application;
mod liar_limit;
mod logs;
pub mod new_folder;
mod node;
mod only_copy;
mod operator;
mod public_url;
mod roster;
mod running;
mod source;
mod start_over;
mod stint;
mod stopped;
pub mod text_file;
mod upkeep;

pub use config::{BatchConfig, Limits, LogConfig, LogFormat, Network, NodeConfig, Timeouts};
pub use founding::{FoundingError, found_homes};
pub use home::{Home, HomeKeys, load_committee};
pub use liar_limit::{LiarRefusal, demo_folder, liar_refusal, liar_turn};
pub use node::{Listeners, Node};
pub use operator::Operator;
pub use outvote_fsync::atomic_file;
pub use public_url::public_url;
pub use running::RunningNode;
pub use start_over::{START_OVER_FILE, StartOver};
pub(crate) use stint::{Ports, queues};
pub use stopped::StoppedReplica;
