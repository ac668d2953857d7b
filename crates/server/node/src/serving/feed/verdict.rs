//! R18: decides from the members' opinions whether a digest of this replica is confirmed.

use super::confirmation_report::Opinion;
use outvote_types::Quorum;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Confirmed,
    /// Further responses are needed.
    Open,
    /// A quorum has responded, but too few of them store the block, and an honest one lacks it. The
    /// rest may never respond.
    Doubtful,
    /// Too many members contradict this replica, or too few store the block.
    Unconfirmable,
}

impl Verdict {
    /// `peers` are the opinions of all other members.
    pub(super) fn of(quorum: Quorum, peers: impl IntoIterator<Item = Opinion>) -> Self {
        let mut same = 1;
        let mut gone = 0;
        let mut unknown = 0;
        for opinion in peers {
            match opinion {
                Opinion::Same => same += 1,
                Opinion::Gone => gone += 1,
                Opinion::Unknown => unknown += 1,
                Opinion::Different => {}
            }
        }
        // Fewer than a quorum would let a liar confirm the results of a replica with other logic.
        // Even in crash-tolerant mode, this replica's own logic may be the one that differs.
        let witnesses = quorum.quorum().max(2).min(quorum.n());
        if same + unknown < witnesses {
            Self::Unconfirmable
        } else if same + gone < quorum.quorum() {
            Self::Open
        } else if same >= witnesses {
            Self::Confirmed
        } else if gone > quorum.f() {
            Self::Doubtful
        } else {
            // R18: those that lack the block may all be lying, while an honest peer is only slow.
            Self::Open
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Opinion::{Different, Gone, Same, Unknown};
    use super::*;
    use outvote_types::Mode;

    fn verdict(mode: Mode, peers: &[Opinion]) -> Verdict {
        Verdict::of(Quorum::of(mode, peers.len() + 1).unwrap(), peers.iter().copied())
    }

    // R18
    #[test]
    fn a_liar_can_neither_confirm_a_wrong_result_nor_block_a_right_one() {
        let byzantine = |peers| verdict(Mode::Byzantine, peers);
        assert_eq!(byzantine(&[Same, Unknown, Unknown]), Verdict::Open);
        assert_eq!(byzantine(&[Same, Different, Unknown]), Verdict::Open);
        assert_eq!(byzantine(&[Same, Different, Different]), Verdict::Unconfirmable);
        assert_eq!(byzantine(&[Same, Same, Different]), Verdict::Confirmed);
        assert_eq!(byzantine(&[Gone, Unknown, Unknown]), Verdict::Open);
    }

    // R18
    #[test]
    fn members_that_lack_a_block_abstain_but_do_not_confirm_it() {
        let byzantine = |peers| verdict(Mode::Byzantine, peers);
        assert_eq!(byzantine(&[Same, Gone, Gone, Same, Unknown]), Verdict::Doubtful);
        assert_eq!(byzantine(&[Same, Gone, Different]), Verdict::Unconfirmable);
        assert_eq!(byzantine(&[Same, Gone, Same]), Verdict::Confirmed);
        assert_eq!(byzantine(&[Gone, Gone, Unknown]), Verdict::Unconfirmable);
        assert_eq!(byzantine(&[Gone, Gone, Gone]), Verdict::Unconfirmable);
        let seven = [Same, Gone, Gone, Gone, Gone, Gone];
        assert_eq!(verdict(Mode::Byzantine, &seven), Verdict::Unconfirmable);
    }

    // R18
    #[test]
    fn liars_and_slow_peers_cannot_cause_a_gap() {
        for n in 4..=13 {
            let f = Quorum::of(Mode::Byzantine, n).unwrap().f();
            for lie in [Gone, Different] {
                for same in 0..n - f {
                    let peers = [vec![lie; f], vec![Same; same], vec![Unknown; n - 1 - f - same]].concat();
                    let found = verdict(Mode::Byzantine, &peers);
                    assert!(matches!(found, Verdict::Open | Verdict::Confirmed), "{peers:?}: {found:?}");
                }
            }
        }
    }

    // R18
    #[test]
    fn only_a_single_replica_confirms_its_own_results() {
        assert_eq!(verdict(Mode::Federated, &[]), Verdict::Confirmed);
        assert_eq!(verdict(Mode::Federated, &[Unknown, Unknown]), Verdict::Open);
        assert_eq!(verdict(Mode::Federated, &[Gone, Unknown]), Verdict::Doubtful);
        assert_eq!(verdict(Mode::Federated, &[Same, Unknown]), Verdict::Confirmed);
        assert_eq!(verdict(Mode::Federated, &[Different, Different]), Verdict::Unconfirmable);
    }
}
