//! Closed-loop and open-loop load drivers, which decide when requests start and ensure that all of
//! them finish.

use futures_util::stream::{FuturesUnordered, StreamExt as _};
use std::future::Future;
use std::io;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// Intended starts that wait for one client at most; beyond it the rate is hopeless.
const WAITING_STARTS_MAX: usize = 65_536;
/// Starts that follow one another more quickly are handed out together: to sleep before each would
/// cost as much as a few hundredths of what this machine's replicas can do, and that is not what is
/// measured.
const ONE_BY_ONE: Duration = Duration::from_micros(25);
/// How long is slept at least then.
const TOGETHER: Duration = Duration::from_millis(1);

/// When a client's requests begin.
#[derive(Debug)]
pub enum Schedule {
    /// As soon as another one has ended, until then.
    Closed(Instant),
    /// When they should, however the others fare.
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

/// Begins a request for each start as soon as fewer than `under_way` are, and sees all of them to
/// their end. `begin` is told when its request should have started.
///
/// # Errors
/// The first of a request.
pub async fn run<Request, Error>(
    mut schedule: Schedule,
    under_way: usize,
    mut begin: impl FnMut(Instant) -> Request,
) -> Result<(), Error>
where
    Request: Future<Output = Result<(), Error>>,
{
    let mut requests = FuturesUnordered::new();
    let mut is_over = false;
    while !(is_over && requests.is_empty()) {
        let has_room = requests.len() < under_way && !is_over;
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

/// Hands out intended starts to so many clients in turn, at an even rate, until one of them is
/// over: from a thread of its own, whose clock does not wait for the clients.
///
/// # Errors
/// When the system gives no thread.
pub fn open(
    clients: usize,
    starts_per_second: f64,
    is_over: impl Fn(Instant) -> bool + Send + 'static,
) -> io::Result<Vec<Schedule>> {
    let (senders, receivers): (Vec<_>, Vec<_>) =
        (0..clients).map(|_| mpsc::channel(WAITING_STARTS_MAX)).unzip();
    let (begun, apart) = (Instant::now(), Duration::from_secs_f64(1.0 / starts_per_second));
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

/// How long to sleep before a start that is so far ahead, where one follows the other after
/// `apart`.
#[must_use]
pub fn pause(ahead: Duration, apart: Duration) -> Duration {
    if ahead.is_zero() || apart >= ONE_BY_ONE { ahead } else { ahead.max(TOGETHER) }
}
