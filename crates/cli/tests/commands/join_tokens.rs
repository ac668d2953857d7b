//! Tests invalid join tokens, and the limits of a valid one.

use crate::PROGRAM;
use crate::gather::{Machine, answer, token_on};
use outvote::committee::Member;
use outvote::membership::Learner;
use outvote::{Digest, PublicKey};
use outvote_crypto::{Ed25519, KeyPair, Scheme as _};
use outvote_node::joining::{
    InviterConnection, InviterRoute, JoinToken, OpenInvitation, applicant_of, sign_application,
};
use outvote_session::chain_selection::Anchor;
use outvote_testkit::{KillOnDrop, Running, Stage, Terminal, free_ports, wait_for_quorum};
use outvote_transport::{Limits, connect_client};
use outvote_types::joining::{JoinRefusal, JoinRequest, JoinResponse};
use outvote_types::news::{CopyRequest, CopyResponse, MembershipStatement};
use outvote_types::{Blob, BoundedVec, Domain, ToClient, ToReplica, WallTime, decode, encode};
use std::process::Stdio;

// H26
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_bad_token_has_its_own_exit_code_and_creates_nothing() {
    let stage = Stage::new(PROGRAM);
    let [ada, ben, nobody] = ["ada", "ben", "nobody"].map(|name| Machine::new(&stage, name));
    let at_ada = ada.gather(&[]);
    let text = token_on(&at_ada);
    let token = JoinToken::parse(&text.to_uppercase()).unwrap();
    let check = |text: &str, code: i32, reason: &str| {
        let ended = stage.run(&ben.arguments(&[text, "--timeout", if code == 4 { "0" } else { "60" }]));
        assert!(ended.code == code && ended.err.contains(reason), "{ended:?}");
        assert!(!stage.path("ben").exists());
    };
    let altered = |change: &dyn Fn(&mut JoinToken)| {
        let mut token = token.clone();
        change(&mut token);
        token.to_text()
    };
    let mistyped = |at: usize| {
        format!("{}{}{}", &text[..at], if &text[at..=at] == "0" { 1 } else { 0 }, &text[at + 1..])
    };
    assert!((0..text.len()).all(|at| JoinToken::parse(&mistyped(at)).is_err()));
    check(&mistyped(40), 2, "mistyped");
    check(&text[..text.len() - 8], 2, "incomplete");
    check(&format!("https://chat.example.org/#{}", &text[4..]), 2, "`outvote join 'LINK' --as NAME`");
    for command in [&["join"][..], &["chat", "join"], &["chat", "devices", "join"]] {
        let ended = stage.run(&[command, &[&text, "--home", "ben"]].concat());
        assert!(ended.code == 2 && ended.err.contains("`outvote gather TOKEN`"), "{ended:?}");
    }
    check(&text.replace("ov1-", "ov4-"), 2, "newer version");
    // H30: a token of a later epoch names its committee, which the inviter must prove.
    let mut anchor = Anchor::first(outvote::Digest([7; 32]));
    anchor.epoch = outvote_types::Epoch(1);
    let anchor = Some(anchor);
    let anchored = altered(&|token| token.anchor = anchor);
    assert_eq!(JoinToken::parse(&anchored).unwrap(), JoinToken { anchor, ..token.clone() });
    check(&anchored.replace("ov2-", "ov1-"), 2, "mistyped");
    check(&anchored, 1, "continues the committee of epoch 1");
    check(&altered(&|token| token.expires = WallTime(1)), 3, "expired on 1970-01-01");
    check(&altered(&|token| token.secret[0] ^= 1), 3, "revoked or replaced");
    check(&altered(&|token| token.route = InviterRoute::Host(nobody.address.clone())), 4, "cannot reach");
    let other_key = KeyPair::generate().unwrap().public_key();
    check(&altered(&|token| token.inviter = other_key), 4, "its key is not the expected one");

    // Without consent, nothing is contacted. The secret is wrong too, so no replica could start.
    let with_public_relays = altered(&|token| {
        token.secret[0] ^= 1;
        token.outside_relays = BoundedVec::truncated(vec!["public".into()]);
    });
    let has_overlay = outvote_operator::overlay::IS_AVAILABLE;
    check(&with_public_relays, 2, if has_overlay { "add --relays public" } else { "without NAT traversal" });
    if has_overlay {
        let with_members_relay = altered(&|token| {
            token.route = InviterRoute::Key(BoundedVec::default());
            token.member_relays = BoundedVec::truncated(vec![format!("https://{}", nobody.address)]);
        });
        check(&with_members_relay, 2, &format!("add --relays https://{}", nobody.address));
    }

    // The inviter decides by its own record, whatever the token says.
    let invitation = OpenInvitation::load(&stage.path("ada")).unwrap();
    drop(at_ada);
    OpenInvitation { expires: WallTime(1), ..invitation }.save(&stage.path("ada")).unwrap();
    let replica = Running::start(&stage, "ada");
    replica.says(&["replica 0 serves"]);
    check(&text, 3, "this token has expired");
    assert_ne!(token_on(&ada.gather(&[])), text);
    check(&text, 3, "revoked or replaced");
}

// H29
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_machine_joins_neither_a_demo_nor_a_cluster_that_lists_it_without_consent() {
    let stage = Stage::new(PROGRAM);
    let [ada, ben] = ["ada", "ben"].map(|name| Machine::new(&stage, name));
    let identities = [&ada, &ben].map(|machine| {
        stage.json(&machine.arguments(&["--print-code"]));
        machine.public_identity()
    });
    let file = "ada/config/committee.toml";
    stage.json(&["committee", "create", &identities[0], &identities[1], "--mode", "federated", "-o", file]);
    let port = free_ports().to_string();
    stage.json(&[
        "testnet",
        "-o",
        "net",
        "-n",
        "1",
        "--mode",
        "federated",
        "--demo",
        "--starting-port",
        &port,
    ]);
    for (home, reason) in [("ada", "you never confirmed"), ("net/replica-0", "is a demo")] {
        let inviter = Terminal::start(&stage, Some((100, 400)), &["gather", "--invite", "--home", home]);
        let ended = stage.run(&ben.arguments(&[&token_on(&inviter)]));
        assert!(ended.code == 3 && ended.err.contains(reason), "{ended:?}");
        assert!(!stage.path("ben/config/committee.toml").exists());
    }
}

// H29
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_machine_does_not_follow_a_handover_to_a_cluster_that_its_token_does_not_name() {
    let stage = Stage::new(PROGRAM);
    let [ada, ben] = ["ada", "ben"].map(|name| Machine::new(&stage, name));
    let at_ada = ada.gather(&[]);
    let cluster = JoinToken::parse(&token_on(&at_ada)).unwrap().cluster;
    wait_for_quorum(&stage, "ada");
    stage.done(&["chat", "register", "ada", "--home", "ada"]);
    drop(at_ada);
    stage.json(&["snapshot", "save", "--home", "ada", "-o", "saved"]);
    let port = free_ports().to_string();
    let alone = ["-n", "1", "--mode", "federated", "--starting-port", &port];
    stage.json(&[&["testnet", "-o", "successor", "--from", "saved"], &alone[..]].concat());
    let arguments = ["gather", "--invite", "--home", "successor/replica-0"];
    let inviter = Terminal::start(&stage, Some((100, 400)), &arguments);

    // The successor proves that it took over, but nobody has confirmed its keys.
    let token = JoinToken { cluster, ..JoinToken::parse(&token_on(&inviter)).unwrap() };
    let ended = stage.run(&ben.arguments(&[&token.to_text()]));
    assert!(ended.code == 3 && ended.err.contains("now runs another cluster"), "{ended:?}");
    assert!(!stage.path("ben").exists());
}

/// A machine that applies without running a replica.
struct Stranger {
    key: Ed25519,
    identity: Learner,
}

impl Stranger {
    fn new(number: u16) -> Self {
        let key = Ed25519::new(KeyPair::generate().unwrap());
        let link = KeyPair::generate().unwrap();
        let member = Member { consensus_key: key.public_key(), link_key: link.public_key() };
        let address = format!("127.0.0.1:{}", 1 + number);
        let name = format!("stranger{number}");
        Self { key, identity: Learner { member, address, http: String::new(), name } }
    }

    fn request(&self, token: &JoinToken) -> JoinRequest {
        let applicant = applicant_of(&self.identity).unwrap();
        let signed = sign_application(&self.key, &token.cluster, token.inviter, applicant);
        JoinRequest { secret: token.secret, applicant: Some(signed) }
    }

    async fn copy(&self, address: &str, cluster: &Digest, to: PublicKey) -> CopyResponse {
        let bytes = MembershipStatement::Query { to, fetch: None }.signing_bytes(&Domain::clients(cluster));
        let request =
            CopyRequest { requester: self.key.public_key(), fetch: None, signature: self.key.sign(&bytes) };
        let (mut reader, mut writer) = connect_client(address, to, &Limits::default()).await.unwrap();
        writer.send(&[encode(&ToReplica::Copy(request.into()))]).await.unwrap();
        loop {
            if let ToClient::Copied(response) = decode(&reader.next().await.unwrap().unwrap()).unwrap() {
                return *response;
            }
        }
    }
}

// H27, H28
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_token_alone_reads_nothing_and_gives_no_vote() {
    let stage = Stage::new(PROGRAM);
    let ada = Machine::new(&stage, "ada");
    let mut at_ada = ada.gather(&[]);
    let token = JoinToken::parse(&token_on(&at_ada)).unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let mut inviter = InviterConnection::new(ada.address.clone(), token.inviter);
    let mut apply = |request: JoinRequest| runtime.block_on(inviter.ask(&request));
    let refusal = |refusal| Ok(JoinResponse::Refused(refusal));

    let strangers: Vec<Stranger> = (0..8).map(Stranger::new).collect();
    for (count, stranger) in (1..).zip(&strangers) {
        let Ok(JoinResponse::Waiting(list)) = apply(stranger.request(&token)) else { panic!("{count}") };
        assert_eq!(list.applicants.len(), count);
    }
    assert_eq!(apply(Stranger::new(8).request(&token)), refusal(JoinRefusal::Full));
    assert_eq!(apply(Stranger::new(0).request(&token)), refusal(JoinRefusal::AddressTaken));
    let mut invalid = Stranger::new(9);
    invalid.identity.name = "\u{1b}[2J".into();
    assert_eq!(apply(invalid.request(&token)), refusal(JoinRefusal::InvalidIdentity));
    invalid.identity.name = String::new();
    invalid.identity.member.link_key = token.inviter;
    assert_eq!(apply(invalid.request(&token)), refusal(JoinRefusal::InvalidIdentity));
    let mut altered = strangers[0].request(&token);
    altered.applicant.as_mut().unwrap().applicant.name = Blob::new(b"ben".to_vec()).unwrap();
    assert!(apply(altered).is_err(), "an entry that its machine has not signed closes the connection");
    let ninth = Stranger::new(8).request(&token);
    assert!((0..10_000).any(|_| apply(ninth.clone()) == Ok(JoinResponse::Busy)), "updates are rate-limited");

    // The founder is being asked about three of the strangers, but has not answered.
    at_ada.until_shown("[y/n]");
    let copied = runtime.block_on(strangers[0].copy(&ada.address, &token.cluster, token.inviter));
    assert_eq!(copied, CopyResponse::Refused);
    let status = stage.json(&["status", "--home", "ada"]);
    assert!(status["replicas"].as_array().unwrap().len() == 1 && status["changes"][0].is_null(), "{status}");

    answer(&at_ada, "[y/n]", "n");
    assert_eq!(at_ada.ended(), Some(1));
    let at_ada = ada.gather(&[]);
    assert_ne!(token_on(&at_ada), token.to_text());
    assert_eq!(apply(strangers[0].request(&token)), refusal(JoinRefusal::UnknownToken));
}

// H27
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_chosen_name_that_is_taken_is_refused_and_a_default_one_gets_a_number() {
    let stage = Stage::new(PROGRAM);
    let [ada, ben, cy] = ["ada", "ben", "cy"].map(|name| Machine::new(&stage, name));
    let at_ada = ada.gather(&[]);
    let token = token_on(&at_ada);
    let mut with_name = ben.arguments(&[&token]);
    with_name[5] = "Ada";
    let ended = stage.run(&with_name);
    assert!(ended.code == 2 && ended.err.contains("is already called Ada"), "{ended:?}");

    let mut without_name = cy.arguments(&[&token]);
    without_name.drain(4..6);
    let mut command = stage.command(&without_name);
    command.env("USER", "ada");
    let _at_cy =
        KillOnDrop(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
    at_ada.until_shown("2 of 4 machines are here (ada, ada-2)");
}
