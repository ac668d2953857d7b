//! Turns the setting `log.level` into a `tracing` filter.
//!
//! `tracing` reads every word that is not a level as the name of a module, and then logs only that
//! module. A misspelt level would therefore hide even errors. Loading the settings accepts it, so
//! that every stored directory and backup opens, but the commands that run a replica refuse it.

use super::sections::LogConfig;
use tracing::level_filters::LevelFilter;

impl LogConfig {
    /// Returns `level` as a filter for a `tracing` subscriber. `warning` means `warn`, and an
    /// [unknown level](Self::unknown_level) means `info`.
    #[must_use]
    pub fn filter(&self) -> String {
        let mut directives = self.directives();
        if directives.is_empty() || self.unknown_level().is_some() {
            directives.push(Self::default().level);
        }
        directives.join(",")
    }

    /// Returns the word that stands in place of the level, if it is neither a level nor looks like
    /// the name of a module.
    #[doc(hidden)]
    #[must_use]
    pub fn unknown_level(&self) -> Option<String> {
        let directives = self.directives();
        if directives.iter().any(|directive| directive.parse::<LevelFilter>().is_ok()) {
            return None;
        }
        directives.into_iter().find(|word| word != "outvote" && !word.contains(['=', '_', ':', '[']))
    }

    fn directives(&self) -> Vec<String> {
        let corrected = |directive: &str| {
            let (module, level) = directive.split_at(directive.rfind('=').map_or(0, |sign| sign + 1));
            format!("{module}{}", if level.eq_ignore_ascii_case("warning") { "warn" } else { level })
        };
        self.level
            .split(',')
            .map(str::trim)
            .filter(|directive| !directive.is_empty())
            .map(corrected)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelt_level_hides_no_errors_and_a_deliberate_filter_is_kept() {
        for (level, filter, unknown) in [
            ("warning", "warn", None),
            ("WARNING, iroh=warning", "warn,iroh=warn", None),
            ("verbose", "verbose,info", Some("verbose")),
            ("", "info", None),
            ("off", "off", None),
            ("warn,iroh", "warn,iroh", None),
            ("outvote_node", "outvote_node", None),
            ("iroh=debug", "iroh=debug", None),
        ] {
            let log = LogConfig { level: level.into(), ..LogConfig::default() };
            assert_eq!((&*log.filter(), log.unknown_level().as_deref()), (filter, unknown));
        }
    }
}
