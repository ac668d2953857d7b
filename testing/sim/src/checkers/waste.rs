//! Checks the bound on the disk space that liars can waste, as `docs/reference/admission.md` states
//! it. The test application's users have few requests rejected, so all waste counts against it.

use super::CheckResult;
use outvote_ledger::ArchivedBlock;
use outvote_types::{Answer, ReplicaId, ResultKind, Sequence, View, WallTime};
use std::collections::BTreeSet;

const MIB: u64 = 1 << 20;
const DAY_US: u64 = 86_400_000_000;
/// The burst of a replica, and its allowance per day.
const REPLICA_BYTES: u64 = 32 * MIB;
/// The bursts of the strangers and the replays, and their allowance per day.
const STRICT_SHARED_BYTES: u64 = (4 + 8) * MIB;
const LENIENT_SHARED_BYTES: u64 = (32 + 8) * MIB;
const SHARED_DAILY_BYTES: u64 = (16 + 16) * MIB;
/// What the followers may have prepared before they can charge it.
const IN_PROGRESS_BYTES: u64 = 530 * MIB;

#[derive(Default)]
pub(super) struct WasteChecker {
    /// The estimated disk space of everything that was not a successful command.
    pub(super) bytes: u64,
    last: (Sequence, Option<View>),
    first_time: Option<WallTime>,
    /// The leaders of the blocks with waste.
    honest_leaders: BTreeSet<ReplicaId>,
    lying_leaders: BTreeSet<ReplicaId>,
    /// True once the application has called anybody a stranger.
    is_strict: bool,
}

impl WasteChecker {
    pub(super) fn on_executed(
        &mut self,
        block: &ArchivedBlock,
        members: usize,
        liars: &BTreeSet<ReplicaId>,
    ) -> CheckResult {
        let header = block.header();
        if header.sequence <= self.last.0 {
            return Ok(());
        }
        let is_opening = self.last.1 != Some(header.view);
        self.last = (header.sequence, Some(header.view));
        let first_time = *self.first_time.get_or_insert(header.time);
        let wasted = wasted_bytes(block, is_opening);
        if wasted == 0 {
            return Ok(());
        }
        self.bytes += wasted;
        self.is_strict |= block.results.iter().any(|result| result.answer == crate::application::no_entry());
        let is_liar = liars.contains(&header.leader);
        if is_liar { &mut self.lying_leaders } else { &mut self.honest_leaders }.insert(header.leader);
        let members = members as u64;
        let led = self.lying_leaders.len() as u64;
        let replica_budgets = (self.honest_leaders.len() * liars.len()) as u64 + led * members;
        let shared = if self.is_strict { STRICT_SHARED_BYTES } else { LENIENT_SHARED_BYTES };
        let burst = shared * (members + 1) + replica_budgets * REPLICA_BYTES + led * IN_PROGRESS_BYTES;
        let daily = SHARED_DAILY_BYTES + replica_budgets * REPLICA_BYTES;
        let bound = burst + header.time.since(first_time) / (DAY_US / daily);
        if self.bytes > bound {
            return Err((
                "waste",
                format!("{} MiB are wasted, of at most {}", self.bytes / MIB, bound / MIB),
            ));
        }
        Ok(())
    }
}

fn wasted_bytes(block: &ArchivedBlock, is_opening: bool) -> u64 {
    let failed = || block.results.iter().filter(|result| result.leaf.kind != ResultKind::Applied);
    let is_useless = failed().count() == block.results.len() && !is_opening;
    let digests: BTreeSet<_> = failed().map(|result| result.leaf.request).collect();
    let requests = block.block().batches.iter().flat_map(|batch| batch.requests.iter());
    let requests = requests.filter(|request| !digests.is_empty() && digests.contains(&request.digest()));
    let payloads = requests.flat_map(|request| request.body.operations.iter()).map(|one| one.payload.len());
    let results = failed().map(|result| Answer::length(&result.answer));
    let bytes = 3 * payloads.chain(results).sum::<usize>() + 768 * failed().count();
    bytes as u64 + if is_useless { 6_144 } else { 0 }
}
