//! Limits the memory used by clients' partly received and partly sent frames (B1). Without a shared
//! limit, an attacker could leave a maximum-size frame unfinished on every connection and use
//! gigabytes.

use crate::error::TransportError;
use crate::limits::Limits;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// How often a connection with an unfinished frame checks whether it must be closed.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The total size of all clients' unfinished frames in one direction.
pub(crate) type AllUnfinished = Arc<AtomicUsize>;

/// Accounts for one client's partly received frame, or for the batch being sent to it.
#[derive(Debug)]
pub(crate) struct Unfinished {
    /// The bytes received so far, or the size of the whole batch being sent.
    bytes: usize,
    /// The time spent waiting for the client. Time in which the client waited for this node is
    /// excluded.
    waited: Duration,
    all: AllUnfinished,
    all_max: usize,
    time_limit: Duration,
}

impl Unfinished {
    /// Creates the accounting for data received from a client.
    pub(crate) fn new(all: &AllUnfinished, limits: &Limits) -> Self {
        let all_max = limits.unfinished_max;
        let time_limit = limits.unfinished_timeout;
        Self { bytes: 0, waited: Duration::ZERO, all: Arc::clone(all), all_max, time_limit }
    }

    /// Creates the accounting for data sent to a client.
    pub(crate) fn outgoing(all: &AllUnfinished, limits: &Limits) -> Self {
        let all_max = limits.unsent_max;
        let time_limit = limits.stall_timeout;
        Self { bytes: 0, waited: Duration::ZERO, all: Arc::clone(all), all_max, time_limit }
    }

    /// Sets the size of the unfinished data, which is 0 once a frame is complete.
    pub(crate) fn note(&mut self, bytes: usize) {
        if bytes == self.bytes {
            return;
        }
        if self.bytes == 0 {
            self.waited = Duration::ZERO;
        }
        // Subtract first, because briefly counting a large frame twice could disconnect other
        // clients.
        self.all.fetch_sub(self.bytes, Ordering::Relaxed);
        self.all.fetch_add(bytes, Ordering::Relaxed);
        self.bytes = bytes;
    }

    /// Awaits a read. Gives up if the shared limit is exceeded and this client's frame has taken
    /// too long.
    ///
    /// # Errors
    /// Fails if the read fails or is given up.
    pub(crate) async fn read<T>(
        &mut self,
        reading: impl Future<Output = Result<T, TransportError>>,
    ) -> Result<T, TransportError> {
        if self.bytes == 0 {
            return reading.await;
        }
        self.go_on(reading, || {}).await
    }

    /// Awaits a write of `bytes` bytes, and gives up under the same conditions as `read`. Calls
    /// `record_activity` every second, so that a client receiving a long response does not count as
    /// idle.
    ///
    /// # Errors
    /// Fails if the write fails or is given up.
    pub(crate) async fn write(
        &mut self,
        bytes: usize,
        writing: impl Future<Output = Result<(), TransportError>>,
        record_activity: impl Fn(),
    ) -> Result<(), TransportError> {
        self.note(bytes);
        let written = self.go_on(writing, record_activity).await;
        self.note(0);
        written
    }

    async fn go_on<T>(
        &mut self,
        moving: impl Future<Output = Result<T, TransportError>>,
        record_activity: impl Fn(),
    ) -> Result<T, TransportError> {
        let mut moving = pin!(moving);
        loop {
            if self.all.load(Ordering::Relaxed) > self.all_max && self.waited >= self.time_limit {
                let reason =
                    "a large frame was not completed in time, and other connections need the buffer space";
                return Err(io::Error::new(io::ErrorKind::TimedOut, reason).into());
            }
            record_activity();
            let started = Instant::now();
            let moved = tokio::time::timeout(POLL_INTERVAL, moving.as_mut()).await;
            self.waited += started.elapsed();
            if let Ok(moved) = moved {
                return moved;
            }
        }
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        self.note(0);
    }
}

#[cfg(test)]
mod tests {
    use super::{AllUnfinished, Unfinished};
    use crate::{Limits, TransportError};
    use std::future::pending;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::Duration;
    use tokio::time::{sleep, timeout};

    const PATIENCE: Duration = Duration::from_secs(30);

    // P8: a client that sends a lot is not read for a while, possibly for longer than a frame may
    // take.
    #[tokio::test]
    async fn a_client_that_the_replica_throttles_is_not_evicted_for_it() {
        let limits =
            Limits { unfinished_max: 0, unfinished_timeout: Duration::from_millis(10), ..Limits::default() };
        let mut unfinished = Unfinished::new(&AllUnfinished::default(), &limits);
        unfinished.note(1);
        tokio::time::sleep(2 * limits.unfinished_timeout).await;
        assert!(unfinished.read(async { Ok(()) }).await.is_ok(), "nobody listened to it so far");
        let silence = std::future::pending::<Result<(), TransportError>>();
        assert!(unfinished.read(silence).await.is_err(), "now somebody does, and it says nothing");
    }

    // B1: a client that slowly reads a long response is not idle, and is evicted only if too much
    // data is in flight.
    // Faults: F-K12, F-X01
    #[tokio::test]
    #[ignore = "slow"]
    async fn a_client_that_is_receiving_data_is_not_idle() {
        let hasty = Limits { stall_timeout: Duration::from_millis(10), ..Limits::default() };
        let mut told = Unfinished::outgoing(&AllUnfinished::default(), &hasty);
        let uses = AtomicUsize::new(0);
        // At the beginning, and a second later.
        let telling = async {
            while uses.load(Ordering::Relaxed) < 2 {
                sleep(Duration::from_millis(10)).await;
            }
            Ok(())
        };
        let record_activity = || {
            uses.fetch_add(1, Ordering::Relaxed);
        };
        let is_told = timeout(PATIENCE, told.write(1, telling, record_activity)).await;
        is_told.expect("its use is noted again").unwrap();
        let crowded = Limits { unsent_max: 0, ..hasty };
        let mut told = Unfinished::outgoing(&AllUnfinished::default(), &crowded);
        assert!(told.write(1, pending(), || {}).await.is_err(), "others need the room");
    }
}
