//! Reads settings from environment variables. `OUTVOTE_SECTION__KEY` overrides that key in the
//! configuration file. An empty variable counts as unset.

use super::keys::{all_keys, explain};
use super::overlay::OverlayConfig;
use super::settings::Settings;
use crate::process::{NodeError, registered_sections};
use std::collections::BTreeMap;
use toml::{Table, Value};

/// The prefix of the variables' names. `SEPARATOR` separates the section from the key.
const PREFIX: &str = "OUTVOTE_";
const SEPARATOR: &str = "__";
const HTTPS_PREFIX: &str = "OUTVOTE_HTTPS__";
const HTTPS_HOST: &str = "OUTVOTE_HTTPS__HOST";

fn is_setting(name: &str) -> bool {
    name.strip_prefix(PREFIX).is_some_and(|rest| rest.contains(SEPARATOR))
}

/// Returns the setting that a variable probably stands for, if its name has another form than
/// `OUTVOTE_SECTION__KEY`. Scripts use the prefix too, so only a close resemblance counts.
fn intended_setting(name: &str) -> Option<String> {
    let letters = |text: &str| text.replace(['_', '-', '.'], "").to_uppercase();
    let all = letters(name);
    let given = all.strip_prefix(&letters(PREFIX)).filter(|_| !is_setting(name))?;
    let candidates = all_keys().into_iter().filter_map(|(section, key)| {
        let whole = letters(&format!("{section}{key}"));
        let typos = strsim::osa_distance(given, &whole);
        let lacks_section = key.contains('_') && given == letters(key);
        (typos <= 1 || given.starts_with(&whole) || lacks_section).then_some((typos, section, key))
    });
    let (_, section, key) = candidates.min()?;
    Some(format!("{PREFIX}{section}{SEPARATOR}{key}").to_uppercase())
}

impl Settings {
    /// Fails if a variable of this process resembles a setting, but has no effect. Loading the
    /// settings ignores it, so that it prevents no backup.
    #[doc(hidden)]
    pub fn check_variable_names() -> Result<(), NodeError> {
        let given = std::env::vars_os().filter(|(_, value)| !value.is_empty());
        let names = given.filter_map(|(name, _)| name.into_string().ok());
        let misspelt = names.filter_map(|name| Some((intended_setting(&name)?, name))).min();
        misspelt.map_or(Ok(()), |(intended, variable)| {
            let message = format!("it has no effect: did you mean {intended}? Rename it, or unset it");
            Err(NodeError::Environment { variable, message })
        })
    }
}

/// Returns this process's environment variables that are Outvote settings.
pub(crate) fn settings() -> Result<Vec<(String, String)>, NodeError> {
    // Ignore names that are not UTF-8, because they cannot be Outvote settings.
    let named = std::env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value)));
    let ours = named.filter(|(name, _)| is_setting(name));
    ours.map(|(variable, value)| match value.into_string() {
        Ok(value) => Ok((variable, value)),
        Err(_) => {
            let message = "its value is not valid UTF-8: set it again, or unset it".to_string();
            Err(NodeError::Environment { variable, message })
        }
    })
    .collect()
}

/// Returns `config`, which was parsed from `text`, with the settings in `variables` overriding its
/// values.
pub(crate) fn overridden(
    mut config: Settings,
    text: &str,
    variables: impl IntoIterator<Item = (String, String)>,
) -> Result<Settings, NodeError> {
    // Trim the values, because an environment file written on Windows leaves a carriage return
    // after each.
    let trimmed = variables.into_iter().map(|(name, value)| (name, value.trim().to_string()));
    let wanted = trimmed.filter(|(name, value)| is_setting(name) && !value.is_empty());
    let mut table: Table = toml::from_str(text).unwrap_or_default();
    let mut defaults = Settings::default().values();
    defaults.extend(Value::try_from(OverlayConfig::default()).map(|section| ("overlay".into(), section)));
    for (name, section) in registered_sections() {
        defaults.insert(name.into(), Value::Table(section.defaults));
    }
    // Sort the variables, so that the same error is reported first on every run.
    let mut wanted: Vec<(String, String)> = wanted.collect::<BTreeMap<_, _>>().into_iter().collect();
    // The `[https]` section is invalid without its host.
    wanted.sort_by_key(|(name, _)| name != HTTPS_HOST);
    let last_https =
        wanted.iter().map(|(name, _)| name).rfind(|name| name.starts_with(HTTPS_PREFIX)).cloned();
    for (name, value) in wanted {
        let rest = name.strip_prefix(PREFIX).unwrap_or_default().to_lowercase();
        let Some((section, key)) = rest.split_once(SEPARATOR) else { continue };
        let entry = table.entry(section).or_insert_with(|| Value::Table(Table::new()));
        let Some(entry) = entry.as_table_mut() else { continue };
        let default = defaults.get(section).and_then(|section| section.get(key));
        entry.insert(key.to_string(), value_of(&value, default.is_some_and(Value::is_array)));
        let refused = |message| NodeError::Environment { variable: name.clone(), message };
        // Validate after each variable, so that the error names the invalid one.
        let text = toml::to_string(&table).map_err(|error| refused(error.to_string()))?;
        config = Settings::unchecked(&text).map_err(|error| refused(explain(error.message())))?;
        // The HTTPS keys depend on each other, so they are checked after the last of them.
        if !name.starts_with(HTTPS_PREFIX) || last_https.as_ref() == Some(&name) {
            config.check().map_err(refused)?;
        }
    }
    Ok(config)
}

/// Parses a variable's value as TOML. If that fails, treats the value as a string, or as a
/// comma-separated list of strings if `is_list` is set.
fn value_of(text: &str, is_list: bool) -> Value {
    let parsed = toml::from_str::<Table>(&format!("value = {text}"));
    let value = parsed.ok().filter(|table| table.len() == 1).and_then(|mut table| table.remove("value"));
    match value {
        Some(value) if !is_list || value.is_array() => value,
        _ if is_list => {
            let words =
                text.split(',').map(|word| word.trim().trim_matches('"')).filter(|word| !word.is_empty());
            Value::Array(words.map(|word| Value::String(word.to_string())).collect())
        }
        _ => Value::String(text.to_string()),
    }
}
