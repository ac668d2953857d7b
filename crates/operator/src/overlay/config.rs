//! The `[overlay]` section of `config.toml`, and the options that change it.

use super::{parse_relay, require};
use crate::common::failure::Failure;
use clap::Args;
use outvote::NodeDir;
use outvote_node::{OverlayConfig, Settings};
use std::path::{Path, PathBuf};

const NO_RELAYS: &str = "none";
pub(super) const RELAYS_MAX: usize = 8;

fn check(config: &OverlayConfig) -> Result<(), String> {
    if config.relays.len() > RELAYS_MAX {
        return Err(format!("there are more than {RELAYS_MAX} relays; remove some"));
    }
    config.relays.iter().try_for_each(|relay| parse_relay(relay).map(drop))
}

/// Returns true for the settings that `--relays none` alone leaves. They need no NAT traversal.
pub(super) fn only_refuses_relays(config: &OverlayConfig) -> bool {
    let mut refusing = OverlayConfig::default();
    refusing.ignore_member_relays = true;
    *config == refusing
}

/// Reads and validates the section in a configuration file, if it has one.
pub(crate) fn read_config(path: &Path) -> Result<Option<OverlayConfig>, Failure> {
    let settings = Settings::load(path)?;
    check_section(&settings, path)?;
    Ok(settings.overlay)
}

/// Validates the relays in the settings that were read from `path`.
pub(crate) fn check_section(settings: &Settings, path: &Path) -> Result<(), Failure> {
    let invalid = |reason| Failure::usage(format!("{}: overlay.relays: {reason}", path.display()));
    settings.overlay.iter().try_for_each(check).map_err(invalid)
}

/// Fails if the settings turn on NAT traversal, but this program was built without it.
pub(crate) fn check_available(settings: &Settings) -> Result<(), Failure> {
    let is_on = |config: &OverlayConfig| *config != OverlayConfig::default() && !only_refuses_relays(config);
    if settings.overlay.as_ref().is_some_and(is_on) { require() } else { Ok(()) }
}

/// Reads a replica's settings.
pub fn load_config(home: &NodeDir) -> Result<OverlayConfig, Failure> {
    Ok(read_config(&home.config())?.unwrap_or_default())
}

/// Saves a replica's settings, and keeps the rest of its configuration file.
pub fn save_config(home: &NodeDir, config: &OverlayConfig) -> Result<(), Failure> {
    check(config).map_err(Failure::usage)?;
    Ok(config.save(&home.config())?)
}

// The options that choose relays. This is not a doc comment, because clap would use one as the
// description of the command.
#[derive(Clone, Debug, Default, Args)]
pub struct RelayOptions {
    /// The relays for machines that cannot connect directly: URLs separated by commas, or `public`
    /// for those of n0.computer. Members with --https are used as relays too. `none` refuses those
    /// too, and later runs then use only the relays that they name. Relays see addresses and
    /// traffic volume, but no content. The choice is saved.
    #[arg(long, value_name = "public|none|URL", value_delimiter = ',', value_parser = relay_or_none)]
    relays: Vec<String>,
    /// A PEM file with the root certificate of relays that have no publicly trusted one.
    #[arg(long, value_name = "FILE")]
    relay_ca: Option<PathBuf>,
}

fn relay_or_none(text: &str) -> Result<String, String> {
    if text == NO_RELAYS { Ok(text.into()) } else { parse_relay(text) }
}

impl RelayOptions {
    /// Returns true if `--relays` was given.
    pub fn is_given(&self) -> bool {
        !self.relays.is_empty()
    }

    /// Changes the settings for which an option was given.
    pub fn apply(&self, config: &mut OverlayConfig) -> Result<(), Failure> {
        if self.relays.len() > 1 && self.relays.iter().any(|relay| relay == NO_RELAYS) {
            return Err(Failure::usage(
                "--relays none cannot be combined with a relay. Give one or the other",
            ));
        }
        if self.is_given() {
            config.relays = self.relays.iter().filter(|relay| *relay != NO_RELAYS).cloned().collect();
            // Naming a relay later does not undo this, because it is no consent to further ones.
            config.ignore_member_relays |= config.relays.is_empty();
        }
        if let Some(path) = &self.relay_ca {
            require()?;
            super::implementation::check_roots(path)?;
            config.relay_ca = Some(std::path::absolute(path).map_err(Failure::usage)?);
        }
        check(config).map_err(Failure::usage)
    }

    /// Saves the given options in a replica's configuration. Does nothing if they change nothing.
    pub fn save(&self, home: &NodeDir) -> Result<(), Failure> {
        if !self.is_given() && self.relay_ca.is_none() {
            return Ok(());
        }
        let saved = Settings::load_with(&home.config(), [])?.overlay.unwrap_or_default();
        let mut config = saved.clone();
        self.apply(&mut config)?;
        if config == saved { Ok(()) } else { save_config(home, &config) }
    }
}
