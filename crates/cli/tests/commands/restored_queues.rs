//! Tests that no backup and no restore carries a user's pending requests, which the restored client
//! would send again. These tests start no replica.

use crate::PROGRAM;
use crate::backups::{files_in, intact};
use crate::released::{releases_with, unpacked};
use outvote::NodeDir;
use outvote::setup::Restore;
use outvote_chat_client::internal::UNSENT;
use outvote_kv::Kv;
use outvote_node::backup::Staging;
use outvote_testkit::{Stage, copy_all};
use std::fs;
use std::path::Path;

const HOME: &str = "net/replica-0";
/// The files that must survive. A user may have the same name as a queue's extension.
const KEPT: [&str; 3] = ["ada.0123.keyring", "ada.key", "outbox.key"];

/// Returns a stage whose first replica has users with pending requests of every kind.
fn with_queues() -> Stage {
    let stage = Stage::new(PROGRAM);
    stage.json(&["testnet", "-o", "net", "--app", "kv"]);
    let queued = format!("ada.0123.{UNSENT}/1");
    let queues = ["ada.0123.outbox", "ada.0123.outbox.new-7", &queued, "ada.0123.uploads/4567/record"];
    for name in KEPT.iter().chain(&queues) {
        let path = stage.path(HOME).join("client/identities").join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "contents").unwrap();
    }
    stage
}

/// Returns the sorted names of the files and folders that a directory keeps for its users.
fn user_files(home: &Path) -> Vec<String> {
    let entries = fs::read_dir(home.join("client/identities")).into_iter().flatten();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn a_backup_has_no_queue() {
    let stage = with_queues();
    stage.json(&["backup", "backup", "--home", HOME]);
    assert_eq!(user_files(intact(&stage.path("backup")).home().root()), KEPT);
}

#[test]
fn a_restore_from_a_plain_copy_drops_the_queues() {
    let stage = with_queues();
    copy_all(&stage.path(HOME), &stage.path("copy"));
    Restore::new(&NodeDir::new(stage.path("new"))).backup(stage.path("copy")).run(Kv).unwrap();
    assert_eq!(user_files(&stage.path("new")), KEPT);
}

#[test]
fn a_restore_drops_the_queues_of_an_earlier_releases_backup_with_or_without_its_index() {
    let is_queue = |name: &String| [".outbox", ".unsent", ".uploads"].iter().any(|end| name.ends_with(end));
    let mut outboxes = 0;
    for release in releases_with("backup.tgz") {
        let stage = unpacked(&release, "backup");
        let dir = stage.path("demo");
        outboxes += files_in(&dir).iter().filter(|path| path.extension() == Some("outbox".as_ref())).count();
        let mut expected = user_files(intact(&dir).home().root());
        expected.retain(|name| !is_queue(name));
        let staged = || {
            let mut backup = outvote_node::backup::Backup::salvage(&dir).unwrap();
            backup.stage(Staging::begin(&stage.path("new")).unwrap()).unwrap();
            user_files(backup.home().root())
        };
        assert_eq!(staged(), expected, "{release:?}");
        fs::remove_file(dir.join("backup.index")).unwrap();
        assert_eq!(staged(), expected, "{release:?} without its index");
    }
    assert!(outboxes > 0, "no released backup has a queue to drop");
}
