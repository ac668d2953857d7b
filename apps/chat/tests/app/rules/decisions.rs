//! Tests the decisions that a quorum of the replicas' owners makes.

use super::blobs::{kept, reserve};
use super::sponsors::{chain, upload};
use super::storage::MIB;
use super::town::{DAY_US, Town, person, refused};
use outvote_chat::{
    ChatAnswer, ChatError, ChatOperation, ChatQuestion, Decision, GivenApproval, Opens, Restriction,
};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Answer, KeyPair};

fn parse(answer: &Answer) -> Result<ChatAnswer, String> {
    ChatAnswer::parse(answer).map_err(|error| match error {
        ChatError::Refused { code, .. } => code,
        ChatError::Foreign(error) => panic!("{error}"),
    })
}

fn signed(town: &Town, replica: u16, decision: Decision) -> GivenApproval {
    town.approval(replica, town.sandbox.context.time, decision.statement())
}

fn submit(town: &mut Town, decision: Decision, approval: GivenApproval) -> Result<ChatAnswer, String> {
    let operation = ChatOperation::Approve { decision, approval };
    parse(&town.sandbox.apply(person(99).public_key(), &operation.encode()))
}

/// Lets these replicas approve, and returns the last result.
fn approve(town: &mut Town, decision: Decision, replicas: &[u16]) -> Result<ChatAnswer, String> {
    let mut results: Vec<_> =
        replicas.iter().map(|replica| submit(town, decision, signed(town, *replica, decision))).collect();
    results.pop().unwrap()
}

fn waiting(approvals: u16) -> ChatAnswer {
    ChatAnswer::Approved { approvals, needed: 3 }
}

fn decided(released_bytes: u64) -> ChatAnswer {
    ChatAnswer::Decided { released_bytes, is_complete: true }
}

fn release(who: &KeyPair, with_guests: bool) -> Decision {
    Decision::ReleaseFiles { person: who.public_key(), with_guests }
}

// G67
#[test]
fn a_liar_cannot_repeat_forge_replay_or_hoard_approvals() {
    let mut town = Town::new();
    let eve = person(3);
    let decision = release(&eve, false);
    upload(&mut town, &eve, MIB).unwrap();
    assert_eq!(approve(&mut town, decision, &[0, 0, 0]), Ok(waiting(1)));
    for forged in [
        GivenApproval { replica: ReplicaId(1), ..signed(&town, 0, decision) },
        signed(&town, 1, release(&eve, true)),
        town.approval(1, WallTime(2 * DAY_US), decision.statement()),
    ] {
        assert_eq!(refused(submit(&mut town, decision, forged)), "bad-operation");
    }
    assert_eq!(refused(approve(&mut town, release(&person(9), false), &[0])), "not-registered");

    let old = signed(&town, 1, decision);
    town.wait(7 * DAY_US);
    assert_eq!(submit(&mut town, decision, old), Ok(waiting(0)));
    let approvals = [0, 1, 2].map(|replica| signed(&town, replica, decision));
    let results = approvals.map(|approval| submit(&mut town, decision, approval).unwrap());
    assert_eq!(results, [waiting(1), waiting(2), decided(MIB)]);
    upload(&mut town, &eve, MIB).unwrap();
    for approval in approvals {
        assert_eq!(submit(&mut town, decision, approval), Ok(waiting(0)));
    }
    assert_eq!(kept(&town).len(), 1);
}

// G67
#[test]
fn the_approval_of_a_replaced_replica_does_not_count() {
    let mut town = Town::new();
    let decision = release(&person(3), false);
    assert_eq!(approve(&mut town, decision, &[0, 3]), Ok(waiting(2)));
    town = town.replace_last_replica();
    assert_eq!(approve(&mut town, decision, &[1]), Ok(waiting(2)));
}

fn usage(town: &Town) -> Result<ChatAnswer, String> {
    let query = ChatQuestion::Usage {}
        .vouched(|statement| Some(town.approval(0, town.sandbox.context.time, statement)));
    parse(&town.sandbox.query(&query.unwrap().encode()))
}

// G68, G70
#[test]
fn the_owners_find_and_release_the_files_of_a_user_and_her_guests() {
    let mut town = Town::new();
    let ada = person(1);
    let [guest, first, second] = chain(&mut town);
    let index = upload(&mut town, &guest, MIB).unwrap();
    upload(&mut town, &first, 2 * MIB).unwrap();
    reserve(&mut town, &second, "lobby", 128 * MIB).unwrap();
    upload(&mut town, &ada, 4 * MIB).unwrap();
    let Ok(ChatAnswer::Usage { users, .. }) = usage(&town) else { panic!("usage is expected") };
    let shown = users.iter().map(|user| (&*user.name, user.own / MIB, user.guests / MIB));
    let expected = [("guest10", 1, 130), ("guest12", 128, 0), ("ada", 4, 0), ("guest11", 2, 0)];
    assert_eq!(
        (shown.collect::<Vec<_>>(), users[1].charged_to.as_deref()),
        (expected.into(), Some("guest10"))
    );
    let forged = ChatQuestion::Usage {}.vouched(|_| Some(signed(&town, 0, release(&ada, false)))).unwrap();
    assert_eq!(refused(parse(&town.sandbox.query(&forged.encode()))), "bad-operation");

    assert_eq!(approve(&mut town, release(&guest, false), &[0, 1, 3]), Ok(decided(MIB)));
    assert_eq!(approve(&mut town, release(&guest, true), &[0, 1, 3]), Ok(decided(130 * MIB)));
    town.hide(&guest, "lobby", index).unwrap();
    assert!(
        matches!(usage(&town), Ok(ChatAnswer::Usage { used, users, .. }) if used == 4 * MIB && users.len() == 1)
    );
    (0..4).for_each(|_| assert!(reserve(&mut town, &guest, "lobby", 128 * MIB).is_ok()));
    town.wait(DAY_US);
    upload(&mut town, &ada, 0).unwrap();
    assert_eq!(kept(&town).len(), 2);
}

// G68
#[test]
fn a_long_release_continues_in_steps_and_spares_later_files() {
    let mut town = Town::new();
    let eve = person(3);
    for name in [person(1), person(2)] {
        (0..2048).for_each(|_| assert!(reserve(&mut town, &name, "lobby", 0).is_ok()));
    }
    upload(&mut town, &eve, MIB).unwrap();
    let unfinished = ChatAnswer::Decided { released_bytes: 0, is_complete: false };
    assert_eq!(approve(&mut town, release(&eve, false), &[0, 1, 2]), Ok(unfinished));
    upload(&mut town, &eve, 2 * MIB).unwrap();
    assert_eq!(approve(&mut town, release(&eve, false), &[3]), Ok(decided(MIB)));
    assert_eq!(approve(&mut town, release(&eve, false), &[0]), Ok(waiting(1)));
}

// G69
#[test]
fn a_quorum_gives_the_lobby_a_new_owner_at_once() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    // Ada gives her replica to Eve, because a replica's owner can always invite to the lobby.
    let handover = town.renew_owner_link(0, 1).unwrap();
    town.come_by(&handover, &person(3), "").unwrap();
    let link = |number| {
        let key = person(number).public_key();
        let opens = Opens::room("lobby".into(), 1);
        ChatOperation::CreateTicket { key, opens, until: WallTime(u64::MAX), label: String::new() }
    };
    let room = "lobby".into();
    let until = WallTime(u64::MAX);
    let ban = ChatOperation::Restrict { room, person: ben.public_key(), what: Restriction::Ban, until };
    town.act(&ada, &ban).unwrap();
    town.act(&ada, &link(50)).unwrap();
    let decision = Decision::TransferLobby { person: ben.public_key() };
    assert_eq!(approve(&mut town, decision, &[1, 2]), Ok(waiting(2)));
    assert_eq!(refused(town.act(&ben, &link(51))), "banned");

    assert_eq!(approve(&mut town, decision, &[3]), Ok(decided(0)));
    town.act(&ben, &link(51)).unwrap();
    town.come_by(&person(51), &person(5), "fay").unwrap();
    upload(&mut town, &ben, 0).unwrap();
    assert_eq!(refused(town.act(&ada, &link(52))), "not-allowed");
    assert_eq!(refused(town.come_by(&person(50), &person(6), "gus")), "revoked");
    let lobby = town.ask(&ChatQuestion::Room { room: "lobby".into() });
    assert!(matches!(lobby, Ok(ChatAnswer::Room { room }) if room.owner_name == "ben"));
}

// G3
#[test]
fn rules_version_6_rejects_decisions_like_unknown_bytes() {
    let mut town = Town::with_rules(6);
    let decision = release(&person(3), false);
    let operation = ChatOperation::Approve { decision, approval: signed(&town, 0, decision) }.encode();
    let [new, unknown] =
        [&operation[..], &[255]].map(|bytes| town.sandbox.apply(person(1).public_key(), bytes));
    assert_eq!(new, unknown);
    assert_eq!(refused(usage(&town)), "bad-operation");
}
