//! A private application whose results a separate program copies into SQLite.

mod database;
mod diary;

pub use database::{Database, Row};
pub use diary::{Diary, ENTRIES};
