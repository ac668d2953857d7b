//! E21: keeps a replica that has slept through a change of the application's logic from answering
//! clients in crash-tolerant mode, where nobody would outvote its wrong results.

use super::status::Resumption;
use super::{NodeError, locked, read_text};
use outvote_types::{Block, Digest, Sequence, WallTime};
use outvote_util::fs::atomic_file;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex};
use std::time::Duration;

const RESUMED_FILE: &str = "data/resumed.json";
const FILE_BYTES_MAX: u64 = 1024;
/// How long the first missed block waits for the peers' reports, which take one round trip.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);

/// Saves the state from which this start has resumed, if it has. Returns the latest such state.
///
/// The file is only advice for peers, so a failure does not stop the replica.
pub(crate) fn record_resumption(home: &Path, resumed: Option<(Sequence, Digest)>) -> Option<Resumption> {
    let path = home.join(RESUMED_FILE);
    let Some((block, digest)) = resumed else {
        let refused = |source| NodeError::Read { path: path.clone(), source };
        return serde_json::from_str(&read_text(&path, FILE_BYTES_MAX, refused).ok()?).ok();
    };
    let resumption = Resumption { block: block.0, state_digest: digest.to_hex() };
    let text = format!("{}\n", serde_json::json!(resumption));
    if let Err(error) = atomic_file::replace(&path, text.as_bytes(), 0o644) {
        tracing::warn!("cannot write {}: {error}. Check the permissions and the free space", path.display());
    }
    Some(resumption)
}

/// The point from which a process may lack blocks that its peers have executed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartPoint {
    /// The last block that this replica had executed before.
    pub(crate) block: Sequence,
    pub(crate) time: WallTime,
}

/// Whether this replica may have executed blocks with other logic than its peers.
#[derive(Debug, Default)]
pub(crate) struct MissedUpgrade {
    /// Set until the peers have been asked, or a block has waited for that in vain.
    unasked: Mutex<Option<StartPoint>>,
    asked: Condvar,
    /// The state that this replica must match before it answers clients again.
    expected: Mutex<Option<Resumption>>,
    /// Whether `expected` is set. Every response checks this.
    is_suspected: AtomicBool,
}

impl MissedUpgrade {
    /// Makes missed blocks wait until `on_asked` is called.
    pub(crate) fn expect_reports(&self, start: StartPoint) {
        *locked(&self.unasked) = Some(start);
    }

    /// Ends the wait. `missed` is the state from which a peer has resumed, if this replica had not
    /// reached it. Returns the block from which the states must match, which an earlier epoch may
    /// have left.
    pub(crate) fn on_asked(&self, missed: Option<Resumption>) -> Option<Sequence> {
        let mut expected = locked(&self.expected);
        *expected = missed.or(expected.take());
        self.is_suspected.store(expected.is_some(), Ordering::Release);
        *locked(&self.unasked) = None;
        self.asked.notify_all();
        expected.as_ref().map(|expected| Sequence(expected.block))
    }

    /// Lets the replica answer clients again.
    pub(crate) fn clear(&self) {
        let mut expected = locked(&self.expected);
        *expected = None;
        self.is_suspected.store(false, Ordering::Release);
    }

    /// Clears the suspicion if `block` has led to the state from which the peer has resumed.
    pub(crate) fn compare_after(&self, block: Sequence, digest: impl FnOnce() -> Option<Digest>) {
        let expected = self.is_suspected().then(|| locked(&self.expected).clone()).flatten();
        if let Some(expected) = expected.filter(|expected| expected.block == block.0)
            && digest().is_some_and(|digest| digest.to_hex() == expected.state_digest)
        {
            self.clear();
        }
    }

    /// Returns true if this replica must not answer clients.
    pub(super) fn is_suspected(&self) -> bool {
        self.is_suspected.load(Ordering::Acquire)
    }

    /// Waits until the peers have been asked, if `block` was committed while this replica was off.
    pub(crate) fn wait_before(&self, block: &Block) {
        let header = &block.header.body;
        let is_missed = |start: StartPoint| header.sequence > start.block && header.time < start.time;
        let unasked = locked(&self.unasked);
        if unasked.is_some_and(is_missed)
            && let Ok((mut unasked, _)) =
                self.asked.wait_timeout_while(unasked, REPORT_TIMEOUT, |unasked| unasked.is_some())
        {
            *unasked = None;
        }
    }
}
