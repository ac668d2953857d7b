use outvote::prelude::*;

const MESSAGES: Table<(i64, PublicKey), String> = Table::new("messages").tracked();

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    Rows(Vec<(i64, Option<String>)>),
}

pub(crate) struct Chat;

impl StateMachine for Chat {
    type Command = Command;
    type Output = ();
    type Query = Cursor;
    type Response = Changes<(i64, PublicKey), String>;
    type Error = String;

    fn apply(&self, context: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<(), String> {
        let Command::Rows(texts) = command;
        for (time, text) in texts {
            match text {
                Some(text) if text.len() > 500 => return Err("the message is too long".into()),
                Some(text) => MESSAGES.insert(state, &(time, context.author), &text),
                None => MESSAGES.remove(state, &(time, context.author)),
            }
        }
        Ok(())
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, String> {
        Ok(MESSAGES.changes(state, from))
    }

    fn logic(&self) -> Logic {
        outvote::logic!()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES);
    }
}
