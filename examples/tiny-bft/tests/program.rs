//! Runs the real program: four processes that chat over TCP on this machine, and bad command lines.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;
use tiny_bft::crypto::{Signed, encode};
use tiny_bft::message::{Heartbeat, Message};

/// Only a failing test waits this long.
const PATIENCE: Duration = Duration::from_secs(120);

const NAMES: [&str; 4] = ["Ada", "Ben", "Cy", "Dee"];

/// The tests take turns, so that one cannot take a port that another has just found free.
static TURN: Mutex<()> = Mutex::new(());

/// An empty folder in which one test runs the program.
struct Folder {
    path: PathBuf,
    _turn: MutexGuard<'static, ()>,
}

impl Folder {
    fn new() -> Self {
        let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(std::process::id().to_string());
        let _ = fs::remove_dir_all(&path);
        fs::create_dir_all(&path).unwrap();
        Self { path, _turn: turn }
    }

    fn command(&self) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_tiny-bft"));
        command.current_dir(&self.path);
        command
    }

    /// Runs a command that must succeed, and returns its output.
    fn run(&self, command_line: &str) -> String {
        let output = self
            .command()
            .args(command_line.split_whitespace())
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a command that must fail with this advice and without a panic.
    fn assert_refused(&self, command_line: &str, advice: &str) {
        let output = self
            .command()
            .args(command_line.split(' '))
            .output()
            .unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{command_line}: {error}");
        assert!(error.contains(advice), "{command_line}: {error}");
    }

    /// Creates a cluster on free ports, and starts each member with its options.
    fn start(&self, options: [&str; 4]) -> Vec<Terminal> {
        let listeners = NAMES.map(|_| TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = listeners.map(|it| it.local_addr().unwrap().to_string());
        self.run(&format!("init {}", addresses.join(" ")));
        let open = |id: usize| Terminal::open(self, NAMES[id], &addresses[id], options[id]);
        (0..4).map(open).collect()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.path);
    }
}

/// One member's process. Dropping it kills the process.
struct Terminal {
    name: &'static str,
    address: String,
    process: Child,
    output: Receiver<String>,
    screen: Vec<String>,
}

impl Terminal {
    fn open(folder: &Folder, name: &'static str, address: &str, options: &str) -> Self {
        let mut command = folder.command();
        command
            .args(["chat", name])
            .args(options.split_whitespace());
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().unwrap();
        let lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let (sender, output) = channel();
        thread::spawn(move || {
            lines
                .map_while(Result::ok)
                .try_for_each(|line| sender.send(line))
        });
        let mut terminal = Self {
            name,
            address: address.to_string(),
            process,
            output,
            screen: Vec::new(),
        };
        terminal.wait_for("is listening");
        terminal
    }

    fn type_line(&mut self, text: &str) {
        writeln!(self.process.stdin.as_mut().unwrap(), "{text}").unwrap();
    }

    fn wait_for(&mut self, text: &str) {
        while !self.screen.iter().any(|line| line.contains(text)) {
            match self.output.recv_timeout(PATIENCE) {
                Ok(line) => self.screen.push(line),
                Err(_) => panic!("{} never showed '{text}': {:#?}", self.name, self.screen),
            }
        }
    }

    /// Returns the chat messages on the screen, up to the one that contains `last`.
    fn history_until(&mut self, last: &str) -> Vec<String> {
        self.wait_for(last);
        let end = self
            .screen
            .iter()
            .position(|line| line.contains(last))
            .unwrap();
        let messages = self.screen[..=end]
            .iter()
            .filter(|line| line.starts_with('#'));
        messages.cloned().collect()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// With this option, only a test's own doing changes the leader, however busy the machine is.
const LONG_TIMEOUT: &str = "--timeout 600000";

#[test]
fn the_others_carry_on_when_the_leader_is_killed() {
    let folder = Folder::new();
    let mut terminals = folder.start([""; 4]);
    terminals[1].type_line("Dinner at 7");
    terminals[1].wait_for("(#1 is confirmed)");

    // Ada leads first, but a busy machine may already have replaced her.
    let announcement = terminals[1]
        .screen
        .iter()
        .rfind(|line| line.ends_with("leads)"));
    let leader = NAMES
        .iter()
        .position(|name| announcement.unwrap().contains(name));
    drop(terminals.remove(leader.unwrap()));

    terminals[2].type_line("Still on?");
    let second = format!("#2 {}: Still on?", terminals[2].name);
    for terminal in &mut terminals {
        assert_eq!(
            terminal.history_until("Still on?"),
            ["#1 Ben: Dinner at 7", &second]
        );
    }
}

#[test]
fn two_members_say_that_they_are_waiting_for_a_quorum() {
    let folder = Folder::new();
    let mut terminals = folder.start([""; 4]);
    terminals.truncate(2);
    terminals[0].type_line("Anybody there?");
    terminals[0].wait_for("(waiting for a quorum");
}

#[test]
fn the_others_agree_when_the_leader_is_two_faced() {
    let folder = Folder::new();
    let liar = format!("{LONG_TIMEOUT} --lie two-faced");
    let mut terminals = folder.start([&liar, LONG_TIMEOUT, LONG_TIMEOUT, LONG_TIMEOUT]);
    terminals[2].type_line("Dinner at 7");
    terminals[2].type_line("Bring a salad");
    terminals[0].wait_for("tells the lie 'two-faced'");
    terminals[0].wait_for("(proposed to Ben: Dinner at 7)");
    terminals[0].wait_for("(proposed to Cy: Dinner is cancelled)");
    let history = terminals[1].history_until("Cy: Bring a salad");
    assert!(history.iter().any(|line| line.ends_with("Cy: Dinner at 7")));
    assert_eq!(terminals[2].history_until("Cy: Bring a salad"), history);
    assert_eq!(terminals[3].history_until("Cy: Bring a salad"), history);
}

/// Returns more bytes than a connection can buffer. They are well-formed messages from a stranger,
/// which a member reads and ignores without hanging up.
fn filler() -> Vec<u8> {
    let message = encode(&Message::Heartbeat(Signed {
        signer: 99,
        body: Heartbeat {
            position: 1,
            view: 0,
        },
        signature: [0; 64],
    }));
    let length = (message.len() as u32).to_be_bytes();
    [&length[..], &message].concat().repeat(500_000)
}

#[test]
fn garbage_on_a_port_harms_nobody() {
    let folder = Folder::new();
    let mut terminals = folder.start([LONG_TIMEOUT; 4]);
    let huge_length = [0xff; 4];
    let not_a_message = [0, 0, 0, 3, 0xff, 0xff, 0xff];
    let half_a_message = [0, 0, 1, 0, 2];
    let filler = filler();
    let mut left_open = Vec::new();
    for terminal in &terminals {
        let send = |bytes: &[u8]| {
            let mut stream = TcpStream::connect(&terminal.address).unwrap();
            stream.write_all(bytes).unwrap();
            stream
        };
        for garbage in [&huge_length[..], &not_a_message, b"GET / HTTP/1.1\r\n\r\n"] {
            // The connection is never idle, so only the garbage can make the member hang up.
            assert!(send(garbage).write_all(&filler).is_err());
        }
        left_open.push(send(&half_a_message));
        left_open.push(send(&[]));
    }

    terminals[3].type_line("An arrow key\u{1b}[D is refused");
    terminals[3].wait_for("which the arrow keys and Tab produce");
    terminals[3].type_line("Dinner at 7");
    for terminal in &mut terminals {
        assert_eq!(
            terminal.history_until("Dinner at 7"),
            ["#1 Dee: Dinner at 7"]
        );
    }
}

#[test]
fn the_story_has_three_happy_endings() {
    let story = Folder::new().run("");
    assert_eq!(
        story
            .matches("All honest replicas have the same history.")
            .count(),
        3
    );
}

#[test]
fn a_bad_command_line_gets_advice() {
    let folder = Folder::new();
    folder.assert_refused("dance", "Usage:");
    assert!(folder.run("chat --help").contains("Usage:"));
    folder.assert_refused("chat", "name right after `chat`");
    folder.assert_refused("chat --lie two-faced ada", "name right after `chat`");
    folder.assert_refused("seed", "the number is missing");
    folder.assert_refused("seeds -1", "give a whole number");
    folder.assert_refused("chat ada", "run `cargo run -- init` first");
    folder.assert_refused("init 127.0.0.1:1", "needs 4 to 40 members");
    folder.assert_refused("init nowhere", "give an IP address and a port");
    folder.run("init");
    folder.assert_refused("init", "delete that folder first");
    folder.assert_refused("chat zed", "use one of Ada, Ben, Cy, Dee");
    folder.assert_refused("chat ada --lie", "use --lie LIE");
    folder.assert_refused("chat ada --lie big", "use one of silent");
    folder.assert_refused("chat ada --batch 0", "between 1 and 500");
    folder.assert_refused("chat ada --timeout 399", "at least 400");
    // Blank lines are skipped, so the next error is about the key.
    let members = folder.path.join("cluster/members.txt");
    fs::write(&members, fs::read_to_string(&members).unwrap() + "\n \n").unwrap();
    fs::write(folder.path.join("cluster/ada.key"), "00").unwrap();
    folder.assert_refused("chat ada", "does not match");
}
