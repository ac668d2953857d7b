//! Compares each system's throughput on a fixed set of keys with that on data that grows.

use crate::results::{Results, THROUGHPUT};
use crate::statistics::Figure;
use crate::systems::names::{COMETBFT_TUNED, COMMONWARE, EACH, OPENRAFT, REFERENCE, SHARED};
use crate::workload::{Load, Workload};
use outvote_bench::load::keys::Keys;
use serde::Serialize;

/// These loads run this many times as long as the others, so that they include checkpoints.
pub(crate) const DURATION_FACTOR: u32 = 6;
const SYSTEMS: [&str; 6] = [EACH, SHARED, REFERENCE, OPENRAFT, COMETBFT_TUNED, COMMONWARE];

/// One system's writes per second at saturation.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GrowingDataRow {
    /// The system's name for `--only`.
    pub name: &'static str,
    /// With a fixed set of keys.
    pub fixed: Option<Figure>,
    /// With a new random key for each write.
    pub random: Option<Figure>,
    /// With a new, higher key for each write.
    pub growing: Option<Figure>,
}

fn loads_of(system: &'static str) -> [Load; 3] {
    Keys::ALL.map(|keys| Load::new(system, None, Workload::Sustained { keys }))
}

/// Returns the loads of the table.
pub(crate) fn loads() -> Vec<Load> {
    SYSTEMS.into_iter().flat_map(loads_of).collect()
}

/// Builds one row for each system that was measured.
#[must_use]
pub fn growing_data_rows(results: &Results) -> Vec<GrowingDataRow> {
    let row = |name| {
        let [fixed, random, growing] = loads_of(name).map(|load| results.figure(load, THROUGHPUT));
        fixed.or(random).or(growing).map(|_| GrowingDataRow { name, fixed, random, growing })
    };
    SYSTEMS.into_iter().filter_map(row).collect()
}
