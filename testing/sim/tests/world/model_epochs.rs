//! Checks that the membership change model holds its invariants, and violates them when any rule is
//! broken. `examples/epochs.rs` runs the large setups.

use outvote_sim::model::epochs::{Failure, Mutant, SearchResult, Setup, search};

fn setup(name: &str) -> Setup {
    Setup::named(name).expect("there is such a setup")
}

fn run(setup: Setup, mutant: Option<Mutant>) -> SearchResult {
    search(setup, mutant).expect("its committees are large enough")
}

#[test]
fn single_and_consecutive_changes_in_both_modes_never_fork_lose_blocks_or_stall() {
    for name in [
        "small byzantine",
        "small federated",
        "two become one",
        "small, two changes",
        "an old copy and a liar",
        "an old copy among three",
    ] {
        let found = run(setup(name), None);
        assert_eq!(found.failure, None, "{name}");
        assert!(found.states_at_the_end > 0, "{name}: the last epoch never decides");
    }
}

#[test]
#[ignore = "slow"]
fn each_broken_rule_of_a_change_is_found() {
    use Failure::{DecidedInVain, ForgedFinalBlock, Fork, Lost, Stuck, TwoFinalBlocks};
    const BOTH: &[&str] = &["small byzantine", "small federated"];
    const LIAR: &[&str] = &["a liar is replaced by a liar"];
    let rows: [(Mutant, &[&str], &[Failure]); 16] = [
        (Mutant::ApprovalsUnchecked, BOTH, &[ForgedFinalBlock]),
        (Mutant::PayloadAboveChange, BOTH, &[DecidedInVain]),
        (Mutant::SecondChange, BOTH, &[TwoFinalBlocks]),
        (Mutant::VoteAboveUnknown, LIAR, &[DecidedInVain]),
        (Mutant::NothingAboveEmpty, BOTH, &[Stuck]),
        (Mutant::EnterAtCertified, BOTH, &[TwoFinalBlocks]),
        (Mutant::EnterAfterPrepares, BOTH, &[TwoFinalBlocks]),
        (Mutant::ProofOneShort, &["a liar is replaced by a liar", "small federated"], &[TwoFinalBlocks]),
        (Mutant::OldKeys, &["small byzantine"], &[Fork]),
        (Mutant::OldQuorum, &["one becomes three"], &[Fork, Lost]),
        (Mutant::VoteBeforePromise, BOTH, &[Fork, Lost]),
        (Mutant::VoteInOldEpoch, &["small federated, every order"], &[TwoFinalBlocks]),
        (Mutant::WipedVotesAgain, BOTH, &[Fork, Lost]),
        (Mutant::FinalBlockCountsAgain, BOTH, &[Stuck]),
        (Mutant::CopyVotesAtOnce, &["an old copy and a liar", "an old copy among three"], &[Fork, Lost]),
        (Mutant::LeaveEarly, &["small federated", "one of four leaves"], &[Lost, Stuck]),
    ];
    let mut missed = Vec::new();
    for (mutant, names, expected) in rows {
        for name in names {
            let failure = run(setup(name), Some(mutant)).failure;
            if !failure.is_some_and(|failure| expected.contains(&failure)) {
                missed.push((mutant, name, failure));
            }
        }
    }
    assert_eq!(missed, []);
}

#[test]
fn an_undetected_old_copy_counts_as_a_liar() {
    for (name, failure) in
        [("an old copy and a liar", Failure::Fork), ("an old copy among three", Failure::Lost)]
    {
        assert_eq!(run(Setup { remembers_all: false, ..setup(name) }, None).failure, Some(failure));
    }
}
