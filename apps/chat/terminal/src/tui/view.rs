//! Draws the interface. Untrusted text is escaped, so that it cannot send control sequences to the
//! terminal.

use super::input::Input;
use super::marks::mark_lines;
use super::rows::wrap_rows;
use super::state::State;
use crate::display::{
    UNCONFIRMED, clock, day, day_line, describe_change, is_confirmed, is_in_future, quote_with_name,
    result_lines, room_title, written_remark,
};
use outvote_chat::import::LogTime;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat::view::{DeliveryStatus, Item, MessageItem, Outgoing};
use outvote_chat_client::internal::poll_text;
use outvote_operator::unstable::commands::MemberStatus;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::{Color, Modifier, Style};
use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, Paragraph, Wrap};

/// The widths of the room list on the left and the replica list on the right.
const ROOMS_WIDTH: u16 = 20;
const REPLICAS_WIDTH: u16 = 34;
/// The minimum terminal widths for showing the replica list and the room list.
const REPLICAS_MIN_COLUMNS: u16 = 90;
const ROOMS_MIN_COLUMNS: u16 = 70;
/// The maximum height of the text field in lines.
const INPUT_LINES_MAX: usize = 6;
const TAB_COLUMNS: usize = 8;
const CURSOR: char = '\u{258f}';
/// The indentation of a message's continuation lines, so that none can pose as the start of another
/// message.
const INDENT: &str = "           ";
const RESULT_PREFIX: &str = "         ~ ";
const RESULT_STYLE: Style = Style::new().fg(Color::Green);
const ENCRYPTED: &str = "end-to-end encrypted";
const GREY: Style = Style::new().fg(Color::DarkGray);
/// The style of text that mentions the user.
const MENTION_STYLE: Style = Style::new().fg(Color::Yellow).add_modifier(Modifier::BOLD);

/// Draws the whole screen, and updates the scroll limits in `state`.
pub(super) fn draw(frame: &mut Frame<'_>, state: &mut State) {
    let lines = state.input.text().split('\n').count().min(INPUT_LINES_MAX);
    let input = Constraint::Length(u16::try_from(lines + 2).unwrap_or(u16::MAX));
    let [body, input] = Layout::vertical([Constraint::Min(3), input]).areas(frame.area());
    let width_from = |least: u16, width: u16| Constraint::Length(if body.width < least { 0 } else { width });
    let columns = [
        width_from(ROOMS_MIN_COLUMNS, ROOMS_WIDTH),
        Constraint::Min(0),
        width_from(REPLICAS_MIN_COLUMNS, REPLICAS_WIDTH),
    ];
    let [left, middle, right] = Layout::horizontal(columns).areas(body);
    // Drawing the messages marks them as read, which changes the counts of the rooms.
    messages(frame, middle, state);
    rooms(frame, left, state);
    replicas(frame, right, state);
    let title =
        format!(" writing as {} (Enter sends, Tab changes room, Esc quits, /help) ", escape_name(&state.me));
    let columns = input.width.saturating_sub(3);
    let rows = input.height.saturating_sub(2).max(1);
    let visible_input = visible_input(&state.input, columns.into(), rows.into());
    frame.render_widget(Paragraph::new(visible_input).block(Block::bordered().title(title)), input);
}

/// Returns the visible part of the text field, scrolled so that the cursor is in view.
fn visible_input(input: &Input, columns: usize, rows: usize) -> String {
    let (before, behind) = input.around();
    let at = before.matches('\n').count();
    let shown = format!("{before}{CURSOR}{behind}");
    let lines: Vec<&str> = shown.split('\n').collect();
    let lines = lines.iter().skip(at.min(lines.len().saturating_sub(rows))).take(rows);
    let line = |line: &&str| match line.split_once(CURSOR) {
        // In a long line, keep the text just before the cursor visible.
        Some((before, behind)) => {
            format!("{}{CURSOR}{}", end_of(&one_line(before), columns), one_line(behind))
        }
        None => one_line(line),
    };
    lines.map(line).collect::<Vec<_>>().join("\n")
}

/// Returns the longest suffix of `text` that fits into `columns`. Some characters take two columns.
fn end_of(text: &str, columns: usize) -> &str {
    let mut taken = 0;
    let fits = |(_, character): &(usize, char)| {
        taken += Span::raw(character.to_string()).width();
        taken <= columns
    };
    let start = text.char_indices().rev().take_while(fits).last().map_or(text.len(), |(at, _)| at);
    &text[start..]
}

/// Truncates `text` with an ellipsis if it is wider than `columns`.
fn truncate(text: &str, columns: usize) -> String {
    if Span::raw(text).width() <= columns {
        return text.into();
    }
    let mut shown = String::new();
    for character in text.chars() {
        if Span::raw(&*shown).width() + Span::raw(character.to_string()).width() >= columns {
            break;
        }
        shown.push(character);
    }
    shown + "…"
}

fn rooms(frame: &mut Frame<'_>, area: Rect, state: &State) {
    let rooms = state.rooms.rooms();
    let [columns, rows] = [area.width, area.height].map(|side| usize::from(side.saturating_sub(2)));
    // Scroll the list so that the current room is always visible.
    let current = rooms.iter().position(|room| Some(&room.room) == state.room.as_ref()).unwrap_or(0);
    let lines = rooms.iter().skip((current + 1).saturating_sub(rows)).map(|room| {
        let is_current = Some(&room.room) == state.room.as_ref();
        let style = if is_current { Style::new().add_modifier(Modifier::REVERSED) } else { Style::new() };
        let title = room_title(room, &state.people, &state.names);
        let (count, style) = match (state.unread_in(room), room.mentions) {
            (0, _) => (String::new(), style),
            (unread, 0) => (format!(" ({unread})"), style),
            (unread, _) => (format!(" ({unread} @)"), style.patch(MENTION_STYLE)),
        };
        Line::styled(format!("{}{count}", truncate(&title, columns.saturating_sub(count.len()))), style)
    });
    let lines: Vec<Line<'_>> = lines.collect();
    let shown = if lines.is_empty() { vec![Line::raw("no rooms yet")] } else { lines };
    frame.render_widget(Paragraph::new(shown).block(Block::bordered().title(" rooms ")), area);
}

fn messages(frame: &mut Frame<'_>, area: Rect, state: &mut State) {
    let width = usize::from(area.width.saturating_sub(2));
    let height = usize::from(area.height.saturating_sub(2));
    let next = state.next();
    let drawn = std::mem::replace(&mut state.drawn, next);
    if state.back > 0 {
        // Compensate for new messages, so that the text that the user is reading does not move.
        let confirmed = rows_back(state, width).filter(|(index, _)| *index < next);
        let arrived = confirmed.take_while(|(index, _)| *index >= drawn);
        let more: usize = arrived.map(|(_, rows)| rows.len()).sum();
        state.back += more;
    }
    state.page = height.saturating_sub(1).max(1);
    if let Some(first) = state.take_first_unread() {
        let unread = all_rows_back(state, width).take_while(|(index, _)| *index >= first);
        state.back = state.back.max(unread.count().saturating_sub(height));
    }
    let shown = visible_rows(state, width, height);
    let is_encrypted = state.room.as_ref().is_some_and(|room| state.encrypted.contains(room));
    // Truncate the title so that the encryption label always stays visible.
    let label = |title: String| {
        if is_encrypted {
            format!("{} ─ {ENCRYPTED}", truncate(&title, width.saturating_sub(ENCRYPTED.len() + 5)))
        } else {
            title
        }
    };
    let title = match state.title().map(label) {
        Some(room) if state.has_unread_above() => format!(" {room}, unread above (PageUp shows it) "),
        Some(room) if state.back > 0 => format!(" {room}, scrolled up (PageDown returns) "),
        Some(room) => format!(" {room} "),
        None => " no room ".to_string(),
    };
    frame.render_widget(Paragraph::new(shown).block(Block::bordered().title(title)), area);
}

/// Returns the rows that fit on the screen, and tells `state` which items they show.
fn visible_rows(state: &mut State, width: usize, height: usize) -> Vec<Line<'static>> {
    // Lay out from the newest row backwards until the area is full, so that off-screen messages
    // cost nothing.
    let mut all = all_rows_back(state, width);
    let mut shown: Vec<_> = all.by_ref().take(height + state.back).collect();
    let above: Vec<u64> = all.take(state.page).map(|(index, _)| index).collect();
    let back = state.back.min(shown.len().saturating_sub(height));
    let end = shown.drain(..back).map(|(index, _)| index).fold(state.next(), u64::min);
    let start = above.first().map_or(0, |index| index.saturating_add(1));
    state.back = back;
    // Load older entries one page before the user scrolls to them.
    state.is_near_first = above.len() < state.page;
    state.show(start.max(state.timeline.span().map_or(0, |(first, _)| first))..end);
    shown.into_iter().rev().map(|(_, row)| row).collect()
}

/// Yields every row from the bottom up, with its item's index. The rows below the timeline have the
/// highest index.
fn all_rows_back(state: &State, width: usize) -> impl Iterator<Item = (u64, Line<'static>)> + '_ {
    let unsent = state.room.iter().flat_map(|room| {
        state.unconfirmed.not_shown(room, &state.key, state.outbox.of_room(room)).into_iter().rev()
    });
    let below =
        std::iter::once((status_lines(state), 0)).chain(unsent.map(|one| (outgoing(one), INDENT.len())));
    let below = below.map(move |(lines, indent)| (u64::MAX, wrap_lines(&lines, width, indent)));
    let all = below.chain(rows_back(state, width));
    all.flat_map(|(index, rows)| rows.into_iter().rev().map(move |row| (index, row)))
}

fn wrap_lines(lines: &[Line<'_>], width: usize, indent: usize) -> Vec<Line<'static>> {
    lines.iter().flat_map(|line| wrap_rows(line, width, indent)).collect()
}

/// Yields each timeline item's index and rows, newest first. The first item of a day includes the
/// day's heading.
fn rows_back(state: &State, width: usize) -> impl Iterator<Item = (u64, Vec<Line<'static>>)> + '_ {
    let unconfirmed = state.room.iter().flat_map(|room| state.unconfirmed.items(room));
    let mut items = state.timeline.items().chain(unconfirmed).rev().peekable();
    std::iter::from_fn(move || {
        let item = for_display(items.next()?, state);
        let today = day(time_of(&item));
        let mut lines = match &item {
            Item::Message(message) => message_lines(message, state),
            Item::Change(change) => {
                let text = format!("{INDENT}{} {}", clock(change.time_us), escape(&describe_change(change)));
                vec![Line::styled(text, GREY)]
            }
        };
        if state.visit.new_from == Some(item.index()) {
            lines.insert(0, Line::styled("--- new ---", MENTION_STYLE));
        }
        if items.peek().is_none_or(|earlier| day(time_of(earlier)) != today) {
            let is_ahead = is_in_future(time_of(&item));
            let note = if is_ahead { " is in the future: see `outvote status`" } else { "" };
            lines.insert(0, Line::styled(day_line(today) + note, GREY));
        }
        Some((item.index(), wrap_lines(&lines, width, INDENT.len())))
    })
}

/// Gives an item its users' full names, and reduces a poll's text to its question.
fn for_display(item: Item, state: &State) -> Item {
    let mut item = state.people.name_in(item);
    if let Item::Message(message) = &mut item
        && let Some(text) = poll_text(&message.text)
    {
        match state.polls.get(&message.index) {
            Some(Some(_)) => message.text = text.lines().next().unwrap_or_default().into(),
            // G80: this is an ordinary text.
            None if is_confirmed(message) => {}
            _ => message.text = text.into(),
        }
    }
    item
}

fn time_of(item: &Item) -> u64 {
    match item {
        Item::Message(message) => message.time_us,
        Item::Change(change) => change.time_us,
    }
}

/// Formats a message, preceded by a quote of the message that it replies to.
fn message_lines(message: &MessageItem, state: &State) -> Vec<Line<'static>> {
    // If the original message is quoted, the text needs no reply marker.
    let waiting =
        |index| state.unconfirmed.items(state.room.as_ref()?).into_iter().find(|item| item.index() == index);
    let answered = message.reply.and_then(|index| state.timeline.item(index).or_else(|| waiting(index)));
    let answered = answered.map(|item| for_display(item, state));
    let reply = message.reply.filter(|_| answered.is_none());
    let mut lines = text(&MessageItem { reply, ..message.clone() }.describe());
    if let Some(first) = lines.first_mut() {
        // The number and time replace the first line's indentation.
        let number = if is_confirmed(message) { format!("#{}", message.index) } else { String::new() };
        first.spans[0] = Span::styled(format!("{number:>5} {}", clock(message.time_us)), GREY);
        let author = format!(" {} ", escape_name(&message.speaker()));
        let is_to_me = message.notify.contains(&state.key);
        let style = if is_to_me { MENTION_STYLE } else { Style::new().fg(Color::Cyan) };
        first.spans.insert(1, Span::styled(author, style));
    }
    if let Some(last) = lines.last_mut() {
        if !is_confirmed(message) {
            last.push_span(Span::styled(format!(" {UNCONFIRMED}"), Style::new().fg(Color::Magenta)));
        }
        if let Some(written) = written_remark(message) {
            last.push_span(Span::styled(format!(" {written}"), GREY));
        }
        if let Some(said_us) = message.said_us {
            last.push_span(Span::styled(format!(" (said {})", LogTime::of_agreed(said_us)), GREY));
        }
        if let Some(file) = &message.file {
            let size = file.size.div_ceil(1000);
            last.push_span(Span::styled(format!(" {size} KB: /save {} downloads it", message.index), GREY));
        }
    }
    if let Some(Some(poll)) = state.polls.get(&message.index).filter(|_| !message.is_deleted) {
        let hint = (!poll.has_ended)
            .then(|| format!("/vote {} NUMBER casts your vote, which is not secret", poll.index));
        // A text has no colour and is indented further, so it cannot pose as a result.
        let result = result_lines(poll, &state.people).into_iter().chain(hint);
        lines.extend(result.map(|line| Line::styled(format!("{RESULT_PREFIX}{line}"), RESULT_STYLE)));
    }
    if let Some(Item::Message(answered)) = answered {
        lines.insert(0, Line::styled(format!("{INDENT} to {}", quote_with_name(&answered)), GREY));
    }
    lines
}

/// Splits a text into indented lines.
fn text(text: &str) -> Vec<Line<'static>> {
    let line = |line| Line::from(vec![Span::raw(INDENT), Span::raw(one_line(line))]);
    text.split('\n').map(|text| text.strip_suffix('\r').unwrap_or(text)).map(line).collect()
}

/// Escapes one line of text, and expands its tabs to spaces.
fn one_line(line: &str) -> String {
    let mut parts = line.split('\t').map(escape);
    let mut shown = parts.next().unwrap_or_default().into_owned();
    for part in parts {
        let columns = TAB_COLUMNS - Span::raw(&*shown).width() % TAB_COLUMNS;
        shown.push_str(&" ".repeat(columns));
        shown.push_str(&part);
    }
    shown
}

fn outgoing(outgoing: &Outgoing) -> Vec<Line<'static>> {
    let (word, colour) = match &outgoing.sending {
        DeliveryStatus::Sending => ("sending".to_string(), Color::Yellow),
        DeliveryStatus::Waiting => {
            ("pending: saved, and will be sent as soon as possible".to_string(), Color::Magenta)
        }
        DeliveryStatus::Refused { reason } => (format!("rejected: {}", escape(reason)), Color::Red),
        DeliveryStatus::Agreed { .. } => ("sent".to_string(), Color::Green),
    };
    let mut lines = text(&outgoing.text);
    if let Some(last) = lines.last_mut() {
        last.push_span(Span::styled(format!(" [{word}]"), Style::new().fg(colour)));
    }
    lines
}

/// Returns the hints, errors and notices that are shown below the messages.
fn status_lines(state: &State) -> Vec<Line<'static>> {
    let mut lines: Vec<_> = mark_lines(state).into_iter().map(|line| Line::styled(line, GREY)).collect();
    if state.has_no_room() {
        lines.push(Line::raw("no rooms yet: type /create NAME, or /join LINK"));
    }
    let red = Style::new().fg(Color::Red);
    lines
        .extend(state.poll_error.iter().map(|poll_error| Line::styled(escape(poll_error).into_owned(), red)));
    if let Some(notice) = &state.notice {
        let style = if notice.is_error { red } else { Style::new().fg(Color::Green) };
        lines.extend(notice.text.lines().map(|line| Line::styled(escape(line).into_owned(), style)));
    }
    lines
}

fn replicas(frame: &mut Frame<'_>, area: Rect, state: &State) {
    let replicas = &state.status.replicas;
    let top = state.status.confirmed_maximum(|replica| replica.committed);
    let mut lines: Vec<Line<'_>> = replicas.iter().map(|entry| replica(entry, top)).collect();
    for (liar, proof) in state.status.proven_lies() {
        let summary = format!("caught: replica {liar}, {} (view {})", proof.rule, proof.view);
        lines.push(Line::styled(summary, Style::new().fg(Color::Red)));
    }
    let text = Paragraph::new(lines).wrap(Wrap { trim: false });
    frame.render_widget(text.block(Block::bordered().title(" replicas ")), area);
}

fn replica(entry: &MemberStatus, top: u64) -> Line<'static> {
    let is_reachable = entry.reachable;
    let behaviour = &entry.behaviour;
    let label = format!("{} {}", entry.id, escape_name(&entry.name));
    let label = label.trim_end();
    let lag = top.saturating_sub(entry.committed);
    let mut text = match (is_reachable, entry.leader) {
        (false, _) => format!("{label} offline"),
        (true, true) => format!("{label} leads view {}", entry.view),
        (true, false) => format!("{label} view {}", entry.view),
    };
    if is_reachable && lag > 0 {
        text.push_str(&format!(", {lag} behind"));
    }
    let is_liar = !behaviour.is_empty() && behaviour != "honest";
    if is_liar {
        text.push_str(&format!(", {behaviour}"));
    }
    let colour = match (is_reachable, is_liar) {
        (false, _) => Color::DarkGray,
        (true, true) => Color::Red,
        (true, false) => Color::Green,
    };
    Line::styled(text, Style::new().fg(colour))
}
