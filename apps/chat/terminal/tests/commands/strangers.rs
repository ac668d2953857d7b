//! Tests who still gets in while a stranger keeps the strangers' budget used up (G74).

use crate::PROGRAM;
use outvote::protocol::{Blob, Operation};
use outvote::{Client, CommitteeFile, KeyPair};
use outvote_testkit::{PATIENCE, Running, Stage, chat_goes_on, free_ports, until_async};
use std::sync::Arc;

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
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _stranger = runtime.block_on(use_up_budget(&file));

    let operator = chat(1, &["register", "ben"]);
    assert_eq!(operator.code, 0, "{operator:?}");
    // P27: Ben's request is authored by the link, but must not hold up his later ones.
    for (id, name) in [(1, "ben"), (2, "mia")] {
        let late = chat(id, &["join", link, "--as", name]);
        assert!(late.code == 3 && late.err.contains("was withdrawn"), "{late:?}");
    }

    // Ada invites Cy, and then bans him. His first rejection makes the replicas look him up again.
    assert_eq!(chat(0, &["register", "cy"]).code, 0);
    let ban = chat(0, &["ban", "lobby", "cy", "--as", "ada"]);
    assert_eq!(ban.code, 0, "{ban:?}");
    let text = "x".repeat(4_000);
    let waiting =
        (0..4).map(|_| chat(0, &["send", "lobby", &text, "--as", "cy"])).find(|sent| sent.code != 3);
    let waiting = waiting.expect("a banned user has to wait");
    assert!(waiting.code == 4 && waiting.err.contains("tell this key to wait"), "{waiting:?}");
}
