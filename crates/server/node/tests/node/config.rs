//! Tests the local configuration: documented defaults, error messages and environment variables.

use outvote_node::{LogFormat, Settings};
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

#[test]
fn invalid_push_settings_are_rejected_with_an_example() {
    for (setting, advice) in [
        ("hosts = [\"https://ntfy.sh\"]", "without a scheme or port"),
        ("hosts = [\"*\"]", "without a scheme or port"),
        ("contact = \"https://localhost\"", "mailto:ada@example.org"),
        ("test_origin = \"http://10.0.0.1:80\"", "loopback"),
        ("test_origin = \"http://localhost:80\"", "loopback"),
        ("interval_ms = 0", "push.interval_ms must be between"),
        ("contakt = \"\"", "did you mean `contact`?"),
    ] {
        let text = refusal(&format!("[push]\n{setting}\n"));
        assert!(text.contains(advice), "{setting}: {text}");
    }
    let variables = [("OUTVOTE_PUSH__HOSTS", "[]"), ("OUTVOTE_PUSH__TEST_ORIGIN", "http://127.0.0.1:8030")];
    assert!(load("", &variables).unwrap().push.unwrap().hosts.is_empty());
    let listed = load("", &[("OUTVOTE_PUSH__HOSTS", "ntfy.sh, *.example.org")]).unwrap();
    assert_eq!(listed.push.unwrap().hosts, ["ntfy.sh", "*.example.org"]);
}
