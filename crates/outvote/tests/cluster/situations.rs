//! Starts a cluster's only replica from real directories in each situation, interrupts the start
//! after each step, and follows the remedies until the replica runs with all confirmed writes.

use crate::disks::copy;
use crate::support::{Counter, count_up};
use outvote::application::Logic;
use outvote::committee::ReplicaId;
use outvote::replica::start_single;
use outvote::{Answer, Application, Cluster, Context, Mode, NodeDir, StateReader, StateWriter};
use outvote_directory::start::Step;
use outvote_directory::{Damage, Remedy, ReplicaFile};
use outvote_node::probes::interrupt_start;
use outvote_node::{check_program, diagnose, rebuild_state};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const WRITES: u64 = 6;

/// Counts its commands, and returns the count.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Program {
    name: &'static str,
    /// The value that `init` writes.
    greeting: u8,
}

const ORIGINAL: Program = Program { name: "counter", greeting: 1 };

impl Application for Program {
    fn application_name(&self) -> Option<&str> {
        Some(self.name)
    }

    fn init(&self, state: &mut StateWriter<'_>) {
        state.put(b"greeting", &[self.greeting]);
    }

    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        Counter { is_wrong: None }.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Counter { is_wrong: None }.query(query, state)
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// Returns every file with its contents, except for the ID of the process that holds the lock.
fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            found.extend(contents(&path));
        } else if !path.ends_with(ReplicaFile::ProcessId) {
            found.insert(path.clone(), fs::read(path).unwrap());
        }
    }
    found
}

fn spoil(home: &NodeDir, file: ReplicaFile) {
    let path = home.root().join(file);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, "this file is damaged\n".repeat(500)).unwrap();
}

fn copy_of(original: &Path) -> (TempDir, NodeDir) {
    let folder = tempfile::tempdir().unwrap();
    copy(original, folder.path());
    let home = NodeDir::new(folder.path());
    (folder, home)
}

/// Returns the count after one more write.
async fn run(home: &NodeDir, program: Program) -> u64 {
    let replica = start_single(home.root(), program).await.unwrap();
    let count = count_up(&replica.client().await.unwrap()).await;
    replica.stop().await;
    count
}

async fn used_directory() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let replica = start_single(folder.path(), ORIGINAL).await.unwrap();
    let client = replica.client().await.unwrap();
    for count in 1..=WRITES {
        assert_eq!(count_up(&client).await, count);
    }
    replica.stop().await;
    folder
}

/// Returns the error of a start that must be refused, and checks that it changes no file.
fn refusal(home: &NodeDir, program: impl Application) -> String {
    let before = contents(home.root());
    let error = interrupt_start(home, Box::new(program), usize::MAX).expect_err("refused").to_string();
    assert!(contents(home.root()) == before, "a file was changed before this refusal: {error}");
    error
}

/// Follows the remedies until `program` has a plan, and returns that.
fn follow_remedies(home: &NodeDir, program: Program) -> Vec<Step> {
    let mut followed = Vec::new();
    loop {
        if let Ok(plan) = interrupt_start(home, Box::new(program), 0) {
            return plan;
        }
        let error = refusal(home, program);
        let remedy = diagnose(home).unwrap().refusal.unwrap().0.remedy;
        assert!(!followed.contains(&remedy), "{remedy:?} has not helped: {error}");
        followed.push(remedy);
        assert_eq!(remedy, Remedy::MoveStateAway, "{error}");
        fs::remove_file(home.root().join(ReplicaFile::State)).unwrap();
    }
}

type Harm = fn(&NodeDir);

const HARMS: [(&str, Harm); 5] = [
    ("none", |_| ()),
    ("an unlabelled directory", |home| {
        spoil(home, ReplicaFile::Unfinished);
        fs::remove_file(home.root().join(ReplicaFile::Application)).unwrap();
        fs::remove_file(home.root().join(ReplicaFile::Cluster)).unwrap();
    }),
    ("a missing state", |home| fs::remove_file(home.root().join(ReplicaFile::State)).unwrap()),
    ("a damaged state", |home| spoil(home, ReplicaFile::State)),
    ("a second damaged state", |home| {
        spoil(home, ReplicaFile::State);
        spoil(home, ReplicaFile::DamagedState);
    }),
];

// E11
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_start_that_is_interrupted_after_any_step_keeps_every_confirmed_write() {
    let original = used_directory().await;
    let mut tried = Vec::new();
    for (what, harm) in HARMS {
        let (_folder, home) = copy_of(original.path());
        harm(&home);
        let plan = follow_remedies(&home, ORIGINAL);
        for steps in 0..=plan.len() {
            let (_folder, home) = copy_of(home.root());
            interrupt_start(&home, Box::new(ORIGINAL), steps).unwrap();
            assert_eq!(run(&home, ORIGINAL).await, WRITES + 1, "{what}, {:?}", &plan[..steps]);
        }
        tried.extend(plan);
    }
    for step in [Step::RecordApplication, Step::SetStateAside] {
        assert!(tried.contains(&step), "no plan had {step:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rebuild_reads_a_database_that_a_start_would_set_aside() {
    let folder = used_directory().await;
    let home = NodeDir::new(folder.path());
    spoil(&home, ReplicaFile::StateSuspicion);
    assert!(interrupt_start(&home, Box::new(ORIGINAL), 0).unwrap().contains(&Step::SetStateAside));
    let applications: [Box<dyn Application>; 2] = [Box::new(ORIGINAL), Box::new(ORIGINAL)];
    rebuild_state(&home, applications, |_, _| (), |_| false).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_program_can_be_checked_without_the_keys_and_without_a_change() {
    let folder = used_directory().await;
    let home = NodeDir::new(folder.path());
    fs::remove_file(home.consensus_key()).unwrap();
    let before = contents(home.root());
    let check = |program: Program| check_program(&home, Box::new(program)).map_err(|error| error.to_string());
    assert!(check(Program { name: "other", ..ORIGINAL }).unwrap_err().contains("belongs to the application"));
    assert!(check(Program { greeting: 2, ..ORIGINAL }).unwrap_err().contains("`init`"));
    assert_eq!(check(ORIGINAL), Ok(()));
    assert!(contents(home.root()) == before, "a file was changed");
    spoil(&home, ReplicaFile::State);
    assert_eq!(check(ORIGINAL), Ok(()));
}

// E16
#[tokio::test(flavor = "multi_thread")]
async fn a_refused_program_leaves_the_saved_state_to_the_next_one() {
    let folder = used_directory().await;
    let home = NodeDir::new(folder.path());
    assert!(refusal(&home, Program { name: "other", ..ORIGINAL }).contains("belongs to the application"));
    // A refused program must not claim the directory either.
    fs::remove_file(home.application_file()).unwrap();
    assert!(refusal(&home, Program { name: "other", greeting: 2 }).contains("`init`"));
    assert_eq!(run(&home, ORIGINAL).await, WRITES + 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn damage_to_each_file_means_what_the_list_of_files_says() {
    let mut cluster = Cluster::of(1).mode(Mode::Federated).start(Counter::default).await.unwrap();
    assert_eq!(count_up(&cluster.client().await.unwrap()).await, 1);
    cluster.stop_replica(ReplicaId(0)).await.unwrap();
    let original = cluster.home(ReplicaId(0)).unwrap();
    let with_damage =
        |damage| ReplicaFile::ALL.iter().copied().filter(move |file| file.entry().damage == damage);
    // Only a typed application reads its types.
    for file in with_damage(Damage::StopsStart).filter(|file| *file != ReplicaFile::Types) {
        let (_folder, home) = copy_of(&original);
        spoil(&home, file);
        let refused =
            start_single(home.root(), Counter::default()).await.err().map(|error| error.to_string());
        assert!(refused.as_ref().is_some_and(|error| error.contains(file.name())), "{file}: {refused:?}");
    }
    let (_folder, home) = copy_of(&original);
    let tolerated = with_damage(Damage::Harmless).chain(with_damage(Damage::AssumesWorst));
    // The suspicion makes the replica set its state aside, which a damaged predecessor forbids.
    tolerated.filter(|file| *file != ReplicaFile::DamagedState).for_each(|file| spoil(&home, file));
    spoil(&home, ReplicaFile::CurrentCommittee);
    spoil(&home, ReplicaFile::MembershipGossip);
    let replica = start_single(home.root(), Counter::default()).await.unwrap();
    assert_eq!(count_up(&replica.client().await.unwrap()).await, 2);
    replica.stop().await;
    cluster.stop().await;
}
