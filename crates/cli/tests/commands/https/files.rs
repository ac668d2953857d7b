//! HTTPS with the owner's own certificate, or behind a reverse proxy.

use super::client::{Authority, get, plain, presented};
use super::site::{HOME, Site, assert_mentions};
use axum::Extension;
use axum::extract::ConnectInfo;
use outvote::{Node, NodeDir};
use outvote_testkit::{Running, until_is};
use serde_json::Value;
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{IpAddr, TcpListener};

const HOST: &str = "Host: chat.test";

/// Returns the first replica's web address, as the replica with this HTTP port knows it.
fn announced(port: u16) -> Value {
    let Ok(mut stream) = plain(port) else { return Value::Null };
    let status: Value = serde_json::from_str(&get(&mut stream, "/status", "Host: localhost").1).unwrap();
    status["replicas"][0]["http"].clone()
}

#[test]
#[ignore = "slow"]
fn a_certificate_from_files_is_served_announced_reloaded_and_remembered() {
    let site = Site::new(3);
    let authority = Authority::new();
    let stem = site.stage.path("chat");
    let root = authority.root();
    let first = authority.issue(&stem, "chat.test", 2999);
    let config = site.config();
    let _peer = Running::start(&site.stage, "net/replica-1");
    let replica = site.start(&format!("{} --cert chat.crt --key chat.key", site.serving("chat.test")));

    let mut silent = plain(site.https).unwrap();
    let mut open = site.connect("chat.test", &root);
    assert_eq!(presented(&open), first);
    assert_eq!(get(&mut open, "/", HOST).0, 200);
    assert_eq!(get(&mut open, "/status", "Host: other.test").0, 403);
    for path in ["/metrics", "/metrics?a", "//metrics", "/./metrics", "https://chat.test/metrics"] {
        let (status, body) = get(&mut open, path, HOST);
        assert!(!body.contains("# TYPE"), "{path} has status {status}");
    }
    assert_mentions(&get(&mut plain(site.http).unwrap(), "/metrics", "Host: localhost").1, &["# TYPE"]);
    assert_mentions(&crate::door::owner_link(&site.stage, "net/replica-0"), &["https://chat.test/#"]);
    until_is(&"chat.test:443", || announced(site.http + 1));

    // Plain HTTP on the HTTPS port gets no response in HTTP.
    let mut stranger = plain(site.https).unwrap();
    let mut response = Vec::new();
    stranger.write_all(b"GET / HTTP/1.1\r\nHost: chat.test\r\n\r\n").unwrap();
    let _ = stranger.read_to_end(&mut response);
    assert!(!response.starts_with(b"HTTP"));

    authority.issue(&stem, "chat.test", 2001);
    replica.says(&["keeping the previous HTTPS certificate", "expired on 2001-01-01"]);
    assert_eq!(presented(&site.connect("chat.test", &root)), first);
    let second = authority.issue(&stem, "chat.test", 2999);
    until_is(&second, || presented(&site.connect("chat.test", &root)));
    assert_eq!(get(&mut open, "/livez", HOST).0, 200, "the old connection stays open");
    assert_eq!(silent.read(&mut [0]).unwrap(), 0, "a connection without a handshake is closed");

    replica.stop();
    let replica = site.start("");
    assert_eq!(presented(&site.connect("chat.test", &root)), second);

    replica.stop();
    let _replica = site.start("--no-https");
    assert_eq!(site.config(), config);
    until_is(&"", || announced(site.http + 1));
}

#[test]
#[ignore = "slow"]
fn doctor_checks_the_certificate_and_an_expired_one_does_not_stop_the_replica() {
    let site = Site::new(1);
    let authority = Authority::new();
    let stem = site.stage.path("own");
    let host = format!("127.0.0.1:{}", site.https);
    authority.issue(&stem, "127.0.0.1", 2999);
    let replica = site.start(&format!("{} --cert own.crt --key own.key", site.serving(&host)));
    assert_mentions(&site.finding("HTTPS address"), &["\"ok\":true", "leads to this replica"]);
    assert_eq!(site.stage.json(&["config", "show", "--home", HOME])["https"]["host"], host);
    replica.stop();

    authority.issue(&stem, "127.0.0.1", 2001);
    let replica = site.start("");
    replica.says(&["HTTPS does not work", "expired on 2001-01-01"]);
    assert_mentions(&site.finding("HTTPS certificate"), &["\"ok\":false", "expired on 2001-01-01"]);
    authority.issue(&stem, "127.0.0.1", 2999);
    site.connect("127.0.0.1", &authority.root());

    // Another replica claims the same address, where it finds the first one's certificate.
    let other = Site::new(1);
    authority.issue(&other.stage.path("own"), "127.0.0.1", 2999);
    let _other = other.start(&format!("{} --cert own.crt --key own.key", other.serving(&host)));
    assert_mentions(&other.finding("HTTPS address"), &["\"ok\":false", "does not present this replica's"]);
}

#[test]
fn a_program_with_its_own_node_serves_https_with_one_call() {
    let site = Site::new(1);
    let authority = Authority::new();
    let home = NodeDir::new(site.stage.path(HOME));
    authority.issue(&home.root().join("keys/web"), "chat.test", 2999);
    let section = format!(
        "[https]\nhost = 'chat.test'\nlisten = '127.0.0.1:{}'\ncert = 'keys/web.crt'\nkey = 'keys/web.key'\n",
        site.https
    );
    std::fs::write(home.config(), site.config() + &section).unwrap();

    let runtime = tokio::runtime::Runtime::new().unwrap();
    let node = outvote_https::enable(Node::open(home, outvote_chat::Chat).unwrap()).unwrap();
    let running = runtime.block_on(node.start()).unwrap();
    assert_eq!(get(&mut site.connect("chat.test", &authority.root()), "/status", HOST).0, 200);
    runtime.block_on(running.stop());
    TcpListener::bind(("127.0.0.1", site.https)).expect("stopping the replica frees the port");
}

#[test]
fn behind_a_proxy_the_host_is_accepted_and_only_local_requests_get_metrics() {
    let site = Site::new(1);
    let _replica = site.start("--https chat.test:8443 --behind-proxy");
    let mut stream = plain(site.http).unwrap();
    assert_eq!(get(&mut stream, "/", "Host: chat.test:8443").0, 200);
    assert_eq!(get(&mut stream, "/metrics", "Host: chat.test:8443").0, 404);
    assert_eq!(get(&mut stream, "/metrics", "Host: localhost\r\nX-Forwarded-For: 192.0.2.1").0, 404);
    assert_eq!(get(&mut stream, "/metrics", "Host: localhost").0, 200);
    until_is(&"chat.test:8443", || announced(site.http));
}

#[test]
fn a_proxy_that_the_settings_do_not_name_gets_no_metrics() {
    let site = Site::new(1);
    let _replica = site.start("");
    let mut stream = plain(site.http).unwrap();
    let forwarded = "Host: localhost\r\nX-Forwarded-For: 192.0.2.1";
    assert_eq!(get(&mut stream, "/", forwarded).0, 200);
    assert_eq!(get(&mut stream, "/metrics", forwarded).0, 404);
    assert_eq!(get(&mut stream, "/metrics", "Host: localhost").0, 200);
}

#[test]
fn behind_a_proxy_a_mounted_route_sees_the_address_that_the_proxy_appended() {
    let site = Site::new(1);
    let home = NodeDir::new(site.stage.path(HOME));
    std::fs::write(home.config(), site.config() + "[https]\nhost = 'chat.test'\nbehind_proxy = true\n")
        .unwrap();
    let settings = outvote_node::Settings::load(&home.config()).unwrap();
    let mut server = outvote_https::Server::open(&home, settings.https).unwrap().unwrap();
    let echo = |Extension(ConnectInfo(from)): Extension<ConnectInfo<IpAddr>>| async move { from.to_string() };
    server.mount(axum::Router::new().route("/from", axum::routing::get(echo)));
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let running =
        runtime.block_on(server.attach(Node::open(home, outvote_chat::Chat).unwrap()).start()).unwrap();

    let mut stream = plain(site.http).unwrap();
    for (header, expected) in [
        ("192.0.2.1", "192.0.2.1"),
        ("127.0.0.1, é, 192.0.2.2:5000", "192.0.2.2"),
        ("127.0.0.1\r\nX-Forwarded-For: 2001:db8::1", "2001:db8::"),
        ("unknown", "127.0.0.1"),
    ] {
        assert_eq!(get(&mut stream, "/from", &format!("{HOST}\r\nX-Forwarded-For: {header}")).1, expected);
    }
    runtime.block_on(running.stop());
}

#[test]
fn unusable_options_are_explained_and_not_saved() {
    let site = Site::new(1);
    let authority = Authority::new();
    authority.issue(&site.stage.path("good"), "chat.test", 2999);
    authority.issue(&site.stage.path("other"), "other.test", 2999);
    authority.issue(&site.stage.path("old"), "chat.test", 2001);
    let config = site.config();
    let serving = site.serving("chat.test");
    let acme = TcpListener::bind("127.0.0.1:0").unwrap();
    let directory = format!("--acme-directory https://{}/dir", acme.local_addr().unwrap());
    for (options, fragments) in [
        ("--cert good.crt --key other.key", &["other.key", "does not match", "good.crt"][..]),
        ("--cert other.crt --key other.key", &["not valid for chat.test", "lists other.test"]),
        ("--cert old.crt --key old.key", &["expired on 2001-01-01", "clock"]),
        ("--cert good.key --key good.key", &["good.key", "no complete certificate"]),
        ("--cert good.crt --key good.crt", &["good.crt", "no unencrypted private key"]),
        ("--cert missing.crt --key good.key", &["missing.crt", "Check the path"]),
        ("--cert good.crt", &["--key"]),
        ("--behind-proxy", &["cannot be used with"]),
        ("--acme-directory http://127.0.0.1/dir", &["https://"]),
        (&format!("{directory} --acme-root good.key"), &["good.key", "no complete certificate"]),
        (&directory, &["terms of service", "--accept-acme-terms"]),
        ("", &["cannot be reached from the internet", "--cert"]),
    ] {
        let done = site.refusal(&format!("{serving} {options}"));
        assert_eq!(done.code, 2, "{options}: {done:?}");
        assert_mentions(&done.err, fragments);
    }
    assert_eq!(site.config(), config);
    acme.set_nonblocking(true).unwrap();
    assert_eq!(acme.accept().unwrap_err().kind(), ErrorKind::WouldBlock, "the authority was not contacted");

    let _taken = TcpListener::bind(("127.0.0.1", site.https)).unwrap();
    let done = site.refusal(&format!("{serving} --cert good.crt --key good.key"));
    assert_eq!(done.code, 1, "{done:?}");
    assert_mentions(&done.err, &["cannot listen for HTTPS", "--behind-proxy"]);
}
