//! A client library for the Outvote group chat, for bots, bridges and your own user interface.
//!
//! The client trusts no single server. It accepts a response only when enough replicas agree on it,
//! and it encrypts private rooms and direct messages end to end. It needs a Tokio runtime, and all
//! of its futures are `Send`.
//!
//! # A bot
//!
//! Create an invitation link with `outvote chat invite ROOM`, and give it to the bot:
//!
//! ```no_run
//! use outvote_chat_client::{ChatClient, Error, Event};
//!
//! async fn run(invitation: &str) -> Result<(), Error> {
//!     let chat = ChatClient::open_or_join("bot-data", invitation, "pinger").await?;
//!     let mut events = chat.events();
//!     while let Some(event) = events.next().await {
//!         if let Event::Message(message) = event? && message.text() == "!ping" {
//!             match message.reply("pong").await {
//!                 // For example, the bot is muted in this room.
//!                 Err(error) if error.is_rejection() => eprintln!("not answered: {error}"),
//!                 Err(error) => return Err(error),
//!                 Ok(_) => {}
//!             }
//!         }
//!     }
//!     Ok(())
//! }
//! ```
//!
//! This bot answers each `!ping` exactly once, even if it is killed and restarted, a room's key
//! changes or a replica is replaced. [`Events`] and [`Message::reply`] explain how.
//!
//! # Stability
//!
//! The items at the top level of this crate stay compatible in future versions. The hidden module
//! `low_level`, which the `outvote chat` command uses, does not.

// Each module uses only those that are declared above it.
mod error;
mod notice;

mod store;

mod session;

mod e2ee;

mod send_queue;

mod rooms;

mod devices;

mod client;
#[doc(hidden)]
pub mod low_level;

pub use client::{ChatClient, DeviceInfo, Event, Events, Message, Room};
pub use error::{Error, ErrorKind, Remedy};
pub use notice::Notice;
