//! Invalid settings and files.

use crate::common::*;
use outvote_overlay::{Peers, parse_relay};
use outvote_transport::overlay::key_address;

#[test]
fn a_relay_is_public_or_the_url_of_a_host() {
    assert_eq!(parse_relay("public").unwrap(), "public");
    assert_eq!(parse_relay("https://Relay.example.org:443/").unwrap(), "https://relay.example.org");
    assert_eq!(parse_relay("http://[::1]:8080").unwrap(), "http://[::1]:8080");
    let long = format!("https://{}", "a".repeat(300));
    let key = format!("https://{}", key_address(&public(1)));
    let urls =
        ["ftp://a.example", "https://a.example/relay", "https://me:secret@a.example", "https://a.example?x"];
    for bad in ["", "none", "relay.example.org", &long, &key].into_iter().chain(urls) {
        assert!(parse_relay(bad).unwrap_err().to_string().contains("is not a relay"), "{bad}");
    }
}

#[test]
fn unusable_root_certificates_are_named() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("roots.pem");
    for content in [None, Some(""), Some("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")] {
        content.inspect(|content| std::fs::write(&path, content).unwrap());
        let error = settings().trust(&path).unwrap_err().to_string();
        assert!(error.contains("roots.pem") && error.contains("relay_ca"), "{error}");
    }
}

#[test]
fn the_file_of_peers_keeps_other_entries_and_skips_invalid_ones() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("peers");
    let line =
        format!("{} junk 0.0.0.0:1 224.0.0.1:5353 192.0.2.1:0 192.0.2.1:4100", key_address(&public(1)));
    std::fs::write(&path, format!("junk\n\n{line}\n")).unwrap();
    let mut added = Peers::default();
    added.set(public(2), (1..100).map(|port| ([192, 0, 2, 2], port).into()));
    added.merge_into(&path).unwrap();
    let peers = Peers::load(&path);
    assert_eq!(peers.of(&public(1)), [([192, 0, 2, 1], 4100).into()]);
    assert_eq!(peers.of(&public(2)).len(), 8);
}

#[test]
fn a_private_address_that_two_homes_use_is_recognised_as_ambiguous() {
    let private = ([192, 168, 1, 1], 4100).into();
    let loopback = ([127, 0, 0, 1], 4100).into();
    let mut peers = Peers::default();
    peers.set(public(1), [private, loopback]);
    peers.set(public(2), [private]);
    assert!(peers.is_listed_for_another(&public(2), &private));
    assert!(!peers.is_listed_for_another(&public(1), &loopback));
}
