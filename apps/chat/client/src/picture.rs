//! Removes metadata, such as location, time and owner, from pictures.
//!
//! The pixels are not re-encoded. A JPEG, PNG or WebP keeps only the parts that are needed to draw
//! it, including its orientation.

use bytes::{Bytes, BytesMut};
use img_parts::jpeg::{Jpeg, JpegSegment, markers};
use img_parts::png::PngChunk;
use img_parts::riff::RiffContent;
use img_parts::webp::{CHUNK_EXIF, CHUNK_VP8X, WebP};

/// The first bytes of a JPEG.
pub const JPEG: &[u8] = b"\xff\xd8";
const JPEG_END: &[u8] = b"\xff\xd9";
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";
/// The prefix of Exif data in a JPEG, and sometimes in a WebP.
const EXIF: &[u8] = b"Exif\0\0";
/// The length of a JFIF segment's data before its thumbnail.
const JFIF_HEADER_BYTES: usize = 12;
const UPRIGHT: u8 = 1;
/// Exif orientations from this value upwards swap width and height.
const FIRST_ROTATED: u8 = 5;

/// The ancillary PNG chunks that affect rendering. Critical chunks, whose names start with a
/// capital, are always kept.
const PNG_KEPT: [&[u8]; 14] = [
    b"tRNS", b"gAMA", b"cHRM", b"sRGB", b"iCCP", b"cICP", b"mDCV", b"cLLI", b"sBIT", b"bKGD", b"pHYs",
    b"acTL", b"fcTL", b"fdAT",
];
const WEBP_KEPT: [&[u8]; 7] = [b"VP8 ", b"VP8L", b"VP8X", b"ALPH", b"ANIM", b"ANMF", b"ICCP"];
/// The flags with which an extended WebP announces metadata.
const WEBP_HAS_EXIF: u8 = 0x08;
const WEBP_HAS_XMP: u8 = 0x04;

/// Up to this many bytes after a picture count as metadata, which many phones put there.
const TRAILER_BYTES_MAX: usize = 1024;

/// The beginnings of the keywords of PNG text chunks that only describe the picture. Editors store
/// their documents under keywords of their own.
const PNG_DESCRIPTIONS: &str = "Title,Author,Description,Copyright,Creation Time,Software,Disclaimer,Warning,\
    Source,Comment,comment,XML:com.adobe.xmp,Raw profile type,date:,exif:,Thumb::";

/// A picture without metadata, its orientation, and a description of other content that it lost.
type Stripped = (Vec<u8>, u8, Option<&'static str>);

/// A picture with its metadata removed.
pub struct Picture {
    /// The picture's file.
    pub bytes: Vec<u8>,
    /// True if the picture is displayed rotated by 90 or 270 degrees.
    pub is_on_its_side: bool,
    /// A description of the file's content other than metadata that was removed too.
    pub appendix: Option<&'static str>,
}

/// Removes a picture's metadata. Returns `None` unless it is an intact JPEG, PNG or WebP.
pub fn strip_metadata(bytes: &[u8]) -> Option<Picture> {
    let (bytes, orientation, appendix) = jpeg(bytes).or_else(|| png(bytes)).or_else(|| webp(bytes))?;
    // Chromium ignores the orientation of a WebP.
    let is_on_its_side = orientation >= FIRST_ROTATED && !bytes.starts_with(b"RIFF");
    Some(Picture { bytes, is_on_its_side, appendix })
}

fn describe_appendix(rest: &[u8]) -> Option<&'static str> {
    match () {
        () if has_marker(rest, &[b"ftyp"]) => Some("the video of a motion photo"),
        () if has_marker(rest, &[b"\xff\xd8\xff"]) => {
            Some("a further picture, such as an HDR or depth layer")
        }
        () if rest.iter().filter(|byte| **byte != 0).count() > TRAILER_BYTES_MAX => Some("other data"),
        () => None,
    }
}

/// Describes a removed PNG chunk if it holds more than metadata.
fn describe_chunk(kind: &[u8], data: &[u8]) -> Option<&'static str> {
    let is_content = match kind {
        b"tEXt" | b"zTXt" | b"iTXt" => {
            !PNG_DESCRIPTIONS.split(',').any(|start| data.starts_with(start.as_bytes()))
        }
        _ => data.len() > TRAILER_BYTES_MAX,
    };
    is_content.then_some("embedded data, such as an editable diagram")
}

/// Returns true if `bytes` contains one of the `markers`.
pub fn has_marker(bytes: &[u8], markers: &[&[u8]]) -> bool {
    markers.iter().any(|marker| memchr::memmem::find(bytes, marker).is_some())
}

fn jpeg(bytes: &[u8]) -> Option<Stripped> {
    bytes.strip_prefix(JPEG)?;
    // A file that is cut off can still be drawn in part, so it gets an end marker.
    let mut rest = Bytes::from([bytes, JPEG_END].concat());
    let mut kept = JPEG.to_vec();
    let mut orientation = UPRIGHT;
    let mut embedded = None;
    loop {
        // img-parts stops at the header of a scan. It takes the rest for pixels, although more
        // segments, pictures and videos can follow.
        let mut has_pixels = false;
        let mut read = JPEG.len();
        for segment in Jpeg::from_bytes(rest.clone()).ok()?.segments() {
            read = start_of_segment(&rest, read, segment.marker())? + segment.len();
            has_pixels = segment.has_entropy();
            if let Some(data) = kept_of_segment(segment, &mut orientation, &mut embedded) {
                kept.extend_from_slice(
                    &JpegSegment::new_with_contents(segment.marker(), data).encoder().bytes(),
                );
            }
        }
        if !has_pixels {
            let end = start_of_segment(&rest, read, markers::EOI)?;
            kept.extend(JPEG_END);
            let appendix = describe_appendix(&rest[end..rest.len() - JPEG_END.len()]);
            return Some((kept, orientation, appendix.or(embedded)));
        }
        // The pixels end at the next marker that is not a restart marker.
        let is_marker = |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0 | 0xd0..=0xd7 | 0xff);
        let end = read + rest.get(read..)?.windows(2).position(is_marker)?;
        kept.extend_from_slice(&rest[read..end]);
        // Make the remainder look like a JPEG of its own. Its buffer is not shared, so this copies
        // nothing.
        rest = rest.slice(end - JPEG.len()..);
        let mut remainder = BytesMut::from(rest);
        remainder[..JPEG.len()].copy_from_slice(JPEG);
        rest = remainder.freeze();
    }
}

/// Returns the offset of a segment that follows `at` directly or after padding. img-parts also
/// skips other bytes, and in a damaged file could then mistake metadata for a part of the picture.
fn start_of_segment(bytes: &[u8], at: usize, marker: u8) -> Option<usize> {
    let padding = bytes.get(at..)?.iter().take_while(|byte| **byte == markers::P).count().checked_sub(1)?;
    (bytes.get(at + padding + 1) == Some(&marker)).then_some(at + padding)
}

/// Returns the data that a JPEG segment keeps, or `None` if the whole segment is removed.
fn kept_of_segment(
    segment: &JpegSegment,
    orientation: &mut u8,
    embedded: &mut Option<&'static str>,
) -> Option<Bytes> {
    let data = segment.contents();
    match segment.marker() {
        markers::APP1 if data.starts_with(EXIF) && *orientation == UPRIGHT => {
            *orientation = orientation_in(data).unwrap_or(UPRIGHT);
            Some([EXIF, &exif_with_orientation(*orientation)?].concat().into())
        }
        // Keep only the application segments that define the colours. The JFIF header ends with a
        // thumbnail, whose width and height become zero.
        markers::APP0 if data.starts_with(b"JFIF\0") => {
            Some([data.get(..JFIF_HEADER_BYTES)?, &[0, 0]].concat().into())
        }
        markers::APP2 if data.starts_with(b"ICC_PROFILE\0") => Some(data.clone()),
        markers::APP14 if data.starts_with(b"Adobe") => Some(data.clone()),
        markers::APP1 if has_marker(data, &[b"GPano:", b"GDepth:", b"FLIR\0"]) => {
            *embedded = Some("panorama, depth or thermal data");
            None
        }
        markers::APP0..=markers::APP15 | markers::COM => None,
        _ => Some(data.clone()),
    }
}

fn png(bytes: &[u8]) -> Option<Stripped> {
    let mut rest = Bytes::copy_from_slice(bytes.strip_prefix(PNG)?);
    let mut kept = PNG.to_vec();
    let mut orientation = UPRIGHT;
    let mut embedded = None;
    loop {
        let chunk = next_png_chunk(&mut rest)?;
        let kind = chunk.kind();
        if &kind == b"eXIf" {
            orientation = orientation_in(chunk.contents()).unwrap_or(UPRIGHT);
            if let Some(notes) = exif_with_orientation(orientation) {
                kept.extend(PngChunk::new(kind, notes.into()).encoder().bytes());
            }
        } else if kind[0].is_ascii_uppercase() || PNG_KEPT.contains(&&kind[..]) {
            kept.extend_from_slice(&chunk.encoder().bytes());
        } else {
            embedded = embedded.or_else(|| describe_chunk(&kind, chunk.contents()));
        }
        if &kind == b"IEND" {
            return Some((kept, orientation, describe_appendix(&rest).or(embedded)));
        }
    }
}

fn next_png_chunk(rest: &mut Bytes) -> Option<PngChunk> {
    let start = rest.clone();
    match PngChunk::from_bytes(rest) {
        // Viewers draw a picture despite a wrong checksum, so it must lose its metadata too. The
        // chunk consists of length, type, data and checksum.
        Err(img_parts::Error::BadCRC) => {
            let (kind, data) = start.get(4..start.len() - rest.len())?.split_first_chunk()?;
            Some(PngChunk::new(*kind, start.slice_ref(data.split_last_chunk::<4>()?.0)))
        }
        chunk => chunk.ok(),
    }
}

fn webp(bytes: &[u8]) -> Option<Stripped> {
    bytes.strip_prefix(b"RIFF")?;
    let mut webp = WebP::from_bytes(Bytes::copy_from_slice(bytes)).ok()?;
    let appendix = bytes.get(usize::try_from(webp.len()).ok()?..).and_then(describe_appendix);
    let mut orientation = UPRIGHT;
    webp.chunks_mut().retain_mut(|chunk| {
        if chunk.id() != CHUNK_EXIF {
            return WEBP_KEPT.contains(&&chunk.id()[..]);
        }
        orientation = chunk.content().data().and_then(|data| orientation_in(data)).unwrap_or(UPRIGHT);
        let Some(notes) = exif_with_orientation(orientation) else { return false };
        *chunk.content_mut() = RiffContent::Data(notes.into());
        true
    });
    if let Some(header) = webp.chunks_mut().first_mut().filter(|chunk| chunk.id() == CHUNK_VP8X) {
        let mut data = header.content().data()?.to_vec();
        *data.first_mut()? &= !(WEBP_HAS_XMP | if orientation == UPRIGHT { WEBP_HAS_EXIF } else { 0 });
        *header.content_mut() = RiffContent::Data(data.into());
    }
    Some((webp.encoder().bytes().into(), orientation, appendix))
}

/// Reads the orientation, from 1 to 8, from Exif data whose other fields may be damaged.
fn orientation_in(notes: &[u8]) -> Option<u8> {
    let notes = notes.strip_prefix(EXIF).unwrap_or(notes);
    let exif = exif::Reader::new().continue_on_error(true).read_raw(notes.into());
    let exif = exif.or_else(|error| error.distill_partial_result(drop)).ok()?;
    let orientation = exif.get_field(exif::Tag::Orientation, exif::In::PRIMARY)?.value.get_uint(0)?;
    u8::try_from(orientation).ok().filter(|orientation| (1..=8).contains(orientation))
}

/// Builds Exif data that contains only the orientation. Returns `None` for an upright picture,
/// which needs none.
fn exif_with_orientation(orientation: u8) -> Option<Vec<u8>> {
    // A big-endian TIFF with one directory at byte 8, which has a single SHORT field.
    let head: &[u8] = b"MM\0*\0\0\0\x08\0\x01";
    let field =
        [&exif::Tag::Orientation.number().to_be_bytes()[..], &[0, 3, 0, 0, 0, 1, 0, orientation, 0, 0]]
            .concat();
    (orientation != UPRIGHT).then(|| [head, &field, &[0; 4]].concat())
}

#[cfg(test)]
mod tests {
    use super::strip_metadata;

    // G86
    #[test]
    fn a_jpeg_loses_its_jfif_and_jfxx_thumbnails() {
        let jfif = b"\xff\xd8\xff\xe0\0\x13JFIF\0\x01\x02\0\0\x01\0\x01\x01\x01RGB";
        let jfxx = b"\xff\xe0\0\x0dJFXX\0\x13\x01\x01RGB\xff\xd9";
        let stripped = strip_metadata(&[&jfif[..], jfxx].concat()).unwrap();
        assert_eq!(stripped.bytes, b"\xff\xd8\xff\xe0\0\x10JFIF\0\x01\x02\0\0\x01\0\x01\0\0\xff\xd9");
    }
}
