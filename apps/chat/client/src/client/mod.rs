//! The stable API: [`ChatClient`] and the types that it returns.

mod activity;
mod chat_client;
mod events;
mod handle;
mod message;

pub use chat_client::{ChatClient, DeviceInfo, Room};
pub use events::{Event, Events};
pub use message::Message;
