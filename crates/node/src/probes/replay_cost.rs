//! Times the replay check (E19) outside a replica.

use crate::process::{CommandMonitor, NodeError};
use outvote_ledger::executor::ChecksumProbe;
use outvote_ledger::{Application, Monitor as _};
use outvote_types::{Digest, Sequence};
use std::path::Path;
use std::time::{Duration, Instant};

/// Applies a block of `commands` with and without the replay check in turn, for `duration`.
/// Returns the median time that the check adds to a block. That includes appending its record to a
/// file in `home`, which must be a scratch directory with an empty subdirectory `data`.
///
/// # Errors
/// Fails if `home` cannot be read.
pub fn replay_check_time(
    home: &Path,
    application: &dyn Application,
    commands: &[Vec<u8>],
    duration: Duration,
) -> Result<Duration, NodeError> {
    let (monitor, mut state) = (CommandMonitor::open(home, false, Vec::new())?, ChecksumProbe::new()?);
    let (until, mut block, mut added) = (Instant::now() + duration, Sequence(0), Vec::new());
    while added.is_empty() || Instant::now() < until {
        let mut took = [Duration::ZERO; 2];
        for is_checked in [false, true, true, false] {
            let started = Instant::now();
            let outcomes = state.apply(application, commands, is_checked);
            if is_checked {
                block = block.next();
                monitor.end_block(block, Digest::ZERO, &outcomes);
                monitor.release_outcomes(block);
            }
            took[usize::from(is_checked)] += started.elapsed();
        }
        added.push(took[1].saturating_sub(took[0]) / 2);
    }
    added.sort_unstable();
    Ok(added[added.len() / 2])
}
