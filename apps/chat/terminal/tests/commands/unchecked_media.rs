//! Tests that a picture or video is either sent without its location or refused, however it is
//! made. These tests start no processes.

use outvote_chat_terminal::FileWarning;

const JPEG: &[u8] = include_bytes!("../pictures/photo.jpg");
const WEBP: &[u8] = include_bytes!("../pictures/photo.webp");
/// A position that no search for the name of a tag would find.
const PLACE: &[u8] = b"+48.2082+016.3738/";

/// Returns the bytes that `chat send --file` would send, or `None` if it would refuse the file.
fn sent(name: &str, contents: &[u8]) -> Option<Vec<u8>> {
    let file = super::picture_formats::sent(name, contents);
    (file.warning != Some(FileWarning::LocationRemains)).then_some(file.bytes)
}

/// Nests `body` in the MP4 boxes of a path such as `moov/udta`, whose letters are Latin-1.
fn boxed(path: &str, body: &[u8]) -> Vec<u8> {
    path.rsplit('/').fold(body.to_vec(), |body, kind| {
        let kind: Vec<u8> = kind.chars().map(|letter| u8::try_from(letter).unwrap()).collect();
        [&u32::try_from(8 + body.len()).unwrap().to_be_bytes()[..], &kind, &body].concat()
    })
}

/// Returns what remains of a box that was overwritten.
fn blank(original: &[u8]) -> Vec<u8> {
    boxed("free", &vec![0; original.len() - 8])
}

/// Returns an MP4 file with one track of this kind, and with further boxes in and after its movie.
fn mp4(track: &str, in_movie: &[u8], after_movie: &[u8]) -> Vec<u8> {
    let track = boxed("trak/mdia/hdlr", format!("\0\0\0\0\0\0\0\0{track}").as_bytes());
    // Frames can contain the name of a tag by chance.
    let frames = boxed("mdat", &b"loci\0".repeat(2000));
    [&boxed("ftyp", b"isom")[..], &frames, &boxed("moov", &[&track, in_movie].concat()), after_movie].concat()
}

#[test]
fn a_picture_or_video_in_a_format_that_cannot_be_checked_is_refused() {
    let with_place = |start: &[u8]| [start, &[0; 8], PLACE].concat();
    let starts: [&[u8]; 7] = [
        b"\x1a\x45\xdf\xa3",
        b"IIRO",
        b"IIU\0",
        b"FUJIFILM",
        b"RIFF\0\0\0\0AVI ",
        b"8BPS",
        b"\0\0\0\x0cftypavif",
    ];
    for start in starts {
        assert_eq!(sent("attachment", &with_place(start)), None, "{start:?}");
    }
    for name in ["00001.MTS", "clip.ogv", "photo.jpg"] {
        assert_eq!(sent(name, &with_place(b"unknown")), None, "{name}");
    }
}

#[test]
fn a_file_that_is_no_picture_or_video_is_sent_unchanged() {
    for (name, contents) in [
        ("main.ts", &b"export const Exif = 1;\n"[..]),
        ("wide.ts", b"\xff\xfex\0"),
        ("latin.ts", b"// caf\xe9\n"),
        ("logo.svg", b"<svg/>"),
        ("notes.txt", b"GIF89a is a format"),
        ("archive.zip", b"PK\x03\x04\0\0Exif"),
        ("empty.jpg", b""),
    ] {
        assert_eq!(sent(name, contents).as_deref(), Some(contents), "{name}");
    }
}

#[test]
fn a_webp_that_is_cut_or_miscounted_loses_its_location() {
    let clean = sent("photo.webp", WEBP).unwrap();
    let mut miscounted = WEBP.to_vec();
    miscounted[4..8].copy_from_slice(&u32::try_from(WEBP.len()).unwrap().to_le_bytes());
    assert_eq!(sent("photo.webp", &miscounted).as_ref(), Some(&clean));
    assert_eq!(sent("photo.webp", &WEBP[..WEBP.len() - 8]), Some(clean));

    // The pixels claim to extend over the metadata, and beyond the end of the file.
    let pixels = WEBP.windows(4).position(|id| id == b"VP8L" || id == b"VP8 ").unwrap();
    miscounted[pixels + 6] = 1;
    assert_eq!(sent("photo.webp", &miscounted), None);
}

#[test]
fn a_jpeg_with_stray_bytes_loses_its_location_unless_a_length_must_be_wrong() {
    let clean = sent("photo.jpg", JPEG).unwrap();
    let (first_segment, rest) = JPEG.split_at(4 + usize::from(u16::from_be_bytes([JPEG[4], JPEG[5]])));
    for stray in [&[0; 2][..], &[0; 500], b"\xff\0stray\xff\xd0"] {
        assert_eq!(
            sent("photo.jpg", &[first_segment, stray, rest].concat()).as_ref(),
            Some(&clean),
            "{stray:?}"
        );
    }
    for unknown in [PLACE, b"\xff\xf0\0\x06Wien"] {
        assert_eq!(sent("photo.jpg", &[first_segment, unknown, rest].concat()), None, "{unknown:?}");
    }
}

#[test]
fn a_gif_keeps_its_animation_and_loses_its_metadata() {
    let header = &b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff!\xff\x0bNETSCAPE2.0\x03\x01\0\0\0"[..];
    let frame = b"!\xf9\x04\x01\0\0\0\0,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0";
    let notes = [b"!\xfe\x12", PLACE, b"\0!\xff\x0bXMP DataXMP\x12", PLACE, b"\0"].concat();
    let gif = [header, frame, &notes, frame].concat();
    let clean = Some([header, frame, frame, b";"].concat());
    assert_eq!(sent("cat.gif", &[&gif[..], b";", PLACE].concat()), clean);
    assert_eq!(sent("cat.gif", &gif), clean);
    assert_eq!(sent("cat.gif", &gif[..gif.len() - 2]), None);
}

#[test]
fn a_video_loses_all_its_tags_whatever_their_names() {
    let fragment = [boxed("moof/traf/trun", &[0; 8]), boxed("mdat", b"frames")].concat();
    let plain = mp4("vide", &[], &fragment);
    assert!(sent("clip.mp4", &plain) == Some(plain));
    let tags = boxed("udta/spot", PLACE);
    let xmp = [b"\xbe\x7a\xcf\xcb\x97\xa9\x42\xe8\x9c\x71\x99\x94\x91\xe3\xaf\xac", PLACE].concat();
    // WhatsApp adds the last two.
    for other in [boxed("free", PLACE), boxed("uuid", &xmp), boxed("beam", &[1; 16]), boxed("loop", &[1; 4])]
    {
        let clean = mp4("vide", &blank(&tags), &blank(&other));
        assert!(sent("clip.mp4", &mp4("vide", &tags, &other)) == Some(clean), "{other:?}");
    }
}

#[test]
fn a_video_with_an_unknown_track_or_box_is_refused() {
    let subtitles = boxed("trak/mdia/hdlr", b"\0\0\0\0\0\0\0\0sbtl");
    for (case, video) in [
        ("subtitles", mp4("vide", &subtitles, &[])),
        ("a dashcam's index", mp4("vide", &boxed("gps ", &[0; 8]), &[])),
        ("a maker's box", mp4("vide", &[], &boxed("uuid", PLACE))),
        ("a picture's items", mp4("vide", &[], &boxed("meta", &[0; 8]))),
        ("a cut box", mp4("vide", &[], &boxed("udta", PLACE)[..20])),
    ] {
        assert!(sent("clip.mp4", &video).is_none(), "{case}");
    }
}

#[test]
fn a_recording_loses_its_location_and_keeps_its_title() {
    let music_tags = |item: &str| boxed("meta", &[&[0; 4], &boxed(item, b"a value")[..]].concat());
    let song = |tag: &[u8]| mp4("soun", &boxed("udta", &[&music_tags("ilst/©nam"), tag].concat()), &[]);
    for tag in [boxed("©xyz", PLACE), boxed("loci", PLACE), music_tags("ilst/©xyz")] {
        assert!(sent("memo.m4a", &song(&tag)) == Some(song(&blank(&tag))), "{tag:?}");
    }
}

/// Returns a WebM file as a browser records it, with open sizes and one track of this type.
fn webm(track_type: u8, last_element: &[u8]) -> Vec<u8> {
    let open = |id: &[u8]| [id, b"\x01\xff\xff\xff\xff\xff\xff\xff"].concat();
    let header = b"\x1a\x45\xdf\xa3\x87\x42\x82\x84webm";
    let tracks = [b"\x16\x54\xae\x6b\x85\xae\x83\x83\x81", &[track_type][..]].concat();
    let frames = [open(b"\x1f\x43\xb6\x75"), b"\xa3\x85\x81\0\0\x80x".repeat(1000)].concat();
    [&header[..], &open(b"\x18\x53\x80\x67"), &tracks, &frames, last_element].concat()
}

#[test]
fn a_webm_loses_its_tags_and_a_voice_message_is_sent_unchanged() {
    let voice = webm(2, &[]);
    assert!(sent("voice.webm", &voice) == Some(voice));
    let tags = |body: &[u8]| [b"\x12\x54\xc3\x67\x92", body].concat();
    let void = [&b"\xec\x01\0\0\0\0\0\0\x09"[..], &[0; 9]].concat();
    assert!(sent("clip.webm", &webm(1, &tags(PLACE))) == Some(webm(1, &tags(&void))));
    for (case, file) in [
        ("subtitles", webm(17, &[])),
        ("an attachment", webm(1, &[b"\x19\x41\xa4\x69\x92", PLACE].concat())),
        ("cut tags", webm(1, &tags(&PLACE[..12]))),
    ] {
        assert!(sent("clip.mkv", &file).is_none(), "{case}");
    }
}

#[test]
fn the_orientation_is_found_without_following_millions_of_overlapping_exif_fields() {
    let mut exif = b"II*\0\x08\0\0\0\xd1\x07".to_vec();
    for offset in 30_000..32_000_u32 {
        exif.extend([&b"\x69\x87\x04\0\x01\0\0\0"[..], &offset.to_le_bytes()].concat());
    }
    exif.extend(b"\x12\x01\x03\0\x01\0\0\0\x06\0\0\0");
    exif.resize(830_000, 0xff);
    let png = include_bytes!("../pictures/photo.png");
    let size = u32::try_from(exif.len()).unwrap().to_be_bytes();
    let file = [&png[..33], &size, b"eXIf", &exif, b"sum.\0\0\0\0IENDsum."].concat();
    assert!(outvote_chat_client::picture::strip_metadata(&file).unwrap().is_on_its_side);
}

#[test]
fn a_file_with_too_many_parts_is_refused() {
    let png = include_bytes!("../pictures/photo.png");
    let webp = |parts: &[u8]| [b"RIFF\xff\xff\xff\xff", &WEBP[8..], parts].concat();
    for (count, is_sent) in [(10, true), (100_001, false)] {
        for (name, file) in [
            ("odd.jpg", [&JPEG[..2], &b"\xff\xfe\0\x02".repeat(count), &JPEG[2..]].concat()),
            ("odd.png", [&png[..33], &b"\0\0\0\0teXtsum.".repeat(count), &png[33..]].concat()),
            ("odd.webp", webp(&b"ABCD\0\0\0\0".repeat(count))),
            ("odd.gif", [&b"GIF89a\x01\0\x01\0\0\0\0"[..], &b"!\xfe\0".repeat(count)].concat()),
            ("odd.mp4", mp4("vide", &[], &boxed("free", &[]).repeat(count))),
            (
                "nested.mp4",
                mp4("vide", &[], &boxed("moof", &boxed("traf", &[]).repeat(count / 10)).repeat(10)),
            ),
        ] {
            assert_eq!(sent(name, &file).is_some(), is_sent, "{name} with {count} parts");
        }
    }
}
