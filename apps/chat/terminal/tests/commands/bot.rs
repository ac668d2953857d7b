//! The chat client library and its example bot, against real replicas.

#[path = "../../../client/examples/bot.rs"]
mod example;

use crate::PROGRAM;
use outvote_chat_client::{ChatClient, ErrorKind, Event, Events, Message};
use outvote_testkit::{KillOnDrop, PATIENCE, Running, Stage, all_reach_each_other, free_ports, until};
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The test that runs the example instead when it is started with an invitation.
const TEST: &str = "chat::bot::the_bot_answers_each_message_once_across_crashes_rotations_and_a_new_replica";
const NEW_REPLICA: &str = "net/replica-4";

/// An encrypted room in which Ada asks the bot for rolls.
struct Game {
    stage: Stage,
    link: String,
    /// The indices of the messages that the bot has to answer.
    rolls: Vec<u64>,
}

fn chat(stage: &Stage, name: &str, arguments: &[&str]) -> Value {
    stage.json(&[&["chat"], arguments, &["--as", name, "--home", "net"]].concat())
}

fn files_in(directory: &Path) -> Vec<PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|file| file.path()).collect()
}

impl Game {
    fn start_bot(&self) -> KillOnDrop {
        let log = File::options().create(true).append(true).open(self.stage.path("bot.log")).unwrap();
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--include-ignored", "--exact", TEST, "--nocapture"]).env("INVITATION", &self.link);
        KillOnDrop(
            command.current_dir(self.stage.path("")).stdout(Stdio::null()).stderr(log).spawn().unwrap(),
        )
    }

    fn assert_running(&self, bot: &mut KillOnDrop) {
        let log = || fs::read_to_string(self.stage.path("bot.log")).unwrap();
        assert!(bot.0.try_wait().unwrap().is_none(), "the bot has exited: {}", log());
    }

    /// Waits for a state that lasts only milliseconds, and kills the bot in it.
    fn kill_when(&self, mut bot: KillOnDrop, condition: impl Fn() -> bool) {
        let end = Instant::now() + PATIENCE;
        while !condition() {
            self.assert_running(&mut bot);
            assert!(Instant::now() < end, "the bot made no progress");
            std::thread::sleep(Duration::from_micros(200));
        }
    }

    fn bot_file(&self, extension: &str) -> Option<PathBuf> {
        let files = files_in(&self.stage.path("bot-data/client/identities"));
        files.into_iter().find(|path| path.extension().is_some_and(|own| own == extension))
    }

    fn bot_json(&self, extension: &str) -> Value {
        let text = self.bot_file(extension).and_then(|path| fs::read(path).ok());
        serde_json::from_slice(&text.unwrap_or_default()).unwrap_or_default()
    }

    fn queue_has(&self, extension: Option<&str>) -> bool {
        let files = self.bot_file("unsent").map(|queue| files_in(&queue)).unwrap_or_default();
        files.iter().any(|path| path.extension().and_then(|own| own.to_str()) == extension)
    }

    fn has_handled(&self, index: u64) -> bool {
        let cursor = self.bot_json("events");
        cursor.as_object().into_iter().flatten().any(|(_, room)| room["next"].as_u64() > Some(index))
    }

    fn roll(&mut self) -> u64 {
        let index = chat(&self.stage, "ada", &["send", "game", "!roll"])["index"].as_u64().unwrap();
        self.rolls.push(index);
        index
    }

    /// Asks for one more roll, and checks that the bot has then answered each exactly once.
    fn assert_each_roll_is_answered_once(&mut self, bot: &mut KillOnDrop) {
        let last = self.roll();
        let mut answered = until("the bot answers", PATIENCE, || {
            self.assert_running(bot);
            let history = chat(&self.stage, "ada", &["history", "game"]);
            let replies =
                history["messages"].as_array().unwrap().iter().filter(|one| one["author"] == "dice");
            let answered = replies.map(|reply| {
                assert!((1..=6).contains(&reply["text"].as_str().unwrap().parse::<u8>().unwrap()), "{reply}");
                reply["reply"].as_u64().unwrap()
            });
            Some(answered.collect::<Vec<_>>())
                .filter(|all| all.contains(&last) && all.len() >= self.rolls.len())
        });
        answered.sort_unstable();
        assert_eq!(answered, self.rolls);
    }

    fn key_number(&self) -> u64 {
        chat(&self.stage, "ada", &["safety-number", "game"])["key"].as_u64().unwrap()
    }
}

#[test]
#[ignore = "slow"]
fn the_bot_answers_each_message_once_across_crashes_rotations_and_a_new_replica() {
    if std::env::var_os("INVITATION").is_some() {
        return example::main().unwrap();
    }
    let stage = Stage::with_testnet(PROGRAM, "net");
    let mut replicas: Vec<_> =
        (0..4).map(|id| Running::start(&stage, &format!("net/replica-{id}"))).collect();
    all_reach_each_other(&stage, "net");
    for name in ["ada", "ben"] {
        stage.done(&["chat", "register", name, "--home", "net"]);
    }
    chat(&stage, "ada", &["create", "game"]);
    // The bot may read this roll, but must not answer it, because it is from before it joined.
    chat(&stage, "ada", &["send", "game", "!roll"]);
    let link = chat(&stage, "ada", &["invite", "game", "--history"])["link"].as_str().unwrap().to_owned();
    let mut game = Game { stage, link, rolls: Vec::new() };

    crash_while_joining(&game);
    crash_while_replying(&mut game);
    continue_after_a_rejected_reply(&mut game);

    // The key changes twice while the bot is not running.
    let key = game.key_number();
    for change in ["invite", "remove"] {
        game.roll();
        chat(&game.stage, "ada", &[change, "game", "ben"]);
    }
    game.roll();
    assert!(game.key_number() >= key + 2);
    let mut bot = game.start_bot();
    game.assert_each_roll_is_answered_once(&mut bot);

    drop(replicas.remove(2));
    game.roll();
    replicas.push(replace_replica_2(&game.stage));
    game.roll();
    // From now on, no quorum exists without the new replica.
    drop(replicas.remove(0));
    game.assert_each_roll_is_answered_once(&mut bot);
    drop(bot);
    let mut bot = game.start_bot();
    game.assert_each_roll_is_answered_once(&mut bot);
    drop(bot);

    let index = chat(&game.stage, "ada", &["send", "game", "are you there?"])["index"].as_u64().unwrap();
    run(use_the_library(game.stage.path("bot-data"), index));

    game.stage.done(&["chat", "register", "eve", "--home", "net"]);
    chat(&game.stage, "eve", &["create", "game", "--public"]);
    let link = chat(&game.stage, "eve", &["invite", "game"])["link"].as_str().unwrap().to_owned();
    run(use_a_public_room_with_the_same_name(game.stage.path("bot-data"), link));
}

fn run(calls: impl Future<Output = ()> + Send + 'static) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    // Spawning also checks that the library's futures are `Send`.
    runtime.block_on(async { tokio::time::timeout(PATIENCE, tokio::spawn(calls)).await }).unwrap().unwrap();
}

/// Kills the bot after it has created its key, and again after it has entered the room but possibly
/// before it has published its encryption key.
fn crash_while_joining(game: &Game) {
    game.kill_when(game.start_bot(), || game.bot_file("key").is_some());
    game.kill_when(game.start_bot(), || game.bot_json("outbox")["next"].as_u64() > Some(1));
    until("the bot is a member", PATIENCE, || {
        let members = chat(&game.stage, "ada", &["members", "game"]);
        members["members"].as_array().unwrap().iter().any(|one| one["name"] == "dice").then_some(())
    });
}

/// Kills the bot at each step of a reply. If a step is missed, the bot dies just after the reply.
fn crash_while_replying(game: &mut Game) {
    let is_in_outbox = |game: &Game| game.bot_json("outbox")["waiting"][0].is_object();
    let steps: [&dyn Fn(&Game) -> bool; 4] = [
        &|game| game.queue_has(None),
        &|game| game.queue_has(None) && is_in_outbox(game),
        &|game| game.queue_has(Some("sent")),
        &|_| false,
    ];
    for is_at_step in steps {
        let index = game.roll();
        game.kill_when(game.start_bot(), || is_at_step(game) || game.has_handled(index));
        game.assert_each_roll_is_answered_once(&mut game.start_bot());
    }
}

/// The muted bot skips a roll, instead of exiting and receiving it again after every restart.
fn continue_after_a_rejected_reply(game: &mut Game) {
    chat(&game.stage, "ada", &["mute", "game", "dice"]);
    let index = game.roll();
    game.rolls.pop();
    let mut bot = game.start_bot();
    until("the bot has skipped the roll", PATIENCE, || {
        game.assert_running(&mut bot);
        game.has_handled(index).then_some(())
    });
    chat(&game.stage, "ada", &["mute", "game", "dice", "--off"]);
    game.assert_each_roll_is_answered_once(&mut bot);
}

fn replace_replica_2(stage: &Stage) -> Running {
    let run = |line: String| {
        let done = stage.run(&line.split(' ').collect::<Vec<_>>());
        assert_eq!(done.code, 0, "{line}: {done:?}");
        done.out
    };
    let port = free_ports();
    let addresses = format!("--address 127.0.0.1:{} --http 127.0.0.1:{port}", port + 100);
    fs::write(stage.path("new.json"), run(format!("init --home {NEW_REPLICA} {addresses} --output json")))
        .unwrap();
    fs::copy(stage.path("net/committee.toml"), stage.path(NEW_REPLICA).join("config/committee.toml"))
        .unwrap();
    let new = Running::start(stage, NEW_REPLICA);
    let proposal = stage.json(&["committee", "replace", "2", "new.json", "--yes", "--home", "net/replica-0"]);
    for member in ["net/replica-1", "net/replica-3"] {
        stage.done(&["committee", "approve", proposal["id"].as_str().unwrap(), "--yes", "--home", member]);
    }
    until("all replicas have entered the next epoch", PATIENCE, || {
        let status = stage.json(&["status", "--home", "net"]);
        (status["epoch"] == 1 && status["entered"].as_array().is_some_and(|all| all.len() == 4)).then_some(())
    });
    new
}

/// Returns the event for the message at `index`, skipping the one that the bot was killed in.
async fn event_at(events: &mut Events, index: u64) -> Message {
    loop {
        match events.next().await.unwrap().unwrap() {
            Event::Message(message) if message.index() == index => return message,
            _ => {}
        }
    }
}

/// Uses the bot's directory through the library. Ada's latest message is at `index`.
async fn use_the_library(directory: PathBuf, index: u64) {
    let unknown = ChatClient::open(&directory, "nobody").await.unwrap_err();
    assert!(unknown.kind() == ErrorKind::Directory && !unknown.is_retryable(), "{unknown}");
    let chat = ChatClient::open(&directory, "dice").await.unwrap();

    // An event that was not followed by a call of `next` comes again, and its replies are not
    // repeated.
    let mut replies = Vec::new();
    for text in ["yes", "this is never posted"] {
        let mut events = chat.events();
        let message = event_at(&mut events, index).await;
        assert_eq!((message.author(), message.text()), ("ada", "are you there?"));
        replies.push([message.reply(text).await.unwrap(), message.reply(text).await.unwrap()]);
        assert_eq!(chat.events().next().await.unwrap().unwrap_err().kind(), ErrorKind::Directory);
    }
    assert_eq!(replies[0], replies[1]);

    let rooms = chat.rooms().await.unwrap();
    assert!(matches!(&rooms[..], [room] if room.name == "game" && room.is_encrypted), "{rooms:?}");
    let last = chat.send("game", "bye").await.unwrap();
    let history = chat.history(&rooms[0].id, 4).await.unwrap();
    assert_eq!(
        history.iter().map(Message::text).collect::<Vec<_>>(),
        ["are you there?", "yes", "yes", "bye"]
    );
    assert_eq!((history[1].in_reply_to(), history[3].index()), (Some(index), last));
    assert_eq!(chat.send("game", "").await.unwrap_err().kind(), ErrorKind::InvalidInput);
    assert_eq!(chat.send("nowhere", "hello").await.unwrap_err().rejection_code(), Some("no-such-room"));
    assert!(matches!(&chat.devices().await.unwrap()[..], [device] if device.is_this_device));
}

/// The ID of Eve's public room `game` must not select the encrypted room with that title.
async fn use_a_public_room_with_the_same_name(directory: PathBuf, link: String) {
    let chat = ChatClient::open_or_join(&directory, &link, "dice").await.unwrap();
    let public = chat.rooms().await.unwrap().into_iter().find(|room| !room.is_encrypted).unwrap();
    chat.send(&public.id, "hello").await.unwrap();
    let history = chat.history(&public.id, 10).await.unwrap();
    let messages: Vec<_> = history.iter().map(|message| (message.room_id(), message.text())).collect();
    assert_eq!(messages, [("game~open", "hello")]);
}
