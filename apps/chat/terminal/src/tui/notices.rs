//! Shows the unread count in the window title, and sends desktop notifications for messages that
//! arrive while the user is not watching.

use super::state::{Notification, State};
use crate::context::CommandContext;
use outvote_chat::Content;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat_client::internal::poll_text;
use outvote_chat_client::session::{NotifyLevel, NotifyLevels};
use ratatui::crossterm::event::{DisableFocusChange, EnableFocusChange};
use ratatui::crossterm::execute;
use ratatui::crossterm::style::Print;
use ratatui::crossterm::terminal::SetTitle;
use std::io::stdout;

/// How many characters of a message a notification shows.
const SHOWN: usize = 120;
/// The escape sequences that save the terminal's title and restore it on exit.
const KEEP_TITLE: &str = "\u{1b}[22;2t";
const OLD_TITLE: &str = "\u{1b}[23;2t";

/// Manages the window title and notifications. Dropping it restores the title.
pub(super) struct Notices {
    title: String,
    /// True if each notification also rings the terminal bell.
    has_bell: bool,
}

impl Notices {
    pub(super) fn begin(has_bell: bool) -> Self {
        // Terminals that do not support these sequences ignore them.
        let _ = execute!(stdout(), EnableFocusChange, Print(KEEP_TITLE));
        Self { title: String::new(), has_bell }
    }

    /// Updates the title, and sends notifications for messages that arrived since the last call.
    pub(super) fn notify(&mut self, state: &mut State, context: &CommandContext) {
        let title = match state.unread() {
            0 => "Outvote".to_string(),
            unread => format!("({unread}) Outvote"),
        };
        if title != self.title {
            let _ = execute!(stdout(), SetTitle(&title));
            self.title = title;
        }
        let new_events = std::mem::take(&mut state.new_events);
        if new_events.is_empty() || state.is_watched() {
            return;
        }
        let levels = context.notify_levels().unwrap_or_default();
        for one in new_events.iter().filter(|one| is_wanted(one, &levels)) {
            // Untrusted text is escaped so that it cannot end the sequence early. It also never
            // comes first, because some terminals treat a leading number as a command.
            let mut notification = format!("\u{1b}]9;Outvote: {}\u{7}", notification_text(one));
            if std::env::var_os("TMUX").is_some_and(|value| !value.is_empty()) {
                // tmux forwards only wrapped escape sequences, and only with `allow-passthrough
                // on`.
                notification = format!("\u{1b}Ptmux;\u{1b}{notification}\u{1b}\\");
            }
            let _ = execute!(stdout(), Print(notification));
            if self.has_bell {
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

fn is_wanted(new_events: &Notification, levels: &NotifyLevels) -> bool {
    match levels.get(&new_events.room).copied().unwrap_or(new_events.default_level) {
        NotifyLevel::Always => true,
        NotifyLevel::Mentions => new_events.is_to_me,
        _ => false,
    }
}

fn notification_text(Notification { title, is_direct, entry, .. }: &Notification) -> String {
    let Some(entry) = entry else { return format!("an edited message in {title} mentions you") };
    let text = Content::as_text(&entry.content);
    let text: String = poll_text(&text).unwrap_or(&text).chars().take(SHOWN).collect();
    let room = if *is_direct { String::new() } else { format!(" in {title}") };
    format!("{}{room}: {}", escape_name(&entry.author), escape(&text))
}
