//! Removes metadata, such as location, time and owner, from pictures.
//!
//! The pixels are not re-encoded. A JPEG, PNG or WebP keeps only the parts that are needed to draw
//! it, including its orientation.

use bytes::Bytes;
use img_parts::jpeg::{JpegSegment, markers};
use img_parts::png::PngChunk;
use img_parts::riff::{RiffChunk, RiffContent};
use img_parts::webp::{CHUNK_EXIF, CHUNK_VP8X};

const JPEG: &[u8] = b"\xff\xd8";
const JPEG_END: &[u8] = b"\xff\xd9";
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";
/// The prefix of Exif data in a JPEG, and sometimes in a WebP.
const EXIF: &[u8] = b"Exif\0\0";
/// The length of a JFIF segment's data before its thumbnail.
const JFIF_HEADER_BYTES: usize = 12;
/// Viewers skip stray bytes between a JPEG's segments. More than this many, apart from padding,
/// suggest a wrong length, after which metadata could be mistaken for a part of the picture.
const STRAY_BYTES_MAX: usize = 16;
/// A picture with more segments or chunks than this counts as damaged. It limits the time and the
/// memory that a crafted file needs.
const PARTS_MAX: usize = 100_000;
/// The Exif field with the orientation, and the type that some programs give it instead of SHORT.
const ORIENTATION_TAG: u16 = 0x0112;
const LONG_TYPE: usize = 4;
const UPRIGHT: u8 = 1;
/// Exif orientations from this value upwards swap width and height.
const FIRST_ROTATED: u8 = 5;

/// The ancillary PNG chunks that affect rendering. Critical chunks, whose names start with a
/// capital, are always kept.
const PNG_KEPT: [&[u8]; 14] = [
    b"tRNS", b"gAMA", b"cHRM", b"sRGB", b"iCCP", b"cICP", b"mDCV", b"cLLI", b"sBIT", b"bKGD", b"pHYs",
    b"acTL", b"fcTL", b"fdAT",
];
/// The WebP chunks with pixels, and the others that affect rendering.
const WEBP_PIXELS: [&[u8]; 3] = [b"VP8 ", b"VP8L", b"ANMF"];
const WEBP_KEPT: [&[u8]; 4] = [b"VP8X", b"ALPH", b"ANIM", b"ICCP"];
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

/// Removes a picture's metadata. Returns `None` unless it is a JPEG, PNG or WebP whose parts can be
/// told apart.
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
fn has_marker(bytes: &[u8], markers: &[&[u8]]) -> bool {
    markers.iter().any(|marker| memchr::memmem::find(bytes, marker).is_some())
}

/// Reads the segments here, because img-parts takes everything after the first scan's header for
/// pixels, although more segments, pictures and videos can follow.
fn jpeg(bytes: &[u8]) -> Option<Stripped> {
    let mut rest = bytes.strip_prefix(JPEG).filter(|rest| rest.starts_with(&[markers::P]))?;
    let mut kept = JPEG.to_vec();
    let mut orientation = UPRIGHT;
    let mut embedded = None;
    for _ in 0..PARTS_MAX {
        let (marker, after) = next_marker(rest)?;
        rest = after;
        match marker {
            markers::EOI => {
                kept.extend(JPEG_END);
                return Some((kept, orientation, describe_appendix(rest).or(embedded)));
            }
            markers::RST0..=markers::RST7 => continue,
            markers::SOF0..=markers::SOF15 | markers::SOS..=markers::APP15 | markers::COM => {}
            _ => return None,
        }
        // The length includes its own two bytes.
        let (segment, after) = rest.split_at_checked(u16::from_be_bytes(*rest.first_chunk()?).into())?;
        if let Some(data) = kept_of_segment(marker, segment.get(2..)?, &mut orientation, &mut embedded) {
            kept.extend_from_slice(&JpegSegment::new_with_contents(marker, data.into()).encoder().bytes());
        }
        let (pixels, after) = after.split_at(if marker == markers::SOS { length_of_scan(after) } else { 0 });
        kept.extend_from_slice(pixels);
        rest = after;
    }
    None
}

/// Returns the next marker and the bytes after it. A file that is cut off can still be drawn in
/// part, so its end counts as an end marker.
fn next_marker(bytes: &[u8]) -> Option<(u8, &[u8])> {
    let is_padding = |byte: u8| matches!(byte, 0 | markers::P);
    let start = bytes.windows(2).position(|pair| pair[0] == markers::P && !is_padding(pair[1]));
    let (skipped, rest) = bytes.split_at(start.unwrap_or(bytes.len()));
    match rest {
        _ if skipped.iter().filter(|byte| !is_padding(**byte)).count() > STRAY_BYTES_MAX => None,
        [_, marker, after @ ..] => Some((*marker, after)),
        _ => Some((markers::EOI, &[])),
    }
}

/// A scan's pixels end at the next marker that is not a restart marker.
fn length_of_scan(bytes: &[u8]) -> usize {
    let is_marker = |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0 | 0xd0..=0xd7 | 0xff);
    bytes.windows(2).position(is_marker).unwrap_or(bytes.len())
}

/// Returns the data that a JPEG segment keeps, or `None` if the whole segment is removed.
fn kept_of_segment(
    marker: u8,
    data: &[u8],
    orientation: &mut u8,
    embedded: &mut Option<&'static str>,
) -> Option<Vec<u8>> {
    match marker {
        markers::APP1 if data.starts_with(EXIF) && *orientation == UPRIGHT => {
            *orientation = orientation_in(data).unwrap_or(UPRIGHT);
            Some([EXIF, &exif_with_orientation(*orientation)?].concat())
        }
        // Keep only the application segments that define the colours. The JFIF header ends with a
        // thumbnail, whose width and height become zero.
        markers::APP0 if data.starts_with(b"JFIF\0") => {
            Some([data.get(..JFIF_HEADER_BYTES)?, &[0, 0]].concat())
        }
        markers::APP2 if data.starts_with(b"ICC_PROFILE\0") => Some(data.to_vec()),
        markers::APP14 if data.starts_with(b"Adobe") => Some(data.to_vec()),
        markers::APP1 if has_marker(data, &[b"GPano:", b"GDepth:", b"FLIR\0"]) => {
            *embedded = Some("panorama, depth or thermal data");
            None
        }
        markers::APP0..=markers::APP15 | markers::COM => None,
        _ => Some(data.to_vec()),
    }
}

fn png(bytes: &[u8]) -> Option<Stripped> {
    let mut rest = Bytes::copy_from_slice(bytes.strip_prefix(PNG)?);
    let mut kept = PNG.to_vec();
    let mut orientation = UPRIGHT;
    let mut embedded = None;
    for _ in 0..PARTS_MAX {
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
    None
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

/// Reads the chunks here, because img-parts refuses a file whose stated size is slightly too large.
/// Viewers draw it as long as only metadata is missing.
fn webp(bytes: &[u8]) -> Option<Stripped> {
    let (body, appendix) = split_sized(bytes.strip_prefix(b"RIFF")?)?;
    let mut rest = body.strip_prefix(b"WEBP")?;
    let mut subchunks = Vec::new();
    let mut orientation = UPRIGHT;
    let mut parts = 0..PARTS_MAX;
    while let Some((&id, sized)) = rest.split_first_chunk()
        && let Some((data, after)) = split_sized(sized)
    {
        parts.next()?;
        // Chunks are padded to an even length.
        rest = after.get(data.len() % 2..).unwrap_or_default();
        let kept = if id == CHUNK_EXIF {
            orientation = orientation_in(data).unwrap_or(UPRIGHT);
            exif_with_orientation(orientation)
        } else if WEBP_PIXELS.contains(&&id[..]) || WEBP_KEPT.contains(&&id[..]) {
            // A size that is too large would take in the metadata that follows.
            sized.strip_prefix(&u32::try_from(data.len()).ok()?.to_le_bytes())?;
            Some(data.to_vec())
        } else {
            None
        };
        subchunks.extend(kept.map(|data| RiffChunk::new(id, RiffContent::Data(data.into()))));
    }
    subchunks.iter().find(|chunk| WEBP_PIXELS.contains(&&chunk.id()[..]))?;
    if let Some(header) = subchunks.first_mut().filter(|chunk| chunk.id() == CHUNK_VP8X) {
        let mut data = header.content().data()?.to_vec();
        *data.first_mut()? &= !(WEBP_HAS_XMP | if orientation == UPRIGHT { WEBP_HAS_EXIF } else { 0 });
        *header.content_mut() = RiffContent::Data(data.into());
    }
    let file = RiffChunk::new(*b"RIFF", RiffContent::List { kind: Some(*b"WEBP"), subchunks });
    Some((file.encoder().bytes().into(), orientation, describe_appendix(appendix)))
}

/// Reads a RIFF size, and returns that many bytes, or all if there are fewer, and the rest.
fn split_sized(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (size, rest) = bytes.split_first_chunk()?;
    Some(rest.split_at(usize::try_from(u32::from_le_bytes(*size)).ok()?.min(rest.len())))
}

/// Reads the orientation, from 1 to 8, from Exif data whose other fields may be damaged. Only the
/// first directory is read, because crafted directories can overlap and have billions of fields.
fn orientation_in(notes: &[u8]) -> Option<u8> {
    let tiff = notes.strip_prefix(EXIF).unwrap_or(notes);
    let is_little_endian = tiff.starts_with(b"II");
    let number = |at: usize, length: usize| {
        let bytes = tiff.get(at..)?.get(..length)?.iter();
        let append = |number: usize, byte: &u8| number << 8 | usize::from(*byte);
        Some(if is_little_endian { bytes.rfold(0, append) } else { bytes.fold(0, append) })
    };
    let directory = number(4, 4)?;
    // A field consists of its tag, its type, the number of its values, and the value.
    let mut fields = (0..number(directory, 2)?).map(|index| directory + 2 + 12 * index);
    let field =
        fields.find(|field| number(*field, 2).is_none_or(|tag| tag == usize::from(ORIENTATION_TAG)))?;
    let length = if number(field + 2, 2)? == LONG_TYPE { 4 } else { 2 };
    u8::try_from(number(field + 8, length)?).ok().filter(|orientation| (1..=8).contains(orientation))
}

/// Builds Exif data that contains only the orientation. Returns `None` for an upright picture,
/// which needs none.
fn exif_with_orientation(orientation: u8) -> Option<Vec<u8>> {
    // A big-endian TIFF with one directory at byte 8, which has a single SHORT field.
    let head: &[u8] = b"MM\0*\0\0\0\x08\0\x01";
    let field = [&ORIENTATION_TAG.to_be_bytes()[..], &[0, 3, 0, 0, 0, 1, 0, orientation, 0, 0]].concat();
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
