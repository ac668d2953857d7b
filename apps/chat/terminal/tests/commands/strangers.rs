//! Tests who still gets in while a stranger keeps the strangers' budget used up (G74).

use crate::PROGRAM;
use outvote::protocol::{Blob, Operation};
use outvote::{Client, CommitteeFile, KeyPair};
use outvote_chat_client::ChatClient;
use outvote_testkit::{
    PATIENCE, Running, Stage, all_reach_each_other, chat_goes_on, free_ports, until_async,
};
use std::sync::Arc;
use tokio::runtime::Runtime;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::time::timeout;

/// A part of the reason for a request that the replicas hold back.
const BUSY: &str = "tell this key to wait";

/// Sends ever smaller junk until none fits. The returned client keeps sending its last request, and
/// so takes whatever part of the budget comes back.
async fn use_up_budget(file: &CommitteeFile) -> Client {
    let mut last = None;
    for (count, bytes) in [(8, 60_000), (1, 60_000), (1, 6_000), (1, 1)] {
        let key = Arc::new(KeyPair::generate().unwrap());
        let client = last.insert(Client::builder(file.clone()).identity(key).connect().await.unwrap());
        let junk = Operation { author: None, query: false, payload: Blob::new(vec![255; bytes]).unwrap() };
        loop {
            let is_busy = async || client.is_told_busy().await.then_some(());
            tokio::select! {
                _ = client.start(vec![junk.clone(); count]).finished() => {}
                () = until_async("the stranger has to wait", PATIENCE, is_busy) => break,
            }
        }
    }
    last.unwrap()
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_stranger_delays_neither_an_operator_nor_the_answer_to_a_link_that_has_ended() {
    let stage = Stage::new(PROGRAM);
    stage.done(&["testnet", "-o", "net", "--starting-port", &free_ports().to_string()]);
    let homes = [0, 1, 2, 3].map(|id| format!("net/replica-{id}"));
    let _replicas = homes.each_ref().map(|home| Running::start(&stage, home));
    let chat = |id: usize, words: &[&str]| stage.run(&[&["chat"], words, &["--home", &homes[id]]].concat());
    chat_goes_on(&stage, &homes[0], "ada");
    let invited = chat(0, &["invite", "lobby", "--page", "https://chat.example.org/"]);
    let link = invited.out.lines().next().expect("a link");
    assert_eq!(chat(0, &["withdraw", link]).code, 0);

    let file =
        CommitteeFile::parse(&std::fs::read_to_string(stage.path("net/committee.toml")).unwrap()).unwrap();
    let runtime = Runtime::new().unwrap();
    let _stranger = runtime.block_on(use_up_budget(&file));

    let operator = chat(1, &["register", "ben"]);
    assert_eq!(operator.code, 0, "{operator:?}");
    // P27: Ben's request is authored by the link, but must not hold up his later ones.
    for (id, name) in [(1, "ben"), (2, "mia")] {
        let late = chat(id, &["join", link, "--as", name]);
        assert!(late.code == 3 && late.err.contains("was withdrawn"), "{late:?}");
    }

    ordinary_use_never_has_to_wait(&stage, &runtime, [&homes[0], &homes[1]]);

    // Ada invites Cy, and then bans him. His first rejection makes the replicas look him up again.
    assert_eq!(chat(0, &["register", "cy"]).code, 0);
    assert_eq!(chat(0, &["send", "lobby", "hello", "--as", "cy"]).code, 0);
    let ban = chat(0, &["ban", "lobby", "cy", "--as", "ada"]);
    assert_eq!(ban.code, 0, "{ban:?}");
    let text = "x".repeat(4_000);
    let waiting =
        (0..4).map(|_| chat(0, &["send", "lobby", &text, "--as", "cy"])).find(|sent| sent.code != 3);
    let waiting = waiting.expect("a banned user has to wait");
    assert!(waiting.code == 4 && waiting.err.contains(BUSY), "{waiting:?}");
    // A bot has no deadline, so it gets a notice instead.
    let (cy, mut notices) = open(&stage, &runtime, &homes[0], "cy");
    let notice = runtime.block_on(async {
        timeout(PATIENCE, async {
            tokio::select! {
                sent = cy.send("lobby", "hello") => panic!("the message has not waited: {sent:?}"),
                notice = notices.recv() => notice.unwrap(),
            }
        })
        .await
    });
    assert!(notice.unwrap().contains(BUSY));
}

/// Opens a user's client, and returns it with the notices about requests that have to wait.
fn open(stage: &Stage, runtime: &Runtime, home: &str, name: &str) -> (ChatClient, UnboundedReceiver<String>) {
    let client = runtime.block_on(ChatClient::open(stage.path(home), name)).unwrap();
    let (sender, notices) = unbounded_channel();
    client.on_notice(move |notice| {
        if notice.to_string().contains(BUSY) {
            let _ = sender.send(notice.to_string());
        }
    });
    (client, notices)
}

/// P17: the strangers' budget is used up, so a request that counted against it would wait.
fn ordinary_use_never_has_to_wait(stage: &Stage, runtime: &Runtime, [adas_home, bens_home]: [&str; 2]) {
    let as_ada = |words: &[&str]| {
        let done = stage.done(&[&["chat"], words, &["--home", adas_home]].concat());
        assert!(!done.err.contains(BUSY), "{done:?}");
    };
    let log: String = (0..2000).map(|number| format!("[10:00] <oak> message {number}\n")).collect();
    std::fs::write(stage.path("2026-12-14.log"), log).unwrap();
    as_ada(&["import", "2026-12-14.log", "--room", "talk"]);
    as_ada(&["invite", "talk", "ben"]);
    for number in 0..10 {
        as_ada(&["create", &format!("room {number}")]);
    }
    all_reach_each_other(stage, adas_home);
    let users = [(adas_home, "ada"), (bens_home, "ben")].map(|(home, name)| open(stage, runtime, home, name));
    let talk = async |client: &ChatClient| {
        for number in 0..20 {
            let index = client.send("talk", format!("message {number}")).await.unwrap();
            client.mark_read("talk", index).await.unwrap();
        }
        for room in client.rooms().await.unwrap() {
            client.history(&room.id, 100).await.unwrap();
        }
    };
    runtime
        .block_on(async {
            timeout(PATIENCE, async { tokio::join!(talk(&users[0].0), talk(&users[1].0)) }).await
        })
        .unwrap();
    assert!(users.iter().all(|(_, notices)| notices.is_empty()));
    // A replica lists every budget of which three quarters are used.
    for replica in all_reach_each_other(stage, adas_home) {
        let budgets = replica["used_up_budgets"].as_array().cloned().unwrap_or_default();
        assert!(budgets.iter().all(|budget| budget.to_string().contains("strangers")), "{budgets:?}");
    }
}
