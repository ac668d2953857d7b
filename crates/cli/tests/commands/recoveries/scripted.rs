//! The recoveries that must not depend on the choice of seeds.

use super::machines::{Damage, World};
use super::model::Kind::{CreatePrivate, Direct, Invite, JoinByLink, NewCode, Remove, Rename, Send};
use super::model::{ADA, BEN, EVE};
use outvote::Digest;
use outvote::client::Outbox;
use outvote::unstable::directory::Identity;
use outvote_chat::{ChatOperation, Content};
use outvote_chat_client::internal::UNSENT;
use outvote_chat_client::{ChatClient, Event, Notice};
use outvote_operator::common::home_dir::HomeDir;
use outvote_session::handovers_in;
use outvote_testkit::{KillOnDrop, PATIENCE, until};
use outvote_types::{Blob, BoundedVec, MigrationCertificate, Signature, encode};
use serde_json::Value;
use std::fs;
use std::sync::mpsc;
use tokio::runtime::Runtime;

/// The bot accepts the successor, and replies to the lobby's latest message.
fn the_bot_replies(world: &mut World) {
    world.step(Send, ADA, ADA, "lobby");
    let dir = world.stage.path("bot");
    let last = world.model.rooms["lobby"].messages.last().unwrap();
    let work = async {
        ChatClient::accept_successor(&dir, &world.link).await.unwrap();
        let bot = ChatClient::open(&dir, "bot").await.unwrap();
        let mut events = bot.events();
        while let Event::Message(message) = events.next().await.unwrap().unwrap() {
            if message.text() == last.text {
                message.reply("noted").await.unwrap();
                break;
            }
        }
        assert_eq!(bot.history("lobby", 1).await.unwrap()[0].text(), "noted");
    };
    Runtime::new().unwrap().block_on(async { tokio::time::timeout(PATIENCE, work).await }).unwrap();
}

/// Starts Eve's `chat tail`, and waits until it follows the lobby.
fn start_tail(world: &World) -> KillOnDrop {
    let out = world.stage.path("tail.txt");
    let mut command = world.stage.command(&["chat", "tail", "lobby", "--home", world.home(EVE)]);
    let tail = KillOnDrop(command.stdout(fs::File::create(&out).unwrap()).spawn().unwrap());
    world.chat(EVE, "send lobby followed");
    until("the tail prints", PATIENCE, || {
        fs::read_to_string(&out).unwrap().contains("followed").then_some(())
    });
    tail
}

/// Replaces the signature on the successor's claim.
fn present_signature(world: &mut World, signature: Option<Signature>) {
    let hex = |one: &MigrationCertificate| hex::encode(encode(one));
    world.restart_with(|text| {
        let claim = &handovers_in(&text)[0];
        text.replace(&hex(claim), &hex(&MigrationCertificate { signature, ..claim.clone() }))
    });
}

// H39, H40
#[test]
#[ignore = "slow"]
fn users_a_bot_and_a_former_operator_follow_two_successors_of_one_backup() {
    let mut world = World::start(3);
    world.json("bot", &format!("join {} --as bot", world.link));
    world.back_up(Damage::None);
    for (kind, other, room) in [
        (Direct, ADA, ""),
        (NewCode, EVE, ""),
        (CreatePrivate, EVE, "den"),
        (Invite, BEN, "den"),
        (Invite, ADA, "hut"),
        (Remove, ADA, "hut"),
    ] {
        world.step(kind, EVE, other, room);
    }
    world.step(Send, BEN, BEN, "hut");
    let runtime = Runtime::new().unwrap();
    let (sender, notices) = mpsc::channel();
    let bot = runtime.block_on(ChatClient::open(world.stage.path("bot"), "bot")).unwrap();
    bot.on_notice(move |notice| drop(sender.send(notice.clone())));
    let lost = world.continue_from_backup();

    let failed = world.run(EVE, "chat history lobby");
    assert!(failed.code != 0 && failed.err.contains("accept the successor"), "{failed:?}");
    while !matches!(notices.recv_timeout(PATIENCE).unwrap(), Notice::NoQuorum { .. }) {}
    drop((bot, runtime));
    let refused = world.run(BEN, &format!("join {}", world.link));
    assert!(
        refused.code == 2 && refused.err.contains("signed with the key of the old machine"),
        "{refused:?}"
    );
    world.follow_all();
    world.repeat(&lost);
    the_bot_replies(&mut world);
    the_bot_replies(&mut world);
    world.step(Rename, EVE, EVE, "hut");
    let files = crate::backups::files_in(&world.stage.path(EVE));
    let keyring = files.iter().find(|path| path.extension().is_some_and(|end| end == "keyring")).unwrap();
    fs::write(keyring.with_extension("read"), r#"{"lobby": 50}"#).unwrap();

    world.continue_from_backup();
    present_signature(&mut world, Some(Signature([7; 64])));
    assert!(world.follow(BEN).contains("anybody could have made it"));
    // Earlier releases did not sign their claims.
    present_signature(&mut world, None);
    let told = world.follow(EVE);
    assert!(
        told.contains("anybody could have made it") && told.contains("It replaces the successor"),
        "{told}"
    );
    the_bot_replies(&mut world);
    let rooms = world.run(EVE, "chat rooms").out;
    assert!(rooms.contains("lobby  (2 new"), "{rooms}");
    // This successor too has the recovery code that Eve has replaced.
    world.repeat(&[]);
    // Only Eve's own room may take the name of the one that she has lost.
    world.chat(ADA, "create den");
    world.chat(ADA, "invite den ben");
    assert_eq!(world.run(BEN, "chat send den secret").code, 3);
    world.check_everybody();

    // Ben's replica stayed behind, so he can still start a successor from its data.
    world.continue_from_survivor(BEN);
    world.chat(BEN, "send lobby back");
    let files = crate::backups::files_in(&world.stage.path(world.home(BEN)));
    assert_eq!(files.iter().filter(|path| path.extension().is_some_and(|end| end == "keyring")).count(), 1);
}

// H40
#[test]
#[ignore = "slow"]
fn a_guest_who_came_and_went_after_the_backup_cannot_use_an_old_key_or_link() {
    let mut world = World::start(1);
    world.chat(EVE, "create den");
    let join = format!("join {}", world.chat(EVE, "invite den --people 2")["link"].as_str().unwrap());
    world.chat(EVE, "send den early");
    let safety_number = |world: &World| world.run(EVE, "chat safety-number den").out;
    let of_old_key = safety_number(&world);
    world.back_up(Damage::None);
    world.json(BEN, &join);
    for line in ["send den hello", "remove den ben", "send den alone"] {
        world.chat(EVE, line);
    }
    world.continue_from_backup();
    world.follow_all();

    assert_eq!(safety_number(&world), of_old_key);
    world.chat(EVE, "send den secret");
    assert_ne!(safety_number(&world), of_old_key, "the key that Ben may know is still in use");

    world.json(BEN, &join);
    let refused = world.run(EVE, "chat send den another");
    assert!(refused.code != 0 && refused.err.contains("ben is back in this room"), "{refused:?}");
    world.chat(EVE, "remove den ben");
    world.chat(EVE, "send den safe");
}

// H39
#[test]
#[ignore = "slow"]
fn accepting_a_successor_with_a_link_from_before_it_fails_and_asks_for_a_new_link() {
    let mut world = World::start(1);
    world.back_up(Damage::None);
    let mut old_links = Vec::new();
    for _ in 0..2 {
        old_links.push(world.link.clone());
        let mut tail = start_tail(&world);
        world.continue_from_backup();
        for link in &old_links {
            let failed = world.run(EVE, &format!("join {link} --setup-only --accept-successor"));
            assert!(failed.code != 0 && failed.err.contains("a link that was made there"), "{failed:?}");
        }
        world.follow(EVE);
        let ended = until("the tail of the old cluster ends", PATIENCE, || tail.0.try_wait().unwrap());
        assert_eq!(ended.code(), Some(1));
        // A script may repeat the command.
        world.follow(EVE);
        world.chat(EVE, "send lobby back");
    }
}

// H40
#[test]
#[ignore = "slow"]
fn a_renaming_survives_although_a_returning_member_has_repeated_the_old_title() {
    let mut world = World::start(1);
    for kind in [Remove, Rename, JoinByLink] {
        world.step(kind, EVE, BEN, "hut");
    }
    world.back_up(Damage::None);
    world.continue_from_backup();
    world.follow(EVE);
    let listed = world.chat(EVE, "rooms");
    let hut = listed["rooms"].as_array().unwrap().iter().find(|room| room["room"] == "hut").unwrap();
    assert_eq!(hut["shown"]["sign"], world.model.rooms["hut"].sign.unwrap().to_string());
}

/// Leaves Eve's files as a command does that gives up on the operation. A `queued` one has passed
/// through the send queue, long after the backup.
fn leave_pending(world: &World, operation: &ChatOperation, queued: bool) {
    let dir = HomeDir::new(world.stage.path(EVE)).dir();
    let eve = dir.identities().load(None).unwrap();
    let cluster = dir.cluster_ids().unwrap()[0];
    Outbox::new(eve.data_file(&cluster, Identity::OUTBOX), eve.signer()).store(operation.encode()).unwrap();
    if queued && let ChatOperation::PostContent { content, .. } = operation {
        let text = format!("{}\n1000 {}", hex::encode(operation.encode()), Digest::of(content).to_hex());
        fs::write(eve.data_file(&cluster, UNSENT).join(world.new_id().to_string()), text).unwrap();
    }
}

// H40
#[test]
#[ignore = "slow"]
fn pending_requests_are_posted_once_and_never_apply_to_the_message_that_took_an_index() {
    let mut world = World::start(1);
    world.chat(ADA, "role lobby eve moderator");
    world.back_up(Damage::None);
    let index = world.chat(BEN, "send lobby lost")["index"].as_u64().unwrap();
    let post = |content: Content| {
        let content = Blob::new(content.encode()).unwrap();
        ChatOperation::PostContent { room: "lobby".into(), notify: BoundedVec::default(), content }
    };
    let reply =
        |text: &str| post(Content::Text { text: text.into(), reply: Some(index), original_time: None });
    for (operation, queued) in [
        (post(Content::Reaction { index, symbol: "+1".into(), is_on: true }), true),
        (ChatOperation::HideMessage { room: "lobby".into(), index }, false),
        (post(Content::text("plain")), true),
        (reply("queued"), true),
        (reply("unqueued"), false),
    ] {
        leave_pending(&world, &operation, queued);
    }
    world.continue_from_backup();
    assert_eq!(world.chat(ADA, "send lobby innocent")["index"], index);
    world.follow(EVE);

    let sent = world.run(EVE, "chat send lobby last");
    assert!(sent.code == 0 && sent.err.matches("may have been lost").count() == 2, "{sent:?}");
    let history = world.chat(ADA, "history lobby --limit 5");
    let messages = history["messages"].as_array().unwrap();
    let texts: Vec<_> = messages.iter().map(|one| one["text"].as_str().unwrap()).collect();
    assert_eq!(texts, ["innocent", "plain", "queued", "unqueued", "last"]);
    let is_unrelated = |one: &Value| one["reply"].is_null() && one["reactions"][0].is_null();
    assert!(messages.iter().all(is_unrelated), "{history}");
}
