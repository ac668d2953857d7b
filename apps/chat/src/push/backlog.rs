//! The new messages whose recipients have not been looked up yet.

use outvote_sdk::protocol::{Sequence, WallTime};
use std::collections::{BTreeMap, VecDeque};
use std::time::Instant;

/// Older blocks trigger nothing, so that a replica that restarts or catches up causes no storm.
const BLOCK_AGE_MAX_US: u64 = 120_000_000;
/// B1: the number of rooms with waiting messages. Messages in further rooms are dropped.
const ROOMS_MAX: usize = 1024;
/// B1: the number of waiting messages per room. Older ones are dropped.
const MESSAGES_PER_ROOM_MAX: usize = 256;

/// An entry that a block appended to a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewMessage {
    /// The entry's index in its room.
    pub index: u64,
    /// The block's number as the application sees it.
    pub block: Sequence,
    /// The block's agreed timestamp.
    pub time: WallTime,
    /// When this replica executed the block.
    pub executed: Instant,
}

/// One queue per room, so that a flood in one room does not displace the messages of another.
#[derive(Debug, Default)]
pub struct Backlog {
    rooms: BTreeMap<String, VecDeque<NewMessage>>,
    /// The rooms in the order in which they are served.
    turns: VecDeque<String>,
}

impl Backlog {
    /// Queues a message, unless its block is too old.
    pub fn add(&mut self, now: WallTime, room: &str, message: NewMessage) {
        if now.0.saturating_sub(message.time.0) > BLOCK_AGE_MAX_US {
            return;
        }
        if let Some(messages) = self.rooms.get_mut(room) {
            if messages.len() == MESSAGES_PER_ROOM_MAX {
                messages.pop_front();
            }
            messages.push_back(message);
        } else if self.rooms.len() < ROOMS_MAX {
            self.rooms.insert(room.into(), VecDeque::from([message]));
            self.turns.push_back(room.into());
        }
    }

    /// Removes the oldest message of the room whose turn it is.
    pub fn pop(&mut self) -> Option<(String, NewMessage)> {
        let room = self.turns.pop_front()?;
        let messages = self.rooms.get_mut(&room)?;
        let message = messages.pop_front()?;
        if messages.is_empty() {
            self.rooms.remove(&room);
        } else {
            self.turns.push_back(room.clone());
        }
        Some((room, message))
    }
}
