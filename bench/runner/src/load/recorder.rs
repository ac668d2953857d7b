//! A recorder shared by all clients of a load. It stores each request's intended start time and its
//! completion time.

use hdrhistogram::Histogram;
use serde::Serialize;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The highest latency that the histogram can distinguish: ten minutes, in microseconds.
const LATENCY_MAX_US: u64 = 600_000_000;
/// The maximum number of stored samples. Later ones are only counted.
const SAMPLES_MAX: usize = 20_000_000;
/// Longer than any load goes on.
const FOREVER: Duration = Duration::from_secs(10 * 365 * 24 * 3600);

/// Latencies in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Latency {
    /// The median.
    pub p50: f64,
    /// The 90th percentile.
    pub p90: f64,
    /// The 99th percentile.
    pub p99: f64,
    /// The slowest.
    pub max: f64,
}

/// One committed request; all times are microseconds since the recorder was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sample {
    /// When it should have started.
    pub intended_us: u64,
    /// When its verified result arrived.
    pub ended_us: u64,
    /// The client's index.
    pub client: u32,
    /// How many operations it held.
    pub operations: u32,
}

/// Collects the results of all clients.
#[derive(Debug)]
pub struct Recorder {
    begun: Instant,
    from: Instant,
    until: Instant,
    keeps_samples: bool,
    inner: Mutex<Inner>,
}

#[derive(Debug)]
struct Inner {
    histogram: Histogram<u64>,
    samples: Vec<Sample>,
    committed: u64,
    refused: u64,
    first_refusal: Option<String>,
    deadlines_passed: u64,
}

impl Recorder {
    /// Creates a recorder that counts requests in the given period.
    #[must_use]
    pub fn new(from: Instant, until: Instant) -> Self {
        let Ok(histogram) = Histogram::new_with_bounds(1, LATENCY_MAX_US, 3) else {
            unreachable!("the bounds are constants that a histogram takes");
        };
        let inner = Inner {
            histogram,
            samples: Vec::new(),
            committed: 0,
            refused: 0,
            first_refusal: None,
            deadlines_passed: 0,
        };
        Self { begun: Instant::now(), from, until, keeps_samples: false, inner: Mutex::new(inner) }
    }

    /// Creates a recorder that counts from now on, and stores a sample for each request.
    #[must_use]
    pub fn with_samples() -> Self {
        let now = Instant::now();
        Self { keeps_samples: true, begun: now, ..Self::new(now, now + FOREVER) }
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        // Counters stay valid even if a holder panicked.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Converts an instant to microseconds since the recorder was created.
    #[must_use]
    pub fn at(&self, moment: Instant) -> u64 {
        micros(moment.saturating_duration_since(self.begun))
    }

    /// Returns the microseconds since the recorder was created.
    #[must_use]
    pub fn now(&self) -> u64 {
        self.at(Instant::now())
    }

    /// Records a committed request. Throughput counts the requests that end in the period, and
    /// latency those that were scheduled in it, so that a stall is charged to every request that it
    /// delayed.
    pub fn committed(&self, client: usize, intended: Instant, now: Instant, operations: usize) {
        let mut inner = self.inner();
        if now >= self.from && now < self.until {
            inner.committed += operations as u64;
        }
        if intended >= self.from && intended < self.until {
            let us = micros(now.saturating_duration_since(intended));
            // The bound lies beyond every client's deadline; saturating keeps the sample.
            inner.histogram.saturating_record_n(us.max(1), operations as u64);
        }
        if self.keeps_samples && inner.samples.len() < SAMPLES_MAX {
            let client = client as u32;
            let operations = operations as u32;
            inner.samples.push(Sample {
                intended_us: self.at(intended),
                ended_us: self.at(now),
                client,
                operations,
            });
        }
    }

    /// Records a refused request. Refusals during the warm-up are ignored.
    pub fn refused(&self, reason: &str) {
        if Instant::now() >= self.from {
            let mut inner = self.inner();
            inner.refused += 1;
            inner.first_refusal.get_or_insert_with(|| reason.to_owned());
        }
    }

    /// Records that a request timed out and was retried.
    pub fn deadline_passed(&self) {
        self.inner().deadlines_passed += 1;
    }

    /// Operations that committed in the span so far.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.inner().committed
    }

    /// Operations that should have started in the span, and committed until now.
    #[must_use]
    pub fn timed(&self) -> u64 {
        self.inner().histogram.len()
    }

    /// Requests that were refused, and the first reason.
    #[must_use]
    pub fn refusals(&self) -> (u64, Option<String>) {
        let inner = self.inner();
        (inner.refused, inner.first_refusal.clone())
    }

    /// How often a deadline passed.
    #[must_use]
    pub fn deadlines_passed(&self) -> u64 {
        self.inner().deadlines_passed
    }

    /// The latencies.
    #[must_use]
    pub fn latency(&self) -> Latency {
        let inner = self.inner();
        let at = |quantile: f64| milliseconds(inner.histogram.value_at_quantile(quantile));
        Latency { p50: at(0.5), p90: at(0.9), p99: at(0.99), max: milliseconds(inner.histogram.max()) }
    }

    /// All samples so far that ended at this moment or later.
    #[must_use]
    pub fn samples_since(&self, us: u64) -> Vec<Sample> {
        let inner = self.inner();
        // Samples are almost sorted by end time. The margin covers the delay between reading the
        // clock and taking the lock.
        let first = inner.samples.partition_point(|sample| sample.ended_us.saturating_add(10_000) < us);
        inner.samples[first..].iter().filter(|sample| sample.ended_us >= us).copied().collect()
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

fn milliseconds(us: u64) -> f64 {
    us as f64 / 1000.0
}
