//! What is told outside of the screen: how much is unread in the window's title, and what came
//! while nobody looked as a notification of the desktop.

use super::state::{News, State};
use crate::notify::{Level, Levels};
use crate::speaker::Speaker;
use outvote_chat::Content;
use outvote_chat::terminal::{escape, escape_name};
use outvote_command::home_folder::is_set;
use ratatui::crossterm::event::{DisableFocusChange, EnableFocusChange};
use ratatui::crossterm::execute;
use ratatui::crossterm::style::Print;
use ratatui::crossterm::terminal::SetTitle;
use std::io::stdout;

/// Characters of a message that a notification shows.
const SHOWN: usize = 120;
/// Terminals keep the title that they had, and have it back at the end.
const KEEP_TITLE: &str = "\u{1b}[22;2t";
const OLD_TITLE: &str = "\u{1b}[23;2t";

/// The window's title and the notifications, until this is dropped.
pub(super) struct Notices {
    title: String,
    /// Whether the terminal rings with each of them.
    rings: bool,
}

impl Notices {
    pub(super) fn begin(rings: bool) -> Self {
        // A terminal that does not know these goes on as it was.
        let _ = execute!(stdout(), EnableFocusChange, Print(KEEP_TITLE));
        Self { title: String::new(), rings }
    }

    /// Tells what came since the last time.
    pub(super) fn tell(&mut self, state: &mut State, speaker: &Speaker) {
        let title = match state.unread() {
            0 => "Outvote".to_string(),
            unread => format!("({unread}) Outvote"),
        };
        if title != self.title {
            let _ = execute!(stdout(), SetTitle(&title));
            self.title = title;
        }
        let news = std::mem::take(&mut state.news);
        if news.is_empty() || state.is_watched() {
            return;
        }
        let levels = speaker.levels().unwrap_or_default();
        for one in news.iter().filter(|one| is_wanted(one, &levels)) {
            // Nothing that strangers wrote ends it early, or begins it: some terminals take a
            // number there for a command.
            let mut notification = format!("\u{1b}]9;Outvote: {}\u{7}", in_words(one));
            if is_set("TMUX") {
                // It hands on only what is wrapped so, and only with `allow-passthrough on`.
                notification = format!("\u{1b}Ptmux;\u{1b}{notification}\u{1b}\\");
            }
            let _ = execute!(stdout(), Print(notification));
            if self.rings {
                let _ = execute!(stdout(), Print("\u{7}"));
            }
        }
    }
}

impl Drop for Notices {
    fn drop(&mut self) {
        let _ = execute!(stdout(), DisableFocusChange, Print(OLD_TITLE));
    }
}

fn is_wanted(news: &News, levels: &Levels) -> bool {
    match levels.get(&news.room).copied().unwrap_or(news.usual) {
        Level::Always => true,
        Level::Mentions => news.is_to_me,
        Level::Never => false,
    }
}

fn in_words(News { title, is_direct, entry, .. }: &News) -> String {
    let Some(entry) = entry else { return format!("an edit in {title} names you") };
    let said: String = Content::as_text(&entry.content).chars().take(SHOWN).collect();
    let room = if *is_direct { String::new() } else { format!(" in {title}") };
    format!("{}{room}: {}", escape_name(&entry.author), escape(&said))
}
