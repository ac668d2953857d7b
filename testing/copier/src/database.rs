//! The SQLite database. Rows are only ever appended and have no unique column, so that a missed or
//! repeated event stays visible.

use outvote::prelude::Cursor;
use rusqlite::Connection;
use std::error::Error;
use std::path::Path;

const SCHEMA: &str = "
    PRAGMA journal_mode = WAL;
    CREATE TABLE IF NOT EXISTS entries (number INTEGER, text TEXT, is_event INTEGER);
    CREATE TABLE IF NOT EXISTS feed (id INTEGER PRIMARY KEY, cursor TEXT);
";

/// One copied entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The entry's number.
    pub number: u64,
    /// The entry's text.
    pub text: String,
    /// False if the row was loaded from the state after a gap.
    pub is_event: bool,
}

/// The copied entries, and the cursor behind them.
#[derive(Debug)]
pub struct Database(Connection);

impl Database {
    /// Opens or creates the database.
    pub fn open(path: &Path) -> Result<Self, Box<dyn Error>> {
        let connection = Connection::open(path)?;
        connection.execute_batch(SCHEMA)?;
        Ok(Self(connection))
    }

    /// Returns the stored cursor.
    pub fn cursor(&self) -> Result<Cursor, Box<dyn Error>> {
        let text: Option<String> = self.0.query_row("SELECT max(cursor) FROM feed", [], |row| row.get(0))?;
        Ok(text.map_or(Ok(Cursor::START), |text| text.parse())?)
    }

    /// Returns all rows in the order of their insertion.
    pub fn rows(&self) -> Result<Vec<Row>, Box<dyn Error>> {
        let mut select = self.0.prepare("SELECT number, text, is_event FROM entries ORDER BY rowid")?;
        let rows = select.query_map([], |row| {
            Ok(Row {
                number: row.get::<_, i64>(0)?.cast_unsigned(),
                text: row.get(1)?,
                is_event: row.get(2)?,
            })
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Appends rows and stores the cursor, in one transaction.
    pub fn append(
        &mut self,
        rows: impl IntoIterator<Item = Row>,
        cursor: Cursor,
    ) -> Result<(), Box<dyn Error>> {
        let transaction = self.0.transaction()?;
        for Row { number, text, is_event } in rows {
            transaction
                .execute("INSERT INTO entries VALUES (?, ?, ?)", (number.cast_signed(), text, is_event))?;
        }
        transaction.execute("REPLACE INTO feed VALUES (0, ?)", [cursor.to_string()])?;
        Ok(transaction.commit()?)
    }
}
