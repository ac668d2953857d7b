//! The query with which a replica's owner finds the users who occupy the most storage.

use crate::formats::{ChatAnswer, Refusal, UserUsage};
use crate::keys::blobs as rows;
use crate::state::{Records, record};
use outvote_sdk::PublicKey;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The number of users in a response.
const USERS_LISTED: usize = 50;
/// The number of counters of each kind that are examined.
const COUNTERS_MAX: usize = 10_000;

/// G70: lists the users whose own and guests' blobs occupy the most storage.
pub(super) fn usage(state: Records<'_>) -> Result<ChatAnswer, Refusal> {
    let mut totals = BTreeMap::<PublicKey, u64>::new();
    for prefix in [rows::total_usage(), rows::all_guest_usage()] {
        for (key, value) in state.0.prefix(&prefix, COUNTERS_MAX) {
            // The total of all users has the same prefix, but no user in its key.
            if let Ok(person) = key[prefix.len()..].try_into() {
                let total = totals.entry(PublicKey(person)).or_default();
                *total = total.saturating_add(record(&value)?);
            }
        }
    }
    let mut largest: Vec<_> = totals.into_iter().filter(|(_, total)| *total > 0).collect();
    largest.sort_by_key(|(_, total)| Reverse(*total));
    let describe = |(person, _): (PublicKey, u64)| {
        Ok(UserUsage {
            name: state.name_of(&person)?,
            own: state.usage(&rows::usage_of(&person))?,
            guests: state.usage(&rows::guest_usage_of(&person))?,
            charged_to: state.charged_to(&person)?.map(|account| state.name_of(&account)).transpose()?,
        })
    };
    let users = largest.into_iter().take(USERS_LISTED).map(describe).collect::<Result<_, Refusal>>()?;
    Ok(ChatAnswer::Usage { quota: state.storage_quota()?, used: state.usage(&rows::total_usage())?, users })
}
