//! Closed-loop and open-loop load drivers, which decide when requests start and ensure that all of
//! them finish.

use futures_util::stream::{FuturesUnordered, StreamExt as _};
use std::future::Future;
use std::io;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// The maximum number of queued starts per client. More would mean that the rate is far too high.
const WAITING_STARTS_MAX: usize = 65_536;
/// Starts that are closer together than this are released in groups. Sleeping before each one would
/// cost several percent of the machine's throughput.
const ONE_BY_ONE: Duration = Duration::from_micros(25);
/// The minimum sleep between such groups.
const TOGETHER: Duration = Duration::from_millis(1);

/// Determines when a client's requests start.
#[derive(Debug)]
pub enum Schedule {
    /// A closed loop: a request starts as soon as another finishes, until the given time.
    Closed(Instant),
    /// An open loop: requests start at scheduled times, regardless of earlier ones.
    Open(mpsc::Receiver<Instant>),
}

impl Schedule {
    async fn next(&mut self) -> Option<Instant> {
        match self {
            Self::Closed(until) => Some(Instant::now()).filter(|now| now < until),
            Self::Open(starts) => starts.recv().await,
        }
    }
}

/// Starts a request for each scheduled time, keeping the number in flight within the limit, and
/// waits for all of them. `begin` receives the intended start time.
///
/// # Errors
/// Returns the first error of any request.
pub async fn run<Request, Error>(
    mut schedule: Schedule,
    in_flight: usize,
    mut begin: impl FnMut(Instant) -> Request,
) -> Result<(), Error>
where
    Request: Future<Output = Result<(), Error>>,
{
    if in_flight == 1 {
        // A set of futures would cost an allocation and a second wake-up for each request.
        while let Some(intended) = schedule.next().await {
            begin(intended).await?;
        }
        return Ok(());
    }
    let mut requests = FuturesUnordered::new();
    let mut is_over = false;
    while !(is_over && requests.is_empty()) {
        let has_room = requests.len() < in_flight && !is_over;
        tokio::select! {
            start = schedule.next(), if has_room => match start {
                Some(intended) => requests.push(begin(intended)),
                None => is_over = true,
            },
            Some(ended) = requests.next() => ended?,
        }
    }
    Ok(())
}

/// Distributes evenly spaced start times among the clients until `is_over` returns true. A separate
/// thread generates them, so that slow clients do not delay the schedule.
///
/// # Errors
/// Fails if the thread cannot be spawned.
pub fn open(
    clients: usize,
    starts_per_second: f64,
    is_over: impl Fn(Instant) -> bool + Send + 'static,
) -> io::Result<Vec<Schedule>> {
    let (senders, receivers): (Vec<_>, Vec<_>) =
        (0..clients).map(|_| mpsc::channel(WAITING_STARTS_MAX)).unzip();
    let begun = Instant::now();
    let apart = Duration::from_secs_f64(1.0 / starts_per_second);
    let run = move || {
        for (number, sender) in (0u64..).zip(senders.iter().cycle()) {
            let intended = begun + Duration::from_secs_f64(number as f64 / starts_per_second);
            if is_over(intended) {
                return;
            }
            std::thread::sleep(pause(intended.saturating_duration_since(Instant::now()), apart));
            // A full queue means that the rate is far beyond what commits; waiting keeps every
            // intended start.
            if sender.blocking_send(intended).is_err() {
                return;
            }
        }
    };
    std::thread::Builder::new().name("starts".into()).spawn(run)?;
    Ok(receivers.into_iter().map(Schedule::Open).collect())
}

/// Returns how long to sleep before a start that is `ahead` in the future, if starts are `apart`
/// from each other.
#[must_use]
pub fn pause(ahead: Duration, apart: Duration) -> Duration {
    if ahead.is_zero() || apart >= ONE_BY_ONE { ahead } else { ahead.max(TOGETHER) }
}
