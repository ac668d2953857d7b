//! Tests each of the replicas' rules for encrypted rooms.

use super::client::{Device, den, den_in, drawn, refusal, seals, submit};
use crate::rules::town::{DAY_US, Town, person, refused, text};
use outvote_chat::sealed::{FROM_NOW_ON, RoomKey, SEALED_NOTE};
use outvote_chat::{
    Access, ChatAnswer, ChatOperation, ChatQuestion, Content, NEWEST_RULES, Opens, Restriction, Role, Title,
    direct_name,
};
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};
use outvote_sdk::{Digest, KeyPair};

fn plain_link(link: &KeyPair, room: &str) -> ChatOperation {
    let key = link.public_key();
    let opens = Opens::room(room.into(), 5);
    ChatOperation::CreateTicket { key, opens, until: WallTime(u64::MAX), label: String::new() }
}

fn posting(room: &str, content: Vec<u8>) -> ChatOperation {
    ChatOperation::PostContent {
        room: room.into(),
        notify: BoundedVec::default(),
        content: Blob::new(content).unwrap(),
    }
}

/// G46
#[test]
fn an_owner_encrypts_an_existing_room_and_its_links_end() {
    let (mut town, devices) = den();
    let [mut ada, mut ben, eve] = devices.map(|device| device.in_room("attic"));
    town.invite(&person(1), "attic", &person(2)).unwrap();
    town.say(&person(2), "attic", &text("before")).unwrap();
    town.act(&person(1), &plain_link(&person(50), "attic")).unwrap();
    assert_eq!(seals(&town, &person(1), &["attic", "lobby", "nowhere"]), Ok(Vec::new()));
    assert_eq!(refusal(ada.admit(&mut town, &eve, FROM_NOW_ON)), "bad-operation");
    assert_eq!(refusal(ben.rotate(&mut town)), "not-allowed");
    assert_eq!(refusal(ada.in_room("lobby").rotate(&mut town)), "bad-operation");

    ada.rotate(&mut town).unwrap();
    ben.write(&mut town, "after").unwrap();
    let seal = ben.seal(&town).unwrap();
    let contents = ben.contents(&town);
    assert_eq!((seal.number, seal.since, seal.first_key), (1, 2, 1));
    assert_eq!(contents[1..3], [text("before").encode(), vec![SEALED_NOTE]]);
    assert_eq!(ada.read(&town), ["after"]);
    assert_eq!(refusal(eve.come_by(&mut town, &person(50))), "revoked");
    let all: Vec<_> = seals(&town, &person(1), &[]).unwrap().into_iter().map(|seal| seal.room).collect();
    assert_eq!(all, ["attic", "den"]);

    // The name of a new room promises one founder, so replicas keep that promise too.
    let drawn = "0123456789abcdef0123456789abcdef";
    town.create(&person(1), drawn, Access::InviteOnly).unwrap();
    let alone = ada.in_room(drawn).rotation(&town).unwrap();
    town.invite(&person(1), drawn, &person(2)).unwrap();
    assert_eq!(refusal(ada.act(&mut town, &alone)), "too-many");
    assert_eq!(refusal(ada.in_room(drawn).plan(&town)), "too-many", "and nobody is warned");
}

/// G46: a user with an older program is offline, and gets the keys later.
#[test]
fn either_user_can_encrypt_a_direct_room_and_a_notebook_can_be_encrypted() {
    let (mut town, [_, ben, _]) = den();
    town.register(&person(4), "dan").unwrap();
    let room = direct_name(&ben.person, &person(4).public_key());
    let mut dan = Device::first(&person(4), &room);
    let mut other = ben.in_room(&room);
    town.act(&person(4), &ChatOperation::OpenDirect { person: ben.person }).unwrap();
    other.rotate(&mut town).unwrap();
    other.write(&mut town, "are you there?").unwrap();
    assert_eq!(refusal(other.admit(&mut town, &Device::first(&person(3), ""), 0)), "room-is-sealed");
    assert!(dan.read(&town).is_empty());
    dan.wake(&mut town).unwrap();
    dan.request(&mut town, 1, 1).unwrap();
    other.share_with(&mut town, dan.key).unwrap();
    assert_eq!(dan.read(&town), ["are you there?"]);

    town.act(&person(2), &ChatOperation::OpenDirect { person: ben.person }).unwrap();
    let mut notebook = ben.in_room(&direct_name(&ben.person, &ben.person));
    notebook.rotate(&mut town).unwrap();
    notebook.write(&mut town, "milk").unwrap();
    assert_eq!(notebook.read(&town), ["milk"]);
}

/// G47
#[test]
fn a_rotation_must_match_the_current_state_of_the_room() {
    let (mut town, [mut ada, mut ben, eve]) = den();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    let good = ada.rotation(&town).unwrap();
    assert_eq!(refusal(ben.act(&mut town, &good)), "bad-operation", "its signature is another device's");
    assert_eq!(refusal(eve.act(&mut town, &good)), "not-a-member");
    let mut short = good.clone();
    if let ChatOperation::RotateKey { wrapped, .. } = &mut short {
        *wrapped = Blob::new(wrapped[80..].to_vec()).unwrap();
    }
    assert_eq!(refusal(ada.act(&mut town, &short)), "bad-operation");
    ben.wake(&mut town).unwrap();
    assert_eq!(refusal(ada.act(&mut town, &good)), "roster-changed", "it is for an old encryption key");

    let one = ada.rotation(&town).unwrap();
    let other = ben.rotation(&town).unwrap();
    assert_eq!(ben.act(&mut town, &other), Ok(ChatAnswer::KeyRotated { number: 2 }));
    assert_eq!(refusal(ada.act(&mut town, &one)), "roster-changed");
    ada.write(&mut town, "under Ben's key").unwrap();
    assert_eq!((ben.read(&town), ben.checked.number()), (vec!["under Ben's key".into()], 2));

    let room = "den".into();
    let until = WallTime(u64::MAX);
    let mute = ChatOperation::Restrict { room, person: ben.person, what: Restriction::Mute, until };
    ada.act(&mut town, &mute).unwrap();
    assert_eq!(refusal(ben.rotate(&mut town)), "muted");
}

/// G49
#[test]
fn a_room_key_is_outdated_after_a_membership_change_and_under_earlier_rules_after_a_week() {
    check_outdated_keys(NEWEST_RULES);
    check_outdated_keys(9);
}

fn check_outdated_keys(version: u16) {
    let (mut town, [mut ada, mut ben, eve]) = den_in(Town::with_rules(version));
    // Returns whether clients must replace the key, and whether replicas reject it.
    let check = |town: &mut Town, ada: &mut Device| {
        let refused = ada.act(town, &ada.line(&text("hello"), &[]).unwrap()).is_err();
        // The chat's own time moves with an operation that is taken.
        town.join(&person(1), "den").unwrap();
        let is_outdated = ada.seal(town).unwrap().is_outdated;
        assert!(is_outdated || !refused);
        ada.write(town, "hello").unwrap();
        (is_outdated, refused)
    };
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    assert_eq!(check(&mut town, &mut ada), (true, version == 9));
    let phone = ben.list(&mut town, drawn("phone", 0), false).unwrap();
    let link = ada.link(&town, &person(50), FROM_NOW_ON, 1).unwrap();
    submit(&mut town, &link).unwrap();
    ben.wake(&mut town).unwrap();
    town.wait(6 * DAY_US);
    assert_eq!(check(&mut town, &mut ada), (false, false), "a device, a link, an encryption key, six days");
    town.wait(DAY_US);
    assert_eq!(check(&mut town, &mut ada), (version == 9, version == 9));
    eve.come_by(&mut town, &person(50)).unwrap();
    assert_eq!(check(&mut town, &mut ada), (true, version == 9));
    ben.strike_off(&mut town, phone.key).unwrap();
    assert_eq!(check(&mut town, &mut ada), (true, true));
    ben.act(&mut town, &ChatOperation::Leave { room: "den".into() }).unwrap();
    assert_eq!(check(&mut town, &mut ada), (true, true));
    town.remove(&person(1), "den", &person(3)).unwrap();
    assert_eq!(check(&mut town, &mut ada), (true, true));
}

/// G3, G49, G50
#[test]
fn a_replaced_key_stays_usable_until_somebody_leaves() {
    let (mut town, [mut ada, mut ben, mut eve]) = den();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    ada.write(&mut town, "evening").unwrap();
    let [night, dawn, too_late] =
        ["night", "dawn", "too late"].map(|words| ada.line(&text(words), &[]).unwrap());
    town.wait(365 * DAY_US);
    ben.write(&mut town, "morning").unwrap();
    assert_eq!(ada.seal(&town).unwrap().number, 3, "Ben has replaced the old key");
    ada.act(&mut town, &night).unwrap();
    ada.admit(&mut town, &eve, FROM_NOW_ON).unwrap();
    eve.write(&mut town, "I am new").unwrap();
    ada.act(&mut town, &dawn).unwrap();
    assert_eq!(ben.read(&town), ["evening", "morning", "night", "I am new", "dawn"]);
    assert_eq!(eve.read(&town), ["I am new"]);

    town.remove(&person(1), "den", &person(2)).unwrap();
    for _ in 0..3 {
        assert_eq!(refusal(ada.act(&mut town, &too_late)), "key-outdated");
        ada.rotate(&mut town).unwrap();
    }

    for (version, usable) in [(NEWEST_RULES, 16), (9, 0)] {
        let (mut town, [mut ada, ..]) = den_in(Town::with_rules(version));
        ada.write(&mut town, "first").unwrap();
        let line = ada.line(&text("waiting"), &[]).unwrap();
        for _ in 0..usable {
            ada.rotate(&mut town).unwrap();
        }
        ada.act(&mut town, &line).unwrap();
        ada.rotate(&mut town).unwrap();
        assert_eq!(refusal(ada.act(&mut town, &line)), "key-outdated");
    }
}

/// G50
#[test]
fn an_encrypted_room_rejects_plaintext_and_unsigned_admissions() {
    let (mut town, [mut ada, ben, _]) = den();
    let room = || "den".to_string();
    let opens = Opens::Room { room: room(), previous: ada.checked.id(), first_key: 0, uses: 1 };
    let key = person(50).public_key();
    let until = WallTime(u64::MAX);
    for plain in [
        ChatOperation::Post { room: room(), text: "plain".into() },
        posting("den", text("plain").encode()),
        posting("den", [&[4], &ada.checked.id().0[..], b"too short"].concat()),
        ChatOperation::Invite { room: room(), member: ben.person },
        ChatOperation::RenameRoom { room: room(), shown: Title { title: "Den".into(), ..Title::default() } },
        ChatOperation::CreateTicket { key, opens, until, label: "for my lawyer".into() },
        plain_link(&person(50), "den"),
    ] {
        assert_eq!(refusal(ada.act(&mut town, &plain)), "text-not-sealed", "{plain:?}");
    }
    let other = RoomKey::from_secret([1; 32]).seal(&Digest([1; 32]), &person(1), &text("x").encode());
    assert_eq!(refusal(ada.act(&mut town, &posting("den", other.unwrap()))), "key-outdated");
    for signed in [ada.admission(&town, ben.person, 0).unwrap(), ada.link(&town, &person(50), 0, 1).unwrap()]
    {
        let unsigned = ChatOperation::decode(&signed.payload).unwrap();
        assert_eq!(refused(town.act(&person(1), &unsigned)), "signature-missing");
    }

    // The last owner keeps the role when they leave. Nobody could sign for their return.
    let admission = ada.admission(&town, ben.person, 0).unwrap();
    ada.act(&mut town, &ChatOperation::Leave { room: room() }).unwrap();
    assert_eq!(refused(town.join(&person(1), "den")), "not-a-member");
    assert_eq!(refusal(submit(&mut town, &admission)), "not-a-member");
}

/// G50, G17: replicas know the kind of an encrypted message and the users that it mentions.
#[test]
fn encrypted_messages_are_counted_previewed_and_deleted() {
    let (mut town, [mut ada, ben, _]) = den();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    ada.write(&mut town, "short").unwrap();
    let edit = Content::Edit { index: 2, text: "shorter".into() };
    let reaction = Content::Reaction { index: 2, symbol: "x".into(), is_on: true };
    ada.act(&mut town, &ada.line(&reaction, &[]).unwrap()).unwrap();
    ada.act(&mut town, &ada.line(&edit, &[ben.person]).unwrap()).unwrap();
    let summary = |town: &Town| town.rooms(&person(2), &[("den", 0)]).remove(0);
    assert_eq!((summary(&town).unread, summary(&town).mentions), (2, 1));
    assert_eq!(ada.open([&summary(&town).latest.unwrap().content]), ["short"]);
    ada.write(&mut town, &"long".repeat(200)).unwrap();
    assert_eq!(summary(&town).latest.unwrap().content, [4]);

    [2, 4].into_iter().for_each(|index| drop(town.hide(&person(1), "den", index).unwrap()));
    let contents = ada.contents(&town);
    assert_eq!((&contents[2], &contents[4]), (&vec![4], &vec![5]));
}

/// G3: rules version 4 treats both encrypted kinds as unknown messages.
#[test]
fn earlier_rules_do_not_support_encryption() {
    let mut town = Town::with_rules(4);
    town.invite(&person(1), "attic", &person(2)).unwrap();
    town.act(&person(1), &posting("attic", vec![5; 300])).unwrap();
    town.act(&person(1), &posting("attic", vec![4; 300])).unwrap();
    let summary = town.rooms(&person(2), &[("attic", 0)]).remove(0);
    assert_eq!((summary.unread, summary.latest.unwrap().content), (2, vec![4]));
    assert_eq!(refusal(seals(&town, &person(1), &[])), "bad-operation");
    assert_eq!(refusal(Device::first(&person(1), "attic").request(&mut town, 1, 1)), "bad-operation");
}

/// G48, G51: a guest who joined, invited someone and left remains in the proof of that admission.
#[test]
fn admissions_refer_to_the_newest_rotation_and_are_stored() {
    let (mut town, [mut ada, mut ben, mut eve]) = den();
    let late = [ada.admission(&town, eve.person, 0).unwrap(), ada.link(&town, &person(51), 0, 1).unwrap()];
    let link = ada.link(&town, &person(50), FROM_NOW_ON, 2).unwrap();
    submit(&mut town, &link).unwrap();
    let redemption = ben.redemption(&person(50), &ada.checked.id(), 0);
    ada.rotate(&mut town).unwrap();
    for late in late.iter().chain([&redemption]) {
        assert_eq!(refusal(submit(&mut town, late)), "roster-changed");
    }
    ben.come_by(&mut town, &person(50)).unwrap();
    let role = ChatOperation::SetRole { room: "den".into(), person: ben.person, role: Role::Moderator };
    ada.act(&mut town, &role).unwrap();
    ben.admit(&mut town, &eve, FROM_NOW_ON).unwrap();
    ben.act(&mut town, &ChatOperation::Leave { room: "den".into() }).unwrap();
    // Somebody who is new to the chat.
    let mut dan = Device::first(&person(4), "den");
    dan.come_by(&mut town, &person(50)).unwrap();
    dan.wake(&mut town).unwrap();
    dan.plan(&town).unwrap().check_link(&person(50).public_key(), &ada.person).unwrap();
    eve.write(&mut town, "who is here?").unwrap();
    assert_eq!(eve.rotations(&town, 2, eve.key).unwrap()[0].step.admissions.len(), 3);
    assert_eq!(eve.checked.roster().seats.len(), 3);
    assert_eq!(
        (ada.read(&town), dan.read(&town)),
        (vec!["who is here?".into()], vec!["who is here?".into()])
    );
}

/// G47: the chat's time has not advanced, and the link has expired meanwhile.
#[test]
fn a_link_that_expires_in_an_idle_chat_does_not_block_a_rotation() {
    let (mut town, [mut ada, ben, _]) = den();
    let link = ada.link(&town, &person(50), FROM_NOW_ON, 1).unwrap();
    submit(&mut town, &link).unwrap();
    town.wait(40 * DAY_US);
    ada.write(&mut town, "anybody?").unwrap();
    assert_eq!(refusal(ben.come_by(&mut town, &person(50))), "revoked");
    ada.rotate(&mut town).unwrap();
    assert!(ada.checked.roster().links.is_empty());
}

/// G52, G53
#[test]
fn a_member_can_grant_and_share_only_the_history_that_they_have() {
    let (mut town, [mut ada, mut ben, mut eve]) = den();
    ada.write(&mut town, "one").unwrap();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    let role = ChatOperation::SetRole { room: "den".into(), person: ben.person, role: Role::Moderator };
    ada.act(&mut town, &role).unwrap();
    ben.write(&mut town, "two").unwrap();
    assert_eq!(refusal(ben.admit(&mut town, &eve, 1)), "not-allowed");
    assert_eq!(refusal(ben.admit(&mut town, &eve, 4)), "not-allowed");
    assert_eq!(refusal(ben.request(&mut town, 1, 2)), "not-allowed");
    assert_eq!(refusal(ben.request(&mut town, 2, 3)), "bad-operation");
    let sharing = |device, first| ChatOperation::ShareKeys {
        room: "den".into(),
        device,
        first,
        last: 2,
        sealed: Blob::default(),
    };
    assert_eq!(refusal(ada.act(&mut town, &sharing(ben.key, 1))), "not-allowed");
    assert_eq!(refusal(ada.act(&mut town, &sharing(eve.key, 1))), "not-a-member");

    ada.admit(&mut town, &eve, 1).unwrap();
    eve.write(&mut town, "three").unwrap();
    eve.request(&mut town, 1, 2).unwrap();
    assert_eq!(refusal(ben.act(&mut town, &sharing(eve.key, 1))), "not-allowed");
    ben.share_with(&mut town, eve.key).unwrap();
    assert_eq!(eve.read(&town), ["two", "three"]);
    let left = ada.requests(&town).unwrap();
    assert_eq!(left.iter().map(|it| (it.device, it.first, it.last)).collect::<Vec<_>>(), [(eve.key, 1, 1)]);
    ada.share_with(&mut town, eve.key).unwrap();
    assert_eq!(eve.read(&town), ["one", "two", "three"]);
    assert_eq!(ben.read(&town), ["two", "three"]);
    let seal = ada.seal(&town).unwrap();
    assert_eq!((ada.requests(&town), seal.requests, seal.shares), (Ok(Vec::new()), 1, 2));

    // Requests go with their device, and with their person.
    let phone = eve.list(&mut town, drawn("phone", 0), false).unwrap();
    [&phone, &eve].into_iter().for_each(|device| device.request(&mut town, 1, 3).unwrap());
    eve.strike_off(&mut town, phone.key).unwrap();
    assert_eq!(refusal(ada.act(&mut town, &sharing(phone.key, 1))), "not-a-member");
    assert_eq!(ada.requests(&town).unwrap().len(), 1);
    town.remove(&person(1), "den", &person(3)).unwrap();
    assert_eq!(ada.requests(&town), Ok(Vec::new()));
}

/// G55
#[test]
fn rosters_are_visible_to_members_and_wrapped_keys_to_their_recipient() {
    let (mut town, [mut ada, ben, eve]) = den();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    let link = ada.link(&town, &person(50), FROM_NOW_ON, 1).unwrap();
    submit(&mut town, &link).unwrap();
    assert_eq!(refusal(ben.rotations(&town, 0, ada.key)), "bad-operation");
    assert_eq!(ben.rotations(&town, 0, ben.key).unwrap()[0].wrapped, None);
    assert_eq!(ben.rotations(&town, u64::MAX, ben.key), Ok(Vec::new()));
    assert_eq!(seals(&town, &person(3), &["den"]), Ok(Vec::new()));
    assert_eq!(seals(&town, &person(50), &["den"]).unwrap()[0].id, ada.checked.id());
    let room = || "den".to_string();
    let reader = eve.key;
    for query in [
        ChatQuestion::Roster { room: room() },
        ChatQuestion::Rotations { room: room(), after: 0, reader },
        ChatQuestion::SharedKeys { room: room(), after: 0, reader },
        ChatQuestion::KeyRequests { room: room() },
    ] {
        assert_eq!(refusal(eve.ask(&town, &query)), "no-such-room");
        assert!(town.ask_as(&person(50), &query).is_err() && town.ask(&query).is_err());
    }
}
