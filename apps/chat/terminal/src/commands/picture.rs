//! Recognises pictures and videos. Any of them may record where it was taken.

use super::matroska;
use encoding_rs::Encoding;
use imagesize::ImageType;
use std::path::Path;

/// The beginnings of the pictures and videos that `imagesize` does not recognise.
const SIGNATURES: [&[u8]; 15] = [
    // The raw photos of Olympus, Panasonic, Fujifilm, Minolta, Sigma and older Canon cameras.
    b"IIRO",
    b"IIRS",
    b"MMOR",
    b"IIU\0",
    b"FUJIFILM",
    b"\0MRM",
    b"FOVb",
    b"II\x1a\0\0\0HEAP",
    // JPEG XL with metadata, and JPEG 2000.
    b"\0\0\0\x0cJXL ",
    b"\0\0\0\x0cjP  ",
    // Matroska and WebM, Windows Media, Flash, MPEG and MXF.
    matroska::SIGNATURE,
    b"\x30\x26\xb2\x75",
    b"FLV\x01",
    b"\0\0\x01\xba",
    b"\x06\x0e\x2b\x34",
];
/// The boxes with which an MP4 or QuickTime file can start.
const FIRST_BOXES: [&[u8]; 7] = [b"ftyp", b"moov", b"mdat", b"wide", b"free", b"skip", b"pnot"];

/// Returns true if a file that starts with `head` consists of boxes, as an MP4 or QuickTime file
/// does. So do HEIC and AVIF pictures.
pub(super) fn has_boxes(head: &[u8]) -> bool {
    // A text such as "The free seats" starts with an impossible size.
    let has_size = head.first().is_some_and(|byte| *byte < b'\t');
    has_size && head.get(4..8).is_some_and(|kind| FIRST_BOXES.contains(&kind))
}

/// Returns true if a file's first bytes or its name show that it is a picture or a video.
pub(super) fn is_picture_or_video(path: &Path, head: &[u8]) -> bool {
    use ImageType::{Exr, Gif, Jpeg, Png, Psd, Tiff, Webp};
    // The signatures of the other types are so short that any file can have one by chance.
    let has_signature = matches!(imagesize::image_type(head), Ok(Jpeg | Png | Gif | Webp | Tiff | Psd | Exr))
        || SIGNATURES.iter().any(|signature| head.starts_with(signature))
        || head.starts_with(b"RIFF") && head.get(8..12) == Some(b"AVI ")
        || has_boxes(head);
    let has_name =
        mime_guess::from_path(path).iter().any(|media| ["image", "video"].contains(&media.type_().as_str()));
    // A text in any encoding can have such a name too, as TypeScript's `.ts` shows.
    let is_binary = head.contains(&0) && Encoding::for_bom(head).is_none();
    has_signature && !is_utf8_text(head) || has_name && is_binary
}

/// Returns true for UTF-8 without a zero byte. The head may end inside a character.
fn is_utf8_text(head: &[u8]) -> bool {
    !head.contains(&0) && str::from_utf8(head).err().is_none_or(|error| error.error_len().is_none())
}
