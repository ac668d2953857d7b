//! Asks a command's independent questions together, as soon as the command has connected.

use super::mentions::mention_queries;
use crate::e2ee::{maintenance_queries, status_query};
use crate::error::Error;
use crate::session::ChatSession;
use crate::store::{Keyring, is_direct};
use outvote_chat_core::{ChatQuestion, MAX_PAGE, ReadMark, direct_name};
use outvote_sdk::protocol::BoundedVec;

/// What a short-lived client is about to do. A wrong guess costs only some unused queries.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Intent {
    /// It posts a message. The room is given as it was typed, and both may be empty if unknown.
    Post { room: String, text: String },
    /// It submits another operation.
    Change,
    /// It shows the latest messages of a room, which is given as it was typed.
    ReadRoom(String),
    /// It marks a room as read.
    MarkRead(String),
    /// It lists the members of a room.
    ListMembers(String),
    /// It lists the rooms.
    ListRooms,
    /// It only reads, or does the maintenance that ends every command.
    Read,
}

impl ChatSession {
    /// Runs `work`, and meanwhile sends the queries that `intent` will need, including those of
    /// [`ChatSession::maintain_keys`]. Do not use this in a session that other tasks share.
    #[doc(hidden)]
    pub async fn asking_ahead<T>(&self, intent: Intent, work: impl Future<Output = T>) -> T {
        let Ok(keyring) = self.require_keyring() else { return work.await };
        let queries = self.early.announce(self.queries_for(&intent, &keyring));
        let asking = async {
            // Only `work` connects, so that its timeouts and errors stay its own.
            let sender = self.sender()?;
            sender.until_client().await;
            // K8: an earlier operation may remove a member, so queries must follow its outcome.
            if self.queue()?.numbers().is_empty() && sender.waiting()?.is_empty() {
                let reader = self.reader().await?;
                queries.into_iter().for_each(|query| reader.ask_early(query));
            } else {
                drop(queries);
                self.early.discard();
                return Ok(());
            }
            // The session keeps the next nonce and the roll call for their callers.
            let nonce = async {
                if matches!(intent, Intent::Post { .. } | Intent::Change) {
                    let _ = sender.connected().await;
                }
            };
            let roll_call = async {
                if matches!(intent, Intent::Post { .. } | Intent::ReadRoom(_)) {
                    self.roll_call().await;
                }
            };
            tokio::join!(nonce, roll_call);
            Ok::<(), Error>(())
        };
        let mut work = Box::pin(work);
        tokio::select! {
            biased;
            done = &mut work => done,
            // After an error, `work` asks by itself.
            _ = Box::pin(asking) => work.await,
        }
    }

    fn queries_for(&self, intent: &Intent, keyring: &Keyring) -> Vec<ChatQuestion> {
        let mut queries = Vec::from_iter((!self.knows_newest_rules()).then_some(ChatQuestion::Rules {}));
        match intent {
            // The maintenance must see the change.
            Intent::Change => return queries,
            Intent::Post { room: typed, text } => {
                if let Some(room) = local_room(keyring, typed) {
                    queries.extend(mention_queries(keyring, &room, text));
                    // Whether a text may be sent unencrypted is never decided by an early response.
                    queries.extend(keyring.is_encrypted(&room).then(|| status_query(&[&room])));
                    queries
                        .extend((is_direct(&room) && room != *typed).then_some(ChatQuestion::Room { room }));
                }
            }
            Intent::ReadRoom(typed) => {
                let latest =
                    |room| ChatQuestion::Entries { room, before: None, after: None, limit: MAX_PAGE };
                queries.extend(local_room(keyring, typed).map(latest));
                queries.push(ChatQuestion::Twins {});
            }
            Intent::MarkRead(typed) => {
                let summary = |room| ChatQuestion::Summary { mark: ReadMark { room, next: u64::MAX } };
                queries.extend(local_room(keyring, typed).map(summary));
                // The second `Rules` gives the time for the signature that lists the user's marks.
                queries.extend([ChatQuestion::Profiles { after: 0 }, ChatQuestion::Rules {}]);
            }
            Intent::ListMembers(typed) => {
                if let Some(room) = local_room(keyring, typed) {
                    if keyring.is_encrypted(&room) {
                        queries.extend([status_query(&[&room]), ChatQuestion::Roster { room: room.clone() }]);
                    }
                    queries.push(ChatQuestion::People { room, after: None, limit: MAX_PAGE });
                }
                queries.push(ChatQuestion::Twins {});
            }
            Intent::ListRooms => {
                // The command begins with the same queries as the maintenance.
                queries.extend(maintenance_queries(keyring));
                let seen = BoundedVec::truncated(self.read_marks().unwrap_or_default());
                queries.extend([
                    ChatQuestion::Rooms { as_key: keyring.person(), after: None, limit: MAX_PAGE },
                    ChatQuestion::MyRooms { seen, limit: MAX_PAGE },
                    ChatQuestion::Twins {},
                ]);
            }
            Intent::Read => {}
        }
        queries.push(ChatQuestion::MyDevices {});
        queries.extend(maintenance_queries(keyring));
        queries
    }
}

/// Returns the room that a typed name means, if this device knows that without the replicas.
fn local_room(keyring: &Keyring, typed: &str) -> Option<String> {
    let direct = || {
        let other = keyring.verified_names().key_of(typed.strip_prefix('@')?)?;
        Some(direct_name(&keyring.person()?, &other))
    };
    direct().or_else(|| keyring.known_room(typed))
}
