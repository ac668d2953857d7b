//! The state machine for a conversation.

use super::Write;
use outvote_sdk::application::Logic;
use outvote_sdk::codec::Codec;
use outvote_sdk::table::{Changes, Key, TableList};
use outvote_sdk::{Context, Cursor, StateMachine, StateReader, StateWriter, Table};
use outvote_types::{PublicKey, WallTime};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::marker::PhantomData;

/// The number of messages that were ever posted.
const COUNT: Table<(), u64> = Table::new("message-count");

/// A ready-made state machine for a conversation, in which nobody can backdate a message or change
/// one unnoticed. The group gives each [`Message`] its place, its time and a revision.
///
/// A message's key is a `K` that its author has chosen, together with the author's verified key.
/// The first [`Write::Rows`] with a key posts a message with the content `V`. Later ones edit or
/// delete it, even before it is confirmed. Writing the same content again changes nothing, so an
/// import can be repeated.
///
/// The logic's name follows from the types, as for [`OwnRows`](super::OwnRows). To continue with
/// your own rules, keep the tracked table `messages`, and the table `message-count` with the key
/// `()` and a `u64`.
#[derive(Debug)]
pub struct Messages<K, V>(PhantomData<fn() -> (K, V)>);

/// A row of [`Messages`]. Its author has chosen only the content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message<V> {
    /// The message's place in the conversation, counted from 0. Sort by it.
    pub position: u64,
    /// The agreed time at which the group has confirmed the message.
    pub time: WallTime,
    /// How often the author has edited or deleted the message. Mark it on screen unless this is 0.
    pub revision: u64,
    /// The agreed time of the latest revision.
    pub revised: WallTime,
    /// `None` if the author has deleted the message. The row stays, so that readers notice.
    pub content: Option<V>,
}

impl<K: Key, V: Serialize + DeserializeOwned> Messages<K, V> {
    const TABLE: Table<(K, PublicKey), Message<V>> = Table::new("messages").tracked();

    /// Returns the state machine.
    #[must_use]
    pub const fn new() -> Self {
        Self(PhantomData)
    }
}

impl<K: Key, V: Serialize + DeserializeOwned> Default for Messages<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K, V> StateMachine for Messages<K, V>
where
    K: Key + Serialize + DeserializeOwned + 'static,
    V: Serialize + DeserializeOwned + 'static,
{
    const SHARES_COMMANDS: bool = true;

    type Command = Write<K, V>;
    type Output = ();
    type Query = Cursor;
    type Response = Changes<(K, PublicKey), Message<V>>;
    type Error = String;

    fn apply(
        &self,
        context: &Context,
        write: Write<K, V>,
        state: &mut StateWriter<'_>,
    ) -> Result<(), String> {
        let Write::Rows(rows) = write;
        let time = context.time;
        for (key, content) in rows {
            let key = (key, context.author);
            let message = match Self::TABLE.get(state, &key) {
                Some(old) if old.content.to_bytes().ok() == content.to_bytes().ok() => continue,
                Some(old) => Message { revision: old.revision + 1, revised: time, content, ..old },
                None if content.is_none() => continue,
                None => {
                    let position = COUNT.get(state, &()).unwrap_or(0);
                    COUNT.insert(state, &(), &(position + 1));
                    Message { position, time, revision: 0, revised: time, content }
                }
            };
            Self::TABLE.insert(state, &key, &message);
        }
        Ok(())
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, String> {
        Ok(Self::TABLE.changes(state, from))
    }

    // Groups store this name, so the effect of `apply` must never change.
    fn logic(&self) -> Logic {
        let shape = TableList::shape_of(Self::TABLE);
        Logic::named(&format!(
            "outvote-messages-1 {}",
            serde_json::json!([shape.key, shape.value, shape.types])
        ))
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(Self::TABLE).add(COUNT);
    }
}
