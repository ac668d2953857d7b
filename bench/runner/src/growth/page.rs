//! Writes the scaling section of the performance documentation: each series' results, its command
//! and its plots.

use super::plan::ScalingSeries;
use super::plots::{Axis, Curve, curves};
use super::record::{HistoryRow, LoadRow, Record, Records, Rows};
use super::tables;
use crate::document::{cell, group_digits, replace_section, wrap_text};
use crate::error::BenchError;
use crate::measurements::median;
use std::path::Path;

/// The marker before the section.
pub const BEGIN: &str = "<!-- growth: what stands from here is written by `cargo xtask bench growth` -->";
/// The marker after the section.
pub const END: &str = "<!-- growth: end -->";

/// Returns the heading of a series.
const fn title(series: ScalingSeries) -> &'static str {
    match series {
        ScalingSeries::Members => "With members",
        ScalingSeries::Payload => "With the payload",
        ScalingSeries::Batch => "With the batch",
        ScalingSeries::Clients => "With clients",
        ScalingSeries::History => "Long histories",
        ScalingSeries::CatchUp => "A replica that lost its disk",
    }
}

/// What a series of loads varies, and its curve's axis.
const fn varied(series: ScalingSeries) -> (&'static str, Axis) {
    const fn axis(name: &'static str, is_logarithmic: bool) -> Axis {
        Axis { name, is_logarithmic }
    }
    match series {
        ScalingSeries::Members => ("members", axis("members", true)),
        ScalingSeries::Payload => ("bytes of the value", axis("bytes of a value", true)),
        ScalingSeries::Batch => ("batch at most", axis("requests in a batch at most", true)),
        ScalingSeries::Clients => ("clients", axis("clients, one request under way each", true)),
        _ => ("", axis("", false)),
    }
}

/// What is special about a series of loads.
const fn remark(series: ScalingSeries) -> &'static str {
    match series {
        ScalingSeries::Members => "With more members the load is measured for longer.",
        ScalingSeries::Payload => {
            "An operation is 17 bytes more than its value. At most four MiB are under way."
        }
        ScalingSeries::Batch => {
            "Operations of 64 bytes, and as many requests under way as sixteen batches hold, 8,192 at most. A fixed batch does not grow."
        }
        _ => "",
    }
}

/// How a series was measured.
fn method(record: &Record) -> String {
    let length = match record.rows {
        Rows::Loads(_) => {
            format!(" {:.0} s for each point, or longer, after a warm-up.", record.seconds)
        }
        _ => String::new(),
    };
    let about = format!(
        "Measured by `{}` on {}.{length}{}",
        record.command,
        record.host,
        if record.quick { " A quick run: its figures are rough." } else { "" },
    );
    wrap_text(&about, "") + "\n\n"
}

fn skipped(record: &Record) -> String {
    if record.skipped.is_empty() {
        return String::new();
    }
    let mut text = "\nNot measured, or not to the end:\n\n".to_owned();
    for skipped in &record.skipped {
        text += &format!("- `{}`: {}\n", skipped.point, cell(&skipped.reason));
    }
    text
}

fn pictures(series: ScalingSeries, record: &Record) -> String {
    let drawn = drawings(series, record).into_iter();
    drawn.map(|(file, title, _)| format!("\n![{title}](performance/{file}.svg)\n")).collect()
}

/// Formats a paragraph, or nothing if the text is empty.
fn paragraph(words: &str) -> String {
    if words.is_empty() { String::new() } else { wrap_text(words, "") + "\n\n" }
}

fn history(row: &HistoryRow) -> String {
    let retention = if row.samples.iter().any(|sample| sample.blocks > row.retain_blocks) {
        "The replicas were set to keep only the last"
    } else {
        "The run ended before the replicas reached their limit of"
    };
    let about = format!(
        "Clients wrote {} operations of {} bytes, {} per request, in {:.0} s. {retention} {} blocks \
         (`limits.retain_blocks`). By default, they keep all blocks.",
        group_digits(row.operations as f64),
        row.payload_bytes,
        row.envelope_ops,
        row.seconds,
        group_digits(row.retain_blocks as f64)
    );
    let mut text = paragraph(&about) + &tables::history(row);
    if !row.restarts_s.is_empty() {
        let restarts: Vec<String> = row.restarts_s.iter().map(|seconds| format!("{seconds:.2}")).collect();
        let about = format!(
            "After the last operation, one replica was repeatedly killed and restarted. It needed {:.2} s to catch up (the median of {}).",
            median(&row.restarts_s),
            restarts.join(", ")
        );
        text = text + "\n" + &wrap_text(&about, "") + "\n";
    }
    text
}

fn part(series: ScalingSeries, record: &Record) -> String {
    let title = title(series);
    let body = match &record.rows {
        Rows::Loads(rows) => paragraph(remark(series)) + &tables::loads(varied(series).0, rows),
        Rows::History(rows) => rows.iter().map(history).collect(),
        Rows::CatchUp(rows) => {
            let about = "It was killed, its data folder deleted, and started again while the load went on; it follows and serves, and \
                         never votes with that key again.";
            paragraph(about) + &tables::catch_up(rows)
        }
    };
    format!("### {title}\n\n{}{body}{}{}\n", method(record), skipped(record), pictures(series, record))
}

/// Extracts a series' existing text from the page, so that it survives when other series are
/// measured.
fn existing_text(page: &str, series: ScalingSeries) -> String {
    let until_end = page.split(END).next().unwrap_or_default();
    let part = until_end.split("\n### ").find(|part| part.lines().next() == Some(title(series)));
    part.map_or_else(String::new, |part| format!("### {}\n\n", part.trim_end()))
}

/// Formats the section, without its markers. A series without a record keeps its text from `page`.
#[must_use]
pub fn section(records: &Records, page: &str) -> String {
    let mut text = String::new();
    for series in ScalingSeries::ALL {
        let record = records.get(&series);
        text += &record.map_or_else(|| existing_text(page, series), |record| part(series, record));
    }
    text.trim_end().to_owned() + "\n"
}

/// A chart's file name, title and SVG source.
type Drawing = (String, String, String);

const LINEAR: Axis = Axis { name: "", is_logarithmic: false };

fn curve<T>(name: &str, rows: &[T], place: impl Fn(&T) -> Option<(f64, f64)>) -> Curve {
    Curve { name: name.to_owned(), places: rows.iter().filter_map(place).collect() }
}

fn load_drawings(series: ScalingSeries, rows: &[LoadRow]) -> Vec<Drawing> {
    let title = title(series);
    let (_, x) = varied(series);
    // A logarithmic axis has no zero, so an empty value is drawn at one byte and the default batch
    // size is left out.
    let at = |row: &LoadRow| match (series, row.point) {
        (ScalingSeries::Payload, 0) => 1.0,
        (ScalingSeries::Batch, 0) => 0.0,
        (_, point) => point as f64,
    };
    let shown = |row: &LoadRow, value: f64| (at(row) > 0.0).then(|| (at(row), value));
    let y = |name| Axis { name, is_logarithmic: true };
    let name = series.name();
    let throughput = [curve("four replicas on this machine", rows, |row| shown(row, row.ops_per_s))];
    let latency =
        [curve("p50", rows, |row| shown(row, row.p50_ms)), curve("p99", rows, |row| shown(row, row.p99_ms))];
    let first = format!("{title}: operations a second");
    let second = format!("{title}: latency");
    vec![
        (
            format!("growth-{name}-throughput"),
            first.clone(),
            curves(&first, x, y("operations a second"), &throughput),
        ),
        (format!("growth-{name}-latency"), second.clone(), curves(&second, x, y("milliseconds"), &latency)),
    ]
}

fn drawings(series: ScalingSeries, record: &Record) -> Vec<Drawing> {
    match &record.rows {
        Rows::Loads(rows) if !rows.is_empty() => load_drawings(series, rows),
        Rows::History(rows) => rows.iter().map(history_drawing).collect(),
        Rows::CatchUp(rows) => rows.iter().map(catch_up_drawing).collect(),
        Rows::Loads(_) => Vec::new(),
    }
}

fn history_drawing(row: &HistoryRow) -> Drawing {
    let title = "Memory and disk use of the largest replica";
    let samples = row.samples.as_slice();
    let place = |value: fn(&super::HistorySample) -> f64| {
        move |sample: &super::HistorySample| Some((sample.operations as f64, value(sample)))
    };
    let drawn = [
        curve("memory", samples, place(|sample| sample.rss_mib)),
        curve("log", samples, place(|sample| sample.log_mib)),
        curve("database", samples, place(|sample| sample.database_mib)),
    ];
    let x = Axis { name: "operations", ..LINEAR };
    let y = Axis { name: "MiB", ..LINEAR };
    ("growth-history".to_owned(), title.to_owned(), curves(title, x, y, &drawn))
}

fn catch_up_drawing(row: &super::CatchUpRow) -> Drawing {
    let title = "A replica that lost its disk: executed blocks";
    let drawn = [
        curve("the wiped replica", &row.samples, |(seconds, own, _)| Some((*seconds, *own as f64))),
        curve("the others", &row.samples, |(seconds, _, theirs)| Some((*seconds, *theirs as f64))),
    ];
    let x = Axis { name: "seconds since its start", ..LINEAR };
    let y = Axis { name: "blocks", ..LINEAR };
    ("growth-catch-up".to_owned(), title.to_owned(), curves(title, x, y, &drawn))
}

/// Writes the section into `performance.md`, and its charts beside it.
///
/// # Errors
/// Fails if a file cannot be read or written, or the page lacks the markers.
pub fn write(records: &Records, docs: &Path) -> Result<(), BenchError> {
    let failed = |path: &Path| {
        let path = path.to_path_buf();
        move |source| BenchError::File { path, source }
    };
    let path = docs.join("performance.md");
    let folder = docs.join("performance");
    let page = std::fs::read_to_string(&path).map_err(failed(&path))?;
    let page = replace_section(&page, (BEGIN, END), &section(records, &page), &path)?;
    std::fs::create_dir_all(&folder).map_err(failed(&folder))?;
    std::fs::write(&path, page).map_err(failed(&path))?;
    for (series, record) in records {
        for (file, _, text) in drawings(*series, record) {
            let path = folder.join(format!("{file}.svg"));
            std::fs::write(&path, text).map_err(failed(&path))?;
        }
    }
    Ok(())
}
