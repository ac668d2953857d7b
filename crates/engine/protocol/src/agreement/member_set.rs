//! A set of replicas that needs no heap allocation.

use outvote_types::ReplicaId;
use outvote_types::limits::MAX_REPLICAS;

/// A bit set with one bit per replica.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct MemberSet(u128);

const _: () = assert!(MAX_REPLICAS <= u128::BITS as usize, "each member has a bit");

impl MemberSet {
    pub(crate) fn insert(&mut self, member: ReplicaId) {
        // An out-of-range ID has no bit and is ignored.
        self.0 |= 1u128.checked_shl(u32::from(member.0)).unwrap_or(0);
    }

    pub(crate) fn has(self, member: ReplicaId) -> bool {
        self.0.checked_shr(u32::from(member.0)).is_some_and(|bits| bits & 1 == 1)
    }

    pub(crate) const fn is_empty(self) -> bool {
        self.0 == 0
    }
}

#[cfg(test)]
mod tests {
    //! Unit tests of the set of replica IDs (N9).

    use super::MemberSet;
    use alloc::vec::Vec;
    use outvote_types::ReplicaId;

    #[test]
    fn a_member_set_contains_exactly_the_inserted_members() {
        let mut members = MemberSet::default();
        assert!(members.is_empty());
        // Twice is once. From 128 on there are only strangers.
        [3, 4, 127, 3, 128, u16::MAX].into_iter().for_each(|id| members.insert(ReplicaId(id)));
        let held: Vec<u16> = (0..=u16::MAX).filter(|id| members.has(ReplicaId(*id))).collect();
        assert_eq!(held, [3, 4, 127]);
        assert!(!members.is_empty());
    }
}
