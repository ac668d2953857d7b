//! The query that lists a room's members.

use super::Result;
use crate::formats::{ChatAnswer, MemberView, Refusal};
use crate::keys;
use crate::state::{Member, Records, record};
use outvote_sdk::PublicKey;

pub(super) fn list(
    name: String,
    reader: Option<PublicKey>,
    after: Option<PublicKey>,
    limit: u32,
    state: Records<'_>,
) -> Result {
    let room = state.room(&name)?;
    state.check_access(&name, &room, reader.as_ref())?;
    let from = keys::after_member(&name, after.as_ref());
    let pairs = state.0.range(&from, &keys::end_of_members(&name), limit as usize);
    let is_last = pairs.len() < limit as usize;
    let mut members = Vec::with_capacity(pairs.len());
    for (bytes, value) in &pairs {
        let key = keys::member_key(&name, bytes).ok_or(Refusal::StateDamaged)?;
        let member: Member = record(value)?;
        members.push(MemberView { key, name: state.name_of(&key)?, since_us: member.since.0 });
    }
    let next = members.last().filter(|_| !is_last).map(|member| member.key);
    Ok(ChatAnswer::Members { members, next })
}
