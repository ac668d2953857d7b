use super::history::Id;
use outvote::prelude::*;

const MESSAGES: Table<Id, String> = Table::new("messages").tracked();

pub(super) struct Chat;

impl StateMachine for Chat {
    type Command = Vec<(i64, Option<String>)>;
    type Output = ();
    type Query = Cursor;
    type Response = Changes<Id, String>;
    type Error = ();

    fn apply(&self, context: &Context, texts: Self::Command, state: &mut StateWriter<'_>) -> Result<(), ()> {
        for (time, text) in texts {
            match text {
                Some(text) => MESSAGES.insert(state, &(time, context.author.0), &text),
                None => MESSAGES.remove(state, &(time, context.author.0)),
            }
        }
        Ok(())
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, ()> {
        Ok(MESSAGES.changes(state, from))
    }

    fn logic(&self) -> Logic {
        outvote::logic!()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES);
    }
}
