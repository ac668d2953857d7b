//! Tests files that are stored as blobs: sending, resuming, downloading, access and deletion.

use crate::PROGRAM;
use crate::door::{answer, get, request};
use outvote::protocol::{Domain, WallTime};
use outvote::{KeyFile, KeyRole, read_committee};
use outvote_chat::ChatQuestion;
use outvote_testkit::{Demo, PATIENCE, until};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// Returns bytes in which no two chunks are equal.
fn contents(size: usize) -> Vec<u8> {
    let pattern: Vec<u8> = (0..=250).collect();
    let mut bytes = pattern.repeat(size.div_ceil(pattern.len()));
    bytes.truncate(size);
    bytes
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    fs::read_dir(directory).into_iter().flatten().map(|entry| entry.unwrap().path()).collect()
}

/// Returns the directories of all users' unfinished uploads.
fn uploads(demo: &Demo) -> Vec<PathBuf> {
    let files = entries(&demo.stage.path("demo/client/identities")).into_iter();
    files
        .filter(|path| path.extension().is_some_and(|it| it == "uploads"))
        .flat_map(|path| entries(&path))
        .collect()
}

/// Returns the files in all replicas' blob directories.
fn stored_files(demo: &Demo) -> Vec<PathBuf> {
    (0..4).flat_map(|id| entries(&demo.stage.path(&format!("demo/replica-{id}/data/blobs")))).collect()
}

/// Restarts the demo with these settings in each replica's `[blobs]` section.
fn configure(demo: &mut Demo, settings: [&str; 4]) {
    demo.stop();
    for (id, settings) in settings.iter().enumerate() {
        let path = demo.stage.path(&format!("demo/replica-{id}/config/config.toml"));
        let config = fs::read_to_string(&path).unwrap();
        let others = config.split("\n[blobs]\n").next().unwrap();
        fs::write(&path, format!("{others}\n[blobs]\nsweep_interval_ms = 200\n{settings}\n")).unwrap();
    }
    demo.start_again();
}

/// Starts a demo in which Ada and Ben share the encrypted room `hut`.
fn hut(settings: &str) -> Demo {
    let mut demo = Demo::start(PROGRAM, &[]);
    configure(&mut demo, [settings; 4]);
    for name in ["ben", "ada"] {
        demo.done(&["chat", "register", name]);
    }
    demo.done(&["chat", "create", "hut"]);
    demo.done(&["chat", "invite", "hut", "ben"]);
    demo
}

fn messages(demo: &Demo) -> Vec<Value> {
    demo.json(&["chat", "history", "hut"])["messages"].as_array().unwrap().clone()
}

fn storage(demo: &Demo) -> Value {
    let query = hex::encode(ChatQuestion::Storage {}.encode());
    let (_, body) = get(demo.port, &format!("/api/v1/ask?question={query}"));
    serde_json::from_str::<Value>(&body).unwrap()["answer"].take()
}

/// Requests a blob's first chunk with Ben's signature, and returns the HTTP status.
fn chunk_status(demo: &Demo, id: &str) -> u16 {
    let ben = KeyFile::load(&demo.stage.path("demo/client/identities/ben.key"), KeyRole::Client).unwrap();
    let cluster = read_committee(demo.stage.path("demo/committee.toml")).unwrap().committee.cluster_id();
    let query = ChatQuestion::Blob { id: id.parse().unwrap() };
    let signed = query.signed(&ben, &Domain::clients(&cluster), WallTime(u64::MAX));
    let header = format!("Authorization: Query {}\r\n", hex::encode(signed.encode()));
    answer(request(demo.port, &format!("GET /api/v1/blobs/{id}/0"), &header, "")).0
}

/// Downloads a message's file as Ben.
fn fetch(demo: &Demo, room: &str, index: &str) -> Vec<u8> {
    demo.done(&["chat", "fetch", room, index, "-o", "fetched", "--as", "ben"]);
    fs::read(demo.stage.path("fetched")).unwrap()
}

fn send(demo: &Demo, room: &str, bytes: &[u8]) -> String {
    fs::write(demo.stage.path("file.bin"), bytes).unwrap();
    demo.json(&["chat", "send", room, "--file", "file.bin"])["index"].to_string()
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn files_are_resumed_downloaded_by_members_only_and_deleted_from_every_disk() {
    let mut demo = hut("min_free = \"1000000 TiB\"");
    let bytes = contents(1_200_000);
    fs::write(demo.stage.path("walk.bin"), &bytes).unwrap();
    let mut command = demo.command(&["chat", "send", "hut", "our walk", "--file", "walk.bin"]);
    let mut sender = command.stderr(Stdio::null()).spawn().unwrap();
    // The replicas' disks are full, so the sender cannot finish, whether it gives up or is killed.
    let record = until("the upload is saved", PATIENCE, || {
        uploads(&demo).pop().map(|upload| upload.join("record")).filter(|record| record.exists())
    });
    demo.done(&["chat", "send", "hut", "text does not wait"]);
    sender.kill().unwrap();
    sender.wait().unwrap();
    let ciphertext = fs::read(record.with_file_name("blob")).unwrap();
    assert!(ciphertext.len() > bytes.len() && ciphertext[..251] != bytes[..251]);

    // The saved ciphertext is uploaded, although the file has changed in the meantime.
    fs::write(demo.stage.path("walk.bin"), "changed").unwrap();
    let honest = "min_free = 0\ncapacity = \"16 MiB\"";
    let boastful = "min_free = 0\ncapacity = \"1000 TiB\"";
    configure(&mut demo, [honest, honest, honest, boastful]);
    let resumed = demo.done(&["chat", "send"]);
    assert!(resumed.out.contains("walk.bin in hut was pending and has now been sent"), "{resumed:?}");
    assert_eq!((uploads(&demo), messages(&demo).len()), (Vec::new(), 2));
    let walk = messages(&demo)[1]["index"].to_string();
    assert!(fetch(&demo, "hut", &walk) == bytes);
    a_pipe_gets_only_the_file(&demo, &walk, &bytes);
    assert!(stored_files(&demo).iter().any(|path| fs::read(path).is_ok_and(|stored| stored == ciphertext)));
    assert!(demo.done(&["chat", "history", "hut"]).out.contains("ada: [file walk.bin] our walk\n"));

    let empty = ["hut", "lobby"].map(|room| (room, send(&demo, room, b"")));
    assert!(empty.iter().all(|(room, index)| fetch(&demo, room, index).is_empty()));
    demo.done(&["chat", "export", "hut", "-o", "kept", "--receipts"]);
    let exported = format!("kept/files/{walk}-walk.bin");
    assert!(fs::read(demo.stage.path(&exported)).unwrap() == bytes);
    demo.stage.json(&[
        "receipt",
        "verify",
        &format!("kept/receipts/{walk}.json"),
        "--committee",
        "demo/committee.toml",
    ]);

    an_import_names_the_files_that_it_cannot_restore(&demo, &exported);

    // The replicas publish their capacities by themselves. One extreme value does not move the
    // quota, of which a user may hold a quarter.
    fs::write(demo.stage.path("large.bin"), contents(3 << 20)).unwrap();
    let capacities = serde_json::json!([16 << 20, 16 << 20, 16 << 20, 1000_u64 << 40]);
    let published = || Some(storage(&demo)).filter(|storage| storage["capacities"] == capacities);
    assert_eq!(until("all capacities are published", PATIENCE, published)["quota"], 16 << 20);
    let refused = demo.run(&["chat", "send", "hut", "--file", "large.bin"]);
    assert!(refused.code == 3 && refused.err.contains("storage-share-full"), "{refused:?}");
    assert_eq!(uploads(&demo), Vec::<PathBuf>::new(), "a permanent error is not retried");

    let id = messages(&demo)[1]["blob"]["id"].as_str().unwrap().to_owned();
    until("Ben may download", PATIENCE, || (chunk_status(&demo, &id) == 200).then_some(()));
    demo.done(&["chat", "remove", "hut", "ben"]);
    until("Ben may not download", PATIENCE, || (chunk_status(&demo, &id) == 403).then_some(()));
    let removed = demo.run(&["chat", "fetch", "hut", &walk, "-o", "stolen", "--as", "ben"]);
    assert!(removed.code == 3 && !demo.stage.path("stolen").exists(), "{removed:?}");
    the_owners_release_a_file_and_transfer_the_lobby(&demo);
    for (room, index) in empty.into_iter().chain([("hut", walk)]) {
        demo.done(&["chat", "delete", room, &index]);
    }
    until("the blobs leave every disk", PATIENCE, || stored_files(&demo).is_empty().then_some(()));
}

fn a_pipe_gets_only_the_file(demo: &Demo, index: &str, bytes: &[u8]) {
    for path in ["-", "/dev/stdout"] {
        assert!(demo.command(&["chat", "fetch", "hut", index, "-o", path]).output().unwrap().stdout == bytes);
    }
    let receipt = demo.done(&["chat", "show", "hut", index, "--receipt", "/dev/stdout"]).out;
    serde_json::from_str::<Value>(&receipt).unwrap();
}

/// The export `kept` has a large file at this path, followed by an empty file.
fn an_import_names_the_files_that_it_cannot_restore(demo: &Demo, path: &str) {
    let arguments = ["chat", "import", "kept", "--room", "attic", "--dry-run"];
    assert_eq!(demo.json(&arguments)["skipped_files"], serde_json::json!([]));
    fs::remove_file(demo.stage.path(path)).unwrap();
    let skipped = demo.json(&arguments)["skipped_files"].take();
    assert_eq!([&skipped[0]["name"], &skipped[0]["reason"]], ["walk.bin", "unreadable"]);
}

#[test]
#[ignore = "run `cargo xtask files`"]
fn large_files_of_100_mib_arrive_intact() {
    let demo = hut("min_free = 0");
    let bytes = contents(100 << 20);
    let index = send(&demo, "hut", &bytes);
    assert!(fetch(&demo, "hut", &index) == bytes);
}

fn the_owners_release_a_file_and_transfer_the_lobby(demo: &Demo) {
    fs::write(demo.stage.path("junk.bin"), b"junk").unwrap();
    demo.done(&["chat", "send", "lobby", "--file", "junk.bin", "--as", "ben"]);
    until("Ben's file is listed", PATIENCE, || {
        demo.run(&["chat", "owners", "storage"]).out.contains("ben: 256.00 KiB").then_some(())
    });
    // The demo's directory has the keys of all four replicas.
    let released = demo.done(&["chat", "owners", "release-files", "ben"]).out;
    assert!(released.contains("the files of ben are deleted, which frees 256.00 KiB"), "{released}");
    demo.done(&["chat", "owners", "transfer-lobby", "ben"]);
    demo.done(&["chat", "mute", "lobby", "ada", "--as", "ben"]);
}
