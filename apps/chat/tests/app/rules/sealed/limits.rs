//! Tests the limits on an encrypted room's size and activity (G54).

use super::client::{Device, Trouble, den, drawn, refusal, submit};
use crate::rules::town::{DAY_US, person};
use outvote_chat::sealed::{FROM_NOW_ON, MAX_READERS, MAX_SHARE_BYTES};
use outvote_chat::{Access, ChatOperation, ChatQuestion, direct_name};
use outvote_sdk::KeyPair;
use outvote_sdk::protocol::Blob;

#[test]
fn a_room_is_limited_to_800_device_keys_and_keeps_working_when_members_add_more() {
    let (mut town, [mut ada, mut ben, eve]) = den();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    for number in 2..MAX_READERS as u64 {
        let guest = KeyPair::from_seed(drawn("guest", number));
        town.register(&guest, &format!("guest {number}")).unwrap();
        let key = ada.secrets[0].encryption_key();
        let awake = super::client::sign(
            &guest,
            guest.public_key(),
            &ChatOperation::SetEncryptionKey { key, version: 1 },
        );
        submit(&mut town, &awake).unwrap();
        let admit = |previous| {
            let room = "den".into();
            let person = guest.public_key();
            ChatOperation::Admit { room, previous, person, list: 0, first_key: FROM_NOW_ON }
        };
        if number == 501 {
            assert_eq!(refusal(ada.act(&mut town, &admit(ada.checked.id()))), "key-outdated");
            ada.rotate(&mut town).unwrap();
        }
        ada.act(&mut town, &admit(ada.checked.id())).unwrap();
    }
    assert_eq!(refusal(ada.admit(&mut town, &eve, FROM_NOW_ON)), "too-many");
    ben.list(&mut town, drawn("phone", 0), false).unwrap();
    let readers = ada.next_roster(&town).unwrap().readers;
    assert_eq!((readers.len(), readers[MAX_READERS]), (MAX_READERS + 1, [0; 32]));
    ada.write(&mut town, "full house").unwrap();
    assert_eq!(ada.checked.number(), 3);
}

#[test]
fn a_user_can_be_in_at_most_256_encrypted_rooms() {
    let (mut town, [ada, mut ben, _]) = den();
    for number in 1..=256 {
        let room = format!("room {number}");
        town.create(&person(1), &room, Access::InviteOnly).unwrap();
        let rotation = ada.in_room(&room).rotation(&town).unwrap();
        assert_eq!(ada.act(&mut town, &rotation).is_ok(), number < 256);
    }
    town.create(&person(2), "cellar", Access::InviteOnly).unwrap();
    ben = ben.in_room("cellar");
    ben.rotate(&mut town).unwrap();
    assert_eq!(refusal(ben.admit(&mut town, &ada, FROM_NOW_ON)), "too-many");
    // A direct room takes no such place, since Ada could not leave it.
    town.act(&person(2), &ChatOperation::OpenDirect { person: ada.person }).unwrap();
    ben.in_room(&direct_name(&ada.person, &ben.person)).rotate(&mut town).unwrap();
    ada.act(&mut town, &ChatOperation::Leave { room: "den".into() }).unwrap();
    ben.admit(&mut town, &ada, FROM_NOW_ON).unwrap();
}

#[test]
#[ignore = "slow"]
fn other_users_can_start_only_half_of_a_users_direct_rooms() {
    let (mut town, [ada, ben, _]) = den();
    for number in 0..=1_000 {
        let guest = KeyPair::from_seed(drawn("guest", number));
        town.register(&guest, &format!("guest {number}")).unwrap();
        town.act(&guest, &ChatOperation::OpenDirect { person: ada.person }).unwrap();
        let rotated = Device::first(&guest, &direct_name(&ada.person, &guest.public_key())).rotate(&mut town);
        assert_eq!(rotated.err(), (number == 1_000).then(|| Trouble::Refused("too-many".into())));
    }
    town.act(&person(1), &ChatOperation::OpenDirect { person: ben.person }).unwrap();
    ada.in_room(&direct_name(&ada.person, &ben.person)).rotate(&mut town).unwrap();
}

#[test]
fn a_room_with_more_than_800_members_cannot_be_encrypted() {
    let (mut town, [ada, _, _]) = den();
    town.create(&person(1), "hall", Access::InviteOnly).unwrap();
    for number in 1..=MAX_READERS as u64 {
        let guest = KeyPair::from_seed(drawn("guest", number));
        town.register(&guest, &format!("guest {number}")).unwrap();
        town.act(&person(1), &ChatOperation::Invite { room: "hall".into(), member: guest.public_key() })
            .unwrap();
    }
    assert_eq!(refusal(ada.in_room("hall").next_roster(&town)), "too-many");
    town.remove(&person(1), "hall", &KeyPair::from_seed(drawn("guest", 1))).unwrap();
    ada.in_room("hall").rotate(&mut town).unwrap();
}

#[test]
fn no_user_can_exhaust_another_users_rotations_key_requests_or_shares() {
    let (mut town, [mut ada, mut ben, eve]) = den();
    ada.admit(&mut town, &ben, 1).unwrap();
    (0..61).for_each(|_| ben.rotate(&mut town).unwrap());
    assert_eq!(refusal(ben.rotate(&mut town)), "too-many");
    ada.rotate(&mut town).unwrap();
    ada.admit(&mut town, &eve, FROM_NOW_ON).unwrap();
    ben.rotate(&mut town).expect("an outdated key is always replaced");

    (0..100).for_each(|_| ben.request(&mut town, 1, 1).unwrap());
    assert_eq!(refusal(ben.request(&mut town, 1, 1)), "too-many");
    let sealed = Blob::new(vec![7; MAX_SHARE_BYTES]).unwrap();
    let junk = ChatOperation::ShareKeys { room: "den".into(), device: ben.key, first: 1, last: 1, sealed };
    assert_eq!((0..300).take_while(|_| town.act(&person(2), &junk).is_ok()).count(), 273);
    ada.write(&mut town, "still here").unwrap();
    ada.share_with(&mut town, ben.key).unwrap();
    ben.take_shares(&town, &ben.clone()).unwrap();
    assert!(ben.room_keys.contains_key(&1), "it is found behind all the pages of junk");
    let last = ChatQuestion::SharedKeys { room: "den".into(), after: u64::MAX, reader: ben.key };
    ben.ask(&town, &last).unwrap();
    town.wait(DAY_US);
    ben.rotate(&mut town).unwrap();
}
