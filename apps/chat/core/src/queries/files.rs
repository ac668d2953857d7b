//! The query that downloads a file, several pieces at a time.

use super::Result;
use super::history::PAGE_BYTES_MAX;
use crate::formats::{ChatAnswer, PIECE_BYTES, Refusal};
use crate::keys;
use crate::rules::LoadedRoom;
use crate::state::{Records, StoredFile};
use outvote_sdk::{Digest, PublicKey};

pub(super) fn pieces(
    room: &LoadedRoom,
    author: &PublicKey,
    file: &Digest,
    from: u16,
    state: Records<'_>,
) -> Result {
    let stored: Option<StoredFile> = state.load(&keys::file(&room.name, author, file))?;
    // A partly uploaded file is reported as missing.
    let stored = stored.filter(|stored| stored.pieces == stored.piece_count()).ok_or(Refusal::NoSuchFile)?;
    let mut data = Vec::new();
    let mut next = from;
    while next < stored.pieces && data.len() + PIECE_BYTES <= PAGE_BYTES_MAX {
        let piece = state.0.get(&keys::piece(&room.name, author, file, next));
        data.extend(piece.ok_or(Refusal::StateDamaged)?);
        next += 1;
    }
    Ok(ChatAnswer::File { size: stored.size, data, next: Some(next).filter(|next| *next < stored.pieces) })
}
