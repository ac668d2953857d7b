//! Draws each system's p99 latency against the offered load, on logarithmic axes.

use crate::latency::{LatencyPoint, SYSTEMS, reference_rate};
use crate::report::PeersReport;
use outvote_bench::document::group_digits;
use outvote_bench::svg::{Anchor, Svg};

/// One colour for each of [`SYSTEMS`]. Readers with a colour vision deficiency can tell them apart.
const COLOURS: [&str; SYSTEMS.len()] =
    ["#117733", "#44aa99", "#999933", "#332288", "#6699cc", "#cc6677", "#882255"];
const GRID: &str = "#e2e2e2";
const RULE: &str = "#777777";
const WIDTH: f64 = 850.0;
/// The edges of the plotting area, in pixels.
const LEFT: f64 = 70.0;
const RIGHT: f64 = WIDTH - 30.0;
const TOP: f64 = 130.0;
const BOTTOM: f64 = 490.0;
/// The size of a point's marker.
const MARKER: f64 = 7.0;

/// A logarithmic axis.
struct Scale {
    values: (f64, f64),
    pixels: (f64, f64),
}

impl Scale {
    /// Fits the finite values between two pixel positions, with a margin.
    fn new(values: impl Iterator<Item = f64> + Clone, pixels: (f64, f64)) -> Self {
        let finite = values.filter(|value| value.is_finite());
        let low = finite.clone().reduce(f64::min);
        let high = finite.reduce(f64::max);
        Self { values: (low.unwrap_or(1.0) / 1.3, high.unwrap_or(1.0) * 1.3), pixels }
    }

    /// Returns a value's position. An infinite value lies at the end of the axis.
    fn place(&self, value: f64) -> f64 {
        let (low, high) = self.values;
        let (start, end) = self.pixels;
        start + (end - start) * (value.min(high) / low).ln() / (high / low).ln()
    }

    /// Returns the values of the grid lines: 1, 2, 5, 10 and so on.
    fn marks(&self) -> impl Iterator<Item = f64> {
        let all = (-1..7).flat_map(|power| [1.0, 2.0, 5.0].map(|digit| digit * 10f64.powi(power)));
        all.filter(|mark| (self.values.0..=self.values.1).contains(mark))
    }
}

/// Draws one curve for each system. A vertical line through a point spans its rounds.
pub(crate) fn draw(report: &PeersReport, title: &str) -> String {
    let points = report.latency.iter().filter(|point| point.p99_ms.value.is_finite());
    let across = Scale::new(points.clone().map(|point| point.rate as f64), (LEFT, RIGHT));
    let latencies =
        points.clone().flat_map(|point| [point.p99_ms.lowest, point.p99_ms.value, point.p99_ms.highest]);
    let up = Scale::new(latencies, (BOTTOM, TOP));
    let mut svg = Svg::new(WIDTH, BOTTOM + 48.0);
    svg.text((10.0, 20.0), 14.0, Anchor::Start, title);
    draw_grid(&mut svg, &across, &up);
    if let Some(rate) = reference_rate(&report.samples) {
        let x = across.place(rate as f64);
        svg.line((x, TOP - 4.0), (x, BOTTOM), RULE, 1.0);
        svg.text((x, TOP - 9.0), 11.0, Anchor::Middle, "half of etcd's maximum");
    }
    let curves = SYSTEMS.into_iter().zip(COLOURS).filter_map(|(name, colour)| {
        let curve: Vec<&LatencyPoint> = points.clone().filter(|point| point.name == name).collect();
        (!curve.is_empty()).then_some((name, colour, curve))
    });
    for (number, (name, colour, curve)) in curves.enumerate() {
        let x = LEFT + 380.0 * (number / 4) as f64;
        let y = 44.0 + 17.0 * (number % 4) as f64;
        svg.line((x, y - 4.0), (x + 22.0, y - 4.0), colour, 4.0);
        svg.text((x + 28.0, y), 12.0, Anchor::Start, &report.short_name(name));
        let place = |point: &&LatencyPoint| (across.place(point.rate as f64), up.place(point.p99_ms.value));
        let places: Vec<_> = curve.iter().map(place).collect();
        svg.path(&places, colour);
        for (point, (x, y)) in curve.iter().zip(places) {
            svg.line((x, up.place(point.p99_ms.lowest)), (x, up.place(point.p99_ms.highest)), colour, 1.0);
            svg.rectangle((x - MARKER / 2.0, y - MARKER / 2.0), (MARKER, MARKER), colour);
        }
    }
    svg.finished(title)
}

fn draw_grid(svg: &mut Svg, across: &Scale, up: &Scale) {
    for rate in across.marks() {
        let x = across.place(rate);
        svg.line((x, TOP), (x, BOTTOM), GRID, 1.0);
        svg.text((x, BOTTOM + 17.0), 11.0, Anchor::Middle, &group_digits(rate));
    }
    for ms in up.marks() {
        let y = up.place(ms);
        let number = if ms < 1.0 { format!("{ms:.1}") } else { group_digits(ms) };
        svg.line((LEFT, y), (RIGHT, y), GRID, 1.0);
        svg.text((LEFT - 6.0, y + 4.0), 11.0, Anchor::End, &format!("{number} ms"));
    }
    svg.path(&[(LEFT, TOP), (LEFT, BOTTOM), (RIGHT, BOTTOM)], RULE);
    svg.text((f64::midpoint(LEFT, RIGHT), BOTTOM + 38.0), 12.0, Anchor::Middle, "offered writes a second");
}
