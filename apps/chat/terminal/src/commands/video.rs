//! Removes the location from an MP4 or QuickTime video, as the web app does in
//! `apps/chat/web/src/lib/media/location.ts`.

use super::picture::box_size;
use memchr::memmem;
use std::ops::Range;

/// The kinds of track that hold pictures, sound, depth or a timecode.
const PLAIN_TRACKS: [&[u8]; 4] = [b"vide", b"soun", b"auxv", b"tmcd"];
/// The boxes of a movie or a track in which cameras store tags. Players do not need them.
const TAG_BOXES: [&[u8]; 2] = [b"udta", b"meta"];
/// The most boxes that are read inside one box. It limits the memory that a crafted file needs.
const BOXES_MAX: usize = 20_000;

/// The position of a box in the file.
#[derive(Clone)]
struct Mp4Box {
    /// The offset of its four-letter type.
    kind: usize,
    body: Range<usize>,
}

/// Overwrites the video's tags. They are not cut out, because the file refers to its frames by
/// their positions. Returns `None` if the location may also be stored elsewhere, or if the
/// file has only sound.
pub(super) fn without_tags(mut video: Vec<u8>) -> Option<Vec<u8>> {
    let file = Mp4Box { kind: 0, body: 0..video.len() };
    let movie = find(&video, &file, &[b"moov"])?.into_iter().next()?;
    let mut parents = find(&video, &movie, &[b"trak"])?;
    // The tags of a music file hold its title and cover, which must not be erased.
    let has_pictures = parents.iter().any(|track| kind_of(&video, track).is_some_and(|kind| kind == b"vide"));
    // Any other track could store positions among the frames, as those of action cameras do.
    if !has_pictures || !parents.iter().all(|track| is_harmless(&video, track) == Some(true)) {
        return None;
    }
    parents.push(movie);
    // A camera that knows its location may repeat it in a box of its maker's own format.
    for parent in parents.iter().chain([&file]) {
        find(&video, parent, &[b"uuid"]).filter(Vec::is_empty)?;
    }
    for parent in &parents {
        for Mp4Box { kind, body } in find(&video, parent, &TAG_BOXES)? {
            // Players skip a box of the type `free`.
            video[kind..kind + 4].copy_from_slice(b"free");
            video[body].fill(0);
        }
    }
    Some(video)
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
    let mut found = Vec::new();
    let mut start = parent.body.start;
    for _ in 0..BOXES_MAX {
        let rest = &video[start..parent.body.end];
        // QuickTime may end a list with four zero bytes.
        if rest.len() < 8 {
            return Some(found);
        }
        let size =
            if rest.starts_with(&[0; 4]) { rest.len() } else { usize::try_from(box_size(rest)?).ok()? };
        let header = if rest.starts_with(&[0, 0, 0, 1]) { 16 } else { 8 };
        rest.get(header..size)?;
        if kinds.contains(&&rest[4..8]) {
            found.push(Mp4Box { kind: start + 4, body: start + header..start + size });
        }
        start += size;
    }
    None
}
