//! Members delay the deletion of blocks for a new machine, but not forever.

use outvote_node::probes::RetentionHold;
use outvote_types::Sequence;

// H18, B1
#[test]
fn a_machine_that_never_catches_up_holds_blocks_for_64_checkpoints() {
    let hold = RetentionHold::default();
    assert_eq!(hold.on_stable(Sequence(100)), Sequence(100));
    hold.set(Some(Sequence(150)));
    assert_eq!(hold.on_stable(Sequence(120)), Sequence(120), "the protocol's own limit is never raised");
    let kept: Vec<u64> = (2..=100).map(|checkpoint| hold.on_stable(Sequence(100 * checkpoint)).0).collect();
    assert!(kept[..64].iter().all(|from| *from == 150), "{kept:?}");
    assert_eq!(kept.last(), Some(&(100 * (100 - 64))));
    hold.set(None);
    assert_eq!(hold.on_stable(Sequence(10_100)), Sequence(10_100));
}
