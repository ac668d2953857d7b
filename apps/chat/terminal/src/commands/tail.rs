//! `outvote chat tail`: prints a room's messages as they arrive.

use crate::sealing;
use crate::shown::{self, Shown};
use crate::speaker::Speaker;
use crate::transcript::Transcript;
use clap::Args;
use outvote_chat::MAX_PAGE;
use outvote_chat::view::Item;
use outvote_command::failure::Failure;
use outvote_command::output::{self, Output};
use outvote_command::stopping::Stop;
use std::io::ErrorKind;
use std::time::Duration;

/// The interval at which the room is polled.
const LOOK_EVERY: Duration = Duration::from_millis(300);
/// How many earlier entries are remembered. Reactions to older entries are not shown.
const KNOWN_MAX: usize = 10_000;
/// The retry delay while the cluster is unreachable.
const AWAY_PAUSE: Duration = Duration::from_secs(1);

/// Shows new messages in a room as they arrive, until you press Ctrl-C.
///
/// With --output json, each message is printed as one JSON object per line.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat tail lobby")]
pub(super) struct Tail {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
    /// How many earlier messages to show first.
    #[arg(long, default_value_t = 10)]
    limit: u64,
}

impl Tail {
    pub(super) async fn run(self, speaker: &Speaker, output: Output) -> Result<(), Failure> {
        tokio::select! {
            done = self.follow(speaker, output) => done,
            never = sealing::keep_tending(speaker) => match never {},
        }
    }

    async fn follow(self, speaker: &Speaker, output: Output) -> Result<(), Failure> {
        let reader = speaker.reader().await?;
        let room = speaker.room(&self.room).await?;
        let (mut timeline, mut next, _) = shown::latest(&reader, &room, None, self.limit.max(1)).await?;
        let (mut transcript, called) =
            (Transcript::knowing(reader.known_people()), speaker.names().of(&room));
        for item in shown::lines(&timeline, self.limit) {
            if !show(output, &called, item, &mut transcript)? {
                return Ok(());
            }
        }
        // Use one signal listener for the whole loop, so that a Ctrl-C during printing is not
        // missed.
        let mut stop = Stop::listen()?;
        let mut is_away = false;
        loop {
            let found = tokio::select! {
                found = reader.entries(&room, (None, Some(next.wrapping_sub(1))), MAX_PAGE) => found,
                () = stop.told() => return Ok(()),
            };
            match found {
                Ok((entries, ..)) if entries.is_empty() => is_away = false,
                Ok((entries, ..)) => {
                    is_away = false;
                    next = entries.last().map_or(next, |entry| entry.index + 1);
                    for item in shown::changed(&mut timeline, entries) {
                        if !show(output, &called, item, &mut transcript)? {
                            return Ok(());
                        }
                    }
                    timeline.keep_latest(KNOWN_MAX);
                }
                // The user was removed from the room, or the room does not exist, so retrying would
                // not help.
                Err(failure) if failure.is_rejection() => return Err(failure),
                Err(failure) => {
                    if !is_away {
                        output::note(&format!("{failure}; trying again"));
                    }
                    is_away = true;
                }
            }
            let pause = if is_away { AWAY_PAUSE } else { LOOK_EVERY };
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = stop.told() => return Ok(()),
            }
        }
    }
}

/// Prints one timeline item. JSON output includes only messages. Returns false if standard output
/// was closed.
fn show(output: Output, room: &str, item: Item, transcript: &mut Transcript) -> Result<bool, Failure> {
    let text = match output {
        Output::Text => transcript.tell(&item),
        Output::Json => match Shown::of(room, item) {
            Some(message) => output::json(&message)?,
            None => return Ok(true),
        },
    };
    match output::try_line(&text) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(false),
        Err(error) => Err(Failure::failed(error)),
    }
}
