//! Tests quorum arithmetic for every committee size that the wire format allows.

use outvote_types::limits::MAX_REPLICAS;
use outvote_types::{Mode, Quorum, QuorumError, ReplicaId, View};

/// Q1, Q2: the size is the least that intersects in an honest member, and honest members alone can
/// reach it.
#[test]
fn quorums_intersect_in_an_honest_replica_for_every_n() {
    for n in 4..=MAX_REPLICAS {
        let quorum = Quorum::of(Mode::Byzantine, n).unwrap();
        let q = quorum.quorum();
        let f = quorum.f();
        assert_eq!(q, (n + f + 1).div_ceil(2), "both formulas agree at n = {n}");
        assert!(2 * q - n > f, "two quorums share an honest member at n = {n}");
        assert!(2 * (q - 1) < n + f + 1, "one fewer would not do at n = {n}");
        assert!(q <= n - f, "honest replicas alone reach it at n = {n}");
        assert_eq!(quorum.away(), n - q, "the others go on at n = {n}");
        assert!(quorum.overruling() > f, "liars alone overrule nobody at n = {n}");
    }
}

/// Q1, Q2: without liars, a majority decides and one replica is believed, but one replica cannot
/// overrule another.
#[test]
fn a_majority_decides_in_crash_tolerant_mode() {
    for n in 1..=MAX_REPLICAS {
        let quorum = Quorum::of(Mode::Federated, n).unwrap();
        assert_eq!((quorum.f(), quorum.weak()), (0, 1));
        assert!(2 * quorum.quorum() > n, "two quorums share a member at n = {n}");
        assert!(2 * (quorum.quorum() - 1) <= n, "one fewer would not do at n = {n}");
        assert_eq!(quorum.away(), (n - 1) / 2);
        assert_eq!(quorum.overruling(), quorum.quorum());
    }
    assert_eq!(Quorum::of(Mode::Federated, 0), Err(QuorumError::Empty));
}

/// Q3: a committee that cannot outvote a liar is refused, and the error names the mode that serves
/// it.
// Faults: F-O03
#[test]
fn fewer_than_four_members_are_rejected_with_the_mode_that_supports_them() {
    for n in 0..4 {
        let error = Quorum::of(Mode::Byzantine, n).unwrap_err();
        assert_eq!(error, QuorumError::TooFew(n));
        let text = error.to_string();
        assert!(text.contains("at least 4") && text.contains("Mode::Federated"), "{text}");
    }
    for mode in [Mode::Byzantine, Mode::Federated] {
        assert_eq!(Quorum::of(mode, MAX_REPLICAS + 1), Err(QuorumError::TooMany(MAX_REPLICAS + 1)));
    }
}

/// Each mode says what it survives, and the federated one promises nothing about liars.
// Faults: F-T06, F-T08
#[test]
fn each_mode_describes_the_faults_that_it_tolerates() {
    let said = |mode, n| Quorum::of(mode, n).unwrap().to_string();
    assert_eq!(said(Mode::Byzantine, 4), "4 replicas outvote 1 liar, 3 votes decide, 1 may be offline");
    assert_eq!(said(Mode::Byzantine, 6), "6 replicas outvote 1 liar, 4 votes decide, 2 may be offline");
    assert_eq!(said(Mode::Byzantine, 7), "7 replicas outvote 2 liars, 5 votes decide, 2 may be offline");
    let believed = "a replica that lies is believed";
    assert_eq!(
        said(Mode::Federated, 3),
        format!("3 replicas trust each other, 2 votes decide, 1 may be offline; {believed}")
    );
    assert_eq!(
        said(Mode::Federated, 2),
        format!("2 replicas trust each other, 2 votes decide, none may be offline; {believed}")
    );
    assert_eq!(said(Mode::Federated, 1), "1 replica decides alone, and is believed");
    for n in 1..=MAX_REPLICAS {
        assert!(!said(Mode::Federated, n).contains("outvote"));
    }
}

/// Q6: members lead in turn, also at the largest view.
#[test]
fn leaders_rotate_round_robin() {
    let quorum = Quorum::of(Mode::Byzantine, 4).unwrap();
    let leaders: Vec<_> = (0..6).map(|view| quorum.leader(View(view))).collect();
    assert_eq!(leaders, [0, 1, 2, 3, 0, 1].map(ReplicaId));
    assert_eq!(quorum.leader(View(u64::MAX)), ReplicaId(3));
}
