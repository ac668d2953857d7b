//! Tests which HTTP requests are accepted, following the rules at the top of `src/http/guard.rs`.

use crate::http::Silent;
use outvote_ledger::{Executor, ExecutorConfig, MemoryBackend};
use outvote_node::probes::HttpSide;
use outvote_node::{AppRoutes, Route};
use outvote_session::CommitteeFile;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

/// As people write them.
const HOSTS: [&str; 9] = [
    "app.m\u{fc}ller.example",
    "HTTPS://Loud.example.org",
    "app.example.org",
    " Friends.Example.org. ",
    "wiki.example.org:8443",
    "https://home.example.org/app/",
    "192.0.2.7",
    "[2001:DB8::0:1]:443",
    "*.example.com",
];
/// The default header of nginx.
const OWN: &str = "127.0.0.1:4000";
const IN: &str = "HTTP/1.1 200";
const HOST: &str = "host-not-allowed";
const ORIGIN: &str = "origin-not-allowed";

fn side() -> HttpSide {
    let file =
        CommitteeFile::parse(include_str!("../../../../../testing/vectors/receipt-example-committee.toml"))
            .unwrap();
    let file = file.with_http(
        ["127.0.0.1:4000", "127.0.0.1:4001", "ada.example.net:80", "ben.example.net:443"].map(String::from),
    );
    let config = ExecutorConfig::new(&file.committee);
    let executor =
        Executor::open(Box::new(MemoryBackend::new()), Box::new(Silent::default()), config).unwrap();
    let hosts = HOSTS.map(String::from);
    let never = |_: &_| {
        let about = Route::text("What takes for ever", "text/plain");
        AppRoutes::new().get("/never", about, std::future::pending::<()>)
    };
    HttpSide::with(file, executor, never, &hosts, Duration::from_millis(1))
}

/// The whole answer to this head, whose lines are parted by `|`.
async fn answer(side: &HttpSide, head: &str) -> String {
    let (mut ours, theirs) = tokio::io::duplex(1 << 16);
    tokio::spawn(side.serve(theirs));
    ours.write_all(format!("{}\r\nConnection: close\r\n\r\n", head.replace('|', "\r\n")).as_bytes())
        .await
        .unwrap();
    let mut answer = String::new();
    ours.read_to_string(&mut answer).await.unwrap();
    answer
}

/// F-W03, F-W08: a web app may send requests if it is served by this replica, by another member, or
/// under a name in `http_hosts`. This holds for any port, and for any `Host` header that a proxy
/// sends.
#[tokio::test]
async fn only_origins_on_listed_hosts_are_allowed_whatever_host_a_proxy_sends() {
    let side = side();
    for (host, origin, expected) in [
        // On the machine itself, and at the other members.
        (OWN, "http://127.0.0.1:4000", IN),
        ("localhost:4000", "http://localhost:4000", IN),
        ("[::1]:4000", "http://[::1]:4000", IN),
        (OWN, "http://127.0.0.1:4001", IN),
        ("198.51.100.1", "http://198.51.100.1", IN),
        (OWN, "http://ada.example.net", IN),
        // Port 443 means HTTPS, and a host name may serve HTTPS on its announced port.
        (OWN, "https://ben.example.net", IN),
        (OWN, "https://ada.example.net:80", IN),
        (OWN, "http://ben.example.net", ORIGIN),
        (OWN, "http://ben.example.net:443", ORIGIN),
        (OWN, "https://ada.example.net", ORIGIN),
        // Behind a proxy that passes the name on, or its own idea of it, or an upstream's name; on
        // another port.
        ("app.example.org", "https://app.example.org", IN),
        (OWN, "https://app.example.org", IN),
        ("outvote_upstream", "https://app.example.org", IN),
        ("app.example.org", "https://app.example.org:8443", IN),
        (OWN, "https://APP.example.org.", IN),
        (OWN, "https://friends.example.org", IN),
        (OWN, "https://wiki.example.org", IN),
        (OWN, "https://home.example.org", IN),
        (OWN, "https://192.0.2.7", IN),
        (OWN, "https://[2001:db8::1]", IN),
        // An installed app has its own scheme, and its host must be listed.
        (OWN, "tauri://app.example.org", IN),
        ("localhost", "capacitor://localhost", ORIGIN),
        ("localhost:4000", "tauri://localhost:4000", ORIGIN),
        (OWN, "tauri://127.0.0.1:4001", ORIGIN),
        // A third party's page in a local browser, including one under a name that only resembles
        // one of these.
        (OWN, "http://evil.example", ORIGIN),
        ("app.example.org", "https://evil.example", ORIGIN),
        (OWN, "https://app.example.org.evil.example", ORIGIN),
        (OWN, "https://evil-app.example.org", ORIGIN),
        (OWN, "https://app.example.org@evil.example", ORIGIN),
        (OWN, "https://evil.example/app.example.org", ORIGIN),
        (OWN, "https://any.example.com", ORIGIN),
        (OWN, "null", ORIGIN),
        (OWN, "file://", ORIGIN),
        (OWN, "moz-extension://app.example.org", ORIGIN),
        // Another program's page on this machine, and a member's host on another port.
        (OWN, "http://127.0.0.1:8080", ORIGIN),
        (OWN, "http://ada.example.net:8080", ORIGIN),
        // DNS rebinding: the stranger's own name leads here.
        ("evil.example:4000", "http://evil.example:4000", HOST),
    ] {
        let said = answer(&side, &format!("GET /status HTTP/1.1|Host: {host}|Origin: {origin}")).await;
        assert!(said.contains(expected), "{origin} at {host}: {said}");
        let is_told = said.contains(&format!("access-control-allow-origin: {origin}\r\n"));
        assert_eq!(is_told, expected == IN, "the browser hears the same: {said}");
    }
}

// Faults: F-W08
#[tokio::test]
async fn only_safe_host_names_are_served_and_health_checks_accept_any() {
    let side = side();
    for (host, expected) in [
        ("Host: 127.0.0.1:4000", IN),
        ("Host: [::1]", IN),
        ("Host: LocalHost", IN),
        ("Host: app.example.org", IN),
        ("Host: App.Example.ORG.:8443", IN),
        ("Host: evil.example", HOST),
        ("Host: localhost.", HOST),
        ("Host: app.example.org|Host: evil.example", HOST),
        ("Host: any.example.com", HOST),
        ("Host: ", HOST),
        ("X-Forwarded-Host: app.example.org", HOST),
        ("Host: evil.example|X-Forwarded-Host: app.example.org", HOST),
    ] {
        let said = answer(&side, &format!("GET /status HTTP/1.1|{host}")).await;
        assert!(said.contains(expected), "{host}: {said}");
        let alive = answer(&side, &format!("GET /livez HTTP/1.1|{host}")).await;
        assert!(alive.ends_with("alive\n"), "{host}: {alive}");
    }
    assert!(answer(&side, "GET /livez HTTP/1.0").await.ends_with("alive\n"));
    // No core runs behind this side, as in the first moments of a node.
    let ready = answer(&side, "GET /readyz HTTP/1.0").await;
    assert!(ready.contains("this replica is starting") && !ready.contains("no messages from"), "{ready}");
    // The target's own host goes before the header.
    assert!(answer(&side, "GET http://app.example.org/status HTTP/1.1|Host: x").await.starts_with(IN));
    assert!(
        answer(&side, "GET http://evil.example/status HTTP/1.1|Host: app.example.org").await.contains(HOST)
    );
    // A third party's page does not even learn that the replica is alive.
    let foreign = answer(&side, "GET /livez HTTP/1.1|Host: 127.0.0.1|Origin: http://evil.example").await;
    assert!(foreign.contains(ORIGIN), "{foreign}");
    let picture = answer(&side, "GET /livez HTTP/1.1|Host: 127.0.0.1|Sec-Fetch-Site: cross-site").await;
    assert!(picture.contains(ORIGIN), "{picture}");
}

#[tokio::test]
async fn the_web_app_may_connect_to_members_that_serve_https() {
    let response = answer(&side(), "GET /status HTTP/1.1|Host: localhost").await;
    let sources = "connect-src 'self' http://127.0.0.1:4000 http://127.0.0.1:4001 http://ada.example.net:80 \
                   https://ada.example.net:80 https://ben.example.net;";
    assert!(response.contains(sources), "{response}");
}

#[tokio::test]
async fn a_link_from_another_site_may_pass_through_the_service_worker() {
    let side = side();
    for (mode, destination, expected) in
        [("navigate", "empty", IN), ("navigate", "iframe", ORIGIN), ("no-cors", "empty", ORIGIN)]
    {
        let head = format!(
            "GET /status HTTP/1.1|Host: localhost|Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: {mode}|\
             Sec-Fetch-Dest: {destination}"
        );
        assert!(answer(&side, &head).await.contains(expected), "{head}");
    }
}

#[tokio::test]
async fn a_listed_host_is_read_as_a_browser_reads_it() {
    let side = side();
    for host in ["app.xn--mller-kva.example", "loud.example.org"] {
        let said = answer(&side, &format!("GET /status HTTP/1.1|Host: {host}")).await;
        assert!(said.starts_with(IN), "{said}");
    }
}

#[tokio::test]
async fn the_metrics_have_only_the_types_of_the_prometheus_text_format() {
    let said =
        answer(&side(), "GET /metrics HTTP/1.1|Host: localhost|Accept: text/plain;version=0.0.4").await;
    assert!(said.contains("content-type: text/plain; version=0.0.4"), "{said}");
    assert!(said.contains("# TYPE outvote_committee_info gauge\n"), "{said}");
    for line in said.lines().filter(|line| line.starts_with("# TYPE")) {
        assert!(line.ends_with(" gauge") || line.ends_with("_total counter"), "{line}");
    }
}

#[tokio::test]
async fn every_rejection_says_which_setting_to_change() {
    let side = side();
    let host = answer(&side, "GET /status HTTP/1.1|Host: xn--mnchen-3ya.example:80").await;
    assert!(
        host.contains(r#"add \"xn--mnchen-3ya.example\" to http_hosts in the replica's config/config.toml"#),
        "{host}"
    );
    let origin = answer(&side, "GET /status HTTP/1.1|Host: 127.0.0.1|Origin: https://my.example:8443").await;
    assert!(origin.contains(r#"add \"my.example\" to http_hosts"#), "{origin}");
}

#[tokio::test]
async fn every_response_varies_by_origin_and_is_not_cached() {
    let side = side();
    let preflight = "OPTIONS /status HTTP/1.1|Host: localhost|Origin: https://app.example.org|\
                     Access-Control-Request-Method: POST";
    for (head, status) in [
        ("GET /status HTTP/1.1|Host: localhost", 200),
        ("HEAD /status HTTP/1.1|Host: localhost", 200),
        ("GET /status/ HTTP/1.1|Host: localhost", 200),
        ("GET //status?a=b HTTP/1.1|Host: localhost", 200),
        (preflight, 204),
        ("GET /status HTTP/1.1|Host: evil.example", 403),
        ("GET /nothing HTTP/1.1|Host: localhost", 404),
        ("POST /nothing HTTP/1.1|Host: localhost|Content-Length: 0", 404),
        ("OPTIONS /nothing HTTP/1.1|Host: localhost", 404),
        ("POST /status HTTP/1.1|Host: localhost|Content-Length: 0", 405),
        ("OPTIONS /status HTTP/1.1|Host: localhost", 405),
        ("GET /never HTTP/1.1|Host: localhost", 504),
    ] {
        let said = answer(&side, head).await;
        assert!(said.starts_with(&format!("HTTP/1.1 {status}")), "{head}: {said}");
        assert!(said.contains("vary: origin\r\n") && said.contains("cache-control: no-store\r\n"), "{said}");
        assert!(status != 405 || said.contains("allow: GET,HEAD\r\n"), "{said}");
        if status >= 400 {
            assert!(said.contains("{\"error\":{\"code\":"), "{said}");
        }
    }
}
