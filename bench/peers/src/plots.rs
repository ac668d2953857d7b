//! Draws bar charts, with one bar per system or per ratio to etcd.

use crate::concurrency::ThroughputPair;
use crate::report::{PeersReport, Row};
use outvote_bench::document::group_digits;
use outvote_bench::svg::{Anchor, Svg};

const OURS: &str = "#2a9d5c";
const OTHERS: &str = "#1f4e79";
const GRID: &str = "#e2e2e2";
/// The colours of the bars within a group.
const SHADES: [&str; 4] = ["#8a949e", "#9bd3b0", "#57b982", "#1d7543"];
/// The height of a ratio's row, in pixels.
const THIN: f64 = 14.0;
/// The height of a bar's row, in pixels.
const BAR: f64 = 24.0;
/// The x position at which bars start.
const LEFT: f64 = 330.0;
/// How long the longest bar is.
const LENGTH: f64 = 400.0;

/// A chart with one bar for each system.
pub(crate) struct BarChart {
    pub(crate) file: &'static str,
    pub(crate) title: &'static str,
    pub(crate) unit: &'static str,
    pub(crate) decimals: usize,
    pub(crate) is_logarithmic: bool,
    pub(crate) pick: fn(&Row) -> Option<f64>,
}

/// Draws one value for each system that has it.
pub(crate) fn bars(report: &PeersReport, chart: &BarChart) -> String {
    let BarChart { title, unit, decimals, is_logarithmic, pick, .. } = *chart;
    let is_drawable = |value: &f64| value.is_finite() && *value > 0.0;
    let rows: Vec<(&Row, f64)> =
        report.rows.iter().filter_map(|row| Some((row, pick(row).filter(is_drawable)?))).collect();
    let values = rows.iter().map(|(_, value)| *value);
    let [min, max] = [f64::min, f64::max].map(|extreme| values.clone().reduce(extreme).unwrap_or(1.0));
    // A logarithmic axis starts at a power of ten below every value, so that every bar has a
    // length.
    let first = min.log10().ceil() - 1.0;
    let last = max.log10().ceil();
    let length_of = |value: f64| {
        LENGTH * if is_logarithmic { (value.log10() - first) / (last - first) } else { value / max }
    };
    let bottom = 34.0 + BAR * rows.len() as f64;
    let mut svg = Svg::new(LEFT + LENGTH + 120.0, bottom + if is_logarithmic { 24.0 } else { 10.0 });
    svg.text((10.0, 20.0), 14.0, Anchor::Start, title);
    if is_logarithmic {
        for mark in (first as i32..=last as i32).map(|power| 10f64.powi(power)) {
            let x = LEFT + length_of(mark);
            let number = if mark < 1.0 { mark.to_string() } else { group_digits(mark) };
            svg.line((x, 32.0), (x, bottom), GRID, 1.0);
            svg.text((x, bottom + 14.0), 11.0, Anchor::Middle, &format!("{number} {unit}"));
        }
    }
    for (number, (row, value)) in rows.iter().enumerate() {
        let top = 34.0 + BAR * number as f64;
        let fill = if row.system == "Outvote" { OURS } else { OTHERS };
        let length = length_of(*value).max(1.0);
        svg.text((LEFT - 8.0, top + 14.0), 12.0, Anchor::End, &row.short_name());
        svg.rectangle((LEFT, top + 2.0), (length, BAR - 8.0), fill);
        svg.text(
            (LEFT + length + 6.0, top + 14.0),
            12.0,
            Anchor::Start,
            &format!("{value:.decimals$} {unit}"),
        );
    }
    svg.finished(title)
}

/// Draws groups of ratios to etcd, with one bar per legend entry in each group.
pub(crate) fn ratios(title: &str, legend: &[String], groups: &[(String, Vec<ThroughputPair>)]) -> String {
    let left = 190.0;
    let length = LEFT + LENGTH - 130.0;
    let all = groups.iter().flat_map(|(_, pairs)| pairs).filter_map(|pair| pair.ratio.map(f64::from));
    let unit = length / all.fold(1.0, f64::max);
    let first = 50.0 + THIN * legend.len() as f64;
    let high = THIN * legend.len() as f64 + 10.0;
    let bottom = first + high * groups.len() as f64;
    let mut svg = Svg::new(left + length + 60.0, bottom + 22.0);
    svg.text((10.0, 20.0), 14.0, Anchor::Start, title);
    for (place, (words, shade)) in legend.iter().zip(SHADES).enumerate() {
        let top = 34.0 + THIN * place as f64;
        svg.rectangle((left, top + 1.0), (THIN, THIN - 2.0), shade);
        svg.text((left + THIN + 6.0, top + 11.0), 11.0, Anchor::Start, words);
    }
    svg.line((left + unit, first - 6.0), (left + unit, bottom), OTHERS, 1.0);
    svg.text((left + unit, bottom + 14.0), 12.0, Anchor::Middle, "as much as etcd");
    for (number, (name, pairs)) in groups.iter().enumerate() {
        let top = first + high * number as f64;
        svg.text((left - 8.0, top + high / 2.0 - 1.0), 12.0, Anchor::End, name);
        for (place, (pair, shade)) in pairs.iter().zip(SHADES).enumerate() {
            let Some(ratio) = pair.ratio.map(f64::from) else { continue };
            let top = top + THIN * place as f64;
            svg.rectangle((left, top + 1.0), (unit * ratio, THIN - 2.0), shade);
            svg.text(
                (left + unit * ratio.max(1.0) + 6.0, top + 11.0),
                11.0,
                Anchor::Start,
                &format!("{ratio:.2}"),
            );
        }
    }
    svg.finished(title)
}
