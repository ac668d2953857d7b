//! Reading a WhatsApp export, and telling the user how it was interpreted.

use super::capped::{MESSAGES_MAX, too_many_messages};
use super::logs::Reading;
use super::parsed::{EXAMPLES_MAX, Parsed};
use super::report::note_namesakes;
use super::source::Source;
use crate::error::CommandError;
use crate::output::counted;
use crate::parsers::{WhatsAppChat, WhatsAppError};
use outvote_chat::{composed, is_name};
use outvote_operator::unstable::console::note;

pub(super) fn read(source: &Source, options: &Reading) -> Result<Parsed, CommandError> {
    let file = &source.name;
    let mut chat = WhatsAppChat::read(&source.text(), file, options.date_order, MESSAGES_MAX).map_err(|error| match error {
        WhatsAppError::AmbiguousDates { line, date } => CommandError::usage(format!(
            "{file}, line {line}: the date {date} in this WhatsApp export could have the day, the month or the year first, so \
             nothing was sent. Pass --date-order dmy (day first), --date-order mdy (month first) or --date-order ymd (year first)"
        )),
        _ => CommandError::usage(format!("{file}: {}", too_many_messages())),
    })?;
    note_namesakes(file, &chat.namesakes);
    name_exporter(&mut chat, options.me.as_deref(), file)?;
    if let Some(order) = chat.date_order
        && let Some(first) = chat.messages.first()
        && let Some(last) = chat.messages.last()
    {
        note(&format!(
            "{file}: a WhatsApp export from {} to {}. Its dates are read as {} (--date-order changes that). Photos \
             and files are not imported; WhatsApp's placeholders for them are kept",
            first.time,
            last.time,
            order.description()
        ));
    }
    if let Some(line) = chat.quoted_lines.first() {
        note(&format!(
            "{file}: line {line} begins with a timestamp that does not fit the others, so it is read as part of the \
             preceding message ({} in total)",
            counted(chat.quoted_lines.len() as u64, "such line")
        ));
    }
    for line in chat.presumed_notices.iter().take(EXAMPLES_MAX) {
        note(&format!(
            "{file}: line {line} is left out as a system notice, because its sender reads like a sentence. If it is \
             a message, shorten the sender's name in the file"
        ));
    }
    if chat.presumed_notices.len() > EXAMPLES_MAX {
        note(&format!("{file}: {} lines are left out for that reason", chat.presumed_notices.len()));
    }
    let examples = chat.examples.iter().map(|example| format!("{example} (WhatsApp export)")).collect();
    Ok(Parsed {
        messages: chat.messages,
        events: chat.notices,
        unreadable: chat.unreadable,
        examples,
        is_messenger_export: true,
        ..Parsed::default()
    })
}

/// Replaces the sender "You" with `me`. In a room, that word would identify nobody.
fn name_exporter(chat: &mut WhatsAppChat, me: Option<&str>, file: &str) -> Result<(), CommandError> {
    let Some(you) = chat.exporter_alias else { return Ok(()) };
    let Some(me) = me.map(|me| composed(me.trim())).filter(|me| is_name(me)) else {
        return Err(CommandError::usage(format!(
            "{file}: this WhatsApp export calls the person who made it \"{you}\", so nothing was sent. Who is that? \
             Pass the name, of 1 to 64 bytes, with --me NAME"
        )));
    };
    for message in chat.messages.iter_mut().filter(|message| message.nick == you) {
        message.nick.clone_from(&me);
    }
    Ok(())
}
