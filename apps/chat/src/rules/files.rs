//! Storing and dropping files. They lie in pieces beside the room's entries, so that scrolling does
//! not read them.

use super::{Result, quota};
use crate::answer::ChatAnswer;
use crate::keys::{self, Counted};
use crate::operation::{MAX_FILE_BYTES, PIECE_BYTES, Role};
use crate::records::StoredFile;
use crate::refusal::Refusal;
use crate::store::Writer;
use outvote_ledger::Context;
use outvote_types::{Digest, PublicKey};

/// Bytes of files that a person may begin to store in a day.
const PERSON_BYTES_A_DAY: u64 = 32 << 20;
/// The same for a room.
const ROOM_BYTES_A_DAY: u64 = 256 << 20;

/// A piece as it comes.
pub(super) struct Piece<'a> {
    pub(super) file: Digest,
    pub(super) size: u32,
    pub(super) number: u16,
    pub(super) data: &'a [u8],
}

impl StoredFile {
    /// So many pieces are the whole file.
    pub(crate) fn pieces_in_all(&self) -> u16 {
        u16::try_from((self.size as usize).div_ceil(PIECE_BYTES)).unwrap_or(u16::MAX)
    }
}

/// G19: a person who may write stores the pieces in order, within the quotas of a day.
pub(super) fn put(context: &Context, typed: &str, piece: Piece<'_>, state: &mut Writer<'_, '_>) -> Result {
    if piece.size == 0 || piece.size > MAX_FILE_BYTES {
        return Err(Refusal::FileTooLong(piece.size));
    }
    let mut room = state.read().load_room(typed)?;
    room.admit_writer(context, state)?;
    let key = keys::file(&room.name, &context.author, &piece.file);
    let known: Option<StoredFile> = state.read().load(&key)?;
    let mut stored = match known.filter(|known| known.size == piece.size) {
        Some(known) => known,
        // Refused before the first piece is there, not after the last.
        None => {
            let bytes = u64::from(piece.size);
            quota::count(
                context,
                (Counted::BytesOfPerson, &context.author.0),
                (bytes, PERSON_BYTES_A_DAY),
                state,
            )?;
            quota::count(
                context,
                (Counted::BytesInRoom, room.name.as_bytes()),
                (bytes, ROOM_BYTES_A_DAY),
                state,
            )?;
            // Of another size it is another file: nobody could take the pieces of the one before
            // away any more.
            for number in 0..known.map_or(0, |known| known.pieces) {
                state.0.delete(&keys::piece(&room.name, &context.author, &piece.file, number));
            }
            StoredFile { size: piece.size, pieces: 0 }
        }
    };
    // The sender of another one is told which is wanted.
    if piece.number == stored.pieces && stored.pieces < stored.pieces_in_all() {
        let before = usize::from(piece.number) * PIECE_BYTES;
        let wanted = (piece.size as usize - before).min(PIECE_BYTES);
        if piece.data.len() != wanted {
            return Err(Refusal::BadOperation("piece of a file"));
        }
        state.0.put(&keys::piece(&room.name, &context.author, &piece.file, piece.number), piece.data);
        stored.pieces += 1;
    }
    state.save(&key, &stored);
    Ok(ChatAnswer::PieceStored { room: room.name, file: piece.file, next: stored.pieces })
}

pub(super) fn drop(
    context: &Context,
    typed: &str,
    author: PublicKey,
    file: Digest,
    state: &mut Writer<'_, '_>,
) -> Result {
    let room = state.read().load_room(typed)?;
    state.read().check_access(&room.name, &room.record, Some(&context.author))?;
    if author != context.author {
        room.check_role(context, Role::Moderator)?;
    }
    let key = keys::file(&room.name, &author, &file);
    let stored: StoredFile = state.read().load(&key)?.ok_or(Refusal::NoSuchFile)?;
    for number in 0..stored.pieces {
        state.0.delete(&keys::piece(&room.name, &author, &file, number));
    }
    state.0.delete(&key);
    Ok(ChatAnswer::FileDropped { room: room.name, file })
}
