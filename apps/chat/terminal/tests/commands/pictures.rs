//! Tests that sending a picture removes its location data and preserves its orientation. The other
//! formats are in `picture_formats`, which needs no replicas.

use super::picture_formats::{JPEG, TURNED, has, heic};
use crate::PROGRAM;
use outvote_testkit::{Demo, Terminal};
use serde_json::Value;
use std::fs;

/// Sends a file, and returns its description in the message and the bytes that other users
/// download.
fn sent(demo: &Demo, option: &str, name: &str, bytes: &[u8]) -> (Value, Vec<u8>) {
    let porch = demo.own_name("porch");
    fs::write(demo.stage.path(name), bytes).unwrap();
    let index = demo.json(&["chat", "send", porch, option, name])["index"].to_string();
    let saved = demo.json(&["chat", "fetch", porch, &index]);
    let bytes = fs::read(demo.stage.path(saved["path"].as_str().unwrap())).unwrap();
    (demo.json(&["chat", "show", porch, &index])["file"].clone(), bytes)
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_photo_loses_its_location_and_keeps_its_orientation() {
    let demo = Demo::shared(PROGRAM);
    let [ada, porch] = demo.own_names(["ada", "porch"]);
    demo.done(&["chat", "register", ada]);
    demo.done(&["chat", "create", porch, "--public"]);
    let (about, got) = sent(&demo, "--file", "photo.gif", JPEG);
    assert!(!has(&got, b"Vienna") && !has(&got, b"GPS") && has(&got, TURNED));
    assert_eq!(
        (&about["name"], &about["width"], &about["height"]),
        (&"photo.jpg".into(), &4.into(), &6.into())
    );
    assert_eq!(sent(&demo, "--original", "photo.jpg", JPEG).1, JPEG);

    let name = "ใบแจ้งหนี้ प्रश्न نامه\u{200c}ها";
    fs::write(demo.stage.path(&format!("{name}\u{202e}$.pdf")), "x").unwrap();
    let index =
        demo.json(&["chat", "send", porch, "--file", &format!("{name}\u{202e}$.pdf")])["index"].to_string();
    assert_eq!(demo.json(&["chat", "fetch", porch, &index])["path"], format!("{name}__.pdf"));

    fs::write(demo.stage.path("motion.jpg"), [JPEG, b"\0\0\0\x10ftypisom"].concat()).unwrap();
    let motion = demo.done(&["chat", "send", porch, "--file", "motion.jpg"]);
    assert!(motion.err.contains("video") && motion.err.contains("--original"), "{motion:?}");

    // If metadata cannot be removed, nothing is sent, whether or not there is a terminal.
    fs::write(demo.stage.path("IMG_1.HEIC"), heic()).unwrap();
    let arguments = ["chat", "send", porch, "--file", "IMG_1.HEIC", "--home", "demo"];
    let mut terminal = Terminal::start(&demo.stage, Some((10, 400)), &arguments);
    terminal.until_shown("--original");
    assert_eq!(terminal.ended(), Some(2));
    let script = demo.stage.run(&arguments);
    assert!(script.code == 2 && script.err.contains("may contain the location"), "{script:?}");
    assert!(!demo.done(&["chat", "history", porch]).out.contains("IMG_1"));
}
