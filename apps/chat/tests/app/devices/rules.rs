//! Tests the replicas' rules for devices, linking offers and recovery codes.

use super::home::{Home, cluster, list_of, new, set, signed, signed_for};
use crate::rules::accounts::account;
use crate::rules::town::{Town, code, person, refused, text};
use outvote_chat::devices::{Chain, DeviceEntry, DeviceKeyStatus, ListsAfter, OfferView};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, InvitationState, Opens};
use outvote_sdk::application::Account;
use outvote_sdk::protocol::{BoundedVec, WallTime};
use outvote_sdk::{Digest, KeyPair, PublicKey};

const MINUTE_US: u64 = 60_000_000;

fn offer(home: &mut Home, by: &KeyPair, key: &KeyPair, until: u64) -> Result<ChatAnswer, String> {
    home.town.act(by, &ChatOperation::OfferDevice { key: key.public_key(), until: WallTime(until) })
}

fn propose(home: &mut Home, offer: &KeyPair, device: &KeyPair) -> Result<ChatAnswer, String> {
    let DeviceEntry { key, encryption_key, label } = new(device);
    home.send(&signed_for(cluster(), offer, key, &ChatOperation::ProposeDevice { encryption_key, label }))
}

fn offer_told(home: &Home, caller: &KeyPair, offer: &KeyPair) -> Option<OfferView> {
    match home.town.ask_as(caller, &ChatQuestion::Offer { key: offer.public_key() }) {
        Ok(ChatAnswer::Offer { offer }) => offer,
        other => panic!("an offer is expected, not {other:?}"),
    }
}

fn lists_of(people: &[PublicKey]) -> ChatQuestion {
    let people = people.iter().map(|person| ListsAfter { person: *person, after: 0 });
    ChatQuestion::Devices { people: BoundedVec::new(people.collect()).unwrap() }
}

/// Ada has a laptop, a phone and a paper, and a week has passed.
fn settled() -> (Home, [KeyPair; 3]) {
    let mut home = Home::new();
    let keys = [1, 11, 13].map(person);
    let [laptop, phone, paper] = &keys;
    assert_eq!(home.list(laptop, &[laptop, phone], &[]), Ok(true));
    assert_eq!(home.list(laptop, &[laptop, phone], &[paper]), Ok(true));
    home.wait_days(7);
    (home, keys)
}

/// G36, G38, G42.
#[test]
fn a_second_device_accepts_an_offer_and_acts_as_the_same_user() {
    let mut home = Home::new();
    let [laptop, ben, phone, spy, code] = &[1, 2, 11, 21, 40].map(person);
    let both = list_of(&home.chain, &[laptop, phone], &[]);
    assert_eq!(refused(home.send(&signed(laptop, &set(&both)))), "not-allowed", "the phone did not ask");
    offer(&mut home, laptop, code, u64::MAX).unwrap();
    assert_eq!(refused(propose(&mut home, code, ben)), "key-taken");
    propose(&mut home, code, phone).unwrap();
    // Somebody photographed the code.
    assert_eq!(refused(propose(&mut home, code, spy)), "revoked");
    assert_eq!(refused(offer(&mut home, ben, code, u64::MAX)), "key-taken");
    assert_eq!(refused(offer(&mut home, laptop, code, u64::MAX)), "key-taken");
    let told = offer_told(&home, code, code).unwrap();
    assert_eq!((&*told.name, told.answer.as_ref().unwrap().device), ("ada", phone.public_key()));
    assert_eq!((offer_told(&home, laptop, code), offer_told(&home, ben, code)), (Some(told), None));
    assert!(home.town.say(phone, "attic", &text("not yet")).is_err());

    let other_key = DeviceEntry { encryption_key: [6; 32], ..new(phone) };
    let other_key = home.chain.next(|_, _| true, vec![other_key], Vec::new()).unwrap();
    assert_eq!(refused(home.send(&signed(laptop, &set(&other_key)))), "not-allowed");
    assert_eq!(refused(home.town.act(laptop, &set(&both))), "signature-missing");
    home.send(&signed(laptop, &set(&both))).unwrap();
    assert_eq!(refused(home.send(&signed(laptop, &set(&both)))), "list-changed");
    assert_eq!(offer_told(&home, laptop, code), None);

    home.town.wait(5 * MINUTE_US);
    let written = home.town.sandbox.context.time.0;
    home.town.say(phone, "attic", &text("from the phone")).unwrap();
    let entry = home.town.entries(phone, "attic").unwrap().pop().unwrap();
    assert_eq!((&*entry.author, entry.key), ("ada", laptop.public_key()));
    home.town.hide(laptop, "attic", entry.index).unwrap();
    assert_eq!(home.town.rooms(phone, &[]), home.town.rooms(laptop, &[]));
    let own = home.own(phone);
    assert_eq!((own.person, own.standing, own.number), (laptop.public_key(), DeviceKeyStatus::Device, 1));
    assert!(own.used.iter().any(|used| (used.key, used.time_us) == (phone.public_key(), written)));
    let keys = BoundedVec::new(vec![phone.public_key(), spy.public_key()]).unwrap();
    let people = vec![Some(laptop.public_key()), None];
    assert_eq!(
        home.town.ask_as(ben, &ChatQuestion::UsersOfKeys { keys }),
        Ok(ChatAnswer::UsersOfKeys { people })
    );
    assert!(home.town.ask_as(spy, &lists_of(&[laptop.public_key()])).is_err());
    assert_eq!(refused(home.town.ask_as(spy, &ChatQuestion::MyDevices {})), "not-registered");
}

/// G42.
#[test]
fn an_offer_ends_after_ten_minutes_on_withdrawal_or_when_its_device_is_revoked() {
    let (mut home, [laptop, phone, paper]) = settled();
    let [tablet, late, withdrawn, replaced, orphan] = &[12, 40, 41, 42, 43].map(person);
    offer(&mut home, &phone, late, u64::MAX).unwrap();
    home.town.wait(10 * MINUTE_US);
    assert_eq!(refused(propose(&mut home, late, tablet)), "revoked");
    offer(&mut home, &phone, withdrawn, u64::MAX).unwrap();
    offer(&mut home, &phone, withdrawn, 0).unwrap();
    assert_eq!(refused(propose(&mut home, withdrawn, tablet)), "revoked");
    offer(&mut home, &phone, replaced, u64::MAX).unwrap();
    offer(&mut home, &phone, orphan, u64::MAX).unwrap();
    assert_eq!(refused(propose(&mut home, replaced, tablet)), "revoked");
    home.list(&laptop, &[&laptop], &[&paper]).unwrap();
    assert_eq!(refused(propose(&mut home, orphan, tablet)), "revoked");
}

#[test]
fn the_first_key_has_no_sponsor_and_a_stranger_cannot_sign_an_override() {
    let (home, [laptop, phone, paper]) = settled();
    let mut added = [phone.public_key(), paper.public_key()];
    added.sort_unstable();
    assert_eq!(home.chain.let_in_by(&laptop.public_key()), added);
    assert!(!home.chain.has_vote(&person(2).public_key(), home.town.sandbox.context.time));
}

/// G38.
#[test]
fn a_key_never_moves_to_another_user() {
    let (mut home, [laptop, phone, _]) = settled();
    let ben = &person(2);
    assert_eq!(refused(home.list(&laptop, &[&laptop, ben], &[])), "key-taken");
    assert_eq!(refused(home.list(&laptop, &[&laptop], &[ben])), "key-taken");
    let owners_link = &home.town.create_owner_link(3);
    assert_eq!(refused(home.list(&laptop, &[&laptop], &[owners_link])), "key-taken");
    home.list(&laptop, &[&laptop], &[]).unwrap();
    let bens = list_of(&Chain::new(ben.public_key()), &[ben, &phone], &[]);
    assert_eq!(refused(home.send(&signed_for(cluster(), ben, phone.public_key(), &set(&bens)))), "key-taken");
    let adas = list_of(&home.chain, &[&laptop], &[&person(30)]);
    assert_eq!(refused(home.send(&signed(ben, &set(&adas)))), "list-changed");
}

/// G36, G41, G45: a stolen, unlocked phone.
#[test]
fn a_revoked_phone_cannot_read_or_write_and_its_invitations_end() {
    let (mut home, [laptop, phone, paper]) = settled();
    let links = [40, 41].map(person);
    for (device, link) in [&phone, &laptop].into_iter().zip(&links) {
        let key = link.public_key();
        let opens = Opens::room("attic".into(), 5);
        let create =
            ChatOperation::CreateTicket { key, opens, until: WallTime(u64::MAX), label: String::new() };
        home.town.act(device, &create).unwrap();
    }
    let states = |home: &Home| {
        links.each_ref().map(|link| match home.town.ask(&ChatQuestion::Ticket { key: link.public_key() }) {
            Ok(ChatAnswer::Ticket { ticket }) => ticket.state,
            other => panic!("a link is expected, not {other:?}"),
        })
    };
    home.list(&laptop, &[&laptop], &[&paper]).unwrap();
    assert_eq!(states(&home), [InvitationState::Withdrawn, InvitationState::Open]);
    let redeem =
        ChatOperation::RedeemTicket { name: "kim".into(), encryption_key: [0; 32], previous: Digest::ZERO };
    let ada = laptop.public_key();
    let ben = person(2).public_key();
    let by_dead_link = home.town.sandbox.apply_in(ben, links[0].public_key(), &redeem.encode());
    assert_eq!(refused(code(&by_dead_link)), "revoked");
    for (keys, standing, why) in
        [(&phone, DeviceKeyStatus::Revoked, "revoked"), (&paper, DeviceKeyStatus::Code, "not-allowed")]
    {
        assert_eq!(refused(home.town.say(keys, "attic", &text("hello"))), why);
        assert_eq!(refused(offer(&mut home, keys, &person(42), u64::MAX)), why);
        assert_eq!(
            refused(home.send(&signed(keys, &ChatOperation::SetEncryptionKey { key: [6; 32], version: 1 }))),
            why
        );
        let as_guest = home.town.sandbox.apply_in(keys.public_key(), links[1].public_key(), &redeem.encode());
        assert_eq!(refused(code(&as_guest)), why);
        for room in ["attic", "lobby"] {
            assert_eq!(refused(home.town.entries(keys, room)), "revoked");
        }
        assert_eq!(refused(home.town.ask_as(keys, &lists_of(&[ada, ben]))), "revoked");
        assert!(home.town.ask_as(keys, &lists_of(&[ada])).is_ok());
        assert_eq!(home.own(keys).standing, standing);
    }
    assert_eq!(home.chain.key(&phone.public_key()).unwrap().struck.unwrap().by, ada);
    // The phone is found again, and the laptop, whose key is the person's, is lost.
    assert_eq!(home.list(&paper, &[&phone], &[&paper]), Ok(true));
    assert_eq!(states(&home), [InvitationState::Withdrawn; 2]);
    assert_eq!(refused(home.town.entries(&laptop, "attic")), "revoked");
    home.town.say(&phone, "attic", &text("back")).unwrap();
}

/// G37, G40.
#[test]
fn if_two_devices_revoke_each_other_the_first_wins_and_the_recovery_code_overrides_it() {
    let (mut home, [laptop, phone, paper]) = settled();
    let laptops = list_of(&home.chain, &[&laptop], &[&paper]);
    assert_eq!(home.list(&phone, &[&phone], &[]), Ok(true));
    assert_eq!(refused(home.sign(&laptop, &laptops)), "list-changed");
    assert_eq!(home.list(&laptop, &[&laptop], &[&paper]), Ok(false));
    home.wait_days(89);
    assert_eq!(home.list(&paper, &[&laptop], &[&paper]), Ok(true));
    assert_eq!(home.list(&phone, &[&phone], &[]), Ok(false), "alone it only waits");
    assert_eq!(
        [&laptop, &phone].map(|keys| home.own(keys).standing),
        [DeviceKeyStatus::Device, DeviceKeyStatus::Revoked]
    );
}

/// G39, G40, K2: a finder of the recovery code.
#[test]
fn use_of_a_stolen_recovery_code_is_visible_and_two_older_devices_can_revoke_it() {
    let (mut home, [laptop, phone, paper]) = settled();
    let [finder, friend, again] = &[21, 22, 23].map(person);
    home.list(&paper, &[&laptop, &phone, finder], &[&paper]).unwrap();
    home.list(finder, &[&laptop, &phone, finder, friend], &[&paper]).unwrap();
    assert_eq!(home.chain.let_in_by(&finder.public_key()), [friend.public_key()]);
    assert_eq!(home.chain.let_in_by(&paper.public_key()).len(), 2);
    home.list(finder, &[&laptop, &phone], &[&paper]).unwrap();
    let [used] = home.chain.code_uses() else { panic!("it was used once") };
    assert_eq!((used.list, &used.brought[..]), (3, &[finder.public_key()][..]));

    assert_eq!(home.list(&laptop, &[&laptop, &phone], &[]), Ok(true));
    assert!(home.chain.has_vote(&paper.public_key(), home.town.sandbox.context.time));
    for _ in 0..2 {
        assert_eq!(home.list(&laptop, &[&laptop, &phone], &[]), Ok(false));
    }
    assert_eq!(home.own(&phone).ballots.len(), 1);
    assert_eq!(home.list(&phone, &[&laptop, &phone], &[]), Ok(true));
    assert!(home.own(&phone).ballots.is_empty());
    assert_eq!(refused(home.list(&paper, &[again], &[&paper])), "not-allowed");
}

/// G40.
#[test]
fn a_recovery_override_still_counts_after_later_routine_lists() {
    let (mut home, [laptop, phone, paper]) = settled();
    let [tablet, thief] = &[12, 21].map(person);
    // The first list revokes the code, and the other two are the override that confirms it.
    for signer in [&laptop, &laptop, &phone] {
        home.list(signer, &[&laptop, &phone], &[]).unwrap();
    }
    home.wait_days(30);
    assert_eq!(home.list(&laptop, &[&laptop, &phone, tablet], &[]), Ok(true));
    assert_eq!(refused(home.list(&paper, &[thief], &[&paper])), "not-allowed");

    let can_override =
        |keys: &KeyPair| home.chain.has_vote(&keys.public_key(), home.town.sandbox.context.time);
    assert_eq!([&phone, &paper, tablet].map(can_override), [true, false, false]);
}

/// G43, K6: an old copy of one's own data is restored.
#[test]
fn a_device_can_set_its_next_encryption_key_four_times_a_day() {
    let (mut home, [laptop, phone, _]) = settled();
    let key =
        |version| ChatOperation::SetEncryptionKey { key: [u8::try_from(version).unwrap(); 32], version };
    assert_eq!(refused(home.town.act(&phone, &key(1))), "signature-missing");
    for version in 1..=4 {
        for wrong in [version - 1, version + 1] {
            assert_eq!(refused(home.send(&signed(&phone, &key(wrong)))), "key-outdated");
        }
        assert_eq!(home.send(&signed(&phone, &key(version))), Ok(ChatAnswer::EncryptionKeySet { version }));
    }
    assert_eq!(refused(home.send(&signed(&phone, &key(5)))), "too-many");
    home.wait_days(1);
    home.send(&signed(&phone, &key(5))).unwrap();
    home.look();
    let keys = [&laptop, &phone].map(|keys| home.chain.key(&keys.public_key()).unwrap().encryption_key);
    assert_eq!(keys, [[0; 32], [5; 32]], "the laptop is asleep");
}

/// G44, G45.
#[test]
fn a_thief_cannot_exhaust_the_daily_list_limit_and_long_chains_are_paged() {
    let (mut home, [laptop, phone, paper]) = settled();
    let notes: Vec<_> = (50..73).map(person).collect();
    let new = &person(21);
    home.list(&phone, &[&phone, new], &[]).unwrap();
    let taken = notes.iter().filter(|note| home.list(new, &[&phone, new], &[note]).is_ok()).count();
    assert_eq!(taken, 19);
    assert_eq!(home.list(&phone, &[&phone], &[]), Ok(true));
    assert_eq!(refused(home.list(&phone, &[&phone], &[&notes[22]])), "too-many");
    assert_eq!(home.list(&paper, &[&laptop], &[&paper]), Ok(true));

    let query = lists_of(&[laptop.public_key(); 800]);
    let Ok(ChatAnswer::Devices { people }) = home.town.ask_as(&laptop, &query) else {
        panic!("it is answered")
    };
    let last = people.last().unwrap();
    let mut chain = Chain::new(laptop.public_key());
    chain.extend(last, &[cluster()]).unwrap();
    assert!(people.len() < 800 && chain.number() < last.number);
    chain.extend(&home.told(chain.number()), &[cluster()]).unwrap();
    assert_eq!(chain, home.chain);
}

#[test]
fn older_rules_have_no_devices_and_their_invitations_end_with_the_first_key() {
    let mut home = Home { town: Town::with_rules(4), ..Home::new() };
    let [laptop, phone, link] = &[1, 11, 40].map(person);
    assert_eq!(refused(home.list(laptop, &[laptop, phone], &[])), "bad-operation");
    assert_eq!(refused(home.town.ask_as(laptop, &ChatQuestion::MyDevices {})), "bad-operation");
    let key = link.public_key();
    let opens = Opens::room("attic".into(), 5);
    let create = ChatOperation::CreateTicket { key, opens, until: WallTime(u64::MAX), label: String::new() };
    home.town.act(laptop, &create).unwrap();
    home.town.upgrade_through(5..=5);
    assert_eq!(home.list(laptop, &[phone], &[]), Ok(true));
    let told = home.town.ask(&ChatQuestion::Ticket { key });
    assert!(matches!(told, Ok(ChatAnswer::Ticket { ticket }) if ticket.state == InvitationState::Withdrawn));
}

// G74
#[test]
fn a_revoked_key_has_an_account_only_for_a_recovery_override() {
    let mut home = Home::new();
    let first = person(1);
    let laptop = person(60);
    home.wait_days(8);
    assert_eq!(home.list(&first, &[&laptop], &[]), Ok(true));
    let list = set(&list_of(&home.chain, &[&first], &[])).encode();
    assert_eq!(account(&home.town, &first, b""), Account::Stranger);
    let for_override = account(&home.town, &first, &list);
    assert!(matches!(for_override, Account::Named(_)) && for_override != account(&home.town, &laptop, &list));
    home.wait_days(91);
    home.town.say(&laptop, "lobby", &text("time has passed")).unwrap();
    assert_eq!(account(&home.town, &first, &list), Account::Stranger);
}
