//! `outvote bench`: measures a cluster of real processes in a temporary folder.

use super::TempDir;
use crate::application::App;
use crate::connection::{multi_thread_runtime, runtime};
use crate::failure::{Failure, STOPPED};
use crate::output::{Output, note};
use clap::{Args, ValueEnum};
use outvote::KeyPair;
use outvote_bench::library::{self, watched_scan};
use outvote_bench::load::keys::Keys;
use outvote_bench::load::{ReadCall, idle_watches};
use outvote_bench::{
    BenchError, ChatOperations, LeaderFault, Options, PagesPlan, ReadsPlan, Signatures, SignedPart, reclaim,
};
use outvote_chat::{ChatOperation, ChatQuestion, MAX_PAGE, ReadMark};
use outvote_operator::cluster_dir::{ClusterDir, ClusterSettings, check_ports};
use outvote_operator::common::stopping::unless_stopped;
use outvote_operator::mode_option::ModeOption;
use outvote_testkit::cluster::{Cluster, ClusterFiles};
use outvote_types::{BoundedVec, Domain, WallTime};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The default number of messages per second for `--pages`.
const MESSAGES_PER_SECOND: u64 = 200;
/// The default number of writing clients.
const CLIENTS: usize = 64;
/// The chat operations and queries that `--pages` uses to simulate users and their browsers.
pub(super) const PHRASES: ChatOperations = ChatOperations {
    register_users: |home, people| Box::pin(outvote_chat::register_users(home, people)),
    say: |room, text| ChatOperation::Post { room: room.into(), text: text.into() }.encode(),
    own_rooms: |person, clients, room, page| {
        let seen = BoundedVec::truncated(vec![ReadMark { room: room.into(), next: u64::MAX }]);
        of_page(&ChatQuestion::MyRooms { seen, limit: MAX_PAGE }, person, clients, page)
    },
    public_rooms: |person, clients, page| {
        of_page(&ChatQuestion::Rooms { as_key: None, after: None, limit: MAX_PAGE }, person, clients, page)
    },
};
/// The longest allowed measurement: one day.
const SECONDS_MAX: u64 = 86_400;

/// Measures the throughput and latency of real processes, with TLS, fsync and verification of every
/// reply.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote bench --clients 256 --payload 256 --seconds 10 --output json\n\
     \x20        outvote bench --kill-leader 5       (time from killing the leader to the next commit)\n\
     \x20        outvote bench --readers 64          (reads; add --clients for concurrent writes)\n\
     \x20        outvote bench --idle 30             (resource usage of an idle cluster)\n\
     \x20        outvote bench --library             (automatic batching, and typed commands)\n\
     \x20        outvote bench --upload 100          (upload time and memory for a 100 MiB file)\n\
    \x20        outvote bench --pages 500           (time until 500 browsers see a chat message)")]
pub(crate) struct Bench {
    /// The size of each operation in bytes.
    #[arg(long, default_value_t = 256)]
    payload: usize,
    /// The keys that are written: `fixed` overwrites 16,384 keys, while `random` and `growing`
    /// write a new key each time, in random or ascending order.
    #[arg(long, default_value = "fixed")]
    keys: Keys,
    /// Measures a public application instead of a private one.
    #[arg(long, conflicts_with_all = ["pages", "library", "watched_scan", "upload", "reclaim"])]
    public: bool,
    /// The number of writing clients, each with its own signing key. Defaults to 64, or to none
    /// with --readers.
    #[arg(long)]
    clients: Option<usize>,
    /// How many requests each client keeps in flight (closed loop).
    #[arg(long, default_value_t = 1)]
    in_flight: usize,
    /// The duration of the measurement in seconds.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=SECONDS_MAX))]
    seconds: u64,
    /// How many seconds the load runs before the measurement starts.
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u64).range(..=SECONDS_MAX))]
    warm_up: u64,
    /// A fixed limit on the requests per batch. Defaults to the replicas' own limit, which is 50
    /// and grows under load.
    #[arg(long)]
    batch_max: Option<usize>,
    /// Whether clients sign each operation separately, sign an envelope (a request with several
    /// operations), or leave batching to the library. With `automatic`, the clients are callers of
    /// `execute`, and those on one set of connections share a key.
    #[arg(long, value_enum, default_value_t = Signed::Each)]
    signatures: Signed,
    /// The number of operations per request with `--signatures envelope`.
    #[arg(long, default_value_t = 50)]
    envelope_ops: usize,
    /// Sends this many operations per second (open loop). Latency is measured from each operation's
    /// scheduled start.
    #[arg(long)]
    rate: Option<u64>,
    /// How many sets of connections to the replicas the clients share. Defaults to one per 128
    /// clients.
    #[arg(long)]
    connections: Option<usize>,
    /// Uses the lines of this file as the operations' payloads.
    #[arg(long)]
    data: Option<PathBuf>,
    /// Also profiles the CPU with Linux `perf`, by kind of work: verifying, signing, hashing,
    /// encoding, copying and so on.
    #[arg(long)]
    kinds: bool,
    /// The number of replicas. Defaults to 4, or 3 with `--mode federated`.
    #[arg(long)]
    replicas: Option<usize>,
    /// Limits each replica to this percentage of a CPU core, to imitate machines of that size.
    /// Clients are not limited. Requires permission to create Linux cgroups.
    #[arg(long, value_name = "PERCENT", value_parser = clap::value_parser!(u16).range(10..=6400))]
    share: Option<u16>,
    /// Runs the replicas with this `outvote` program, to compare two builds under the same load.
    #[arg(long, value_name = "PATH", conflicts_with = "library")]
    program: Option<PathBuf>,
    /// The first replica's HTTP port. The others use the following ports, and each replica's peer
    /// port is 100 higher.
    #[arg(long, default_value_t = 24_000)]
    port: u16,
    /// The fault tolerance mode of the cluster.
    #[arg(long, value_enum, default_value_t = ModeOption::Byzantine)]
    mode: ModeOption,
    /// Measures failover instead: kills the leader with SIGKILL this many times (5 if no number is
    /// given), and times the next commit.
    #[arg(long, value_name = "TIMES", num_args = 0..=1, default_missing_value = "5", conflicts_with_all = ["freeze_leader", "first_commit", "idle"], value_parser = clap::value_parser!(u16).range(1..))]
    kill_leader: Option<u16>,
    /// Like --kill-leader, but freezes the leader with SIGSTOP, so that its connections stay open
    /// while it sends nothing.
    #[arg(long, value_name = "TIMES", num_args = 0..=1, default_missing_value = "5", conflicts_with_all = ["first_commit", "idle"], value_parser = clap::value_parser!(u16).range(1..))]
    freeze_leader: Option<u16>,
    /// Measures the time from an empty directory to the first commit instead.
    #[arg(long, conflicts_with = "idle")]
    first_commit: bool,
    /// Measures the resource usage of an idle cluster instead, for this many seconds.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=SECONDS_MAX))]
    idle: Option<u64>,
    /// Shows a timeline of one operation instead, including the system calls that `strace` records.
    #[arg(long, conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "pages"])]
    timeline: bool,
    /// Measures the chat instead: this many simulated browsers (500 if no number is given) watch
    /// one replica while users send --rate messages per second (200 by default).
    #[arg(long, value_name = "PAGES", num_args = 0..=1, default_missing_value = "500", conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle"], value_parser = clap::value_parser!(u16).range(1..))]
    pages: Option<u16>,
    /// With --pages: measures the cost of signing responses, using this many pairs of runs with and
    /// without signatures.
    #[arg(long, requires = "pages", value_parser = clap::value_parser!(u16).range(1..))]
    pairs: Option<u16>,
    /// With --pairs: measures the cost of signing queries instead of responses.
    #[arg(long, requires = "pairs")]
    questions: bool,
    /// Measures reads instead: this many readers each query one key after another, while any
    /// --clients write other keys.
    #[arg(long, conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "timeline", "pages", "rate", "kinds"], value_parser = clap::value_parser!(u16).range(1..=20_000))]
    readers: Option<u16>,
    /// Keeps this many watches of other keys open while the writes are measured.
    #[arg(long, default_value_t = 0, conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "timeline", "pages", "readers", "library", "upload"], value_parser = clap::value_parser!(u16).range(..=5_000))]
    watchers: u16,
    /// With --readers: how up to date each read must be.
    #[arg(long, value_enum, default_value_t = Reads::Latest, requires = "readers")]
    reads: Reads,
    /// With --readers: has each response signed separately, so that it can be passed on as a proof.
    #[arg(long, requires = "readers")]
    proofs: bool,
    /// Measures the library instead: automatic batching against batching by hand, and the typed
    /// layer against bytes, in this many rounds of 30 seconds (7 if no number is given). Other
    /// settings are ignored.
    #[arg(long, value_name = "ROUNDS", num_args = 0..=1, default_missing_value = "7", conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "timeline", "pages", "readers"], value_parser = clap::value_parser!(u16).range(1..))]
    library: Option<u16>,
    /// Measures writes beside a watched search of this many rows instead (100,000 if no number is
    /// given). Settings other than --seconds are ignored.
    #[arg(long, value_name = "ROWS", num_args = 0..=1, default_missing_value = "100000", conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "timeline", "pages", "readers", "library", "upload", "watchers", "program"], value_parser = clap::value_parser!(u32).range(1000..=10_000_000))]
    watched_scan: Option<u32>,
    /// Measures the upload of a file of this many MiB instead (100 if no number is given): its time
    /// compared with writing the copies to disk, and the replicas' memory.
    #[arg(long, value_name = "MIB", num_args = 0..=1, default_missing_value = "100", conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "timeline", "pages", "readers", "library", "share"], value_parser = clap::value_parser!(u8).range(1..=128))]
    upload: Option<u8>,
    /// Measures writes and memory while the replicas erase old history instead. --seconds becomes
    /// their `limits.forget_after`.
    #[arg(long, conflicts_with_all = ["kill_leader", "freeze_leader", "first_commit", "idle", "timeline", "pages", "readers", "library", "upload", "watchers", "watched_scan", "share", "rate"])]
    reclaim: bool,
    /// With --upload: measures how much the upload delays messages on uplinks of this many Mbit/s.
    /// Requires permission to create Linux network namespaces.
    #[arg(long, value_name = "MBIT", requires = "upload", value_parser = clap::value_parser!(u32).range(1..=10_000))]
    uplink: Option<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Reads {
    /// Includes every write that was confirmed to any client before the read.
    Latest,
    /// Includes every write that this client has already seen.
    Agreed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Signed {
    Each,
    Envelope,
    Automatic,
}

/// Signs a query for one simulated browser. The expiry time is far in the future, so the query
/// stays valid, and it differs per browser, so their queries are distinct.
fn of_page(query: &ChatQuestion, person: &KeyPair, clients: &Domain, page: u32) -> String {
    hex::encode(query.signed(person, clients, WallTime(u64::MAX - u64::from(page))).encode())
}

/// Converts a benchmark error into the command's failure.
pub(super) fn failure_of(error: impl Into<BenchError>) -> Failure {
    match error.into() {
        error @ BenchError::Option { .. } => Failure::usage(error),
        other => Failure::failed(other),
    }
}

fn measure_library(rounds: usize, output: Output) -> Result<(), Failure> {
    let runtime = multi_thread_runtime()?;
    let clusters = library::Clusters::start().map_err(failure_of)?;
    let measuring = library::measure(&clusters, library::Plan::with_rounds(rounds), &note);
    let report = runtime.block_on(unless_stopped(async { measuring.await.map_err(failure_of) }));
    clusters.stop();
    output.print(&report?, library::LibraryReport::to_text)
}

fn measure_watched_scan(rows: u32, seconds: u64, output: Output) -> Result<(), Failure> {
    let measuring = watched_scan::measure(rows, Duration::from_secs(seconds));
    let variants =
        multi_thread_runtime()?.block_on(unless_stopped(async { measuring.await.map_err(failure_of) }));
    output.print(&variants?, |variants| watched_scan::to_text(variants))
}

impl Bench {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        if let Some(rows) = self.watched_scan {
            return measure_watched_scan(rows, self.seconds, output);
        }
        if let Some(rounds) = self.library {
            return measure_library(rounds.into(), output);
        }
        let options = self.options();
        options.check().map_err(failure_of)?;
        if self.readers.is_some() && self.signatures == Signed::Automatic {
            return Err(Failure::usage(
                "`--signatures automatic` measures only writes. Leave out `--readers`",
            ));
        }
        if self.uplink.is_some() {
            outvote_bench::uploads::enter_network(self.replica_count()).map_err(failure_of)?;
        }
        // A single client gets a single-threaded runtime, as in the other commands. More threads
        // would wake each other for every message and distort the measurement.
        let is_alone =
            self.readers.map_or(options.clients == 1, |readers| readers == 1 && self.writers().is_none());
        let runtime = if is_alone { runtime()? } else { multi_thread_runtime()? };
        let dir = TempDir::of("bench");
        let done = runtime.block_on(unless_stopped(self.measure(&options, dir.path(), output)));
        // Keep the directory only if the replicas started, because otherwise it has no logs that
        // explain the failure.
        let has_logs = dir.path().join("replica-0.log").exists();
        if has_logs && done.as_ref().is_err_and(|failure| failure.code() != STOPPED) {
            note(&format!("the replicas' logs are kept in {}", dir.path().display()));
            std::mem::forget(dir);
        }
        done
    }

    const fn application(&self) -> App {
        match (self.pages, self.public) {
            (Some(_), _) => App::Chat,
            (None, true) => App::PublicKv,
            (None, false) => App::Kv,
        }
    }

    fn replica_count(&self) -> usize {
        self.replicas.unwrap_or(self.mode.default_replicas())
    }

    fn falls(&self) -> Option<(usize, LeaderFault)> {
        let frozen = self.freeze_leader.map(|times| (times, LeaderFault::Frozen));
        let killed = self.kill_leader.map(|times| (times, LeaderFault::Killed));
        killed.or(frozen).map(|(times, fall)| (usize::from(times), fall))
    }

    /// Returns the requested number of writers. With `--readers`, 0 is the same as omitting
    /// `--clients`.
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
            Signed::Automatic => Signatures::Automatic,
        };
        let clients = self.writers().unwrap_or(CLIENTS);
        Options {
            payload_bytes: self.payload,
            keys: self.keys,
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

    fn create_cluster(&self, root: &Path) -> Result<ClusterFiles, Failure> {
        let dir = ClusterDir::new(root);
        let replicas = self.replica_count();
        let cluster_settings = ClusterSettings {
            mode: self.mode.into(),
            rules: outvote_chat::NEWEST_RULES,
            ..ClusterSettings::of(replicas, self.port)
        };
        let committee = dir.create(cluster_settings)?;
        // If the quorum needs every replica, nothing would commit after the leader fails.
        if self.falls().is_some() && committee.committee.quorum().is_ok_and(|quorum| quorum.away() == 0) {
            return Err(Failure::usage(format!(
                "a cluster of {replicas} cannot survive the loss of its leader. Use `--replicas 3` or more"
            )));
        }
        check_ports(&dir.listen_addresses(None)?)?;
        Ok(ClusterFiles { folder: root.into(), committee })
    }

    async fn measure(&self, options: &Options, root: &Path, output: Output) -> Result<(), Failure> {
        let started = Instant::now();
        let files = self.create_cluster(root)?;
        let committee = files.committee.clone();
        let program = self.program.clone().map_or_else(std::env::current_exe, Ok).map_err(Failure::failed)?;
        if let Some(mib) = self.upload {
            return super::uploads::measure(&program, files, mib.into(), self.uplink, output).await;
        }
        if self.reclaim {
            let report = reclaim::measure(&program, files, options, &note).await.map_err(failure_of)?;
            return output.print(&report, reclaim::ReclaimReport::to_text);
        }
        // These measurements use the replicas' default settings.
        let is_default =
            self.falls().is_some() || self.first_commit || self.idle.is_some() || self.pages.is_some();
        if !is_default {
            files.set_all(&options.settings()).map_err(failure_of)?;
        }
        let app = self.application().word();
        let mut cluster =
            Cluster::start_with_cpu_limit(&program, app, files, self.share).map_err(failure_of)?;
        let progress: &(dyn Fn(&str) + Sync) = &note;
        if self.first_commit {
            let report = outvote_bench::first_commit(&cluster, started).await.map_err(failure_of)?;
            output.print(&report, |report| report.to_text())?;
        } else if let Some(seconds) = self.idle {
            let seconds = Duration::from_secs(seconds);
            let report = outvote_bench::idle(&mut cluster, seconds, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.to_text())?;
        } else if let Some(plan) = self.reads() {
            let run = outvote_bench::reads(&mut cluster, options, plan, progress);
            output.print(&run.await.map_err(failure_of)?, |report| report.to_text())?;
        } else if self.timeline {
            let report = outvote_bench::timeline(&cluster, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.to_text())?;
        } else if let Some((times, fall)) = self.falls() {
            let report =
                outvote_bench::failover(&mut cluster, times, fall, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.to_text())?;
        } else if let Some(pages) = self.pages.map(usize::from) {
            let rate = self.rate.unwrap_or(MESSAGES_PER_SECOND);
            let plan = PagesPlan { pages, rate, warm_up: options.warm_up, measured: options.measured };
            if let Some(pairs) = self.pairs.map(usize::from) {
                let cost_of = if self.questions { SignedPart::Queries } else { SignedPart::Answers };
                let pairs = outvote_bench::signing(&mut cluster, PHRASES, cost_of, plan, pairs, progress);
                output.print(&pairs.await.map_err(failure_of)?, |report| report.to_text())?;
            } else {
                let run = outvote_bench::pages(&mut cluster, PHRASES, plan, progress);
                output.print(&run.await.map_err(failure_of)?, |report| report.to_text())?;
            }
        } else {
            let _watches = idle_watches(&committee, self.watchers.into()).await.map_err(failure_of)?;
            let report =
                outvote_bench::throughput(&mut cluster, options, progress).await.map_err(failure_of)?;
            output.print(&report, |report| report.to_text())?;
        }
        cluster.stop().await;
        Ok(())
    }
}
