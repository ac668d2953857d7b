//! A replica's lifecycle: its configuration, keys and directories, startup, epoch transitions and
//! shutdown.

mod config;
mod config_keys;
pub mod config_section;
mod copy_source;
mod copy_verifier;
mod copying;
mod demo_reset;
mod disk;
mod environment;
mod epoch_runtime;
mod epochs;
mod evidence_files;
mod former_key;
mod home;
mod home_application;
mod https_config;
mod liar_limit;
mod logs;
mod maintenance;
mod membership_files;
pub mod new_folder;
mod node;
mod operator;
mod public_url;
mod running;
mod seeding;
mod single_replica;
mod stopped;
pub mod text_file;
mod web_announcement;

pub use config::{BatchConfig, Limits, LogConfig, LogFormat, Network, NodeConfig, Timeouts};
pub use config_keys::HTTPS_KEYS;
pub use demo_reset::{DEMO_RESET_FILE, DemoReset};
pub(crate) use epoch_runtime::{Ports, queues};
pub use home::{Home, HomeKeys, load_committee};
pub use https_config::{HttpsConfig, HttpsHost};
pub use liar_limit::{LiarRefusal, demo_directory, liar_refusal, lock_liar_changes};
pub use node::{Listeners, Node};
pub use operator::Operator;
pub use outvote_fsync::atomic_file;
pub use public_url::public_url;
pub use running::RunningNode;
pub use seeding::{SeedError, seed_directories};
pub use stopped::StoppedReplica;
