//! Tests what operators, outsiders and holders of old keys can and cannot do to a membership
//! change.

use super::fleet::{Fleet, Journal, copy_folder};
use crate::wire::{connect_to, receive, say};
use outvote::committee::{Committee, Epoch, ReplicaId};
use outvote::keys::Sign as _;
use outvote::membership::{ChangeError, ChangeRejection, Learner, MembershipChangeRequest, Operator};
use outvote::protocol::{BoundedVec, Sequence, WallTime};
use outvote::replica::Listeners;
use outvote::{KeyPair, Mode, Node, NodeDir};
use outvote_crypto::sign_body;
use outvote_types::news::{CopyRequest, CopyResponse, MembershipGossip, MembershipStatement, PendingChange};
use outvote_types::{Certificate, Change, Data, Domain, EpochChangeProof, Fetch, ToClient, ToReplica};
use std::net::SocketAddr;

fn home(fleet: &Fleet, machine: u16) -> NodeDir {
    NodeDir::new(fleet.cluster.home(ReplicaId(machine)).unwrap())
}

fn key(fleet: &Fleet, machine: u16) -> KeyPair {
    home(fleet, machine).keys().unwrap().consensus
}

/// Sends these messages to the member with this index, and returns its response to the last one.
/// Returns `None` if it disconnects.
async fn ask(fleet: &Fleet, place: u16, messages: &[ToReplica]) -> Option<ToClient> {
    let (mut reader, mut writer) = connect_to(&fleet.cluster, ReplicaId(place)).await;
    for message in messages {
        say(&mut writer, message).await;
    }
    loop {
        match receive(&mut reader).await? {
            ToClient::Welcome { .. } | ToClient::NotYet(_) => {}
            answer => return Some(answer),
        }
    }
}

/// Sends gossip to a member, and returns true if the connection stays open.
async fn send_gossip(fleet: &Fleet, place: u16, gossip: MembershipGossip) -> bool {
    ask(fleet, place, &[ToReplica::Gossip(gossip.into()), ToReplica::GetGossip { from: Epoch(0) }])
        .await
        .is_some()
}

/// Returns the change with an approval by this key that is signed for one committee and presented
/// for another.
fn approved(
    change: &Change,
    key: &KeyPair,
    place: u16,
    given: &Committee,
    brought: &Committee,
) -> MembershipGossip {
    let signature = sign_body(key, &given.domain(), change.approval_of(ReplicaId(place))).signature;
    let approvals = BoundedVec::truncated(vec![(ReplicaId(place), signature)]);
    let (withdrawals, consents) = Default::default();
    let changes = BoundedVec::truncated(vec![PendingChange {
        change: change.clone(),
        approvals,
        withdrawals,
        consents,
    }]);
    MembershipGossip { committee: brought.config_digest(), changes, ..MembershipGossip::default() }
}

/// Asks member 0 for the first block, with a signature that is meant for the member `meant_for`.
async fn copy(fleet: &Fleet, key: &KeyPair, meant_for: usize) -> Option<CopyResponse> {
    let committee = &fleet.cluster.committee().committee;
    let fetch = Some(Fetch::Range { first: Sequence(1), last: Sequence(1), replica: ReplicaId(0) });
    let word = MembershipStatement::Query { to: committee.members[meant_for].link_key, fetch: fetch.clone() };
    let signature = key.sign(&word.signing_bytes(&Domain::clients(&committee.cluster_id())));
    let query = CopyRequest { requester: key.public_key(), fetch, signature };
    match ask(fleet, 0, &[ToReplica::Copy(query.into())]).await? {
        ToClient::Copied(copied) => Some(*copied),
        other => panic!("{other:?}"),
    }
}

fn replacing(place: u16, newcomer: &Learner) -> MembershipChangeRequest {
    MembershipChangeRequest { mode: None, leave: vec![ReplicaId(place)], come: vec![newcomer.clone()] }
}

// H1, H2, H3, H4, H6, H18
// Faults: F-O07
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_change_reports_that_it_waits_for_a_quorum_and_its_learner() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.write(3).await;
    fleet.until_executed(0).await;
    let (new, newcomer) = fleet.add_machine().await;
    fleet.kill(new).await;
    let [ada, ben, cy] = [0, 1, 2].map(|machine| Operator::of(&home(&fleet, machine)).unwrap());
    let refusal = |request| ada.draft(request).unwrap_err();
    let two = MembershipChangeRequest {
        mode: Some(Mode::Federated),
        leave: vec![ReplicaId(2), ReplicaId(3)],
        come: Vec::new(),
    };
    assert_eq!(refusal(two), ChangeError::TooManyLeave { count: 2, most: 1 }.into());
    let member = ada.committee().committee.members[1];
    assert_eq!(
        refusal(replacing(3, &Learner { member, ..newcomer.clone() })),
        ChangeError::UsedKey(member.consensus_key).into()
    );
    let no_address = Learner { address: "dee; script-src *:1".into(), ..newcomer.clone() };
    assert!(matches!(refusal(replacing(3, &no_address)), ChangeRejection::BadAddress(_)));
    assert_eq!(copy(&fleet, &key(&fleet, new), 0).await, Some(CopyResponse::Refused), "not proposed yet");

    let proposal = ada.draft(replacing(3, &newcomer)).unwrap();
    let id = proposal.change.id();
    assert_eq!(ada.propose(&proposal).await, Ok(4));
    assert!(matches!(copy(&fleet, &key(&fleet, new), 0).await, Some(CopyResponse::Data(Data::Range { .. }))));
    assert_eq!(copy(&fleet, &key(&fleet, new), 1).await, None, "a question that was put to another");
    assert_eq!(Operator::of(&home(&fleet, new)).unwrap().approve(id).await, Err(ChangeRejection::NoMember));
    assert_eq!((ben.approve(id).await, cy.approve(id).await), (Ok(4), Ok(4)));
    let waiting = |fleet: &Fleet| {
        fleet.report(3).changes.first().map(|change| (change.approved_by.clone(), change.waits_for.clone()))
    };
    let why = format!(
        "the new machine {} does not answer at {}",
        outvote::membership::learner_code(&newcomer.member),
        newcomer.address
    );
    fleet.until("it says for what it waits", || waiting(&fleet) == Some((vec![0, 1, 2], why.clone()))).await;

    assert_eq!(cy.withdraw(id).await, Ok(4));
    assert_eq!(cy.approve(id).await, Err(ChangeRejection::Withdrawn));
    fleet.restart(new).await;
    let has_consent =
        |machine| fleet.report(machine).changes.first().is_some_and(|change| change.copied_percent == 100);
    fleet.until("the newcomer consents", || (0..4).all(has_consent)).await;
    // The change survives a restart of all members.
    let has_noted = |machine| {
        std::fs::read(fleet.data(machine).join("changes")).is_ok_and(|notes| {
            let consent = outvote_types::decode::<MembershipGossip>(&notes[..notes.len() - 8]);
            consent.is_ok_and(|gossip| gossip.changes.iter().any(|change| change.consents.len() == 1))
        })
    };
    fleet.until("it is on their disks", || (0..4).all(has_noted)).await;
    for machine in 0..=new {
        fleet.kill(machine).await;
    }
    for machine in 0..=new {
        fleet.restart(machine).await;
    }
    fleet.write(3).await;
    fleet
        .until("two approvals are not enough", || waiting(&fleet) == Some((vec![0, 1], String::new())))
        .await;
    assert_eq!(fleet.report(0).epoch, 0);
    fleet.handle(3).approve_change(id).unwrap();
    fleet.until_changed(1).await;
    assert_eq!(ada.changes().await, Ok(Vec::new()));
    assert_eq!(ada.propose(&proposal).await, Err(ChangeRejection::Outdated));

    open_changes_are_limited_and_withdrawn_ones_stay_closed(&fleet).await;
    fleet.assert_nothing_lost().await;
}

/// B1: each member may have only a few open changes.
async fn open_changes_are_limited_and_withdrawn_ones_stay_closed(fleet: &Fleet) {
    let propose = || {
        fleet.handle(0).propose_change(MembershipChangeRequest {
            mode: Some(Mode::Federated),
            ..MembershipChangeRequest::default()
        })
    };
    let open: Vec<_> = (0..4).map(|_| propose().unwrap()).collect();
    assert_eq!(propose(), Err(ChangeRejection::TooMany));
    let Some(ToClient::News(kept)) = ask(fleet, 0, &[ToReplica::GetGossip { from: Epoch(1) }]).await else {
        panic!("no news");
    };
    fleet.handle(0).withdraw_change(open[0]).unwrap();
    assert_eq!((propose().is_ok(), fleet.handle(0).changes().len()), (true, 4));
    // The first change has been evicted, and its approval does not reopen it.
    fleet.handle(0).withdraw_change(open[1]).unwrap();
    assert!(send_gossip(fleet, 0, kept.gossip).await);
    assert_eq!(fleet.handle(0).changes().len(), 3);
    let shown =
        |machine| fleet.handle(machine).changes().into_iter().map(|change| change.id).collect::<Vec<_>>();
    fleet.until("all show the same", || shown(1) == shown(0) && shown(2) == shown(0)).await;
}

/// Forges a different final block for the same epoch, committed by these keys.
fn forged(real: &EpochChangeProof, committee: &Committee, keys: &[(KeyPair, u16)]) -> EpochChangeProof {
    let mut final_block = real.border().unwrap().clone();
    final_block.time = WallTime(final_block.time.0 + 1);
    let view = final_block.view;
    let sequence = final_block.sequence;
    let id = final_block.id();
    let mut certificate = Certificate { view, sequence, id, ..real.certificate.clone() };
    let vote = |(key, place): &(KeyPair, u16)| {
        (
            ReplicaId(*place),
            sign_body(key, &committee.domain(), certificate.vote_of(ReplicaId(*place))).signature,
        )
    };
    certificate.votes = BoundedVec::truncated(keys.iter().map(vote).collect());
    EpochChangeProof { headers: BoundedVec::truncated(vec![final_block]), certificate }
}

fn gossip_with(proofs: &[&EpochChangeProof]) -> MembershipGossip {
    MembershipGossip {
        epoch_proofs: BoundedVec::truncated(proofs.iter().copied().cloned().collect()),
        ..MembershipGossip::default()
    }
}

// H1, H2, H10, H18, H19, H20
// Faults: F-R23
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_replaced_key_has_no_authority_and_former_keys_cannot_rewrite_history() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.write(3).await;
    let first = fleet.cluster.committee().committee.clone();
    let keys = [0, 1, 3].map(|place| (key(&fleet, place), place));
    let stolen = &keys[2].0;
    let asleep = tempfile::tempdir().unwrap();
    fleet.kill(2).await;
    copy_folder(&fleet.data(2), asleep.path());
    fleet.restart(2).await;
    fleet.cluster.behave(ReplicaId(3), "mute").unwrap();
    fleet.change(None, &[3], 1).await;
    fleet.until("who has left deletes its key", || !fleet.has_key(3)).await;
    let present = fleet.cluster.committee().committee.clone();
    let real = fleet.handle(0).lineage().proofs()[0].clone();
    assert!(real.certified_state_root().is_some(), "H41: the final block names its state");

    let ada = Operator::of(&home(&fleet, 0)).unwrap();
    let back = Learner {
        member: first.members[3],
        address: "127.0.0.1:1".into(),
        http: String::new(),
        name: String::new(),
    };
    assert_eq!(ada.draft(replacing(2, &back)).unwrap_err(), ChangeError::UsedKey(stolen.public_key()).into());
    assert_eq!(copy(&fleet, stolen, 0).await, Some(CopyResponse::Refused));
    let change = ada
        .draft(MembershipChangeRequest { mode: Some(Mode::Federated), ..MembershipChangeRequest::default() })
        .unwrap()
        .change;
    let by_thief = approved(&change, stolen, 3, &present, &present);
    let of_before = approved(&change, &keys[0].0, 0, &first, &present);
    let short = gossip_with(&[&forged(&real, &first, &keys[..2])]);
    let heard = tokio::join!(
        send_gossip(&fleet, 0, by_thief),
        send_gossip(&fleet, 0, of_before),
        send_gossip(&fleet, 0, short)
    );
    assert_eq!(
        (heard, fleet.handle(0).changes(), fleet.report(0).forks),
        ((false, false, false), Vec::new(), Vec::new())
    );
    assert!(send_gossip(&fleet, 0, approved(&change, &keys[0].0, 0, &present, &present)).await);
    assert_eq!(fleet.handle(0).changes().len(), 1, "the same from a member");

    // A replica that has followed the real proof reports both, and continues.
    let other = forged(&real, &first, &keys);
    assert!(send_gossip(&fleet, 0, gossip_with(&[&other])).await);
    fleet.until("the fork is shown", || !fleet.report(0).forks.is_empty()).await;
    let signed_real = |place: &u16| real.certificate.votes.iter().any(|(id, _)| id.0 == *place);
    assert_eq!(
        fleet.report(0).forks[0].signed_both,
        [0, 1, 3].into_iter().filter(signed_real).collect::<Vec<_>>()
    );
    fleet.write(3).await;

    // A lagging replica follows neither, until its operator installs the right committee file.
    for machine in 0..5 {
        fleet.kill(machine).await;
    }
    copy_folder(asleep.path(), &fleet.data(2));
    fleet.restart(2).await;
    assert!(send_gossip(&fleet, 2, gossip_with(&[&other, &real])).await);
    fleet.until("the fork is shown", || !fleet.report(2).forks.is_empty()).await;
    let Some(ToClient::News(news)) = ask(
        &fleet,
        2,
        &[ToReplica::Gossip(gossip_with(&[&real]).into()), ToReplica::GetGossip { from: Epoch(0) }],
    )
    .await
    else {
        panic!("no news");
    };
    assert_eq!((news.epoch, fleet.report(2).epoch), (Epoch(0), 0));
    std::fs::copy(home(&fleet, 0).present_committee(), home(&fleet, 2).committee()).unwrap();
    for machine in [0, 1, 2, 4] {
        fleet.restart(machine).await;
    }
    fleet.until_entered(&[2], 1).await;
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// H25
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_moves_is_dialled_at_the_address_that_it_announces() {
    let mut fleet = Fleet::of(2, Mode::Federated).await;
    fleet.write(1).await;
    fleet.kill(1).await;
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let listeners = Listeners {
        links: outvote_transport::bind(any).unwrap(),
        http: tokio::net::TcpListener::bind(any).await.unwrap(),
    };
    let address = listeners.links.local_addr().unwrap().to_string();
    let moved = Node::open(home(&fleet, 1), Journal).unwrap().listeners(listeners).start().await.unwrap();
    assert!(Operator::of(&home(&fleet, 1)).unwrap().announce(&address, None).await.unwrap() >= 1);
    // The replica with the lower index opens the connection.
    let is_linked = |fleet: &Fleet| {
        fleet.report(0).replicas[1].address == address && fleet.report(0).replicas[1].reachable
    };
    fleet.until("there is a link", || is_linked(&fleet)).await;
    assert_eq!(fleet.handle(0).committee().addresses[1], address);
    fleet.write(3).await;
    moved.stop().await;
    fleet.restart(0).await;
    assert_eq!(fleet.handle(0).committee().addresses[1], address, "also after a restart");
    assert_eq!(std::fs::read_to_string(fleet.data(0).join("VERSION")).unwrap(), "outvote data 1\n");
    fleet.cluster.stop().await;
}
