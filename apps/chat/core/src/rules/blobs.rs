//! Reserves, posts and releases blobs, which hold files that are too large for the log.
//!
//! Blobs need rules version 6. A chat with an older version limits files to 1 MiB and has no voice
//! messages. In such a chat, the web app sends only a reduced copy of a photo, and loses an unsent
//! file when it closes.

use super::{DAY_US, Outcome, Result, post, quota, sponsors};
use crate::formats::{BlobRefusal, ChatAnswer, Content, EncryptedMessage, GivenApproval, Refusal, Rules};
use crate::injected_bugs;
use crate::keys::QuotaKind;
use crate::keys::blobs as rows;
use crate::state::{BlobStatus, MessageBlob, Records, StoredBlob, Writer, record};
use outvote_sdk::blobs::{BlobCertificate, BlobId, MAX_BLOB_BYTES};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::unstable::statements::{Approval, Signed};
use outvote_sdk::{Context, Digest, PublicKey};

/// The total size of the blobs that one user can reserve per day.
const RESERVED_BYTES_A_DAY: u64 = 1 << 30;
/// One user's blobs may use the cluster's quota divided by this number.
const SHARES: u64 = 4;
/// The total size of one account's unposted reservations.
const UNPOSTED_BYTES_MAX: u64 = 512 << 20;
/// The maximum number of reservations that one clean-up or cancellation removes.
const RELEASED_AT_ONCE: usize = 64;

/// G58, G59: reserves storage for a blob that the author is about to upload.
pub(super) fn reserve(
    context: &Context,
    typed: &str,
    digest: Digest,
    size: u64,
    state: &mut Writer<'_, '_>,
) -> Result {
    if size > MAX_BLOB_BYTES {
        return Err(Refusal::Blob(BlobRefusal::TooLarge));
    }
    let mut room = state.read().load_room(typed)?;
    room.admit_writer(context, state)?;
    release_expired(context.time, state)?;
    let Context { author, sequence, position, time, .. } = *context;
    let expires = WallTime(time.0.saturating_add(DAY_US));
    let blob = StoredBlob { room: room.name, author, size, status: BlobStatus::Reserved { expires } };
    let bytes = blob.charged_bytes();
    let quota = state.read().storage_quota()?;
    charge(&author, bytes, quota, state)?;
    quota::count_for_author(context, QuotaKind::ReservedBytes, bytes, RESERVED_BYTES_A_DAY, state)?;
    let id = BlobId::new(sequence, position, digest);
    state.save(&rows::blob(id), &blob);
    if state.read().rules()?.charges_inviters() {
        let pools = charge_pools(&author, bytes, quota, state)?;
        state.save(&rows::reservation(id), &pools);
    } else {
        state.0.put(&rows::reservation(id), &[]);
    }
    if state.read().rules()?.cancels_reservations() {
        state.save(&rows::reservation_by(&blob.room, &author, id), &id);
    }
    Ok(ChatAnswer::BlobReserved { sequence: sequence.0, position, expires_us: expires.0 })
}

/// G71: releases the author's reservations for a file, and returns true if there were any. They are
/// found by digest, because a client may cancel before it has learnt the reservation's ID.
pub(super) fn cancel(
    room: &str,
    author: &PublicKey,
    digest: Digest,
    state: &mut Writer<'_, '_>,
) -> Outcome<bool> {
    if !state.read().rules()?.cancels_reservations() {
        return Ok(false);
    }
    let reserved = state.0.prefix(&rows::reservations_by(room, author, digest), RELEASED_AT_ONCE);
    for (_, id) in &reserved {
        let id = record(id)?;
        let blob = state.read().blob(id)?.ok_or(Refusal::StateDamaged)?;
        release(id, &blob, state)?;
    }
    Ok(!reserved.is_empty())
}

/// Returns the keys of the counters that include a user's blobs.
fn usage_keys(author: &PublicKey, state: Records<'_>) -> Outcome<Vec<Vec<u8>>> {
    let shared = sponsors::shared_usage_keys(author, state)?;
    Ok([rows::total_usage(), rows::usage_of(author)].into_iter().chain(shared).collect())
}

/// G59: adds a blob to the storage in use, and fails if that exceeds the cluster's quota, the
/// share of the author's account, or the allowance of its link (G73).
fn charge(author: &PublicKey, bytes: u64, quota: u64, state: &mut Writer<'_, '_>) -> Outcome<()> {
    for key in usage_keys(author, state.read())? {
        let used = state.read().usage(&key)?.saturating_add(bytes);
        state.save(&key, &used);
    }
    let state = state.read();
    let account = state.charged_to(author)?.unwrap_or(*author);
    let of_guests =
        if state.rules()?.charges_inviters() { state.usage(&rows::guest_usage_of(&account))? } else { 0 };
    let of_account = state.usage(&rows::usage_of(&account))?.saturating_add(of_guests);
    let share_full = if of_guests == 0 { BlobRefusal::ShareFull } else { BlobRefusal::SharedShareFull };
    let of_link = state.link_of(author)?.map_or(Ok(0), |link| state.usage(&rows::link_usage_of(&link)))?;
    for (used, limit, refusal) in [
        (state.usage(&rows::total_usage())?, quota, BlobRefusal::StorageFull),
        (of_account, quota / SHARES, share_full),
        (of_link, quota / 2, BlobRefusal::LinkShareFull),
    ] {
        if !injected_bugs::requires(refusal.code(), used <= limit) {
            return Err(Refusal::Blob(refusal));
        }
    }
    Ok(())
}

/// G66: adds a reservation to each pool of its author, and returns the keys of their counters.
fn charge_pools(
    author: &PublicKey,
    bytes: u64,
    quota: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<Vec<Vec<u8>>> {
    let sponsors = state.read().sponsors(author)?;
    let pools = [
        (
            rows::Pool::Account,
            Some(sponsors.map_or(*author, |sponsors| sponsors.account)),
            UNPOSTED_BYTES_MAX,
        ),
        (rows::Pool::Link, sponsors.and_then(|sponsors| sponsors.link), quota / SHARES),
        (rows::Pool::Root, sponsors.map(|sponsors| sponsors.root), quota / 2),
    ];
    let mut charged = Vec::new();
    for (pool, owner, limit) in pools {
        let Some(key) = owner.map(|owner| rows::unposted(pool, &owner)) else { continue };
        let used = state.read().usage(&key)?.saturating_add(bytes);
        if used > limit {
            return Err(Refusal::Blob(BlobRefusal::TooManyUnposted));
        }
        state.save(&key, &used);
        charged.push(key);
    }
    Ok(charged)
}

/// Removes a blob from the list of reservations, and from the pools that count it. A reservation
/// from before rules version 7 has an empty row, and is in no pool.
fn end_reservation(id: BlobId, blob: &StoredBlob, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let row = rows::reservation(id);
    let pools = state.0.get(&row).filter(|pools| !pools.is_empty());
    for key in pools.map(|pools| record::<Vec<Vec<u8>>>(&pools)).transpose()?.unwrap_or_default() {
        match state.read().usage(&key)?.saturating_sub(blob.charged_bytes()) {
            0 => state.0.delete(&key),
            used => state.save(&key, &used),
        }
    }
    state.0.delete(&row);
    if state.read().rules()?.cancels_reservations() {
        state.0.delete(&rows::reservation_by(&blob.room, &blob.author, id));
    }
    Ok(())
}

/// G61: posts a message, and binds the author's reserved blob to it.
pub(super) fn post(
    context: &Context,
    rules: Rules,
    typed: &str,
    notify: Vec<PublicKey>,
    content: Vec<u8>,
    attached: &MessageBlob,
    state: &mut Writer<'_, '_>,
) -> Result {
    let id = attached.id;
    let room = state.read().load_room(typed)?;
    let blob = state.read().blob(id)?.filter(|blob| {
        injected_bugs::requires("blob-author", blob.author == context.author)
            && injected_bugs::requires("blob-room", blob.room == room.name)
            && !blob.is_expired(context.time)
    });
    let blob = blob.ok_or(Refusal::Blob(BlobRefusal::NotFound))?;
    if !injected_bugs::requires("blob-once", matches!(blob.status, BlobStatus::Reserved { .. })) {
        return Err(Refusal::Blob(BlobRefusal::AlreadyPosted));
    }
    let is_message_for_blob = match Content::read(&content) {
        Some(Content::Blob(file)) => file.id == id,
        _ => {
            let is_encrypted =
                EncryptedMessage::is_kind_of(&content) && !EncryptedMessage::is_about(&content);
            is_encrypted && state.read().head(&room.name)?.is_some()
        }
    };
    if !injected_bugs::requires("blob-content", is_message_for_blob) {
        return Err(Refusal::BadOperation("content"));
    }
    let index = room.record.next_index;
    let posted = post::append(context, rules, room, notify, content, state)?;
    // Signatures are the most expensive check, so they come last. A rejection undoes the entry.
    if !is_certified(id, &attached.approvals, state.read()) {
        return Err(Refusal::Blob(BlobRefusal::BadApprovals));
    }
    state.save(&rows::of_message(&blob.room, index), attached);
    end_reservation(id, &blob, state)?;
    state.save(&rows::blob(id), &StoredBlob { status: BlobStatus::Posted { index }, ..blob });
    Ok(posted)
}

/// Returns true if a quorum of the current committee has approved the blob.
fn is_certified(id: BlobId, approvals: &[GivenApproval], state: Records<'_>) -> bool {
    let Some(members) = state.0.members() else { return false };
    let statement = id.approval_statement();
    let signed = approvals.iter().map(|&GivenApproval { replica, time, signature }| Signed {
        body: Approval { replica, time, statement },
        signature,
    });
    let Some(certificate) = BlobCertificate::new(signed.collect()) else { return false };
    if certificate.verify(id, &members.committee) {
        true
    } else if !members.committee.quorum().is_ok_and(|sizes| approvals.len() >= sizes.quorum()) {
        injected_bugs::is_on("approvals-quorum")
    } else if !approvals.is_sorted_by(|approval, next| approval.replica < next.replica) {
        injected_bugs::is_on("approvals-distinct")
    } else {
        injected_bugs::is_on("approvals-valid")
    }
}

/// G62: releases the blob of a deleted message, if it has one.
pub(super) fn release_of_message(room: &str, index: u64, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let key = rows::of_message(room, index);
    let Some(MessageBlob { id, .. }) = state.read().load(&key)? else { return Ok(()) };
    state.0.delete(&key);
    match state.read().blob(id)? {
        Some(blob) => release(id, &blob, state),
        // G68: the replicas' owners have already released it.
        None if state.read().rules()?.has_decisions() => Ok(()),
        None => Err(Refusal::StateDamaged),
    }
}

/// G58: releases the oldest expired reservations. They expire in the order of their IDs only
/// because all of them have the same lifetime.
pub(super) fn release_expired(now: WallTime, state: &mut Writer<'_, '_>) -> Outcome<()> {
    // Reading one row at a time keeps the usual case cheap, in which nothing has expired.
    for _ in 0..RELEASED_AT_ONCE {
        let Some((key, _)) = state.0.prefix(&rows::all_reservations(), 1).pop() else { break };
        let id = rows::id(&key).ok_or(Refusal::StateDamaged)?;
        let blob = state.read().blob(id)?.ok_or(Refusal::StateDamaged)?;
        if !blob.is_expired(now) {
            break;
        }
        release(id, &blob, state)?;
    }
    Ok(())
}

/// Removes a blob's record and refunds its storage. The daily quota is not refunded.
pub(super) fn release(id: BlobId, blob: &StoredBlob, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if matches!(blob.status, BlobStatus::Reserved { .. }) {
        end_reservation(id, blob, state)?;
    }
    state.0.delete(&rows::blob(id));
    for key in usage_keys(&blob.author, state.read())? {
        let used = state.read().usage(&key)?.saturating_sub(blob.charged_bytes());
        state.save(&key, &used);
    }
    Ok(())
}
