//! Profiles through the commands.

use super::{ADA, BEN, CY, Group, PHONE};
use std::fs::{self, File};

pub(super) const PHOTO: &[u8] = include_bytes!("../../pictures/photo.jpg");

/// Returns true if a picture names the place where it was taken.
pub(super) fn has_place(picture: &[u8]) -> bool {
    picture.windows("Vienna".len()).any(|bytes| bytes == b"Vienna")
}

// G83, G85
pub(super) fn both_names_are_shown_and_nobody_poses_as_a_friend(group: &Group) {
    let shown = group.text(PHONE, &["profile", "--display-name", "Ada: Lovelace"]);
    assert!(shown.starts_with("Ada: Lovelace (@ada)\n") && shown.contains("every user"), "{shown}");
    group.settled_block();
    // The first letters are Cyrillic.
    for imitation in ["\u{430}da", "\u{430}da: lovelace"] {
        group.fails(BEN, &["profile", "--display-name", imitation], 3, "looks like another user");
    }
    group.fails(BEN, &["profile", "--display-name", "Ben (@ada)"], 2, "an at sign");
    group.text(ADA, &["send", "kitchen", "it is me"]);
    for name in ["Ada: Byron", "Ada (@ada)"] {
        group.stage.done(&["chat", "register", name, "--home", "net"]);
        group.text(("net", name), &["send", "kitchen", "no, me"]);
    }
    let history = group.text(BEN, &["history", "kitchen", "--limit", "3"]);
    let lines: Vec<&str> =
        history.lines().filter(|line| !line.starts_with("---")).map(|line| &line[6..]).collect();
    // Piped output has only unique names, without a tag or an escape for the at sign.
    assert_eq!(lines, ["ada: it is me", "Ada\\u{3a} Byron: no, me", "Ada (@ada): no, me"]);
    assert!(group.text(BEN, &["rooms"]).contains("  Ada (@ada): no, me"));
    let members = group.text(BEN, &["members", "plans"]);
    assert!(members.contains("ada") && !members.contains("Lovelace"), "{members}");
    assert!(group.text(BEN, &["profile", "Ada (@ada)"]).starts_with("Ada (@ada) \u{b7} "));
    let message = &group.json(BEN, &["history", "kitchen", "--limit", "3"])["messages"][0];
    assert_eq!([&message["author"], &message["display_name"]], ["ada", "Ada: Lovelace"]);

    // An import of that output finds the unique names.
    fs::write(group.stage.path("copy.txt"), history).unwrap();
    group.text(BEN, &["import", "copy.txt", "--room", "copy"]);
    let copied = group.json(BEN, &["history", "copy"]);
    let nicks: Vec<_> = copied["messages"].as_array().unwrap().iter().map(|one| &one["nick"]).collect();
    assert_eq!(nicks, ["ada", "Ada: Byron", "Ada (@ada)"]);
    assert!(group.json(ADA, &["profile", "--remove-display-name"])["display_name"].is_null());
}

// G86
pub(super) fn a_picture_loses_its_metadata_and_must_be_small(group: &Group) {
    let write = |name: &str, bytes: &[u8]| fs::write(group.stage.path(name), bytes).unwrap();
    write("photo.jpg", PHOTO);
    group.text(BEN, &["profile", "--picture", "photo.jpg"]);
    group.text(CY, &["profile", "ben", "--save-picture", "ben.jpg"]);
    let saved = fs::read(group.stage.path("ben.jpg")).unwrap();
    assert!(has_place(PHOTO) && !has_place(&saved) && saved.starts_with(b"\xff\xd8\xff"));

    let png = include_bytes!("../../pictures/photo.png");
    write("wide.png", &[&png[..16], &513_u32.to_be_bytes(), &png[20..]].concat());
    let pixels = [&40_000_u32.to_be_bytes()[..], b"IDAT", &[0; 40_004]].concat();
    write("heavy.png", &[&png[..33], &pixels, &png[33..]].concat());
    File::create(group.stage.path("huge.png")).unwrap().set_len(1 << 30).unwrap();
    for file in ["wide.png", "heavy.png", "huge.png"] {
        group.fails(BEN, &["profile", "--picture", file], 2, "Shrink it, or set it in the web app");
    }
    write("text.png", b"no picture");
    group.fails(BEN, &["profile", "--picture", "text.png"], 2, "not an intact JPEG");
    assert_eq!(group.json(BEN, &["profile", "--remove-picture"])["has_picture"], false);
    group.fails(CY, &["profile", "ben", "--save-picture", "ben.jpg"], 1, "has no picture");
}
