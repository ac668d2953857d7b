//! Read marks through the commands, between a user's devices, and without a quorum.

use super::super::bot_failures::Silent;
use super::{ADA, BEN, CY, Group, PHONE, User, names};
use outvote_chat::ReadMark;
use outvote_chat_client::session::ChatSession;
use outvote_operator::unstable::commands::HomeDir;
use outvote_testkit::{KillOnDrop, PATIENCE, Terminal, all_reach_each_other, signal, until, until_is};
use std::fs::{self, File};
use std::process::Stdio;
use std::sync::Arc;

pub(super) fn readers(group: &Group, user: User, room: &str, message: &str) -> Vec<String> {
    names(&group.json(user, &["readers", room, message])["readers"]).into_iter().map(String::from).collect()
}

fn unread(group: &Group, user: User, room: &str) -> u64 {
    let listed = group.json(user, &["rooms"]);
    let found = listed["rooms"].as_array().unwrap().iter().find(|one| one["room"] == room);
    found.unwrap()["unread"].as_u64().unwrap()
}

// U29, U32, U34
pub(super) fn only_members_who_share_their_marks_see_each_other(group: &Group) {
    let first = &group.post(BEN, &["send", "plans", "did you get it?"]);
    group.text(CY, &["history", "plans"]);
    group.settled_block();
    group.text(PHONE, &["read", "plans"]);
    until_is(&["ada"], || readers(group, BEN, "plans", first));
    let second = &group.post(BEN, &["send", "plans", "and this?"]);
    group.text(CY, &["read", "plans"]);
    until_is(&["cy"], || readers(group, BEN, "plans", second));
    assert_eq!(group.text(BEN, &["readers", "plans", first]), "read by ada, cy\n");

    group.text(CY, &["profile", "--read-marks", "off"]);
    assert_eq!(readers(group, BEN, "plans", first), ["ada"]);
    assert!(group.text(CY, &["readers", "plans", first]).contains("only while yours are switched on"));
    let third = &group.post(BEN, &["send", "plans", "in secret"]);
    group.settled_block();
    group.text(CY, &["read", "plans"]);
    group.text(CY, &["profile", "--read-marks", "on"]);
    group.settled_block();
    let [ben, cy] = [BEN, CY].map(|user| group.client(user));
    until_is(&["cy"], || {
        group.runtime.block_on(cy.set_typing("plans", true)).unwrap();
        group.runtime.block_on(ben.typists("plans")).unwrap()
    });
    assert!(readers(group, BEN, "plans", third).is_empty(), "typing reveals no earlier reading");
    drop((ben, cy));
    group.text(CY, &["read", "plans"]);
}

// U34
pub(super) fn a_newcomer_gets_the_current_title_and_reads_no_hidden_message(group: &Group) {
    let dee = ("net", "dee");
    group.text(BEN, &["create", "attic"]);
    let hidden = &group.post(BEN, &["send", "attic", "before Dee"]);
    let link = group.json(BEN, &["invite", "attic"])["link"].as_str().unwrap().to_owned();
    group.text(BEN, &["rename", "attic", "Loft"]);
    group.text(dee, &["join", &link]);
    group.text(dee, &["send", "attic", "hello"]);
    group.settled_block();
    // Ben's device repeats the title after it has read the room.
    group.text(BEN, &["history", "attic"]);
    until("Dee sees the new title", PATIENCE, || group.text(dee, &["rooms"]).contains("Loft").then_some(()));
    let shown = &group.post(BEN, &["send", "attic", "welcome"]);
    group.settled_block();
    group.text(dee, &["read", "attic"]);
    until_is(&["dee"], || readers(group, BEN, "attic", shown));
    assert!(readers(group, BEN, "attic", hidden).is_empty());
}

// U28, U34
pub(super) fn reading_a_thousand_messages_on_two_devices_adds_no_block(group: &Group) {
    group.text(ADA, &["read", "plans"]);
    let log: String = (0..1000).map(|number| format!("[10:00] <ben> message {number}\n")).collect();
    fs::write(group.stage.path("2026-12-14.log"), log).unwrap();
    group.text(BEN, &["import", "2026-12-14.log", "--room", "plans"]);
    group.text(BEN, &["create", "garden", "--public"]);
    group.text(ADA, &["join", "garden"]);
    let first = &group.post(BEN, &["send", "garden", "the roses are out"]);
    let second = group.post(BEN, &["send", "garden", "and the tulips"]).parse().unwrap();
    // The devices first finish their key maintenance, which does add blocks.
    let block = until("the devices have nothing left to write", PATIENCE, || {
        let before = group.settled_block();
        assert!(unread(group, ADA, "plans") > 0 && unread(group, PHONE, "plans") > 0);
        (group.settled_block() == before).then_some(before)
    });

    let laptop = group.client(ADA);
    group.runtime.block_on(async {
        let messages = laptop.history("plans", 1000).await.unwrap();
        assert_eq!(messages.len(), 1000);
        for message in messages.iter().step_by(50) {
            laptop.mark_read("plans", message.index()).await.unwrap();
        }
    });
    // A program that exits at once loses no mark.
    drop(laptop);
    until_is(&49, || unread(group, PHONE, "plans"));

    // A program that only saves its position still tells the other device, but nobody else.
    let home = HomeDir::new(group.stage.path(PHONE.0));
    let phone = ChatSession::new(home.dir(), Some("ada".into()), Arc::new(Silent));
    phone.save_read_marks(&[ReadMark { room: "garden".into(), next: second }]).unwrap();
    group.runtime.block_on(phone.maintain_keys());
    until_is(&1, || unread(group, ADA, "garden"));
    assert!(readers(group, BEN, "garden", first).is_empty());
    group.text(ADA, &["read", "garden"]);
    until_is(&["ada"], || readers(group, BEN, "garden", first));
    group.text(ADA, &["read", "plans"]);
    until_is(&0, || unread(group, PHONE, "plans"));
    assert_eq!(group.settled_block(), block);
}

// U16, U26, U31, U34
pub(super) fn marks_work_while_two_replicas_sleep(group: &Group) {
    let message = &group.post(BEN, &["send", "kitchen", "good night"]);
    let output = group.stage.path("tail.txt");
    let mut tail = group.stage.command(&["chat", "tail", "kitchen", "--home", "net", "--as", "cy"]);
    let _tail = KillOnDrop(tail.stdout(File::create(&output).unwrap()).spawn().unwrap());
    let is_printed = |words: &str| fs::read_to_string(&output).unwrap().contains(words).then_some(());
    until("the tail has started", PATIENCE, || is_printed("good night"));
    group.settled_block();
    let replicas = all_reach_each_other(&group.stage, "net");
    let pids = [2, 3].map(|id| u32::try_from(replicas[id]["pid"].as_u64().unwrap()).unwrap());
    pids.iter().for_each(|pid| signal(*pid, "STOP"));

    group.text(PHONE, &["read", "kitchen"]);
    until_is(&["ada"], || readers(group, BEN, "kitchen", message));

    let mut send =
        group.stage.command(&["chat", "send", "kitchen", "awake?", "--home", "net", "--as", "ben"]);
    let _send = KillOnDrop(send.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
    until("the tail shows the waiting message", PATIENCE, || {
        is_printed("ben: awake?\n  ~ (not confirmed yet)")
    });
    let [ada, cy] = ["ada", "cy"].map(|name| {
        let arguments = ["chat", "tui", "--home", "net", "--as", name, "--room", "kitchen"];
        Terminal::start(&group.stage, Some((30, 140)), &arguments)
    });
    // A terminal shares marks only while somebody watches it, so Cy's reports the focus.
    cy.until_shown("awake?");
    cy.type_in("\u{1b}[I");
    ada.until_screen("the reader of the waiting message", |shown| {
        shown.contains("awake? (not confirmed yet)") && shown.contains("read by cy")
    });
    ada.type_in("/quote yes\r");
    cy.until_screen("the quote", |shown| {
        shown.contains("to ben: awake?") && shown.contains("ada yes (not confirmed yet)")
    });
    ada.until_screen("the reader of the quote", |shown| {
        shown.contains("ada yes (not confirmed yet)") && shown.contains("read by cy")
    });
    drop((ada, cy));

    // The marks still count after the confirmation, although their devices are off.
    pids.iter().for_each(|pid| signal(*pid, "CONT"));
    let confirmed = until("the message is confirmed", PATIENCE, || {
        let last = group.json(CY, &["history", "kitchen", "--limit", "2"])["messages"].clone();
        let is_answered = last[0]["text"] == "awake?" && last[1]["reply"] == last[0]["index"];
        is_answered.then(|| last[1]["index"].to_string())
    });
    until("Cy is listed as a reader", PATIENCE, || {
        readers(group, BEN, "kitchen", &confirmed).contains(&"cy".into()).then_some(())
    });
}
