//! Tests importing files that are too large for the log.

use crate::PROGRAM;
use crate::door::get;
use outvote::Digest;
use outvote_chat::ChatQuestion;
use outvote_testkit::{Demo, PATIENCE, until, until_is};
use serde_json::{Value, json};
use std::fs;
use std::process::Stdio;

/// Writes the export `kept`, in which Oak sends these files. Each is followed by a text.
fn write_export(demo: &Demo, files: &[Vec<u8>]) {
    fs::create_dir_all(demo.stage.path("kept/files")).unwrap();
    let mut messages = Vec::new();
    for (number, bytes) in files.iter().enumerate() {
        let digest = Digest::of(bytes).to_hex();
        fs::write(demo.stage.path(&format!("kept/files/{digest}")), bytes).unwrap();
        let file = json!({"file": digest, "size": bytes.len(), "name": "a.bin", "media": "", "width": 0, "height": 0});
        for (text, file) in [(format!("file {number}"), file), (format!("text {number}"), Value::Null)] {
            messages.push(json!({"author": "oak", "text": text, "time_us": SENT_US, "file": file}));
        }
    }
    let export = json!({"access": "invite-only", "messages": messages});
    fs::write(demo.stage.path("kept/messages.json"), export.to_string()).unwrap();
}

const SENT_US: u64 = 1_700_000_000_000_000;

fn used_bytes(demo: &Demo) -> u64 {
    let path = format!("/api/v1/ask?question={}", hex::encode(ChatQuestion::Storage {}.encode()));
    serde_json::from_str::<Value>(&get(demo.port, &path).1).unwrap()["answer"]["used"].as_u64().unwrap()
}

fn restart_with_min_free(demo: &mut Demo, min_free: &str) {
    demo.stop();
    let path = demo.stage.path("demo/replica-0/config/config.toml");
    let config = fs::read_to_string(&path).unwrap();
    let others = config.split("\n[blobs]\n").next().unwrap();
    fs::write(&path, format!("{others}\n[blobs]\nmin_free = {min_free}\n")).unwrap();
    demo.start_again();
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn large_and_empty_files_are_imported_once_and_in_order() {
    let mut demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    demo.done(&["chat", "register", "ada"]);
    // A file of exactly 1 MiB no longer fits in the log once it is encrypted.
    let files = [vec![1; 1_200_000], vec![2; 1 << 20], vec![3; 10], Vec::new()];
    write_export(&demo, &files);

    // The disk is full, so this import cannot get past its first reservation.
    restart_with_min_free(&mut demo, "\"1000000 TiB\"");
    let mut command = demo.command(&["chat", "import", "kept", "--room", "hut"]);
    let mut interrupted = command.stderr(Stdio::null()).spawn().unwrap();
    until("the storage is reserved", PATIENCE, || (used_bytes(&demo) > 0).then_some(()));
    interrupted.kill().unwrap();
    interrupted.wait().unwrap();
    restart_with_min_free(&mut demo, "0");

    for (room, flag, sender) in [("hut", "--yes", "nick"), ("porch", "--public", "author")] {
        for posted in [8, 0] {
            assert_eq!(demo.json(&["chat", "import", "kept", "--room", room, flag])["posted"], posted);
        }
        let messages = demo.json(&["chat", "history", room])["messages"].take();
        for (number, bytes) in files.iter().enumerate() {
            let message = &messages[2 * number];
            let next = &messages[2 * number + 1];
            assert_eq!(
                json!([message[sender], message["said_us"], message["text"], next["text"]]),
                json!(["oak", SENT_US, format!("file {number}"), format!("text {number}")])
            );
            let index = message["index"].to_string();
            demo.done(&["chat", "fetch", room, &index, "-o", "fetched"]);
            assert!(fs::read(demo.stage.path("fetched")).unwrap() == *bytes);
            if number == 0 {
                let mut blobs = fs::read_dir(demo.stage.path("demo/replica-0/data/blobs")).unwrap();
                let is_readable =
                    blobs.any(|blob| fs::read(blob.unwrap().path()).is_ok_and(|it| it == *bytes));
                assert_eq!(is_readable, room == "porch");
            }
            demo.done(&["chat", "delete", room, &index]);
        }
        let again = demo.json(&["chat", "import", "kept", "--room", room, flag, "--dry-run"]);
        assert_eq!(again["new"], 0, "{again}");
    }
    until_is(&0, || used_bytes(&demo));
}
