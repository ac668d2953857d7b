//! Tests when the ledger learns that a stable checkpoint's certificate is durable.

use crate::cluster::Cluster;
use outvote_protocol::{Output, Tunables};

// C15
#[test]
fn a_stable_checkpoint_is_reported_as_logged_only_after_the_write() {
    let mut cluster = Cluster::started_with(4, 4, Tunables::default());
    cluster.run_ms(10);
    cluster.nodes[3].holds_disk = true;
    cluster.request_every_ms(3, 0, 1..=12);
    let logged = |cluster: &Cluster| {
        cluster.nodes[3].others.iter().rev().find_map(|output| match output {
            Output::StableLogged(sequence) => Some(sequence.0),
            _ => None,
        })
    };
    assert_eq!((cluster.replica(3).status().stable.0, logged(&cluster)), (12, None));
    cluster.nodes[3].holds_disk = false;
    cluster.sync(3);
    assert_eq!(logged(&cluster), Some(12));
}
