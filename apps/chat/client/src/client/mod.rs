//! The stable API: [`ChatClient`] and the types that it returns.

mod activity;
mod chat_client;
mod events;
mod handle;
mod marks;
mod message;
mod polls;
mod profiles;

pub use chat_client::{ChatClient, DeviceInfo, Room};
pub use events::{Event, Events};
pub use message::Message;
pub use polls::VoteEvent;
