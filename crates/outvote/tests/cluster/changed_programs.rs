//! Changes the application's logic between restarts. Confirmed results must never change.

mod pending_blocks;
mod sleepers;

use crate::support::{PATIENCE, count_of, count_up, until};
use futures_util::FutureExt as _;
use outvote::committee::ReplicaId;
use outvote::membership::MembershipChangeRequest;
use outvote::{
    Answer, Application, Client, Cluster, Context, Digest, Embedded, Mode, NodeDir, Snapshot, StateReader,
    StateWriter,
};
use outvote_node::backup::{self, Backup, Options};
use outvote_node::{Replay, StoppedReplica, check_replay};
use outvote_testkit::{raise_open_file_limit, until_async};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

const REFUSAL: &str = "this program would change confirmed history";
const PENDING_REFUSAL: &str = "this program could change confirmed history";
const FIRST: ReplicaId = ReplicaId(0);
const SLEEPER: ReplicaId = ReplicaId(3);

/// Adds its number to a total, and returns the previous total. Each number is another program.
struct Adds(u64);

fn total(bytes: Option<Vec<u8>>) -> u64 {
    bytes.map_or(0, |bytes| u64::from_le_bytes(bytes.try_into().unwrap()))
}

impl Application for Adds {
    fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let before = total(state.get(b"total"));
        state.put(b"total", &(before + self.0).to_le_bytes());
        Answer::done(before.to_le_bytes().to_vec())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(total(state.get(b"total")).to_le_bytes().to_vec())
    }
}

/// Returns the total that `program` restores from a backup.
fn restore(dir: &Path, program: u64) -> Result<u64, String> {
    let scratch = tempfile::tempdir().unwrap();
    let replica = Backup::salvage(dir).unwrap().unpack(scratch.path(), Box::new(Adds(program)));
    let replica = replica.map_err(|error| error.to_string())?;
    Ok(replica.read(|state| total(state.get(b"total"))).unwrap().unwrap())
}

/// A cluster, and the total that it has confirmed.
struct Story {
    cluster: Cluster,
    program: Arc<AtomicU64>,
    members: Vec<ReplicaId>,
    confirmed: u64,
    /// The earlier totals, with which a lagging replica may answer.
    totals: Vec<u64>,
    mode: Mode,
    founders: usize,
    random: Digest,
}

impl Story {
    async fn start(replicas: u16, mode: Mode, seed: u64) -> Self {
        raise_open_file_limit();
        let program = Arc::new(AtomicU64::new(1));
        let installed = Arc::clone(&program);
        let builder = Cluster::of(replicas.into())
            .mode(mode)
            .checkpoint_interval(8)
            .configure(move |config| config.limits.retain_blocks = seed % 2 * 8);
        let cluster = builder.start(move || Adds(installed.load(Ordering::SeqCst))).await.unwrap();
        let members = (0..replicas).map(ReplicaId).collect();
        Self {
            cluster,
            program,
            members,
            confirmed: 0,
            totals: Vec::new(),
            mode,
            founders: replicas.into(),
            random: Digest::of(&seed.to_le_bytes()),
        }
    }

    fn below(&mut self, limit: u8) -> u8 {
        self.random = Digest::of(&self.random.0);
        self.random.0[0] % limit
    }

    async fn write(&mut self, client: &Client) {
        assert_eq!(count_up(client).await, self.confirmed);
        self.totals.push(self.confirmed);
        self.confirmed += self.program.load(Ordering::SeqCst);
    }

    /// Waits until the replicas have the confirmed total, unless one of them stops.
    async fn until_intact(&mut self, replicas: &[ReplicaId]) -> Result<(), String> {
        until_async("the replicas have the confirmed total", PATIENCE, async || {
            let mut is_intact = true;
            for id in replicas {
                if let Some(error) = self.cluster.failure(*id).now_or_never().flatten() {
                    return Some(Err(error.to_string()));
                }
                let found = self.cluster.handle(*id).unwrap().query(Vec::new()).await;
                let found = found.map(|(_, answer)| count_of(&answer));
                // E21: no other replica would outvote a wrong total.
                let is_known =
                    found.is_none_or(|total| total == self.confirmed || self.totals.contains(&total));
                // A new machine serves no clients until its state has been compared (H3).
                let is_known = is_known || id.index() >= self.founders;
                assert!(is_known || self.mode == Mode::Byzantine, "replica {id} answers {found:?}");
                is_intact &= found == Some(self.confirmed);
            }
            is_intact.then_some(Ok(()))
        })
        .await
    }

    async fn restart(&mut self, replicas: &[ReplicaId], program: u64) -> Result<(), String> {
        for id in replicas {
            self.cluster.stop_replica(*id).await.unwrap();
        }
        self.program.store(program, Ordering::SeqCst);
        for id in replicas {
            self.cluster.start_replica(*id).await.map_err(|error| error.to_string())?;
        }
        self.until_intact(replicas).await
    }

    /// Restores a backup with the next program, or else follows the remedy.
    async fn back_up_and_restore(&mut self, old: u64) {
        self.cluster.stop_replica(FIRST).await.unwrap();
        let (dir, home) = (tempfile::tempdir().unwrap(), NodeDir::new(self.cluster.home(FIRST).unwrap()));
        backup::of_stopped(&home, Box::new(Adds(old)), dir.path(), Options::default()).unwrap();
        let restored = restore(dir.path(), old + 1).or_else(|refusal| {
            assert!(refusal.contains("Restore with the program that made the backup"), "{refusal}");
            restore(dir.path(), old)
        });
        assert_eq!(restored, Ok(self.confirmed));
    }

    /// Starts a machine with the current program, and lets a quorum approve it.
    async fn invite(&mut self) -> ReplicaId {
        let (id, learner) = self.cluster.add_machine().await.unwrap();
        let (first, come) = (self.cluster.handle(FIRST).unwrap(), vec![learner]);
        let quorum = first.report().quorum;
        let change =
            first.propose_change(MembershipChangeRequest { mode: None, leave: Vec::new(), come }).unwrap();
        for member in &self.members[1..quorum] {
            let member = self.cluster.handle(*member).unwrap();
            until("the change is known", || member.approve_change(change).is_ok()).await;
        }
        self.members.push(id);
        id
    }

    /// Waits until all members of the second committee may vote, and have the confirmed total.
    async fn until_joined(&mut self) {
        let votes = |id: &ReplicaId| {
            let report = self.cluster.report(*id).unwrap();
            report.epoch == 1 && report.replicas[id.index()].may_vote == Some(true)
        };
        until("the new machine is a member", || self.members.iter().all(votes)).await;
        self.until_intact(&self.members.clone()).await.unwrap();
    }

    #[allow(clippy::print_stdout, reason = "a long run shows which refusals it has reached")]
    async fn upgrade_from(&mut self, old: u64) {
        let has_sleeper = self.below(2) == 0;
        let awake: Vec<_> =
            self.members.iter().copied().filter(|id| !has_sleeper || *id != SLEEPER).collect();
        if has_sleeper {
            self.cluster.stop_replica(SLEEPER).await.unwrap();
        }
        let client = self.cluster.client().await.unwrap();
        for _ in 0..=self.below(10) {
            self.write(&client).await;
        }
        drop(client);
        // Without this wait, some replicas may have only voted for the last command (E22).
        if self.below(2) == 0 {
            self.until_intact(&awake).await.unwrap();
            self.back_up_and_restore(old).await;
        }
        let crashed: Vec<_> = awake.iter().filter(|_| self.below(5) == 0).collect();
        for id in &crashed {
            self.crash_before_upgrade(**id).await;
        }
        let started = self.restart(&awake, old + 1).await;
        if let Err(refusal) = started {
            println!("{refusal}");
            assert!(refusal.contains(PENDING_REFUSAL) || (refusal.contains(REFUSAL) && !crashed.is_empty()));
            for id in crashed {
                fs::remove_file(self.last_run(*id)).unwrap();
            }
            self.restart(&awake, old).await.unwrap();
            self.restart(&awake, old + 1).await.unwrap();
        }
        if has_sleeper {
            // E20: it executes the missed blocks wrongly, and is repaired without further commands.
            self.cluster.start_replica(SLEEPER).await.unwrap();
            self.until_intact(&[SLEEPER]).await.unwrap();
        }
    }
}

// E18, E19, E20, E21, E22. `UPGRADE_SEEDS=50` tries more seeds.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn random_upgrades_keep_the_confirmed_history_or_are_refused_with_a_remedy() {
    for seed in 0..std::env::var("UPGRADE_SEEDS").map_or(3_u64, |seeds| seeds.parse().unwrap()) {
        println!("seed {seed}");
        let mode = if seed % 4 < 2 { Mode::Byzantine } else { Mode::Federated };
        let mut story = Story::start(4, mode, seed).await;
        // E22: a program that has never stopped cleanly gets only a warning after a crash.
        story.restart(&story.members.clone(), 1).await.unwrap();
        let joins_after = 1 + u64::from(story.below(4));
        for old in 1..=4 {
            story.upgrade_from(old).await;
            if old == joins_after {
                story.invite().await;
                story.until_joined().await;
            }
        }
        story.cluster.stop().await;
    }
}

/// Returns a single replica that has confirmed commands before and after a checkpoint.
async fn single_replica_after_ten_commands() -> Story {
    let mut story = Story::start(1, Mode::Federated, 0).await;
    let client = story.cluster.client().await.unwrap();
    for _ in 0..10 {
        story.write(&client).await;
    }
    story
}

// E20
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_machine_that_has_copied_a_checkpoint_from_before_the_upgrade_copies_the_next() {
    let mut story = single_replica_after_ten_commands().await;
    story.program.store(1000, Ordering::SeqCst);
    let new = story.invite().await;
    until_async("its total has parts from both programs", PATIENCE, async || {
        let total = count_of(&story.cluster.handle(new)?.query(Vec::new()).await?.1);
        (total > 1000 && !total.is_multiple_of(1000)).then_some(())
    })
    .await;
    story.restart(&[FIRST], 1000).await.unwrap();
    story.until_joined().await;
    story.cluster.stop().await;
}

// E20
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_idle_cluster_has_a_signed_state_to_back_up_after_an_upgrade() {
    let mut story = single_replica_after_ten_commands().await;
    story.restart(&[FIRST], 2).await.unwrap();
    let stable = || story.cluster.report(FIRST).unwrap().replicas[0].stable_checkpoint;
    until("the requested checkpoint is stable", || (11..16).contains(&stable())).await;
    // A command is confirmed only after the log has stored the checkpoint's certificate.
    story.write(&story.cluster.client().await.unwrap()).await;
    story.cluster.stop_replica(FIRST).await.unwrap();
    let (dir, home) = (tempfile::tempdir().unwrap(), NodeDir::new(story.cluster.home(FIRST).unwrap()));
    let summary = backup::of_stopped(&home, Box::new(Adds(2)), dir.path(), Options::default()).unwrap();
    assert!(summary.state_certified);
    assert_eq!(restore(dir.path(), 2), Ok(12));
}

/// Returns a stopped replica that has confirmed one command of the first program.
async fn stopped_after_one_command() -> (Cluster, NodeDir) {
    let mut cluster = Cluster::of(1).mode(Mode::Federated).start(|| Adds(1)).await.unwrap();
    assert_eq!(count_up(&cluster.client().await.unwrap()).await, 0);
    cluster.stop_replica(FIRST).await.unwrap();
    let home = NodeDir::new(cluster.home(FIRST).unwrap());
    (cluster, home)
}

// E19: only the command's write differs, and its result does not.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refusal_names_the_command_and_changes_no_file() {
    let (_cluster, home) = stopped_after_one_command().await;
    let state = home.root().join("data/state.redb");
    let files = || [fs::read(&state).ok(), fs::read(home.root().join("data/outcomes")).ok()];
    let before = files();
    assert_eq!(check_replay(&home, Box::new(Adds(1))).unwrap(), Replay::Same);
    assert!(matches!(check_replay(&home, Box::new(Adds(2))).unwrap(), Replay::Skipped(_)));
    assert!(files() == before);

    fs::remove_file(&state).unwrap();
    let before = files();
    let refusals = [
        check_replay(&home, Box::new(Adds(2))).unwrap_err().to_string(),
        Embedded::open(home.root(), Adds(2)).await.unwrap_err().to_string(),
        Snapshot::save([home.root()], || Adds(2), home.root().join("next")).unwrap_err().to_string(),
    ];
    for refusal in refusals {
        assert!(
            refusal.contains(REFUSAL) && refusal.contains("the command at position 0 of block"),
            "{refusal}"
        );
    }
    assert!(files() == before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_saved_state_is_protected_even_without_recorded_outcomes() {
    let (_cluster, home) = stopped_after_one_command().await;
    fs::remove_file(home.root().join("data/outcomes")).unwrap();
    assert_eq!(check_replay(&home, Box::new(Adds(1))).unwrap(), Replay::Unchecked);
    let replica = Embedded::open(home.root(), Adds(2)).await.unwrap();
    assert_eq!(count_up(&replica.client().await.unwrap()).await, 1);
    replica.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_gets_other_results_only_if_the_operator_accepts_them() {
    let ((_cluster, home), dir) = (stopped_after_one_command().await, tempfile::tempdir().unwrap());
    backup::of_stopped(&home, Box::new(Adds(1)), dir.path(), Options::default()).unwrap();
    let refusal = restore(dir.path(), 2).unwrap_err();
    fs::write(refusal.split_once("create the empty file ").unwrap().1, "").unwrap();
    assert_eq!(restore(dir.path(), 2), Ok(2));

    // A backup after the upgrade starts from the saved state, so every program can restore it.
    backup::of_stopped(&home, Box::new(Adds(2)), dir.path(), Options::default()).unwrap();
    assert_eq!(restore(dir.path(), 3), Ok(1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_baseline_of_the_benchmark_records_no_outcomes() {
    let mut story = single_replica_after_ten_commands().await;
    let (client, file) =
        (story.cluster.client().await.unwrap(), story.cluster.home(FIRST).unwrap().join("data/outcomes"));
    for is_on in [false, true] {
        outvote_node::probes::set_replay_check(story.cluster.handle(FIRST).unwrap(), is_on).await.unwrap();
        let before = fs::read(&file).unwrap();
        story.write(&client).await;
        assert_eq!(fs::read(&file).unwrap() != before, is_on);
    }
    story.cluster.stop().await;
}

/// Stops the replica at every command, with this message.
struct Stops(String);

impl Application for Stops {
    fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
        state.reader().stop_replica(self.0.clone());
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_program_that_stops_is_refused_even_if_its_message_names_the_database() {
    let (_cluster, home) = stopped_after_one_command().await;
    let message = format!("{} is intact", home.root().join("data/state.redb").display());
    let refusal = check_replay(&home, Box::new(Stops(message.clone()))).unwrap_err().to_string();
    assert!(refusal.contains(&message) && !refusal.contains("failed"), "{refusal}");
}
