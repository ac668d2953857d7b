//! `outvote chat tui`: the full-screen terminal interface.
//!
//! `state` holds the model. `keyboard` updates it and the text field (`input`), and `view` draws it
//! using `rows`. `reading` tracks what the user has seen. `notices` sends notifications while the
//! terminal has no focus, and `worker` talks to the cluster in the background, with `marks` for
//! read marks and `polls` for results. `attention` paces the queries that no watch can replace.

mod attention;
mod command_results;
mod following;
mod input;
mod keyboard;
mod marks;
mod new_messages;
mod notices;
mod paste;
mod polls;
mod reading;
mod rows;
mod slash_commands;
mod state;
mod unconfirmed;
mod view;
mod worker;

use crate::context::CommandContext;
use crate::devices::{ask_for_code, warn_during};
use crate::error::{CommandError, queued_hint};
use clap::Args;
use keyboard::Action;
use marks::OwnMarks;
use notices::Notices;
use outvote_chat::view::Outgoing;
use outvote_operator::unstable::commands::StopSignal;
use outvote_operator::unstable::console::{line, note, redirect_notes};
use ratatui::crossterm::event::{DisableBracketedPaste, EnableBracketedPaste, Event};
use ratatui::crossterm::{event, execute};
use state::State;
use std::io::{IsTerminal as _, stdout};
use std::iter::{from_fn, once};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout, timeout_at};
use worker::{Update, Worker};

/// How long the keyboard thread blocks before it checks whether the interface has closed.
const KEYBOARD_POLL: Duration = Duration::from_millis(200);
/// On Windows, keys that follow each other within this time were pasted.
const PASTE_GAP: Duration = Duration::from_millis(2);
/// How long to wait on exit for messages that are still being sent.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait at startup for state synchronised from the user's other devices.
const SYNC_TIMEOUT: Duration = Duration::from_secs(3);
/// The capacity of the channels for key events and for updates.
const QUEUE: usize = 256;

/// Opens a full-screen view of the chat, with rooms, live messages and the replicas' status.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat tui --as ada\nTab changes the room, PageUp and PageDown scroll, Enter \
    sends, Alt-Enter starts a new line, Esc quits.\nTo run another chat command, start it with a slash, for example \
    `/reply 12 so do I`. Type /help to list the commands."
)]
pub(crate) struct Tui {
    /// The room to open first. Defaults to the room with the most recent message.
    #[arg(long)]
    room: Option<String>,
    /// Also rings the terminal bell for each notification. Choose which messages notify you with
    /// `outvote chat notify`.
    #[arg(long)]
    bell: bool,
}

impl Tui {
    pub(crate) async fn run(self, context: CommandContext) -> Result<(), CommandError> {
        if !std::io::stdout().is_terminal() || !std::io::stdin().is_terminal() {
            return Err(CommandError::usage(
                "`chat tui` needs a terminal; in scripts use `chat send`, `history` and `tail`",
            ));
        }
        let (updates, new_events) = mpsc::channel(QUEUE);
        let context = Arc::new(context);
        context.listen(worker::listener(&updates));
        let device_key = context.device_key()?;
        let user_name = context.user_name()?;
        ask_for_code(&context).await?;
        let reader = context.reader().await?;
        let room = match &self.room {
            Some(room) => Some(context.resolve_room(room).await?),
            None => None,
        };
        // If the replicas do not respond, the interface still opens and displays the problem.
        let _ = timeout(SYNC_TIMEOUT, context.sync_from_other_devices()).await;
        let me = context.stored_person().unwrap_or(device_key);
        let mut state = State::new(user_name.clone(), me, context.read_marks()?, room.clone());
        let drafts = context.drafts()?;
        state.names = context.room_names();
        state.people = reader.known_people();
        state.take_drafts(drafts.clone());
        let worker = Worker::start(Arc::clone(&context), reader, room, updates.clone());
        // Install the signal handlers before entering raw mode, so that a signal always restores
        // the terminal.
        let stop = StopSignal::listen()?;
        let mut terminal = ratatui::try_init().map_err(CommandError::failed)?;
        let marks = PasteMarks::begin();
        let notices = Notices::begin(self.bell);
        redirect_notes(Some(Box::new(move |text| {
            // Drop the note if the queue is full: the screen already has a backlog to display.
            let _ = updates.try_send(Update::note(text));
        })));
        let ended = event_loop(&mut terminal, &mut state, &worker, notices, new_events, stop);
        let ended = warn_during(&context, context.unless_moved(ended)).await;
        redirect_notes(None);
        drop(marks);
        ratatui::restore();
        if let Some(link) = &state.link {
            line(link)?;
        }
        if state.has_unsent() {
            note(&format!(
                "your last message has not been sent yet. {}",
                queued_hint(context.folder.path(), &user_name, context.chosen_name().is_none())
            ));
        }
        if state.keep_rejected() {
            note("your rejected messages are kept as drafts in their rooms");
        }
        if state.drafts(&drafts) != drafts {
            context.save_drafts(&state.drafts(&drafts))?;
        }
        context.save_read_marks(&state.seen_marks())?;
        let _ = timeout(EXIT_TIMEOUT, context.send_marks(true)).await;
        let _ = timeout(EXIT_TIMEOUT, context.maintain_keys()).await;
        ended
    }
}

/// Enables bracketed paste until dropped, so that a pasted line break does not act as Enter and
/// send the message.
struct PasteMarks;

impl PasteMarks {
    fn begin() -> Self {
        // Terminals without bracketed paste are unaffected.
        let _ = execute!(stdout(), EnableBracketedPaste);
        Self
    }
}

impl Drop for PasteMarks {
    fn drop(&mut self) {
        let _ = execute!(stdout(), DisableBracketedPaste);
    }
}

/// Runs the event loop until the user quits. Drawing is most of its work, so it draws once for all
/// the updates that are waiting, and not at all for an update without entries.
async fn event_loop(
    terminal: &mut ratatui::DefaultTerminal,
    state: &mut State,
    worker: &Worker,
    mut notices: Notices,
    mut new_events: mpsc::Receiver<Update>,
    mut stop: StopSignal,
) -> Result<(), CommandError> {
    let mut keys = listen();
    let mut own_marks = OwnMarks::default();
    let mut is_outdated = true;
    loop {
        let waiting = state.room.as_ref().and_then(|room| state.unconfirmed.last(room));
        state.last_withdrawal_index = waiting.and_then(|entry| worker.context.withdrawal_index_of(entry));
        if std::mem::take(&mut is_outdated) {
            terminal.draw(|frame| view::draw(frame, state)).map_err(CommandError::failed)?;
        }
        notices.notify(state, &worker.context);
        worker.mark_read(state.rooms.marks());
        own_marks.update(state, &worker.context);
        if let Some(before) = state.next_page_end()
            && let Some(room) = &state.room
        {
            worker.load_earlier(room.clone(), before);
        }
        tokio::select! {
            event = keys.recv() => {
                let Some(event) = event else { break };
                is_outdated = true;
                worker.attention.renew();
                match keyboard::on_event(state, &event) {
                    Some(Action::Quit) => break,
                    Some(Action::ShowRoom(room)) => worker.show_room(room),
                    Some(Action::RunCommand(command)) => worker.run_slash_command(command, state.title()),
                    Some(Action::Send { id, room, text, quoted }) => worker.send(id, room, text, quoted),
                    None => {}
                }
            }
            Some(update) = new_events.recv() => {
                for update in once(update).chain(from_fn(|| new_events.try_recv().ok())).take(QUEUE) {
                    is_outdated |= state.may_change_with(&update);
                    if let Some(room) = state.apply_update(update) {
                        worker.show_room(room);
                    }
                }
            }
            () = stop.recv() => break,
        }
    }
    own_marks.update(state, &worker.context);
    own_marks.stop_typing(&worker.context);
    // Wait briefly for messages that are still being sent, because exiting closes the connections.
    let end = Instant::now() + EXIT_TIMEOUT;
    while state.outbox.messages().iter().any(Outgoing::is_sending)
        && let Ok(Some(update)) = timeout_at(end, new_events.recv()).await
    {
        state.apply_update(update);
    }
    Ok(())
}

/// Reads terminal events on a dedicated thread, because asynchronous terminal input is not
/// portable.
fn listen() -> mpsc::Receiver<Event> {
    let (sender, keys) = mpsc::channel(QUEUE);
    std::thread::spawn(move || {
        while !sender.is_closed() {
            let has_event = event::poll(KEYBOARD_POLL).unwrap_or(false);
            if has_event {
                let Ok(event) = event::read() else { return };
                let mut burst = vec![event];
                while cfg!(windows)
                    && event::poll(PASTE_GAP).unwrap_or(false)
                    && let Ok(next) = event::read()
                {
                    burst.push(next);
                }
                if paste::group(burst).into_iter().any(|event| sender.blocking_send(event).is_err()) {
                    return;
                }
            }
        }
    });
    keys
}
