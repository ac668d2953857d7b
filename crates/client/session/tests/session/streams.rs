//! Tests the stream of committed blocks: it has no gaps or duplicates, and never trusts a single
//! replica.

use crate::support::{Cluster, Executed, at, key, request, verify};
use outvote_session::{BlockSubscriber, CommittedBlock, SubscriberOutput};
use outvote_types::client::{StreamedOperation, ToClient, ToReplica};
use outvote_types::{Blob, BoundedVec, ReplicaId, Sequence};

fn chain(cluster: &mut Cluster, count: u64) -> Vec<Executed> {
    (1..=count)
        .map(|nonce| {
            let text = format!("message {nonce}");
            let asked = request(cluster, &key(1), nonce, &[&text, "and more"]);
            if nonce % 3 == 0 { cluster.block(&[], Vec::new()) } else { cluster.applied(&[asked]) }
        })
        .collect()
}

fn follower(cluster: &Cluster, from: u64) -> BlockSubscriber {
    let mut follower = BlockSubscriber::new(&cluster.committee, verify(), Sequence(from)).unwrap();
    for replica in 0..4 {
        follower.on_link(at(0), ReplicaId(replica), true);
    }
    follower
}

fn blocks(outputs: Vec<SubscriberOutput>) -> Vec<CommittedBlock> {
    outputs
        .into_iter()
        .filter_map(|output| match output {
            SubscriberOutput::Block(block) => Some(*block),
            _ => None,
        })
        .collect()
}

fn followed(outputs: &[SubscriberOutput]) -> Vec<u16> {
    outputs
        .iter()
        .filter_map(|output| match output {
            SubscriberOutput::Send { to, message: ToReplica::Follow { .. } } => Some(to.0),
            _ => None,
        })
        .collect()
}

#[test]
fn blocks_are_delivered_in_order_once_two_replicas_agree_on_them() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 6);
    let mut follower = follower(&cluster, 1);
    assert_eq!(followed(&follower.drain()), [0, 1]);
    for block in &chain {
        follower.on_message(at(1), ReplicaId(0), cluster.streamed(0, block));
    }
    assert!(blocks(follower.drain()).is_empty(), "one replica's word is not enough");
    for block in &chain {
        follower.on_message(at(2), ReplicaId(1), cluster.streamed(1, block));
        follower.on_message(at(2), ReplicaId(1), cluster.streamed(1, block));
    }
    let taken = blocks(follower.drain());
    let sequences: Vec<u64> = taken.iter().map(|block| block.header.sequence.0).collect();
    assert_eq!(sequences, [1, 2, 3, 4, 5, 6]);
    assert_eq!(taken[0].operations.len(), 2);
    assert_eq!(taken[0].proof.len(), 2);
    assert_eq!(follower.next(), Sequence(7));
}

// Faults: F-K12
#[test]
fn a_subscriber_resumes_at_its_cursor() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 5);
    let mut follower = follower(&cluster, 4);
    assert!(matches!(
        follower.drain()[0],
        SubscriberOutput::Send { message: ToReplica::Follow { from: Sequence(4) }, .. }
    ));
    for replica in 0..2 {
        for block in &chain {
            follower.on_message(at(1), ReplicaId(replica), cluster.streamed(replica, block));
        }
    }
    assert_eq!(blocks(follower.drain()).len(), 2, "earlier blocks are passed over");
}

// Faults: F-R20
#[test]
fn a_changed_payload_is_noticed_and_outvoted() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 1);
    let mut follower = follower(&cluster, 1);
    let _ = follower.drain();
    let ToClient::Block { header, reply, operations } = cluster.streamed(0, &chain[0]) else { panic!() };
    let mut changed = operations.into_inner();
    changed[0].payload = Blob::new(b"another text".to_vec()).unwrap();
    let operations = BoundedVec::new(changed).unwrap();
    follower.on_message(at(1), ReplicaId(0), ToClient::Block { header, reply, operations });
    follower.on_message(at(1), ReplicaId(1), cluster.streamed(1, &chain[0]));
    assert!(blocks(follower.drain()).is_empty());
    follower.tick(follower.wake_at().unwrap());
    assert_eq!(followed(&follower.drain()), [2, 3, 0, 1, 2, 3], "all are followed while two do not agree");
    for replica in [0, 1, 2] {
        follower.on_message(at(600), ReplicaId(replica), cluster.streamed(replica, &chain[0]));
    }
    let taken = blocks(follower.drain());
    assert_eq!(taken.len(), 1);
    assert_eq!(&taken[0].operations[0].payload[..], b"payload");
}

#[test]
fn a_block_may_arrive_in_pages() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 2);
    let mut follower = follower(&cluster, 1);
    let _ = follower.drain();
    for replica in 0..2 {
        for block in &chain {
            let ToClient::Block { header, reply, operations } = cluster.streamed(replica, block) else {
                panic!()
            };
            for operation in operations.into_inner() {
                let operations = BoundedVec::new(vec![operation]).unwrap();
                let page = ToClient::Block { header: header.clone(), reply: reply.clone(), operations };
                follower.on_message(at(1), ReplicaId(replica), page);
            }
        }
    }
    let taken = blocks(follower.drain());
    assert_eq!(taken.iter().map(|block| block.operations.len()).collect::<Vec<_>>(), [2, 2]);
}

#[test]
fn a_lost_connection_is_replaced_by_another_replica() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 2);
    let mut follower = follower(&cluster, 1);
    let _ = follower.drain();
    follower.on_message(at(1), ReplicaId(0), cluster.streamed(0, &chain[0]));
    follower.on_link(at(2), ReplicaId(1), false);
    assert_eq!(followed(&follower.drain()), [2]);
    for block in &chain {
        follower.on_message(at(3), ReplicaId(2), cluster.streamed(2, block));
    }
    follower.on_message(at(3), ReplicaId(0), cluster.streamed(0, &chain[1]));
    assert_eq!(blocks(follower.drain()).len(), 2);
}

#[test]
fn a_stream_is_gone_only_when_too_few_replicas_can_serve_it() {
    let cluster = Cluster::new(4);
    let mut follower = follower(&cluster, 5);
    let _ = follower.drain();
    follower.on_message(at(1), ReplicaId(3), ToClient::StreamGone { oldest: Sequence(4) });
    follower.on_message(at(1), ReplicaId(0), ToClient::StreamGone { oldest: Sequence(1_000_000) });
    let outputs = follower.drain();
    assert_eq!(followed(&outputs), [2, 3], "the others are asked");
    assert!(!outputs.iter().any(|output| matches!(output, SubscriberOutput::Gone(_))));
    follower.on_message(at(2), ReplicaId(2), ToClient::StreamGone { oldest: Sequence(100) });
    assert!(follower.drain().is_empty(), "two were away for long, and the two others may have it all");
    follower.on_message(at(3), ReplicaId(1), ToClient::StreamGone { oldest: Sequence(200) });
    assert!(follower.drain().contains(&SubscriberOutput::Gone(Sequence(100))));
}

#[test]
fn a_block_that_too_few_replicas_serve_times_out() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 1);
    let mut follower = follower(&cluster, 1);
    let mut now = at(0);
    let mut outputs = follower.drain();
    let gone = SubscriberOutput::Gone(Sequence(9));
    for _ in 0..20 {
        for replica in followed(&outputs) {
            let message = match replica {
                0 => cluster.streamed(0, &chain[0]),
                // It is offline permanently.
                3 => continue,
                _ => ToClient::StreamGone { oldest: Sequence(9) },
            };
            follower.on_message(now, ReplicaId(replica), message);
        }
        now = follower.wake_at().unwrap();
        follower.tick(now);
        outputs = follower.drain();
        if outputs.contains(&gone) {
            assert!(now > at(30_000), "whoever is started again has time for it: {now:?}");
            return;
        }
    }
    panic!("it is waited for without end");
}

// A new subscription to a replica starts from the beginning, and the received part of the block is
// lost.
#[test]
fn a_large_block_completes_over_a_slow_connection() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 1);
    let mut follower = follower(&cluster, 1);
    // Which page each replica sends next, if it is followed.
    let mut places: [Option<usize>; 4] = [None; 4];
    for now in (0..10_000).step_by(100) {
        follower.tick(at(now));
        let outputs = follower.drain();
        for replica in followed(&outputs) {
            places[usize::from(replica)] = Some(0);
        }
        if !blocks(outputs).is_empty() {
            return;
        }
        // A page takes longer than a replica may lag behind another one.
        for (replica, place) in (0..).zip(&mut places).filter(|_| now % 800 == 0) {
            let ToClient::Block { header, reply, operations } = cluster.streamed(replica, &chain[0]) else {
                panic!()
            };
            let Some(page) = place.and_then(|place| operations.get(place).cloned()) else {
                continue;
            };
            *place = place.map(|place| place + 1);
            let operations = BoundedVec::new(vec![page]).unwrap();
            follower.on_message(at(now), ReplicaId(replica), ToClient::Block { header, reply, operations });
        }
    }
    panic!("it is sent again and again");
}

#[test]
fn consumed_blocks_are_acknowledged_to_their_senders() {
    let cluster = Cluster::new(4);
    let mut follower = follower(&cluster, 1);
    let _ = follower.drain();
    follower.consumed(at(1), Sequence(9));
    let more = follower.drain();
    assert_eq!(more.len(), 2);
    assert!(more.iter().all(|output| matches!(
        output,
        SubscriberOutput::Send { message: ToReplica::More { upto: Sequence(9) }, .. }
    )));
}

// Faults: F-R20
#[test]
fn a_slow_consumer_is_not_flooded_by_a_replica_that_runs_ahead() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 65);
    let mut follower = follower(&cluster, 1);
    for block in &chain[..64] {
        (0..2).for_each(|replica| {
            follower.on_message(at(1), ReplicaId(replica), cluster.streamed(replica, block))
        });
    }
    assert_eq!(blocks(follower.drain()).len(), 64);
    // Honest replicas stop here until something is taken.
    follower.on_message(at(2), ReplicaId(1), cluster.streamed(1, &chain[64]));
    assert_eq!(follower.wake_at(), None, "nobody is asked for more");
    follower.on_link(at(3), ReplicaId(0), false);
    assert!(followed(&follower.drain()).is_empty());
    follower.consumed(at(4), Sequence(1));
    assert_eq!(followed(&follower.drain()), [2], "in the place of the one that is gone");
}

// Faults: F-R20
#[test]
fn a_block_that_never_completes_is_detected() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 1);
    let mut follower = follower(&cluster, 1);
    let ToClient::Block { header, reply, operations } = cluster.streamed(0, &chain[0]) else { panic!() };
    let page = |operations| {
        let operations = BoundedVec::new(operations).unwrap();
        ToClient::Block { header: header.clone(), reply: reply.clone(), operations }
    };
    follower.on_message(at(1), ReplicaId(0), page(operations.into_inner().drain(..1).collect()));
    let _ = follower.drain();
    follower.on_message(at(1), ReplicaId(0), page(Vec::new()));
    assert!(matches!(follower.drain()[..], [SubscriberOutput::Misbehaviour { replica: ReplicaId(0), .. }]));
}

// B1: the data that one replica can make a subscriber hold is also bounded in bytes.
// Faults: F-R20
#[test]
fn an_endless_block_is_cut_off() {
    let mut cluster = Cluster::new(4);
    let chain = chain(&mut cluster, 1);
    let mut follower = follower(&cluster, 1);
    let _ = follower.drain();
    let ToClient::Block { header, reply, operations } = cluster.streamed(0, &chain[0]) else { panic!() };
    let long = StreamedOperation { payload: Blob::new(vec![7; 64 * 1024]).unwrap(), ..operations[0].clone() };
    let page = |first: u32| {
        let operations = (first..first + 100).map(|position| StreamedOperation { position, ..long.clone() });
        let operations = BoundedVec::new(operations.collect()).unwrap();
        ToClient::Block { header: header.clone(), reply: reply.clone(), operations }
    };
    let taken = (0..40u32).take_while(|number| {
        follower.on_message(at(1), ReplicaId(0), page(number * 100));
        follower.drain().is_empty()
    });
    assert_eq!(taken.count(), 20, "pages of six megabytes");
    // Nobody else is kept out by it.
    follower.on_message(at(2), ReplicaId(1), cluster.streamed(1, &chain[0]));
    follower.tick(follower.wake_at().unwrap());
    assert!(followed(&follower.drain()).contains(&2));
    for replica in [1, 2] {
        follower.on_message(at(600), ReplicaId(replica), cluster.streamed(replica, &chain[0]));
    }
    assert_eq!(blocks(follower.drain()).len(), 1);
}
