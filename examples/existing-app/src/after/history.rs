//! The app's SQLite database, from which it displays the conversation.

use crate::{Result, network::Key};
use outvote::{Cursor, PublicKey};
use rusqlite::{Connection, params};
use std::path::Path;

/// The time at which a message was written, and its author.
pub(super) type Id = (i64, Key);
/// A message's new text, or `None` if its author has deleted it.
pub(super) type Change = ((i64, PublicKey), Option<String>);

pub(super) struct History(Connection);

impl History {
    pub(super) fn open(directory: &Path) -> Result<Self> {
        let database = Connection::open(directory.join("history.sqlite"))?;
        database.execute_batch(
            "PRAGMA journal_mode = WAL;
             CREATE TABLE IF NOT EXISTS messages (time, author, text, PRIMARY KEY (time, author));
             CREATE TABLE IF NOT EXISTS old AS SELECT time, author FROM messages;
             CREATE TABLE IF NOT EXISTS cursor (id PRIMARY KEY, text);",
        )?;
        Ok(Self(database))
    }

    pub(super) fn cursor(&self) -> Result<Cursor> {
        let text: Option<String> = self.0.query_row("SELECT max(text) FROM cursor", (), |row| row.get(0))?;
        Ok(text.map(|text| text.parse()).transpose()?.unwrap_or_default())
    }

    pub(super) fn apply(&mut self, changes: Vec<Change>, cursor: Cursor, replaces_all: bool) -> Result<()> {
        let transaction = self.0.transaction()?;
        if replaces_all {
            transaction.execute("DELETE FROM messages WHERE (time, author) NOT IN old", ())?;
        }
        transaction.execute("REPLACE INTO cursor VALUES (0, ?)", [cursor.to_string()])?;
        for ((time, PublicKey(author)), text) in changes {
            transaction.execute("REPLACE INTO messages VALUES (?, ?, ?)", params![time, author, text])?;
        }
        Ok(transaction.commit()?)
    }

    pub(super) fn messages(&self) -> Result<Vec<(Id, String)>> {
        let mut select = self.0.prepare("SELECT * FROM messages WHERE text NOT NULL ORDER BY 1, 2")?;
        let rows = select.query_map((), |row| Ok(((row.get(0)?, row.get(1)?), row.get(2)?)))?;
        Ok(rows.collect::<rusqlite::Result<_>>()?)
    }
}
