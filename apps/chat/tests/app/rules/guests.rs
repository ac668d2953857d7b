//! Tests that a link opens only its own room, and that a ban ends reading.

use super::blobs::{access, post, reserve};
use super::subscriptions::{example, notified, set_push};
use super::town::{DAY_US, Town, committee, person, refused, text};
use outvote_chat::readers::{is_lobby_member, may_read, shares_in};
use outvote_chat::writers::is_writer;
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, NEWEST_RULES, Role};
use outvote_sdk::KeyPair;
use outvote_sdk::blobs::BlobAccess;
use outvote_sdk::committee::{Committee, salt_with_rules_version};
use outvote_sdk::protocol::WallTime;

/// Returns a chat with these rules, in which Ada also owns the public rooms `garden` and `pond`.
pub(super) fn town(version: u16) -> Town {
    let mut town = Town::with_rules(version);
    for room in ["garden", "pond"] {
        town.create(&person(1), room, Access::Public).unwrap();
    }
    town
}

/// Registers a user through Ada's link to a room.
pub(super) fn arrive(town: &mut Town, number: u8, room: &str) -> KeyPair {
    let link = town.link(&person(1), room).unwrap();
    town.come_by(&link, &person(number), &format!("user{number}")).unwrap();
    person(number)
}

/// Returns the rooms that a user can read, after checking that the room list and the replica's own
/// look-up agree with that.
pub(super) fn readable(town: &Town, who: &KeyPair) -> Vec<String> {
    let list = ChatQuestion::Rooms { as_key: None, after: None, limit: 0 };
    let Ok(ChatAnswer::Rooms { rooms, .. }) = town.ask_as(who, &list) else { panic!("rooms are listed") };
    let listed: Vec<_> = rooms.into_iter().map(|view| view.room).collect();
    for room in ["attic", "garden", "lobby", "pond"] {
        let is_listed = listed.iter().any(|name| name == room);
        assert_eq!(town.entries(who, room).is_ok(), is_listed, "{room}");
        town.sandbox.read(|state| {
            assert_eq!(may_read(&who.public_key(), room, state), is_listed, "{room}");
            assert_eq!(is_writer(&who.public_key(), room, WallTime(u64::MAX), state), is_listed, "{room}");
        });
    }
    assert!(town.rooms(who, &[]).iter().all(|own| listed.contains(&own.room)));
    listed
}

const PUBLIC: [&str; 3] = ["garden", "lobby", "pond"];
const NONE: [&str; 0] = [];

// G87
#[test]
fn a_link_opens_only_its_room_unless_that_is_the_lobby() {
    let mut town = town(NEWEST_RULES);
    let [private, public, member] =
        [(10, "attic"), (11, "garden"), (12, "lobby")].map(|(number, room)| arrive(&mut town, number, room));
    assert_eq!(readable(&town, &private), ["attic"]);
    assert_eq!(readable(&town, &public), ["garden"]);
    assert_eq!(readable(&town, &member), PUBLIC);
    town.say(&public, "garden", &text("hello")).unwrap();
    for guest in [&private, &public] {
        assert_eq!(refused(town.entries(guest, "lobby")), "no-such-room");
        for room in ["lobby", "pond"] {
            assert_eq!(refused(town.join(guest, room)), "not-a-member");
            assert_eq!(refused(town.say(guest, room, &text("hello"))), "not-a-member");
            assert_eq!(refused(reserve(&mut town, guest, room, 5)), "not-a-member");
        }
        assert_eq!(refused(town.create(guest, "shed", Access::Public)), "not-a-member");
        assert!(!town.sandbox.read(|state| is_lobby_member(&guest.public_key(), state)));
    }
    town.create(&member, "shed", Access::Public).unwrap();
}

// G21, G87
#[test]
fn a_guest_brings_nobody_into_a_public_room() {
    let mut town = town(NEWEST_RULES);
    let guest = arrive(&mut town, 10, "garden");
    let role =
        ChatOperation::SetRole { room: "garden".into(), person: guest.public_key(), role: Role::Owner };
    town.act(&person(1), &role).unwrap();
    town.create(&guest, "back", Access::InviteOnly).unwrap();
    let link = town.link(&guest, "back").unwrap();
    town.come_by(&link, &person(11), "friend").unwrap();
    assert_eq!(readable(&town, &person(11)), ["back"]);
    for room in ["garden", "lobby"] {
        assert_eq!(refused(town.link(&guest, room)), "not-a-member");
        assert_eq!(refused(town.invite(&guest, room, &person(11))), "not-a-member");
    }
}

// G20, G28, G87
#[test]
fn an_invitation_makes_a_member_who_may_leave_and_return_until_she_is_removed() {
    let mut town = town(NEWEST_RULES);
    let ada = person(1);
    let kim = arrive(&mut town, 10, "garden");
    let member = arrive(&mut town, 11, "lobby");
    assert_eq!(refused(town.invite(&member, "lobby", &kim)), "not-allowed");
    assert_eq!(refused(town.remove(&ada, "lobby", &kim)), "not-a-member");
    town.invite(&ada, "lobby", &kim).unwrap();
    town.leave(&kim, "lobby").unwrap();
    assert_eq!(readable(&town, &kim), PUBLIC);
    town.create(&kim, "shed", Access::Public).unwrap();
    let link = town.link(&kim, "shed").unwrap();

    town.remove(&ada, "lobby", &kim).unwrap();
    assert_eq!(readable(&town, &kim), ["garden"]);
    assert_eq!(refused(town.join(&kim, "lobby")), "not-a-member");
    assert_eq!(refused(town.come_by(&link, &person(12), "friend")), "revoked");
    town.leave(&kim, "garden").unwrap();
    town.join(&kim, "garden").unwrap();
    town.remove(&ada, "garden", &kim).unwrap();
    assert_eq!(readable(&town, &kim), NONE);
}

// G87
#[test]
fn a_guests_directory_has_only_the_members_of_her_rooms() {
    let mut town = town(NEWEST_RULES);
    let [guest, _, member] =
        [(10, "attic"), (11, "attic"), (12, "lobby")].map(|(number, room)| arrive(&mut town, number, room));
    let find = |who: &KeyPair, starts_with: &str, after: Option<&str>, limit| {
        let query =
            ChatQuestion::Directory { starts_with: starts_with.into(), after: after.map(Into::into), limit };
        let Ok(ChatAnswer::Directory { people, next }) = town.ask_as(who, &query) else { panic!() };
        (people.into_iter().map(|person| person.name).collect::<Vec<_>>(), next)
    };
    assert_eq!(find(&guest, "", None, 0).0, ["ada", "user10", "user11"]);
    assert_eq!(find(&guest, "u", None, 1), (vec!["user10".into()], Some("user10".into())));
    assert_eq!(find(&guest, "u", Some("user10"), 1), (vec!["user11".into()], None));
    assert_eq!(find(&member, "", None, 0).0.len(), 6);
}

// G29
#[test]
fn a_ban_from_a_public_room_ends_reading_it_until_the_ban_expires() {
    let mut town = town(NEWEST_RULES);
    let member = arrive(&mut town, 10, "lobby");
    let guest = arrive(&mut town, 11, "garden");
    for who in [&member, &guest] {
        town.ban(&person(1), "garden", who).unwrap();
        assert_eq!(refused(town.entries(who, "garden")), "banned");
    }
    assert_eq!(readable(&town, &member), ["lobby", "pond"]);
    assert_eq!(readable(&town, &guest), NONE);
    town.wait(DAY_US);
    town.join(&guest, "garden").unwrap();
    assert_eq!(readable(&town, &member), PUBLIC);
    assert_eq!(readable(&town, &guest), ["garden"]);
}

// G57, G63, G88
#[test]
fn a_ban_from_the_lobby_closes_all_public_rooms_with_their_files_and_notifications() {
    let mut town = town(NEWEST_RULES);
    let ada = person(1);
    let eve = arrive(&mut town, 10, "lobby");
    town.join(&eve, "garden").unwrap();
    town.invite(&ada, "attic", &eve).unwrap();
    town.act(&eve, &set_push(example())).unwrap();
    let blob = reserve(&mut town, &ada, "garden", 5).unwrap();
    post(&mut town, &ada, "garden", blob).unwrap();
    let gets = |town: &mut Town| {
        let posted = town.say(&ada, "garden", &text("news"));
        let shares_marks = town.sandbox.read(|state| shares_in(&eve.public_key(), "garden", state));
        let downloads = access(town, &eve, blob) == BlobAccess::Download;
        [!notified(town, "garden", posted).is_empty(), shares_marks, downloads]
    };
    assert_eq!(gets(&mut town), [true; 3]);

    town.ban(&ada, "lobby", &eve).unwrap();
    assert_eq!(gets(&mut town), [false; 3]);
    assert_eq!(readable(&town, &eve), ["attic"]);
    assert_eq!(refused(town.say(&eve, "garden", &text("still here"))), "banned");
    assert_eq!(refused(town.create(&eve, "shed", Access::Public)), "banned");
    let link = town.link(&ada, "pond").unwrap();
    assert_eq!(refused(town.come_by(&link, &eve, "")), "banned");
    assert_eq!(refused(town.invite(&ada, "pond", &eve)), "banned");

    town.wait(DAY_US);
    assert_eq!(gets(&mut town), [true; 3]);
    town.join(&eve, "lobby").unwrap();
}

// G23, G88
#[test]
fn a_ban_from_the_lobby_ends_a_users_links_for_good_also_if_it_is_older_than_these_rules() {
    for version in [10, NEWEST_RULES] {
        let mut town = town(version);
        let eve = arrive(&mut town, 10, "lobby");
        let rooms = [("back", Access::InviteOnly), ("shed", Access::Public)];
        let links = rooms.map(|(room, access)| {
            town.create(&eve, room, access).unwrap();
            town.link(&eve, room).unwrap()
        });
        town.ban(&person(1), "lobby", &eve).unwrap();
        town.upgrade_through(version + 1..=NEWEST_RULES);
        for (room, _) in rooms {
            assert_eq!(refused(town.link(&eve, room)), "banned");
        }
        town.wait(DAY_US);
        for link in &links {
            assert_eq!(refused(town.come_by(link, &person(11), "eva")), "revoked");
        }
        let later = town.link(&eve, "back").unwrap();
        town.come_by(&later, &person(11), "eva").unwrap();
    }
}

// G23
#[test]
fn a_ban_or_removal_from_the_lobby_ends_the_links_to_all_public_rooms_for_good() {
    type Exclusion = fn(&mut Town, &KeyPair, &str, &KeyPair) -> Result<ChatAnswer, String>;
    let exclusions: [Exclusion; 2] = [Town::ban, Town::remove];
    for exclude in exclusions {
        let mut town = town(NEWEST_RULES);
        let ada = person(1);
        let eve = arrive(&mut town, 10, "lobby");
        town.create(&eve, "shed", Access::Public).unwrap();
        let public = [town.link(&ada, "garden").unwrap(), town.link(&eve, "shed").unwrap()];
        let private = town.link(&ada, "attic").unwrap();
        exclude(&mut town, &ada, "lobby", &eve).unwrap();
        town.wait(DAY_US);
        town.invite(&ada, "lobby", &eve).unwrap();
        for link in &public {
            assert_eq!(refused(town.come_by(link, &person(11), "eva")), "revoked");
        }
        town.come_by(&private, &person(12), "kim").unwrap();
        arrive(&mut town, 13, "garden");
    }
}

// G23, G88
#[test]
fn a_user_who_is_banned_from_the_lobby_withdraws_no_link_to_her_public_room() {
    let mut town = town(NEWEST_RULES);
    let ada = person(1);
    let eve = arrive(&mut town, 10, "lobby");
    town.join(&eve, "garden").unwrap();
    let role =
        ChatOperation::SetRole { room: "garden".into(), person: eve.public_key(), role: Role::Moderator };
    town.act(&ada, &role).unwrap();
    town.ban(&ada, "lobby", &eve).unwrap();
    let link = town.link(&ada, "garden").unwrap();
    let revoke = ChatOperation::Revoke { key: link.public_key() };
    assert!(town.act(&eve, &revoke).is_err());
    town.come_by(&link, &person(11), "kim").unwrap();
    town.wait(DAY_US);
    town.act(&eve, &revoke).unwrap();
}

// G3, G87
#[test]
fn after_the_upgrade_guests_keep_exactly_the_rooms_that_they_were_in_or_wrote_in() {
    let mut town = town(10);
    let [reader, joined, wrote, wrote_in_lobby] = [10, 11, 12, 13].map(|who| arrive(&mut town, who, "attic"));
    town.join(&joined, "pond").unwrap();
    // These entries do not fit into the first page of the scan.
    (0..600).for_each(|_| drop(town.say(&person(1), "garden", &text("filler")).unwrap()));
    for (who, room) in [(&wrote, "garden"), (&wrote_in_lobby, "lobby")] {
        town.say(who, room, &text("hello")).unwrap();
        town.leave(who, room).unwrap();
    }
    let all = ["attic", "garden", "lobby", "pond"];
    assert_eq!(readable(&town, &reader), all);

    town.upgrade_through(11..=NEWEST_RULES);
    assert_eq!(readable(&town, &reader), ["attic"]);
    assert_eq!(readable(&town, &joined), ["attic", "pond"]);
    assert_eq!(readable(&town, &wrote), ["attic", "garden"]);
    assert_eq!(readable(&town, &wrote_in_lobby), all);
    town.say(&wrote, "garden", &text("again")).unwrap();
}

// G87
#[test]
fn users_from_before_invitations_keep_all_public_rooms() {
    let mut town = town(1);
    town.upgrade();
    assert_eq!(readable(&town, &person(3)), PUBLIC);
    town.remove(&person(1), "lobby", &person(3)).unwrap();
    assert_eq!(readable(&town, &person(3)), NONE);
}

// G87
#[test]
fn the_demos_public_rooms_are_open_to_the_guests_of_a_private_one() {
    let genesis_salt = salt_with_rules_version([7; 32], NEWEST_RULES);
    let mut town = Town::of(Committee { genesis_salt, demo: true, ..committee() });
    town.register(&person(1), "ada").unwrap();
    town.create(&person(1), "attic", Access::InviteOnly).unwrap();
    let guest = arrive(&mut town, 10, "attic");
    town.say(&guest, "lobby", &text("hello")).unwrap();
}
