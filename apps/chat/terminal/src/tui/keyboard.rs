//! Handles key, paste and focus events.

use super::state::State;
use ratatui::crossterm::event::{Event, KeyCode, KeyEventKind, KeyModifiers};
use std::time::Instant;

/// An action that an event requests from the main loop.
pub(super) enum Wish {
    /// Quit the interface.
    Leave,
    /// Start showing this room's messages.
    Look(String),
    /// Create a room with this name.
    Create(String),
    /// Run a slash command, given without its `/`.
    Do(String),
    /// Send a message.
    Send {
        /// Identifies the message in the outbox until its outcome is known.
        id: u64,
        /// The destination room.
        room: String,
        /// The message text.
        text: String,
    },
}

/// Updates the state for a terminal event, and returns any action for the main loop.
pub(super) fn on_event(state: &mut State, event: &Event) -> Option<Wish> {
    let key = match event {
        Event::Key(key) if key.kind == KeyEventKind::Press => key,
        Event::Paste(text) => {
            state.paste(text);
            return None;
        }
        Event::FocusGained => {
            state.has_focus = Some(true);
            state.note_read();
            return None;
        }
        Event::FocusLost => {
            state.has_focus = Some(false);
            return None;
        }
        _ => return None,
    };
    state.notice = None;
    state.typed_at = Some(Instant::now());
    let with_control = key.modifiers.contains(KeyModifiers::CONTROL);
    match key.code {
        KeyCode::Esc => return Some(Wish::Leave),
        KeyCode::Char('c' | 'd') if with_control => return Some(Wish::Leave),
        // In the middle of a message, an arrow key is more likely meant to move the cursor.
        KeyCode::Up | KeyCode::Down if !state.input.text().is_empty() => {}
        KeyCode::Tab | KeyCode::Down => return go(state, 1),
        KeyCode::BackTab | KeyCode::Up => return go(state, -1),
        // Alt-Enter and Ctrl-J insert a line break, as in most programs.
        KeyCode::Enter if key.modifiers.contains(KeyModifiers::ALT) => state.input.push('\n'),
        KeyCode::Char('j') if with_control => state.input.push('\n'),
        KeyCode::Enter if is_command(state.input.text()) => {
            return Some(Wish::Do(state.input.take().split_off(1)));
        }
        KeyCode::Enter if state.has_no_room() => return state.name_room().map(Wish::Create),
        KeyCode::Enter => return state.submit().map(|(id, room, text)| Wish::Send { id, room, text }),
        KeyCode::PageUp => state.back += state.page,
        KeyCode::PageDown => state.back = state.back.saturating_sub(state.page),
        KeyCode::Backspace => state.input.backspace(),
        KeyCode::Delete => state.input.delete(),
        KeyCode::Left => state.input.left(),
        KeyCode::Right => state.input.right(),
        KeyCode::Home => state.input.home(),
        KeyCode::End => state.input.end(),
        KeyCode::Char('a') if with_control => state.input.home(),
        KeyCode::Char('e') if with_control => state.input.end(),
        KeyCode::Char('u') if with_control => state.input.delete_line(),
        KeyCode::Char('w') if with_control => state.input.delete_word(),
        KeyCode::Char(character) if !with_control => state.input.push(character),
        _ => {}
    }
    None
}

/// Returns true if the input is a slash command: `/` followed by a word. A path such as
/// `/etc/hosts` is an ordinary message.
fn is_command(input: &str) -> bool {
    let word = input.strip_prefix('/').and_then(|line| line.split_whitespace().next());
    !input.contains('\n') && word.is_some_and(|word| !word.contains('/')) || input == "/"
}

fn go(state: &mut State, step: isize) -> Option<Wish> {
    let room = state.neighbour(step)?;
    state.enter(&room);
    Some(Wish::Look(room))
}
