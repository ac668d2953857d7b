//! Forwards the bytes of one direction of one connection, applying the configured faults.

use super::conditions::{Conditions, Direction, Flow};
use super::control::{Settings, Shared};
use super::random::Random;
use std::collections::VecDeque;
use std::io;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// The maximum size of one read.
const READ_BYTES: usize = 16 * 1024;
/// The maximum number of bytes queued in one direction of a connection. Reading pauses at this
/// limit.
const QUEUED_BYTES_MAX: usize = 4 << 20;
/// A rate-limited stream is split into about this many writes per second.
const PACES_PER_SECOND: u64 = 50;

/// A direction ended abnormally, so the connection must be reset.
pub(crate) struct RelayError;

impl From<io::Error> for RelayError {
    fn from(_: io::Error) -> Self {
        Self
    }
}

/// The bytes of one read, and the time at which they may be sent.
struct Chunk {
    due: Instant,
    bytes: Vec<u8>,
    sent: usize,
}

/// Moves bytes from `reader` to `writer` until the end of the stream.
pub(crate) struct Relay<'a> {
    shared: &'a Shared,
    direction: Direction,
    settings: watch::Receiver<Settings>,
    random: Random,
    queue: VecDeque<Chunk>,
    queued: usize,
    /// The distance in bytes to the next flipped bit.
    until_flip: Option<u64>,
    has_discarded: bool,
    begun: Instant,
}

impl<'a> Relay<'a> {
    pub(crate) fn new(shared: &'a Shared, direction: Direction, seed: u64) -> Self {
        Self {
            shared,
            direction,
            settings: shared.settings.clone(),
            random: Random::new(seed),
            queue: VecDeque::new(),
            queued: 0,
            until_flip: None,
            has_discarded: false,
            begun: Instant::now(),
        }
    }

    /// Runs until all bytes and the end of the stream have been forwarded.
    pub(crate) async fn run(
        mut self,
        mut reader: ReadHalf<'_>,
        mut writer: WriteHalf<'_>,
    ) -> Result<(), RelayError> {
        let mut buffer = vec![0; READ_BYTES];
        let mut is_over = false;
        loop {
            let conditions = *self.settings.borrow_and_update().link.conditions(self.direction);
            if self.has_discarded && conditions.flow != Flow::Discarded {
                return Err(RelayError);
            }
            // While discarding, keep the connection open whatever its ends do, as a black hole
            // would.
            if is_over && self.queue.is_empty() && conditions.flow != Flow::Discarded {
                return Ok(writer.shutdown().await?);
            }
            let reads = !is_over
                && match conditions.flow {
                    Flow::Open => self.queued < QUEUED_BYTES_MAX,
                    Flow::Stalled => false,
                    Flow::Discarded => true,
                };
            let next = self.queue.front().filter(|_| conditions.flow == Flow::Open);
            let next = next.map(|piece| (piece, self.leaves_at(piece, &conditions)));
            let writes = next.is_some();
            let write = async {
                let Some((piece, at)) = next else { return Ok(0) };
                sleep_until(at).await;
                let rest = &piece.bytes[piece.sent..];
                writer.write(&rest[..rest.len().min(segment(&conditions))]).await
            };
            tokio::select! {
                // The control was dropped, so reset the connection.
                changed = self.settings.changed() => if changed.is_err() { return Err(RelayError) },
                read = reader.read(&mut buffer), if reads => match read {
                    // The peer's close is discarded, like its data.
                    Ok(0) | Err(_) if conditions.flow == Flow::Discarded => {
                        is_over = true;
                        self.has_discarded = true;
                    }
                    Ok(0) => is_over = true,
                    Ok(count) => self.take(&buffer[..count], &conditions),
                    Err(_) => return Err(RelayError),
                },
                written = write, if writes => self.passed(written?, &conditions),
            }
        }
    }

    /// Queues received bytes, applying the faults.
    fn take(&mut self, bytes: &[u8], conditions: &Conditions) {
        if conditions.flow == Flow::Discarded {
            self.has_discarded = true;
            self.shared.counters.discarded.fetch_add(bytes.len() as u64, Ordering::Relaxed);
            return;
        }
        let mut bytes = bytes.to_vec();
        if let Some(mean) = conditions.flip_every {
            self.flip(&mut bytes, mean);
        }
        let mut due = Instant::now() + self.random.delay(conditions.delay);
        if let Some(period) = conditions.burst_period {
            due = self.next_burst(due, period);
        }
        self.queued += bytes.len();
        self.queue.push_back(Chunk { due, bytes, sent: 0 });
    }

    fn flip(&mut self, bytes: &mut [u8], mean: u64) {
        let mut at = self.until_flip.take().unwrap_or_else(|| self.random.gap(mean));
        while let Some(byte) = usize::try_from(at - 1).ok().and_then(|index| bytes.get_mut(index)) {
            *byte ^= 1 << (self.random.next() % 8);
            self.shared.counters.flipped.fetch_add(1, Ordering::Relaxed);
            at = at.saturating_add(self.random.gap(mean));
        }
        self.until_flip = Some(at - bytes.len() as u64);
    }

    /// Returns the time of the first burst at or after `due`.
    fn next_burst(&self, due: Instant, period: Duration) -> Instant {
        let period_ns = period.as_nanos().max(1);
        let passed = due.saturating_duration_since(self.begun).as_nanos();
        let late = u64::try_from((period_ns - passed % period_ns) % period_ns).unwrap_or(0);
        due + Duration::from_nanos(late)
    }

    fn leaves_at(&self, piece: &Chunk, conditions: &Conditions) -> Instant {
        let free_at = conditions.bytes_per_second.and_then(|_| self.shared.free_at(self.direction));
        free_at.map_or(piece.due, |free_at| free_at.max(piece.due))
    }

    /// Records that `count` bytes of the first chunk were sent.
    fn passed(&mut self, count: usize, conditions: &Conditions) {
        let counters = &self.shared.counters;
        counters.bytes[self.direction as usize].fetch_add(count as u64, Ordering::Relaxed);
        counters.segments.fetch_add(1, Ordering::Relaxed);
        if let Some(rate) = conditions.bytes_per_second {
            self.shared.occupy(self.direction, count, rate);
        }
        self.queued -= count;
        if let Some(piece) = self.queue.front_mut() {
            piece.sent += count;
            if piece.sent == piece.bytes.len() {
                self.queue.pop_front();
            }
        }
    }
}

/// Returns the maximum size of one write.
fn segment(conditions: &Conditions) -> usize {
    let paced = conditions
        .bytes_per_second
        .map(|rate| usize::try_from(rate / PACES_PER_SECOND).unwrap_or(usize::MAX));
    conditions.slice.unwrap_or(usize::MAX).min(paced.unwrap_or(usize::MAX)).max(1)
}
