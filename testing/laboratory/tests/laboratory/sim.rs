//! Tests that `outvote sim` produces the same trace hash for the same seeds.

use crate::PROGRAM;
use outvote_testkit::Stage;

#[test]
fn the_same_seeds_give_the_same_hash_and_a_seed_can_be_replayed() {
    let stage = Stage::new(PROGRAM);
    let campaign =
        |jobs| stage.json(&["sim", "--seeds", "2", "--first-seed", "1", "--replicas", "4", "--jobs", jobs]);
    let first = campaign("1");
    let again = campaign("2");
    assert_eq!(first["seeds"], 2);
    assert_eq!((first["violations"].as_u64(), first["stalls"].as_u64()), (Some(0), Some(0)));
    assert_eq!(first["trace_hash"], again["trace_hash"]);
    for fault in ["loss", "crash", "equivocation"] {
        assert!(first["faults"][fault].is_u64(), "{fault} is counted under its name: {first}");
    }
    assert_eq!(first["faults"], again["faults"]);
    assert_eq!(first["trace_hash"].as_str().unwrap().len(), 64);
    let replayed = stage.json(&["sim", "--seed", "1", "--replicas", "4", "--trace", "one.trace"]);
    assert!(replayed["committed_ops"].as_u64().unwrap() > 0);
    assert!(!std::fs::read_to_string(stage.path("one.trace")).unwrap().is_empty());
}

// The seeds are fixed, so that an unrelated change cannot make this test fail. Nightly campaigns
// use other seeds.
// Faults: F-N01, F-N04, F-P01, F-S14, F-T10
#[test]
fn a_short_campaign_with_three_four_or_seven_replicas_finds_nothing() {
    let stage = Stage::new(PROGRAM);
    for (replicas, seeds) in [("3", 60), ("4", 100), ("7", 40)] {
        let done = stage.json(&["sim", "--seeds", &seeds.to_string(), "--replicas", replicas]);
        assert_eq!(done["seeds"], seeds, "{done}");
        assert_eq!((&done["violations"], &done["stalls"]), (&0.into(), &0.into()), "{done}");
        let did = |fault: &str| done["faults"][fault].as_u64().unwrap();
        assert!(did("crash") > 0 && did("loss") > 0 && did("partition") > 0, "{done}");
        assert!(done["view_changes"].as_u64().unwrap() > 0 && done["committed_ops"].as_u64().unwrap() > 0);
    }
    let refused = stage.run(&["sim", "--seeds", "1", "--mode", "byzantine", "--replicas", "3"]);
    assert!(refused.code == 2 && refused.err.contains("--mode federated"), "{refused:?}");
}
