//! Queries about blobs and storage. The `Blob` query also authorises uploads and downloads.

use super::Result;
use super::caller::Caller;
use crate::formats::{BlobRefusal, ChatAnswer, ChatQuestion, Refusal};
use crate::injected_bugs;
use crate::keys::blobs as rows;
use crate::rules::LoadedRoom;
use crate::state::{BlobStatus, MessageBlob, Records};
use outvote_sdk::blobs::{BlobAccess, BlobId};

const NOT_FOUND: Refusal = Refusal::Blob(BlobRefusal::NotFound);

/// G63: describes a reserved blob only to its author, and a posted blob to its room's readers.
pub(super) fn describe(caller: Caller, id: BlobId, state: Records<'_>) -> Result {
    let now = state.time()?;
    let blob = state.blob(id)?.filter(|blob| !blob.is_expired(now)).ok_or(NOT_FOUND)?;
    let is_reader = match caller.load_room(&blob.room, state) {
        Err(Refusal::NotShown(_) | Refusal::Banned(..)) => false,
        room => room.map(|_| true)?,
    };
    if !injected_bugs::requires("blob-readers", is_reader) {
        return Err(NOT_FOUND);
    }
    let size = blob.size;
    match blob.status {
        BlobStatus::Posted { index } => Ok(ChatAnswer::Blob { size, index: Some(index), expires_us: 0 }),
        BlobStatus::Reserved { expires }
            if injected_bugs::requires("blob-uploader", caller.0 == Some(blob.author)) =>
        {
            Ok(ChatAnswer::Blob { size, index: None, expires_us: expires.0 })
        }
        BlobStatus::Reserved { .. } => Err(NOT_FOUND),
    }
}

/// G63: returns the transfers that `query` authorises. It must be a `Blob` query for this very
/// blob, so that a replica that receives it cannot use it for anything else.
pub(crate) fn blob_access(query: &[u8], id: BlobId, state: Records<'_>) -> BlobAccess {
    let Ok(decoded) = super::decode(query, state) else { return BlobAccess::Denied };
    let inner = match &decoded {
        ChatQuestion::Signed { question: inner, .. } | ChatQuestion::Vouched { question: inner, .. } => inner,
        _ => query,
    };
    if !injected_bugs::requires("blob-query-id", inner == ChatQuestion::Blob { id }.encode()) {
        return BlobAccess::Denied;
    }
    match super::answer(decoded, state) {
        Ok(ChatAnswer::Blob { index: None, .. }) => BlobAccess::Upload,
        Ok(ChatAnswer::Blob { index: Some(_), .. }) => BlobAccess::Download,
        _ => BlobAccess::Denied,
    }
}

pub(super) fn of_message(room: &LoadedRoom, index: u64, state: Records<'_>) -> Result {
    let MessageBlob { id, approvals } = state.load(&rows::of_message(&room.name, index))?.ok_or(NOT_FOUND)?;
    Ok(ChatAnswer::MessageBlob { id, approvals })
}

pub(super) fn storage(state: Records<'_>) -> Result {
    let quota = state.storage_quota()?;
    let used = state.usage(&rows::total_usage())?;
    Ok(ChatAnswer::Storage { quota, used, capacities: state.capacities()? })
}
