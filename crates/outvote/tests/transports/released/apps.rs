//! Test fixture: the applications and users of the recordings. The archives contain their types,
//! tables, logic names and keys, so none of these may change.

use outvote::peer::{OwnRows, Write};
use outvote::prelude::*;
use outvote::{Digest, KeyPair};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::LazyLock;

const USERS: [&str; 6] = ["ada", "ben", "cy", "dee", "eve", "fay"];
const TEXT_BYTES_MAX: usize = 200;
const MESSAGES: Table<RowKey, String> = Table::new("messages").tracked();
const COUNTS: Table<PublicKey, i64> = Table::new("counts");

/// A row's number and its author.
pub(super) type RowKey = (i64, PublicKey);
/// The texts of rows, under names such as `ada/007`.
pub(super) type Rows = BTreeMap<String, String>;

pub(super) fn key_pair(user: &str) -> KeyPair {
    KeyPair::from_seed(Digest::of(user.as_bytes()).0)
}

pub(super) fn key(user: &str) -> PublicKey {
    key_pair(user).public_key()
}

pub(super) fn name_of(user: PublicKey) -> &'static str {
    static KEYS: LazyLock<[PublicKey; 6]> = LazyLock::new(|| USERS.map(key));
    USERS[KEYS.iter().position(|key| *key == user).unwrap()]
}

pub(super) fn row_name((number, author): RowKey) -> String {
    format!("{}/{number:03}", name_of(author))
}

pub(super) fn apply_changes(rows: &mut Rows, changes: Vec<(RowKey, Option<String>)>) {
    for (key, text) in changes {
        match text {
            Some(text) => rows.insert(row_name(key), text),
            None => rows.remove(&row_name(key)),
        };
    }
}

/// Reads a whole table, with a function that returns the page after a cursor.
pub(super) async fn all_rows(page_after: impl AsyncFn(Cursor) -> Changes<RowKey, String>) -> Rows {
    let mut rows = Rows::new();
    let mut next = Some(Cursor::START);
    while let Some(cursor) = next {
        let page = page_after(cursor).await;
        next = page.cursor_after(cursor);
        apply_changes(&mut rows, page.rows);
    }
    rows
}

/// A state machine with one tracked table of texts.
pub(super) trait App:
    StateMachine<
        Command: Serialize + Send,
        Output: Debug,
        Query = Cursor,
        Response = Changes<RowKey, String>,
        Error = String,
    >
{
    fn create() -> Self;

    /// Returns the command that writes the sender's row with this number.
    fn put(number: i64, text: &str) -> Self::Command;
}

/// The library's ready-made rules, with the types of the guide's messenger.
pub(super) type Notes = OwnRows<i64, String>;

impl App for Notes {
    fn create() -> Self {
        Self::new("messages")
    }

    fn put(number: i64, text: &str) -> Self::Command {
        Write::Rows(vec![(number, Some(text.into()))])
    }
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Command {
    Say(String),
    Edit(i64, String),
    Delete(i64),
}

/// Numbers each user's messages. A repeated or reordered command therefore changes the rows, but
/// the order between different users' commands does not.
pub(super) struct Messenger;

impl StateMachine for Messenger {
    type Command = Command;
    /// The number of the user's messages after the command.
    type Output = i64;
    type Query = Cursor;
    type Response = Changes<RowKey, String>;
    type Error = String;

    fn apply(&self, context: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<i64, String> {
        let mut count = COUNTS.get(state, &context.author).unwrap_or(0);
        match command {
            Command::Say(text) if text.len() > TEXT_BYTES_MAX => return Err("too long".into()),
            Command::Say(text) => {
                MESSAGES.insert(state, &(count, context.author), &text);
                count += 1;
                COUNTS.insert(state, &context.author, &count);
            }
            Command::Edit(number, text) => MESSAGES.insert(state, &(number, context.author), &text),
            Command::Delete(number) => MESSAGES.remove(state, &(number, context.author)),
        }
        Ok(count)
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, String> {
        Ok(MESSAGES.changes(state, from))
    }

    fn logic(&self) -> Logic {
        Logic::named("released-messenger")
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES).add(COUNTS);
    }
}

impl App for Messenger {
    fn create() -> Self {
        Self
    }

    fn put(number: i64, text: &str) -> Command {
        Command::Edit(number, text.into())
    }
}
