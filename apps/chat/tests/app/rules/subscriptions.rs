//! Tests how push subscriptions are stored, and which devices a message notifies.

use super::town::{Town, person, refused, text};
use outvote_chat::subscriptions::{recipients, subscription};
use outvote_chat::{ChatAnswer, ChatOperation, Content, PushLevel, PushSubscription};
use outvote_sdk::{KeyPair, PublicKey};

pub(crate) const ENDPOINT: &str = "https://push.example.org/secret-path";

pub(crate) fn example() -> PushSubscription {
    PushSubscription::new(ENDPOINT.into(), [1; 32], [4; 65], vec![7; 20])
}

pub(crate) fn set_push(subscription: PushSubscription) -> ChatOperation {
    ChatOperation::SetPush { subscription: Some(subscription) }
}

pub(super) fn stored(town: &Town, device: &PublicKey) -> Option<PushSubscription> {
    town.sandbox.read(|state| subscription(device, state))
}

/// Returns the devices that a newly posted message notifies.
pub(super) fn notified(town: &Town, room: &str, posted: Result<ChatAnswer, String>) -> Vec<PublicKey> {
    let Ok(ChatAnswer::Posted { index, .. }) = posted else { panic!("expected a message, got {posted:?}") };
    town.sandbox
        .read(|state| recipients(room, index, state))
        .iter()
        .map(|recipient| recipient.device)
        .collect()
}

/// Ada posts in a room. Returns true if that notifies Ben, who must be the only recipient.
fn notifies_ben(town: &mut Town, room: &str, content: &Content, mentions_ben: bool) -> bool {
    let ben = [person(2).public_key()];
    let posted = town.say_to(&person(1), room, content, &ben[..usize::from(mentions_ben)]);
    let devices = notified(town, room, posted);
    assert!(devices.is_empty() || devices == ben);
    !devices.is_empty()
}

fn subscribe(town: &mut Town, who: &KeyPair, default_level: PushLevel, rooms: &[(&str, PushLevel)]) {
    let mut subscription = example();
    subscription.default_level = default_level;
    subscription.rooms = rooms.iter().map(|(room, level)| ((*room).into(), *level)).collect();
    assert_eq!(town.act(who, &set_push(subscription)), Ok(ChatAnswer::PushSet {}));
}

// G56
#[test]
fn a_subscription_is_bounded_replaced_and_removed() {
    let mut town = Town::new();
    let ada = person(1);
    assert_eq!(refused(town.act(&person(9), &set_push(example()))), "not-registered");
    let mut largest = PushSubscription::new("e".repeat(2048), [1; 32], [4; 65], vec![7; 1024]);
    largest.rooms = vec![("r".repeat(65), PushLevel::Never); 500];
    let excesses: [fn(&mut PushSubscription); 5] = [
        |subscription| subscription.endpoint.clear(),
        |subscription| subscription.endpoint.push('e'),
        |subscription| subscription.payload.push(7),
        |subscription| subscription.rooms[0].0.push('r'),
        |subscription| subscription.rooms.push((String::new(), PushLevel::Never)),
    ];
    for exceed in excesses {
        let mut subscription = largest.clone();
        exceed(&mut subscription);
        assert_eq!(refused(town.act(&ada, &set_push(subscription))), "bad-operation");
    }
    for subscription in [Some(largest), Some(example()), None] {
        town.act(&ada, &ChatOperation::SetPush { subscription: subscription.clone() }).unwrap();
        assert_eq!(stored(&town, &ada.public_key()), subscription);
    }
    assert!(!format!("{:?}", set_push(example())).contains(ENDPOINT));
}

// G57
#[test]
pub(super) fn only_unread_messages_of_other_members_notify() {
    let mut town = Town::new();
    let [ada, ben, eve] = [1, 2, 3].map(person);
    town.invite(&ada, "attic", &ben).unwrap();
    for user in [&ada, &ben, &eve] {
        subscribe(&mut town, user, PushLevel::Always, &[]);
    }
    assert!(notifies_ben(&mut town, "attic", &text("hello"), false));
    let edit = Content::Edit { index: 1, text: "hello, Ben".into() };
    assert!(!notifies_ben(&mut town, "attic", &edit, false));
    assert!(notifies_ben(&mut town, "attic", &edit, true));
    let reaction = Content::Reaction { index: 1, symbol: "!".into(), is_on: true };
    assert!(!notifies_ben(&mut town, "attic", &reaction, true));
    town.hide(&ada, "attic", 1).unwrap();
    // The invitation's notice, the deleted message, and an entry that does not exist.
    for index in [0, 1, 99] {
        assert_eq!(town.sandbox.read(|state| recipients("attic", index, state)), []);
    }
    town.remove(&ada, "attic", &ben).unwrap();
    assert!(!notifies_ben(&mut town, "attic", &text("Ben has left"), true));
}

// G57
#[test]
pub(super) fn a_room_level_overrides_the_default_level() {
    use PushLevel::{Always, Automatic, Mentions, Never};
    let mut town = Town::new();
    let ben = person(2);
    town.join(&ben, "lobby").unwrap();
    let outcomes =
        |town: &mut Town| [false, true].map(|mentions| notifies_ben(town, "lobby", &text("hi"), mentions));
    for (default_level, room_level, expected) in [
        (Always, Never, [false, false]),
        (Never, Mentions, [false, true]),
        (Never, Always, [true, true]),
        (Mentions, Automatic, [false, true]),
        (Automatic, Automatic, [true, true]),
    ] {
        subscribe(&mut town, &ben, default_level, &[("attic", Never), ("lobby", room_level)]);
        assert_eq!(outcomes(&mut town), expected, "{default_level:?}, {room_level:?}");
    }
    for members in 3..=21 {
        let user = person(members + 10);
        town.register(&user, &format!("user {members}")).unwrap();
        town.join(&user, "lobby").unwrap();
        if members % 2 == 0 {
            subscribe(&mut town, &user, Never, &[]);
        }
        assert_eq!(outcomes(&mut town), [members <= 20, true]);
    }
}
