//! Test fixture: a cluster whose membership changes, with writers that record their results.
#![allow(clippy::print_stdout, reason = "a test that fails says how all stand")]

use crate::support::{PATIENCE, until};
use outvote::application::Logic;
use outvote::client::untyped::Outcome;
use outvote::committee::ReplicaId;
use outvote::membership::{Learner, MembershipChangeRequest};
use outvote::protocol::Nonce;
use outvote::replica::Status;
use outvote::replica::status::Standing;
use outvote::testing::ClusterBuilder;
use outvote::{
    Answer, Application, Client, Cluster, CommitteeFile, Context, Digest, KeyPair, Mode, NodeHandle,
    StateReader, StateWriter,
};
use outvote_testkit::{holds_within_async, raise_open_file_limit};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// Records each operation's ordinal, block and committee.
pub(super) struct Journal;

impl Application for Journal {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let count =
            state.get(b"count").map_or(0, |bytes| u64::from_le_bytes(bytes[..].try_into().unwrap())) + 1;
        let epoch = state.reader().members().unwrap().committee.epoch().0;
        let line = [count, context.sequence.0, epoch].map(u64::to_le_bytes).concat();
        state.put(b"count", &count.to_le_bytes());
        state.put(operation, &line);
        Answer::done(line)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(query).map(|line| line.to_vec()).unwrap_or_default())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// An operation and its confirmed result.
type Acknowledged = (Vec<u8>, Answer);

pub(super) struct Fleet {
    pub(super) cluster: Cluster,
    machines: u16,
    writers: Vec<JoinHandle<(Vec<Acknowledged>, Duration)>>,
    is_writing: Arc<AtomicBool>,
    written: Arc<AtomicU64>,
    acknowledged: Vec<Acknowledged>,
}

impl Fleet {
    pub(super) async fn of(count: u16, mode: Mode) -> Self {
        Self::start(count, Cluster::of(count.into()).mode(mode)).await
    }

    pub(super) async fn start(machines: u16, builder: ClusterBuilder) -> Self {
        raise_open_file_limit();
        if std::env::var_os("OUTVOTE_TEST_LOG").is_some() {
            let _ = tracing_subscriber::fmt().with_test_writer().try_init();
        }
        let cluster = builder.start(|| Journal).await.expect("started");
        let (writers, is_writing, written, acknowledged) = Default::default();
        Self { cluster, machines, writers, is_writing, written, acknowledged }
    }

    pub(super) fn handle(&self, machine: u16) -> &NodeHandle {
        self.cluster.handle(ReplicaId(machine)).expect("running")
    }

    pub(super) fn report(&self, machine: u16) -> Status {
        self.handle(machine).report()
    }

    pub(super) fn data(&self, machine: u16) -> PathBuf {
        self.cluster.home(ReplicaId(machine)).unwrap().join("data")
    }

    pub(super) fn has_key(&self, machine: u16) -> bool {
        self.data(machine).with_file_name("keys/consensus.key").exists()
    }

    /// Returns whether a member reports that it may vote.
    pub(super) fn may_vote(&self, machine: u16) -> Option<bool> {
        let report = self.report(machine);
        report.replicas.get(usize::from(report.me)).filter(|_| report.standing == Standing::Member)?.may_vote
    }

    fn running(&self) -> impl Iterator<Item = u16> {
        (0..self.machines).filter(|machine| self.cluster.handle(ReplicaId(*machine)).is_some())
    }

    /// The running machines that the latest committee names.
    pub(super) fn members(&self) -> Vec<u16> {
        self.running().filter(|machine| self.place_of(*machine).is_some()).collect()
    }

    fn place_of(&self, machine: u16) -> Option<ReplicaId> {
        let key =
            outvote::NodeDir::new(self.cluster.home(ReplicaId(machine))?).keys().ok()?.consensus.public_key();
        let members = &self.cluster.committee().committee.members;
        Some(ReplicaId(members.iter().position(|member| member.consensus_key == key)?.try_into().unwrap()))
    }

    pub(super) async fn add_machine(&mut self) -> (u16, Learner) {
        let (id, newcomer) = self.cluster.add_machine().await.expect("a newcomer starts");
        self.machines += 1;
        assert_eq!((self.report(id.0).standing, self.handle(id.0).place()), (Standing::Newcomer, None));
        (id.0, newcomer)
    }

    pub(super) async fn kill(&mut self, machine: u16) {
        self.cluster.kill_replica(ReplicaId(machine)).await.unwrap();
    }

    pub(super) async fn restart(&mut self, machine: u16) {
        self.kill(machine).await;
        self.cluster.start_replica(ReplicaId(machine)).await.expect("starts again");
    }

    /// Proposes a change, approves it with exactly a quorum of operators, and returns the next
    /// epoch.
    pub(super) async fn agree(&self, mode: Option<Mode>, leave: &[u16], come: Vec<Learner>) -> u64 {
        let members = self.members();
        let epoch = self.cluster.committee().committee.epoch().0;
        self.until_entered(&members, epoch).await;
        let leave = leave.iter().map(|machine| self.place_of(*machine).unwrap()).collect();
        // In a cluster of one, the proposer's own approval may end the epoch.
        let quorum = self.report(members[0]).quorum;
        let id = self
            .handle(members[0])
            .propose_change(MembershipChangeRequest { mode, leave, come })
            .expect("allowed");
        for machine in &members[1..quorum] {
            until("the change is known", || self.handle(*machine).approve_change(id).is_ok()).await;
        }
        epoch + 1
    }

    /// Removes these machines and adds new ones. Returns the numbers of the new machines.
    pub(super) async fn change(&mut self, mode: Option<Mode>, leave: &[u16], count: usize) -> Vec<u16> {
        let mut machines = Vec::new();
        let mut come = Vec::new();
        for _ in 0..count {
            let (machine, newcomer) = self.add_machine().await;
            machines.push(machine);
            come.push(newcomer);
        }
        let epoch = self.agree(mode, leave, come).await;
        self.until_changed(epoch).await;
        machines
    }

    /// Waits until all running members have entered this epoch.
    pub(super) async fn until_changed(&self, epoch: u64) {
        self.until("the members change", || self.cluster.committee().committee.epoch().0 >= epoch).await;
        self.until_entered(&self.members(), epoch).await;
    }

    pub(super) async fn until_entered(&self, machines: &[u16], epoch: u64) {
        let has_entered =
            |machine: &u16| self.report(*machine).epoch == epoch && self.may_vote(*machine).is_some();
        self.until(&format!("{machines:?} enter epoch {epoch}"), || machines.iter().all(has_entered)).await;
    }

    /// Waits for a condition, and prints every machine's status if it times out.
    pub(super) async fn until(&self, what: &str, mut holds: impl FnMut() -> bool) {
        if !holds_within_async(2 * PATIENCE, async || holds()).await {
            for report in self.running().map(|machine| self.report(machine)) {
                let own = report.replicas.get(usize::from(report.me));
                println!("{:?} in {}: {:?}\n  {own:?}", report.standing, report.epoch, report.changes);
            }
            panic!("not in time: {what}");
        }
    }

    pub(super) fn begin_writing(&mut self, writers: usize) {
        self.is_writing.store(true, Ordering::SeqCst);
        for _ in 0..writers {
            let goes_on = Arc::clone(&self.is_writing);
            let written = Arc::clone(&self.written);
            self.writers.push(tokio::spawn(write(self.cluster.committee().clone(), goes_on, written)));
        }
    }

    /// Waits until this many more operations are acknowledged.
    pub(super) async fn until_written(&self, more: u64) {
        let goal = self.written.load(Ordering::SeqCst) + more;
        self.until("operations are acknowledged", || self.written.load(Ordering::SeqCst) >= goal).await;
    }

    /// Stops the writers, and returns the longest time that any of them waited.
    pub(super) async fn end_writing(&mut self) -> Duration {
        self.is_writing.store(false, Ordering::SeqCst);
        self.until("the writers end", || self.writers.iter().all(JoinHandle::is_finished)).await;
        let mut longest = Duration::ZERO;
        for writer in std::mem::take(&mut self.writers) {
            let (acknowledged, pause) = writer.await.unwrap();
            self.acknowledged.extend(acknowledged);
            longest = longest.max(pause);
        }
        longest
    }

    /// Executes `count` operations one after another.
    pub(super) async fn write(&mut self, count: u64) {
        self.begin_writing(1);
        self.until_written(count).await;
        self.end_writing().await;
    }

    /// Waits until this machine has executed every acknowledged operation. Other machines may have
    /// sent the results.
    pub(super) async fn until_executed(&self, machine: u16) {
        let last = self.acknowledged.iter().map(|(_, answer)| field(answer, 1)).max().unwrap();
        self.until("it has executed all", || self.handle(machine).last_executed().borrow().0 >= last).await;
    }

    /// Checks that every member has each acknowledged operation once, at the position that its
    /// writer was given.
    pub(super) async fn assert_nothing_lost(mut self) {
        self.end_writing().await;
        let count = Answer::done((self.acknowledged.len() as u64).to_le_bytes().to_vec());
        for machine in self.members() {
            let handle = self.handle(machine);
            self.until_executed(machine).await;
            for (operation, answer) in self.acknowledged.iter().chain([&(b"count".to_vec(), count.clone())]) {
                let found = handle.query(operation.clone()).await.expect("answers").1;
                assert_eq!(found, *answer, "{} at machine {machine}", String::from_utf8_lossy(operation));
            }
        }
        self.cluster.stop().await;
    }
}

fn field(answer: &Answer, index: usize) -> u64 {
    let Answer::Done(line) = answer else { panic!("refused: {answer:?}") };
    u64::from_le_bytes(line[8 * index..][..8].try_into().unwrap())
}

/// Submits one operation after the other, through one client that follows the changes by itself
/// (H22).
async fn write(
    committee: CommitteeFile,
    goes_on: Arc<AtomicBool>,
    written: Arc<AtomicU64>,
) -> (Vec<Acknowledged>, Duration) {
    let key = Arc::new(KeyPair::generate().unwrap());
    let builder =
        Client::builder(committee).identity_at(key.clone(), Nonce(1)).connect_timeout(Duration::MAX);
    let client = builder.connect().await.unwrap();
    let mut acknowledged = Vec::new();
    let mut longest = Duration::ZERO;
    for number in (1..).take_while(|_| goes_on.load(Ordering::SeqCst)) {
        let payload = format!("{:.8} {number}", Digest(key.public_key().0).to_hex()).into_bytes();
        let begun = Instant::now();
        let mut finished = client.submit_bytes(payload.clone()).await.unwrap();
        let answer = loop {
            match finished.outcome {
                Outcome::Committed(done) => break done.answer().unwrap().clone(),
                Outcome::Pending => finished = client.retry(finished.ticket).await.unwrap(),
                Outcome::Rejected(why) => panic!("rejected: {why:?}"),
            }
        };
        if !acknowledged.is_empty() {
            longest = longest.max(begun.elapsed());
        }
        acknowledged.push((payload, answer));
        written.fetch_add(1, Ordering::SeqCst);
        // Leave CPU time for the replicas.
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    (acknowledged, longest)
}

/// Replaces the directory `to` with a copy of `from`.
pub(super) fn copy_folder(from: &Path, to: &Path) {
    let _ = std::fs::remove_dir_all(to);
    crate::disks::copy(from, to);
}
