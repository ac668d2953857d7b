//! An application's own section of the replica's configuration.
//!
//! A registered [`Section`] is treated like the replica's own. Its keys stand in
//! `config/config.toml`, a variable such as `OUTVOTE_PRICES__REFRESH_MS` overrides them, an error
//! names the line and suggests a fix, and the commands `config check`, `config show` and
//! `config explain` know them.
//!
//! Call [`register_section`] at the start of `main`. The registration applies to the whole process,
//! because most commands load the settings without creating the application.
//!
//! ```
//! use outvote::replica::Settings;
//! use outvote::unstable::settings::{Section, register_section, section};
//!
//! #[derive(Default, serde::Serialize, serde::Deserialize)]
//! #[serde(default, deny_unknown_fields)]
//! struct Prices {
//!     refresh_ms: u64,
//! }
//!
//! impl Section for Prices {
//!     const NAME: &'static str = "prices";
//!     const KEYS: &'static [(&'static str, &'static str)] =
//!         &[("refresh_ms", "The time between two downloads of the price list.")];
//!
//!     fn check(&self) -> Result<(), String> {
//!         if self.refresh_ms > 60_000 {
//!             return Err("prices.refresh_ms must be at most 60000".into());
//!         }
//!         Ok(())
//!     }
//! }
//!
//! register_section::<Prices>();
//! let error = Settings::parse("[prices]\nrefresh = 500", "config.toml".as_ref()).unwrap_err();
//! assert!(error.to_string().contains("did you mean `refresh_ms`?"));
//!
//! fn refresh_ms(replica: &outvote::NodeHandle) -> u64 {
//!     section::<Prices>(replica).refresh_ms
//! }
//! ```

pub use outvote_node::extension::{Section, register_section, section};
