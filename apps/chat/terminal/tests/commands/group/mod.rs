//! Polls, profiles and read marks on four real replicas. The parts share one cluster to save time.

mod bots;
mod polls;
mod profiles;
mod read_marks;
mod saved_result;
mod screen;

use super::devices::Waiting;
use crate::PROGRAM;
use outvote_chat_client::ChatClient;
use outvote_testkit::{Ended, PATIENCE, Running, Stage, all_reach_each_other, until};
use serde_json::Value;
use std::time::Instant;
use tokio::runtime::Runtime;

/// A client directory, and the user who acts in it.
type User = (&'static str, &'static str);

const ADA: User = ("net", "ada");
const BEN: User = ("net", "ben");
const CY: User = ("net", "cy");
/// Ada's second device.
const PHONE: User = ("net/replica-1", "ada");

/// Ada, Ben and Cy are in the public room "kitchen" and in the encrypted room "plans".
struct Group {
    stage: Stage,
    runtime: Runtime,
}

impl Group {
    fn run(&self, (home, name): User, arguments: &[&str]) -> Ended {
        self.stage.run(&[&["chat"], arguments, &["--home", home, "--as", name]].concat())
    }

    fn text(&self, user: User, arguments: &[&str]) -> String {
        let done = self.run(user, arguments);
        assert_eq!(done.code, 0, "{arguments:?}: {done:?}");
        done.out
    }

    fn json(&self, user: User, arguments: &[&str]) -> Value {
        serde_json::from_str(&self.text(user, &[arguments, &["--output", "json"]].concat())).unwrap()
    }

    /// Runs a command that posts an entry, and returns the entry's index.
    fn post(&self, user: User, arguments: &[&str]) -> String {
        self.json(user, arguments)["index"].to_string()
    }

    fn fails(&self, user: User, arguments: &[&str], code: i32, words: &str) {
        let done = self.run(user, arguments);
        assert!(done.code == code && done.err.contains(words), "{arguments:?}: {done:?}");
    }

    fn client(&self, (home, name): User) -> ChatClient {
        self.runtime.block_on(ChatClient::open(self.stage.path(home), name)).unwrap()
    }

    /// Waits until all replicas have the same block, and returns its number. Any two replicas may
    /// answer another directory's next query.
    fn settled_block(&self) -> u64 {
        until("all replicas have the same block", PATIENCE, || {
            let replicas = all_reach_each_other(&self.stage, "net");
            let first = replicas[0]["committed"].as_u64()?;
            replicas.iter().all(|replica| replica["committed"] == first).then_some(first)
        })
    }
}

/// Returns the names in a JSON list of users.
fn names(users: &Value) -> Vec<&str> {
    users.as_array().unwrap().iter().map(|user| user["name"].as_str().unwrap()).collect()
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_group_uses_polls_profiles_and_read_marks_from_several_devices() {
    let started = Instant::now();
    let group = Group { stage: Stage::with_testnet(PROGRAM, "net"), runtime: Runtime::new().unwrap() };
    let _replicas = [0, 1, 2, 3].map(|id| Running::start(&group.stage, &format!("net/replica-{id}")));
    all_reach_each_other(&group.stage, "net");
    for name in ["ada", "ben", "cy"] {
        group.stage.done(&["chat", "register", name, "--home", "net"]);
    }
    group.text(ADA, &["create", "kitchen", "--public"]);
    group.text(ADA, &["create", "plans"]);
    for user in [BEN, CY] {
        group.text(user, &["join", "kitchen"]);
        group.text(ADA, &["invite", "plans", user.1]);
    }
    let code = group.json(ADA, &["devices", "code"])["code"].as_str().unwrap().to_owned();
    group.text(ADA, &["send", "plans", "hello"]);
    group.settled_block();
    let recovered = Waiting::start(&group.stage, PHONE.0, &["recover"]).end(&code);
    assert_eq!(recovered.code, 0, "{recovered:?}");
    group.settled_block();

    let closing = saved_result::open_a_poll_with_a_deadline(&group, started.elapsed());
    polls::the_last_vote_counts_from_any_device(&group);
    polls::odd_input_gets_a_clear_error(&group);
    polls::only_a_real_poll_is_shown_as_one(&group);
    profiles::both_names_are_shown_and_nobody_poses_as_a_friend(&group);
    profiles::a_picture_loses_its_metadata_and_must_be_small(&group);
    read_marks::only_members_who_share_their_marks_see_each_other(&group);
    read_marks::a_newcomer_gets_the_current_title_and_reads_no_hidden_message(&group);
    bots::a_bot_uses_all_three_features(&group);
    screen::the_full_screen_view_shows_polls_readers_and_typists(&group);
    read_marks::reading_a_thousand_messages_on_two_devices_adds_no_block(&group);
    read_marks::marks_work_while_two_replicas_sleep(&group);
    saved_result::the_result_verifies_and_no_forgery_does(&group, &closing);
}
