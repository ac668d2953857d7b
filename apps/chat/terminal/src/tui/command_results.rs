//! Starts slash commands and applies their results, so that no typed text is lost or goes to the
//! wrong room.

use super::slash_commands::{is_entering, is_help};
use super::state::{Notice, State};

/// A slash command that the user has entered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TypedCommand {
    /// The text after the `/`.
    pub(super) line: String,
    /// The room that was on screen.
    pub(super) room: Option<String>,
}

/// The way in which a slash command has ended.
pub(super) enum CommandResult {
    /// It has succeeded. Its result may name a room, and an invitation link.
    Done { room: Option<String>, link: Option<String> },
    /// It is saved and will be sent later, so the user must not repeat it.
    Pending,
    /// It was rejected, or could not be sent.
    Failed,
    /// It could not be parsed.
    Usage,
}

impl State {
    /// Takes the command out of the text field.
    pub(super) fn take_command(&mut self) -> TypedCommand {
        let text = self.input.take();
        let line = text.trim_start().strip_prefix('/').unwrap_or_default().to_owned();
        let command = TypedCommand { line, room: self.room.clone() };
        self.opening = Some(command.clone()).filter(|command| is_entering(&command.line));
        command
    }

    /// Shows a command's output. Returns the room to switch to, if it changes.
    pub(super) fn finish_command(
        &mut self,
        command: &TypedCommand,
        mut text: String,
        result: CommandResult,
    ) -> Option<String> {
        let is_awaited = self.opening.as_ref() == Some(command);
        // The room of a pending command is not open, so input still must not go anywhere.
        if is_awaited && !matches!(result, CommandResult::Pending) {
            self.opening = None;
        }
        let is_error = matches!(result, CommandResult::Pending | CommandResult::Failed);
        let mut entered = None;
        match result {
            CommandResult::Done { room, link } => {
                if link.is_some() {
                    text.push_str("\nPress Esc to quit and print the link, so that you can copy it");
                    self.link = link;
                }
                if command.line.trim() == "read" && command.room == self.room {
                    self.catch_up();
                }
                entered = room.filter(|_| is_awaited);
            }
            CommandResult::Failed | CommandResult::Usage if !is_help(&command.line) => {
                // Anything that was typed meanwhile now follows the command, and so is no message.
                self.input_of(command.room.as_deref()).prepend_line(&format!("/{}", command.line));
            }
            _ => {}
        }
        self.notice = Some(Notice { text, is_error });
        entered.inspect(|room| self.enter_with_input(room))
    }

    /// Switches to a room, and takes along the text that was typed while that room was opening.
    fn enter_with_input(&mut self, room: &str) {
        let typed = std::mem::take(&mut self.input);
        self.enter(room);
        self.take_along(typed);
    }
}

#[cfg(test)]
mod tests {
    use super::super::keyboard::{Action, on_event};
    use super::*;
    use outvote::PublicKey;
    use outvote_chat::view::DeliveryStatus;
    use ratatui::crossterm::event::{Event, KeyCode};
    use std::collections::BTreeMap;

    fn in_lobby() -> State {
        State::new("eve".into(), PublicKey([1; 32]), Vec::new(), Some("lobby".into()))
    }

    fn enter(state: &mut State, text: &str) -> Option<Action> {
        on_event(state, &Event::Paste(text.into()));
        on_event(state, &Event::Key(KeyCode::Enter.into()))
    }

    fn run(state: &mut State, text: &str) -> TypedCommand {
        let Some(Action::RunCommand(command)) = enter(state, text) else { panic!("{text:?} is no command") };
        command
    }

    fn opened(room: &str) -> CommandResult {
        CommandResult::Done { room: Some(room.into()), link: None }
    }

    #[test]
    fn input_that_looks_like_a_command_is_never_sent_as_text() {
        for text in
            ["/dm ada the wifi:\nname\npassword", " /dm ada password", "\n/dm\nada", "/dn ada\npassword"]
        {
            run(&mut in_lobby(), text);
        }
        for (typed, sent) in [("/etc/hosts\nis wrong", "/etc/hosts\nis wrong"), ("//dm\nada", "/dm\nada")] {
            assert!(matches!(enter(&mut in_lobby(), typed), Some(Action::Send { text, .. }) if text == sent));
        }
    }

    #[test]
    fn input_waits_for_the_room_that_is_opening() {
        for typed in ["the door code", "/file secret.pdf"] {
            let mut state = in_lobby();
            let command = run(&mut state, "/dm ada");
            assert!(enter(&mut state, typed).is_none());
            assert_eq!(
                state.finish_command(&command, String::new(), opened("@ada")).as_deref(),
                Some("@ada")
            );
            assert_eq!(state.input.text(), typed);
            assert_eq!(state.input_of(Some("lobby")).text(), "");
            assert!(enter(&mut state, "").is_some());
        }
    }

    #[test]
    fn input_is_not_sent_to_the_old_room_if_the_new_one_does_not_open() {
        let mut state = in_lobby();
        let command = run(&mut state, "/dm adda");
        state.paste("the door code");
        state.finish_command(&command, String::new(), CommandResult::Failed);
        let command = run(&mut state, "");
        assert_eq!(command.line, "dm adda\nthe door code");
        state.finish_command(&command, String::new(), CommandResult::Pending);
        assert!(enter(&mut state, "more").is_none());
    }

    #[test]
    fn a_late_result_does_not_leave_the_room_that_the_user_has_chosen_since() {
        let mut state = in_lobby();
        let command = run(&mut state, "/join porch");
        state.enter("attic");
        assert_eq!(state.finish_command(&command, String::new(), opened("porch")), None);
        assert!(matches!(enter(&mut state, "hi"), Some(Action::Send { room, .. }) if room == "attic"));
    }

    #[test]
    fn text_that_is_typed_without_a_room_is_neither_sent_nor_lost() {
        let mut state = State::new("eve".into(), PublicKey([1; 32]), Vec::new(), None);
        assert!(enter(&mut state, "hello").is_none());
        state.enter("lobby");
        assert_eq!(state.input.text(), "hello");
    }

    #[test]
    fn a_rejected_message_is_kept_as_a_draft() {
        let mut state = in_lobby();
        let Some(Action::Send { id, .. }) = enter(&mut state, "a long story") else { panic!("not sent") };
        state.outbox.learn(id, DeliveryStatus::Refused { reason: "muted".into() });
        assert!(state.keep_rejected());
        assert_eq!(state.drafts(&BTreeMap::new())["lobby"], "a long story");
    }

    #[test]
    fn a_failed_command_returns_to_the_text_field_of_its_room() {
        let mut state = in_lobby();
        let command = run(&mut state, "/reply 99 a long answer");
        state.enter("attic");
        state.finish_command(&command, String::new(), CommandResult::Failed);
        let help = run(&mut state, "/help");
        state.finish_command(&help, String::new(), CommandResult::Usage);
        assert_eq!(state.input.text(), "");
        state.enter("lobby");
        assert_eq!(state.input.text(), "/reply 99 a long answer");
    }
}
