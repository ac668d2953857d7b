use outvote::peer::Message;
use outvote::prelude::*;

const MESSAGES: Table<(i64, PublicKey), Message<String>> = Table::new("messages").tracked();
const COUNT: Table<(), u64> = Table::new("message-count");

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    Rows(Vec<(i64, Option<String>)>),
}

pub(crate) struct Chat;

impl StateMachine for Chat {
    const SHARES_COMMANDS: bool = true;

    type Command = Command;
    type Output = ();
    type Query = Cursor;
    type Response = Changes<(i64, PublicKey), Message<String>>;
    type Error = String;

    fn apply(&self, context: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<(), String> {
        let Command::Rows(texts) = command;
        for (id, content) in texts {
            let key = (id, context.author);
            if content.as_ref().is_none_or(|text| text.len() > 500) || MESSAGES.contains_key(state, &key) {
                return Err("a message has at most 500 bytes, and cannot be changed".into());
            }
            let position = COUNT.get(state, &()).unwrap_or(0);
            COUNT.insert(state, &(), &(position + 1));
            let time = context.time;
            MESSAGES.insert(state, &key, &Message { position, time, revision: 0, revised: time, content });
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
        tables.add(MESSAGES).add(COUNT);
    }
}
