//! `outvote bench`: measures a cluster of real processes in a temporary folder.

use super::TemporaryFolder;
use crate::cluster_folder::{ClusterFolder, Founding, check_ports};
use crate::connection::{runtime, wide_runtime};
use crate::failure::{Failure, STOPPED};
use crate::output::{Output, note};
use crate::stopping::unless_stopped;
use crate::trust::Trust;
use clap::{Args, ValueEnum};
use outvote::KeyPair;
use outvote_bench::cluster::{Cluster, ClusterFiles};
use outvote_bench::load::ReadCall;
use outvote_bench::{BenchError, CostOf, Fall, Options, PagesPlan, Phrases, ReadsPlan, Signatures};
use outvote_chat::{ChatOperation, ChatQuestion, MAX_PAGE, ReadMark};
use outvote_types::{BoundedVec, Domain, WallTime};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Messages a second that people write for `--pages`, unless told otherwise.
const MESSAGES_PER_SECOND: u64 = 200;
/// Clients that write, unless told otherwise.
const CLIENTS: usize = 64;
/// What people do there, and what their pages ask.
const PHRASES: Phrases = Phrases {
    let_in: |home, people| Box::pin(outvote_chat::let_in(home, people)),
    say: |room, text| ChatOperation::Post { room: room.into(), text: text.into() }.encode(),
    own_rooms: |person, clients, room, page| {
        let seen = BoundedVec::truncated(vec![ReadMark { room: room.into(), next: u64::MAX }]);
        of_page(&ChatQuestion::MyRooms { seen, limit: MAX_PAGE }, person, clients, page)
    },
    public_rooms: |person, clients, page| {
        of_page(&ChatQuestion::Rooms { as_key: None, after: None, limit: MAX_PAGE }, person, clients, page)
    },
};
/// A day is the longest measurement.
const SECONDS_MAX: u64 = 86_400;

/// Measures throughput and latency of real processes: TLS, fsync, every answer checked.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote bench --clients 256 --payload 256 --seconds 10 --output json\n\
    \x20        outvote bench --kill-leader 5       (SIGKILL of the leader to the next commit)\n\
    \x20        outvote bench --readers 64          (reads; with --clients while others write)\n\
    \x20        outvote bench --idle 30             (what an idle cluster costs)\n\
    \x20        outvote bench --pages 500           (from send to seen, on pages that look at the chat)")]
pub(crate) struct Bench {
    /// Bytes of an operation.
    #[arg(long, default_value_t = 256)]
    payload: usize,
    /// Clients, each with a signing key of its own; 64 unless told otherwise, and none with
    /// --readers.
    #[arg(long)]
    clients: Option<usize>,
    /// Requests of each client in flight (closed loop).
    #[arg(long, default_value_t = 1)]
    in_flight: usize,
    /// How long is measured.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=SECONDS_MAX))]
    seconds: u64,
    /// How long the load runs before, in seconds.
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u64).range(..=SECONDS_MAX))]
    warm_up: u64,
    /// Requests in a batch at most, under load too; the replicas' default (50, more under load)
    /// unless told.
    #[arg(long)]
    batch_max: Option<usize>,
    /// Whether each operation is signed, or an envelope of several.
    #[arg(long, value_enum, default_value_t = Signed::Each)]
    signatures: Signed,
    /// Operations in an envelope.
    #[arg(long, default_value_t = 50)]
    envelope_ops: usize,
    /// An open loop of so many operations a second; latency runs from the intended start.
    #[arg(long)]
    rate: Option<u64>,
    /// Sets of links to the replicas that the clients share; one for every 128 clients unless told
    /// otherwise.
    #[arg(long)]
    connections: Option<usize>,
    /// A file whose lines are the operations' contents.
    #[arg(long)]
    data: Option<PathBuf>,
    /// Also samples what the processors do, by Linux's `perf`: verify, sign, hash, encode, copy,
    /// and so on.
    #[arg(long)]
    kinds: bool,
    /// How many replicas; 4 unless told otherwise, and 3 with `--mode federated`.
    #[arg(long)]
    replicas: Option<usize>,
    /// Holds each replica to so many percent of a core, as if it had a machine of that size; the
    /// clients are not held. It takes Linux's control groups, and the right to make some.
    #[arg(long, value_name = "PERCENT", value_parser = clap::value_parser!(u16).range(10..=6400))]
    share: Option<u16>,
    /// The first replica's page; the others' ports follow, and the links lie 100 above.
    #[arg(long, default_value_t = 24_000)]
    port: u16,
    /// The kind of trust among the replicas.
    #[arg(long, value_enum, default_value_t = Trust::Byzantine)]
    mode: Trust,
    /// Kills the leader with SIGKILL so many times instead, and measures the time to the next
    /// commit.
    #[arg(long, value_name = "TIMES", num_args = 0..=1, default_missing_value = "5", conflicts_with_all = ["freeze_leader", "first_commit", "idle"], value_parser = clap::value_parser!(u16).range(1..))]
    kill_leader: Option<u16>,
    /// The same with a leader that freezes (SIGSTOP): its connections stay open, and it says
    /// nothing more.
    #[arg(long, value_name = "TIMES", num_args = 0..=1, default_missing_value = "5", conflicts_with_all = ["first_commit", "idle"], value_parser = clap::value_parser!(u16).range(1..))]
    freeze_leader: Option<u16>,
    /// Measures the time from an empty folder to the first commit instead.
    #[arg(long, conflicts_with = "idle")]
    first_commit: bool,
    /// Measures what an idle cluster costs instead, for so many seconds.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=SECONDS_MAX))]
    idle: Option<u64>,
    /// Shows the way of one operation instead, step by step, and what it asks of the kernel, by
    /// `strace`.
    #[arg(long, conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "pages"])]
    timeline: bool,
    /// Measures the chat instead: so many pages look at one replica while people write --rate
    /// messages a second, 200 unless told.
    #[arg(long, value_name = "PAGES", num_args = 0..=1, default_missing_value = "500", conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle"], value_parser = clap::value_parser!(u16).range(1..))]
    pages: Option<u16>,
    /// With --pages: measures what signed answers cost, in so many pairs of runs with and without.
    #[arg(long, requires = "pages", value_parser = clap::value_parser!(u16).range(1..))]
    pairs: Option<u16>,
    /// With --pairs: measures what signed questions cost instead.
    #[arg(long, requires = "pairs")]
    questions: bool,
    /// Measures reads instead: so many readers ask for one key after the other, while --clients
    /// write other keys.
    #[arg(long, conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "timeline", "pages", "rate", "kinds"], value_parser = clap::value_parser!(u16).range(1..=20_000))]
    readers: Option<u16>,
    /// With --readers: what an answer shows.
    #[arg(long, value_enum, default_value_t = Reads::Latest, requires = "readers")]
    reads: Reads,
    /// With --readers: each answer is signed by itself, so that it can be handed on.
    #[arg(long, requires = "readers")]
    proofs: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Reads {
    /// All that anybody was told before.
    Latest,
    /// All that this client has seen.
    Agreed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Signed {
    Each,
    Envelope,
}

/// A time that never comes keeps a question good, and tells one page's from another's.
fn of_page(question: &ChatQuestion, person: &KeyPair, clients: &Domain, page: u32) -> String {
    hex::encode(question.signed(person, clients, WallTime(u64::MAX - u64::from(page))).encode())
}

/// A measurement's error as the failure of its command.
pub(super) fn failure_of(error: BenchError) -> Failure {
    match error {
        BenchError::Option { .. } => Failure::usage(error),
        other => Failure::failed(other),
    }
}

impl Bench {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let options = self.options();
        options.check().map_err(failure_of)?;
        // A client that is alone has one thread, as in the commands that have one client: more of
        // them would wake each other for each message, and that would be measured as well.
        let is_alone =
            self.readers.map_or(options.clients == 1, |readers| readers == 1 && self.writers().is_none());
        let runtime = if is_alone { runtime()? } else { wide_runtime()? };
        let folder = TemporaryFolder::of("bench");
        let done = runtime.block_on(unless_stopped(self.measure(&options, folder.path(), output)));
        // What went wrong before there was any replica, none of them knows.
        let has_words = folder.path().join("replica-0.log").exists();
        if has_words && done.as_ref().is_err_and(|failure| failure.code() != STOPPED) {
            note(&format!("what the replicas said is kept in {}", folder.path().display()));
            std::mem::forget(folder);
        }
        done
    }

    fn falls(&self) -> Option<(usize, Fall)> {
        let frozen = self.freeze_leader.map(|times| (times, Fall::Frozen));
        let killed = self.kill_leader.map(|times| (times, Fall::Killed));
        killed.or(frozen).map(|(times, fall)| (usize::from(times), fall))
    }

    /// The clients that were asked for. Beside readers, 0 is as good as none.
    fn writers(&self) -> Option<usize> {
        self.clients.filter(|clients| *clients > 0 || self.readers.is_none())
    }

    fn reads(&self) -> Option<ReadsPlan> {
        let readers = usize::from(self.readers?);
        let connections = self.connections.unwrap_or_else(|| Options::connections_for(readers));
        let call = ReadCall { is_latest: self.reads == Reads::Latest, has_proof: self.proofs };
        Some(ReadsPlan { readers, connections, call, has_writers: self.writers().is_some() })
    }

    fn options(&self) -> Options {
        let signatures = match self.signatures {
            Signed::Each => Signatures::Each,
            Signed::Envelope => Signatures::Envelope(self.envelope_ops),
        };
        let clients = self.writers().unwrap_or(CLIENTS);
        Options {
            payload_bytes: self.payload,
            clients,
            in_flight: self.in_flight,
            connections: self.connections.unwrap_or_else(|| Options::connections_for(clients)),
            measured: Duration::from_secs(self.seconds),
            warm_up: Duration::from_secs(self.warm_up),
            batch_max: self.batch_max,
            signatures,
            rate: self.rate,
            data: self.data.clone(),
            kinds: self.kinds,
        }
    }

    async fn measure(&self, options: &Options, root: &Path, output: Output) -> Result<(), Failure> {
        let begun = Instant::now();
        let folder = ClusterFolder::new(root);
        let replicas = self.replicas.unwrap_or(self.mode.usual_replicas());
        let founding = Founding { mode: self.mode.into(), ..Founding::of(replicas, self.port) };
        let committee = folder.create(founding)?;
        // Without any one of them nothing is agreed: there would be no next commit.
        if self.falls().is_some() && committee.committee.quorum().is_ok_and(|quorum| quorum.away() == 0) {
            return Err(Failure::usage(format!(
                "none of {replicas} replicas may be away: a leader is lost with `--replicas 3` or more"
            )));
        }
        check_ports(&folder.listens(None)?)?;
        let files = ClusterFiles { folder: root.into(), committee };
        // What is measured with default settings keeps them.
        let is_default =
            self.falls().is_some() || self.first_commit || self.idle.is_some() || self.pages.is_some();
        if !is_default {
            files.set_all(&options.settings()).map_err(failure_of)?;
        }
        let program = std::env::current_exe().map_err(Failure::failed)?;
        let app = if self.pages.is_some() { "chat" } else { "kv" };
        let mut cluster = Cluster::start_held(&program, app, files, self.share).map_err(failure_of)?;
        let progress: &(dyn Fn(&str) + Sync) = &note;
        if self.first_commit {
            let report = outvote_bench::first_commit(&cluster, begun).await.map_err(failure_of)?;
            output.print(&report, |report| report.in_words())?;
        } else if let Some(seconds) = self.idle {
            let seconds = Duration::from_secs(seconds);
            let report = outvote_bench::idle(&mut cluster, seconds, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.in_words())?;
        } else if let Some(plan) = self.reads() {
            let run = outvote_bench::reads(&mut cluster, options, plan, progress);
            output.print(&run.await.map_err(failure_of)?, |report| report.in_words())?;
        } else if self.timeline {
            let report = outvote_bench::timeline(&cluster, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.in_words())?;
        } else if let Some((times, fall)) = self.falls() {
            let report =
                outvote_bench::failover(&mut cluster, times, fall, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.in_words())?;
        } else if let Some(pages) = self.pages.map(usize::from) {
            let rate = self.rate.unwrap_or(MESSAGES_PER_SECOND);
            let plan = PagesPlan { pages, rate, warm_up: options.warm_up, measured: options.measured };
            if let Some(pairs) = self.pairs.map(usize::from) {
                let cost_of = if self.questions { CostOf::Questions } else { CostOf::Answers };
                let pairs = outvote_bench::signing(&mut cluster, (PHRASES, cost_of), plan, pairs, progress);
                output.print(&pairs.await.map_err(failure_of)?, |report| report.in_words())?;
            } else {
                let run = outvote_bench::pages(&mut cluster, PHRASES, plan, progress);
                output.print(&run.await.map_err(failure_of)?, |report| report.in_words())?;
            }
        } else {
            let report =
                outvote_bench::throughput(&mut cluster, options, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.in_words())?;
        }
        cluster.stop().await;
        Ok(())
    }
}
