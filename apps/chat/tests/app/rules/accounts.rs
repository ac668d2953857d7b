//! Tests the allowances of invitation links, and the accounts that admission control sees.

use super::sponsors::{chain, invite, upload};
use super::storage::{MIB, publish};
use super::town::{DAY_US, Town, person, refused, text};
use outvote_chat::{Chat, ChatOperation, Opens, Restriction, capacity_statement};
use outvote_sdk::application::Account;
use outvote_sdk::protocol::{Blob, WallTime};
use outvote_sdk::{Application, Digest, KeyPair};

/// Posts messages of 16 KiB until one is rejected, up to 33 MiB. Returns their size in MiB.
fn flood(town: &mut Town, who: &KeyPair) -> usize {
    let message = text(&"x".repeat(16 << 10));
    (0..33 * 64).take_while(|_| town.say(who, "lobby", &message).is_ok()).count() / 64
}

// G72, G73
#[test]
fn text_is_limited_per_user_and_per_link() {
    let mut town = Town::new();
    let names = invite(&mut town, &person(1), 10..16);
    let first = town.entries(&person(1), "lobby").unwrap().len() as u64;
    let written: Vec<_> = names[..5].iter().map(|name| flood(&mut town, name)).collect();
    assert_eq!(written, [31, 31, 31, 31, 0]);
    town.say(&names[5], "lobby", &text("I can still write")).unwrap();
    while town.say(&names[0], "lobby", &text("x")).is_ok() {}
    assert_eq!(refused(town.say(&names[0], "lobby", &text("x"))), "too-many");
    town.hide(&names[0], "lobby", first).unwrap();
    assert_eq!(flood(&mut town, &person(1)), 33, "a replica's owner has no quota");
    town.wait(DAY_US);
    town.say(&names[0], "lobby", &text("x")).unwrap();
}

// G72
#[test]
fn ignored_pieces_count_as_text_and_the_other_guests_keep_a_reserve() {
    let mut town = Town::new();
    let [_, first, second] = chain(&mut town);
    let piece = |number, bytes| {
        let data = Blob::new(vec![0; bytes]).unwrap();
        ChatOperation::PutPiece { room: "lobby".into(), file: Digest::ZERO, size: 1, number, data }
    };
    town.act(&first, &piece(0, 1)).unwrap();
    // With its overhead, each piece counts 16 KiB. Eight of them fit into the user's reserve.
    let ignored = piece(9, (16 << 10) - 128);
    let accepted = (0..3000).take_while(|_| town.act(&first, &ignored).is_ok()).count();
    assert_eq!(accepted, 2047 + 8);
    town.say(&second, "lobby", &text(&"x".repeat(16 << 10))).unwrap();
}

// G3, G73
#[test]
fn the_guests_of_one_link_hold_half_of_the_storage_including_their_earlier_files() {
    let mut town = Town::with_rules(8);
    publish(&mut town, &[16 * MIB; 4]);
    let names = invite(&mut town, &person(1), 10..14);
    let indices = [0, 1, 2].map(|at| upload(&mut town, &names[at], 3 * MIB).unwrap());
    town.upgrade_through(9..=9);
    let indirect = invite(&mut town, &names[3], 20..21).remove(0);
    for name in [&names[3], &indirect] {
        assert_eq!(refused(upload(&mut town, name, 0)), "storage-share-full");
    }
    let other = invite(&mut town, &person(1), 30..31).remove(0);
    upload(&mut town, &other, MIB).unwrap();
    town.hide(&names[0], "lobby", indices[0]).unwrap();
    upload(&mut town, &indirect, 2 * MIB).unwrap();
    assert_eq!(refused(upload(&mut town, &names[0], 0)), "storage-share-full");

    // A guest who becomes a replica's owner takes her files out of the allowance.
    let link = town.create_owner_link(3);
    town.come_by(&link, &names[1], "").unwrap();
    upload(&mut town, &names[0], 3 * MIB).unwrap();
}

pub(crate) fn account(town: &Town, author: &KeyPair, operation: &[u8]) -> Account {
    town.sandbox.read(|state| Chat.account_of(&author.public_key(), operation, state))
}

// G74
#[test]
fn only_users_links_and_replicas_have_accounts() {
    let mut town = Town::new();
    let [guest, first, second] = chain(&mut town);
    let [hosts_link, guests_link] = [b"room10", b"room12"].map(|room| KeyPair::from_seed(Digest::of(room).0));
    let owner_link = town.create_owner_link(3);
    let distinct = [&person(1), &guest, &first, &hosts_link, &guests_link, &owner_link]
        .map(|key| account(&town, key, b""));
    for (at, one) in distinct.iter().enumerate() {
        assert!(matches!(one, Account::Named(_)) && !distinct[..at].contains(one), "{at}");
    }
    assert_eq!(account(&town, &second, b""), distinct[2]);
    invite(&mut town, &second, 13..14);
    assert_eq!(account(&town, &KeyPair::from_seed(Digest::of(b"room13").0), b""), distinct[4]);

    town.act(&person(1), &ChatOperation::Revoke { key: hosts_link.public_key() }).unwrap();
    town.come_by(&owner_link, &person(4), "dee").unwrap();
    for key in [&person(77), &owner_link, &hosts_link] {
        assert_eq!(account(&town, key, b""), Account::Stranger);
    }
    let approval = town.approval(0, WallTime(0), capacity_statement(5));
    let [signed, forged] = [5, 6]
        .map(|bytes| account(&town, &person(77), &ChatOperation::SetCapacity { bytes, approval }.encode()));
    assert!(matches!((signed, forged), (Account::Named(_), Account::Stranger)));
    assert_eq!(account(&Town::with_rules(4), &person(77), b""), Account::Author, "anybody may register");
}

// G74
#[test]
fn a_link_has_an_account_only_while_it_is_valid() {
    let mut town = Town::new();
    let links = [40, 41, 42].map(person);
    let tomorrow = WallTime(town.sandbox.context.time.0 + DAY_US);
    for (link, until) in links.iter().zip([WallTime(u64::MAX), WallTime(u64::MAX), tomorrow]) {
        let opens = Opens::room("lobby".into(), 1);
        let create =
            ChatOperation::CreateTicket { key: link.public_key(), opens, until, label: String::new() };
        town.act(&person(1), &create).unwrap();
    }
    let are_strangers =
        |town: &Town| links.each_ref().map(|link| account(town, link, b"") == Account::Stranger);
    assert_eq!(are_strangers(&town), [false; 3]);
    town.act(&person(1), &ChatOperation::Revoke { key: links[0].public_key() }).unwrap();
    town.come_by(&links[1], &person(50), "guest").unwrap();
    assert_eq!(are_strangers(&town), [true, true, false]);
    town.wait(2 * DAY_US);
    town.say(&person(1), "lobby", &text("time has passed")).unwrap();
    assert_eq!(are_strangers(&town), [true; 3]);
}

// G74
#[test]
fn a_ban_from_the_lobby_suspends_the_accounts_of_a_guest_but_not_of_an_operator() {
    let mut town = Town::new();
    let [guest, invited, _] = chain(&mut town);
    let guests_link = KeyPair::from_seed(Digest::of(b"room11").0);
    let operator = person(2);
    let keys = [&guest, &guests_link, &invited, &operator];
    let are_strangers = |town: &Town| keys.map(|key| account(town, key, b"") == Account::Stranger);
    let until = WallTime(town.sandbox.context.time.0 + DAY_US);
    let ban = |room: &str, who: &KeyPair| ChatOperation::Restrict {
        room: room.into(),
        person: who.public_key(),
        what: Restriction::Ban,
        until,
    };
    town.act(&person(1), &ban("room10", &guest)).unwrap();
    assert_eq!(are_strangers(&town), [false; 4]);
    for who in [&guest, &operator] {
        town.act(&person(1), &ban("lobby", who)).unwrap();
    }
    assert_eq!(are_strangers(&town), [true, true, false, false]);
    town.wait(2 * DAY_US);
    town.say(&person(1), "lobby", &text("time has passed")).unwrap();
    assert_eq!(are_strangers(&town), [false, true, false, false], "the ban has ended her link for good");
}
