//! Address records that are forged, replayed or damaged.

use super::*;

const RELAY: &str = "https://ada.example.org";

fn secret(seed: u8) -> SecretKey {
    SecretKey::from_bytes(&[seed; 32])
}

fn routes(relay: &str, port: u16) -> Routes {
    Routes::new(relay, [SocketAddr::from(([192, 0, 2, 1], port))].into_iter())
}

fn holding(record: &Record) -> AddressRecords {
    let mut records = AddressRecords::default();
    assert!(records.add(&record.text));
    records
}

#[test]
fn a_liar_can_neither_change_nor_roll_back_a_record() {
    let [old, new] = [1, 2].map(|port| Record::sign(&secret(1), port.into(), routes(RELAY, port)));
    let mut records = holding(&new);
    let of_liar = Record::sign(&secret(2), 9, routes(RELAY, 9)).text;
    let renamed = format!("{};{}", new.text.split_once(';').unwrap().0, of_liar.split_once(';').unwrap().1);
    let edits = [(":2;", ":9;"), ("//ada", "//eve")].map(|(from, to)| new.text.replace(from, to));
    for lie in [old.text.replace(";1;", ";3;"), old.text, renamed].into_iter().chain(edits) {
        assert!(!records.add(&lie), "{lie}");
    }
    assert_eq!(records, holding(&new));
    assert!((0..new.text.len()).all(|end| !AddressRecords::default().add(&new.text[..end])));
}

#[test]
fn a_process_with_an_older_record_does_not_roll_back_the_file() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("address-records");
    let [old, new] = [1, 2].map(|port| Record::sign(&secret(1), port.into(), routes("", port)));
    let of_stranger = Record::sign(&secret(2), 1, routes("", 3));
    for record in [&old, &new, &old, &of_stranger] {
        holding(record).merge_into(&path, &[new.key]).unwrap();
    }
    assert_eq!(AddressRecords::load(&path), holding(&new));
}

#[test]
fn a_replica_replaces_a_record_that_it_signed_while_its_clock_was_ahead() {
    let ahead = Record::sign(&secret(1), 1000, routes(RELAY, 1));
    let mut own = holding(&ahead);
    let mut of_peer = holding(&ahead);
    own.sign(&secret(1), routes(RELAY, 1), 2000);
    assert_eq!(own, of_peer, "unchanged routes need no new record");
    own.sign(&secret(1), routes("", 2), 5);
    assert!(of_peer.add(&own.to_text()));
    assert_eq!(of_peer.relay_of(&ahead.key), None);
}

#[test]
fn a_liar_cannot_offer_plain_http_public_relays_or_endless_relays() {
    let offer = |version: u32, relay: &str| {
        Record::sign(&secret(1), version.into(), Routes { relay: Some(relay.into()), addresses: Vec::new() })
    };
    let key = offer(0, RELAY).key;
    for relay in ["http://192.0.2.1", "public", "https://example.org/path"] {
        assert_eq!(holding(&offer(0, relay)).relay_of(&key), None);
    }
    let mut records = AddressRecords::default();
    assert!(!records.add(&offer(0, "https://example.org,c=0").text), "a comma would add a hint to a link");
    for version in 0..=RELAY_CHANGES_MAX {
        assert!(records.add(&offer(version, &format!("https://r{version}.example.org")).text));
        assert_eq!(records.relay_of(&key).is_some(), version < RELAY_CHANGES_MAX);
    }
}
