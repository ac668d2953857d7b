//! Tests the attacks on encrypted rooms that `outvote_chat::sealed` describes, and checks that
//! normal use raises no false alarm. Forged rosters are tested in `vectors`.

use super::client::{Device, Trouble, den, drawn, refusal, submit};
use super::forgeries::Forgery;
use crate::rules::town::{DAY_US, Town, committee, person, refused, text};
use outvote_chat::sealed::{FROM_NOW_ON, KeyStatus, Lie, RoomKey, VerificationError, safety_number_of};
use outvote_chat::{Access, ChatOperation, Role};
use outvote_sdk::Digest;
use outvote_sdk::committee::Committee;
use outvote_sdk::protocol::Blob;
use outvote_sdk::unstable::statements::Members;

/// Ada and Ben have both written.
fn pair() -> (Town, [Device; 3]) {
    let (mut town, [mut ada, mut ben, eve]) = den();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    ada.write(&mut town, "one").unwrap();
    ben.write(&mut town, "two").unwrap();
    (town, [ada, ben, eve])
}

fn promote(town: &mut Town, whom: &Device, role: Role) {
    town.act(&person(1), &ChatOperation::SetRole { room: "den".into(), person: whom.person, role }).unwrap();
}

/// A replica withholds a removal or shows an old rotation. The log rejects the operations that are
/// based on it.
#[test]
fn operations_based_on_stale_state_are_rejected() {
    let (mut town, [mut ada, _, _]) = pair();
    let old_seal = ada.seal(&town).unwrap();
    let old_roster = ada.next_roster(&town).unwrap();
    let line = ada.line(&text("in a tunnel"), &[]).unwrap();
    let rotation = ada.rotation(&town).unwrap();
    town.remove(&person(1), "den", &person(2)).unwrap();
    assert_eq!(refusal(ada.act(&mut town, &line)), "key-outdated");
    assert_eq!(refusal(ada.act(&mut town, &rotation)), "roster-changed");
    ada.rotate(&mut town).unwrap();
    assert_eq!(refusal(ada.act(&mut town, &line)), "key-outdated");

    // An honest replica that lags says the same, so it is no warning.
    let behind = VerificationError::Behind(Vec::new());
    let now = town.sandbox.context.time;
    assert_eq!(ada.checked.key_status(&old_seal, now, &ada.chains), Err(behind.clone()));
    assert_eq!(ada.checked.plan(&old_roster, &ada.chains).unwrap_err(), behind);
    let again = ada.rotations(&town, 1, ada.key).unwrap().remove(0);
    assert!(ada.checked.take(&again, &ada.chains).is_err());
}

#[test]
fn a_removed_member_with_a_colluding_replica_and_an_old_link_decrypts_nothing_new() {
    let (mut town, [mut ada, mut ben, _]) = pair();
    let link = ada.link(&town, &person(50), 1, 5).unwrap();
    submit(&mut town, &link).unwrap();
    ada.rotate(&mut town).unwrap();
    ben.catch_up(&town).unwrap();
    town.remove(&person(1), "den", &person(2)).unwrap();
    let back = ben.redemption(&person(50), &ben.checked.id(), 0);
    assert_eq!(refusal(submit(&mut town, &back)), "revoked");
    assert_eq!(refusal(ben.request(&mut town, 2, 3)), "not-a-member");
    ada.write(&mut town, "three").unwrap();
    assert_eq!(ben.open(&ada.contents(&town)), ["one", "two"]);
    let rotation = ada.rotations(&town, 3, ada.key).unwrap().remove(0);
    assert!(ben.secrets[0].unwrap_key(&ada.checked.id(), &rotation.wrapped.unwrap()).is_none());
    assert_eq!(ada.plan(&town).unwrap().readers().map(|reader| reader.0).collect::<Vec<_>>(), [ada.key]);
}

#[test]
fn a_stolen_phone_reads_nothing_after_revocation_and_the_recovery_code_restores_access() {
    let (mut town, [mut ada, mut phone, _]) = pair();
    let mut code = phone.list(&mut town, drawn("code", 0), true).unwrap();
    phone.share_with(&mut town, code.key).unwrap();
    ada.rotate(&mut town).unwrap();
    ada.write(&mut town, "three").unwrap();
    phone.catch_up(&town).unwrap();
    assert_eq!(refusal(code.catch_up(&town)), "revoked", "a finder reads nothing unseen");

    town.wait(365 * DAY_US);
    let mut new = code.list(&mut town, drawn("new phone", 0), false).unwrap();
    new.strike_off(&mut town, phone.key).unwrap();
    ada.write(&mut town, "four").unwrap();
    assert_eq!(phone.open(&ada.contents(&town)), ["one", "two", "three"]);
    assert_eq!(refusal(phone.catch_up(&town)), "revoked");

    new.catch_up(&town).unwrap();
    new.take_shares(&town, &code).unwrap();
    for (number, rotation) in (1..).zip(new.rotations(&town, 0, code.key).unwrap()) {
        let id = new.checked.key(number).unwrap().id;
        let key = rotation.wrapped.and_then(|wrapped| code.secrets[0].unwrap_key(&id, &wrapped));
        new.room_keys.extend(key.map(|key| (number, key)));
    }
    assert_eq!(new.read(&town), ["one", "two", "three", "four"]);

    // K10: what the phone wrote stays, and it writes under no later key.
    let may_write =
        |number, device: &Device| ada.checked.vouches(number, &phone.person, &device.key, &ada.chains);
    assert_eq!([1, 2, 3, 4, 5].map(|number| may_write(number, &phone)), [false, true, true, false, false]);
    assert_eq!([may_write(4, &new), may_write(4, &code), may_write(4, &ada)], [true, false, false]);
}

/// K9: the same happens if a replica serves a wrong wrapped key.
#[test]
fn an_undecryptable_room_key_identifies_its_author_and_is_replaced() {
    let (mut town, [mut ada, mut ben, _]) = pair();
    let (id, mut rotation) = ben.plan(&town).unwrap().rotate(&ben.keys(), &ben.room_key(&town)).unwrap();
    if let ChatOperation::RotateKey { wrapped, .. } = &mut rotation {
        let plan = ben.plan(&town).unwrap();
        let other = RoomKey::from_secret([1; 32]);
        *wrapped = Blob::new(plan.readers().flat_map(|reader| other.wrap(&id, reader.2)).collect()).unwrap();
    }
    ben.act(&mut town, &rotation).unwrap();
    ada.catch_up(&town).unwrap();
    assert!(!ada.room_keys.contains_key(&3));
    assert_eq!(ada.checked.key(3).unwrap().person, ben.person);
    ada.write(&mut town, "three").unwrap();
    assert_eq!((ben.read(&town).len(), ben.checked.number()), (3, 4));
}

#[test]
fn two_owners_cannot_remove_each_other_and_one_can_continue_in_a_new_room() {
    let (mut town, [ada, ben, mut eve]) = pair();
    promote(&mut town, &ben, Role::Owner);
    assert_eq!(refused(town.remove(&person(1), "den", &person(2))), "not-allowed");
    assert_eq!(refused(town.remove(&person(2), "den", &person(1))), "not-allowed");
    let room = "00112233445566778899aabbccddeeff";
    town.create(&person(1), room, Access::InviteOnly).unwrap();
    let mut ada = ada.in_room(room);
    ada.rotate(&mut town).unwrap();
    ada.checked.check_founder(&ada.person).unwrap();
    assert_eq!(ada.checked.check_founder(&ben.person), Err(VerificationError::Lie(Lie::Inviter)));
    ada.admit(&mut town, &eve, FROM_NOW_ON).unwrap();
    ada.write(&mut town, "without Ben").unwrap();
    eve = eve.in_room(room);
    assert_eq!((eve.read(&town).len(), ben.open(&ada.contents(&town)).len()), (1, 0));
}

/// K12: all replicas hide Ben's removal from Eve, with his help. Only the digits reveal it.
#[test]
fn a_hidden_removal_changes_the_verification_digits() {
    let (mut town, [mut ada, mut ben, mut eve]) = pair();
    ada.admit(&mut town, &eve, FROM_NOW_ON).unwrap();
    eve.rotate(&mut town).unwrap();
    [&mut ada, &mut ben].into_iter().for_each(|device| device.catch_up(&town).unwrap());
    assert_eq!(ada.checked.safety_number(), eve.checked.safety_number());
    let hidden = Forgery::of(&eve, &eve.next_roster(&town).unwrap()).as_rotation(&ben, (ben.person, ben.key));
    town.remove(&person(1), "den", &person(2)).unwrap();
    ada.rotate(&mut town).unwrap();
    eve.checked.take(&hidden, &eve.chains).unwrap();
    assert_ne!(ada.checked.safety_number(), eve.checked.safety_number());
    assert_eq!(
        eve.is_ready(&town),
        Err(Trouble::Stopped(VerificationError::Lie(Lie::Fork))),
        "so does one honest answer"
    );
    let counting = Digest(std::array::from_fn(|at| u8::try_from(at).unwrap()));
    assert_eq!(safety_number_of(&counting), "09060 60585 12110 63635");
}

#[test]
fn an_offline_device_a_restored_backup_and_concurrent_invitations_cause_no_warning() {
    let (mut town, [mut ada, mut ben, mut eve]) = pair();
    let mut away = ben.list(&mut town, drawn("laptop", 0), false).unwrap();
    let backup = ada.clone();
    promote(&mut town, &ben, Role::Moderator);
    town.register(&person(4), "dan").unwrap();
    // A phone is listed, invites a user and is revoked, all between two rotations.
    let mut phone = ben.list(&mut town, drawn("phone", 0), false).unwrap();
    let at_once = [
        ada.admission(&town, eve.person, FROM_NOW_ON).unwrap(),
        ben.admission(&town, eve.person, 2).unwrap(),
        phone.admission(&town, person(4).public_key(), 2).unwrap(),
    ];
    at_once.iter().for_each(|admission| drop(submit(&mut town, admission).unwrap()));
    ben.strike_off(&mut town, phone.key).unwrap();
    for week in 0..52 {
        town.wait(7 * DAY_US);
        eve.wake(&mut town).unwrap();
        [&mut ada, &mut ben, &mut eve][week % 3].write(&mut town, "weekly").unwrap();
    }
    assert_eq!(away.read(&town).len(), 52);
    away.write(&mut town, "back").unwrap();
    ada = backup;
    ada.write(&mut town, "restored").unwrap();
    assert_eq!(ada.read(&town).len(), 56);
    let seal = ada.seal(&town).unwrap();
    assert_eq!(
        away.checked.key_status(&seal, town.sandbox.context.time, &away.chains),
        Ok(KeyStatus::Write(seal.id))
    );
}

/// G48: the state keeps each admission with the cluster for which it was signed.
#[test]
fn an_encrypted_room_keeps_working_after_the_chat_moves_to_another_cluster() {
    let (mut town, [mut ada, mut ben, mut eve]) = pair();
    let link = ada.link(&town, &person(50), FROM_NOW_ON, 1).unwrap();
    submit(&mut town, &link).unwrap();
    town.committee = Committee { genesis_salt: [8; 32], ..committee() };
    town.sandbox = town.sandbox.with_members(Members::of(&town.committee));
    [&mut ada, &mut ben, &mut eve]
        .into_iter()
        .for_each(|device| device.cluster = town.committee.cluster_id());

    // Replicas keep no signature that clients would not take.
    let for_the_old_one =
        Device { cluster: committee().cluster_id(), ..ada.clone() }.admission(&town, eve.person, 1);
    assert_eq!(refusal(submit(&mut town, &for_the_old_one.unwrap())), "bad-operation");
    ada.admit(&mut town, &eve, 1).unwrap();
    ben.write(&mut town, "three").unwrap();
    ada.share_with(&mut town, eve.key).unwrap();
    assert_eq!(eve.read(&town), ["one", "two", "three"]);
}
