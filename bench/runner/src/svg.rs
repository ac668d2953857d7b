//! Builds SVG drawings from rectangles, lines and text, without any scripts.

use std::fmt::Write as _;

/// A drawing.
#[derive(Clone, Debug)]
pub struct Svg {
    width: f64,
    height: f64,
    body: String,
}

/// The horizontal alignment of text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Anchor {
    /// The text starts at the given position.
    Start,
    /// The text is centred on the given position.
    Middle,
    /// The text ends at the given position.
    End,
}

impl Anchor {
    const fn name(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Middle => "middle",
            Self::End => "end",
        }
    }
}

/// Escapes text for XML content and attributes.
#[must_use]
pub fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&apos;"),
            // XML cannot represent control characters.
            control if control.is_control() => out.push(' '),
            other => out.push(other),
        }
    }
    out
}

/// Formats a coordinate with one decimal. A non-finite value becomes 0.
fn number(value: f64) -> String {
    let value = if value.is_finite() { value } else { 0.0 };
    format!("{value:.1}")
}

impl Svg {
    /// An empty drawing of this size, in pixels.
    #[must_use]
    pub const fn new(width: f64, height: f64) -> Self {
        Self { width, height, body: String::new() }
    }

    fn put(&mut self, line: &str) {
        self.body.push_str(line);
        self.body.push('\n');
    }

    /// A filled rectangle; one of no or negative size is left out.
    pub fn rectangle(&mut self, (x, y): (f64, f64), (width, height): (f64, f64), fill: &str) {
        if width > 0.0 && height > 0.0 {
            let x = number(x);
            let y = number(y);
            let width = number(width);
            let height = number(height);
            let fill = escaped(fill);
            self.put(&format!(
                "<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\" fill=\"{fill}\"/>"
            ));
        }
    }

    /// Draws a line between two points.
    pub fn line(&mut self, (x1, y1): (f64, f64), (x2, y2): (f64, f64), stroke: &str, width: f64) {
        let x1 = number(x1);
        let y1 = number(y1);
        let x2 = number(x2);
        let y2 = number(y2);
        let stroke = escaped(stroke);
        let width = number(width);
        self.put(&format!(
            "<line x1=\"{x1}\" y1=\"{y1}\" x2=\"{x2}\" y2=\"{y2}\" stroke=\"{stroke}\" stroke-width=\"{width}\"/>"
        ));
    }

    /// Draws a line through all these points.
    pub fn path(&mut self, places: &[(f64, f64)], stroke: &str) {
        let mut points = String::new();
        for (x, y) in places {
            // Writing to a string cannot fail.
            let _ = write!(points, "{},{} ", number(*x), number(*y));
        }
        let points = points.trim_end();
        let stroke = escaped(stroke);
        self.put(&format!(
            "<polyline points=\"{points}\" fill=\"none\" stroke=\"{stroke}\" stroke-width=\"1.5\"/>"
        ));
    }

    /// Draws text that is `size` pixels high.
    pub fn text(&mut self, (x, y): (f64, f64), size: f64, anchor: Anchor, words: &str) {
        let x = number(x);
        let y = number(y);
        let size = number(size);
        let anchor = anchor.name();
        let words = escaped(words);
        self.put(&format!(
            "<text x=\"{x}\" y=\"{y}\" font-size=\"{size}\" text-anchor=\"{anchor}\" fill=\"#333\">{words}</text>"
        ));
    }

    /// Returns the SVG source, with a white background for dark pages. `title` describes the
    /// drawing for screen readers.
    #[must_use]
    pub fn finished(self, title: &str) -> String {
        let width = number(self.width);
        let height = number(self.height);
        let title = escaped(title);
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" \
             height=\"{height}\" font-family=\"sans-serif\" role=\"img\">\n<title>{title}</title>\n\
             <rect x=\"0\" y=\"0\" width=\"{width}\" height=\"{height}\" fill=\"#fff\"/>\n{}</svg>\n",
            self.body
        )
    }
}
