//! Handles key, paste and focus events.

use super::command_results::TypedCommand;
use super::state::{Notice, State};
use outvote_chat::view::MessageId;
use ratatui::crossterm::event::{Event, KeyCode, KeyEventKind, KeyModifiers};
use std::time::Instant;

/// The slash command that replies to a message without a number.
const QUOTE: &str = "/quote ";

/// An action that an event requests from the main loop.
pub(super) enum Action {
    /// Quit the interface.
    Quit,
    /// Start showing this room's messages.
    ShowRoom(String),
    /// Run a slash command.
    RunCommand(TypedCommand),
    /// Send a message.
    Send {
        /// Identifies the message in the outbox until its outcome is known.
        id: u64,
        /// The destination room.
        room: String,
        /// The message text.
        text: String,
        /// The unconfirmed message to which this one replies.
        quoted: Option<MessageId>,
    },
}

/// Updates the state for a terminal event, and returns any action for the main loop.
pub(super) fn on_event(state: &mut State, event: &Event) -> Option<Action> {
    let key = match event {
        Event::Key(key) if key.kind == KeyEventKind::Press => key,
        Event::Paste(text) => {
            state.paste(text);
            return None;
        }
        Event::FocusGained => {
            state.has_focus = Some(true);
            state.mark_read();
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
    // A key press shows that the user has seen the screen.
    state.mark_read();
    let with_control = super::paste::has_control(key);
    match key.code {
        KeyCode::Esc => return Some(Action::Quit),
        KeyCode::Char('c' | 'd') if with_control => return Some(Action::Quit),
        // In the middle of a message, an arrow key is more likely meant to move the cursor.
        KeyCode::Up | KeyCode::Down if !state.input.text().is_empty() => {}
        KeyCode::Tab | KeyCode::Down => return switch_room(state, 1),
        KeyCode::BackTab | KeyCode::Up => return switch_room(state, -1),
        // Alt-Enter and Ctrl-J insert a line break, as in most programs.
        KeyCode::Enter if key.modifiers.contains(KeyModifiers::ALT) => state.input.push('\n'),
        KeyCode::Char('j') if with_control => state.input.push('\n'),
        KeyCode::Enter if state.opening.is_some() => {
            let text = "not sent, because the new room is not open yet. Press Enter again once it is";
            state.notice = Some(Notice { text: text.into(), is_error: true });
        }
        KeyCode::Enter if state.input.text().starts_with(QUOTE) => return quote(state),
        KeyCode::Enter if is_command(state.input.text()) => {
            return Some(Action::RunCommand(state.take_command()));
        }
        KeyCode::Enter => {
            return state.submit().map(|(id, room, text)| Action::Send { id, room, text, quoted: None });
        }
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

/// Returns true if the input is a slash command: `/` followed by a word, and perhaps by more lines.
/// A path such as `/etc/hosts` is an ordinary message.
fn is_command(input: &str) -> bool {
    let line = input.trim_start().strip_prefix('/');
    line.is_some_and(|line| line.split_whitespace().next().is_none_or(|word| !word.contains('/')))
}

/// U16: sends the typed text as a reply to the last waiting message of another user.
fn quote(state: &mut State) -> Option<Action> {
    let room = state.room.clone()?;
    let Some(quoted) = state.unconfirmed.last_of_others(&room, &state.key) else {
        let text = "no message of another user is waiting. Answer a confirmed one with /reply MESSAGE TEXT";
        state.notice = Some(Notice { text: text.into(), is_error: true });
        return None;
    };
    let text = Some(state.input.text()[QUOTE.len()..].to_owned()).filter(|text| !text.trim().is_empty())?;
    state.input.take();
    state.back = 0;
    Some(Action::Send { id: state.outbox.add(&room, &text), room, text, quoted: Some(quoted) })
}

fn switch_room(state: &mut State, step: isize) -> Option<Action> {
    let room = state.neighbour(step)?;
    state.enter(&room);
    Some(Action::ShowRoom(room))
}
