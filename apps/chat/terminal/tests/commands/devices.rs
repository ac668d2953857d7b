//! Tests one user with several devices. Each replica directory acts as another device.

use crate::PROGRAM;
use crate::level::wait_until_level;
use outvote_testkit::{Ended, PATIENCE, Running, Stage, all_reach_each_other, ended, until};
use serde_json::Value;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, Stdio};

const LAPTOP: &str = "net/replica-0";
const PHONE: &str = "net/replica-1";
const FINDER: &str = "net/replica-2";
const BEN: &str = "net/replica-3";

/// A running command that waits for input or for another device.
pub(crate) struct Waiting {
    child: Option<Child>,
    stderr_path: PathBuf,
}

impl Waiting {
    pub(crate) fn start(stage: &Stage, home: &str, arguments: &[&str]) -> Self {
        let stderr_path = stage.path(home).join("said.txt");
        let mut command = stage.command(&[&["chat"], arguments, &["--home", home]].concat());
        let child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(File::create(&stderr_path).unwrap());
        Self { child: Some(child.spawn().unwrap()), stderr_path }
    }

    /// Waits until the command prints `words`, and returns the rest of that line.
    pub(crate) fn wait_for_line(&self, words: &str) -> String {
        until(words, PATIENCE, || {
            let printed = fs::read_to_string(&self.stderr_path).unwrap();
            Some(printed.split_once(words)?.1.split_once('\n')?.0.into())
        })
    }

    pub(crate) fn end(mut self, typed: &str) -> Ended {
        let mut child = self.child.take().unwrap();
        // The command may have exited without a prompt.
        let _ = writeln!(child.stdin.take().unwrap(), "{typed}");
        let done = ended(child.wait_with_output().unwrap());
        Ended { err: fs::read_to_string(&self.stderr_path).unwrap(), ..done }
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

struct Friends {
    stage: Stage,
    /// The first replica's HTTP port.
    port: u16,
}

impl Friends {
    /// Any two replicas may answer a query, so each step first waits for all replicas.
    fn run(&self, home: &str, arguments: &[&str]) -> Ended {
        wait_until_level(self.port..self.port + 4);
        self.stage.run(&[&["chat"], arguments, &["--home", home]].concat())
    }

    fn done(&self, home: &str, arguments: &[&str]) -> Ended {
        let done = self.run(home, arguments);
        assert_eq!(done.code, 0, "{arguments:?}: {done:?}");
        done
    }

    fn json(&self, home: &str, arguments: &[&str]) -> Value {
        serde_json::from_str(&self.done(home, &[arguments, &["--output", "json"]].concat()).out).unwrap()
    }

    /// Runs both sides of linking the phone. `answer` says whether the digits match.
    fn add_phone(&self, answer: &str) -> (Ended, Ended) {
        let add = Waiting::start(&self.stage, LAPTOP, &["devices", "add"]);
        let code = add.wait_for_line("outvote chat devices join ");
        let join = Waiting::start(
            &self.stage,
            PHONE,
            &["devices", "join", &code.to_uppercase(), "--label", "Phone"],
        );
        let digits = add.wait_for_line("Phone wants to be linked to ada. It must show this number: ");
        join.wait_for_line(&digits);
        let photographed = self.run(FINDER, &["devices", "join", &code]);
        assert!(photographed.code == 3 && photographed.err.contains("show a new one"), "{photographed:?}");
        (add.end(answer), join.end(""))
    }

    fn recover(&self, home: &str, code: &str, more: &[&str]) -> Ended {
        wait_until_level(self.port..self.port + 4);
        Waiting::start(&self.stage, home, &[&["recover"], more].concat()).end(code)
    }

    /// A command does not wait for warnings if the replicas are slow, so this repeats the command.
    fn wait_for_warning(&self, home: &str, words: &str) {
        until(words, PATIENCE, || self.run(home, &["rooms"]).err.contains(words).then_some(()));
    }
}

// G36, G41, G42, K2
#[test]
#[ignore = "slow"]
fn a_user_links_a_second_device_and_recovers_with_a_recovery_code() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let friends = Friends { stage, port };
    let _replicas = [LAPTOP, PHONE, FINDER, BEN].map(|home| Running::start(&friends.stage, home));
    all_reach_each_other(&friends.stage, "net");
    for (home, name) in [(LAPTOP, "ada"), (BEN, "ben")] {
        friends.stage.done(&["chat", "register", name, "--home", home]);
    }
    friends.done(LAPTOP, &["create", "attic"]);
    friends.done(LAPTOP, &["send", "attic", "an old line"]);
    let code = friends.json(LAPTOP, &["devices", "code"])["code"].as_str().unwrap().to_string();

    assert_eq!(friends.recover(LAPTOP, &code, &[]).out, "welcome back, ada\n");

    let (add, join) = friends.add_phone("123 45");
    assert!(
        add.code == 3 && join.code == 3 && join.err.contains("did not confirm this one"),
        "{add:?} {join:?}"
    );
    assert!(!friends.stage.path(PHONE).join("client/identities/ada.key").exists());
    let (add, join) = friends.add_phone("y");
    assert!(add.out == "Phone is now linked to ada\n" && join.code == 0, "{add:?} {join:?}");
    the_phone_is_ada(&friends);

    let first = friends.json(PHONE, &["devices"])["person"].as_str().unwrap()[..8].to_string();
    let removed = friends.done(PHONE, &["devices", "remove", &first]);
    assert!(removed.out.contains("it had added Recovery code"), "{removed:?}");
    for command in
        [&["send", "attic", "still here"][..], &["history", "attic"], &["devices", "remove", "Phone"]]
    {
        let refused = friends.run(LAPTOP, command);
        assert!(refused.code == 3 && refused.err.contains("was removed"), "{refused:?}");
    }
    friends.wait_for_warning(LAPTOP, "this device was removed by Phone");

    let mistyped = friends.recover(FINDER, &code[1..], &[]);
    assert!(mistyped.code == 2 && mistyped.err.contains("Check it for typing mistakes"), "{mistyped:?}");
    let quoted = format!("> {}", code.replace(' ', "\r\n> "));
    let found = friends.recover(FINDER, &quoted, &["--label", "Finder"]);
    assert!(found.out.starts_with("welcome back, ada\nyour other devices: Phone"), "{found:?}");
    assert!(friends.done(FINDER, &["history", "attic"]).out.contains("an old line"));
    let unasked = friends.run(FINDER, &["devices", "remove", "Finder"]);
    assert!(unasked.code == 1 && unasked.err.contains("pass --yes"), "{unasked:?}");
    let left = friends.done(FINDER, &["devices", "remove", "Finder", "--yes"]);
    assert!(left.err.contains("This removes the device that you are using"), "{left:?}");
    for home in [PHONE, LAPTOP] {
        friends.wait_for_warning(home, "was used by Finder");
    }
    assert!(friends.done(PHONE, &["devices"]).out.contains("Phone (this one): last used"));
    assert!(!friends.done(PHONE, &["rooms"]).err.contains("was used"));
    let last = friends.run(PHONE, &["devices", "remove", "Phone"]);
    assert!(last.code == 2 && last.err.contains("would remove every device of ada"), "{last:?}");
    let young = friends.run(PHONE, &["devices", "vote", "Phone", "--yes"]);
    assert!(young.code == 3 && young.err.contains("seven days"), "{young:?}");

    let paper = friends.json(PHONE, &["devices"])["code_uses"][0]["code"].as_str().unwrap().to_string();
    let removed = friends.done(PHONE, &["devices", "remove", &paper, "--yes"]);
    assert!(removed.err.contains("This removes your recovery code") && removed.out.contains("for 90 days"));
    let back = friends.recover(LAPTOP, &code, &["--alone", "--new-code"]);
    assert!(back.code == 0 && back.out.contains("Keep this recovery code"), "{back:?}");
    assert!(
        back.out.contains("only after seven days") && back.err.contains("lose access to your name: Phone")
    );
    assert!(friends.done(LAPTOP, &["history", "attic"]).out.contains("from the phone"));
    assert_eq!((friends.recover(FINDER, &code, &[]).code, friends.run(PHONE, &["rooms"]).code), (3, 3));
}

/// Runs commands that depend on the user's identity.
fn the_phone_is_ada(friends: &Friends) {
    assert!(friends.done(PHONE, &["history", "attic"]).out.contains("ada: an old line"));
    let index = friends.json(PHONE, &["send", "attic", "a draft"])["index"].to_string();
    friends.done(LAPTOP, &["edit", "attic", &index, "from the laptop"]);
    friends.done(PHONE, &["edit", "attic", &index, "from the phone"]);
    friends.done(PHONE, &["register", "ada"]);
    friends.done(PHONE, &["direct", "ben", "hello"]);
    friends.done(BEN, &["send", "@ada", "hello back"]);
    let direct = friends.done(PHONE, &["history", "@ben"]).out;
    assert!(direct.contains("ada: hello") && direct.contains("ben: hello back"), "{direct}");
    let link = friends.json(PHONE, &["invite", "attic"])["link"].as_str().unwrap().to_string();
    friends.done(BEN, &["join", &link]);
    let theirs = friends.json(BEN, &["devices", "--of", "ada"]);
    assert_eq!(theirs["devices"].as_array().unwrap().len(), 3, "{theirs}");
}
