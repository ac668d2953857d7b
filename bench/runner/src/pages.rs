//! Measures the chat as its readers see it: many simulated web apps follow one replica while other
//! users write.
//!
//! Each simulated web app holds an event stream open, as a browser does. A message counts as seen
//! when its text arrives.

use crate::document::load_average;
use crate::error::BenchError;
use crate::load::loops::{self, Schedule};
use crate::load::recorder::{Latency, Recorder};
use crate::load::{LoadGenerator, connect, open_sessions, outcome, reach_all};
use crate::measurements::{CpuSeconds, MeasurementFuture, Progress};
use outvote_client::{Client, ClientConfig, Outcome};
use outvote_crypto::KeyPair;
use outvote_testkit::cluster::{Cluster, Usage};
use outvote_testkit::http::get_request;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Blob, Domain, Operation, PublicKey};
use serde::Serialize;
use std::path::Path;
use std::pin::Pin;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// The number of users who write.
const PEOPLE: usize = 20;
pub(crate) const ROOM: &str = "lobby";
/// Pads messages to a typical length.
const PADDING: &str = "is about as long as what people write to each other";
/// The replica that the web apps connect to.
const REPLICA: usize = 0;
/// How long to wait for the last messages.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The kind of event stream that the web apps use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StreamKind {
    /// Unsigned events from one replica, as older web apps use.
    Unsigned,
    /// Signed answers.
    Signed,
}

impl StreamKind {
    /// The numbers of the messages in these events.
    fn numbers(self, events: &str) -> impl Iterator<Item = usize> {
        // In hexadecimal, each digit is preceded by 3, and a space is 20.
        let (begin, before_digit) = match self {
            Self::Unsigned => ("\"text\":\"message ", ""),
            Self::Signed => ("6d65737361676520", "3"),
        };
        events.split(begin).skip(1).filter_map(move |rest| {
            let pieces = rest.as_bytes().chunks(before_digit.len() + 1);
            let digits = pieces.map_while(|piece| {
                char::from(*piece.strip_prefix(before_digit.as_bytes())?.first()?).to_digit(10)
            });
            digits
                .map(|digit| digit as usize)
                .reduce(|number, digit| number.saturating_mul(10).saturating_add(digit))
        })
    }
}

/// A session, its key, and the name that it is to have.
pub type ChatUser = (Client, PublicKey, String);
/// A pending registration of users.
pub type Registrations<'a> = Pin<Box<dyn Future<Output = Result<(), String>> + Send + 'a>>;

/// Builders for the chat's operations and queries, which this crate cannot depend on.
#[derive(Clone, Copy, Debug)]
pub struct ChatOperations {
    /// Registers these sessions and adds them to the lobby, using the invitation link of the
    /// replica in this directory.
    pub register_users: for<'a> fn(&'a Path, &'a [ChatUser]) -> Registrations<'a>,
    /// Builds the hexadecimal query for a user's rooms, as the web app with this number would send
    /// it after reading the given room.
    pub own_rooms: fn(&KeyPair, &Domain, &str, u32) -> String,
    /// Builds the hexadecimal query for the public rooms.
    pub public_rooms: fn(&KeyPair, &Domain, u32) -> String,
    /// Builds an operation that posts a text in a room.
    pub say: fn(&str, &str) -> Vec<u8>,
}

/// The size of the load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The number of simulated web apps.
    pub pages: usize,
    /// Messages per second, over all users.
    pub rate: u64,
    /// The warm-up before the measurement.
    pub warm_up: Duration,
    /// The duration of the measurement.
    pub measured: Duration,
}

/// `bench --pages --output json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct PagesReport {
    /// Replicas.
    pub n: usize,
    /// The number of web apps, all connected to one replica.
    pub pages: usize,
    /// Messages a second.
    pub rate: u64,
    /// The duration of the measurement.
    pub seconds: f64,
    /// Messages that were sent in that time.
    pub sent: u64,
    /// How often a web app missed a message.
    pub unseen: u64,
    /// The latency from a message's intended send time until a web app saw it.
    pub seen_ms: Latency,
    /// The latency until the message's author had a verified result.
    pub answered_ms: Latency,
    /// The resident memory of the replica that serves the web apps: before, at its peak, and at the
    /// end.
    pub rss_mib: [f64; 3],
    /// Processor time.
    pub cpu_seconds: CpuSeconds,
    /// The load average at the start and the end.
    pub load_average: (f64, f64),
}

impl PagesReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let latency = |latency: &Latency| {
            format!("p50 {:.1} ms, p99 {:.1} ms, max {:.1} ms", latency.p50, latency.p99, latency.max)
        };
        format!(
            "{} replicas, {} pages on one of them, {} messages a second for {:.0} s\n\
             seen        {}\n\
             answered    {}\n\
             unseen      {} of {} messages on {} pages\n\
             memory      {:.0} MiB before, {:.0} at the most, {:.0} at the end\n\
             processor   replicas {:.2} s, pages and authors {:.2} s (load average {:.1} -> {:.1})",
            self.n,
            self.pages,
            self.rate,
            self.seconds,
            latency(&self.seen_ms),
            latency(&self.answered_ms),
            self.unseen,
            self.sent,
            self.pages,
            self.rss_mib[0],
            self.rss_mib[1],
            self.rss_mib[2],
            self.cpu_seconds.replicas,
            self.cpu_seconds.clients,
            self.load_average.0,
            self.load_average.1
        )
    }
}

/// When each message should have been sent, by its number.
type Sent = Arc<RwLock<Vec<Instant>>>;

/// Measures on replicas that run the chat.
///
/// # Errors
/// Fails if the cluster does not respond or refuses a web app.
pub fn pages<'a>(
    cluster: &'a mut Cluster,
    phrases: ChatOperations,
    plan: Plan,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, PagesReport> {
    Box::pin(async move {
        progress("letting people in");
        let people = people(cluster, phrases).await?;
        Ok(measure(cluster, &people, phrases, plan, StreamKind::Signed, |_| (), progress).await?.0)
    })
}

/// Performs one run, and also returns the CPU seconds of the replica that serves the web apps.
/// `meanwhile` adds further work once their streams are open.
pub(crate) async fn measure(
    cluster: &mut Cluster,
    people: &[(Client, Arc<KeyPair>)],
    phrases: ChatOperations,
    plan: Plan,
    reading: StreamKind,
    meanwhile: impl FnOnce(&mut LoadGenerator),
    progress: Progress<'_>,
) -> Result<(PagesReport, f64), BenchError> {
    let rss_before = rss_mib(cluster);
    let address = page_address(cluster)?;
    let load_before = load_average();
    let sent = Sent::default();
    // Open all streams before the first message is sent.
    let mut streams = Vec::with_capacity(plan.pages);
    let clients = Domain::clients(&cluster.files.committee.committee.cluster_id());
    for ((_, key), page) in people.iter().cycle().zip(0..).take(plan.pages) {
        streams.push(open_page(&address, reading, &(phrases.own_rooms)(key, &clients, ROOM, page)).await?);
    }
    let from = Instant::now() + plan.warm_up;
    let until = from + plan.measured;
    let seen = Arc::new(Recorder::new(from, until));
    let answered = Arc::new(Recorder::new(from, until));
    let mut looking = LoadGenerator::default();
    let mut writing = LoadGenerator::default();
    for stream in streams {
        looking.add(watch(stream, reading, Arc::clone(&sent), Arc::clone(&seen)));
    }
    meanwhile(&mut looking);
    let schedules = loops::open(PEOPLE, plan.rate as f64, move |intended| intended >= until)?;
    for ((person, _), schedule) in people.iter().cloned().zip(schedules) {
        writing.add(write(person, phrases, schedule, Arc::clone(&sent), Arc::clone(&answered)));
    }
    looking.run_for(plan.warm_up).await?;
    let replicas_before = cluster.usage();
    let clients_before = Usage::of_this_process();
    let looked_at_before = Usage::of(cluster.pid(REPLICA));
    let mut rss_most = rss_before;
    while Instant::now() < until {
        looking.run_for(until.saturating_duration_since(Instant::now()).min(POLL_INTERVAL)).await?;
        cluster.check()?;
        rss_most = rss_most.max(rss_mib(cluster));
        progress(&format!("{} messages sent", answered.count()));
    }
    let replicas = cluster.usage() - replicas_before;
    let clients = Usage::of_this_process() - clients_before;
    let looked_at = Usage::of(cluster.pid(REPLICA)) - looked_at_before;
    writing.finish().await?;
    let sent = answered.timed();
    let end = Instant::now() + DRAIN_TIMEOUT;
    let expected = sent * plan.pages as u64;
    while seen.timed() < expected && Instant::now() < end {
        looking.run_for(Duration::from_millis(10)).await?;
    }
    let report = PagesReport {
        n: cluster.n(),
        pages: plan.pages,
        rate: plan.rate,
        seconds: plan.measured.as_secs_f64(),
        sent,
        unseen: expected.saturating_sub(seen.timed()),
        seen_ms: seen.latency(),
        answered_ms: answered.latency(),
        rss_mib: [rss_before, rss_most, rss_mib(cluster)],
        cpu_seconds: CpuSeconds { replicas: replicas.cpu_seconds, clients: clients.cpu_seconds },
        load_average: (load_before, load_average()),
    };
    Ok((report, looked_at.cpu_seconds))
}

pub(crate) fn page_address(cluster: &Cluster) -> Result<String, BenchError> {
    cluster
        .files
        .committee
        .http
        .get(REPLICA)
        .cloned()
        .ok_or_else(|| BenchError::Cluster("has no page".into()))
}

fn rss_mib(cluster: &Cluster) -> f64 {
    Usage::of(cluster.pid(REPLICA)).rss_mib
}

/// Registers the users and adds them to the lobby.
pub(crate) async fn people(
    cluster: &Cluster,
    phrases: ChatOperations,
) -> Result<Vec<(Client, Arc<KeyPair>)>, BenchError> {
    let client = connect(&cluster.files.committee, ClientConfig::default()).await?;
    reach_all(&client).await?;
    let people = open_sessions(&client, PEOPLE).await?;
    let named = people.iter().zip(0..).map(|((person, key), number): (_, u32)| {
        (person.clone(), key.public_key(), format!("person-{number}"))
    });
    let home = cluster.files.home(REPLICA);
    let named = named.collect::<Vec<_>>();
    (phrases.register_users)(&home, &named)
        .await
        .map_err(|reason| BenchError::Cluster(format!("is closed: {reason}")))?;
    Ok(people)
}

async fn send_message(person: &Client, payload: Vec<u8>) -> Result<Outcome, BenchError> {
    let payload = Blob::new(payload).unwrap_or_default();
    let submission = person.start(vec![Operation { author: None, query: false, payload }]);
    Ok(outcome(person, submission, || ()).await?)
}

/// Posts messages according to the schedule.
async fn write(
    person: Client,
    phrases: ChatOperations,
    schedule: Schedule,
    sent: Sent,
    answered: Arc<Recorder>,
) -> Result<(), BenchError> {
    let write = |intended| {
        let number = {
            let mut sent = sent.write().unwrap_or_else(PoisonError::into_inner);
            sent.push(intended);
            sent.len() - 1
        };
        let person = person.clone();
        let answered = Arc::clone(&answered);
        let payload = (phrases.say)(ROOM, &format!("message {number} {PADDING}"));
        async move {
            match send_message(&person, payload).await? {
                Outcome::Committed(_) => answered.committed(0, intended, Instant::now(), 1),
                other => return Err(BenchError::Cluster(format!("refuses a message: {other:?}"))),
            }
            Ok(())
        }
    };
    loops::run(schedule, NONCE_WINDOW as usize, write).await
}

/// Opens the stream of events.
async fn open_page(address: &str, reading: StreamKind, own_rooms: &str) -> Result<TcpStream, BenchError> {
    let mut stream = TcpStream::connect(address).await?;
    let path = if reading == StreamKind::Signed { "/api/v1/live" } else { "/api/v1/events" };
    let asked =
        get_request(address, &format!("{path}?question={own_rooms}"), "Accept: text/event-stream\r\n");
    stream.write_all(asked.as_bytes()).await?;
    let mut head = [0; 12];
    stream.read_exact(&mut head).await?;
    if head.ends_with(b"200") {
        return Ok(stream);
    }
    Err(BenchError::Cluster(format!("turns a page away: {}", String::from_utf8_lossy(&head))))
}

/// Reads an event stream forever, and records when each message first appears.
async fn watch(
    mut stream: TcpStream,
    reading: StreamKind,
    sent: Sent,
    seen: Arc<Recorder>,
) -> Result<(), BenchError> {
    // Signed answers may overlap.
    let mut buffer = Vec::with_capacity(64 << 10);
    let mut shown = Vec::new();
    while stream.read_buf(&mut buffer).await? > 0 {
        let now = Instant::now();
        // An event ends with its line.
        let Some(end) = buffer.iter().rposition(|byte| *byte == b'\n') else { continue };
        let text = String::from_utf8_lossy(&buffer[..end]);
        for number in reading.numbers(&text) {
            let sent = sent.read().unwrap_or_else(PoisonError::into_inner);
            shown.resize(sent.len(), false);
            if let Some(intended) = sent.get(number)
                && !std::mem::replace(&mut shown[number], true)
            {
                seen.committed(0, *intended, now, 1);
            }
        }
        drop(text);
        buffer.drain(..end);
    }
    Err(BenchError::Cluster("hung up on a page".into()))
}
