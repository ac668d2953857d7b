//! Tests joining an invitation-only chat through the command line.

use crate::PROGRAM;
use crate::own_machines::{done, texts};
use crate::released::{holds, read, second_release, unpacked, with_snapshot};
use outvote::NodeDir;
use outvote_chat::{Invitation, NEWEST_RULES};
use outvote_testkit::{PATIENCE, Running, Stage, free_ports, until, until_is};
use serde_json::Value;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};

/// Starts four replicas in the folder `net`, and gives the port of the first one's page.
pub(crate) fn start(stage: &Stage, more: &[&str]) -> (Vec<Running>, u16) {
    let port = free_ports();
    done(stage, &[&["testnet", "-o", "net", "--starting-port", &port.to_string()], more].concat());
    let running: Vec<_> = (0..4).map(|id| Running::start(stage, &format!("net/replica-{id}"))).collect();
    running.iter().for_each(|replica| drop(replica.says(&["serves"])));
    (running, port)
}

/// Sends a request, and leaves the connection open.
pub(crate) fn request(port: u16, line: &str, header: &str, body: &str) -> TcpStream {
    let mut page = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap();
    page.set_read_timeout(Some(PATIENCE)).unwrap();
    let head = format!("Host: 127.0.0.1\r\nConnection: close\r\nContent-Length: {}\r\n{header}", body.len());
    write!(page, "{line} HTTP/1.0\r\n{head}\r\n{body}").unwrap();
    page
}

/// The status and the body.
pub(crate) fn answer(mut page: TcpStream) -> (u16, String) {
    let mut bytes = Vec::new();
    page.read_to_end(&mut bytes).unwrap();
    let text = String::from_utf8_lossy(&bytes);
    (text[9..12].parse().unwrap(), text.split_once("\r\n\r\n").unwrap().1.into())
}

pub(crate) fn get(port: u16, path: &str) -> (u16, String) {
    answer(request(port, &format!("GET {path}"), "", ""))
}

/// Runs `outvote chat` in this directory, expects success, and returns the output.
pub(crate) fn chat(stage: &Stage, home: &str, words: &[&str]) -> String {
    stage.done(&[&["chat"], words, &["--home", home]].concat()).out
}

/// Returns the link with which the owner of the replica in this directory joins.
pub(crate) fn owner_link(stage: &Stage, home: &str) -> String {
    chat(stage, home, &["owner-link"]).lines().next().unwrap().into()
}

/// Like `owner_link`, and waits until the four replicas from this HTTP port on know the link.
pub(crate) fn known_owner_link(stage: &Stage, home: &str, port: u16) -> String {
    let link = owner_link(stage, home);
    until_link_is_open(&link, port..port + 4);
    link
}

/// Waits until the replicas with these HTTP ports have executed the registration of the first owner
/// link, which the replica in this directory submits by itself.
pub(crate) fn until_owner_link_is_open(stage: &Stage, home: &str, ports: impl IntoIterator<Item = u16>) {
    let key = NodeDir::new(stage.path(home)).keys().unwrap().consensus;
    until_is_open(&Invitation::of_machine(outvote::Digest::ZERO, &key), ports);
}

/// Waits until the replicas with these HTTP ports have executed the registration of an owner link.
pub(crate) fn until_link_is_open(link: &str, ports: impl IntoIterator<Item = u16>) {
    until_is_open(&Invitation::parse(link).unwrap(), ports);
}

fn until_is_open(link: &Invitation, ports: impl IntoIterator<Item = u16>) {
    let key = link.ticket.public_key().to_hex();
    for port in ports {
        until("the owner link is registered", PATIENCE, || {
            get(port, &format!("/api/v1/invitations/{key}")).1.contains("\"open\"").then_some(())
        });
    }
}

// G31, G32
#[test]
#[ignore = "slow"]
fn an_owner_gets_a_link_that_no_log_contains_and_invites_a_friend() {
    let stage = Stage::new(PROGRAM);
    let (mut running, port) = start(&stage, &[]);
    fs::create_dir(stage.path("eve")).unwrap();
    fs::copy(stage.path("net/committee.toml"), stage.path("eve/committee.toml")).unwrap();
    for words in [["register", "eve"], ["history", "lobby"]] {
        let refused = stage.run(&[&["chat"], &words[..], &["--home", "eve"]].concat());
        assert!(refused.code == 3 && refused.err.contains("outvote chat join LINK --as NAME"), "{refused:?}");
    }
    assert!(!stage.path("eve/client/identities/eve.key").exists());

    running[0].says(&["outvote chat owner-link --home"]);
    let link = known_owner_link(&stage, "net/replica-0", port);
    let restart = |running: &mut Vec<Running>| {
        running.remove(0).stop();
        running.insert(0, Running::start(&stage, "net/replica-0"));
    };
    restart(&mut running);
    running[0].says(&["outvote chat owner-link --home"]);
    assert_eq!(known_owner_link(&stage, "net/replica-0", port), link);
    let nameless = stage.run(&["join", &link, "--home", "ada"]);
    assert!(nameless.code == 2 && nameless.err.contains("--as NAME"), "{nameless:?}");
    assert!(
        done(&stage, &["join", &link, "--as", "ada", "--home", "ada"]).contains("you are in lobby as ada")
    );
    let late = stage.run(&["chat", "join", &link, "--as", "eve", "--home", "eve"]);
    assert!(late.code == 3 && late.err.contains("is used up"), "{late:?}");

    let made = chat(&stage, "ada", &["invite", "lobby", "--people", "1"]);
    let invited = made.lines().next().unwrap();
    let taken = stage.run(&["join", invited, "--as", "ada"]);
    assert!(taken.code == 3 && taken.err.contains("the name \"ada\" is already taken"), "{taken:?}");
    assert!(!stage.path("outvote-chat/client/identities/ada.key").exists());
    assert!(done(&stage, &["join", invited, "--as", "ben"]).contains("as ben, invited by ada"));
    chat(&stage, "outvote-chat", &["send", "lobby", "here I am"]);
    until_is(&["here I am"], || texts(&stage, "lobby", "ada"));
    gets_another_users_receipt(&stage, "ada");
    // A machine's own home reads open rooms without a name.
    until_is(&["here I am"], || texts(&stage, "lobby", "net/replica-3"));
    gets_another_users_receipt(&stage, "net/replica-3");

    // Scripts: by the machines that are left, and where there is none by who may invite.
    for name in ["cy", "dee", "dee", "fay"] {
        chat(&stage, "net", &["register", name]);
    }
    assert_eq!(stage.run(&["chat", "register", "gus", "--home", "eve"]).code, 3);
    chat(&stage, "ada", &["register", "gus"]);
    assert!(chat(&stage, "ada", &["members", "lobby", "--as", "gus"]).contains("ben"));
    imports_under_her_own_name(&stage);

    until("the first replica knows of Ada", PATIENCE, || {
        let key = Invitation::parse(&link)?.ticket.public_key().to_hex();
        get(port, &format!("/api/v1/invitations/{key}")).1.contains("used-up").then_some(())
    });
    restart(&mut running);
    running[0].says(&["serves"]);
    running.remove(0).stop();
    for id in 0..4 {
        let log = fs::read_to_string(stage.path(&format!("net/replica-{id}/log.txt"))).unwrap();
        let token = fs::read_to_string(stage.path(&format!("net/replica-{id}/keys/http.token"))).unwrap();
        assert!(!log.contains("/#") && !log.contains(token.trim()), "{log}");
        assert!(id > 0 || !log.contains("owner-link"), "this replica has an owner: {log}");
    }

    // The holder of a replica's key gets in again, and can invite others.
    let next = chat(&stage, "net/replica-0", &["owner-link"]);
    assert!(next.contains("already has an owner") && !next.contains(&link), "{next}");
    done(&stage, &["join", next.lines().next().unwrap(), "--as", "hal", "--home", "hal"]);
    assert!(chat(&stage, "hal", &["invite", "lobby"]).contains("/#"));
}

fn gets_another_users_receipt(stage: &Stage, home: &str) {
    let index = stage.json(&["chat", "history", "lobby", "--home", home])["messages"][0]["index"].to_string();
    chat(stage, home, &["show", "lobby", &index, "--receipt", "receipt.json"]);
    let verdict = stage.json(&["receipt", "verify", "receipt.json", "--committee", "net/committee.toml"]);
    assert_eq!(verdict["message"]["text"], "here I am", "{verdict}");
}

fn imports_under_her_own_name(stage: &Stage) {
    let log = "[09:00] <ada> a question\n[09:01] <ben> an answer\n[09:02] <oak> a regret\n";
    fs::write(stage.path("2015-02-04.log"), log).unwrap();
    let import = |file: &str| {
        stage.json(&["chat", "import", file, "--room", "past", "--public", "--home", "ada", "--as", "ada"])["posted"]
            .clone()
    };
    assert_eq!(import("2015-02-04.log"), 3);
    let history = || chat(stage, "ada", &["history", "past"]);
    let lines = "09:00 ada: a question\n09:01 ben (via ada): an answer\n09:02 oak (via ada): a regret";
    until("the lines stand, and none passes for Ben's own", PATIENCE, || {
        history().contains(lines).then_some(())
    });
    fs::write(stage.path("saved.txt"), history()).unwrap();
    fs::write(stage.path("saved.json"), chat(stage, "ada", &["history", "past", "--output", "json"]))
        .unwrap();
    assert_eq!([import("saved.txt"), import("saved.json")], [0, 0]);
    chat(stage, "ada", &["delete", "past", "2", "--as", "ada"]);
    until("it is deleted", PATIENCE, || (!history().contains("a regret")).then_some(()));
    assert_eq!(import("2015-02-04.log"), 0, "no import brings it back");
}

// G2, G31
#[test]
#[ignore = "slow"]
fn a_released_chat_becomes_invitation_only_without_locking_out_existing_users() {
    let stage = with_snapshot();
    let release = second_release();
    let (_running, port) = start(&stage, &["--from", "chat.snapshot"]);
    let old = unpacked(&release, "demo");
    fs::create_dir_all(stage.path("net/client/identities")).unwrap();
    for key in ["ada.key", "ben.key"].map(|name| format!("client/identities/{name}")) {
        fs::copy(old.path(&format!("demo/{key}")), stage.path(&format!("net/{key}"))).unwrap();
    }
    crate::released::wait_for_rules(port, NEWEST_RULES);
    let link = known_owner_link(&stage, "net/replica-1", port);
    assert_eq!(get(port, "/api/v1/rules").1, format!("{{\"version\":{NEWEST_RULES}}}"));
    assert_eq!(get(port, "/api/v1/rooms/lobby/messages").0, 403);
    for (room, name) in [("lobby", "ada"), ("ubuntu", "ada"), ("circle", "ben")] {
        let now =
            chat(&stage, "net", &["history", room, "--as", name, "--limit", "1000", "--output", "json"]);
        let before = read(release.join(format!("expected/{room}.json")));
        assert!(holds(&serde_json::from_str::<Value>(&now).unwrap(), &before), "{room}");
        chat(&stage, "net", &["send", room, "still here", "--as", name]);
    }
    assert!(chat(&stage, "net", &["join", &link, "--as", "ben"]).contains("the operator of a replica"));
}
