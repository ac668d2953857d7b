//! Tests the local configuration: documented defaults, error messages and environment variables.

use outvote_node::extension::{Section, register_section};
use outvote_node::{LogFormat, Settings, optional_sections};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

fn refusal(text: &str) -> String {
    Settings::parse(text, Path::new("config.toml")).expect_err("refused").to_string()
}

fn written(text: &str) -> (TempDir, PathBuf) {
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("config.toml");
    std::fs::write(&path, text).unwrap();
    (folder, path)
}

fn load(text: &str, variables: &[(&str, &str)]) -> Result<Settings, String> {
    let (_folder, path) = written(text);
    let variables = variables.iter().map(|(name, value)| ((*name).to_string(), (*value).to_string()));
    Settings::load_with(&path, variables).map_err(|error| error.to_string())
}

#[test]
fn the_commented_file_shows_the_defaults() {
    let defaults = Settings::default();
    let text = Settings::commented(defaults.network.listen, defaults.network.http);
    assert_eq!(Settings::parse(&text, Path::new("config.toml")).unwrap(), defaults);
    assert_eq!(Settings::parse("", Path::new("config.toml")).unwrap(), defaults);
    let keys = text.lines().filter(|line| line.contains(" = ")).count();
    let reasons = text.lines().filter(|line| line.starts_with("# ")).count();
    assert!(reasons > keys, "every key has its reason");
}

// Faults: F-M14
#[test]
fn a_misspelt_key_is_reported_with_its_line_and_a_suggestion() {
    let text = refusal("[timeouts]\n\nview_mss = 500\n");
    assert_eq!(text, "config.toml, line 3: unknown key `view_mss`: did you mean `view_ms`?");
    assert!(refusal("[nonsense]\na = 1\n").contains("unknown key `nonsense`"));
    assert!(refusal("[network]\nlisten = 7\n").contains("line 2"));
    assert!(refusal("[network\n").starts_with("config.toml, line 1"));
}

// Faults: F-M14
#[test]
fn a_value_out_of_its_range_is_refused_with_the_range() {
    assert!(refusal("[timeouts]\nview_ms = 1\n").contains("must be between 50 and 10000"));
    assert!(refusal("[batch]\nlinger_us = 9000000\n").contains("at most half of timeouts.view_ms"));
    assert!(refusal("[limits]\nlog_segment_mib = 0\n").contains("between 1 and 1024"));
}

// Faults: F-M14
#[test]
fn an_environment_variable_overrides_its_key_and_is_validated_equally() {
    let file = "[timeouts]\nview_ms = 700\n";
    let config = load(
        file,
        &[
            ("OUTVOTE_TIMEOUTS__VIEW_MS", "800"),
            ("OUTVOTE_LOG__FORMAT", "json"),
            ("OUTVOTE_NETWORK__LISTEN", "127.0.0.1:9"),
            ("OUTVOTE_HOME", "elsewhere"),
            ("PATH", "x__y"),
        ],
    )
    .unwrap();
    assert_eq!((config.timeouts.view_ms, config.log.format), (800, LogFormat::Json));
    assert_eq!(config.network.listen.port(), 9);
    assert_eq!(load(file, &[]).unwrap().timeouts.view_ms, 700);
    let error = load(file, &[("OUTVOTE_TIMEOUTS__VIEW_MSS", "800")]).unwrap_err();
    assert!(
        error.contains("OUTVOTE_TIMEOUTS__VIEW_MSS") && error.contains("did you mean `view_ms`"),
        "{error}"
    );
    let error = load(file, &[("OUTVOTE_TIMEOUTS__VIEW_MS", "soon")]).unwrap_err();
    assert!(error.contains("OUTVOTE_TIMEOUTS__VIEW_MS"), "{error}");
    let error = load(file, &[("OUTVOTE_TIMEOUTS__VIEW_MS", "1")]).unwrap_err();
    assert!(error.contains("between 50 and 10000"), "{error}");
}

#[test]
fn blob_settings_are_checked() {
    assert!(load("[blobs]\ncapacity = \"5 TiB\"\nmin_free = 0\n", &[]).is_ok());
    assert!(load("", &[("OUTVOTE_BLOBS__CAPACITY", "50 GiB")]).is_ok());
    for size in ["-1", "\"20 GB\"", "\"99999999999 TiB\""] {
        assert!(refusal(&format!("[blobs]\ncapacity = {size}\n")).contains("such as \"20 GiB\""), "{size}");
    }
    assert!(refusal("[blobs]\ncapacty = 1\n").contains("did you mean `capacity`"));
    assert!(refusal("[blobs]\nverify_interval_ms = 0\n").contains("blobs.verify_interval_ms must be"));
}

#[derive(Default, serde::Serialize, serde::Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Prices {
    sources: Vec<String>,
    refresh_ms: u64,
}

impl Section for Prices {
    const NAME: &'static str = "prices";
    const KEYS: &'static [(&'static str, &'static str)] =
        &[("sources", "The exchanges."), ("refresh_ms", "The time between downloads.")];

    fn check(&self) -> Result<(), String> {
        if self.refresh_ms > 100 { Err("prices.refresh_ms must be at most 100".into()) } else { Ok(()) }
    }
}

#[test]
fn an_applications_section_gets_the_same_errors_as_the_replicas_own() {
    register_section::<Prices>();
    for (text, advice) in [
        ("[prices]\nrefresh_ms = 101", "prices.refresh_ms must be at most 100"),
        ("[prices]\nsource = []", "did you mean `sources`?"),
        ("[prices]\nsources = 'one'", "expected a list"),
        ("[prises]", "did you mean `prices`?"),
        ("[log]\nrefresh_ms = 5", "it belongs in the section [prices]"),
        ("[unregistered]", "unknown key `unregistered`"),
    ] {
        assert!(refusal(text).contains(advice), "{text}: {}", refusal(text));
    }
    let error = Settings::parse("[log]\n\n[prices]\nrefresh_ms = 'x'", Path::new("config.toml"));
    assert!(matches!(error, Err(outvote_node::NodeError::Config { line: 4, .. })), "{error:?}");
    assert_eq!(optional_sections()["prices"], Prices::KEYS);
}

#[test]
fn the_environment_overrides_an_applications_section() {
    register_section::<Prices>();
    let settings = load("[prices]\nrefresh_ms = 5", &[("OUTVOTE_PRICES__SOURCES", "north, south")]).unwrap();
    let printed = toml::to_string(&settings).unwrap();
    assert!(printed.contains("[prices]\nsources = [\"north\", \"south\"]\nrefresh_ms = 5\n"), "{printed}");
    assert_eq!(Settings::parse(&printed, Path::new("config.toml")).unwrap(), settings);
    let error = load("", &[("OUTVOTE_PRICES__REFRESH_MS", "101")]).unwrap_err();
    assert!(error.contains("OUTVOTE_PRICES__REFRESH_MS") && error.contains("at most 100"), "{error}");
}
