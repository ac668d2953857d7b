//! M18: upgrades a cluster of the last release in a random order and with crashes, while a client
//! of each release keeps writing. `OUTVOTE_UPGRADE_SEEDS=3,4` selects other seeds.
#![allow(clippy::print_stdout, reason = "a failed test shows its seed")]

use crate::PROGRAM;
use crate::door::get;
use outvote_chat::NEWEST_RULES;
use outvote_testkit::{PATIENCE, Running, Stage, all_reach_each_other, until, until_is};
use outvote_transport::WIRE_VERSION;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// The wire version of the last release, which `xtask/src/upgrade.rs` names.
const RELEASED_WIRE_VERSION: u8 = 4;
/// The newest rules version of that release's chat.
const RELEASED_RULES: u16 = 11;
/// Whether today's programs and the released ones refuse each other.
const HAS_NEW_WIRE_VERSION: bool = WIRE_VERSION != RELEASED_WIRE_VERSION;
/// The number of messages that a writer must add in every phase that has a quorum for it.
const MESSAGES_PER_PHASE: usize = 5;
/// The exit code of `chat send` for a message that is stored, but not confirmed yet.
const STORED: i32 = 4;

/// A user who writes numbered messages into a room of their own.
struct Writer {
    name: &'static str,
    is_upgraded: AtomicBool,
    /// The exit code of each message's command.
    codes: Mutex<Vec<i32>>,
}

impl Writer {
    /// Registers with the released program, and returns the user's directory too.
    fn register(name: &'static str, released: &Path, operator: &Stage) -> (Self, Stage) {
        let stage = Stage { program: released.into(), ..Stage::new(PROGRAM) };
        fs::create_dir(stage.path("home")).unwrap();
        fs::copy(operator.path("net/committee.toml"), stage.path("home/committee.toml")).unwrap();
        for command in ["register", "create"] {
            stage.done(&["chat", command, name, "--home", "home"]);
        }
        (Self { name, is_upgraded: AtomicBool::new(false), codes: Mutex::default() }, stage)
    }

    fn write_until(&self, stage: &mut Stage, stop: &AtomicBool) {
        for number in (0u32..).take_while(|_| !stop.load(Ordering::SeqCst)) {
            if self.is_upgraded.load(Ordering::SeqCst) {
                stage.program = PROGRAM.into();
            }
            let sent = stage.run(&["chat", "send", self.name, &number.to_string(), "--home", "home"]);
            self.codes.lock().unwrap().push(sent.code);
            assert!([0, STORED].contains(&sent.code), "{}: {sent:?}", self.name);
        }
    }

    fn count(&self, code: i32) -> usize {
        let codes = self.codes.lock().unwrap();
        assert!(codes.iter().all(|code| [0, STORED].contains(code)), "{}: {codes:?}", self.name);
        codes.iter().filter(|one| **one == code).count()
    }

    /// Waits until `more` further commands have ended with this exit code.
    fn wait_for(&self, code: i32, more: usize) {
        let goal = self.count(code) + more;
        until(&format!("{} gets code {code}", self.name), PATIENCE, || {
            (self.count(code) >= goal).then_some(())
        });
    }

    /// Waits for several confirmed messages, or for a stored one if this user cannot write now.
    fn wait_for_progress(&self, can_write: bool) {
        if can_write { self.wait_for(0, MESSAGES_PER_PHASE) } else { self.wait_for(STORED, 1) }
    }

    /// Checks that the room has every confirmed or stored message once, and in order.
    fn assert_nothing_is_lost(&self, stage: &Stage) {
        let expected: Value = (0..self.codes.lock().unwrap().len()).map(|one| one.to_string()).collect();
        until_is(&expected, || {
            let found = stage.json(&["chat", "history", self.name, "--limit", "1000000", "--home", "home"]);
            found["messages"].as_array().unwrap().iter().map(|one| one["text"].clone()).collect::<Value>()
        });
    }
}

/// Stops the writers when it is dropped, so that a failed check ends the test.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

struct Cluster {
    operator: Stage,
    port: u16,
    programs: [PathBuf; 4],
    running: [Option<Running>; 4],
}

impl Cluster {
    fn create(released: &Path) -> Self {
        let operator = Stage { program: released.into(), ..Stage::new(PROGRAM) };
        let port = operator.testnet("net");
        Self { operator, port, programs: [(); 4].map(|()| released.into()), running: Default::default() }
    }

    /// Kills the replica if it is running, and starts its program. Commands use this release.
    fn restart(&mut self, id: usize) {
        if let Some(mut replica) = self.running[id].take() {
            replica.child.kill().unwrap();
        }
        self.operator.program = self.programs[id].clone();
        let replica = Running::start(&self.operator, &format!("net/replica-{id}"));
        self.operator.program = PROGRAM.into();
        replica.says(&["serves"]);
        self.running[id] = Some(replica);
    }

    fn upgrade(&mut self, id: usize, is_killed: bool) {
        if let Some(replica) = self.running[id].take_if(|_| !is_killed) {
            replica.stop();
        }
        self.programs[id] = PROGRAM.into();
        self.restart(id);
    }

    fn status(&self) -> Value {
        self.operator.json(&["status", "--home", "net"])
    }

    fn assert_status_names(&self, older: &[usize]) {
        let mut older = older.to_vec();
        older.sort_unstable();
        let expected = (HAS_NEW_WIRE_VERSION && !older.is_empty()).then(|| {
            json!({
                "older": older, "newer": [], "replicas": older,
                "pauses_writes": older.len() == 2, "needed": older.len() - 1,
            })
        });
        until_is(&json!(expected), || self.status()["upgrade"].clone());
    }

    fn probe(&self, id: usize, path: &str) -> u16 {
        get(self.port + u16::try_from(id).unwrap(), path).0
    }
}

fn upgrade_with_seed(released: &Path, seed: u64) {
    let random = &mut StdRng::seed_from_u64(seed);
    let mut order = [0, 1, 2, 3];
    order.shuffle(random);
    println!("seed {seed}: upgrading in the order {order:?}");
    let mut cluster = Cluster::create(released);
    // Of three seeds, one runs the first replica to upgrade from the beginning, one never runs it
    // with the release, and one starts it just before its upgrade.
    order[usize::from(!seed.is_multiple_of(3))..].iter().for_each(|id| cluster.restart(*id));
    let (ada, mut adas) = Writer::register("ada", released, &cluster.operator);
    let (bob, mut bobs) = Writer::register("bob", released, &cluster.operator);
    bob.is_upgraded.store(true, Ordering::SeqCst);
    let stop = AtomicBool::new(false);
    std::thread::scope(|threads| {
        let _stop = StopOnDrop(&stop);
        threads.spawn(|| ada.write_until(&mut adas, &stop));
        threads.spawn(|| bob.write_until(&mut bobs, &stop));
        ada.wait_for(0, MESSAGES_PER_PHASE);
        if seed % 3 == 2 {
            cluster.restart(order[0]);
        }
        for (count, id) in (1..).zip(order) {
            cluster.upgrade(id, random.random());
            cluster.restart(random.random_range(0..4));
            cluster.assert_status_names(&order[count..]);
            ada.wait_for_progress(!HAS_NEW_WIRE_VERSION || count == 1);
            let has_quorum = !HAS_NEW_WIRE_VERSION || count >= 3;
            // Bob's client writes only under the newest chat rules, and new ones need a quorum.
            bob.wait_for_progress(has_quorum && (NEWEST_RULES == RELEASED_RULES || count >= 3));
            assert_eq!(cluster.probe(id, "/livez"), 200);
            until_is(&if has_quorum { 200 } else { 503u16 }, || cluster.probe(id, "/readyz"));
        }
        ada.is_upgraded.store(true, Ordering::SeqCst);
        ada.wait_for(0, MESSAGES_PER_PHASE);
    });
    all_reach_each_other(&cluster.operator, "net");
    ada.assert_nothing_is_lost(&adas);
    bob.assert_nothing_is_lost(&bobs);
    let status = cluster.status();
    assert_eq!(status["evidence"], json!([]));
    assert!(status["replicas"].as_array().unwrap().iter().all(|one| one["may_vote"] == true), "{status}");
    for writer in [ada, bob] {
        println!("{}: {} confirmed, {} stored first", writer.name, writer.count(0), writer.count(STORED));
    }
}

#[test]
#[ignore = "run `cargo xtask upgrade`"]
fn a_released_cluster_is_upgraded_under_load_and_loses_nothing() {
    let released = std::env::var_os("OUTVOTE_RELEASED_PROGRAM").expect("`cargo xtask upgrade` sets it");
    let seeds = std::env::var("OUTVOTE_UPGRADE_SEEDS").unwrap_or_else(|_| "0,1,2".into());
    for seed in seeds.split(',') {
        upgrade_with_seed(Path::new(&released), seed.parse().unwrap());
    }
}
