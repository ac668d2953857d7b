//! Tests the section `[push]` of the configuration.

use outvote::replica::Settings;

#[test]
fn invalid_push_settings_are_rejected_with_an_example() {
    outvote_chat::register();
    for (setting, advice) in [
        ("hosts = [\"https://ntfy.sh\"]", "without a scheme or port"),
        ("hosts = [\"*\"]", "without a scheme or port"),
        ("contact = \"https://localhost\"", "mailto:ada@example.org"),
        ("test_origin = \"http://10.0.0.1:80\"", "loopback"),
        ("test_origin = \"http://localhost:80\"", "loopback"),
        ("test_origin = \"http://127.0.0.1:80/push\"", "loopback"),
        ("interval_ms = 0", "push.interval_ms must be between"),
        ("contakt = \"\"", "did you mean `contact`?"),
    ] {
        let text =
            Settings::parse(&format!("[push]\n{setting}\n"), "config.toml".as_ref()).unwrap_err().to_string();
        assert!(text.contains(advice), "{setting}: {text}");
    }
}

#[test]
fn the_environment_sets_the_push_services() {
    outvote_chat::register();
    let file = tempfile::NamedTempFile::new().unwrap();
    for (value, hosts) in [("[]", &[][..]), ("ntfy.sh, *.example.org", &["ntfy.sh", "*.example.org"])] {
        let variables =
            [("OUTVOTE_PUSH__HOSTS", value), ("OUTVOTE_PUSH__TEST_ORIGIN", "http://127.0.0.1:8030")];
        let variables = variables.map(|(name, value)| (name.to_string(), value.to_string()));
        let settings = serde_json::json!(Settings::load_with(file.path(), variables).unwrap());
        assert_eq!(settings["push"]["hosts"], serde_json::json!(hosts));
    }
}
