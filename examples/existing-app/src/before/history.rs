//! The app's SQLite database, from which it displays the conversation.

use crate::Result;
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
             CREATE TABLE IF NOT EXISTS messages (author BLOB, text TEXT);",
        )?;
        Ok(Self(database))
    }

    pub(super) fn add(&mut self, messages: Vec<Message>) -> Result<()> {
        let transaction = self.0.transaction()?;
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
