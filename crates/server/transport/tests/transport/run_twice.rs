//! Tests two processes with the same key: a peer that sees both notices, and the newer one exits
//! (D27). A restart must not trigger this, and a wrong clock may affect only which of the two
//! exits.

use crate::common::*;
use outvote_crypto::KeyPair;
use outvote_transport::instance::{DuplicateProof, Instance, KnownProcesses};
use outvote_transport::instance_exchange::{ExchangeOutcome, InstanceExchange};
use outvote_transport::{LinkEvent, LinkKey, bind};
use outvote_types::{Digest, ReplicaId, Signature};
use std::sync::{Arc, Mutex};
use tokio::io::duplex;

/// Waits until this process hears that it must end; who said so.
async fn told_to_end(member: &mut Member) -> ReplicaId {
    loop {
        if let LinkEvent::Younger { shown_by, .. } = member.event().await {
            return shown_by;
        }
    }
}

async fn until_duplicate(member: &mut Member, of: u16) {
    loop {
        match member.event().await {
            LinkEvent::Duplicate(peer) => return assert_eq!(peer, ReplicaId(of)),
            LinkEvent::Younger { .. } => panic!("it is alone"),
            _ => {}
        }
    }
}

/// The two talk, both ways.
async fn talk(a: &mut Member, b: &mut Member) {
    a.sender.send(ReplicaId(1), true, Arc::from(*b"to b"));
    b.sender.send(ReplicaId(0), false, Arc::from(*b"to a"));
    assert_eq!(b.frames().await.2, [b"to b"]);
    assert_eq!(a.frames().await.2, [b"to a"]);
}

/// Waits until both have the other, and has them talk.
async fn talk_once_up(a: &mut Member, b: &mut Member) {
    while !a.sender.states()[1].up || !b.sender.states()[0].up {
        tokio::task::yield_now().await;
    }
    while a.events.try_recv().is_ok() || b.events.try_recv().is_ok() {}
    talk(a, b).await;
}

// Faults: F-O02
#[tokio::test]
async fn a_copy_of_the_dialling_member_is_told_to_exit_and_the_original_stays_connected() {
    let (mut a, mut b, members) = pair(limits()).await;
    let (listener, _) = loopback();
    let mut copy = Member::start(config(0, &members, limits()), &key(1), listener);
    assert_eq!(told_to_end(&mut copy).await, ReplicaId(1));
    until_duplicate(&mut b, 0).await;
    // It keeps dialling, because nothing stops it in this test. The original ignores that.
    talk_once_up(&mut a, &mut b).await;
}

// Faults: F-O02
#[tokio::test]
async fn a_copy_of_a_member_that_is_not_dialled_knocks_and_is_told_to_exit() {
    let (mut a, mut b, members) = pair(limits()).await;
    // At an address of its own, which nobody knows.
    let (listener, _) = loopback();
    let mut copy = Member::start(config(1, &members, limits()), &key(2), listener);
    assert_eq!(told_to_end(&mut copy).await, ReplicaId(0));
    until_duplicate(&mut a, 1).await;
    drop(copy);
    talk_once_up(&mut a, &mut b).await;
}

// Faults: F-O02
#[tokio::test]
async fn a_process_restarted_while_a_copy_runs_counts_as_the_younger_one() {
    let (mut a, b, members) = pair(limits()).await;
    b.stop().await;
    a.until_down(1).await;
    // The copy has taken the address, and the original comes back at another one.
    let at_home = bind(members[1].1.parse().unwrap()).unwrap();
    let mut copy = Member::start(config(1, &members, limits()), &key(2), at_home);
    copy.until_up(0).await;
    let mut original = Member::start(config(1, &members, limits()), &key(2), loopback().0);
    assert_eq!(told_to_end(&mut original).await, ReplicaId(0));
    until_duplicate(&mut a, 1).await;
}

fn instance(started_us: u64) -> Instance {
    Instance::new(started_us, [u8::try_from(started_us).unwrap(); 16])
}

/// One end, which is member 1 or 2 by its key, and what it knows of the other one's processes.
struct End {
    key: LinkKey,
    own: Instance,
    other: Mutex<KnownProcesses>,
}

impl End {
    fn new(seed: u8, started_us: u64) -> Self {
        let key = LinkKey::new(KeyPair::from_seed([seed; 32]));
        Self { key, own: instance(started_us), other: Mutex::default() }
    }

    /// Both introduce themselves.
    async fn meets(&self, other: &Self) -> (ExchangeOutcome, ExchangeOutcome) {
        let (mut near, mut far) = duplex(1024);
        let cluster = cluster();
        let key = self.key.public_key();
        let other_key = other.key.public_key();
        let one = InstanceExchange {
            key: &self.key,
            cluster: &cluster,
            own: self.own,
            peer_key: &other_key,
            peer: &self.other,
        };
        let two = InstanceExchange {
            key: &other.key,
            cluster: &cluster,
            own: other.own,
            peer_key: &key,
            peer: &other.other,
        };
        let (one, two) = tokio::join!(one.make(&mut near), two.make(&mut far));
        (one.unwrap(), two.unwrap())
    }
}

const FINE: ExchangeOutcome = ExchangeOutcome::Fine { is_new: true, has_proven: false, newer_seen: None };

// Faults: F-O02
#[tokio::test]
async fn the_older_process_proves_that_it_is_alive_and_the_younger_one_gets_the_proof() {
    let peer = End::new(1, 1);
    let older = End::new(2, 10);
    let younger = End::new(2, 20);
    assert_eq!(peer.meets(&older).await, (FINE, FINE));
    // A later process may have replaced one that has exited.
    assert_eq!(peer.meets(&younger).await, (FINE, FINE));
    let newer_seen = Some(instance(20));
    let (at_peer, at_elder) = peer.meets(&older).await;
    assert_eq!(at_peer, ExchangeOutcome::Fine { is_new: true, has_proven: true, newer_seen: None });
    assert_eq!(at_elder, ExchangeOutcome::Fine { is_new: false, has_proven: false, newer_seen });
    for _ in 0..2 {
        let older = instance(10);
        let told = (ExchangeOutcome::PeerIsYounger { older }, ExchangeOutcome::WeAreYounger { older });
        assert_eq!(peer.meets(&younger).await, told);
    }
    // One that is started after both have ended is neither.
    let (at_peer, _) = peer.meets(&End::new(2, 30)).await;
    assert_eq!(at_peer, FINE);
}

#[tokio::test]
async fn a_clock_set_back_before_a_restart_causes_no_false_duplicate() {
    let peer = End::new(1, 1);
    let before = End::new(2, 20);
    let after = End::new(2, 10);
    assert_eq!(peer.meets(&before).await, (FINE, FINE));
    // It takes itself for the elder of the two, and says that it lives; the one that has ended is
    // never shown that.
    let (_, at_after) = peer.meets(&after).await;
    assert!(matches!(at_after, ExchangeOutcome::Fine { newer_seen: Some(_), .. }));
    for _ in 0..3 {
        assert!(matches!(
            peer.meets(&after).await,
            (ExchangeOutcome::Fine { .. }, ExchangeOutcome::Fine { .. })
        ));
    }
}

// Faults: F-O02
#[tokio::test]
async fn only_the_holder_of_the_key_can_make_a_process_exit() {
    let older = instance(10);
    let younger = instance(20);
    let cluster = cluster().cluster;
    let own = End::new(2, 20).key;
    let liar = End::new(1, 1).key;
    let proof = DuplicateProof::sign(&own, &cluster, older, younger);
    assert!(proof.holds(&own.public_key(), &cluster));
    assert!(
        !DuplicateProof::sign(&liar, &cluster, older, younger).holds(&own.public_key(), &cluster),
        "another key"
    );
    assert!(!proof.holds(&own.public_key(), &Digest([1; 32])), "another cluster");
    assert!(
        !DuplicateProof { younger: instance(21), ..proof }.holds(&own.public_key(), &cluster),
        "another process"
    );
    assert!(
        !DuplicateProof::sign(&own, &cluster, younger, older).holds(&own.public_key(), &cluster),
        "not the elder"
    );
    // A member that shows anything else than that is not believed, and nothing comes of it.
    let peer = End::new(1, 1);
    let victim = End::new(2, 20);
    let made_up = DuplicateProof { older, younger, signature: Signature([7; 64]) };
    peer.other.lock().unwrap().keep(made_up);
    let (mut near, mut far) = duplex(1024);
    let peer_key = peer.key.public_key();
    let own_key = victim.key.public_key();
    let cluster = crate::common::cluster();
    let lie = InstanceExchange {
        key: &peer.key,
        cluster: &cluster,
        own: peer.own,
        peer_key: &own_key,
        peer: &peer.other,
    };
    let hears = InstanceExchange {
        key: &victim.key,
        cluster: &cluster,
        own: victim.own,
        peer_key: &peer_key,
        peer: &victim.other,
    };
    let told = async {
        let told = lie.make(&mut near).await;
        drop(near);
        told
    };
    let (_, heard) = tokio::join!(told, hears.make(&mut far));
    // The liar disconnects where the other one continues.
    assert!(heard.is_err(), "{heard:?}");
}
