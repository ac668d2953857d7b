//! Uploads and deletes files. A file's pieces are stored apart from the room's entries, so that
//! reading the history does not load them.

use super::{Outcome, Result, blobs, quota};
use crate::formats::{ChatAnswer, MAX_FILE_BYTES, PIECE_BYTES, Refusal, Role};
use crate::keys::{self, QuotaKind};
use crate::state::{StoredFile, Writer};
use outvote_sdk::{Context, Digest, PublicKey};

/// The total size of the uploads that one user can start per day, in bytes.
const PERSON_BYTES_A_DAY: u64 = 32 << 20;
/// The total size of the uploads that can be started in one room per day, in bytes.
const ROOM_BYTES_A_DAY: u64 = 256 << 20;

/// One piece of a file, as received in a `PutPiece` operation.
pub(super) struct Piece<'a> {
    pub(super) file: Digest,
    pub(super) size: u32,
    pub(super) number: u16,
    pub(super) data: &'a [u8],
}

impl StoredFile {
    /// Returns the number of pieces in the complete file.
    pub(crate) fn piece_count(&self) -> u16 {
        u16::try_from((self.size as usize).div_ceil(PIECE_BYTES)).unwrap_or(u16::MAX)
    }
}

/// G19: stores the next piece of a file. The author must be allowed to write, must send the pieces
/// in order, and must stay within the daily quotas.
pub(super) fn put(context: &Context, typed: &str, piece: Piece<'_>, state: &mut Writer<'_, '_>) -> Result {
    if piece.size == 0 || piece.size > MAX_FILE_BYTES {
        return Err(Refusal::FileTooLong(piece.size));
    }
    let mut room = state.read().load_room(typed)?;
    room.admit_writer(context, state)?;
    let key = keys::file(&room.name, &context.author, &piece.file);
    let known: Option<StoredFile> = state.read().load(&key)?;
    // G72: neither an erased file nor an ignored piece may enter the log for free.
    let charges_all = state.read().rules()?.has_link_allowances();
    let is_paid = |known: &StoredFile| known.size == piece.size && (known.pieces > 0 || !charges_all);
    let mut stored = match known.filter(is_paid) {
        Some(known) => known,
        // Charge the whole file to the quotas up front, so that an upload fails at the first piece
        // rather than the last.
        None => {
            let bytes = u64::from(piece.size);
            quota::count_for_author(context, QuotaKind::BytesOfPerson, bytes, PERSON_BYTES_A_DAY, state)?;
            quota::count(
                context,
                QuotaKind::BytesInRoom,
                room.name.as_bytes(),
                bytes,
                ROOM_BYTES_A_DAY,
                state,
            )?;
            // A different size means a different file. Delete the old pieces now, because nothing
            // would refer to them afterwards.
            for number in 0..known.map_or(0, |known| known.pieces) {
                state.0.delete(&keys::piece(&room.name, &context.author, &piece.file, number));
            }
            StoredFile { size: piece.size, pieces: 0 }
        }
    };
    // An out-of-order piece is ignored, and the result says which piece is expected.
    if piece.number == stored.pieces && stored.pieces < stored.piece_count() {
        let before = usize::from(piece.number) * PIECE_BYTES;
        let wanted = (piece.size as usize - before).min(PIECE_BYTES);
        if piece.data.len() != wanted {
            return Err(Refusal::BadOperation("piece of a file"));
        }
        state.0.put(&keys::piece(&room.name, &context.author, &piece.file, piece.number), piece.data);
        stored.pieces += 1;
    } else if charges_all {
        quota::count_operation(context, (QuotaKind::TextBytes, piece.data.len()), state)?;
    }
    state.save(&key, &stored);
    Ok(ChatAnswer::PieceStored { room: room.name, file: piece.file, next: stored.pieces })
}

/// G19: erases the file of a deleted message. Its empty record stays, because clients follow the
/// deletion with `DropFile`, which must still succeed.
pub(super) fn erase_pieces(
    room: &str,
    author: &PublicKey,
    file: &Digest,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let key = keys::file(room, author, file);
    if let Some(stored) = state.read().load::<StoredFile>(&key)? {
        (0..stored.pieces).for_each(|number| state.0.delete(&keys::piece(room, author, file, number)));
        state.save(&key, &StoredFile { pieces: 0, ..stored });
    }
    Ok(())
}

pub(super) fn drop(
    context: &Context,
    typed: &str,
    author: PublicKey,
    file: Digest,
    state: &mut Writer<'_, '_>,
) -> Result {
    let room = state.read().load_room(typed)?;
    // G71: this needs no access to the room, which the author may have lost during the upload.
    if author == context.author && blobs::cancel(&room.name, &author, file, state)? {
        return Ok(ChatAnswer::FileDropped { room: room.name, file });
    }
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
