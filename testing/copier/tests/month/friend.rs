//! One friend's process and database.

use outvote_testkit::{KillOnDrop, holds_within};
use rusqlite::Connection;
use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(90);

pub(crate) struct Friend {
    number: usize,
    pub(crate) directory: PathBuf,
    first_port: u16,
    pub(crate) version: u32,
    /// Whether the replica erases its history within seconds, from its next start on.
    pub(crate) forgets: bool,
    process: Option<(KillOnDrop, Receiver<String>)>,
}

impl Friend {
    pub(crate) const fn new(number: usize, directory: PathBuf, first_port: u16, version: u32) -> Self {
        Self { number, directory, first_port, version, forgets: false, process: None }
    }

    pub(crate) fn start(&mut self, backup: Option<&str>) {
        std::fs::create_dir_all(&self.directory).unwrap();
        let mut child = Command::new(env!("CARGO_BIN_EXE_friend"))
            .arg(&self.directory)
            .args([self.number.to_string(), self.first_port.to_string(), format!("v{}", self.version)])
            .args(backup)
            .env("OUTVOTE_LIMITS__FORGET_AFTER", if self.forgets { "4s" } else { "never" })
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
        let (sender, replies) = channel();
        std::thread::spawn(move || lines.for_each(|line| drop(sender.send(line))));
        self.process = Some((KillOnDrop(child), replies));
        assert_eq!(self.reply(), "ready");
    }

    pub(crate) fn kill(&mut self) {
        self.process = None;
    }

    /// Closes the program's input, after which it stops cleanly.
    pub(crate) fn quit(&mut self) {
        let (mut child, _replies) = self.process.take().unwrap();
        drop(child.0.stdin.take());
        assert!(
            holds_within(PATIENCE, &mut || child.0.try_wait().unwrap().is_some()),
            "{} hangs",
            self.number
        );
        assert!(child.0.wait().unwrap().success());
    }

    pub(crate) fn order(&self, order: &str) {
        writeln!(self.process.as_ref().unwrap().0.0.stdin.as_ref().unwrap(), "{order}").unwrap();
    }

    pub(crate) fn reply(&self) -> String {
        let reply = self.process.as_ref().unwrap().1.recv_timeout(PATIENCE);
        let reply = reply.unwrap_or_else(|_| panic!("no reply from {}: {:?}", self.number, self.facts()));
        assert!(!reply.starts_with("failed"), "{} {reply}", self.number);
        reply
    }

    pub(crate) fn ask(&self, order: &str) -> String {
        self.order(order);
        self.reply()
    }

    #[track_caller]
    pub(crate) fn until(&self, what: &str, holds: impl Fn(&Self) -> bool) {
        let has_held = holds_within(PATIENCE, &mut || holds(self));
        assert!(has_held, "{}: not {what}: {:?} {:?}", self.number, self.facts(), self.messages());
    }

    pub(crate) fn messages(&self) -> BTreeMap<i64, String> {
        self.table("messages")
    }

    /// Returns the cursor, the health and the liars.
    pub(crate) fn facts(&self) -> BTreeMap<String, String> {
        self.table("facts")
    }

    pub(crate) fn health(&self) -> String {
        self.facts().remove("health").unwrap_or_default()
    }

    fn table<K: rusqlite::types::FromSql + Ord>(&self, name: &str) -> BTreeMap<K, String> {
        let database = Connection::open(self.directory.join("screen.sqlite")).unwrap();
        let mut select = database.prepare(&format!("SELECT * FROM {name}")).unwrap();
        let rows = select.query_map([], |row| Ok((row.get(0)?, row.get(1)?))).unwrap();
        rows.map(Result::unwrap).collect()
    }
}
