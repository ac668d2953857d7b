//! Helpers for generated benchmark pages: replacing a section between markers, and formatting
//! tables, numbers, the date and the machine description.

use crate::error::BenchError;
use std::path::Path;

/// The maximum line width.
const COLUMNS: usize = 100;

/// Replaces the text between two markers of a page.
///
/// # Errors
/// Fails if a marker is missing.
pub fn replace_section(
    page: &str,
    (begin, end): (&'static str, &'static str),
    section: &str,
    path: &Path,
) -> Result<String, BenchError> {
    let failed = || BenchError::Markers { path: path.to_path_buf(), begin, end };
    let (before, rest) = page.split_once(begin).ok_or_else(failed)?;
    let (_, after) = rest.split_once(end).ok_or_else(failed)?;
    Ok(format!("{before}{begin}\n\n{section}\n{end}{after}"))
}

/// Digits in groups of three.
#[must_use]
pub fn group_digits(value: f64) -> String {
    let digits = format!("{:.0}", value.abs());
    let mut text = String::with_capacity(digits.len() * 2);
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place) % 3 == 0 {
            text.push(',');
        }
        text.push(digit);
    }
    if value < 0.0 { format!("-{text}") } else { text }
}

/// Formats milliseconds with a suitable precision.
#[must_use]
pub fn milliseconds(value: f64) -> String {
    match value {
        value if value <= 0.0 => "not measured".to_owned(),
        value if value < 10.0 => format!("{value:.2} ms"),
        value => format!("{value:.0} ms"),
    }
}

/// Escapes text for a Markdown table cell.
#[must_use]
pub fn cell(words: &str) -> String {
    words.replace('|', "\\|").replace('\n', " ")
}

/// Formats a Markdown table.
#[must_use]
pub fn table(head: &[&str], lines: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: Vec<String>| format!("| {} |\n", cells.join(" | "));
    let mut text = line(head.iter().map(|word| (*word).to_owned()).collect());
    text += &line(vec!["---".to_owned(); head.len()]);
    text.extend(lines.into_iter().map(|cells| line(cells.iter().map(|words| cell(words)).collect())));
    text
}

/// Wraps text at 100 columns, and indents all lines but the first.
#[must_use]
pub fn wrap_text(words: &str, indent: &str) -> String {
    let mut whole: Vec<String> = Vec::new();
    for word in words.split(' ') {
        match whole.last_mut() {
            // Never break a line inside backticks, or between a number and its percent sign.
            Some(last) if last.matches('`').count() % 2 == 1 || word.starts_with('%') => {
                *last += &format!(" {word}");
            }
            _ => whole.push(word.to_owned()),
        }
    }
    let mut text = String::with_capacity(words.len() + 16);
    let mut column = 0;
    for word in whole {
        let length = word.chars().count();
        if column > 0 && column + 1 + length > COLUMNS {
            text = text + "\n" + indent;
            column = indent.len();
        } else if column > 0 {
            text.push(' ');
            column += 1;
        }
        text += &word;
        column += length;
    }
    text
}

/// Today's date as year-month-day.
#[must_use]
pub fn today() -> String {
    time::OffsetDateTime::now_utc().date().to_string()
}

/// Cores that programs may use here.
#[must_use]
pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get)
}

/// Returns the one-minute load average.
#[must_use]
pub fn load_average() -> f64 {
    let text = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    text.split_ascii_whitespace().next().and_then(|first| first.parse().ok()).unwrap_or_default()
}

/// Cores, processor and kernel of this machine.
#[must_use]
pub fn host() -> String {
    let read = |path: &str| std::fs::read_to_string(Path::new(path)).unwrap_or_default();
    let information = read("/proc/cpuinfo");
    let model = information.lines().find_map(|line| line.strip_prefix("model name")?.split_once(": "));
    let model = model.map_or("an unnamed processor", |(_, model)| model);
    format!("{} cores of {model}, Linux {}", cores(), read("/proc/sys/kernel/osrelease").trim())
}
