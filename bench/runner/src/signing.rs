//! Measures the cost of signed queries and responses, using pairs of runs with the same simulated
//! web apps and messages.
//!
//! Each web app holds an event stream open. Every two seconds it queries the public rooms, and its
//! own rooms with a query that no other web app shares. In one run of a pair it trusts a single
//! replica's responses, and in the other run everything is signed.

use crate::error::BenchError;
use crate::load::LoadGenerator;
use crate::measurements::{MeasurementFuture, Progress, median};
use crate::pages::{ChatOperations, PagesReport, Plan, ROOM, StreamKind, measure, page_address, people};
use outvote_crypto::KeyPair;
use outvote_testkit::cluster::Cluster;
use outvote_testkit::http::get;
use outvote_types::Domain;
use serde::Serialize;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval_at};

/// How often a web app queries its rooms.
const ASK_EVERY: Duration = Duration::from_secs(2);
/// The pause between runs. A replica notices closed streams within two keep-alives, and frees their
/// slots.
const PAUSE_BETWEEN_RUNS: Duration = Duration::from_millis(2500);

/// What is signed in one run of a pair, and not in the other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum SignedPart {
    /// The answers.
    #[default]
    Answers,
    /// Each web app's query for the public rooms. In the other run, all send identical bytes and
    /// share one response, as unsigned queries do in the demo.
    Queries,
}

/// One run of a pair.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct SigningRun {
    /// The results that the web apps observed.
    pub pages: PagesReport,
    /// The CPU use of the replica that serves them, in percent of one core.
    pub looked_at_percent: f64,
    /// The average CPU use of each other replica.
    pub others_percent: f64,
    /// Queries that got no response.
    pub unanswered: u64,
}

/// `bench --pages --pairs N --output json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct SigningReport {
    /// What the runs differ in.
    pub cost_of: SignedPart,
    /// The runs in which web apps trust one replica or share a query.
    pub unsigned: Vec<SigningRun>,
    /// The corresponding runs in which everything is signed.
    pub signed: Vec<SigningRun>,
}

impl SigningReport {
    /// Formats the medians, and the median difference within a pair.
    #[must_use]
    pub fn to_text(&self) -> String {
        let row = |name: &str, of: fn(&SigningRun) -> f64| {
            let [unsigned, signed] =
                [&self.unsigned, &self.signed].map(|runs| runs.iter().map(of).collect::<Vec<_>>());
            let more: Vec<f64> = signed.iter().zip(&unsigned).map(|(with, without)| with - without).collect();
            format!("\n{name:<38}{:>9.1}{:>9.1}{:>+9.1}", median(&unsigned), median(&signed), median(&more))
        };
        let first = self.signed.first().map(|run| run.pages.clone()).unwrap_or_default();
        let head = format!(
            "{} pages on one of {} replicas, {} messages a second, {} pairs of {:.0} s (load average {:.1})\n{:38} unsigned   signed     more",
            first.pages,
            first.n,
            first.rate,
            self.signed.len(),
            first.seconds,
            first.load_average.1,
            if self.cost_of == SignedPart::Answers { "answers" } else { "questions" }
        );
        let rows = [
            row("replica that they look at, % of a core", |run| run.looked_at_percent),
            row("each other replica, % of a core", |run| run.others_percent),
            row("seen p50, ms", |run| run.pages.seen_ms.p50),
            row("seen p99, ms", |run| run.pages.seen_ms.p99),
            row("messages that a stream left out", |run| run.pages.unseen as f64),
            row("questions without an answer", |run| run.unanswered as f64),
        ];
        head + &rows.concat()
    }
}

/// Measures `pairs` pairs of runs on replicas that run the chat.
///
/// # Errors
/// Fails if the cluster does not respond or refuses a web app.
pub fn signing<'a>(
    cluster: &'a mut Cluster,
    phrases: ChatOperations,
    cost_of: SignedPart,
    plan: Plan,
    pairs: usize,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, SigningReport> {
    Box::pin(async move {
        progress("letting people in");
        let people = people(cluster, phrases).await?;
        let clients = Domain::clients(&cluster.files.committee.committee.cluster_id());
        let address = page_address(cluster)?;
        let mut report = SigningReport { cost_of, ..SigningReport::default() };
        // Alternate which kind runs first, because the state grows from run to run.
        for (run, is_signed) in (1..=2 * pairs).zip([false, true, true, false].into_iter().cycle()) {
            let seconds = (plan.warm_up + plan.measured + PAUSE_BETWEEN_RUNS).as_secs_f64();
            progress(&format!("run {run} of {}, each of {seconds:.0} s at least", 2 * pairs));
            let is_shared = !is_signed && cost_of == SignedPart::Queries;
            let reading = if is_signed || is_shared { StreamKind::Signed } else { StreamKind::Unsigned };
            let paths_of = |((_, key), page): (&(_, Arc<KeyPair>), u32)| {
                let (caller, number) = if is_shared { (&people[0].1, 0) } else { (key, page) };
                let public = (phrases.public_rooms)(caller, &clients, number);
                let asked = [(phrases.own_rooms)(key, &clients, ROOM, page), public];
                asked.map(|query| match reading {
                    StreamKind::Unsigned => format!("/api/v1/ask?question={query}"),
                    StreamKind::Signed => format!("/api/v1/answers?question={query}&from=0"),
                })
            };
            let all: Vec<_> = people.iter().cycle().zip(0u32..).take(plan.pages).map(paths_of).collect();
            let unanswered = Arc::new(AtomicU64::new(0));
            let asking = |pages: &mut LoadGenerator| {
                for (page, paths) in all.into_iter().enumerate() {
                    let first = Instant::now() + ASK_EVERY.mul_f64(page as f64 / plan.pages as f64);
                    pages.add(ask(address.clone(), paths, first, Arc::clone(&unanswered)));
                }
            };
            let (pages, looked_at) =
                measure(cluster, &people, phrases, plan, reading, asking, progress).await?;
            let percent = |seconds: f64| 100.0 * seconds / pages.seconds;
            let others = (pages.cpu_seconds.replicas - looked_at) / (pages.n - 1).max(1) as f64;
            let looked_at_percent = percent(looked_at);
            let others_percent = percent(others);
            let unanswered = unanswered.load(Ordering::Relaxed);
            let runs = if is_signed { &mut report.signed } else { &mut report.unsigned };
            runs.push(SigningRun { pages, looked_at_percent, others_percent, unanswered });
            tokio::time::sleep(PAUSE_BETWEEN_RUNS).await;
        }
        Ok(report)
    })
}

/// Sends a web app's periodic queries forever.
async fn ask(
    address: String,
    paths: [String; 2],
    first: Instant,
    unanswered: Arc<AtomicU64>,
) -> Result<(), BenchError> {
    let mut turns = interval_at(first, ASK_EVERY);
    turns.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        turns.tick().await;
        for path in &paths {
            unanswered.fetch_add(get(&address, path).await.is_err().into(), Ordering::Relaxed);
        }
    }
}
