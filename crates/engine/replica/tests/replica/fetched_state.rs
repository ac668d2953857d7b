//! Tests sending and receiving state transfer data. Only requested data is accepted (C10).

use crate::family::{Family, replica_id};
use crate::intake::{frame, give, one};
use outvote_replica::{Action, Event, Recipients};
use outvote_types::{BoundedVec, Fetch, FromLedger, Message, Phase, Sequence, ToLedger, decode};

// Faults: F-R17
#[test]
fn unsolicited_state_data_is_dropped() {
    // C10.
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let bucket = |after: &[u8]| {
        Message::Data(outvote_types::Data::Bucket {
            checkpoint: Sequence(64),
            bucket: 3,
            after: outvote_types::Blob::new(after.to_vec()).unwrap(),
            pairs: BoundedVec::default(),
            last: true,
        })
    };
    let is_data = |action: &Action| matches!(action, Action::ToLedger(ToLedger::StateData { .. }));
    assert!(!give(&mut replica, frame(2, &bucket(b""))).iter().any(is_data));
    let fetch = Fetch::Bucket {
        checkpoint: Sequence(64),
        bucket: 3,
        after: outvote_types::Blob::default(),
        replica: replica_id(1),
    };
    let asked = give(&mut replica, Event::FromLedger(FromLedger::FetchState { to: replica_id(2), fetch }));
    assert!(asked.iter().any(|action| matches!(action, Action::Send { urgent: true, .. })));
    assert!(!give(&mut replica, frame(3, &bucket(b""))).iter().any(is_data), "another peer was asked");
    assert!(!give(&mut replica, frame(2, &bucket(b"k"))).iter().any(is_data), "another piece was asked for");
    assert!(give(&mut replica, frame(2, &bucket(b""))).iter().any(is_data));
    assert!(!give(&mut replica, frame(2, &bucket(b""))).iter().any(is_data), "one question, one answer");
}

// C10: a peer's unanswered requests take no capacity from requests to other peers, however long a
// transfer lasts.
// Faults: F-R17
#[test]
fn a_silent_peer_does_not_block_the_responses_of_others() {
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let after = outvote_types::Blob::default();
    let ask = |checkpoint: u64, to: usize| {
        let checkpoint = Sequence(checkpoint);
        let after = after.clone();
        let replica = replica_id(1);
        let fetch = Fetch::Bucket { checkpoint, bucket: 3, after, replica };
        Event::FromLedger(FromLedger::FetchState { to: replica_id(to), fetch })
    };
    for checkpoint in 1..=1_000 {
        let _ = give(&mut replica, ask(checkpoint, 2));
    }
    let _ = give(&mut replica, ask(64, 3));
    let data = outvote_types::Data::Bucket {
        checkpoint: Sequence(64),
        bucket: 3,
        after: after.clone(),
        pairs: BoundedVec::default(),
        last: true,
    };
    let actions = give(&mut replica, frame(3, &Message::Data(data)));
    assert!(actions.iter().any(|action| matches!(action, Action::ToLedger(ToLedger::StateData { .. }))));
}

// C10, C6: "gone" cancels the state requests to a peer, even if no block is requested from anyone.
// An unsolicited "gone" is ignored.
// Faults: F-R17
#[test]
fn a_gone_response_cancels_state_requests_to_its_sender() {
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let gone = Message::Data(outvote_types::Data::Gone { oldest: Sequence(89) });
    let is_data = |action: &Action| matches!(action, Action::ToLedger(ToLedger::StateData { .. }));
    assert!(!give(&mut replica, frame(2, &gone)).iter().any(is_data));
    let fetch = Fetch::Manifest { replica: replica_id(1) };
    let _ = give(&mut replica, Event::FromLedger(FromLedger::FetchState { to: replica_id(2), fetch }));
    assert!(!give(&mut replica, frame(3, &gone)).iter().any(is_data), "another peer was asked");
    assert!(give(&mut replica, frame(2, &gone)).iter().any(is_data));
    assert!(!give(&mut replica, frame(2, &gone)).iter().any(is_data), "one question, one answer");
}

// C10: "gone" may refuse the blocks or the state, so the request for the state is repeated once.
#[test]
fn an_ambiguous_gone_response_repeats_the_state_request() {
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let fetches = |actions: Vec<Action>| -> Vec<_> {
        let fetch = |action| match action {
            Action::Send { to: Recipients::One(to), frame, .. } => match decode(&frame) {
                Ok(Message::Fetch(fetch)) => Some((to, fetch.body)),
                _ => None,
            },
            _ => None,
        };
        actions.into_iter().filter_map(fetch).collect()
    };
    // A commit certificate far ahead makes the replica ask a peer for blocks.
    let header = family.propose(3, vec![family.request(1, 1, b"missed")]).header;
    let mut asked = Vec::new();
    for peer in [0, 2, 3] {
        let commit = Message::Commit(family.vote(peer, Phase::Commit, &header.body));
        asked.extend(fetches(give(&mut replica, frame(peer, &commit))));
    }
    let for_blocks =
        asked.iter().find(|(_, fetch)| matches!(fetch, Fetch::Range { .. } | Fetch::Block { .. }));
    let peer = for_blocks.unwrap_or_else(|| panic!("no block was requested: {asked:?}")).0;
    let fetch = Fetch::Manifest { replica: replica_id(1) };
    let _ = give(&mut replica, Event::FromLedger(FromLedger::FetchState { to: peer, fetch: fetch.clone() }));
    let gone = Message::Data(outvote_types::Data::Gone { oldest: Sequence(89) });
    assert!(fetches(give(&mut replica, frame(peer.index(), &gone))).contains(&(peer, fetch)));
}

#[test]
fn served_data_is_sent_to_the_requester_as_bulk_traffic() {
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let data = outvote_types::Data::Gone { oldest: Sequence(5) };
    let actions =
        give(&mut replica, Event::FromLedger(FromLedger::Served { to: replica_id(3), data: data.clone() }));
    let [Action::Send { to, urgent, frame }] = &actions[..] else { panic!("{actions:?}") };
    assert_eq!((*to, *urgent), (Recipients::One(replica_id(3)), false));
    assert_eq!(decode::<Message>(frame).unwrap(), Message::Data(data));
}
