//! Checks that the model of endorsements (C20) accepts a forgery only if its rule is broken.

use outvote_sim::model::endorsement::{Rule, reachable};
use outvote_types::{Mode, Quorum};

fn quorum(n: usize) -> Quorum {
    Quorum::of(Mode::Byzantine, n).unwrap()
}

fn is_deceived(n: usize, liars: usize, rule: Rule) -> bool {
    reachable(quorum(n), liars, rule).iter().any(|state| state.deceived > 0)
}

#[test]
fn no_forged_block_is_prepared_while_the_liars_are_too_few_to_fork() {
    for n in 4..=32 {
        for liars in 0..2 * quorum(n).quorum() - n {
            let states = reachable(quorum(n), liars, Rule::Overlap);
            assert!(states.iter().all(|state| state.deceived == 0), "{liars} liars among {n}");
            assert!(states.iter().any(|state| state.relied > 0), "nobody among {n} relies on others");
        }
    }
}

#[test]
fn an_endorsement_by_f_replicas_or_of_another_block_admits_a_forgery() {
    for n in 4..=32 {
        assert!(is_deceived(n, quorum(n).f(), Rule::OnlyLiars), "{n} replicas");
        assert!(is_deceived(n, quorum(n).f(), Rule::AnyBlock), "{n} replicas");
    }
}

#[test]
fn an_endorsement_by_a_weak_quorum_would_weaken_clusters_of_five_and_eight() {
    assert!(is_deceived(5, 2, Rule::WeakQuorum));
    assert!(is_deceived(8, 3, Rule::WeakQuorum));
}
