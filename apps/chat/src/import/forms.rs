//! The forms in which chat programs write their lines: irssi, WeeChat, ZNC, HexChat, mIRC, Textual,
//! Eggdrop and their kin.

use super::lines::Why;
use super::log_time::{LogDay, LogTime};

/// What one line of a log is.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Form<'l> {
    /// Somebody says something.
    Said(Said<'l>),
    /// The line before it was said so often again.
    Repeated(u32),
    /// From here on it is this day, or another one that the line does not tell.
    Day(Option<LogDay>),
    /// Somebody comes, goes, or gets a sign; a notice; the program's own words.
    Event,
}

/// What somebody says, or does (`* rose waves`).
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Said<'l> {
    pub(super) time: LogTime,
    pub(super) nick: &'l str,
    pub(super) text: &'l str,
    pub(super) is_action: bool,
}

/// Signs before a nick: what its owner may do in the channel. No nick begins with one.
const MODE_SIGNS: [char; 7] = ['~', '&', '@', '%', '+', '!', ' '];
/// Lines that say on which day the next ones are said.
const NEW_DAYS: [&str; 5] =
    ["--- Log opened", "--- Day changed", "**** BEGIN LOGGING AT", "Session Start:", "Session Time:"];
/// Other lines without a time.
const ENDS: [&str; 4] = ["--- Log closed", "**** ENDING LOGGING AT", "Session Close:", "Session Ident:"];
/// Behind the time, no line of a person begins like these.
const SIGNS: [&str; 8] = ["-", "=", "***", "<--", ">", "#", "Nick change: ", "Topic changed on "];
/// What a client says by itself behind a star.
const OWN_WORDS: [&str; 20] = [
    "Now talking ",
    "Topic ",
    "Set by ",
    "Disconnected",
    "Attempting to ",
    "Rejoined ",
    "You have ",
    "You were ",
    "You are ",
    "Joins: ",
    "Parts: ",
    "Quits: ",
    "Looking up ",
    "Connecting to ",
    "Connected",
    "Retrieving ",
    "Channel ",
    "Mode ",
    "Users on ",
    "End of ",
];
/// What it says of somebody, behind the nick.
const EVENTS: [&str; 29] = [
    "has joined #",
    "has joined (",
    "joined #",
    "joined the channel",
    "has left #",
    "has left (",
    "has left IRC",
    "left #",
    "left irc",
    "left IRC",
    "left the channel",
    "has quit (",
    "has quit [",
    "Quit (",
    "is now known as ",
    "changed nick to ",
    "sets mode",
    "set mode ",
    "has changed mode",
    "gives channel ",
    "removes channel ",
    "gives voice ",
    "removes voice ",
    "was kicked ",
    "kicked from ",
    "has kicked ",
    "has changed the topic ",
    "changes topic to ",
    "changed the topic ",
];

/// What a line is, without its end.
///
/// # Errors
/// When it has none of the forms.
pub(super) fn form_of(line: &str) -> Result<Form<'_>, Why> {
    if begins(line, &NEW_DAYS) {
        return Ok(Form::Day(LogDay::named_in(line)));
    }
    match read_time(line) {
        Some((time, rest)) => match rest.strip_prefix('\t') {
            Some(fields) => read_fields(time, fields),
            None => read_words(time, rest.trim_start()),
        },
        None if begins(line, &ENDS) || is_event(line) => Ok(Form::Event),
        None => Err(Why::Form),
    }
}

/// What follows a time and a blank.
fn read_words(time: LogTime, line: &str) -> Result<Form<'_>, Why> {
    if begins(line, &SIGNS) {
        let day = line.strip_prefix("--- ").and_then(LogDay::named_in);
        return Ok(day.map_or(Form::Event, |day| Form::Day(Some(day))));
    }
    if let Some(rest) = line.strip_prefix('<') {
        let parts =
            ["> ", ">\t"].iter().filter_map(|end| rest.split_once(end)).min_by_key(|(nick, _)| nick.len());
        // A line whose text is gone may have lost the blank before it, too.
        let (nick, text) = parts.or_else(|| Some((rest.strip_suffix('>')?, ""))).ok_or(Why::Form)?;
        return Ok(said(time, nick, text));
    }
    if let Some(times) = line.strip_prefix("Last message repeated ") {
        let times = times.split(' ').next().and_then(|times| times.parse().ok());
        return times.map(Form::Repeated).ok_or(Why::Form);
    }
    if let Some(action) = line.strip_prefix("Action: ") {
        return Ok(acted(time, action));
    }
    if let Some((nick, text)) = line.strip_prefix("\u{2022} ").and_then(|rest| rest.split_once(": ")) {
        return Ok(Form::Said(Said { is_action: true, ..plain(time, nick, text) }));
    }
    let speaker = line.split_once(": ").or_else(|| Some((line.strip_suffix(':')?, "")));
    if let Some((nick, text)) = speaker.filter(|(nick, _)| !nick.contains(char::is_whitespace)) {
        return Ok(said(time, nick, text));
    }
    match ["** ", "* ", "*\t"].iter().find_map(|star| line.strip_prefix(star)) {
        Some(action) if begins(action, &OWN_WORDS) || is_event(action) => Ok(Form::Event),
        Some(action) => Ok(acted(time, action)),
        None if is_event(line) => Ok(Form::Event),
        None => Err(Why::Form),
    }
}

/// The time at the beginning of a line, in brackets or not, and what follows.
fn read_time(line: &str) -> Option<(LogTime, &str)> {
    let (inner, end) = in_brackets(line);
    let (time, rest) = LogTime::read_am_pm(inner).or_else(|| LogTime::read(inner))?;
    let rest = rest.strip_prefix(end)?;
    // Some themes have no blank here.
    (rest.is_empty() || rest.starts_with([' ', '\t', '<', '*', '-'])).then_some((time, rest))
}

/// Whether a line's time says `AM` or `PM`.
pub(super) fn names_half_of_day(line: &str) -> bool {
    LogTime::read_am_pm(in_brackets(line).0).is_some()
}

/// A line without the bracket that it may begin with, and the bracket that closes it.
fn in_brackets(line: &str) -> (&str, &str) {
    match line.split_at_checked(1) {
        Some(("[", inner)) => (inner, "]"),
        Some(("(", inner)) => (inner, ")"),
        _ => (line, ""),
    }
}

/// `rose<tab>hello`, as `WeeChat` has it.
fn read_fields(time: LogTime, fields: &str) -> Result<Form<'_>, Why> {
    let (nick, text) = fields.split_once('\t').ok_or(Why::Form)?;
    Ok(match nick.trim() {
        "" | "--" | "-->" | "<--" | "=!=" => Form::Event,
        "*" => acted(time, text),
        nick => said(time, nick.trim_start_matches('<').trim_end_matches('>'), text),
    })
}

fn plain<'l>(time: LogTime, nick: &'l str, text: &'l str) -> Said<'l> {
    Said { time, nick: without_signs(nick), text, is_action: false }
}

fn said<'l>(time: LogTime, nick: &'l str, text: &'l str) -> Form<'l> {
    Form::Said(plain(time, nick, text))
}

/// `rose waves`. One word alone is no action.
fn acted(time: LogTime, action: &str) -> Form<'_> {
    match action.trim_start().split_once(' ') {
        Some((nick, text)) => Form::Said(Said { is_action: true, ..plain(time, nick, text) }),
        None => Form::Event,
    }
}

/// The nick without the signs of what its owner may do.
pub(super) fn without_signs(nick: &str) -> &str {
    nick.trim_end().trim_start_matches(MODE_SIGNS)
}

/// Whether a chat program says this of somebody, and no person.
fn is_event(line: &str) -> bool {
    let line = line.trim_start_matches(['*', '=', '-', '!', ' ']);
    let (_, tail) = line.split_once(' ').unwrap_or_default();
    // `rose (~rose@example.org) has joined #garden`
    let host = tail.strip_prefix(['(', '[']).and_then(|tail| tail.split_once([')', ']']));
    host.is_some_and(|(host, _)| host.contains('@') && !host.contains(' ')) || begins(tail, &EVENTS)
}

fn begins(text: &str, beginnings: &[&str]) -> bool {
    beginnings.iter().any(|beginning| text.starts_with(beginning))
}
