//! The data of earlier releases. Each directory of `testing/released/` holds replica directories,
//! snapshots and receipts that every later version must open.

use crate::PROGRAM;
use outvote_chat::NEWEST_RULES;
use outvote_testkit::{Demo, PATIENCE, Stage, cannot_be_done_here, clock_library, history, set_mode, until};
use serde_json::Value;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::UNIX_EPOCH;

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testing/released");
const SNAPSHOT_BLOBS: &str = "chat.snapshot.blobs";

/// The folder of each release.
pub(crate) fn releases() -> Vec<PathBuf> {
    let entries = fs::read_dir(RELEASED).unwrap().map(|entry| entry.unwrap().path());
    let folders: Vec<PathBuf> = entries.filter(|path| path.is_dir()).collect();
    assert!(!folders.is_empty());
    folders
}

pub(crate) fn read(path: PathBuf) -> Value {
    serde_json::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

/// The first release with links, snapshots and the federated mode.
pub(crate) fn second_release() -> PathBuf {
    Path::new(RELEASED).join("23a3914d")
}

/// The first release with blobs, typed tables and bots.
pub(crate) fn fourth_release() -> PathBuf {
    Path::new(RELEASED).join("86cc97e4")
}

/// The first release with backups and the JavaScript client.
fn fifth_release() -> PathBuf {
    Path::new(RELEASED).join("6005dc19")
}

/// The first release with unconfirmed messages, and the first that erases old history.
fn sixth_release() -> PathBuf {
    Path::new(RELEASED).join("79c5a023")
}

/// The first release with polls, profiles, read marks and named logic.
fn seventh_release() -> PathBuf {
    Path::new(RELEASED).join("bbc8af1b")
}

/// The first release whose demo has encrypted rooms by default, and whose requests are salted.
fn eighth_release() -> PathBuf {
    Path::new(RELEASED).join("a24fd630")
}

/// The folders of the releases that have this file.
pub(crate) fn releases_with(file: &str) -> Vec<PathBuf> {
    let found: Vec<PathBuf> = releases().into_iter().filter(|release| release.join(file).exists()).collect();
    assert!(!found.is_empty(), "no release has {file}");
    found
}

/// The release's archive of this name, if it has one.
pub(crate) fn archive(release: &Path, name: &str) -> Option<PathBuf> {
    let archives = ["tgz", "tar.xz"].map(|ending| release.join(name).with_extension(ending));
    archives.into_iter().find(|archive| archive.exists())
}

/// A stage whose folder `demo` holds the release's cluster of this name.
pub(crate) fn unpacked(release: &Path, name: &str) -> Stage {
    let stage = Stage::new(PROGRAM);
    let archive = archive(release, name).unwrap();
    let unpacking = Command::new("tar").arg("xf").arg(&archive).current_dir(stage.folder.path()).status();
    assert!(unpacking.unwrap().success(), "`tar` needs `gzip` and `xz` for {archive:?}");
    // The archive of a browser's profile has its replicas in the folder `first`.
    let folder = [name, "first"].map(|name| stage.path(name)).into_iter().find(|path| path.exists());
    fs::rename(folder.unwrap(), stage.path("demo")).unwrap();
    // Since 0.2, saving a snapshot leaves a marker that keeps a script from starting the demo, and
    // the error says to delete it. The empty markers of earlier releases must not stop a demo.
    for entry in fs::read_dir(stage.path("demo")).unwrap() {
        let marker = entry.unwrap().path().join(".outvote-saved");
        if fs::metadata(&marker).is_ok_and(|marker| marker.len() > 0) {
            fs::remove_file(marker).unwrap();
        }
    }
    stage
}

/// A stage with the snapshot of the second release.
pub(crate) fn with_snapshot() -> Stage {
    with_snapshot_of(&second_release())
}

fn with_snapshot_of(release: &Path) -> Stage {
    let stage = Stage::new(PROGRAM);
    // A checkout keeps no permissions, and a key that all can read is refused.
    for name in ["chat.snapshot", "chat.snapshot.key"] {
        fs::copy(release.join(name), stage.path(name)).unwrap();
        set_mode(&stage.path(name), 0o600);
    }
    if let Ok(blobs) = fs::read_dir(release.join(SNAPSHOT_BLOBS)) {
        fs::create_dir(stage.path(SNAPSHOT_BLOBS)).unwrap();
        for blob in blobs.map(Result::unwrap) {
            fs::copy(blob.path(), stage.path(SNAPSHOT_BLOBS).join(blob.file_name())).unwrap();
        }
    }
    stage
}

/// Whether all that was there is there, and the same. Fields may have been added.
pub(crate) fn holds(now: &Value, before: &Value) -> bool {
    match (now, before) {
        (Value::Object(now), Value::Object(before)) => {
            before.iter().all(|(name, before)| now.get(name).is_some_and(|now| holds(now, before)))
        }
        (Value::Array(now), Value::Array(before)) => {
            now.len() == before.len() && now.iter().zip(before).all(|(now, before)| holds(now, before))
        }
        _ => now == before,
    }
}

/// Waits until `outvote chat` with these words prints what the release did.
fn is_as_before(demo: &Demo, release: &Path, words: &str, expected: &str) {
    let arguments: Vec<&str> = ["chat"].into_iter().chain(words.split(' ')).collect();
    let before = read(release.join("expected").join(expected));
    until(expected, PATIENCE, || holds(&demo.json(&arguments), &before).then_some(()));
}

fn is_encrypted(release: &Path, room: &str) -> bool {
    let rooms = read(release.join("expected/rooms.json"));
    rooms["rooms"].as_array().unwrap().iter().any(|one| one["room"] == room && one["sealed"] == true)
}

fn rooms_are_as_before(demo: &Demo, release: &Path) {
    is_as_before(demo, release, "rooms --as ada", "rooms.json");
    is_as_before(demo, release, "history lobby --limit 1000", "lobby.json");
    is_as_before(demo, release, "history circle --as ben --limit 1000", "circle.json");
    // Only Ada, who has imported this room, can read it if it is encrypted.
    let reader = if is_encrypted(release, "ubuntu") { " --as ada" } else { "" };
    is_as_before(demo, release, &format!("history ubuntu --limit 1000{reader}"), "ubuntu.json");
    if release.join("expected/direct.json").exists() {
        is_as_before(demo, release, "history @ben --as ada", "direct.json");
        is_as_before(demo, release, "members circle --as ben", "members.json");
    }
    // The only blob of such a release is the file of message 8.
    if release.join(SNAPSHOT_BLOBS).exists() {
        demo.done(&["chat", "fetch", "lobby", "8", "--as", "ada", "--to", "list.txt"]);
        let blobs = fs::read_dir(release.join(SNAPSHOT_BLOBS)).unwrap().map(|entry| entry.unwrap().path());
        let blob = blobs.into_iter().find(|path| path.extension().unwrap() == "blob").unwrap();
        assert_eq!(fs::read(demo.stage.path("list.txt")).unwrap(), fs::read(blob).unwrap());
    }
}

fn writes(demo: &Demo, person: &str) {
    demo.done(&["chat", "send", "lobby", person, "--as", person]);
    until("it is said", PATIENCE, || history(demo, "lobby").contains(&person.into()).then_some(()));
}

/// Waits until every replica uses the newest rules, which the replicas approve by themselves.
pub(crate) fn wait_for_newest_rules(demo: &Demo) {
    for port in (demo.port..).take(demo.all_are_there().len()) {
        wait_for_rules(port, NEWEST_RULES);
    }
}

/// Waits until the replica with this HTTP port uses this rules version.
pub(crate) fn wait_for_rules(port: u16, version: u16) {
    until("the rules version", PATIENCE, || (get(port, "/api/v1/rules")["version"] == version).then_some(()));
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_released_demo_opens_intact_and_its_users_can_continue() {
    for release in releases() {
        let mut demo = Demo::start_in(unpacked(&release, "demo"), &[]);
        wait_for_newest_rules(&demo);
        rooms_are_as_before(&demo, &release);
        writes(&demo, "ada");
        writes(&demo, "ben");
        assert_eq!(demo.stop(), Some(0));
    }
}

// G2
#[test]
#[ignore = "slow"]
fn a_released_federated_cluster_opens_intact_and_upgrades_to_the_newest_rules() {
    for release in releases_with("expected/federated-lobby.json") {
        let demo = Demo::start_in(unpacked(&release, "federated"), &[]);
        wait_for_newest_rules(&demo);
        is_as_before(&demo, &release, "history lobby", "federated-lobby.json");
        writes(&demo, "dee");
    }
}

#[test]
#[ignore = "slow"]
fn a_new_cluster_continues_from_a_released_snapshot() {
    for release in releases_with("chat.snapshot") {
        let demo = Demo::start_in(with_snapshot_of(&release), &["--from", "chat.snapshot"]);
        let old = unpacked(&release, "demo");
        // The signing keys, and the keyrings that decrypt encrypted rooms.
        for entry in fs::read_dir(old.path("demo/client/identities")).unwrap() {
            let name = entry.unwrap().file_name().into_string().unwrap();
            let is_key = name.ends_with(".key") || name.ends_with(".keyring");
            if is_key && (name.starts_with("ada.") || name.starts_with("ben.")) {
                let key = format!("demo/client/identities/{name}");
                fs::copy(old.path(&key), demo.stage.path(&key)).unwrap();
            }
        }
        wait_for_newest_rules(&demo);
        rooms_are_as_before(&demo, &release);
        writes(&demo, "ada");
    }
}

/// Makes every process of the stage see the time one hour after `written_us`. `library` is the path
/// of libfaketime.
pub(crate) fn set_clock_back(stage: &mut Stage, library: &Path, written_us: i64) {
    let now_s = i64::try_from(UNIX_EPOCH.elapsed().unwrap().as_secs()).unwrap();
    let offset_s = written_us / 1_000_000 + 3600 - now_s;
    stage.variables = vec![
        ("LD_PRELOAD", &*library.display().to_string().leak()),
        ("FAKETIME", &*format!("{offset_s:+}").leak()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ];
}

/// The link expires, so every process sees the date on which the release wrote its messages.
#[test]
#[ignore = "slow"]
fn a_released_link_admits_a_user_to_an_encrypted_room() {
    let Some(library) = clock_library() else {
        return cannot_be_done_here("a_released_link_admits_a_user_to_an_encrypted_room", "libfaketime");
    };
    for release in [fifth_release(), sixth_release(), seventh_release(), eighth_release()] {
        let circle = read(release.join("expected/circle.json"));
        let mut stage = unpacked(&release, "demo");
        set_clock_back(&mut stage, &library, circle["messages"][0]["time_us"].as_i64().unwrap());
        let demo = Demo::start_in(stage, &[]);
        let link = read(release.join("link.json"));
        let joined = demo.json(&["chat", "join", link["link"].as_str().unwrap(), "--as", "newcomer"]);
        assert_eq!(joined["kind"], "ticket-redeemed", "{joined}");
        demo.done(&["chat", "send", "circle", "thank you", "--as", "newcomer"]);
    }
}

fn get(port: u16, path: &str) -> Value {
    let mut page = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap();
    write!(page, "GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n").unwrap();
    let mut answer = String::new();
    page.read_to_string(&mut answer).unwrap();
    serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap()
}

fn receipt_verifies(release: &Path, receipt: &str, committee: &str) {
    let file = |name: &str| release.join(name).into_os_string().into_string().unwrap();
    let verdict =
        Stage::new(PROGRAM).json(&["receipt", "verify", &file(receipt), "--committee", &file(committee)]);
    assert_eq!(verdict["valid"], true, "{verdict}");
}

#[test]
fn a_released_receipt_verifies() {
    for release in releases() {
        receipt_verifies(&release, "receipt.json", "committee.toml");
    }
}

#[test]
fn a_released_receipt_from_after_a_membership_change_verifies_with_the_first_committee() {
    for release in releases_with("private-receipt.json") {
        receipt_verifies(&release, "private-receipt.json", "private-first-committee.toml");
    }
}
