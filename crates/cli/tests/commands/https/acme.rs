//! Certificates from an ACME authority. `cargo xtask acme` installs Pebble and runs the tests that
//! need it.

use super::client::{Authority, get, presented};
use super::pebble::Pebble;
use super::site::{HOME, Site, assert_mentions};
use outvote_https::Fields;
use outvote_testkit::{PATIENCE, Terminal, assert_mode, until};
use std::fs;
use std::net::TcpListener;

const DAY: u64 = 24 * 60 * 60;
/// Parts of the lines that Pebble logs for an order, a request, and a request for renewal
/// information.
const ORDER: &str = "Added order";
const REQUEST: &str = "calling handler";
const RENEWAL_INFO: &str = "renewalInfo/ ->";

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn the_owner_accepts_the_terms_once_and_an_unreachable_authority_is_explained() {
    let site = Site::new(1);
    let authority = TcpListener::bind("127.0.0.1:0").unwrap();
    fs::write(site.stage.path("root.pem"), Authority::new().root()).unwrap();
    let options = format!(
        "{} --acme-directory https://{}/dir --acme-root root.pem",
        site.serving("chat.test"),
        authority.local_addr().unwrap()
    );
    let arguments: Vec<&str> = ["start", "--home", HOME].into_iter().chain(options.split(' ')).collect();
    let terminal = Terminal::start(&site.stage, Some((24, 200)), &arguments);
    terminal.until_shown("[y/N]");
    terminal.type_in("y\r");
    until("the answer is saved", PATIENCE, || {
        site.config().contains("accept_acme_terms = true").then_some(())
    });
    drop(terminal);

    // This authority closes every connection.
    std::thread::spawn(move || authority.incoming().for_each(drop));
    let replica = site.start(&options);
    replica.says(&[
        "cannot get an HTTPS certificate",
        "cannot use the certificate authority at https://127.0.0.1",
    ]);
    assert_mentions(
        &site.finding("HTTPS certificate"),
        &["\"ok\":false", "none has been issued", "--acme-root"],
    );
}

#[test]
#[ignore = "run `cargo xtask acme`"]
fn pebble_issues_for_a_name_and_twenty_restarts_order_nothing() {
    let site = Site::new(1);
    let pebble = Pebble::start(&site, "127.0.0.1", &[("default", 90 * DAY)]);
    let replica = site.start(&format!("{} {}", site.serving("chat.test"), pebble.options));
    let mut stream = site.connect("chat.test", &pebble.root);
    assert_eq!(get(&mut stream, "/", "Host: chat.test").0, 200);

    let directory =
        fs::read_dir(site.stage.path(HOME).join("keys/https")).unwrap().next().unwrap().unwrap().path();
    let renewal = until("the renewal information is saved", PATIENCE, || {
        let schedule = fs::read(directory.join("chat.test.schedule.json")).ok()?;
        serde_json::from_slice::<serde_json::Value>(&schedule).ok()?["suggested_renewal_at"].as_u64()
    });
    // Pebble suggests a window of two days around two thirds of the lifetime.
    let age = renewal - Fields::parse(&presented(&stream)).unwrap().not_before;
    assert!((58 * DAY..62 * DAY).contains(&age), "renewal after {age} seconds");
    for name in ["account.json", "chat.test.pem"] {
        assert_mode(&directory.join(name), 0o600);
    }
    replica.stop();

    let requests = pebble.count(REQUEST);
    for _ in 0..20 {
        let replica = site.start("");
        assert_eq!(presented(&site.connect("chat.test", &pebble.root)), presented(&stream));
        replica.stop();
    }
    assert_eq!((pebble.count(ORDER), pebble.count(RENEWAL_INFO), pebble.count(REQUEST)), (1, 1, requests));
}

#[test]
#[ignore = "run `cargo xtask acme`"]
fn pebble_issues_a_short_lived_certificate_for_an_ip_address() {
    let site = Site::new(1);
    // Pebble picks a random profile for an order that names none.
    let profiles = [("a", 90 * DAY), ("b", 90 * DAY), ("c", 90 * DAY), ("shortlived", 6 * DAY)];
    let pebble = Pebble::start(&site, "", &profiles);
    let _replica =
        site.start(&format!("{} {}", site.serving(&format!("127.0.0.1:{}", site.https)), pebble.options));
    let fields = Fields::parse(&presented(&site.connect("127.0.0.1", &pebble.root))).unwrap();
    assert_eq!(fields.names, ["127.0.0.1"]);
    assert!(fields.lifetime() <= 6 * DAY, "{fields:?}");
    assert_mentions(&site.finding("HTTPS certificate"), &["\"ok\":true", "automatic renewal"]);
}

#[test]
#[ignore = "run `cargo xtask acme`"]
fn pebble_renews_a_certificate_without_closing_a_connection() {
    let site = Site::new(1);
    let pebble = Pebble::start(&site, "127.0.0.1", &[("default", 15)]);
    let _replica = site.start(&format!("{} {}", site.serving("chat.test"), pebble.options));
    let mut open = site.connect("chat.test", &pebble.root);
    until("a new certificate is served", PATIENCE, || {
        assert_eq!(get(&mut open, "/livez", "Host: chat.test").0, 200);
        (presented(&site.connect("chat.test", &pebble.root)) != presented(&open)).then_some(())
    });
    assert_eq!(get(&mut open, "/livez", "Host: chat.test").0, 200);
    assert!(pebble.count("is a replacement of") >= 1);
    assert_eq!(pebble.count("accounts in memory"), 1);
}

#[test]
#[ignore = "run `cargo xtask acme`"]
fn pebble_cannot_validate_a_name_that_points_elsewhere_and_restarts_keep_the_pause() {
    let problem = "did not reach this replica at chat.test";
    for (address, detail) in [("127.0.0.2", "Failed to connect to 127.0.0.2"), ("", "Could not resolve")] {
        let site = Site::new(1);
        let pebble = Pebble::start(&site, address, &[("default", 90 * DAY)]);
        let replica = site.start(&format!("{} {}", site.serving("chat.test"), pebble.options));
        replica.says(&["cannot get an HTTPS certificate", problem, detail, "this machine's public address"]);
        assert_mentions(
            &site.finding("HTTPS certificate"),
            &["\"ok\":false", problem, "The next attempt is at"],
        );
        replica.stop();
        for _ in 0..3 {
            let replica = site.start("");
            replica.says(&["cannot get an HTTPS certificate", problem]);
            replica.stop();
        }
        assert_eq!(pebble.count(ORDER), 1);
    }
}
