//! Removes the comments and the metadata from a GIF.

const SIGNATURES: [&[u8]; 2] = [b"GIF87a", b"GIF89a"];
/// The length of the file's header and the offset of its flags. The colour table follows it.
const HEADER_BYTES: usize = 13;
const HEADER_FLAGS: usize = 10;
/// The length of a frame's header, whose last byte has the flags.
const FRAME_HEADER_BYTES: usize = 10;
/// The first bytes of a frame, of an extension, and of the file's end.
const FRAME: u8 = b',';
const EXTENSION: u8 = b'!';
const END: u8 = b';';
/// The beginnings of the extensions with a frame's timing and with an animation's loop count.
const KEPT_EXTENSIONS: [&[u8]; 2] = [b"!\xf9", b"!\xff\x0bNETSCAPE2.0"];
/// A picture with more frames and extensions than this counts as damaged.
const BLOCKS_MAX: usize = 100_000;

/// Returns only the parts that draw the picture, or `None` unless it is an intact GIF.
pub(super) fn without_metadata(gif: &[u8]) -> Option<Vec<u8>> {
    SIGNATURES.iter().find(|signature| gif.starts_with(signature))?;
    let (header, mut rest) =
        gif.split_at_checked(HEADER_BYTES + colour_table_bytes(*gif.get(HEADER_FLAGS)?))?;
    let mut kept = header.to_vec();
    for _ in 0..BLOCKS_MAX {
        let (data_start, is_kept) = match rest.first() {
            // Some programs leave out the last byte.
            None | Some(&END) => return Some([&kept[..], &[END]].concat()),
            // One more byte, the size of the compression's codes, precedes the pixels.
            Some(&FRAME) => {
                (FRAME_HEADER_BYTES + colour_table_bytes(*rest.get(FRAME_HEADER_BYTES - 1)?) + 1, true)
            }
            Some(&EXTENSION) => (2, KEPT_EXTENSIONS.iter().any(|start| rest.starts_with(start))),
            Some(_) => return None,
        };
        let (block, after) = rest.split_at(end_of_data(rest, data_start)?);
        if is_kept {
            kept.extend_from_slice(block);
        }
        rest = after;
    }
    None
}

const fn colour_table_bytes(flags: u8) -> usize {
    if flags & 0x80 == 0 { 0 } else { 6 << (flags & 7) }
}

/// A block's data is a series of pieces that each start with their length. An empty one ends it.
fn end_of_data(block: &[u8], mut at: usize) -> Option<usize> {
    loop {
        let length = usize::from(*block.get(at)?);
        at += 1 + length;
        if length == 0 {
            return Some(at);
        }
    }
}
