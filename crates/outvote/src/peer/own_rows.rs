//! The state machine for an app whose only rule is that nobody changes another user's data.

use outvote_sdk::application::Logic;
use outvote_sdk::table::{Changes, Key, TableList};
use outvote_sdk::{Context, Cursor, StateMachine, StateReader, StateWriter, Table};
use outvote_types::PublicKey;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::marker::PhantomData;

/// A ready-made state machine with one [tracked](Table::tracked) table, in which each user writes,
/// edits and deletes her own rows, and everybody reads all rows. It suits settings and profiles.
/// For a conversation, use [`Messages`](super::Messages), in which an author cannot rewrite the
/// past unnoticed.
///
/// A row's key is the `K` that its author has chosen, together with the author's verified key. The
/// logic's name follows from the table's name and types. If you append a variant to an enum in `V`,
/// the voters therefore switch together, and other new versions of your app need no switch. A
/// `Deserialize` that you write yourself must accept the same values in every version.
///
/// You can replace it with your own [`StateMachine`] later, and keep the data. Use the same table,
/// `Output`, `Query`, `Response` and `Error`, and a command whose first variant is like
/// [`Write::Rows`].
#[derive(Debug)]
pub struct OwnRows<K, V> {
    table: &'static str,
    types: PhantomData<fn() -> (K, V)>,
}

/// The command of [`OwnRows`] and [`Messages`](super::Messages). It is an enum so that your own
/// rules can append variants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Write<K, V> {
    /// Stores each value under its key and the sender's. `None` deletes it.
    Rows(Vec<(K, Option<V>)>),
}

impl<K: Key, V: Serialize + DeserializeOwned> OwnRows<K, V> {
    /// Keeps the rows in the table with this name.
    #[must_use]
    pub const fn new(table: &'static str) -> Self {
        Self { table, types: PhantomData }
    }

    const fn rows(&self) -> Table<(K, PublicKey), V> {
        Table::new(self.table).tracked()
    }
}

impl<K, V> StateMachine for OwnRows<K, V>
where
    K: Key + Serialize + DeserializeOwned + 'static,
    V: Serialize + DeserializeOwned + 'static,
{
    const SHARES_COMMANDS: bool = true;

    type Command = Write<K, V>;
    type Output = ();
    type Query = Cursor;
    type Response = Changes<(K, PublicKey), V>;
    type Error = String;

    fn apply(
        &self,
        context: &Context,
        write: Write<K, V>,
        state: &mut StateWriter<'_>,
    ) -> Result<(), String> {
        let Write::Rows(rows) = write;
        for (key, value) in rows {
            let key = (key, context.author);
            match value {
                Some(value) => self.rows().insert(state, &key, &value),
                None => self.rows().remove(state, &key),
            }
        }
        Ok(())
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, String> {
        Ok(self.rows().changes(state, from))
    }

    // Groups store this name, so the effect of `apply` must never change. The types are part of it,
    // because an older program rejects a new variant that a newer one stores.
    fn logic(&self) -> Logic {
        let shape = TableList::shape_of(self.rows());
        let types = serde_json::json!([shape.key, shape.value, shape.types]);
        Logic::named(&format!("outvote-own-rows-1 {} {types}", self.table))
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(self.rows());
    }
}
