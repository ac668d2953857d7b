//! Collects the replicas' approvals of a decision, and carries it out once a quorum has approved.

use super::{DAY_US, Outcome, blobs, claim};
use crate::formats::{Access, ChatAnswer, Decision, GivenApproval, LOBBY, Refusal};
use crate::keys::{self, blobs as rows};
use crate::state::{Limits, StoredBlob, Writer, record};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, Digest, PublicKey};

/// How long an approval counts after it was signed.
const APPROVAL_LIFETIME_US: u64 = 7 * DAY_US;
/// The number of blobs that one operation examines.
const BLOBS_AT_ONCE: usize = 4096;

/// A replica's newest approval of one decision. It is kept after use, because anybody who has seen
/// the approval can submit it again.
#[derive(Clone, Copy, BorshSerialize, BorshDeserialize)]
struct StoredApproval {
    signed: WallTime,
    is_used: bool,
}

/// The blobs that an approved release has yet to examine. Later blobs are never affected.
#[derive(Clone, Copy, BorshSerialize, BorshDeserialize)]
struct Remaining {
    from: BlobId,
    before: BlobId,
}

/// G67: records an approval, and starts or continues the decision's work.
pub(super) fn apply(
    context: &Context,
    decision: Decision,
    approval: &GivenApproval,
    state: &mut Writer<'_, '_>,
) -> Outcome<ChatAnswer> {
    let statement = decision.statement();
    let remaining: Option<Remaining> = state.read().load(&keys::unfinished_decision(&statement))?;
    store(context, statement, approval, remaining.is_some(), state)?;
    let (Decision::ReleaseFiles { person, .. } | Decision::TransferLobby { person }) = decision;
    state.read().identity(&person)?.ok_or(Refusal::NoSuchKey(person))?;
    if remaining.is_none()
        && let Some(waiting) = use_approvals(context, &statement, state)?
    {
        return Ok(waiting);
    }
    match decision {
        Decision::ReleaseFiles { with_guests, .. } => {
            let before = BlobId::new(context.sequence, context.position, Digest::ZERO);
            let remaining = remaining.unwrap_or(Remaining { from: BlobId::MIN, before });
            release_files(&statement, person, with_guests, remaining, state)
        }
        Decision::TransferLobby { .. } => transfer_lobby(&Context { author: person, ..*context }, state),
    }
}

/// Verifies an approval, and stores it unless the replica has signed a newer one.
fn store(
    context: &Context,
    statement: Digest,
    approval: &GivenApproval,
    is_used: bool,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    // An approval that was signed far in the future would never expire.
    let is_timely = approval.time.0 <= context.time.0.saturating_add(DAY_US);
    let members =
        state.0.reader().members().filter(|members| is_timely && approval.is_valid(members, statement));
    let replica = members.and_then(|members| members.committee.member(approval.replica));
    let replica = replica.ok_or(Refusal::BadOperation("approval by a replica"))?.consensus_key;
    let key = keys::decision_approval(&statement, &replica);
    if state.read().load::<StoredApproval>(&key)?.is_none_or(|known| known.signed < approval.time) {
        state.save(&key, &StoredApproval { signed: approval.time, is_used });
    }
    Ok(())
}

/// Marks the current committee's approvals as used if they form a quorum. Otherwise returns the
/// result that reports their number.
fn use_approvals(
    context: &Context,
    statement: &Digest,
    state: &mut Writer<'_, '_>,
) -> Outcome<Option<ChatAnswer>> {
    let committee = &state.0.reader().members().ok_or(Refusal::StateDamaged)?.committee;
    let needed = committee.quorum().map_err(|_| Refusal::StateDamaged)?.quorum();
    let mut valid = Vec::new();
    for replica in &committee.members {
        let key = keys::decision_approval(statement, &replica.consensus_key);
        let known = state.read().load::<StoredApproval>(&key)?.filter(|known| {
            !known.is_used && context.time.0 < known.signed.0.saturating_add(APPROVAL_LIFETIME_US)
        });
        valid.extend(known.map(|known| (key, known)));
    }
    if valid.len() < needed {
        let [approvals, needed] = [valid.len(), needed].map(|count| u16::try_from(count).unwrap_or(u16::MAX));
        return Ok(Some(ChatAnswer::Approved { approvals, needed }));
    }
    for (key, known) in valid {
        state.save(&key, &StoredApproval { is_used: true, ..known });
    }
    Ok(None)
}

/// G68: releases the user's blobs among the next remaining ones.
fn release_files(
    statement: &Digest,
    person: PublicKey,
    with_guests: bool,
    remaining: Remaining,
    state: &mut Writer<'_, '_>,
) -> Outcome<ChatAnswer> {
    let found = state.0.range(&rows::blob(remaining.from), &rows::blob(remaining.before), BLOBS_AT_ONCE + 1);
    let id_of = |key: &[u8]| rows::id(key).ok_or(Refusal::StateDamaged);
    let mut released_bytes = 0;
    for (key, value) in found.iter().take(BLOBS_AT_ONCE) {
        let blob: StoredBlob = record(value)?;
        if blob.author == person || with_guests && state.read().charged_to(&blob.author)? == Some(person) {
            blobs::release(id_of(key)?, &blob, state)?;
            released_bytes += blob.charged_bytes();
        }
    }
    let key = keys::unfinished_decision(statement);
    let next = found.get(BLOBS_AT_ONCE);
    match next {
        Some((next, _)) => state.save(&key, &Remaining { from: id_of(next)?, ..remaining }),
        None => state.0.delete(&key),
    }
    Ok(ChatAnswer::Decided { released_bytes, is_complete: next.is_none() })
}

/// G69: makes the context's author the lobby's only owner.
fn transfer_lobby(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<ChatAnswer> {
    let person = context.author;
    let mut lobby = state.read().load_room(LOBBY)?;
    if state.read().member(&lobby.name, &person)?.is_none() {
        // A user may have created a private room with this name under rules version 1.
        if lobby.record.access != Access::Public {
            return Err(Refusal::NoSuchMember(lobby.name, person));
        }
        lobby.admit_member(context, &person, state);
    }
    if state.read().limits(&lobby.name, &person)? != Limits::default() {
        state.0.delete(&keys::limits(&lobby.name, &person));
    }
    claim::make_only_owner(context, state.read().rules()?, &mut lobby, person, state)?;
    Ok(ChatAnswer::Decided { released_bytes: 0, is_complete: true })
}
