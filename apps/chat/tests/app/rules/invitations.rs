//! Tests which users an invitation link admits.

use crate::rules::town::{DAY_US, Town, code, person, refused, text};
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, Content, InvitationState, InvitationStatus, InvitationView,
    MAX_GUESTS, MAX_INVITATIONS, MAX_LABEL_BYTES, Opens, Restriction, Role,
};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Digest, KeyPair};

/// The secret half of the link with this number.
fn link(number: u8) -> KeyPair {
    KeyPair::from_seed([100 + number; 32])
}

impl Town {
    fn create_link(&mut self, by: &KeyPair, number: u8, uses: u16) -> Result<ChatAnswer, String> {
        self.link_with(by, number, |opens, _, _| *opens = Opens::room("attic".into(), uses))
    }

    /// One for the attic, for three people and a day, unless something is changed.
    fn link_with(
        &mut self,
        by: &KeyPair,
        number: u8,
        change: impl FnOnce(&mut Opens, &mut WallTime, &mut String),
    ) -> Result<ChatAnswer, String> {
        let mut opens = Opens::room("attic".into(), 3);
        let mut until = WallTime(self.sandbox.context.time.0 + DAY_US);
        let mut label = "For the hut".to_string();
        change(&mut opens, &mut until, &mut label);
        let key = link(number).public_key();
        self.act(by, &ChatOperation::CreateTicket { key, opens, until, label })
    }

    /// A user redeems the link with this number, and registers this name.
    fn redeem(&mut self, who: &KeyPair, number: u8, name: &str) -> Result<ChatAnswer, String> {
        let operation = ChatOperation::RedeemTicket {
            name: name.into(),
            encryption_key: [0; 32],
            previous: Digest::ZERO,
        };
        let session = who.public_key();
        let author = link(number).public_key();
        code(&self.sandbox.apply_in(session, author, &operation.encode()))
    }

    fn revoke(&mut self, by: &KeyPair, number: u8) -> Result<ChatAnswer, String> {
        self.act(by, &ChatOperation::Revoke { key: link(number).public_key() })
    }

    fn state(&self, number: u8) -> InvitationState {
        self.status(None, number).state
    }

    fn status(&self, by: Option<&KeyPair>, number: u8) -> InvitationStatus {
        let query = ChatQuestion::Ticket { key: link(number).public_key() };
        match by.map_or_else(|| self.ask(&query), |by| self.ask_as(by, &query)) {
            Ok(ChatAnswer::Ticket { ticket }) => ticket,
            other => panic!("an invitation is expected, not {other:?}"),
        }
    }

    fn tickets(&self, who: &KeyPair) -> Result<Vec<InvitationView>, String> {
        match self.ask_as(who, &ChatQuestion::Tickets { room: "attic".into() })? {
            ChatAnswer::Tickets { tickets } => Ok(tickets),
            other => panic!("tickets are expected, not {other:?}"),
        }
    }

    fn promote(&mut self, whom: &KeyPair) {
        let room = "attic".into();
        let ada = person(1);
        let person = whom.public_key();
        self.act(&ada, &ChatOperation::SetRole { room, person, role: Role::Moderator }).unwrap();
    }
}

// G22
#[test]
fn new_and_existing_users_join_through_a_link_until_it_is_used_up() {
    come_in_until_used_up(Town::with_rules(4), |who, name| {
        Ok(ChatAnswer::TicketRedeemed { room: "attic".into(), person: who.public_key(), name: name.into() })
    });
    // G35
    come_in_until_used_up(Town::new(), |_, _| {
        Ok(ChatAnswer::TicketRedeemed {
            room: String::new(),
            person: outvote_sdk::PublicKey::default(),
            name: String::new(),
        })
    });
}

fn come_in_until_used_up(mut town: Town, came: fn(&KeyPair, &str) -> Result<ChatAnswer, String>) {
    let ada = person(1);
    let ben = person(2);
    let kim = person(4);
    let eve = person(3);
    town.create_link(&ada, 0, 2).unwrap();
    assert_eq!(town.redeem(&ben, 0, ""), came(&ben, "ben"));
    // The name is kept as all names are, and who has one keeps it.
    assert_eq!(refused(town.redeem(&kim, 0, "ada")), "name-taken");
    assert_eq!(refused(town.redeem(&kim, 0, "")), "bad-name");
    assert_eq!(town.redeem(&kim, 0, "Kime\u{301}"), came(&kim, "Kim\u{e9}"));
    town.say(&kim, "attic", &text("here I am")).unwrap();
    assert_eq!(refused(town.redeem(&eve, 0, "")), "revoked");
    assert_eq!(town.state(0), InvitationState::UsedUp);
    // Opened twice, it does nothing twice, also once it is over.
    assert_eq!(town.redeem(&kim, 0, "another"), came(&kim, "Kim\u{e9}"));
    let all = town.tickets(&ada).unwrap();
    assert_eq!(all[0].came.iter().map(|guest| guest.name.as_str()).collect::<Vec<_>>(), ["ben", "Kim\u{e9}"]);
    assert_eq!((all[0].label.as_str(), all[0].by.name.as_str()), ("For the hut", "ada"));
    let said: Vec<String> =
        town.entries(&ada, "attic").unwrap().iter().map(|entry| Content::as_text(&entry.content)).collect();
    assert_eq!(said, ["(ben joined)", "(Kim\u{e9} joined)", "here I am"]);
}

// G23
#[test]
fn a_link_expires_and_authorised_users_can_revoke_it() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    town.create_link(&ada, 0, 5).unwrap();
    town.wait(DAY_US);
    // The chat's time advances only with operations.
    town.say(&ada, "lobby", &text("good morning")).unwrap();
    assert_eq!(
        (refused(town.redeem(&ben, 0, "")), town.state(0)),
        ("revoked".into(), InvitationState::Expired)
    );
    town.create_link(&ada, 1, 5).unwrap();
    // Neither strangers nor members end it, and a stranger does not learn what it opens.
    assert_eq!(refused(town.revoke(&eve, 1)), "revoked");
    town.redeem(&ben, 1, "").unwrap();
    assert_eq!(refused(town.revoke(&ben, 1)), "not-allowed");
    town.promote(&ben);
    assert!(town.revoke(&ben, 1).is_ok() && town.revoke(&ben, 1).is_ok());
    assert_eq!(
        (refused(town.redeem(&eve, 1, "")), town.state(1)),
        ("revoked".into(), InvitationState::Withdrawn)
    );
    assert_eq!(
        (refused(town.redeem(&eve, 9, "")), town.state(9)),
        ("revoked".into(), InvitationState::Unknown)
    );
    assert_eq!(refused(town.revoke(&ada, 9)), "revoked");
}

// G24
#[test]
fn a_valid_link_reveals_its_creator_and_room_to_its_holder() {
    let mut town = Town::new();
    let ada = person(1);
    let eve = person(3);
    let another = link(1);
    let link = link(0);
    town.create_link(&ada, 0, 5).unwrap();
    let told = |town: &Town, by| {
        let status = town.status(by, 0);
        (status.room, status.by.map(|maker| (maker.key, maker.name)))
    };
    let all = (Some("attic".to_string()), Some((ada.public_key(), "ada".to_string())));
    assert_eq!(told(&town, Some(&link)), all);
    for other in [None, Some(&eve), Some(&another)] {
        assert_eq!(told(&town, other), (None, None));
    }
    town.revoke(&ada, 0).unwrap();
    assert_eq!(told(&town, Some(&link)), (None, None));
}

// G21, G24
#[test]
fn only_users_who_may_invite_can_create_and_list_links() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    assert_eq!(refused(town.create_link(&ben, 0, 1)), "not-allowed");
    assert_eq!(refused(town.create_link(&person(8), 0, 1)), "not-registered");
    town.create_link(&ada, 0, 5).unwrap();
    town.redeem(&ben, 0, "").unwrap();
    assert_eq!(refused(town.create_link(&ben, 1, 1)), "not-allowed");
    assert_eq!(town.tickets(&ben), Ok(Vec::new()));
    assert_eq!(refused(town.tickets(&eve)), "no-such-room");
    let unsigned = ChatQuestion::Tickets { room: "attic".into() };
    assert_eq!(refused(town.ask(&unsigned)), "no-such-room");
    town.promote(&ben);
    town.create_link(&ben, 1, 1).unwrap();
    assert_eq!(town.tickets(&ben).unwrap().len(), 2);
    // One who looks after the room no more still sees what they made, and it lets nobody in.
    let room = "attic".into();
    let person = ben.public_key();
    town.act(&ada, &ChatOperation::SetRole { room, person, role: Role::Member }).unwrap();
    assert_eq!(town.tickets(&ben).unwrap().len(), 1);
    assert_eq!((town.state(0), town.state(1)), (InvitationState::Open, InvitationState::Withdrawn));
    assert!(town.revoke(&ben, 1).is_ok());
}

#[test]
fn rejoining_does_not_consume_another_use_of_a_link() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    town.create_link(&ada, 0, 2).unwrap();
    for _ in 0..3 {
        town.redeem(&ben, 0, "").unwrap();
        town.act(&ben, &ChatOperation::Leave { room: "attic".into() }).unwrap();
    }
    assert_eq!(town.state(0), InvitationState::Open);
    town.redeem(&eve, 0, "").unwrap();
    assert_eq!(town.state(0), InvitationState::UsedUp);
}

#[test]
fn invalid_link_parameters_are_rejected() {
    let mut town = Town::new();
    let ada = person(1);
    let bad = |town: &mut Town, change: &dyn Fn(&mut Opens, &mut WallTime, &mut String)| {
        refused(town.link_with(&ada, 0, |opens, until, label| change(opens, until, label)))
    };
    let room = |room: &str, uses| Opens::room(room.into(), uses);
    for uses in [0, MAX_GUESTS + 1] {
        assert_eq!(bad(&mut town, &|opens, _, _| *opens = room("attic", uses)), "bad-operation");
    }
    let long = "a".repeat(MAX_LABEL_BYTES + 1);
    assert_eq!(bad(&mut town, &|_, _, label| label.clone_from(&long)), "bad-operation");
    // These are for encrypted rooms, which there are not yet.
    let sealed = |previous, first_key| Opens::Room { room: "attic".into(), previous, first_key, uses: 1 };
    for opened in [sealed(Digest([1; 32]), 0), sealed(Digest::ZERO, 1)] {
        assert_eq!(bad(&mut town, &|opens, _, _| opens.clone_from(&opened)), "bad-operation");
    }
    assert_eq!(bad(&mut town, &|_, until, _| *until = WallTime(1)), "revoked");
    assert_eq!(bad(&mut town, &|opens, _, _| *opens = room("nowhere", 1)), "no-such-room");
    assert_eq!(bad(&mut Town::with_rules(4), &|opens, _, _| *opens = room("lobby", 1)), "bad-operation");
    let direct = outvote_chat::direct_name(&ada.public_key(), &person(2).public_key());
    town.act(&ada, &ChatOperation::OpenDirect { person: person(2).public_key() }).unwrap();
    assert_eq!(bad(&mut town, &|opens, _, _| *opens = room(&direct, 1)), "room-is-sealed");
    town.create_link(&ada, 0, 1).unwrap();
    assert_eq!(refused(town.create_link(&ada, 0, 1)), "bad-operation", "a key is for one link");
    // Only the fifth rules take random bytes beside the name.
    let mut town = Town::with_rules(4);
    town.create_link(&ada, 0, 1).unwrap();
    let salted =
        ChatOperation::RedeemTicket { name: "x".into(), encryption_key: [1; 32], previous: Digest::ZERO };
    let answer = town.sandbox.apply_in(person(8).public_key(), link(0).public_key(), &salted.encode());
    assert_eq!(refused(code(&answer)), "bad-operation");
}

#[test]
fn a_room_has_a_link_limit_and_ended_links_free_their_slots() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    let most = u8::try_from(MAX_INVITATIONS).unwrap();
    for number in 0..most {
        town.create_link(&ada, number, 1).unwrap();
    }
    assert_eq!(refused(town.create_link(&ada, most, 1)), "too-many");
    town.redeem(&ben, 3, "").unwrap();
    town.revoke(&ada, 7).unwrap();
    town.create_link(&ada, most, 1).unwrap();
    assert_eq!((town.state(3), town.state(7)), (InvitationState::Unknown, InvitationState::Withdrawn));
    town.create_link(&ada, most + 1, 1).unwrap();
    assert_eq!(refused(town.create_link(&ada, most + 2, 1)), "too-many");
    assert_eq!(town.tickets(&ada).unwrap().len(), MAX_INVITATIONS);
}

// G23, G28, G29
#[test]
fn leaving_ends_a_users_links_and_a_removed_user_cannot_rejoin_through_a_link() {
    let ban = |person: &KeyPair, until| ChatOperation::Restrict {
        room: "attic".into(),
        person: person.public_key(),
        what: Restriction::Ban,
        until,
    };
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    let gathered = || {
        let mut town = Town::new();
        town.invite(&ada, "attic", &ben).unwrap();
        town.promote(&ben);
        town.create_link(&ada, 0, 5).unwrap();
        town.create_link(&ben, 1, 5).unwrap();
        town
    };
    let mut town = gathered();
    town.act(&ben, &ChatOperation::Leave { room: "attic".into() }).unwrap();
    assert_eq!((town.state(0), town.state(1)), (InvitationState::Open, InvitationState::Withdrawn));

    let mut town = gathered();
    town.remove(&ada, "attic", &ben).unwrap();
    assert_eq!((town.state(0), town.state(1)), (InvitationState::Withdrawn, InvitationState::Withdrawn));
    assert_eq!(refused(town.redeem(&ben, 0, "")), "revoked");

    let mut town = gathered();
    let until = WallTime(town.sandbox.context.time.0 + DAY_US);
    town.act(&ada, &ban(&eve, until)).unwrap();
    assert_eq!(town.state(0), InvitationState::Withdrawn);
    town.create_link(&ada, 2, 5).unwrap();
    assert_eq!(refused(town.redeem(&eve, 2, "")), "banned");
    // That somebody may come back ends no link.
    town.act(&ada, &ban(&eve, WallTime(0))).unwrap();
    assert!(town.redeem(&eve, 2, "").is_ok());
    assert_eq!(town.state(2), InvitationState::Open);

    // The room passes to Ben a week after he asked for it: until then it is Ada's, and so are hers.
    let mut town = gathered();
    for (days, of_ada) in [(32, InvitationState::Expired), (8, InvitationState::Withdrawn)] {
        town.wait(days * DAY_US);
        town.act(&ben, &ChatOperation::ClaimRoom { room: "attic".into() }).unwrap();
        assert_eq!((town.state(0), town.state(1)), (of_ada, InvitationState::Expired));
    }
}
