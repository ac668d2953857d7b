//! Address announcements that only one replica passes on.

use crate::replicas::{PATIENCE, start};
use outvote_client::LatestCommittee;
use outvote_testkit::until_async;
use outvote_types::news::{Address, GossipResponse, SignedAddress};
use outvote_types::{Blob, BoundedVec, Domain, WallTime};

// H25
#[tokio::test]
async fn a_single_replica_can_report_a_move_but_cannot_roll_an_address_back() {
    let replicas = start(&[2, 3], None);
    let real = &replicas.file;
    let domain = Domain::clients(&replicas.file.committee.cluster_id());
    let announce = |id: usize, address: &str| {
        let state = replicas.state.lock().unwrap();
        let signer = &state.cluster.replicas[id];
        let address = Blob::new(address.into()).unwrap();
        let of = signer.public_key();
        let http = Blob::default();
        let name = Blob::default();
        let body = Address { of, by: of, time: WallTime(1), address, http, name };
        SignedAddress { signature: signer.sign_bytes(&body.signing_bytes(&domain)), body }
    };
    // Replica 1 has left the dead address, and so has replica 2, which is offline now.
    let dead = &real.addresses[3];
    let mut news = Box::<GossipResponse>::default();
    news.gossip.addresses =
        BoundedVec::new(vec![announce(1, &real.addresses[1]), announce(2, dead)]).unwrap();
    replicas.state.lock().unwrap().news = Some(news);
    let mut known = real.clone();
    known.addresses[1].clone_from(dead);
    let found = until_async("the client learns an address", PATIENCE, async || {
        Some(LatestCommittee::find(&known, &[]).await.unwrap().file).filter(|file| *file != known)
    });
    assert_eq!(found.await.addresses, real.addresses);
}
