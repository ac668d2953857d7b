//! `outvote config`: checks, shows and explains a replica's local configuration.

use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::HomeDir;
use crate::common::output::Output;
use crate::overlay::read_config;
use clap::{Args, Subcommand};
use outvote::{NodeConfig, NodeDir};
use outvote_crypto::shell::shell_word;
use outvote_node::backup::{BACKUP_KEYS, BackupConfig};
use outvote_node::{
    BLOB_KEYS, BlobConfig, HTTPS_KEYS, HttpsConfig, OVERLAY_KEYS, OverlayConfig, PUSH_KEYS, PushConfig,
    RECOVERY_KEYS, RecoveryConfig,
};
use outvote_session::PARAMETERS;
use serde::Serialize;
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::path::PathBuf;

/// The subcommands of `outvote config`.
#[derive(Debug, Subcommand)]
pub enum Config {
    /// Checks the configuration file, and reports any invalid line and how to fix it.
    #[command(after_help = "Example: outvote config check --home ./ada")]
    Check(Check),
    /// Shows the value of every setting, after combining environment variables, the file and the
    /// defaults.
    #[command(after_help = "Example: outvote config show --home ./ada --output json")]
    Show(Show),
    /// Explains what each setting means, and the reason for its default.
    #[command(after_help = "Example: outvote config explain batch.count_max")]
    Explain(Explain),
}

/// The arguments of `config check`.
#[derive(Debug, Args)]
pub struct Check {
    #[command(flatten)]
    home_dir: HomeDir,
}

/// The arguments of `config show`.
#[derive(Debug, Args)]
pub struct Show {
    #[command(flatten)]
    home_dir: HomeDir,
}

/// The arguments of `config explain`.
#[derive(Debug, Args)]
pub struct Explain {
    /// The setting to explain, such as `batch.count_max`. Defaults to all settings.
    key: Option<String>,
}

impl Config {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        match self {
            Self::Check(check) => {
                let paths = config_files(&check.home_dir)?;
                for path in &paths {
                    NodeConfig::load(path)?;
                    read_config(path)?;
                }
                let files: Vec<_> = paths.iter().map(|path| path.to_string_lossy()).collect();
                output.print(&json!({"valid": true, "files": files}), |_| {
                    paths
                        .iter()
                        .map(|path| format!("{} is valid", path.display()))
                        .collect::<Vec<_>>()
                        .join("\n")
                })
            }
            Self::Show(show) => show.run(output),
            Self::Explain(explain) => explain.run(output),
        }
    }
}

/// Returns the configuration file of a replica directory, or those of all replicas in a cluster
/// directory.
fn config_files(home_dir: &HomeDir) -> Result<Vec<PathBuf>, Failure> {
    let own = NodeDir::new(home_dir.path()).config();
    if files::exists(&own)? {
        return Ok(vec![own]);
    }
    let homes = crate::cluster_dir::ClusterDir::new(home_dir.path()).homes();
    if homes.is_empty() {
        let home = home_dir.path().display();
        return Err(Failure::usage(format!(
            "{home} has no config/config.toml. Pass a replica directory with --home"
        )));
    }
    Ok(homes.into_iter().map(|home| NodeDir::new(home).config()).collect())
}

impl Show {
    fn run(self, output: Output) -> Result<(), Failure> {
        let paths = config_files(&self.home_dir)?;
        let [path] = paths.as_slice() else {
            return Err(Failure::usage(format!(
                "{} contains several replicas. Choose one of their directories, such as --home {}",
                self.home_dir.path().display(),
                shell_word(self.home_dir.path().join("replica-0"))
            )));
        };
        let settings = Settings {
            node: NodeConfig::load(path)?,
            backup: BackupConfig::load(path)?,
            blobs: outvote_node::load_blob_config(path)?,
            https: HttpsConfig::load(path)?,
            overlay: OverlayConfig::load(path)?,
            push: PushConfig::load(path)?,
            recovery: RecoveryConfig::load(path)?,
        };
        output.print(&settings, |settings| toml::to_string(settings).unwrap_or_default())
    }
}

/// The sections that `config show` prints.
#[derive(Serialize)]
struct Settings {
    #[serde(flatten)]
    node: NodeConfig,
    #[serde(skip_serializing_if = "Option::is_none")]
    backup: Option<BackupConfig>,
    blobs: BlobConfig,
    #[serde(skip_serializing_if = "Option::is_none")]
    https: Option<HttpsConfig>,
    #[serde(skip_serializing_if = "Option::is_none")]
    overlay: Option<OverlayConfig>,
    #[serde(skip_serializing_if = "Option::is_none")]
    push: Option<PushConfig>,
    recovery: RecoveryConfig,
}

impl Explain {
    fn run(self, output: Output) -> Result<(), Failure> {
        let address = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let text = NodeConfig::commented(address(4100), address(4000));
        let settings: Vec<Value> = explained(&text)
            .into_iter()
            .chain(optional("backup", BACKUP_KEYS))
            .chain(optional("blobs", BLOB_KEYS))
            .chain(optional("https", HTTPS_KEYS))
            .chain(optional("overlay", OVERLAY_KEYS))
            .chain(optional("push", PUSH_KEYS))
            .chain(optional("recovery", RECOVERY_KEYS))
            .chain(agreed())
            .collect();
        let wanted: Vec<&Value> = settings
            .iter()
            .filter(|setting| {
                let full = setting["key"].as_str().unwrap_or_default();
                let is_wanted =
                    |key: &str| full == key || full.rsplit_once('.').is_some_and(|(_, last)| last == key);
                self.key.as_deref().is_none_or(is_wanted)
            })
            .collect();
        if wanted.is_empty() {
            let names: Vec<&str> = settings.iter().filter_map(|setting| setting["key"].as_str()).collect();
            return Err(Failure::usage(format!(
                "there is no setting `{}`. The settings are {}",
                self.key.unwrap_or_default(),
                names.join(", ")
            )));
        }
        output.print(&json!({"settings": wanted}), |_| {
            let lines = wanted.iter().map(|setting| {
                let field = |name: &str| setting[name].as_str().unwrap_or_default().to_string();
                format!("{} = {}\n  {}", field("key"), field("default"), field("about"))
            });
            lines.collect::<Vec<_>>().join("\n")
        })
    }
}

/// Describes the settings of a section that is absent until an option such as `--https` saves it.
fn optional(section: &str, keys: &[(&str, &str)]) -> impl Iterator<Item = Value> {
    keys.iter().map(move |(key, about)| json!({"key": format!("{section}.{key}"), "default": "(not set)", "about": about}))
}

/// Describes the cluster-wide parameters, which are set in the committee file instead of the
/// configuration.
fn agreed() -> impl Iterator<Item = Value> {
    PARAMETERS.iter().map(|(key, default, about)| {
        let about = format!(
            "{about} This setting is the same for all replicas. It is stored in committee.toml, and is \
             chosen when that file is created."
        );
        json!({"key": format!("committee.{key}"), "default": default.to_string(), "about": about})
    })
}

/// Parses the commented default configuration. The comment above each setting is its explanation.
fn explained(text: &str) -> Vec<Value> {
    let (mut section, mut about, mut found) = (String::new(), String::new(), Vec::new());
    for line in text.lines() {
        if let Some(name) = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            section = name.to_string();
        } else if let Some(comment) = line.strip_prefix("# ") {
            about = comment.to_string();
        } else if let Some((key, default)) = line.split_once(" = ") {
            found.push(json!({"key": format!("{section}.{key}"), "default": default, "about": about}));
        }
    }
    found
}
