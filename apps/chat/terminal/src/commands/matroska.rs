//! Removes the tags, which may include the location, from a Matroska or WebM file.

/// The ID of the element with which a file starts.
pub(super) const SIGNATURE: &[u8] = b"\x1a\x45\xdf\xa3";
/// The elements whose contents are read as further elements: the segment, the list of tracks, a
/// track, and a cluster of frames. A recorder may leave their sizes open.
const CONTAINERS: [&[u8]; 4] = [b"\x18\x53\x80\x67", b"\x16\x54\xae\x6b", b"\xae", b"\x1f\x43\xb6\x75"];
/// The file's header, its two indexes, its duration and title, and its chapters. Like all elements
/// of the top levels, they have IDs of four bytes.
const PLAIN_ELEMENTS: [&[u8]; 5] =
    [SIGNATURE, b"\x11\x4d\x9b\x74", b"\x1c\x53\xbb\x6b", b"\x15\x49\xa9\x66", b"\x10\x43\xa7\x70"];
const TAGS: &[u8] = b"\x12\x54\xc3\x67";
/// An element that players skip. It may still hold tags that an editor has replaced.
const VOID: &[u8] = b"\xec";
const TRACK_TYPE: &[u8] = b"\x83";
/// A file with more elements than this counts as damaged. Each frame is one.
const ELEMENTS_MAX: usize = 2_000_000;

/// Overwrites the file's tags in place, so that its indexes stay valid. Returns `None` if the file
/// is damaged, or has an attachment or a track with anything but pictures and sound.
pub(super) fn remove_tags(file: &mut [u8]) -> Option<()> {
    let mut rest = file;
    let mut has_track = false;
    for _ in 0..ELEMENTS_MAX {
        if rest.is_empty() {
            return has_track.then_some(());
        }
        let (id, after) = split_number(rest)?;
        let (size, after) = split_number(after)?;
        if CONTAINERS.contains(&&*id) {
            rest = after;
            continue;
        }
        let (body, after) = after.split_at_mut_checked(value_of(size)?)?;
        match &*id {
            TAGS => fill_with_void(body),
            VOID => body.fill(0),
            TRACK_TYPE if matches!(body, [1 | 2]) => has_track = true,
            TRACK_TYPE => return None,
            other if other.len() >= SIGNATURE.len() && !PLAIN_ELEMENTS.contains(&other) => return None,
            _ => {}
        }
        rest = after;
    }
    None
}

/// Splits off an ID or a size. The position of its first set bit is its length in bytes.
fn split_number(bytes: &mut [u8]) -> Option<(&mut [u8], &mut [u8])> {
    let length = 1 + bytes.first()?.leading_zeros() as usize;
    bytes.split_at_mut_checked(length).filter(|_| length <= 8)
}

/// Returns a size without the bit that marks its length.
fn value_of(size: &[u8]) -> Option<usize> {
    let number = size.iter().fold(0, |number: u64, byte| number << 8 | u64::from(*byte));
    usize::try_from(number ^ (1 << (7 * size.len()))).ok()
}

/// Replaces an element's contents. Those that are too short for this are too short for a tag.
fn fill_with_void(body: &mut [u8]) {
    if let Some((header, rest)) = body.split_first_chunk_mut::<9>() {
        let size = ((1 << 56) | rest.len() as u64).to_be_bytes();
        header.copy_from_slice(&[VOID, &size].concat());
        rest.fill(0);
    }
}
