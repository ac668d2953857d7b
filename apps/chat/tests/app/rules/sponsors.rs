//! Tests that invited names do not multiply a user's quotas.

use super::blobs::{post, reserve};
use super::storage::{MIB, publish};
use super::town::{DAY_US, Town, person, refused};
use outvote_chat::{Access, ChatOperation, Opens, Role};
use outvote_sdk::protocol::{Blob, WallTime};
use outvote_sdk::{Digest, KeyPair};
use std::ops::Range;

/// Lets `inviter` register the people with these numbers through one link to a new room. They can
/// all write in the lobby.
pub(super) fn invite(town: &mut Town, inviter: &KeyPair, numbers: Range<u8>) -> Vec<KeyPair> {
    let room = format!("room{}", numbers.start);
    town.create(inviter, &room, Access::InviteOnly).unwrap();
    let link = KeyPair::from_seed(Digest::of(room.as_bytes()).0);
    let key = link.public_key();
    let opens = Opens::room(room, 100);
    let until = WallTime(u64::MAX);
    town.act(inviter, &ChatOperation::CreateTicket { key, opens, until, label: String::new() }).unwrap();
    for number in numbers.clone() {
        town.come_by(&link, &person(number), &format!("guest{number}")).unwrap();
        if town.entries(&person(number), "lobby").is_err() {
            town.invite(&person(1), "lobby", &person(number)).unwrap();
        }
    }
    numbers.map(person).collect()
}

pub(super) fn upload(town: &mut Town, who: &KeyPair, size: u64) -> Result<u64, String> {
    let id = reserve(town, who, "lobby", size)?;
    post(town, who, "lobby", id)
}

/// Returns a guest of Ada's, the name that this guest invited, and the name that the latter did.
pub(super) fn chain(town: &mut Town) -> [KeyPair; 3] {
    invite(town, &person(1), 10..11);
    invite(town, &person(10), 11..12);
    invite(town, &person(11), 12..13);
    [10, 11, 12].map(person)
}

// G59, G64
#[test]
fn a_guest_and_all_names_behind_her_hold_one_quarter() {
    let mut town = Town::new();
    publish(&mut town, &[12 * MIB; 4]);
    let names = chain(&mut town);
    let indices = names.each_ref().map(|name| upload(&mut town, name, MIB).unwrap());
    for name in &names {
        assert_eq!(refused(upload(&mut town, name, 0)), "storage-share-full");
    }
    let other = invite(&mut town, &person(1), 20..21).remove(0);
    for name in [&person(1), &other] {
        upload(&mut town, name, 3 * MIB).unwrap();
    }
    town.hide(&names[2], "lobby", indices[2]).unwrap();
    upload(&mut town, &names[0], MIB).unwrap();

    // A replica's owner is charged to nobody, and takes her files with her.
    let link = town.create_owner_link(3);
    town.come_by(&link, &names[1], "").unwrap();
    upload(&mut town, &names[1], 2 * MIB).unwrap();
    upload(&mut town, &names[2], MIB).unwrap();
}

// G64
#[test]
fn a_guest_becomes_a_host_only_by_appointment() {
    let mut town = Town::new();
    publish(&mut town, &[4 * MIB; 4]);
    let [guest, ..] = chain(&mut town);
    assert_eq!(refused(town.create(&guest, "lobby", Access::Public)), "room-exists");
    upload(&mut town, &guest, MIB).unwrap();
    let promote =
        ChatOperation::SetRole { room: "lobby".into(), person: guest.public_key(), role: Role::Moderator };
    town.act(&person(1), &promote).unwrap();
    let independent = invite(&mut town, &guest, 20..21).remove(0);
    upload(&mut town, &independent, MIB).unwrap();
}

/// Reserves blobs of 128 MiB for these names until each is rejected, and returns their number.
fn reserve_all(town: &mut Town, names: &[KeyPair]) -> usize {
    let mut fill = |name| (0..).take_while(|_| reserve(town, name, "lobby", 128 * MIB).is_ok()).count();
    names.iter().map(&mut fill).sum()
}

// G66
#[test]
fn unposted_reservations_are_capped_per_account_link_and_host() {
    let mut town = Town::new();
    let ada = person(1);
    publish(&mut town, &[4096 * MIB; 4]);
    let names = chain(&mut town);
    let first = reserve(&mut town, &names[0], "lobby", 128 * MIB).unwrap();
    assert_eq!(reserve_all(&mut town, &names), 3);
    assert_eq!(refused(reserve(&mut town, &names[2], "lobby", 0)), "too-many");
    post(&mut town, &names[0], "lobby", first).unwrap();
    assert_eq!(reserve_all(&mut town, &names), 1, "a posted blob leaves the pools");

    // One person can redeem a link many times, and a lying host can create many links.
    for (numbers, expected) in [(20..25, 8), (30..35, 4), (40..45, 0)] {
        let names = invite(&mut town, &ada, numbers);
        assert_eq!(reserve_all(&mut town, &names), expected);
    }
    assert_eq!(reserve_all(&mut town, &[ada, person(2)]), 8);
    town.wait(DAY_US);
    assert_eq!(reserve_all(&mut town, &[person(40)]), 4, "expired reservations leave the pools");
}

// G65
#[test]
fn invited_names_share_one_daily_quota_apart_from_their_inviter() {
    let mut town = Town::new();
    let [guest, first, second] = chain(&mut town);
    let start_file = |town: &mut Town, who: &KeyPair, number: u8| {
        let file = Digest([number; 32]);
        let data = Blob::default();
        town.act(who, &ChatOperation::PutPiece { room: "lobby".into(), file, size: 1 << 20, number: 1, data })
    };
    (0..32).for_each(|number| drop(start_file(&mut town, &first, number).unwrap()));
    assert_eq!(refused(start_file(&mut town, &second, 0)), "too-many");
    start_file(&mut town, &guest, 0).unwrap();

    (0..8).for_each(|_| assert!(upload(&mut town, &first, 128 * MIB).is_ok()));
    assert_eq!(refused(upload(&mut town, &second, 0)), "too-many");
    upload(&mut town, &guest, 0).unwrap();

    let direct = |to: &KeyPair| ChatOperation::OpenDirect { person: to.public_key() };
    let names = invite(&mut town, &guest, 100..200);
    names.iter().for_each(|name| drop(town.act(name, &direct(&person(1))).unwrap()));
    assert_eq!(refused(town.act(&second, &direct(&person(1)))), "too-many");
    town.act(&second, &direct(&second)).unwrap();
    town.act(&guest, &direct(&person(1))).unwrap();
}

// G3, G64
#[test]
fn the_upgrade_charges_existing_names_and_their_files_to_their_inviters() {
    let mut town = Town::with_rules(6);
    publish(&mut town, &[16 * MIB; 4]);
    let names = chain(&mut town);
    // Joining a room through a link does not make an existing user that inviter's guest.
    invite(&mut town, &person(1), 20..21);
    let joined = invite(&mut town, &names[0], 19..21).remove(1);
    let index = upload(&mut town, &names[1], 3 * MIB).unwrap();
    let [posted, _expiring] = [2, 1].map(|size| reserve(&mut town, &names[2], "lobby", size * MIB).unwrap());

    town.upgrade_through(7..=7);
    assert_eq!(refused(upload(&mut town, &names[0], 0)), "storage-share-full");
    upload(&mut town, &joined, 4 * MIB).unwrap();
    post(&mut town, &names[2], "lobby", posted).unwrap();
    town.hide(&names[1], "lobby", index).unwrap();
    town.wait(DAY_US);
    upload(&mut town, &names[0], 2 * MIB).unwrap();
    assert_eq!(refused(upload(&mut town, &names[0], 0)), "storage-share-full");
}
