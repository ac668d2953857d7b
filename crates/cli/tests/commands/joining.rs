//! Joining a chat with nothing but an invitation link.

use crate::PROGRAM;
use crate::door::{chat, start};
use crate::own_machines::{done, public_parts, texts};
use crate::released::with_snapshot;
use outvote::replica::Network;
use outvote::{CommitteeFile, Digest, KeyPair, PublicKey};
use outvote_chat::Invitation;
use outvote_node::public_url;
use outvote_operator::common::clock::corrected;
use outvote_operator::common::home_dir::HomeDir;
use outvote_session::chain_selection::Anchor;
use outvote_session::handovers::{handovers_in, with_handovers};
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, cannot_be_done_here, clock_library, ended, free_ports,
    until, until_is,
};
use outvote_util::clock::now_us;
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};

const HOUR_US: u64 = 3_600_000_000;

fn committee_in(stage: &Stage, directory: &str) -> CommitteeFile {
    CommitteeFile::parse(&fs::read_to_string(stage.path(directory).join("committee.toml")).unwrap()).unwrap()
}

fn invite(stage: &Stage, home: &str, room: &str) -> String {
    chat(stage, home, &["invite", room, "--people", "20"]).lines().next().unwrap().into()
}

#[test]
#[ignore = "slow"]
fn a_link_is_enough_to_join_after_it_is_reformatted_or_the_members_change() {
    let stage = Stage::new(PROGRAM);
    let (mut running, port) = start(&stage, &[]);
    chat(&stage, "net/replica-0", &["register", "ada"]);
    let link = invite(&stage, "net/replica-0", "lobby");

    links_lead_to_the_inviters_machine(&stage, port);
    later_commands_find_the_directory(&stage, &link);
    links_without_replicas_still_work(&stage, &link, port);
    a_wrong_clock_does_not_change_the_lifetime(&stage);

    running.remove(0).stop();
    let liar = start_with_false_addresses(&stage, port);
    false_addresses_are_outvoted(&stage, &link);
    liar.stop();

    // Of the three replicas in the link, the first is replaced and the second goes offline.
    let _newcomer = replace_first_member(&stage);
    let _restarted = a_removed_members_web_app_stays_allowed_for_90_days(&stage, port, running.remove(1));
    running.remove(0).stop();
    stage.done(&["join", &link, "--as", "gus", "--home", "gus"]);
    assert_eq!(committee_in(&stage, "gus").committee.epoch().0, 1);
    chat(&stage, "gus", &["send", "lobby", "late"]);
    until_is(&["hello", "late"], || texts(&stage, "lobby", "gus"));
    a_later_link_names_its_committee(&stage);
}

// H30, H32
fn a_later_link_names_its_committee(stage: &Stage) {
    let link = invite(stage, "net/replica-2", "hut");
    let current = committee_in(stage, "gus");
    let anchor = Anchor::of(&current.committee);
    assert_eq!(Anchor::from_hints(&Invitation::hints_in(&link)), Some(anchor));
    let mut unknown = anchor;
    unknown.digest = Digest([7; 32]);
    let hints = [unknown.to_hint()];
    let replicas = Invitation::replicas_in(&link);
    let other = Invitation::parse(&link).unwrap().link_with_hints("https://127.0.0.1", "", &replicas, &hints);
    let refused = stage.run(&["join", &other, "--setup-only", "--home", "lee"]);
    assert!(refused.code == 1 && refused.err.contains("continues the committee of epoch 1"), "{refused:?}");
    // Lee is new, and Jo's directory is from the first epoch.
    for home in ["lee", "jo"] {
        done(stage, &["join", &link, "--setup-only", "--home", home]);
        assert_eq!(HomeDir::new(stage.path(home)).committee().unwrap(), current);
    }
}

fn links_lead_to_the_inviters_machine(stage: &Stage, port: u16) {
    chat(stage, "net/replica-2", &["register", "cy"]);
    chat(stage, "net/replica-2", &["create", "hut", "--public"]);
    let link = invite(stage, "net/replica-2", "hut");
    assert!(link.starts_with(&format!("http://127.0.0.1:{}/#", port + 2)), "{link}");
    assert_eq!(Invitation::replicas_in(&link), [102, 103, 100].map(|at| format!("127.0.0.1:{}", port + at)));
}

fn later_commands_find_the_directory(stage: &Stage, link: &str) {
    // A stopped demo in the same working directory does not get in the way.
    stage.testnet("outvote-demo");
    let (head, tail) = link.split_at(90);
    let mail = format!("> Come along: <{}\r\n> {tail}>.", head.replace('#', "%23"));
    assert!(done(stage, &["join", &mail, "--as", "eve"]).contains("as eve, invited by ada"));
    done(stage, &["chat", "send", "lobby", "hello"]);
    until_is(&["hello"], || texts(stage, "lobby", "net/replica-0"));
    assert_eq!(
        stage.json(&["status"])["cluster"],
        committee_in(stage, "net").committee.cluster_id().to_hex()
    );
    done(stage, &["chat", "join", link, "--as", "fay", "--home", "fay"]);
}

/// Released versions made links that only name the web app.
fn links_without_replicas_still_work(stage: &Stage, link: &str, port: u16) {
    let secret = Invitation::parse(link).unwrap().to_string();
    // Nothing serves HTTPS here, so this link only works through the replica's public port.
    done(stage, &["join", &format!("https://127.0.0.1:{port}/#{secret}"), "--as", "hal", "--home", "hal"]);
    let bare = stage.run(&["join", &secret, "--as", "ivy", "--home", "ivy"]);
    assert!(bare.code == 2 && bare.err.contains("--from HOST:PORT"), "{bare:?}");
    assert!(!stage.path("ivy").exists());
    done(
        stage,
        &["join", &secret, "--as", "ivy", "--home", "ivy", "--from", &format!("127.0.0.1:{}", port + 103)],
    );
}

fn a_wrong_clock_does_not_change_the_lifetime(stage: &Stage) {
    let Some(library) = clock_library() else {
        return cannot_be_done_here("a_wrong_clock_does_not_change_the_lifetime", "libfaketime");
    };
    for offset in ["-2h", "+2h"] {
        let earliest = now_us() + HOUR_US;
        let label = format!("clock {offset}");
        let mut invite = stage.command(&[
            "chat",
            "invite",
            "lobby",
            "--for",
            "1h",
            "--label",
            &label,
            "--home",
            "net/replica-0",
        ]);
        invite.env("LD_PRELOAD", &library).env("FAKETIME", offset).env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
        let made = ended(invite.output().unwrap());
        assert_eq!(made.code, 0, "{made:?}");
        let until_us = until("the link is listed", PATIENCE, || {
            let listed = stage.json(&["chat", "invitations", "lobby", "--home", "net/replica-0"]);
            listed["invitations"].as_array()?.iter().find(|one| one["label"] == label)?["until_us"].as_u64()
        });
        // A replica's report of its clock may be a moment old.
        assert!((earliest - HOUR_US / 60..=now_us() + HOUR_US).contains(&until_us), "{offset}: {until_us}");
    }
}

/// The first member claims that all others are at ports where nothing listens.
fn start_with_false_addresses(stage: &Stage, port: u16) -> Running {
    let path = stage.path("net/replica-0/config/committee.toml");
    let unused = free_ports();
    let mut text = fs::read_to_string(&path).unwrap();
    for id in 1..4 {
        text = text.replace(&format!(":{}\"", port + 100 + id), &format!(":{}\"", unused + id));
    }
    fs::write(path, text).unwrap();
    let liar = Running::start(stage, "net/replica-0");
    liar.says(&["serves"]);
    liar
}

fn false_addresses_are_outvoted(stage: &Stage, link: &str) {
    let invitation = Invitation::parse(link).unwrap();
    let truth = committee_in(stage, "net");
    let only_the_liar = invitation.link("https://127.0.0.1", "", &truth.addresses[..1]);
    let misled = stage.run(&["join", &only_the_liar, "--setup-only", "--home", "jo"]);
    assert!(misled.code == 1 && misled.err.contains("only 1 of this chat's replicas"), "{misled:?}");
    assert!(!stage.path("jo").exists(), "one member's addresses are not stored");
    assert!(done(stage, &["join", link, "--setup-only", "--home", "jo"]).contains("chat recover --home jo"));
    assert_eq!(committee_in(stage, "jo"), truth);

    let other =
        Invitation { cluster: Digest([7; 32]), ..invitation }.link("https://127.0.0.1", "", &truth.addresses);
    let refused = stage.run(&["join", &other, "--as", "kim", "--home", "kim"]);
    assert!(refused.code == 1 && refused.err.contains("serves a different chat"), "{refused:?}");
    let refused = stage.run(&["join", &other, "--setup-only", "--home", "jo"]);
    assert!(refused.code == 2 && refused.err.contains("for another chat"), "{refused:?}");
}

/// `replica` is replica 2, which is restarted.
fn a_removed_members_web_app_stays_allowed_for_90_days(
    stage: &Stage,
    port: u16,
    replica: Running,
) -> Running {
    let is_allowed = || {
        let mut stream =
            until("the replica listens", PATIENCE, || TcpStream::connect(("127.0.0.1", port + 2)).ok());
        let head =
            format!("GET /livez HTTP/1.0\r\nHost: 127.0.0.1\r\nOrigin: http://127.0.0.1:{port}\r\n\r\n");
        stream.write_all(head.as_bytes()).unwrap();
        std::io::read_to_string(stream).unwrap().contains("access-control-allow-origin")
    };
    assert!(is_allowed());
    let path = stage.path("net/replica-2/data/former-web-addresses");
    let saved = fs::read_to_string(&path).unwrap();
    let (address, until_us) = saved.trim().split_once(' ').unwrap();
    assert_eq!((until_us.parse::<u64>().unwrap() - now_us()) / HOUR_US, 90 * 24 - 1);
    fs::write(path, format!("a damaged line\n{address} {}\n", now_us())).unwrap();
    replica.stop();
    let restarted = Running::start(stage, "net/replica-2");
    assert!(!is_allowed());
    all_reach_each_other(stage, "net/replica-2");
    restarted
}

fn replace_first_member(stage: &Stage) -> Running {
    let port = free_ports();
    let [address, http] = [port + 100, port].map(|port| format!("127.0.0.1:{port}"));
    let identity = stage.json(&["init", "--home", "new", "--address", &address, "--http", &http]);
    fs::write(stage.path("new.json"), identity.to_string()).unwrap();
    fs::copy(stage.path("net/committee.toml"), stage.path("new/config/committee.toml")).unwrap();
    let newcomer = Running::start(stage, "new");
    done(stage, &["committee", "replace", "0", "new.json", "--yes", "--home", "net/replica-1"]);
    let change = until("the change is listed", PATIENCE, || {
        stage.json(&["status", "--home", "net/replica-1"])["changes"][0]["id"].as_str().map(String::from)
    });
    for home in ["net/replica-2", "net/replica-3"] {
        done(stage, &["committee", "approve", &change, "--yes", "--home", home]);
    }
    until("all members have entered the next epoch", PATIENCE, || {
        let status = stage.json(&["status", "--home", "net/replica-2"]);
        (status["epoch"] == 1 && status["entered"] == json!([0, 1, 2, 3])).then_some(())
    });
    newcomer
}

/// Answers one request like a web app with this committee file, and returns its URL.
fn web_app_with(committee_file: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let body = json!({"committee_file": committee_file});
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        BufReader::new(&stream).lines().find(|line| line.as_ref().unwrap().is_empty());
        write!(stream, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{body}").unwrap();
    });
    url
}

#[test]
#[ignore = "slow"]
fn a_link_leads_to_the_successor_of_its_cluster_only_if_the_handover_is_signed() {
    let stage = with_snapshot();
    let (running, _) = start(&stage, &["--from", "chat.snapshot"]);
    all_reach_each_other(&stage, "net");
    let file = committee_in(&stage, "net");
    let text = fs::read_to_string(stage.path("net/committee.toml")).unwrap();
    let handovers = handovers_in(&text).into_inner();
    let cluster = handovers[0].record.committee.cluster_id();
    let invitation = Invitation { cluster, ticket: KeyPair::from_seed([1; 32]), inviter: PublicKey([2; 32]) };
    let stopped = [format!("127.0.0.1:{}", free_ports())];
    let set_up = |home: &str, url: &str, replicas: &[String]| {
        stage.run(&["join", &invitation.link(url, "", replicas), "--setup-only", "--home", home])
    };
    let padded = with_handovers(&file.to_toml(), &[&handovers[..], &handovers[..]].concat());
    let mut unsigned = handovers.clone();
    unsigned[0].signature = None;
    let unsigned = with_handovers(&file.to_toml(), &unsigned);
    for (home, url, replicas) in [
        ("by-port", "https://127.0.0.1".into(), &file.addresses[..]),
        ("by-web", web_app_with(&text), &stopped),
        ("with-an-invented-handover", web_app_with(&padded), &stopped),
        ("with-a-withheld-signature", web_app_with(&unsigned), &stopped),
    ] {
        let found = set_up(home, &url, replicas);
        assert_eq!(found.code, 0, "{found:?}");
        assert_eq!(committee_in(&stage, home), file);
        let stored = fs::read_to_string(stage.path(home).join("committee.toml")).unwrap();
        assert_eq!(handovers_in(&stored).into_inner(), handovers);
    }
    // Now no replica can supply the signature.
    drop(running);
    let refused = set_up("forged", &web_app_with(&unsigned), &stopped);
    assert!(refused.code == 1 && refused.err.contains("serves a different chat"), "{refused:?}");
}

// H30
#[test]
fn the_anchor_in_a_link_from_the_web_app_is_understood() {
    let vectors: Value =
        serde_json::from_str(include_str!("../../../../apps/chat/vectors/links.json")).unwrap();
    let link = vectors["anchored_link"].as_str().unwrap();
    let anchor = Anchor::from_hints(&Invitation::hints_in(link)).unwrap();
    assert_eq!((anchor.epoch.0, anchor.digest), (3, Digest([0xab; 32])));
    assert_eq!(json!(Invitation::replicas_in(link)), vectors["replicas"]);
}

#[test]
fn a_public_identity_survives_being_pasted_into_a_message() {
    let stage = Stage::new(PROGRAM);
    let parts = public_parts(&stage, free_ports());
    let line = &parts[0];
    let json = fs::read_to_string(stage.path(&parts[1])).unwrap();
    let pretty = serde_json::to_string_pretty(&serde_json::from_str::<Value>(&json).unwrap()).unwrap();
    let create = |text: &[u8]| {
        fs::write(stage.path("pasted.txt"), text).unwrap();
        done(&stage, &["committee", "create", "pasted.txt", "--mode", "federated", "-o", "committee.toml"]);
        let file = committee_in(&stage, ".");
        fs::remove_file(stage.path("committee.toml")).unwrap();
        (file.committee.members.to_vec(), file.committee.initial_rules(), file.addresses, file.http)
    };
    for identity in [line, &json, &pretty] {
        let expected = create(identity.as_bytes());
        let (head, tail) = identity.split_at(76);
        for pasted in [
            format!("```json\n{identity}\n```"),
            format!("Ben, 10:42\nHere is mine: `{identity}`. 2 more to go!"),
            format!("\u{feff}“{}”", identity.replace("\":", "”:").replace('"', "“")),
            format!("{}\u{a0}\r\n", identity.replace(' ', "\u{a0}").replace('\n', "\r\n")),
            format!("> {head}\n> {}\n\nThanks", tail.replace('\n', "\n> ")),
            format!("\u{200e}{head}\u{200b}{}", tail.replace('_', "\\_")),
        ] {
            assert_eq!(create(pasted.as_bytes()), expected, "{pasted}");
        }
        let utf16: Vec<u8> =
            format!("\u{feff}{identity}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(create(&utf16), expected);
    }
}

#[test]
fn the_public_url_follows_from_the_settings() {
    for (http, hosts, address, expected) in [
        ("127.0.0.1:4000", &[][..], "ada.org:4100", None),
        ("127.0.0.1:4000", &["localhost", "chat.org", "b.org"], "ada.org:4100", Some("https://chat.org")),
        ("127.0.0.1:4000", &["ada.org"], "ada.org:4100", Some("https://ada.org")),
        (
            "127.0.0.1:4000",
            &["https://ada.org:8443/chat/"],
            "ada.org:4100",
            Some("https://ada.org:8443/chat"),
        ),
        ("0.0.0.0:4000", &["ada.lan"], "ada.lan:4100", Some("http://ada.lan:4000")),
        ("0.0.0.0:4000", &["chat.lan:4000"], "ada.lan:4100", Some("http://chat.lan:4000")),
        ("0.0.0.0:4000", &[], "ada.lan:4100", None),
        ("[::]:4000", &[], "[2001:db8::7]:4100", Some("http://[2001:db8::7]:4000")),
        ("192.0.2.7:4000", &[], "ada.lan:4100", Some("http://192.0.2.7:4000")),
    ] {
        let http_hosts = hosts.iter().map(ToString::to_string).collect();
        let network = Network { http: http.parse().unwrap(), http_hosts, ..Network::default() };
        assert_eq!(public_url(&network, address).as_deref(), expected, "{network:?}");
    }
}

#[test]
fn a_lying_replica_cannot_move_the_time_that_a_deadline_starts_from() {
    for (local, reported, expected) in [
        (0, vec![100, 101, 102], 101),
        (999, vec![100, 101, 5_000], 101),
        (999, vec![1, 100, 101], 100),
        (0, vec![100, 5_000], 100),
        (100, vec![100, 5_000], 100),
        (100, vec![5_000], 100),
        (100, vec![], 100),
    ] {
        assert_eq!(corrected(local, reported.clone(), 1), expected, "{local} {reported:?}");
    }
}
