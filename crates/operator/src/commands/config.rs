//! `outvote config`: checks, shows and explains a replica's local configuration.

use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::HomeDir;
use crate::common::output::Output;
use crate::log_filter;
use crate::overlay::{check_available, check_section};
use clap::{Args, Subcommand};
use outvote::NodeDir;
use outvote_node::{Settings, optional_sections};
use outvote_session::PARAMETERS;
use outvote_util::shell::shell_word;
use serde::Serialize;
use serde_json::json;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// The subcommands of `outvote config`.
#[derive(Debug, Subcommand)]
pub enum Config {
    /// Checks the configuration file and the environment variables, and reports any setting that is
    /// invalid or would have no effect.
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
                    check_file(path)?;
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

/// Checks every setting in a file and in the environment. `config check`, `doctor` and the commands
/// that run a replica share this check, so that they agree.
pub(crate) fn check_file(path: &Path) -> Result<(), Failure> {
    Settings::check_variable_names()?;
    check_settings(&Settings::load(path)?, path)
}

/// Refuses the settings that load, but would have no effect or would prevent a start. They were
/// read from `path`.
pub(crate) fn check_settings(settings: &Settings, path: &Path) -> Result<(), Failure> {
    log_filter::check(&settings.log).and_then(|()| settings.network.check_hosts()).map_err(|problem| {
        Failure::usage(format!(
            "{}: {problem}\nCorrect this file, or the variable that overrides it, and run the command again",
            path.display()
        ))
    })?;
    check_section(settings, path)?;
    check_available(settings)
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
        let settings = Settings::load(path)?;
        output.print(&settings, |settings| toml::to_string(settings).unwrap_or_default())
    }
}

/// One setting, as `config explain` describes it.
#[derive(Serialize)]
struct Explanation {
    key: String,
    default: String,
    about: String,
}

impl Explain {
    fn run(self, output: Output) -> Result<(), Failure> {
        let address = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let text = Settings::commented(address(4100), address(4000));
        let settings: Vec<Explanation> = explained(&text)
            .into_iter()
            .chain(optional_sections().into_iter().flat_map(|(section, keys)| optional(section, keys)))
            .chain(agreed())
            .collect();
        let wanted: Vec<&Explanation> = settings
            .iter()
            .filter(|setting| {
                let full = setting.key.as_str();
                let is_wanted =
                    |key: &str| full == key || full.rsplit_once('.').is_some_and(|(_, last)| last == key);
                self.key.as_deref().is_none_or(is_wanted)
            })
            .collect();
        if wanted.is_empty() {
            let names: Vec<&str> = settings.iter().map(|setting| setting.key.as_str()).collect();
            return Err(Failure::usage(format!(
                "there is no setting `{}`. The settings are {}",
                self.key.unwrap_or_default(),
                names.join(", ")
            )));
        }
        output.print(&json!({"settings": wanted}), |_| {
            let lines = wanted
                .iter()
                .map(|Explanation { key, default, about }| format!("{key} = {default}\n  {about}"));
            lines.collect::<Vec<_>>().join("\n")
        })
    }
}

/// Describes the settings of a section that is absent until an option such as `--https` saves it.
fn optional(section: &str, keys: &[(&str, &str)]) -> impl Iterator<Item = Explanation> {
    keys.iter().map(move |(key, about)| Explanation {
        key: format!("{section}.{key}"),
        default: "(not set)".into(),
        about: about.to_string(),
    })
}

/// Describes the cluster-wide parameters, which are set in the committee file instead of the
/// configuration.
fn agreed() -> impl Iterator<Item = Explanation> {
    PARAMETERS.iter().map(|(key, default, about)| {
        let about = format!(
            "{about} This setting is the same for all replicas. It is stored in committee.toml, and is \
             chosen when that file is created."
        );
        Explanation { key: format!("committee.{key}"), default: default.to_string(), about }
    })
}

/// Parses the commented default configuration. The comment above each setting is its explanation.
fn explained(text: &str) -> Vec<Explanation> {
    let mut section = String::new();
    let mut about = String::new();
    let mut found = Vec::new();
    for line in text.lines() {
        if let Some(name) = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            section = name.to_string();
        } else if let Some(comment) = line.strip_prefix("# ") {
            about = comment.to_string();
        } else if let Some((key, default)) = line.split_once(" = ") {
            found.push(Explanation {
                key: format!("{section}.{key}"),
                default: default.into(),
                about: about.clone(),
            });
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_check_refuses_a_log_level_that_would_be_misread_or_prevent_a_start() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let check = |level: &str| {
            std::fs::write(&file, format!("log.level = '{level}'")).unwrap();
            check_file(file.path()).map_err(|failure| failure.to_string())
        };
        assert_eq!(check("warning"), Ok(()));
        assert!(check("verbose").unwrap_err().contains("`verbose`, which is not a level"));
        assert!(check("outvote_node=loud").unwrap_err().contains("is not a valid log filter"));
    }
}
