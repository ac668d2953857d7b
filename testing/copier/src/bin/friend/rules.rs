//! The messenger's state machine.

use outvote::prelude::*;

const MESSAGES: Table<u64, String> = Table::new("messages").tracked();
const COUNT: Table<(), u64> = Table::new("count");

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    /// Each execution adds a row, so a repeated one stays visible.
    Say(String),
    Edit(u64, String),
    Delete(u64),
}

/// Each version is another logic.
pub(crate) struct Chat(pub(crate) String);

impl StateMachine for Chat {
    type Command = Command;
    type Output = u64;
    type Query = Cursor;
    type Response = Changes<u64, String>;
    type Error = ();

    fn apply(&self, _: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<u64, ()> {
        let count = COUNT.get(state, &()).unwrap_or(0);
        match command {
            Command::Say(text) => {
                COUNT.insert(state, &(), &(count + 1));
                MESSAGES.insert(state, &count, &text);
            }
            Command::Edit(id, text) => MESSAGES.insert(state, &id, &text),
            Command::Delete(id) => MESSAGES.remove(state, &id),
        }
        Ok(count)
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, ()> {
        Ok(MESSAGES.changes(state, from))
    }

    fn logic(&self) -> Logic {
        Logic::named(&self.0)
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES).add(COUNT);
    }
}
