//! Daily quotas for users, invitation links and rooms.

use super::{DAY_US, Outcome, profile};
use crate::formats::{ChatOperation, Refusal};
use crate::keys::{self, QuotaKind};
use crate::state::{Quota, Writer};
use outvote_sdk::Context;

/// The text that an invited user can write per day, in bytes.
const TEXT_BYTES_A_DAY: u64 = 32 << 20;
/// The bytes that an operation counts besides its own, for the keys and headers of its rows.
const OPERATION_OVERHEAD_BYTES: u64 = 128;
/// A link's daily allowance is this many times a user's quota.
const USERS_PER_LINK: u64 = 4;
/// A user's quota, divided by this number, is available whatever the link's other guests do.
const GUARANTEED_DIVISOR: u64 = 256;

/// Adds `more` to today's usage of a quota, and fails if the total would exceed `most`.
pub(super) fn count(
    context: &Context,
    what: QuotaKind,
    owner: &[u8],
    more: u64,
    most: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    add(context, what, owner, more, most, state).map(drop)
}

/// Like [`count`], and returns today's usage.
fn add(
    context: &Context,
    what: QuotaKind,
    owner: &[u8],
    more: u64,
    most: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<u64> {
    let key = keys::quota(what, owner);
    let day = context.time.0 / DAY_US;
    let quota: Quota = state.read().load(&key)?.unwrap_or_default();
    let used = if quota.day == day { quota.used } else { 0 }.saturating_add(more);
    if used > most {
        return Err(Refusal::QuotaUsedUp);
    }
    state.save(&key, &Quota { day, used });
    Ok(used)
}

/// G65: like [`count`], for a quota of the operation's author. All names that are charged to one
/// user share a single counter. It is not that user's own, so guests cannot use up their inviter's.
pub(super) fn count_for_author(
    context: &Context,
    what: QuotaKind,
    more: u64,
    most: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let owner = state.read().quota_owner(&context.author)?;
    let used = add(context, what, &owner, more, most, state)?;
    // G73: one person can join through a link many times. New rooms already count as text.
    if what != QuotaKind::NewDirects
        && used > most / GUARANTEED_DIVISOR
        && let Some(link) = state.read().link_of(&context.author)?
    {
        count(context, what, &[&link.0[..], b"link"].concat(), more, most * USERS_PER_LINK, state)?;
    }
    Ok(())
}

/// G72: returns the quota that an operation counts towards and its size, unless it is exempt.
pub(super) fn charge_for(operation: &ChatOperation) -> Option<(QuotaKind, usize)> {
    use ChatOperation as Op;
    let what = match operation {
        // A user without quota for text can still undo things, and protect a room.
        Op::HideMessage { .. }
        | Op::EraseText { .. }
        | Op::DropFile { .. }
        | Op::Leave { .. }
        | Op::Remove { .. }
        | Op::Revoke { .. }
        | Op::Restrict { .. }
        | Op::SetRole { .. } => QuotaKind::ModerationBytes,
        Op::SetProfile { display_name, picture, .. }
            if !profile::adds_content(display_name.as_deref(), picture.as_deref()) =>
        {
            QuotaKind::ModerationBytes
        }
        // These have quotas of their own.
        Op::PutPiece { .. } | Op::ShareKeys { .. } | Op::SetDevices { .. } | Op::SetEncryptionKey { .. } => {
            return None;
        }
        _ => QuotaKind::TextBytes,
    };
    Some((what, borsh::object_length(operation).ok()?))
}

/// G72: charges an operation to the context's author, if that user was invited.
pub(super) fn count_operation(
    context: &Context,
    (what, size): (QuotaKind, usize),
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let Some(sponsors) = state.read().sponsors(&context.author)? else { return Ok(()) };
    let bytes = size as u64 + OPERATION_OVERHEAD_BYTES;
    match count_for_author(context, what, bytes, TEXT_BYTES_A_DAY, state) {
        // Another guest may have used up the shared quota. Names are free, so the reserve for this
        // case needs a limit too.
        Err(Refusal::QuotaUsedUp) if sponsors.account != context.author => {
            count(context, what, &context.author.0, bytes, TEXT_BYTES_A_DAY / GUARANTEED_DIVISOR, state)?;
            let reserve = [&sponsors.link.unwrap_or(sponsors.account).0[..], b"reserve"].concat();
            count(context, what, &reserve, bytes, TEXT_BYTES_A_DAY, state)
        }
        outcome => outcome,
    }
}
