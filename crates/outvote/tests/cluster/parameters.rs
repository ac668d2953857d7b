//! Tests that nobody joins a cluster whose founder has switched off checkpoints.

use crate::batching::Echo;
use outvote::replica::start_single;
use outvote::{CommitteeFile, Mode, NodeDir, setup};
use outvote_node::Node;
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn a_committee_without_checkpoints_is_refused_by_a_join_and_by_a_first_start() {
    let folder = tempfile::tempdir().unwrap();
    let founder = start_single(folder.path().join("ada"), Echo).await.unwrap();
    let mut file: CommitteeFile = founder.handle().committee().clone();
    founder.stop().await;
    file.committee.demo = false;
    file.committee.parameters.checkpoint_interval = 4_000_000_000_000_000_000;
    let any = "127.0.0.1:0".parse().unwrap();
    let (ben, _) = NodeDir::init(folder.path().join("ben"), any, any).unwrap();

    let trusted = file.committee.members.iter().copied();
    let refused = setup::join(&ben, &file.to_toml().parse().unwrap(), Mode::Federated, trusted)
        .unwrap_err()
        .to_string();
    assert!(refused.contains("checkpoint_interval") && !ben.committee().exists(), "{refused}");

    let keys = ben.keys().unwrap();
    let own = outvote_types::Member {
        consensus_key: keys.consensus.public_key(),
        link_key: keys.link.public_key(),
    };
    file.committee.members = outvote_types::BoundedVec::truncated(vec![own]);
    fs::write(ben.committee(), file.to_toml()).unwrap();
    let refused = Node::open(ben, Echo).unwrap().start().await.err().unwrap().to_string();
    assert!(refused.contains("checkpoint_interval"), "{refused}");
}
