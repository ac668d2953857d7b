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
//! # A complete user interface
//!
//! A bot needs only [`ChatClient`]. The modules have everything else that the `outvote chat`
//! command uses, which includes moderation, files and device management. Start with
//! [`session::ChatSession`].

// Each module uses only those that are declared above it.
mod error;
mod notice;
#[doc(hidden)]
pub mod picture;

mod store;

pub mod session;

pub mod e2ee;

pub mod send_queue;

pub mod rooms;

pub mod devices;

mod client;

/// The parts that only the command-line client uses. They can change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::rooms::poll_result::poll_text;
    pub use crate::rooms::profiles::picture_too_large;
    pub use crate::rooms::readers::RoomMarks;
    pub use crate::session::mark_sender::Reading;
    pub use crate::store::file_names::{IMPORT_FOLDER, UNSENT};
}

pub use client::{ChatClient, DeviceInfo, Event, Events, Message, Room, VoteEvent};
pub use error::{Error, ErrorKind, Remedy};
pub use notice::Notice;
pub use rooms::new_poll::NewPoll;
pub use rooms::poll_result::{ChoiceResult, PollResult};
pub use rooms::profiles::{Profile, ProfileChange};
