//! Today's program opens the replica directories that the tutorials of earlier releases have
//! written (`testing/released/README.md`).

use crate::{MY_CHAT, Process, TIMEOUT};
use my_chat::chat::{Chat, Command, Error, Message};
use outvote::prelude::*;
use outvote_testkit::{LINKS_ABOVE, free_ports};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use tempfile::TempDir;

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testing/released");
/// The first HTTP port in `typed.tgz`, and in `logic.tar.xz`.
const TYPED_PORT: u16 = 15_400;
const LOGIC_PORT: u16 = 9_400;
const LOGIC: &str = "bbc8af1b/logic.tar.xz";

fn unpacked(archive: &str) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    let mut tar = std::process::Command::new("tar");
    tar.arg("xf").arg(Path::new(RELEASED).join(archive));
    assert!(tar.current_dir(&directory).status().unwrap().success());
    fs::create_dir(directory.path().join("web")).unwrap();
    directory
}

/// Moves the four replicas in `cluster` to free ports, and returns their directories.
fn move_to_free_ports(directory: &Path, cluster: &str, stored_port: u16) -> [String; 4] {
    let port = free_ports();
    let homes = [0, 1, 2, 3].map(|id| format!("{cluster}/replica-{id}"));
    for home in &homes {
        for name in ["config.toml", "committee.toml"] {
            let path = directory.join(home).join("config").join(name);
            let mut text = fs::read_to_string(&path).unwrap();
            for offset in (0..4).flat_map(|id| [id, id + LINKS_ABOVE]) {
                let stored = format!(":{}\"", stored_port + offset);
                text = text.replace(&stored, &format!(":{}\"", port + offset));
            }
            fs::write(path, text).unwrap();
        }
    }
    homes
}

/// Runs today's program on each stored replica, and checks that all four get Ben's answer.
async fn continue_conversation(archive: &str, cluster: &str, stored_port: u16, stored: &[&str]) {
    let directory = unpacked(archive);
    run_and_answer(directory.path(), cluster, stored_port, stored).await;
}

/// Does the same for a cluster that is already unpacked.
async fn run_and_answer(directory: &Path, cluster: &str, stored_port: u16, stored: &[&str]) {
    let homes = move_to_free_ports(directory, cluster, stored_port);
    let _replicas = homes.each_ref().map(|home| {
        let arguments = format!("start --home {home} --with-parent");
        Process::start(MY_CHAT, directory, &arguments)
    });
    answer_as_ben(directory, cluster, stored).await;
    for home in &homes {
        let mut dump = std::process::Command::new(MY_CHAT);
        dump.args(["state", "dump", "messages", "--home", home]);
        dump.current_dir(directory).env_remove("OUTVOTE_HOME");
        outvote_testkit::until(&format!("{home} has every message"), TIMEOUT, || {
            let rows = String::from_utf8(dump.output().unwrap().stdout).unwrap();
            (rows.lines().count() == stored.len() + 1).then_some(())
        });
        if cluster.contains("unnamed") {
            let outcomes = directory.join(home).join("data/outcomes");
            outvote_testkit::until("the stored outcomes are deleted", TIMEOUT, || {
                (!outcomes.exists()).then_some(())
            });
        }
    }
}

/// Checks that Ben can answer Ada's stored messages, and then reads the whole conversation.
async fn answer_as_ben(directory: &Path, cluster: &str, stored: &[&str]) {
    let file = directory
        .join(cluster)
        .join("replica-0/config/committee.toml");
    // The recording gave Ben this key.
    let key = Arc::new(outvote::KeyPair::from_seed([2; 32]));
    let builder = Client::builder(outvote::read_committee(&file).unwrap());
    let builder = builder.identity(key).connect_timeout(TIMEOUT);
    let ben = builder.connect().await.unwrap().typed::<Chat>();
    let answer = Command::Send {
        to: "ada".into(),
        text: "after the upgrade".into(),
        seconds: 3600,
    };
    ben.execute(answer).await.unwrap();

    let from_ada = stored.iter().map(|text| format!("ada: {text}"));
    let expected: Vec<_> = from_ada.chain(["ben: after the upgrade".into()]).collect();
    let messages = ben.query_latest("ada".into()).await.unwrap();
    let oldest_first = messages.iter().rev();
    let lines = oldest_first.map(|message| format!("{}: {}", message.sender, message.text));
    assert_eq!(lines.collect::<Vec<_>>(), expected);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn the_conversation_of_each_released_tutorial_continues() {
    for release in ["6005dc19", "79c5a023", "bbc8af1b", "a24fd630"] {
        let archive = format!("{release}/typed.tgz");
        continue_conversation(&archive, "typed/net", TYPED_PORT, &["typed and stored"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_released_cluster_with_a_named_logic_continues() {
    for cluster in ["logic/named", "logic/adopted"] {
        continue_conversation(LOGIC, cluster, LOGIC_PORT, &["first", "second"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_released_cluster_in_the_middle_of_a_switch_continues() {
    continue_conversation(LOGIC, "logic/switching", LOGIC_PORT, &["first", "second"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_released_cluster_without_a_named_logic_continues() {
    continue_conversation(LOGIC, "logic/unnamed", LOGIC_PORT, &["first", "second"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_killed_cluster_without_a_named_logic_commits_its_prepared_block() {
    let stored = ["first", "second", "prepared and never committed"];
    let directory = unpacked(LOGIC);
    let directory = directory.path();
    let cluster = "logic/unnamed-killed";
    // The operators state that today's program handles the unexecuted commands as before.
    for id in 0..4 {
        fs::remove_file(directory.join(format!("{cluster}/replica-{id}/data/last-run.json")))
            .unwrap();
    }
    run_and_answer(directory, cluster, LOGIC_PORT, &stored).await;
}

/// The tutorial under the name of its logic in bbc8af1b, which gives every command the same result.
/// If it shouts, it stores each message in capitals, with the same result.
struct KeptName {
    shouts: bool,
}

impl StateMachine for KeptName {
    const PRIVATE: bool = Chat::PRIVATE;
    const FORGET_AFTER: Option<std::time::Duration> = Chat::FORGET_AFTER;

    type Command = Command;
    type Output = ();
    type Query = String;
    type Response = Vec<Message>;
    type Error = Error;

    fn apply(
        &self,
        at: &Context,
        command: Command,
        state: &mut StateWriter<'_>,
    ) -> Result<(), Error> {
        let mut command = command;
        if self.shouts
            && let Command::Send { text, .. } = &mut command
        {
            *text = text.to_uppercase();
        }
        Chat.apply(at, command, state)
    }

    fn query(&self, other: String, state: &StateReader<'_>) -> Result<Vec<Message>, Error> {
        Chat.query(other, state)
    }

    fn tables(&self, tables: &mut TableList) {
        Chat.tables(tables);
    }

    fn name(&self) -> Option<&str> {
        Chat.name()
    }

    fn logic(&self) -> Logic {
        Logic::named("dc994cd0b1290f36")
    }
}

/// Killed replicas have not saved their last blocks, and only the active logic may execute those.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_killed_cluster_continues_with_a_program_that_keeps_the_name_of_its_logic() {
    let directory = unpacked(LOGIC);
    let directory = directory.path();
    let cluster = "logic/named-killed";
    let mut replicas = Vec::new();
    for home in move_to_free_ports(directory, cluster, LOGIC_PORT) {
        let home = outvote::NodeDir::new(directory.join(home));
        let node =
            outvote::Node::open(home, KeptName { shouts: false }.into_application()).unwrap();
        replicas.push(node.start().await.unwrap());
    }
    answer_as_ben(directory, cluster, &["first", "second"]).await;
    for replica in replicas {
        replica.stop().await;
    }
}

#[test]
#[ignore = "slow"]
fn a_released_backup_without_a_named_logic_or_a_state_replays() {
    let directory = unpacked(LOGIC);
    let arguments = "restore --dry-run logic/unnamed-backup";
    Process::start(MY_CHAT, directory.path(), arguments).finish(0);
}

// E28
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn the_first_program_with_a_name_is_refused_if_it_changes_a_stored_outcome() {
    let directory = unpacked(LOGIC);
    for cluster in ["logic/unnamed", "logic/unnamed-killed"] {
        let [home, ..] = move_to_free_ports(directory.path(), cluster, LOGIC_PORT);
        let home = outvote::NodeDir::new(directory.path().join(home));
        let files = || {
            ["data/state.redb", "data/outcomes"]
                .map(|name| fs::read(home.root().join(name)).unwrap())
        };
        let before = files();
        let node = outvote::Node::open(home.clone(), KeptName { shouts: true }.into_application());
        let refusal = node.unwrap().start().await.unwrap_err().to_string();
        assert!(
            refusal.contains("(`Send`)") && refusal.contains("handles every command as before"),
            "{refusal}"
        );
        assert!(files() == before);
    }
}
