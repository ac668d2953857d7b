//! Formats polls and their results.

use super::messages::is_confirmed;
use super::names::{list_names, listed_name};
use crate::output::counted;
use outvote_chat::terminal::escape;
use outvote_chat::view::{Item, People};
use outvote_chat_client::internal::poll_text;
use outvote_chat_client::session::Reader;
use outvote_chat_client::{ChoiceResult, PollResult};
use outvote_operator::unstable::console::{minute, note};
use serde_json::{Value, json};

/// A timeline item, with its result if it is a poll.
pub(crate) struct ShownItem {
    pub(crate) item: Item,
    pub(crate) poll: Option<PollResult>,
}

impl ShownItem {
    /// G81: fetches the result if the item is a poll. A failure does not spoil the other messages.
    pub(crate) async fn load(reader: &Reader, room: &str, mut item: Item) -> Self {
        let Item::Message(message) = &mut item else { return Self { item, poll: None } };
        let Some(text) = poll_text(&message.text).map(String::from) else { return Self { item, poll: None } };
        let mut poll = None;
        if is_confirmed(message) {
            match reader.poll_of(room, message).await {
                // G80: this is an ordinary text.
                Ok(None) => return Self { item, poll: None },
                Ok(result) => poll = result,
                Err(error) => {
                    note(&format!("the votes of poll {} could not be loaded: {error}", message.index))
                }
            }
        }
        message.text = text;
        Self { item, poll }
    }
}

/// Formats a poll's question like the first line of its message.
pub(super) fn poll_heading(poll: &PollResult) -> String {
    format!("\u{1f4ca} {}", poll.question)
}

/// Records everybody whom a result names.
pub(crate) fn note_voters(poll: &PollResult, people: &mut People) {
    let voters = poll.choices.iter().flat_map(|choice| choice.voters.iter().chain(&choice.waiting));
    voters.chain(&poll.unverified).chain([&poll.author]).for_each(|user| people.note(user.key, &user.name));
}

/// Returns one escaped line for each choice, and then the poll's state.
pub(crate) fn result_lines(poll: &PollResult, people: &People) -> Vec<String> {
    let mut lines: Vec<String> =
        (1..).zip(&poll.choices).map(|(number, choice)| choice_line(number, choice, people)).collect();
    lines.push(match poll.deadline_us().map(minute) {
        None => "open, without a deadline".into(),
        Some(deadline) if poll.is_final => format!("ended {deadline}, and the result is final"),
        Some(deadline) if poll.has_ended => format!("ended {deadline}"),
        Some(deadline) => format!("open until {deadline}"),
    });
    if !poll.is_complete {
        lines.push("the count is incomplete, because this device lacks the key for some votes".into());
    }
    if !poll.unverified.is_empty() {
        lines.push(format!(
            "could not be read or verified: votes of {}",
            list_names(&poll.unverified, people)
        ));
    }
    lines
}

/// The count comes before the label, so that a label cannot pose as a count.
fn choice_line(number: usize, choice: &ChoiceResult, people: &People) -> String {
    let votes = choice.voters.len() as u64;
    let count = match choice.places {
        Some(places) => format!("{votes} of {}", counted(places.into(), "place")),
        None => counted(votes, "vote"),
    };
    let mut line = format!("{number}. [{count}] {}", escape(&choice.label));
    if !choice.voters.is_empty() {
        line.push_str(&format!(": {}", list_names(&choice.voters, people)));
    }
    if !choice.waiting.is_empty() {
        line.push_str(&format!("; waiting: {}", list_names(&choice.waiting, people)));
    }
    line
}

/// Formats a poll with its question and its result.
pub(crate) fn format_poll(poll: &PollResult, mut people: People) -> String {
    note_voters(poll, &mut people);
    let author = listed_name(&people, &poll.author.key, &poll.author.name);
    let heading = format!("#{} {author}: {}", poll.index, escape(&poll_heading(poll)));
    [vec![heading], result_lines(poll, &people)].concat().join("\n  ")
}

pub(crate) fn poll_json(poll: &PollResult) -> Value {
    let choice = |choice: &ChoiceResult| {
        let ChoiceResult { label, places, voters, waiting, .. } = choice;
        json!({"label": label, "places": places, "voters": voters, "waiting": waiting})
    };
    json!({
        "index": poll.index,
        "author": poll.author.name,
        "question": poll.question,
        "choices": poll.choices.iter().map(choice).collect::<Vec<_>>(),
        "deadline_us": poll.deadline_us(),
        "ended": poll.has_ended,
        "final": poll.is_final,
        "complete": poll.is_complete,
        "unverified": poll.unverified,
    })
}
