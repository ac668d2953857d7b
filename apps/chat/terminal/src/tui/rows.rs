//! Lines in rows as wide as their place. What goes on in the next row is indented, so that nothing
//! that somebody wrote passes for the beginning of another message.

use ratatui::style::Style;
use ratatui::text::{Line, Span};

/// Narrower rows are not indented: little would fit into them.
const INDENTED_FROM: usize = 30;

/// The line in rows of so many columns, broken between words where that is possible.
pub(super) fn rows(line: &Line<'_>, columns: usize, indent: usize) -> Vec<Line<'static>> {
    let indent = if columns < INDENTED_FROM { 0 } else { indent };
    let mut rows = Rows { columns: columns.max(1), indent, done: Vec::new(), row: Vec::new(), taken: 0 };
    let (mut word, mut is_blank) = (Vec::new(), false);
    for grapheme in line.styled_graphemes(Style::default()) {
        // Another kind of blank holds words together.
        let blank = grapheme.symbol == " ";
        if blank != is_blank {
            rows.add(std::mem::take(&mut word), is_blank);
            is_blank = blank;
        }
        word.push(Span::styled(grapheme.symbol.to_string(), grapheme.style));
    }
    rows.add(word, is_blank);
    if rows.taken > rows.indent || rows.done.is_empty() {
        rows.break_off();
    }
    rows.done
}

struct Rows {
    columns: usize,
    indent: usize,
    done: Vec<Line<'static>>,
    row: Vec<Span<'static>>,
    /// Columns of the row that are taken.
    taken: usize,
}

impl Rows {
    /// Adds a word, or the blanks between two of them, which are of no use at a row's end.
    fn add(&mut self, word: Vec<Span<'static>>, is_blank: bool) {
        let width: usize = word.iter().map(Span::width).sum();
        if self.taken + width > self.columns && self.taken > self.indent {
            self.break_off();
            if is_blank {
                return;
            }
        }
        for character in word {
            if self.taken + character.width() > self.columns && self.taken > self.indent {
                self.break_off();
            }
            self.taken += character.width();
            self.row.push(character);
        }
    }

    fn break_off(&mut self) {
        self.done.push(Line::from(std::mem::take(&mut self.row)));
        self.row.push(Span::raw(" ".repeat(self.indent)));
        self.taken = self.indent;
    }
}
