//! The scaling series that start a fresh cluster for each data point.

use super::campaign::Environment;
use super::plan::ScalingSeries;
use super::record::{LoadRow, Rows, Skipped};
use crate::PublicKv;
use crate::error::BenchError;
use crate::measurements::{ThroughputReport, throughput};
use crate::options::{Options, PAYLOAD_MIN};
use outvote_testkit::cluster::Cluster;

/// The number of clients in a saturating load, and their requests in flight.
const SATURATING_CLIENTS: (usize, usize) = (256, 4);
/// The maximum requests in flight per client, used for the largest batches.
const BATCH_IN_FLIGHT: usize = 32;
/// The number of batches to keep filled: a pipeline of eight, and eight more waiting.
const BATCHES_IN_FLIGHT: usize = 16;
/// The operation size for the batch series, small enough that 4,096 fit into a batch.
const BATCH_PAYLOAD: usize = 64;
/// The maximum bytes in flight, so that queueing does not dominate the latency of large operations.
const IN_FLIGHT_BYTES: usize = 4 << 20;
/// The cluster size above which a load needs longer to settle on one machine.
const SETTLE_MEMBERS: usize = 4;

/// A point of a series.
struct Point {
    value: usize,
    n: usize,
    options: Options,
    /// Whether a single client is measured as well.
    alone: bool,
}

fn options(field: &Environment<'_>, (clients, in_flight): (usize, usize)) -> Options {
    Options {
        clients,
        in_flight,
        connections: Options::connections_for(clients),
        measured: field.plan.measured,
        warm_up: field.plan.warm_up,
        ..Options::default()
    }
}

/// Lengthens the warm-up and the measurement for larger clusters.
fn settled(options: Options, n: usize) -> Options {
    let times = u32::try_from(n.div_ceil(SETTLE_MEMBERS)).unwrap_or(1);
    Options { warm_up: options.warm_up * times, measured: options.measured * times.div_ceil(2), ..options }
}

/// Returns the requests in flight per client for a maximum batch size, where 0 means the default.
fn in_flight_of(batch: usize) -> usize {
    match batch {
        0 => BATCH_IN_FLIGHT,
        batch => (batch * BATCHES_IN_FLIGHT).div_ceil(SATURATING_CLIENTS.0).clamp(1, BATCH_IN_FLIGHT),
    }
}

fn points(field: &Environment<'_>, series: ScalingSeries) -> Vec<Point> {
    let crowd = || options(field, SATURATING_CLIENTS);
    let point = |value, options| Point { value, n: 4, options, alone: false };
    match series {
        ScalingSeries::Members => {
            let members = field.plan.members().into_iter();
            members.map(|n| Point { n, alone: true, ..point(n, settled(crowd(), n)) }).collect()
        }
        ScalingSeries::Payload => {
            let bytes = |value: usize| {
                let payload_bytes = value + PAYLOAD_MIN;
                let under_way =
                    (IN_FLIGHT_BYTES / payload_bytes).clamp(1, SATURATING_CLIENTS.0 * SATURATING_CLIENTS.1);
                let clients = under_way.min(SATURATING_CLIENTS.0);
                Options { payload_bytes, ..options(field, (clients, under_way / clients)) }
            };
            field.plan.payloads().into_iter().map(|value| point(value, bytes(value))).collect()
        }
        ScalingSeries::Batch => {
            let batch = |value: usize| Options {
                batch_max: (value > 0).then_some(value),
                payload_bytes: BATCH_PAYLOAD,
                ..options(field, (SATURATING_CLIENTS.0, in_flight_of(value)))
            };
            field.plan.batches().into_iter().map(|value| point(value, batch(value))).collect()
        }
        ScalingSeries::Clients => {
            let clients = |value| options(field, (value, 1));
            field.plan.clients().into_iter().map(|value| point(value, clients(value))).collect()
        }
        ScalingSeries::History | ScalingSeries::CatchUp => Vec::new(),
    }
}

/// The command that measures a point by itself.
fn command(n: usize, options: &Options) -> String {
    let mut words = format!(
        "outvote bench --replicas {n} --payload {} --clients {} --in-flight {}",
        options.payload_bytes, options.clients, options.in_flight
    );
    if let Some(batch_max) = options.batch_max {
        words += &format!(" --batch-max {batch_max}");
    }
    words + &format!(" --seconds {}", options.measured.as_secs())
}

/// Measures one load on a fresh cluster.
async fn load(
    field: &mut Environment<'_>,
    n: usize,
    options: &Options,
) -> Result<ThroughputReport, BenchError> {
    let files = field.fresh(n)?;
    files.set_all(&options.settings())?;
    let mut cluster = Cluster::start(field.program, PublicKv::NAME, files)?;
    let report = throughput(&mut cluster, options, &|_| {}).await?;
    cluster.stop().await;
    Ok(report)
}

async fn measure(field: &mut Environment<'_>, point: &Point) -> Result<LoadRow, BenchError> {
    let report = load(field, point.n, &point.options).await?;
    let mut row = LoadRow::new(point.value, &report, command(point.n, &point.options));
    if point.alone {
        let single = settled(options(field, (1, 1)), point.n);
        row.alone_p50_ms = Some(load(field, point.n, &single).await?.latency_ms.p50);
    }
    Ok(row)
}

/// Measures all points of a series, and lists those that failed.
pub(super) async fn run(field: &mut Environment<'_>, series: ScalingSeries) -> (Rows, Vec<Skipped>) {
    let mut rows = Vec::new();
    let mut skipped = Vec::new();
    for point in points(field, series) {
        let name = format!("{} {}", series.name(), point.value);
        match measure(field, &point).await {
            Ok(row) => {
                let ops_per_s = row.ops_per_s;
                let p50_ms = row.p50_ms;
                (field.progress)(&format!("{name}: {ops_per_s:.0} ops/s, p50 {p50_ms:.2} ms"));
                rows.push(row);
            }
            Err(error) => {
                (field.progress)(&format!("{name}: {error}"));
                skipped.push(Skipped { point: point.value.to_string(), reason: error.to_string() });
            }
        }
    }
    (Rows::Loads(rows), skipped)
}
