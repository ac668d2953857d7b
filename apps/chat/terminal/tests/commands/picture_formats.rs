//! Tests which bytes of each picture and video format are sent, and when the sender is warned.
//! These tests start no processes.

use outvote_chat::Attachment;
use outvote_chat_client::picture::strip_metadata;
use outvote_chat_terminal::{FileWarning, OutgoingFile};
use std::fs;
use std::io::{Read as _, Seek as _};

/// Pictures of 6 by 4 pixels that are displayed rotated by 90 degrees, with a location in their
/// Exif and XMP data.
const PHOTOS: [(&str, &[u8]); 3] = [("jpg", JPEG), ("png", PNG), ("webp", WEBP)];
pub(super) const JPEG: &[u8] = include_bytes!("../pictures/photo.jpg");
const PNG: &[u8] = include_bytes!("../pictures/photo.png");
const WEBP: &[u8] = include_bytes!("../pictures/photo.webp");
/// The Exif field for a rotation by 90 degrees.
pub(super) const TURNED: &[u8] = b"\x01\x12\0\x03\0\0\0\x01\0\x06";

pub(super) fn has(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

/// Returns a picture with Exif data in a format that the program cannot edit.
pub(super) fn heic() -> Vec<u8> {
    [&b"\0\0\0\x18ftypheic"[..], &[0; 40], b"Exif\0\0"].concat()
}

/// The parts of a file that `chat send --file` would send and report.
pub(super) struct Sent {
    about: Attachment,
    pub(super) bytes: Vec<u8>,
    pub(super) warning: Option<FileWarning>,
}

pub(super) fn sent(name: &str, contents: &[u8]) -> Sent {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    fs::write(&path, contents).unwrap();
    let mut file = OutgoingFile::open(&path, false).unwrap();
    let mut bytes = Vec::new();
    file.source.rewind().unwrap();
    file.source.read_to_end(&mut bytes).unwrap();
    Sent { about: file.attachment, bytes, warning: file.warning }
}

#[track_caller]
fn assert_location_warning(name: &str, contents: &[u8], is_expected: bool) {
    assert_eq!(sent(name, contents).warning, is_expected.then_some(FileWarning::LocationRemains), "{name}");
}

#[test]
fn each_photo_format_loses_its_location_and_keeps_its_orientation() {
    for (ending, photo) in PHOTOS {
        assert!(has(photo, b"Vienna") && has(photo, b"GPSLatitude"), "{ending}");
        let with_film = [photo, &b"a film from Vienna".repeat(300)].concat();
        let Sent { about, bytes, .. } = sent("photo.gif", &with_film);
        assert!(!has(&bytes, b"Vienna") && !has(&bytes, b"GPS") && has(&bytes, TURNED), "{ending}");
        assert_eq!(about.name, format!("photo.{ending}"));
        assert_eq!([about.width, about.height], if ending == "webp" { [6, 4] } else { [4, 6] });
        let again = sent("again", &bytes);
        assert_eq!(again.bytes, bytes, "the remainder is a whole {ending}");
        assert_eq!(again.warning, None, "{ending}");
    }
}

#[test]
fn a_jpeg_loses_the_metadata_between_and_after_its_scans() {
    let scan = &b"\xff\xda\0\x03s1\xff\x002\xff\xd03"[..];
    let comment = b"\xff\xfe\0\x08Vienna";
    let table = b"\xff\xc4\0\x03t";
    let photo = [b"\xff\xd8", scan, comment, table, scan, b"\xff", comment, b"\xff\xd9ftyp Vienna"].concat();
    let picture = strip_metadata(&photo).unwrap();
    assert_eq!(picture.bytes, [b"\xff\xd8", scan, table, scan, b"\xff\xff\xd9"].concat());
    assert_eq!(picture.appendix, Some("the video of a motion photo"));
    let with_stray_bytes = [b"\xff\xd8", &table[..], b"stray", scan].concat();
    let expected = [b"\xff\xd8", &table[..], scan, b"\xff\xd9"].concat();
    assert_eq!(strip_metadata(&with_stray_bytes).unwrap().bytes, expected);
}

#[test]
fn a_damaged_picture_causes_no_panic_and_a_cut_one_keeps_no_location() {
    for (ending, photo) in PHOTOS {
        for at in 0..photo.len() {
            if let Some(cut) = strip_metadata(&photo[..at]) {
                assert!(!has(&cut.bytes, b"Vienna"), "{ending} cut at {at}");
            }
            for byte in [0, 0xff] {
                let mut damaged = photo.to_vec();
                damaged[at] = byte;
                drop(strip_metadata(&damaged));
            }
        }
    }
}

#[test]
fn a_long_file_name_keeps_its_extension() {
    let long = format!("{}.pdf", "minutes ".repeat(20));
    assert!(sent(&long, b"minutes").about.name.ends_with(".pdf"));
}

#[test]
fn the_sender_is_told_about_embedded_content() {
    let jpeg = JPEG.split_at(2);
    let png = PNG.split_at(33);
    for ((start, end), part, is_told) in [
        (png, &b"\0\0\0\x08tEXtmxfile\0xsum."[..], true),
        (png, b"\0\0\0\x08tEXtAuthor\0xsum.", false),
        (jpeg, b"\xff\xe1\0\x08GPano:", true),
    ] {
        let warning = sent("plan", &[start, part, end].concat()).warning;
        assert_eq!(matches!(warning, Some(FileWarning::AppendixRemoved(_))), is_told, "{warning:?}");
    }
}

#[test]
fn the_sender_is_warned_about_a_picture_that_cannot_be_edited() {
    assert_location_warning("IMG_1.HEIC", &heic(), true);
    assert_location_warning("cut.jpg", &JPEG[..60], true);
    assert_location_warning("big.tif", b"II+\0\x08\0\0\0\x10\0\0\0\0\0\0\0", true);
}

#[test]
fn a_video_without_tracks_cannot_be_checked_and_a_text_is_no_video() {
    assert_location_warning("clip.mp4", b"\0\0\0\x10ftypisom\0\0\0\0\0\0\0\x0dmoovloci\0", true);
    assert_location_warning("clip.mov", b"\0\0\0\x08free\0\0\0\x0cmoovgpmd", true);
    assert_location_warning("clip.mov", b"The free gps app", false);
}

#[test]
fn an_iphone_video_loses_its_location_unless_a_track_records_it() {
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
    assert!(
        sent("IMG_2.MOV", &video("video-orientation", &tags)).bytes == video("video-orientation", &blank)
    );
    let music_tags = [&[0; 4], &boxed("ilst/covr", b"a cover with Exif")[..]].concat();
    let album = [boxed("trak/mdia/hdlr", b"\0\0\0\0mhlrsoun"), boxed("udta/meta", &music_tags)];
    let song = [boxed("ftyp", b"M4A "), boxed("moov", &album.concat())].concat();
    assert!(sent("song.m4a", &song).bytes == song, "a song keeps its tags");
    assert_location_warning("song.m4a", &song, false);
    assert_location_warning("route.mov", &video("location.ISO6709", &tags), true);
}
