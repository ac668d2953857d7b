//! Measures how much one client's watched search of a whole table delays another client's writes.
//! Every write changes the search's response, so the replicas search all the time.

use super::callers::{failed, new_client};
use super::clusters::start;
use crate::document::table;
use crate::error::BenchError;
use crate::measurements::{MeasurementFuture, median};
use outvote::prelude::*;
use serde::Serialize;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::time::sleep;

const MESSAGES: Table<u32, String> = Table::new("messages");
const ROWS_PER_COMMAND: u32 = 1000;
/// The pause after each write. Without it, the writes between two searches would dominate the
/// median.
const WRITE_PAUSE: Duration = Duration::from_millis(20);
/// The replicas count as idle once no search has run for this long.
const QUIET: Duration = Duration::from_millis(200);

#[derive(Clone)]
struct Search {
    has_query_threads: bool,
    /// The numbers of searches that have started and that have ended, on all replicas.
    searches: Arc<[AtomicUsize; 2]>,
}

impl StateMachine for Search {
    const PRIVATE: bool = false;

    /// The key of the first message to store, and the number of messages.
    type Command = (u32, u32);
    type Output = ();
    type Query = String;
    type Response = u64;
    type Error = ();

    fn apply(&self, _: &Context, (first, count): (u32, u32), state: &mut StateWriter<'_>) -> Result<(), ()> {
        for key in first..first + count {
            MESSAGES.insert(
                state,
                &key,
                &format!("We go to the hut on Friday, so bring bread and cheese. {key}"),
            );
        }
        Ok(())
    }

    fn query(&self, word: String, state: &StateReader<'_>) -> Result<u64, ()> {
        self.searches[0].fetch_add(1, Ordering::SeqCst);
        let found = MESSAGES.iter(state).filter(|(_, text)| text.contains(&word)).count();
        self.searches[1].fetch_add(1, Ordering::SeqCst);
        Ok(found as u64)
    }

    fn clone_for_queries(&self) -> Option<Self> {
        self.has_query_threads.then(|| self.clone())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES);
    }
}

impl Search {
    /// Waits until the replicas are idle, and returns the number of their searches so far.
    async fn settle(&self) -> usize {
        loop {
            let ended = self.searches[1].load(Ordering::SeqCst);
            sleep(QUIET).await;
            if self.searches[0].load(Ordering::SeqCst) == ended {
                return ended;
            }
        }
    }
}

/// The results for one way of running queries.
#[derive(Clone, Debug, Serialize)]
pub struct Variant {
    /// Whether the application implements `clone_for_queries`.
    pub has_query_threads: bool,
    /// The median and the mean latency of a write, before and after the watch.
    pub alone_ms: (f64, f64),
    /// The same beside the watch.
    pub watched_ms: (f64, f64),
    /// The number of searches on all replicas together.
    pub searches: usize,
    /// The number of changed responses that the watching client received.
    pub updates: usize,
}

/// Measures a table of `rows` rows, with and without query threads. Each variant writes for `phase`
/// beside the watch, and for a quarter of that before and after it.
///
/// # Errors
/// Fails if a cluster cannot be started, or if a command or the first search fails.
pub fn measure(rows: u32, phase: Duration) -> MeasurementFuture<'static, Vec<Variant>> {
    Box::pin(async move {
        let mut variants = Vec::new();
        for has_query_threads in [true, false] {
            let search = Search { has_query_threads, searches: Arc::default() };
            let application = search.clone().into_application();
            let cluster = start(move || application.clone()).await?;
            let variant = measure_variant(&cluster, &search, rows, phase).await;
            cluster.stop().await;
            variants.push(variant?);
        }
        Ok(variants)
    })
}

async fn measure_variant(
    cluster: &Cluster,
    search: &Search,
    rows: u32,
    phase: Duration,
) -> Result<Variant, BenchError> {
    let mut writer = Writer { client: new_client(cluster).await?.typed(), rows: 0 };
    while writer.rows < rows {
        writer.add(ROWS_PER_COMMAND.min(rows - writer.rows)).await?;
    }
    // Let the replicas finish storing those rows.
    writer.latencies_ms(phase / 4).await?;
    let mut alone = writer.latencies_ms(phase / 4).await?;

    let mut watch = new_client(cluster).await?.typed::<Search>().watch("cheese".into());
    watch
        .next()
        .await
        .transpose()
        .map_err(|error| BenchError::Cluster(format!("did not search: {error}")))?;
    let mut updates = 0;
    let watching = async {
        while let Some(response) = watch.next().await {
            updates += usize::from(response.is_ok());
        }
    };
    let watched = tokio::select! {
        latencies = writer.latencies_ms(phase) => latencies?,
        () = watching => return Err(BenchError::Cluster("ended the watch".into())),
    };
    drop(watch);
    let searches = search.settle().await;
    alone.extend(writer.latencies_ms(phase / 4).await?);

    let [alone_ms, watched_ms] =
        [alone, watched].map(|all| (median(&all), all.iter().sum::<f64>() / all.len() as f64));
    Ok(Variant { has_query_threads: search.has_query_threads, alone_ms, watched_ms, searches, updates })
}

struct Writer {
    client: TypedClient<Search>,
    rows: u32,
}

impl Writer {
    async fn add(&mut self, count: u32) -> Result<(), BenchError> {
        self.client.execute((self.rows, count)).await.map_err(failed)?;
        self.rows += count;
        Ok(())
    }

    async fn latencies_ms(&mut self, duration: Duration) -> Result<Vec<f64>, BenchError> {
        let until = Instant::now() + duration;
        let mut latencies = Vec::new();
        while latencies.is_empty() || Instant::now() < until {
            let started = Instant::now();
            self.add(1).await?;
            latencies.push(started.elapsed().as_secs_f64() * 1e3);
            sleep(WRITE_PAUSE).await;
        }
        Ok(latencies)
    }
}

/// Formats the results as a Markdown table.
#[must_use]
pub fn to_text(variants: &[Variant]) -> String {
    let head = [
        "Queries run on",
        "Median write (mean)",
        "Beside the watch",
        "Ratio of medians",
        "Searches",
        "Updates",
    ];
    let latency = |(median, mean): (f64, f64)| format!("{median:.1} ms ({mean:.1})");
    let cells = |variant: &Variant| {
        vec![
            if variant.has_query_threads { "Query threads" } else { "The execution thread" }.into(),
            latency(variant.alone_ms),
            latency(variant.watched_ms),
            format!("{:.2}", variant.watched_ms.0 / variant.alone_ms.0),
            variant.searches.to_string(),
            variant.updates.to_string(),
        ]
    };
    table(&head, variants.iter().map(cells)).trim_end().into()
}
