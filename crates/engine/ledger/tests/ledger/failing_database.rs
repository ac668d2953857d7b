//! Tests database failures: no wrong data becomes durable, and a restart recovers.

use crate::common::{Bench, Words, config, open, request};
use crate::digest::replay;
use outvote_ledger::{
    Backend, BackendError, BackendSnapshot, ExecutionError, Executor, MemoryBackend, Value, Writes,
};
use outvote_types::Block;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

/// A backend that fails as a full disk does.
pub(crate) struct Failing {
    inner: MemoryBackend,
    countdown: Arc<AtomicU32>,
    loses_flushes: bool,
    has_lost_a_flush: bool,
}

impl Failing {
    /// Fails its `countdown`-th access and all later ones.
    fn after(inner: MemoryBackend, countdown: Arc<AtomicU32>) -> Self {
        Self { inner, countdown, loses_flushes: false, has_lost_a_flush: false }
    }

    /// Begins commits that fail later.
    pub(crate) fn after_a_flush_begins(inner: MemoryBackend) -> Self {
        Self { loses_flushes: true, ..Self::after(inner, Arc::new(AtomicU32::new(u32::MAX))) }
    }

    fn spend(&self) -> Result<(), BackendError> {
        self.countdown
            .try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1))
            .map(|_| ())
            .map_err(|_| BackendError("no space left on the device".into()))
    }
}

impl Backend for Failing {
    fn hashes_per_row(&self) -> u8 {
        self.inner.hashes_per_row()
    }
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError> {
        self.spend()?;
        self.inner.get(key)
    }
    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        self.spend()?;
        self.inner.range_rev(from, to, limit)
    }
    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError> {
        self.spend()?;
        Backend::range(&self.inner, from, to, limit)
    }
    fn commit(&mut self, writes: Writes) -> Result<(), BackendError> {
        self.spend()?;
        self.inner.commit(writes)
    }
    fn begin_commit(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.has_lost_a_flush = self.loses_flushes;
        if self.loses_flushes { Ok(()) } else { self.commit(Arc::unwrap_or_clone(writes)) }
    }
    fn is_flush_done(&mut self) -> Result<bool, BackendError> {
        self.wait_for_flush().map(|()| true)
    }
    fn wait_for_flush(&mut self) -> Result<(), BackendError> {
        if self.has_lost_a_flush { Err(BackendError("no space left on the device".into())) } else { Ok(()) }
    }
    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        self.spend()?;
        self.inner.snapshot()
    }
    fn set_savepoint(&mut self) -> Result<(), BackendError> {
        self.spend()?;
        self.inner.set_savepoint()
    }
    fn add_savepoint(&mut self) -> Result<(), BackendError> {
        self.spend()?;
        self.inner.add_savepoint()
    }
    fn keep_latest_savepoint(&mut self) -> Result<(), BackendError> {
        self.spend()?;
        self.inner.keep_latest_savepoint()
    }
    fn delete_savepoint(&mut self) -> Result<(), BackendError> {
        self.spend()?;
        self.inner.delete_savepoint()
    }
    fn has_savepoint(&self) -> Result<bool, BackendError> {
        self.spend()?;
        self.inner.has_savepoint()
    }
    fn restore_savepoint(&mut self) -> Result<bool, BackendError> {
        self.spend()?;
        self.inner.restore_savepoint()
    }
}

// Faults: F-S18
#[test]
fn a_failing_database_stops_execution_and_a_restart_goes_on() {
    // D20: wherever it fails, nothing wrong becomes durable.
    let mut plain = Bench::with(config(4));
    let blocks: Vec<Block> = (1..=12)
        .map(|at| {
            let texts = [format!("put k{at} {at}"), format!("del k{}", at / 2), "list k".to_owned()];
            plain.chain.block(vec![request(1, at, &texts), request(2, at + 1, &["put held 1"])])
        })
        .collect();
    blocks.iter().for_each(|block| assert!(plain.executor.execute(block).is_ok()));
    let root = plain.executor.state_digest();
    let mut failures = 0;
    for accesses in 0..120 {
        let inner = MemoryBackend::new();
        let countdown = Arc::new(AtomicU32::new(u32::MAX));
        let failing = Failing::after(inner.clone(), countdown.clone());
        let mut executor = Executor::open(Box::new(failing), Box::new(Words), config(4)).unwrap();
        countdown.store(accesses, Ordering::Relaxed);
        for block in &blocks {
            if let Err(error) = executor.execute(block) {
                assert!(matches!(error, ExecutionError::Backend(_)), "{error}");
                failures += 1;
                assert_eq!(executor.flush(), Err(ExecutionError::Stopped));
                assert_eq!(executor.execute(block).unwrap_err(), ExecutionError::Stopped);
                break;
            }
        }
        let mut executor = open(&inner, config(4));
        replay(&mut executor, &blocks);
        assert_eq!(executor.state_digest(), root, "after {accesses} accesses");
    }
    assert!(failures > 50, "only {failures} failures were reached");
}
