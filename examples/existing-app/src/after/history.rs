//! The app's SQLite database, from which it displays the conversation.

use crate::Result;
use outvote::Cursor;
use rusqlite::Connection;
use std::path::Path;

/// The key of a message's author, and the text.
pub(super) type Message = ([u8; 32], String);

pub(super) struct History(Connection);

impl History {
    pub(super) fn open(directory: &Path) -> Result<Self> {
        let database = Connection::open(directory.join("history.sqlite"))?;
        database.execute_batch(
            "PRAGMA journal_mode = WAL;
             CREATE TABLE IF NOT EXISTS feed (id INTEGER PRIMARY KEY, cursor TEXT);
             CREATE TABLE IF NOT EXISTS messages (author BLOB, text TEXT);",
        )?;
        Ok(Self(database))
    }

    pub(super) fn cursor(&self) -> Result<Cursor> {
        let text: Option<String> = self.0.query_row("SELECT max(cursor) FROM feed", (), |row| row.get(0))?;
        Ok(text.map_or(Ok(Cursor::START), |text| text.parse())?)
    }

    /// One transaction stores the messages and the cursor, so a crash loses and repeats nothing.
    pub(super) fn add(&mut self, messages: Vec<Message>, cursor: Cursor) -> Result<()> {
        let transaction = self.0.transaction()?;
        transaction.execute("REPLACE INTO feed VALUES (0, ?)", [cursor.to_string()])?;
        for message in messages {
            transaction.execute("INSERT INTO messages VALUES (?, ?)", message)?;
        }
        Ok(transaction.commit()?)
    }

    pub(super) fn messages(&self) -> Result<Vec<Message>> {
        let mut select = self.0.prepare("SELECT author, text FROM messages ORDER BY rowid")?;
        let rows = select.query_map((), |row| row.try_into())?;
        Ok(rows.collect::<rusqlite::Result<_>>()?)
    }
}
