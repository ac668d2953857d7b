//! The rules that every replica applies, and the copy of their results in the app's database.

use super::history::{History, Message};
use outvote::prelude::*;
use outvote::replica::{Feed, FeedError};

const MESSAGES: Table<u64, Message> = Table::new("messages");

pub(super) struct Chat;

impl StateMachine for Chat {
    type Command = String;
    type Output = ();
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, context: &Context, text: String, state: &mut StateWriter<'_>) -> Result<(), ()> {
        let next = MESSAGES.iter(state).next_back().map_or(0, |(last, _)| last + 1);
        MESSAGES.insert(state, &next, &(context.author.0, text));
        Ok(())
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn logic(&self) -> Logic {
        outvote::logic!()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES);
    }
}

pub(super) async fn copy_messages(mut feed: Feed<Chat>, mut history: History) -> crate::Result<()> {
    loop {
        let messages = match feed.next().await {
            Ok(event) => vec![(event.author.0, event.command)],
            // The replica has skipped some blocks, so take the missing messages from its state.
            Err(FeedError::Gap) => {
                let known = history.messages()?.len();
                feed.load_state(move |state| MESSAGES.iter(state).skip(known).map(|row| row.1).collect())
                    .await?
            }
            Err(FeedError::Stopped) => return Ok(()),
            Err(error) => return Err(error.into()),
        };
        history.add(messages, feed.cursor())?;
    }
}
