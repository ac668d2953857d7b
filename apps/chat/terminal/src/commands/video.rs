//! Removes the location from an MP4 or QuickTime file. A file is accepted only if each of its boxes
//! and tracks is either overwritten, or known to serve another purpose.

use memchr::memmem;
use std::ops::Range;

/// The kinds of track that hold pictures, sound, depth or a timecode.
const PLAIN_TRACKS: [&[u8]; 4] = [b"vide", b"soun", b"auxv", b"tmcd"];
/// The boxes that contain further boxes, among which there may be tags.
const CONTAINERS: [&[u8]; 5] = [b"moov", b"trak", b"mdia", b"moof", b"traf"];
/// The boxes that hold the frames, or describe how to play them.
const PLAIN_BOXES: &str = "ftyp styp pdin wide mdat sidx ssix prft mfra mvhd iods mvex tkhd edts tref trgr tapt \
    load mdhd hdlr elng minf mfhd tfhd tfdt trun sbgp sgpd sdtp subs";
/// The boxes that players do not need: tags, unused space, the trailer of a Samsung phone, and two
/// boxes that WhatsApp adds.
const TAG_BOXES: [&[u8]; 7] = [b"udta", b"meta", b"free", b"skip", b"sefd", b"beam", b"loop"];
/// The start of the `uuid` box in which video editors store their tags as XMP.
const XMP_BOX: &[u8] = b"\xbe\x7a\xcf\xcb\x97\xa9\x42\xe8\x9c\x71\x99\x94\x91\xe3\xaf\xac";
/// The tag with the place of a recording.
const LOCATION_TAG: &[u8] = b"\xa9xyz";
/// A file with more boxes than this counts as damaged. It limits the time and the memory that a
/// crafted file needs.
const BOXES_MAX: usize = 100_000;
/// The same for the tracks, and for the boxes in a track's description or in a list of tags.
const INNER_BOXES_MAX: usize = 100;

/// The position of a box in the file.
#[derive(Clone)]
struct Mp4Box {
    /// The offset of its four-letter type.
    kind: usize,
    body: Range<usize>,
}

impl Mp4Box {
    fn kind<'v>(&self, video: &'v [u8]) -> &'v [u8] {
        &video[self.kind..self.kind + 4]
    }
}

/// Overwrites the file's tags. They are not cut out, because the file refers to its frames by their
/// positions. Returns `None`, and changes nothing, if the location may also be stored elsewhere.
pub(super) fn remove_tags(video: &mut [u8]) -> Option<()> {
    let file = Mp4Box { kind: 0, body: 0..video.len() };
    // A HEIC or AVIF picture lists its Exif data in such a box, but stores it among the frames.
    children(video, &file, BOXES_MAX)
        .filter(|boxes| boxes.iter().all(|found| found.kind(video) != b"meta"))?;
    let boxes = descendants(video, &file)?;
    let tracks: Vec<_> = boxes.iter().filter(|found| found.kind(video) == b"trak").collect();
    // Any other track could store positions among the frames, as those of action cameras do.
    if !(1..=INNER_BOXES_MAX).contains(&tracks.len())
        || !tracks.iter().all(|track| is_harmless(video, track) == Some(true))
    {
        return None;
    }
    let is_sound = tracks.iter().all(|track| kind_of(video, track) == Some(b"soun"));
    let mut tags = Vec::new();
    let mut inspected = 0;
    for found in boxes {
        let kind = found.kind(video);
        if is_sound
            && kind == b"udta"
            && let Some(all) = children(video, &found, INNER_BOXES_MAX - inspected)
        {
            inspected += all.len();
            tags.extend(all.into_iter().filter(|tag| is_title_and_cover(video, tag) != Some(true)));
        } else if TAG_BOXES.contains(&kind)
            || kind == b"uuid" && video[found.body.clone()].starts_with(XMP_BOX)
        {
            tags.push(found);
        } else if !CONTAINERS.contains(&kind) && !PLAIN_BOXES.split(' ').any(|plain| plain.as_bytes() == kind)
        {
            // A camera maker's own box may point to positions among the frames.
            return None;
        }
    }
    for Mp4Box { kind, body } in tags {
        // Players skip a box of the type `free`.
        video[kind..kind + 4].copy_from_slice(b"free");
        video[body].fill(0);
    }
    Some(())
}

/// Returns the boxes in the file, and those in its containers at any depth.
fn descendants(video: &[u8], file: &Mp4Box) -> Option<Vec<Mp4Box>> {
    let mut boxes = children(video, file, BOXES_MAX)?;
    let mut next = 0;
    while let Some(parent) = boxes.get(next).cloned() {
        if CONTAINERS.contains(&parent.kind(video)) {
            boxes.extend(children(video, &parent, BOXES_MAX - boxes.len())?);
        }
        next += 1;
    }
    Some(boxes)
}

/// Returns true for the standard tags of a music file, which must not be erased.
fn is_title_and_cover(video: &[u8], tag: &Mp4Box) -> Option<bool> {
    // The box starts with a version number.
    let list = Mp4Box { kind: tag.kind, body: (tag.body.start + 4).min(tag.body.end)..tag.body.end };
    let items = find(video, &list, &[b"ilst"])?.into_iter().next()?;
    let is_standard = |part: &Mp4Box| matches!(part.kind(video), b"hdlr" | b"ilst" | b"free");
    Some(
        tag.kind(video) == b"meta"
            && children(video, &list, INNER_BOXES_MAX)?.iter().all(is_standard)
            && find(video, &items, &[LOCATION_TAG])?.is_empty(),
    )
}

/// Follows a path of box types downwards, and returns the last box's contents.
fn contents_at<'v>(video: &'v [u8], parent: &Mp4Box, path: &[&[u8]]) -> Option<&'v [u8]> {
    let last = path
        .iter()
        .try_fold(parent.clone(), |parent, kind| find(video, &parent, &[kind])?.into_iter().next())?;
    video.get(last.body)
}

/// Returns what a track contains, such as `vide` or `soun`.
fn kind_of<'v>(video: &'v [u8], track: &Mp4Box) -> Option<&'v [u8]> {
    contents_at(video, track, &[b"mdia", b"hdlr"])?.get(8..12)
}

/// Returns true if a track cannot hold a location. An iPhone adds `mebx` tracks for the orientation
/// and for faces, and such a track declares the keys of all its values.
fn is_harmless(video: &[u8], track: &Mp4Box) -> Option<bool> {
    if PLAIN_TRACKS.contains(&kind_of(video, track)?) {
        return Some(true);
    }
    let formats = contents_at(video, track, &[b"mdia", b"minf", b"stbl", b"stsd"])?.to_ascii_lowercase();
    let has = |word: &[u8]| memmem::find(&formats, word).is_some();
    let is_apples = |at: usize| formats.get(at + 8..).is_some_and(|key| key.starts_with(b"com.apple."));
    Some(
        formats.get(4..8)? == [0, 0, 0, 1]
            && formats.get(12..16)? == b"mebx"
            && has(b"keyd")
            && memmem::find_iter(&formats, b"keyd").all(is_apples)
            && !has(b"location")
            && !has(b"gps"),
    )
}

/// Returns the boxes of these types that are directly inside `parent`, or `None` if it is damaged.
fn find(video: &[u8], parent: &Mp4Box, kinds: &[&[u8]]) -> Option<Vec<Mp4Box>> {
    let mut found = children(video, parent, INNER_BOXES_MAX)?;
    found.retain(|child| kinds.contains(&child.kind(video)));
    Some(found)
}

/// Returns the boxes that are directly inside `parent`, or `None` if it is damaged or has more than
/// `count_max`.
fn children(video: &[u8], parent: &Mp4Box, count_max: usize) -> Option<Vec<Mp4Box>> {
    let mut found = Vec::new();
    let mut start = parent.body.start;
    for _ in 0..=count_max {
        let rest = &video[start..parent.body.end];
        // QuickTime may end a list with four zero bytes.
        if rest.len() < 8 {
            return Some(found);
        }
        let (header, size) = match u32::from_be_bytes(*rest.first_chunk()?) {
            0 => (8, rest.len()),
            1 => (16, usize::try_from(u64::from_be_bytes(*rest[8..].first_chunk()?)).ok()?),
            size => (8, usize::try_from(size).ok()?),
        };
        rest.get(header..size)?;
        found.push(Mp4Box { kind: start + 4, body: start + header..start + size });
        start += size;
    }
    None
}
