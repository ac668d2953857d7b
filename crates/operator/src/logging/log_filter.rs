//! Interprets the setting `log.level` in the same way for `start`, `config check` and `doctor`.

use crate::overlay::LOG_FILTER;
use outvote_node::LogConfig;
use tracing_subscriber::EnvFilter;

pub(crate) fn parse(log: &LogConfig) -> Result<EnvFilter, String> {
    EnvFilter::try_new(format!("{LOG_FILTER},{}", log.filter())).map_err(|error| {
        let level = &log.level;
        format!("log.level = {level:?} is not a valid log filter: {error}. Use a level such as \"info\"")
    })
}

/// Fails if the filter is invalid, or if its level is misspelt and would have no effect.
pub(crate) fn check(log: &LogConfig) -> Result<(), String> {
    match log.unknown_level() {
        Some(word) => Err(format!(
            "log.level contains `{word}`, which is not a level. Use error, warn, info, debug, trace or off. If \
             `{word}` is a module, write `{word}=trace`"
        )),
        None => parse(log).map(drop),
    }
}
