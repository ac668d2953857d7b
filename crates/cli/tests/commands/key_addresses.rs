//! Replicas without a public address, on loopback. `cargo xtask check` runs these tests with NAT
//! traversal. In a build without it, these tests check the explanation instead.

use crate::PROGRAM;
use crate::own_machines::{PEOPLE, agree_on_a_committee, done, texts};
use outvote_chat::Invitation;
use outvote_operator::overlay::IS_AVAILABLE;
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, free_ports, until, until_is, wait_for_quorum,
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
    let (stage, port) = (Stage::new(PROGRAM), free_ports());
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

    // Without the relay, a restarted replica finds the others at the addresses that it saved.
    until_is(&4, || {
        let saved = fs::read_to_string(stage.path("dee/data/peers")).unwrap();
        saved.lines().filter(|line| line.contains(".outvote.alt")).count()
    });
    ada.stop();
    others.pop().unwrap().stop();
    let _dee = Running::start(&stage, "dee");
    wait_for_quorum(&stage, "ben");
    stage.done(&words("chat send lobby again --home ben"));
    until_is(&["hello", "again"], || texts(&stage, "lobby", "dee"));
    until_doctor_says(&stage, "dee", &["the relay is unreachable", "replica 0: path", "to 1: direct"]);
    // These operators have neither public addresses nor identity files.
    let advice = ["doctor", "status"].map(|command| stage.run(&[command, "--home", "dee"]).out).concat();
    assert!(!["firewall", "HOST:PORT", "NEW.json"].iter().any(|word| advice.contains(word)), "{advice}");
    until_doctor_says(&stage, "dee", &["no relay may lead to it", "`outvote gather --invite --replace 0`"]);

    // A command that knows no route at all goes through its own replica.
    let (stripped, config) = (stage.path("stripped"), "config/config.toml");
    ["config", "data"].iter().for_each(|name| fs::create_dir_all(stripped.join(name)).unwrap());
    for file in [config, "config/committee.toml", "data/forwarding"] {
        fs::copy(stage.path("dee").join(file), stripped.join(file)).unwrap();
    }
    until_is(&json!([false, true, true, true]), || {
        let status: serde_json::Value =
            serde_json::from_str(&stage.run(&words("status --home stripped --output json")).out).unwrap();
        (0..4).map(|id| status["replicas"][id]["reachable"].clone()).collect::<serde_json::Value>()
    });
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

    done(&stage, &words("init --home ben --address ben.example.org:4100"));
    assert_refused(&stage, "init --home ben --again", "--address");
}
