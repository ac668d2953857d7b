//! Tests the HTTPS settings.

use outvote_node::{HttpsConfig, HttpsHost, Settings, public_url};
use std::fs;
use tempfile::NamedTempFile;

fn file(text: &str) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, text).unwrap();
    file
}

#[test]
fn a_host_is_normalised_or_refused() {
    for (text, address, url) in [
        ("App.Example.org.", "app.example.org:443", "https://app.example.org"),
        ("https://app.example.org:8443/", "app.example.org:8443", "https://app.example.org:8443"),
        ("HTTPS://M\u{fc}ller.example", "xn--mller-kva.example:443", "https://xn--mller-kva.example"),
        ("192.0.2.1:443", "192.0.2.1:443", "https://192.0.2.1"),
        ("2001:db8:0::1", "[2001:db8::1]:443", "https://[2001:db8::1]"),
        ("[2001:db8::1]:8443", "[2001:db8::1]:8443", "https://[2001:db8::1]:8443"),
    ] {
        let host: HttpsHost = text.parse().unwrap();
        assert_eq!((host.address().as_str(), host.url().as_str()), (address, url));
    }
    for text in [
        "",
        "http://a.org",
        "a.org/app",
        "a.org:0",
        "a.org:",
        "*.a.org",
        "ada@a.org",
        "a.org?b",
        "a.org:65536",
        "a_b.org",
        "010.0.0.1",
        "::",
        "0.0.0.0",
        "1.2.3",
        "a..b",
    ] {
        assert!(text.parse::<HttpsHost>().is_err(), "{text:?}");
    }
}

#[test]
fn the_public_url_keeps_a_configured_path_only_on_the_https_host() {
    for (entry, url) in [
        ("https://example.org/app", "https://example.org/app"),
        ("HTTPS://Example.org:443/App/", "https://example.org/App"),
        ("https://example.org.test/app", "https://example.org"),
        ("https://example.org:8443/app", "https://example.org"),
    ] {
        let hosts = format!("http_hosts = [\"old.example.org\", \"{entry}\"]");
        let config = file(&format!("[network]\n{hosts}\n[https]\nhost = \"example.org\"\n"));
        let loaded = Settings::load_with(config.path(), std::iter::empty()).unwrap();
        assert_eq!(public_url(&loaded.network, "ada.example.org:4100").unwrap(), url);
    }
}

#[test]
fn the_public_url_is_written_as_a_browser_writes_it() {
    for (entries, url) in [
        (r#""HTTPS://App.example.org""#, "https://app.example.org"),
        ("\"app.m\u{fc}ller.example\"", "https://app.xn--mller-kva.example"),
        (r#""2001:db8:0::1""#, "https://[2001:db8::1]"),
        (r#""tauri://localhost", "*.example.org", "http://a.example:80/b/""#, "http://a.example/b"),
    ] {
        let config = file(&format!("[network]\nhttp_hosts = [{entries}]\n"));
        let loaded = Settings::load_with(config.path(), std::iter::empty()).unwrap();
        assert_eq!(public_url(&loaded.network, "ada.example.org:4100").unwrap(), url);
    }
}

#[test]
fn the_https_host_becomes_the_public_url_also_from_the_environment() {
    let config = file("[network]\nhttp_hosts = [\"old.example.org\"]\n[https]\nhost = \"app.example.org\"\n");
    let url = |variables: &[(&str, &str)]| {
        let variables =
            variables.iter().map(|(key, value)| (format!("OUTVOTE_HTTPS__{key}"), value.to_string()));
        let loaded = Settings::load_with(config.path(), variables).map_err(|error| error.to_string())?;
        Ok::<_, String>(public_url(&loaded.network, "ada.example.org:4100").unwrap())
    };
    assert_eq!(url(&[]).unwrap(), "https://app.example.org");
    assert!(url(&[("CRT", "a.pem")]).unwrap_err().contains("did you mean `cert`"));
    fs::write(&config, "").unwrap();
    assert_eq!(
        url(&[("CERT", "a.pem"), ("HOST", "b.org:8443"), ("KEY", "b.pem")]).unwrap(),
        "https://b.org:8443"
    );
    assert!(url(&[("CERT", "a.pem"), ("HOST", "b.org")]).unwrap_err().contains("must be set together"));
}

#[test]
fn saving_the_settings_keeps_the_rest_of_the_file() {
    let config =
        file("# Mine.\n[ https ] # Old.\nhost = \"old.org\"\n\n# About the log.\n[log]\nlevel = \"warn\"\n");
    let mut https = HttpsConfig::new("new.org".parse().unwrap());
    https.behind_proxy = true;
    HttpsConfig::save(Some(&https), config.path()).unwrap();
    assert_eq!(Settings::load(config.path()).unwrap().https.as_ref(), Some(&https));
    HttpsConfig::save(None, config.path()).unwrap();
    assert_eq!(
        fs::read_to_string(&config).unwrap(),
        "# Mine.\n\n# About the log.\n[log]\nlevel = \"warn\"\n"
    );

    // The section may be written in any of TOML's forms.
    for old in
        ["https = { host = \"old.org\" }\n", "https.host = \"old.org\"\n", "[\"https\"]\nhost = \"old.org\""]
    {
        fs::write(&config, old).unwrap();
        HttpsConfig::save(Some(&https), config.path()).unwrap();
        assert_eq!(Settings::load(config.path()).unwrap().https.as_ref(), Some(&https), "{old}");
    }
    fs::write(&config, "[log]\n# level = 1\n[https]\n# Why.\nhost = \"old.org\"\n").unwrap();
    HttpsConfig::save(None, config.path()).unwrap();
    assert_eq!(fs::read_to_string(&config).unwrap(), "[log]\n# level = 1\n# Why.\n");
}
