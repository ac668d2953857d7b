//! U30: limits the new marks of each user, and of each group of users who share their quotas.

use outvote_sdk::{Digest, PublicKey};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const WINDOW: Duration = Duration::from_secs(10);
const PER_USER_MAX: u32 = 100;
const PER_GROUP_MAX: u32 = 400;

/// B1: the maps have only registered users, and are emptied with each window.
#[derive(Default)]
pub(super) struct RateLimit {
    window_start: Option<Instant>,
    users: BTreeMap<PublicKey, u32>,
    groups: BTreeMap<Digest, u32>,
}

impl RateLimit {
    /// Counts a mark and returns true, if it is within the limits.
    pub(super) fn admit(&mut self, now: Instant, user: PublicKey, group: Digest) -> bool {
        if self.window_start.is_none_or(|start| now >= start + WINDOW) {
            *self = Self { window_start: Some(now), ..Self::default() };
        }
        let of_user = self.users.entry(user).or_default();
        let of_group = self.groups.entry(group).or_default();
        let is_admitted = *of_user < PER_USER_MAX && *of_group < PER_GROUP_MAX;
        *of_user += u32::from(is_admitted);
        *of_group += u32::from(is_admitted);
        is_admitted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // U30
    #[test]
    fn neither_one_user_nor_many_names_of_one_group_use_up_another_allowance() {
        let mut limit = RateLimit::default();
        let start = Instant::now();
        let mut flood = |now, user, group| {
            (0..1000).filter(|_| limit.admit(now, PublicKey([user; 32]), Digest([group; 32]))).count()
        };
        assert_eq!([1, 2, 3, 4, 5].map(|user| flood(start, user, 1)), [100, 100, 100, 100, 0]);
        assert_eq!(flood(start, 6, 2), 100);
        assert_eq!(flood(start + WINDOW, 5, 1), 100);
    }
}
