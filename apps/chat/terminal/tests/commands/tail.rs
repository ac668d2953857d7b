//! Tests that `outvote chat tail` prints every message once and in order, even while replicas fail.

use crate::PROGRAM;
use outvote_testkit::{
    Demo, KillOnDrop, PATIENCE, all_reach_each_other, history, is_last, kill, signal, until, until_is,
};
use serde_json::Value;
use std::fs::{self, File};
use std::io::Read as _;
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

/// How long an import may take on a busy machine.
const IMPORT_PATIENCE: Duration = Duration::from_secs(600);

/// A `tail` that writes to a file.
struct Tail {
    child: KillOnDrop,
    out: PathBuf,
}

impl Tail {
    fn start(demo: &Demo, name: &str, arguments: &[&str]) -> Self {
        let out = demo.stage.path(name);
        let child = demo
            .command(&[&["chat", "tail"], arguments].concat())
            .stdout(File::create(&out).unwrap())
            .stderr(File::create(demo.stage.path(&format!("{name}.err"))).unwrap())
            .spawn()
            .unwrap();
        Self { child: KillOnDrop(child), out }
    }

    /// Returns the complete lines so far.
    fn lines(&self) -> Vec<String> {
        let text = fs::read_to_string(&self.out).unwrap();
        let whole = text.rfind('\n').map_or("", |end| &text[..end]);
        whole.lines().map(String::from).collect()
    }

    fn until_lines(&self, count: usize) -> Vec<String> {
        until(&format!("{count} lines of {}", self.out.display()), PATIENCE, || {
            Some(self.lines()).filter(|lines| lines.len() >= count)
        })
    }

    fn ended(&mut self) -> Option<i32> {
        until("the tail ends", PATIENCE, || self.child.0.try_wait().unwrap()).code()
    }
}

fn demo_with_a_lobby() -> Demo {
    let demo = Demo::start(PROGRAM, &[]);
    demo.register(&["ben", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    demo
}

/// Waits until a client tries to connect to the address of a stopped replica.
fn dials(address: &str) {
    let listener = TcpListener::bind(address).unwrap();
    listener.set_nonblocking(true).unwrap();
    until("the client tries to reconnect", PATIENCE, || listener.accept().ok());
}

fn send(demo: &Demo, text: &str) {
    demo.done(&["chat", "send", "lobby", text]);
}

// Faults: F-P01, F-P02
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn tail_shows_each_message_once_and_in_order_across_a_leader_crash_and_a_full_restart() {
    let mut demo = demo_with_a_lobby();
    send(&demo, "before the first");
    send(&demo, "first");
    is_last(&demo, "first");
    let mut tail = Tail::start(&demo, "tail.json", &["lobby", "--limit", "1", "--output", "json"]);
    tail.until_lines(1);
    send(&demo, "second");
    tail.until_lines(2);

    kill(&demo.some_leader());
    send(&demo, "third");
    send(&demo, "fourth");
    tail.until_lines(4);

    let address = demo.some_leader()["address"].as_str().unwrap().to_owned();
    let stderr_path = demo.stage.path("tail.json.err");
    let complaints = || fs::read_to_string(&stderr_path).unwrap().matches("trying again").count();
    let before = complaints();
    assert_eq!(demo.stop(), Some(0));
    dials(&address);
    assert_eq!(tail.child.0.try_wait().unwrap(), None, "it waits for the cluster to come back");
    demo.start_again();
    send(&demo, "fifth");
    send(&demo, "sixth");
    let lines = tail.until_lines(6);
    let messages: Vec<Value> = lines.iter().map(|line| serde_json::from_str(line).unwrap()).collect();
    let indices: Vec<_> = messages.iter().map(|message| message["index"].as_u64().unwrap()).collect();
    assert_eq!(indices, [1, 2, 3, 4, 5, 6], "without a gap or a repetition");
    let texts: Vec<_> = messages.iter().map(|message| message["text"].as_str().unwrap()).collect();
    assert_eq!(texts, ["first", "second", "third", "fourth", "fifth", "sixth"]);
    assert!(complaints() <= before + 1, "said once, not at every attempt");

    signal(tail.child.0.id(), "INT");
    assert_eq!(tail.ended(), Some(0), "Ctrl-C is its ordinary end");
    assert_eq!(tail.lines().len(), 6);
}

// Faults: F-M07
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn tail_escapes_its_output_and_exits_when_the_pipe_closes_or_access_is_lost() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, cy, porch] = demo.own_names(["ada", "ben", "cy", "porch"]);
    demo.register(&[ben, ada]);
    demo.done(&["chat", "create", porch, "--public"]);
    let send = |text| demo.done(&["chat", "send", porch, text]);
    // The command shows the messages whether they are sent before or after its first poll.
    let mut tail = Tail::start(&demo, "tail.txt", &[porch]);
    let mut unread =
        KillOnDrop(demo.command(&["chat", "tail", porch]).stdout(Stdio::piped()).spawn().unwrap());
    let red = "red \u{1b}[31m, \u{9b}32m, and \u{202e}backwards";
    send(red);
    send("two\nlines");
    let is_day = |line: &String| line.starts_with("--- 20") && line.ends_with(" (UTC) ---");
    let lines = until("both messages are shown", PATIENCE, || {
        Some(tail.lines()).filter(|lines| lines.iter().filter(|line| !is_day(line)).count() >= 3)
    });
    assert!(is_day(&lines[0]), "the day first: {lines:?}");
    // Midnight may pass between the two messages.
    let lines: Vec<&String> = lines.iter().filter(|line| !is_day(line)).collect();
    let escaped = "red \\u{1b}[31m, \\u{9b}32m, and \\u{202e}backwards";
    assert!(lines[0].ends_with(&format!("{ada}: {escaped}")), "{lines:?}");
    assert!(lines[1].ends_with(&format!("{ada}: two")) && lines[2].ends_with("     lines"), "{lines:?}");
    assert!(lines[2].starts_with("      "), "no line of a message passes for another message: {lines:?}");

    // The JSON output has the same text, and is also safe for the terminal.
    until_is(&red, || demo.json(&["chat", "history", porch])["messages"][0]["text"].clone());
    let json = demo.done(&["chat", "history", porch, "--output", "json"]).out;
    assert!(!json.trim_end().contains(char::is_control), "{json:?}");

    // The reader closes the pipe, as `head` does.
    let mut first = [0; 5];
    unread.0.stdout.take().unwrap().read_exact(&mut first).unwrap();
    send("nobody listens to this one");
    let ended = until("it notices that nobody reads", PATIENCE, || unread.0.try_wait().unwrap());
    assert_eq!(ended.code(), Some(0));

    // A user who is removed from a room gets an error, instead of waiting forever.
    demo.done(&["chat", "create", "private"]);
    let stranger = demo.run(&["chat", "tail", "private", "--as", ben]);
    assert_eq!(stranger.code, 3, "{stranger:?}");
    demo.done(&["chat", "invite", "private", ben]);
    let mut guest = Tail::start(&demo, "guest.txt", &["private", "--as", ben]);
    demo.done(&["chat", "send", "private", "welcome"]);
    guest.until_lines(1);
    demo.done(&["chat", "remove", "private", ben]);
    assert_eq!(guest.ended(), Some(3));

    // A name cannot pose as a shorter name followed by a message.
    demo.done(&["chat", "register", &format!("{ada}: yes")]);
    send("no");
    until_is(&Some("no".to_owned()), || history(&demo, porch).pop());
    let shown = demo.done(&["chat", "history", porch, "--limit", "1"]).out;
    assert!(shown.ends_with(&format!(" {ada}\\u{{3a}} yes: no\n")), "{shown}");

    // Concurrent registrations of the same name by one user all succeed.
    let register = || {
        let mut command = demo.command(&["chat", "register", cy]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    };
    let all: Vec<_> = (0..4).map(|_| register()).collect();
    for one in all {
        let done = outvote_testkit::ended(one.wait_with_output().unwrap());
        assert_eq!(done.code, 0, "{done:?}");
    }

    let nowhere = demo.run(&["chat", "tail", "nowhere"]);
    assert!(nowhere.code == 3 && nowhere.err.contains("nowhere"), "{nowhere:?}");
    signal(tail.child.0.id(), "INT");
    assert_eq!(tail.ended(), Some(0));
}

// Faults: F-O18
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn an_import_that_waits_for_a_quorum_stops_on_ctrl_c_and_resumes_when_run_again() {
    const MESSAGES: u64 = 3_000;
    let demo = Demo::start(PROGRAM, &[]);
    let all = all_reach_each_other(&demo.stage, "demo");
    let pids = [1, 2].map(|id: usize| u32::try_from(all[id]["pid"].as_u64().unwrap()).unwrap());
    let log: Vec<String> = (0..MESSAGES).map(|number| format!("[00:00] <ada> number {number}\n")).collect();
    fs::write(demo.stage.path("long.log"), log.concat()).unwrap();
    let import = ["chat", "import", "long.log", "--room", "lobby", "--public", "--envelope", "1"];
    let mut first = demo.command(&[&import[..], &["--in-flight", "1"]].concat());
    let stderr_path = demo.stage.path("import.err");
    let first = first.stdout(Stdio::null()).stderr(File::create(&stderr_path).unwrap()).spawn();
    let mut first = KillOnDrop(first.unwrap());
    until("it has begun", PATIENCE, || {
        demo.json(&["chat", "rooms"])["rooms"][0]["next_index"].as_u64().filter(|next| *next > 0)
    });
    // Stop the replicas immediately, because the import would soon finish.
    pids.iter().for_each(|pid| signal(*pid, "STOP"));
    until("it waits for a quorum", PATIENCE, || {
        fs::read_to_string(&stderr_path).unwrap().contains("no response yet").then_some(())
    });
    signal(first.0.id(), "INT");
    // Without the signal, the import would keep retrying for longer.
    let ended = until("it ends", PATIENCE, || first.0.try_wait().unwrap());
    assert_eq!(ended.code(), Some(1));
    assert!(fs::read_to_string(&stderr_path).unwrap().contains("run the same command again"));

    pids.iter().for_each(|pid| signal(*pid, "CONT"));
    demo.all_are_there();
    assert_eq!(demo.json(&import)["committed"], MESSAGES);
    // Each message appears once.
    until_is(&MESSAGES, || demo.json(&["chat", "rooms"])["rooms"][0]["next_index"].clone());
}

#[test]
#[ignore = "slow"]
fn a_tail_that_starts_with_many_pages_misses_no_message_sent_meanwhile() {
    const MESSAGES: u64 = 12_000;
    let demo = Demo::start(PROGRAM, &[]);
    let log: Vec<String> = (0..MESSAGES).map(|number| format!("[00:00] <ada> number {number}\n")).collect();
    fs::write(demo.stage.path("long.log"), log.concat()).unwrap();
    let mut import = demo.command(&["chat", "import", "long.log", "--room", "lobby", "--public"]);
    let mut import = KillOnDrop(import.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
    until("half of it stands", IMPORT_PATIENCE, || {
        demo.json(&["chat", "rooms"])["rooms"][0]["next_index"].as_u64().filter(|next| *next >= MESSAGES / 2)
    });
    // The command fetches page after page while the import continues.
    let tail = Tail::start(&demo, "tail.json", &["lobby", "--limit", "100000", "--output", "json"]);
    let ended = until("the import ends", IMPORT_PATIENCE, || import.0.try_wait().unwrap());
    assert_eq!(ended.code(), Some(0));
    let lines = tail.until_lines(usize::try_from(MESSAGES).unwrap());
    let index = |line: &String| serde_json::from_str::<Value>(line).unwrap()["index"].as_u64().unwrap();
    assert!(lines.iter().map(index).eq(0..MESSAGES), "without a gap or a repetition");
}
