//! Recognises pictures and videos, and finds metadata in formats from which it cannot be removed.

use outvote_chat_client::picture::{JPEG, has_marker};
use std::io::{self, Read, Seek, SeekFrom};

/// Byte patterns that indicate metadata or a location in other picture and video formats.
const METADATA_MARKERS: [&[u8]; 6] =
    [b"Exif", b"eXIf", b"GPSLatitude", b"\xa9xyz", b"loci\0", b"location.ISO6709"];
/// The formats and boxes in which action cameras, drones and dashcams record their route.
const ROUTE_MARKERS: [&[u8]; 5] = [b"gpmd", b"camm", b"djmd", b"rtmd", b"gps "];
/// The boxes with which an MP4 or QuickTime file can start.
const FIRST_BOXES: [&[u8]; 7] = [b"ftyp", b"moov", b"mdat", b"wide", b"free", b"skip", b"pnot"];
/// The length of a box header with a 64-bit size.
const BOX_HEADER_BYTES_MAX: u64 = 16;
/// The beginnings of HEIC and AVIF pictures, which use the same boxes but keep Exif data in `mdat`.
const HEIF_STARTS: [&[u8]; 6] = [b"ftyphei", b"ftyphev", b"ftypavi", b"ftypmif", b"ftypmsf", b"ftypmia"];

/// Returns true if a file that starts with `head` is a picture in any format.
pub(super) fn is_picture(head: &[u8]) -> bool {
    !is_video(head) && (head.starts_with(JPEG) || imagesize::image_type(head).is_ok())
}

pub(super) fn is_video(head: &[u8]) -> bool {
    let is_heif = head.get(4..11).is_some_and(|start| HEIF_STARTS.contains(&start));
    // A text such as "The free seats" starts with an impossible size.
    let has_size = head.first().is_some_and(|byte| *byte < b'\t');
    !is_heif && has_size && head.get(4..8).is_some_and(|kind| FIRST_BOXES.contains(&kind))
}

/// Returns true if a picture or video in another format has metadata that may include a location.
/// `bytes` is the start of `file`, and must be all of it for a picture.
pub(super) fn may_contain_location(bytes: &[u8], file: &mut (impl Read + Seek)) -> io::Result<bool> {
    if is_video(bytes) {
        return video_has_marker(file);
    }
    // TIFF has the same structure as Exif, and camera raw files are based on it, so assume that
    // they have metadata. The `+` marks BigTIFF.
    let is_tiff = matches!(bytes.first_chunk(), Some(b"II*\0" | b"MM\0*" | b"II+\0" | b"MM\0+"));
    Ok(is_tiff || imagesize::image_type(bytes).is_ok() && has_marker(bytes, &METADATA_MARKERS))
}

/// Searches all top-level boxes except `mdat`. That box holds the compressed frames, which in a
/// large video often contain a marker's four letters by chance.
fn video_has_marker(video: &mut (impl Read + Seek)) -> io::Result<bool> {
    let mut start = 0;
    let end = video.seek(SeekFrom::End(0))?;
    let markers = [&METADATA_MARKERS[..], &ROUTE_MARKERS].concat();
    let mut read = |start: u64, length: u64| -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        video.seek(SeekFrom::Start(start))?;
        video.by_ref().take(length).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    while start < end {
        let header = read(start, BOX_HEADER_BYTES_MAX)?;
        let size = box_size(&header).unwrap_or(u64::MAX).min(end - start);
        if header.get(4..8) != Some(b"mdat") && has_marker(&read(start, size)?, &markers) {
            return Ok(true);
        }
        start += size;
    }
    Ok(false)
}

/// Returns a box's size, or `None` if the box is damaged or extends to the end of the file.
pub(super) fn box_size(header: &[u8]) -> Option<u64> {
    let size = match u32::from_be_bytes(*header.first_chunk()?) {
        1 => u64::from_be_bytes(*header.get(8..)?.first_chunk()?),
        size => size.into(),
    };
    (size >= 8).then_some(size)
}
