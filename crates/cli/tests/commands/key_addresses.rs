//! Replicas without a public address, on loopback. `cargo xtask check` runs these tests with NAT
//! traversal. In a build without it, these tests check the explanation instead.

use crate::PROGRAM;
use crate::gather::{answer, token_on};
use crate::own_machines::{PEOPLE, agree_on_a_committee, done, texts};
use outvote_chat::Invitation;
use outvote_chat_client::ChatClient;
use outvote_operator::NatTraversal;
use outvote_operator::common::home_dir::HomeDir;
use outvote_operator::overlay::{IS_AVAILABLE, contact_of};
use outvote_testkit::{
    PATIENCE, Running, Stage, Terminal, all_reach_each_other, free_ports, until, until_is, wait_for_quorum,
};
use serde_json::json;
use std::fs;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn assert_refused(stage: &Stage, line: &str, expected: &str) {
    let ended = stage.run(&words(line));
    assert!(ended.code == 2 && ended.err.contains(expected), "{line}: {ended:?}");
}

fn until_doctor_says(stage: &Stage, home: &str, expected: &[&str]) {
    until(&format!("doctor says {expected:?}"), PATIENCE, || {
        let said = stage.run(&["doctor", "--home", home]).out;
        expected.iter().all(|words| said.contains(words)).then_some(())
    });
}

#[test]
fn four_replicas_and_a_guest_find_each_other_through_a_members_relay() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports();
    if !IS_AVAILABLE {
        return assert_refused(&stage, "init --home ada --relays none", "--features overlay");
    }
    let relay = format!("http://127.0.0.1:{port}");
    let init = |(name, id): (&str, u16)| {
        let ports = format!("--listen 127.0.0.1:{} --http 127.0.0.1:{}", port + 100 + id, port + id);
        done(&stage, &words(&format!("init --home {name} --relays {relay} {ports}"))).trim().to_owned()
    };
    let identities: Vec<_> = PEOPLE.into_iter().zip(0..).map(init).collect();
    assert!(identities[0].contains(".outvote.alt:4100@"), "{identities:?}");
    agree_on_a_committee(&stage, &identities);
    let with_relay = format!("start --with-parent --home ada --https 127.0.0.1:{port} --behind-proxy");
    let ada = Running::of(stage.command(&words(&with_relay)), &stage, "ada");
    let mut others = Vec::from(["ben", "cy", "dee"].map(|home| Running::start(&stage, home)));
    all_reach_each_other(&stage, "dee");
    let direct = json!([0, 1, 2].map(|id| json!({"id": id, "path": "direct"})));
    until_is(&direct, || stage.json(&words("status --home dee"))["paths"].clone());
    until_doctor_says(&stage, "dee", &[&format!("relay {relay}: it works"), "only one independent relay"]);

    stage.done(&words("chat register ben --home ben"));
    let invitation = stage.json(&words("chat invite lobby --home ben"));
    let link = invitation["link"].as_str().unwrap();
    assert_eq!(Invitation::replicas_in(link).len(), 3);
    assert_eq!(
        Invitation::hints_in(link),
        [format!("relay={relay}"), format!("udp=127.0.0.1:{}", port + 101)]
    );
    assert!(link.starts_with(Invitation::NO_WEB_ADDRESS), "{link}");
    let join = format!("join {link} --as eve --home eve");
    assert_refused(&stage, &join, &format!("To agree, add --relays {relay}"));
    stage.done(&words(&format!("{join} --relays {relay}")));
    stage.done(&words("chat send lobby hello --home eve"));
    check_that_a_bot_uses_its_transport(&stage, &relay);

    // Without the relay, a restarted replica finds the others at the addresses that it saved.
    until_is(&4, || {
        let saved = fs::read_to_string(stage.path("dee/data/peers")).unwrap();
        saved.lines().filter(|line| line.contains(".outvote.alt")).count()
    });
    ada.stop();
    others.pop().unwrap().stop();
    let dee = Running::start(&stage, "dee");
    wait_for_quorum(&stage, "ben");
    stage.done(&words("chat send lobby again --home ben"));
    until_is(&["hello", "again"], || texts(&stage, "lobby", "dee"));
    until_doctor_says(&stage, "dee", &["the relay is unreachable", "replica 0: path", "to 1: direct"]);
    // These operators have neither public addresses nor identity files.
    let advice = ["doctor", "status"].map(|command| stage.run(&[command, "--home", "dee"]).out).concat();
    assert!(!["firewall", "HOST:PORT", "NEW.json"].iter().any(|word| advice.contains(word)), "{advice}");
    until_doctor_says(&stage, "dee", &["no relay may lead to it", "`outvote gather --invite --replace 0`"]);

    // A command that knows no route at all goes through its own replica.
    let stripped = stage.path("stripped");
    let config = "config/config.toml";
    ["config", "data"].iter().for_each(|name| fs::create_dir_all(stripped.join(name)).unwrap());
    for file in [config, "config/committee.toml", "data/forwarding"] {
        fs::copy(stage.path("dee").join(file), stripped.join(file)).unwrap();
    }
    until_is(&json!([false, true, true, true]), || {
        let status: serde_json::Value =
            serde_json::from_str(&stage.run(&words("status --home stripped --output json")).out).unwrap();
        (0..4).map(|id| status["replicas"][id]["reachable"].clone()).collect::<serde_json::Value>()
    });
    assert!(!dee.said().contains("cannot count the senders"), "{}", dee.said());
    check_that_the_guest_follows(&stage, dee, port + 3);
}

fn check_that_a_bot_uses_its_transport(stage: &Stage, relay: &str) {
    let dir = HomeDir::new(stage.path("eve")).dir();
    let transport = NatTraversal::for_client(&dir.committee().unwrap(), &[relay.into()]).unwrap();
    let rooms = tokio::runtime::Runtime::new().unwrap().block_on(async {
        ChatClient::open(dir.transport(transport), "eve").await.unwrap().rooms().await.unwrap()
    });
    assert!(rooms.iter().any(|room| room.name == "lobby"), "{rooms:?}");
}

/// The link named one replica's address and the relay, which is down by now.
fn check_that_the_guest_follows(stage: &Stage, dee: Running, web_port: u16) {
    until_is(&["hello", "again"], || texts(stage, "lobby", "eve"));
    // H35: this copy knows no direct address, and the others wait for its relay.
    copy_settings(stage, "ada", "backup");
    let rival = stage.run(&words("restore backup --successor --home rival"));
    let expected = ["find this machine's relay", "3 of its 4 replicas are running"];
    assert!(rival.code == 2 && expected.iter().all(|text| rival.err.contains(text)), "{rival:?}");

    dee.stop();
    let host = format!("localhost:{web_port}");
    let start =
        format!("start --with-parent --home dee --https {host} --behind-proxy --relays https://{host}");
    let _dee = Running::of(stage.command(&words(&start)), stage, "dee");
    until("the guest has the new relay and web address", PATIENCE, || {
        stage.run(&words("committee fetch --home eve"));
        let has_host = |file| fs::read_to_string(stage.path(file)).is_ok_and(|text| text.contains(&host));
        (has_host("eve/client/address-records") && has_host("eve/client/committee.toml")).then_some(())
    });
    let contact = contact_of(&stage.path("eve"), Default::default()).unwrap();
    assert!(contact.relays.contains(&format!("https://{host}")), "{contact:?}");
}

fn copy_settings(stage: &Stage, home: &str, backup: &str) {
    for part in ["config", "keys"] {
        let target = stage.path(backup).join(part);
        fs::create_dir_all(&target).unwrap();
        for entry in fs::read_dir(stage.path(home).join(part)).unwrap().flatten() {
            fs::copy(entry.path(), target.join(entry.file_name())).unwrap();
        }
    }
}

// H35
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_guest_and_an_outdated_backup_find_the_others_after_the_founder_is_lost() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports();
    if !IS_AVAILABLE {
        return assert_refused(&stage, "init --home ada --relays none", "--features overlay");
    }
    let terminal = |line: &str| Terminal::start(&stage, Some((100, 400)), &words(line));
    let gather = |command: &str, id: u16| {
        let name = PEOPLE[usize::from(id)];
        let listen = port + 100 + id;
        let http = port + id;
        terminal(&format!(
            "{command} --home {name} --name {name} --listen 127.0.0.1:{listen} --http 127.0.0.1:{http} \
             --relays none --no-mdns --no-port-mapping"
        ))
    };
    let ada = gather("gather", 0);
    let token = token_on(&ada);
    // The backup knows none of the others' keys.
    copy_settings(&stage, "ada", "backup");
    let others = [1, 2, 3].map(|id| gather(&format!("gather {token}"), id));
    others.iter().chain([&ada]).for_each(|one| answer(one, "exactly these codes? [y/n]", "y"));
    others.iter().chain([&ada]).for_each(|one| drop(one.until_shown("The cluster is byzantine")));
    let saved = || fs::read_to_string(stage.path("ada/data/address-records")).unwrap_or_default();
    until_is(&4, || saved().lines().count());
    stage.done(&words("chat register ada --home ada"));
    let invitation = stage.json(&words("chat invite lobby --home ada"));
    drop(ada);

    stage.done(&["join", invitation["link"].as_str().unwrap(), "--as", "eve", "--home", "eve"]);
    assert_refused(&stage, "restore backup --successor --home new", "3 of its 4 replicas are running");
    let restoring = terminal("restore backup --yes --home new");
    let peers = stage.path("new/data/peers");
    restoring.until_shown("Its replica directory will be");
    // These addresses stand in for a relay or mDNS, which lead from a key to its machine.
    until("the restored replica listens", PATIENCE, || peers.exists().then_some(()));
    fs::copy(stage.path("ada/data/peers"), peers).unwrap();
    restoring.until_shown("votes again");
}

#[test]
fn relays_are_validated_and_saved() {
    let stage = Stage::new(PROGRAM);
    assert_refused(&stage, "init --home ada", "--address");
    if !IS_AVAILABLE {
        return assert_refused(&stage, "init --home ada --relays public", "--features overlay");
    }
    assert_refused(&stage, "init --home ada --relays relay.example.org", "is not a relay");
    assert_refused(&stage, "init --home ada --relays none,public", "cannot be combined");
    assert_refused(&stage, "init --home ada --relays none --relay-ca missing.pem", "missing.pem");
    assert!(!stage.path("ada").exists());

    let identity = done(&stage, &words("init --home ada --relays https://Relay.example.org/"));
    let saved = || stage.json(&words("config show --home ada"))["overlay"].clone();
    assert_eq!(
        saved(),
        json!({"relays": ["https://relay.example.org"], "mdns": false, "port_mapping": false})
    );
    assert_eq!(done(&stage, &words("init --home ada --again --relays none")), identity);
    assert_eq!((&saved()["relays"], &saved()["ignore_member_relays"]), (&json!([]), &json!(true)));

    let path = stage.path("ada/config/config.toml");
    let text = fs::read_to_string(&path).unwrap();
    fs::write(&path, text.replace("mdns", "mnds")).unwrap();
    assert_refused(&stage, "config check --home ada", "did you mean `mdns`");
    fs::write(&path, text.replace("relays = []", "relays = [\"junk\"]")).unwrap();
    assert_refused(&stage, "config check --home ada", "overlay.relays");

    let identity = done(&stage, &words("init --home ben --address ben.example.org:4100"));
    assert_eq!(done(&stage, &words("init --home ben --again")), identity);
}
