//! The history recorder shared by all clients of a load.

use crate::history::{HistoryOperation, Response};
use outvote_bench::attack::metrics::{Span, latency_ms};
use outvote_bench::load::recorder::{Recorder, Sample};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A question outside of the agreed order about a key that one client alone writes, counting up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CertifiedRead {
    /// Who asked.
    pub client: u32,
    /// The count that it knew to be stored when it asked.
    pub least: u64,
    /// The count that it had asked to store when the answer came.
    pub most: u64,
    /// The answer.
    pub found: u64,
}

/// What a load left behind.
#[derive(Clone, Debug, Default)]
pub struct RecordedHistory {
    /// Every operation, those of unknown outcome too.
    pub history: Vec<HistoryOperation>,
    /// When those that ended should have started, and when they ended.
    pub samples: Vec<Sample>,
    /// The certified reads.
    pub reads: Vec<CertifiedRead>,
    /// What clients met that they must not meet.
    pub problems: Vec<String>,
}

/// Shared by all clients.
#[derive(Debug)]
pub struct HistoryRecorder {
    begun: Instant,
    latencies: Recorder,
    kept: Mutex<RecordedHistory>,
}

impl HistoryRecorder {
    /// Begins now.
    #[must_use]
    pub fn begin() -> Self {
        Self { begun: Instant::now(), latencies: Recorder::with_samples(), kept: Mutex::default() }
    }

    fn kept(&self) -> MutexGuard<'_, RecordedHistory> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Nanoseconds since it began.
    #[must_use]
    pub fn now(&self) -> u64 {
        // Saturating: five hundred years are enough.
        u64::try_from(self.begun.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    /// An operation is asked for; its number.
    pub fn invoked(&self, mut entry: HistoryOperation) -> usize {
        let mut kept = self.kept();
        entry.invoked = self.now();
        kept.history.push(entry);
        kept.history.len() - 1
    }

    /// It came back. It should have started at `intended`, whatever waited for what.
    pub fn returned(&self, number: usize, intended: Instant, back: Response) {
        let mut kept = self.kept();
        let ended = self.now();
        let Some(entry) = kept.history.get_mut(number) else { return };
        entry.returned = Some((ended, back));
        self.latencies.committed(entry.client as usize, intended, Instant::now(), 1);
    }

    /// A certified read was answered.
    pub fn read(&self, read: CertifiedRead) {
        self.kept().reads.push(read);
    }

    /// Something that must not be.
    pub fn problem(&self, what: String) {
        self.kept().problems.push(what);
    }

    /// Operations that ended so far.
    #[must_use]
    pub fn ended(&self) -> u64 {
        self.latencies.count()
    }

    /// Whether an operation that was asked for after this moment has ended.
    #[must_use]
    pub fn serves_since(&self, moment: u64) -> bool {
        let kept = self.kept();
        let mut later = kept.history.iter().rev().take_while(|entry| entry.invoked >= moment);
        later.any(|entry| entry.returned.is_some())
    }

    /// Everything.
    #[must_use]
    pub fn keep(&self) -> RecordedHistory {
        RecordedHistory { samples: self.latencies.samples_since(0), ..self.kept().clone() }
    }
}

impl RecordedHistory {
    /// Operations of unknown outcome.
    #[must_use]
    pub fn unknown(&self) -> usize {
        self.history.iter().filter(|entry| entry.returned.is_none()).count()
    }

    /// The longest time in which nothing ended, between the first and the last end.
    #[must_use]
    pub fn worst_gap(&self) -> Duration {
        let mut ends: Vec<u64> = self.samples.iter().map(|sample| sample.ended_us).collect();
        ends.sort_unstable();
        let gaps = ends.iter().zip(ends.iter().skip(1)).map(|(one, next)| next - one);
        Duration::from_micros(gaps.max().unwrap_or_default())
    }

    /// A quantile of the latencies of what should have started between these moments, so that
    /// waiting for one's turn counts.
    #[must_use]
    pub fn latency(&self, quantile: f64, from: u64, until: u64) -> Duration {
        let span = Span::new(from / 1000, until / 1000);
        Duration::from_secs_f64(latency_ms(&self.samples, span, quantile).unwrap_or_default() / 1000.0)
    }

    /// Certified reads that are older than what the client knew, or newer than what it asked for.
    #[must_use]
    pub fn invalid_reads(&self) -> Vec<CertifiedRead> {
        let is_wrong = |read: &&CertifiedRead| !(read.least..=read.most).contains(&read.found);
        self.reads.iter().filter(is_wrong).copied().collect()
    }
}
