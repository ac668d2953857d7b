//! Tests that sending a picture removes its location data and preserves its orientation.

use crate::PROGRAM;
use outvote_testkit::{Demo, Terminal};
use serde_json::Value;
use std::fs;

/// Pictures of 6 by 4 pixels that are displayed rotated by 90 degrees, with a location in their
/// Exif and XMP data.
const PHOTOS: [(&str, &[u8]); 3] = [
    ("jpg", include_bytes!("../pictures/photo.jpg")),
    ("png", include_bytes!("../pictures/photo.png")),
    ("webp", include_bytes!("../pictures/photo.webp")),
];
/// The Exif field for a rotation by 90 degrees.
const TURNED: &[u8] = b"\x01\x12\0\x03\0\0\0\x01\0\x06";

fn has(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

/// Sends a file, and returns its description in the message and the bytes that other users
/// download.
fn sent(demo: &Demo, option: &str, name: &str, bytes: &[u8]) -> (Value, Vec<u8>) {
    fs::write(demo.stage.path(name), bytes).unwrap();
    let index = demo.json(&["chat", "send", "lobby", option, name])["index"].to_string();
    let saved = demo.json(&["chat", "fetch", "lobby", &index]);
    let bytes = fs::read(demo.stage.path(saved["path"].as_str().unwrap())).unwrap();
    (demo.json(&["chat", "show", "lobby", &index])["file"].clone(), bytes)
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_photo_loses_its_location_and_keeps_its_orientation() {
    let demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "join", "lobby"]);
    for (ending, photo) in PHOTOS {
        assert!(has(photo, b"Vienna") && has(photo, b"GPSLatitude"), "{ending}");
        let with_film = [photo, &b"a film from Vienna".repeat(300)].concat();
        let (about, got) = sent(&demo, "--file", "photo.gif", &with_film);
        assert!(!has(&got, b"Vienna") && !has(&got, b"GPS") && has(&got, TURNED), "{ending}");
        assert_eq!(
            (&about["name"], &about["width"], &about["height"]),
            (&format!("photo.{ending}").into(), &4.into(), &6.into())
        );
        assert_eq!(sent(&demo, "--file", "again", &got).1, got, "what is left is a whole {ending}");
    }
    assert_eq!(sent(&demo, "--original", "photo.jpg", PHOTOS[0].1).1, PHOTOS[0].1);
    let long = format!("{}.pdf", "minutes ".repeat(20));
    assert!(sent(&demo, "--file", &long, b"minutes").0["name"].as_str().unwrap().ends_with(".pdf"));

    let name = "ใบแจ้งหนี้ प्रश्न نامه\u{200c}ها";
    fs::write(demo.stage.path(&format!("{name}\u{202e}$.pdf")), "x").unwrap();
    let index =
        demo.json(&["chat", "send", "lobby", "--file", &format!("{name}\u{202e}$.pdf")])["index"].to_string();
    assert_eq!(demo.json(&["chat", "fetch", "lobby", &index])["path"], format!("{name}__.pdf"));

    fs::write(demo.stage.path("motion.jpg"), [PHOTOS[0].1, b"\0\0\0\x10ftypisom"].concat()).unwrap();
    let motion = demo.done(&["chat", "send", "lobby", "--file", "motion.jpg"]);
    assert!(motion.err.contains("video") && motion.err.contains("--original"), "{motion:?}");
    the_sender_is_told_about_embedded_content(&demo);
    an_iphone_video_loses_its_location_unless_a_track_records_it(&demo);

    // If metadata cannot be removed, the user is warned. At a terminal, that happens before
    // sending.
    let heic = [&b"\0\0\0\x18ftypheic"[..], &[0; 40], b"Exif\0\0"].concat();
    for (name, bytes) in [("IMG_1.HEIC", &heic[..]), ("cut.jpg", &PHOTOS[0].1[..60])] {
        fs::write(demo.stage.path(name), bytes).unwrap();
        let arguments = ["chat", "send", "lobby", "--file", name, "--home", "demo"];
        let mut terminal = Terminal::start(&demo.stage, Some((10, 400)), &arguments);
        terminal.until_shown("--original");
        assert_eq!(terminal.ended(), Some(2));
    }
    fs::write(demo.stage.path("big.tif"), b"II+\0\x08\0\0\0\x10\0\0\0\0\0\0\0").unwrap();
    for name in ["IMG_1.HEIC", "big.tif"] {
        let script = demo.done(&["chat", "send", "lobby", "--file", name]);
        assert!(script.err.contains("may contain the location"), "{script:?}");
    }

    // A video's frames can contain a metadata tag by chance. A long video is not read into memory.
    let long = [&10_008_u32.to_be_bytes()[..], b"mdat", &b"loci\0".repeat(2000)].concat();
    for frames in [&b"\0\0\0\x0dmdatloci\0"[..], &long] {
        for (last_box, has_location) in [(&b""[..], false), (b"\0\0\0\x0dmoovloci\0", true)] {
            let video = [b"\0\0\0\x10ftypisom\0\0\0\0", frames, last_box].concat();
            fs::write(demo.stage.path("clip.mp4"), video).unwrap();
            let script = demo.done(&["chat", "send", "lobby", "--file", "clip.mp4"]);
            assert_eq!(script.err.contains("may contain the location"), has_location, "{script:?}");
        }
    }
    let route: &[u8] = b"\0\0\0\x08free\0\0\0\x0cmoovgpmd";
    for (bytes, has_location) in [(route, true), (b"The free gps app", false)] {
        fs::write(demo.stage.path("clip.mov"), bytes).unwrap();
        let script = demo.done(&["chat", "send", "lobby", "--file", "clip.mov"]);
        assert_eq!(script.err.contains("may contain the location"), has_location, "{script:?}");
    }
}

fn an_iphone_video_loses_its_location_unless_a_track_records_it(demo: &Demo) {
    let boxed = |path: &str, body: &[u8]| {
        path.rsplit('/').fold(body.to_vec(), |body, kind| {
            [&u32::try_from(8 + body.len()).unwrap().to_be_bytes(), kind.as_bytes(), &body].concat()
        })
    };
    let video = |key: &str, tags: &[u8]| {
        let keys = boxed("keys/\0\0\0\x01/keyd", format!("mdtacom.apple.quicktime.{key}").as_bytes());
        let formats = [&b"\0\0\0\0\0\0\0\x01"[..], &boxed("mebx", &[&[0; 8], &keys[..]].concat())].concat();
        let metadata = [boxed("hdlr", b"\0\0\0\0mhlrmeta"), boxed("minf/stbl/stsd", &formats)].concat();
        let movie = [&boxed("trak/mdia/hdlr", b"\0\0\0\0mhlrvide")[..], &boxed("trak/mdia", &metadata), tags];
        [boxed("ftyp", b"qt  "), boxed("mdat", &[7; 5000]), boxed("moov", &movie.concat())].concat()
    };
    let tags = boxed("meta", b"com.apple.quicktime.location.ISO6709 +48.2+016.3/");
    let blank = boxed("free", &vec![0; tags.len() - 8]);
    let cleaned = sent(demo, "--file", "IMG_2.MOV", &video("video-orientation", &tags)).1;
    assert!(cleaned == video("video-orientation", &blank));
    let album =
        [boxed("trak/mdia/hdlr", b"\0\0\0\0mhlrsoun"), boxed("udta", b"a title and a cover with Exif")];
    let song = [boxed("ftyp", b"M4A "), boxed("moov", &album.concat())].concat();
    assert!(sent(demo, "--file", "song.m4a", &song).1 == song, "a song keeps its tags");
    fs::write(demo.stage.path("route.mov"), video("location.ISO6709", &tags)).unwrap();
    let script = demo.done(&["chat", "send", "lobby", "--file", "route.mov"]);
    assert!(script.err.contains("may contain the location"), "{script:?}");
}

fn the_sender_is_told_about_embedded_content(demo: &Demo) {
    let (jpeg, png) = (PHOTOS[0].1.split_at(2), PHOTOS[1].1.split_at(33));
    for ((start, end), part, is_told) in [
        (png, &b"\0\0\0\x08tEXtmxfile\0xsum."[..], true),
        (png, b"\0\0\0\x08tEXtAuthor\0xsum.", false),
        (jpeg, b"\xff\xe1\0\x08GPano:", true),
    ] {
        fs::write(demo.stage.path("plan"), [start, part, end].concat()).unwrap();
        let done = demo.done(&["chat", "send", "lobby", "--file", "plan"]);
        assert_eq!(done.err.contains("--original"), is_told, "{done:?}");
    }
}
