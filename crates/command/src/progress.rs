//! How far a long command has come, on a terminal's stderr.

use indicatif::{ProgressBar, ProgressStyle};

/// A bar of this length, with words as the library has them: `{pos}/{len}`, `{eta}`, `{msg}`.
pub fn bar(length: u64, template: &str) -> ProgressBar {
    let bar = ProgressBar::new(length);
    match ProgressStyle::with_template(template) {
        Ok(style) => bar.with_style(style),
        Err(_) => bar,
    }
}
