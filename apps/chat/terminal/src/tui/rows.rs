//! Wraps lines to the available width. Continuation rows are indented, so that a message's text
//! cannot pose as the start of another message.

use ratatui::style::Style;
use ratatui::text::{Line, Span};

/// The minimum width for indenting. Narrower rows would have too little space left.
const INDENTED_FROM: usize = 30;

/// Wraps a line into rows of at most `columns` columns, breaking between words where possible.
pub(super) fn wrap_rows(line: &Line<'_>, columns: usize, indent: usize) -> Vec<Line<'static>> {
    let indent = if columns < INDENTED_FROM { 0 } else { indent };
    let mut rows = Rows { columns: columns.max(1), indent, done: Vec::new(), row: Vec::new(), taken: 0 };
    let mut word = Vec::new();
    let mut is_blank = false;
    for grapheme in line.styled_graphemes(Style::default()) {
        // Break only at ordinary spaces, so that non-breaking spaces keep words together.
        let blank = grapheme.symbol == " ";
        if blank != is_blank {
            rows.add(std::mem::take(&mut word), is_blank);
            is_blank = blank;
        }
        word.push(Span::styled(grapheme.symbol.to_string(), grapheme.style));
    }
    rows.add(word, is_blank);
    if rows.taken > rows.indent || rows.done.is_empty() {
        rows.finish_row();
    }
    rows.done
}

struct Rows {
    columns: usize,
    indent: usize,
    done: Vec<Line<'static>>,
    row: Vec<Span<'static>>,
    /// The number of columns used in the current row.
    taken: usize,
}

impl Rows {
    /// Adds a word or a run of spaces. Spaces at a line break are dropped.
    fn add(&mut self, word: Vec<Span<'static>>, is_blank: bool) {
        let width: usize = word.iter().map(Span::width).sum();
        if self.taken + width > self.columns && self.taken > self.indent {
            self.finish_row();
            if is_blank {
                return;
            }
        }
        for character in word {
            if self.taken + character.width() > self.columns && self.taken > self.indent {
                self.finish_row();
            }
            self.taken += character.width();
            self.row.push(character);
        }
    }

    fn finish_row(&mut self) {
        self.done.push(Line::from(std::mem::take(&mut self.row)));
        self.row.push(Span::raw(" ".repeat(self.indent)));
        self.taken = self.indent;
    }
}
