//! Removes metadata, such as location, time and owner, from pictures.
//!
//! The pixels are not re-encoded. A JPEG, PNG or WebP keeps only the parts that are needed to draw
//! it, including its orientation.

/// The first bytes of a JPEG.
pub const JPEG: &[u8] = b"\xff\xd8";
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";
/// The prefix of Exif data in a JPEG, and sometimes in a WebP.
const EXIF: &[u8] = b"Exif\0\0";
/// The length of a JFIF segment's data before its thumbnail.
const JFIF_HEADER_BYTES: usize = 12;
const ORIENTATION: u16 = 0x0112;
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
/// The offset of the flags in an extended WebP, and the flag bits that announce metadata.
const WEBP_FLAGS_AT: usize = 20;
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
    let mut rest = bytes.strip_prefix(JPEG)?;
    let mut kept = JPEG.to_vec();
    let mut orientation = UPRIGHT;
    let mut embedded = None;
    loop {
        let (marker, length) = match *rest {
            // Drop everything after the end marker, where phones append more pictures and videos.
            [0xff, 0xd9, ..] | [] => {
                return Some((
                    [&kept[..], b"\xff\xd9"].concat(),
                    orientation,
                    describe_appendix(rest).or(embedded),
                ));
            }
            [0xff, 0xff, ..] => {
                rest = &rest[1..];
                continue;
            }
            [0xff, marker, high, low, ..] => (marker, usize::from(u16::from_be_bytes([high, low]))),
            _ => return None,
        };
        let (segment, behind) = rest.split_at_checked(2 + length)?;
        let data = segment.get(4..)?;
        rest = behind;
        match marker {
            0xe1 if data.starts_with(EXIF) && orientation == UPRIGHT => {
                orientation = orientation_in(data).unwrap_or(UPRIGHT);
                if let Some(notes) = exif_with_orientation(orientation) {
                    let length = u16::try_from(2 + EXIF.len() + notes.len()).ok()?;
                    kept.extend([&[0xff, marker], &length.to_be_bytes(), EXIF, &notes].concat());
                }
            }
            // Keep only the application segments that define the colours.
            0xe0 if data.starts_with(b"JFIF\0") => {
                // The header ends with a thumbnail, whose width and height become zero.
                if let Some(header) = data.get(..JFIF_HEADER_BYTES) {
                    kept.extend([b"\xff\xe0\0\x10", header, &[0, 0]].concat());
                }
            }
            0xe2 if data.starts_with(b"ICC_PROFILE\0") => kept.extend(segment),
            0xee if data.starts_with(b"Adobe") => kept.extend(segment),
            0xe1 if has_marker(data, &[b"GPano:", b"GDepth:", b"FLIR\0"]) => {
                embedded = Some("panorama, depth or thermal data");
            }
            0xe0..=0xef | 0xfe => {}
            // Pixel data follows the scan header, up to the next marker that is not a restart
            // marker.
            0xda => {
                let is_marker = |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0 | 0xd0..=0xd7 | 0xff);
                let pixels;
                (pixels, rest) = rest.split_at(rest.windows(2).position(is_marker).unwrap_or(rest.len()));
                kept.extend([segment, pixels].concat());
            }
            _ => kept.extend(segment),
        }
    }
}

fn png(bytes: &[u8]) -> Option<Stripped> {
    let mut rest = bytes.strip_prefix(PNG)?;
    let mut kept = PNG.to_vec();
    let mut orientation = UPRIGHT;
    let mut embedded = None;
    loop {
        // A chunk consists of length, type, data and checksum.
        let length = usize::try_from(u32::from_be_bytes(*rest.first_chunk()?)).ok()?;
        let chunk;
        (chunk, rest) = rest.split_at_checked(length.checked_add(12)?)?;
        let kind = &chunk[4..8];
        if kind == b"eXIf" {
            orientation = orientation_in(&chunk[8..8 + length]).unwrap_or(UPRIGHT);
            if let Some(notes) = exif_with_orientation(orientation) {
                let length = u32::try_from(notes.len()).ok()?;
                let checked = [kind, &notes].concat();
                kept.extend(
                    [&length.to_be_bytes(), &checked[..], &crc32fast::hash(&checked).to_be_bytes()].concat(),
                );
            }
        } else if kind[0].is_ascii_uppercase() || PNG_KEPT.contains(&kind) {
            kept.extend(chunk);
        } else {
            embedded = embedded.or_else(|| describe_chunk(kind, &chunk[8..8 + length]));
        }
        if kind == b"IEND" {
            return Some((kept, orientation, describe_appendix(rest).or(embedded)));
        }
    }
}

fn webp(bytes: &[u8]) -> Option<Stripped> {
    // A chunk consists of type, length, data, and a padding byte if the length is odd.
    let length_of = |chunk: &[u8]| usize::try_from(u32::from_le_bytes(*chunk.get(4..)?.first_chunk()?)).ok();
    let all = bytes.get(8..)?.get(..length_of(bytes)?).filter(|_| bytes.starts_with(b"RIFF"))?;
    let mut rest = all.strip_prefix(b"WEBP")?;
    let mut kept = bytes[..12].to_vec();
    let mut orientation = UPRIGHT;
    while !rest.is_empty() {
        let chunk;
        (chunk, rest) =
            rest.split_at_checked(length_of(rest)?.checked_next_multiple_of(2)?.checked_add(8)?)?;
        if chunk.starts_with(b"EXIF") {
            orientation = orientation_in(&chunk[8..]).unwrap_or(UPRIGHT);
            if let Some(notes) = exif_with_orientation(orientation) {
                kept.extend([b"EXIF", &u32::try_from(notes.len()).ok()?.to_le_bytes(), &notes[..]].concat());
            }
        } else if WEBP_KEPT.contains(&&chunk[..4]) {
            kept.extend(chunk);
        }
    }
    if kept.get(12..16) == Some(b"VP8X") {
        *kept.get_mut(WEBP_FLAGS_AT)? &=
            !(WEBP_HAS_XMP | if orientation == UPRIGHT { WEBP_HAS_EXIF } else { 0 });
    }
    let length = u32::try_from(kept.len() - 8).ok()?;
    kept[4..8].copy_from_slice(&length.to_le_bytes());
    Some((kept, orientation, describe_appendix(&bytes[8 + all.len()..])))
}

/// Reads the orientation, from 1 to 8, from Exif data in TIFF format.
fn orientation_in(notes: &[u8]) -> Option<u8> {
    let notes = notes.strip_prefix(EXIF).unwrap_or(notes);
    let number = |at: usize, length: usize| {
        let bytes = notes.get(at..)?.get(..length)?.iter();
        let add = |sum: usize, byte: &u8| sum << 8 | usize::from(*byte);
        Some(if notes.starts_with(b"II") { bytes.rev().fold(0, add) } else { bytes.fold(0, add) })
    };
    // The directory has a count followed by 12-byte fields: tag, type, count and value.
    let first = number(4, 4)?;
    let mut fields = (0..number(first, 2)?).map(|field| first + 2 + 12 * field);
    let at = fields.find(|at| number(*at, 2) == Some(ORIENTATION.into()))?;
    u8::try_from(number(at + 8, 2)?).ok().filter(|orientation| (1..=8).contains(orientation))
}

/// Builds Exif data that contains only the orientation. Returns `None` for an upright picture,
/// which needs none.
fn exif_with_orientation(orientation: u8) -> Option<Vec<u8>> {
    // A big-endian TIFF with one directory at byte 8, which has a single SHORT field.
    let head: &[u8] = b"MM\0*\0\0\0\x08\0\x01";
    let field = [&ORIENTATION.to_be_bytes()[..], &[0, 3, 0, 0, 0, 1, 0, orientation, 0, 0]].concat();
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
