//! Polls, profiles and read marks through the bots' API, in an encrypted room.

use super::profiles::{PHOTO, has_place};
use super::read_marks::readers;
use super::{ADA, BEN, Group};
use outvote_chat_client::{ChatClient, ErrorKind, Event, Events, NewPoll, ProfileChange};
use outvote_testkit::{PATIENCE, until_is};
use tokio::time::timeout;

async fn next(events: &mut Events) -> Event {
    timeout(PATIENCE, events.next()).await.unwrap().unwrap().unwrap()
}

// G81, G85, G86, U35
pub(super) fn a_bot_uses_all_three_features(group: &Group) {
    let link = group.json(ADA, &["invite", "plans"])["link"].as_str().unwrap().to_owned();
    group.settled_block();
    let bot =
        group.runtime.block_on(ChatClient::open_or_join(group.stage.path("bot"), &link, "clerk")).unwrap();
    group.settled_block();
    let ben = group.client(BEN);
    let index = group.runtime.block_on(async {
        let mut events = bot.events();
        let index = ben.open_poll("plans", &NewPoll::new("Tea?").choice("Yes").choice("No")).await.unwrap();
        ben.vote("plans", index, 1).await.unwrap();
        let Event::Message(poll) = next(&mut events).await else { panic!("the poll is not the first event") };
        assert!(
            poll.is_poll() && poll.index() == index && poll.text() == "📊 Tea?\n1. Yes\n2. No",
            "{poll:?}"
        );
        let Event::Vote(vote) = next(&mut events).await else { panic!("the vote is not the second event") };
        assert_eq!((&*vote.room_id, vote.poll, &*vote.voter), (poll.room_id(), index, "ben"));
        assert_eq!(bot.vote("plans", index, 2).await.unwrap_err().kind(), ErrorKind::InvalidInput);
        bot.vote("plans", index, 1).await.unwrap();
        let voters = async || bot.poll("plans", index).await.unwrap().choices.remove(1).voters;
        assert_eq!(voters().await.iter().map(|voter| &voter.name).collect::<Vec<_>>(), ["ben", "clerk"]);
        bot.retract_vote("plans", index).await.unwrap();
        assert_eq!(voters().await.len(), 1);
        assert!(bot.history("plans", 1).await.unwrap()[0].is_poll());

        let refused = bot.set_profile(&ProfileChange::default().display_name("BEN")).await.unwrap_err();
        assert_eq!(refused.rejection_code(), Some("name-too-similar"));
        bot.set_profile(&ProfileChange::default().display_name("The Clerk").picture(PHOTO)).await.unwrap();
        assert_eq!(bot.profile("clerk").await.unwrap().display_name.as_deref(), Some("The Clerk"));
        assert!(!has_place(&bot.profile_picture("clerk").await.unwrap().unwrap()));
        index
    });

    // The bot has handled the poll, but shares no mark until it asks to.
    assert!(readers(group, BEN, "plans", &index.to_string()).is_empty());
    group.runtime.block_on(bot.set_typing("plans", true)).unwrap();
    until_is(&["clerk"], || group.runtime.block_on(ben.typists("plans")).unwrap());
    group.runtime.block_on(bot.mark_read("plans", index)).unwrap();
    until_is(&["clerk"], || group.runtime.block_on(ben.readers("plans", index)).unwrap());
    assert!(group.runtime.block_on(ben.typists("plans")).unwrap().is_empty());
}
