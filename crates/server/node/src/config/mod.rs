//! The settings in `config/config.toml` and in the environment, with one file for each section.

mod backup;
#[cfg(feature = "http")]
mod config_section;
mod disk;
mod environment;
mod https;
#[cfg(feature = "http")]
mod https_host;
mod keys;
mod limits;
mod log_filter;
mod overlay;
#[cfg(feature = "http")]
mod public_url;
mod recovery;
mod sections;
mod settings;

pub use backup::{BACKUP_KEYS, BackupConfig, Options};
pub use disk::DiskConfig;
pub use https::{HttpsConfig, HttpsHost};
pub use keys::{optional_sections, register_section};
pub use limits::{ForgetAfter, LimitSettings};
pub use overlay::OverlayConfig;
#[cfg(feature = "http")]
pub use public_url::public_url;
pub use recovery::RecoveryConfig;
pub use sections::{BatchConfig, LogConfig, LogFormat, Network, Timeouts};
pub use settings::Settings;
