//! `outvote chat poll`, `vote` and `result`: opens a poll, votes in it, and shows its result.

use super::messages::MessageArgs;
use super::saved_poll::SavedPoll;
use crate::context::CommandContext;
use crate::display::{format_poll, poll_json};
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote_chat::ChatAnswer;
use outvote_chat::import::LogTime;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat_client::session::unexpected_response;
use outvote_chat_client::{NewPoll, PollResult};
use outvote_operator::unstable::console::replace_file;
use outvote_util::shell::shell_word;
use outvote_util::words::parse_duration;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

/// Opens a poll in a room.
///
/// Votes are not secret: every reader of the room sees who chose what. Somebody with two user names
/// votes twice. A poll cannot be edited, but you can delete it like any message.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat poll lobby 'Who needs a lift?' 'My car' 'The train' --places 1=3 \
    --closes 2h"
)]
pub(crate) struct Poll {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
    /// The question, in quotes.
    question: String,
    /// The 2 to 12 choices, each in quotes.
    #[arg(value_name = "CHOICES")]
    choices: Vec<String>,
    /// Limits the choice with this number to so many places. Further voters join its waiting list.
    /// Repeat the option for other choices.
    #[arg(long, value_name = "CHOICE=PLACES", value_parser = places)]
    places: Vec<(usize, u16)>,
    /// Ends the poll after a time such as 30m, 2h or 7d, or at a time in UTC such as
    /// '2027-03-01 18:00'. Without a deadline, the poll stays open.
    #[arg(long, value_name = "TIME", value_parser = deadline)]
    closes: Option<Deadline>,
}

#[derive(Clone, Copy, Debug)]
enum Deadline {
    After(Duration),
    /// The time in microseconds since 1970.
    At(u64),
}

/// Votes in a poll, or retracts your vote.
///
/// Your last vote before the deadline counts, from any of your devices. Votes are not secret, and
/// somebody with two user names votes twice.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat vote lobby 12 2\n         outvote chat vote lobby 12 --retract"
)]
pub(crate) struct Vote {
    #[command(flatten)]
    poll: MessageArgs,
    /// The choice's number, or its text.
    #[arg(required_unless_present = "retract")]
    choice: Option<String>,
    /// Retracts your vote, which frees your place.
    #[arg(long, conflicts_with = "choice")]
    retract: bool,
}

/// Shows the result of a poll, which this program counts itself.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat result lobby 12 --save lift.json")]
pub(crate) struct ShowResult {
    #[command(flatten)]
    poll: MessageArgs,
    /// Saves the result with all votes in this file, which `outvote receipt verify` checks offline.
    /// The deadline must have passed, and the poll must not be encrypted.
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
}

fn places(text: &str) -> Result<(usize, u16), String> {
    let parsed =
        text.split_once('=').and_then(|(choice, places)| choice.parse().ok().zip(places.parse().ok()));
    parsed.ok_or_else(|| "expected a choice's number and 1 to 1,000 places, such as 1=3".into())
}

fn deadline(text: &str) -> Result<Deadline, String> {
    // A longer text could have a time zone, which `LogTime` would ignore.
    let time = LogTime::read(text).filter(|_| text.len() == "2027-03-01 18:00".len());
    let time = time.and_then(|(time, _)| time.as_wall()).map(|time| Deadline::At(time.0));
    parse_duration(text).map(Deadline::After).or(time).ok_or_else(|| {
        "expected a duration such as 30m, 2h or 7d, or a time in UTC such as '2027-03-01 18:00'".into()
    })
}

impl Poll {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let mut poll = self.without_deadline()?;
        context.device_key()?;
        let room = context.resolve_room_for_sending(&self.room).await?;
        if let Some(deadline) = self.closes {
            let since_1970 = match deadline {
                Deadline::After(duration) => Duration::from_micros(context.cluster_now_us().await) + duration,
                Deadline::At(time_us) => Duration::from_micros(time_us),
            };
            poll = poll.deadline(UNIX_EPOCH + since_1970);
        }
        let (answer, _) = context.execute(&context.compose_poll(room, &poll).await?).await?;
        let ChatAnswer::Posted { index, .. } = answer else { return Err(unexpected_response().into()) };
        let text = format!(
            "opened poll {index} in {}. Vote with `outvote chat vote {} {index} CHOICE`",
            escape_name(&self.room),
            shell_word(&self.room)
        );
        CommandOutput::of(&answer, text)
    }

    fn without_deadline(&self) -> Result<NewPoll, CommandError> {
        let count = self.choices.len();
        if let Some((number, _)) = self.places.iter().find(|(number, _)| !(1..=count).contains(number)) {
            return Err(CommandError::usage(format!(
                "--places names choice {number}, but the poll has {count} choices, which count from 1"
            )));
        }
        let add = |poll: NewPoll, (number, label): (usize, &String)| match self
            .places
            .iter()
            .rfind(|(limited, _)| *limited == number)
        {
            Some((_, places)) => poll.limited_choice(label, *places),
            None => poll.choice(label),
        };
        Ok((1..).zip(&self.choices).fold(NewPoll::new(&self.question), add))
    }
}

impl Vote {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room, message: index } = self.poll;
        let me = context.person().await?;
        let room = context.resolve_room(&room).await?;
        let poll = context.reader().await?.poll(&room, index).await?;
        let labels: Vec<&str> = poll.choices.iter().map(|choice| &*choice.label).collect();
        let choice = self.choice.map(|typed| find_choice(&labels, &typed)).transpose()?;
        let (answer, _) = context.execute(&poll.compose_vote(room.clone(), choice)?).await?;
        let Some(at) = choice else {
            return CommandOutput::of(&answer, format!("you have no vote in poll {index} any more"));
        };
        let mut output =
            CommandOutput::of(&answer, format!("you voted for {}. {}", at + 1, escape(labels[at])))?;
        // G82: only the agreed order shows who got a place. The vote stands even if this fails.
        if poll.choices[at].places.is_some()
            && let Ok(PollResult { choices, .. }) = context.reader().await?.poll(&room, index).await
            && let Some(choice) = choices.get(at)
        {
            let has_place = choice.voters.iter().any(|voter| voter.key == me);
            output.value["has_place"] = has_place.into();
            match choice.waiting.iter().position(|voter| voter.key == me) {
                Some(ahead) => {
                    output.text.push_str(&format!("\nyou are number {} on its waiting list", ahead + 1))
                }
                None if has_place => output.text.push_str("\nyou have a place"),
                None => {}
            }
        }
        Ok(output)
    }
}

/// Returns the position of the choice that a number or a text means. `#2` is always a number.
fn find_choice(labels: &[&str], typed: &str) -> Result<usize, CommandError> {
    let number = typed.strip_prefix('#').unwrap_or(typed).parse::<usize>().ok();
    let numbered = number.and_then(|number| number.checked_sub(1)).filter(|at| *at < labels.len());
    let exact = labels.iter().position(|label| *label == typed);
    let named =
        exact.or_else(|| labels.iter().position(|label| label.to_lowercase() == typed.to_lowercase()));
    match (numbered, named) {
        (Some(numbered), Some(named)) if numbered != named && !typed.starts_with('#') => {
            Err(CommandError::usage(format!(
                "{typed} is the number of one choice and the text of another. Write '#{typed}' for {}, or '#{}' \
                 for {typed}",
                escape(labels[numbered]),
                named + 1
            )))
        }
        (Some(at), _) | (None, Some(at)) => Ok(at),
        (None, None) => {
            let listed = (1..).zip(labels).map(|(number, label)| format!("\n  {number}. {}", escape(label)));
            Err(CommandError::usage(format!(
                "the poll has no choice \"{}\". Give the number or the text of one of these:{}",
                escape(typed),
                listed.collect::<String>()
            )))
        }
    }
}

impl ShowResult {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room, message: index } = self.poll;
        let room = context.resolve_room(&room).await?;
        let mut saved = String::new();
        if let Some(file) = &self.save {
            let (entries, receipt) = context.certify_poll(&room, index).await?;
            let json = SavedPoll::write(&room, &entries, &receipt).map_err(CommandError::failed)?;
            replace_file(file, json.as_bytes())?;
            saved = format!(
                "\nthe result is in {}. Check it with `outvote receipt verify {} --committee FILE`",
                file.display(),
                shell_word(file)
            );
        }
        let reader = context.reader().await?;
        let poll = reader.poll(&room, index).await?;
        let mut value = poll_json(&poll);
        value["room"] = room.into();
        Ok(CommandOutput::new(value, format_poll(&poll, context.people_for_text(&reader).await) + &saved))
    }
}
