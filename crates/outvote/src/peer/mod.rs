//! One handle for a peer-to-peer app that has its own connections, keys and database.
//!
//! Every user of the app opens a [`Peer`]. A few of them, the *voters*, agree on the order of the
//! commands, and outvote a voter that lies. The same code serves those who have no vote.
//!
//! ```no_run
//! use outvote::peer::{Card, Event};
//! use outvote::{KeyPair, prelude::*, transport::Transport};
//!
//! # async fn run<Chat>(chat: Chat, key: KeyPair, transport: impl Transport, cards: Vec<Card>)
//! # -> Result<(), Box<dyn std::error::Error>>
//! # where Chat: StateMachine<Command = String, Query = Cursor,
//! #     Response = Changes<u64, String>, Error = ()> {
//! let me = Peer::open("replica", chat, key, transport).await?;
//! // Once: the founder collects each voter's `card()`. The others pass the invitation to `join`.
//! let invitation = me.found(&cards).await?;
//!
//! me.queue("hello".into()).await?;
//! let mut events = me.events(Cursor::START);
//! while let Some(event) = events.next().await {
//!     match event {
//!         Event::Unconfirmed { id, command, .. } => println!("show {command} in grey, as {id}"),
//!         Event::Data { rows, settled, cursor, replaces_all } => {
//!             println!("store {rows:?} with {cursor}; delete the earlier rows: {replaces_all}");
//!             println!("in the same transaction, delete the grey rows {settled:?}");
//!         }
//!         Event::Rejected { id, error, .. } => {
//!             println!("{id} was not sent, because {error}");
//!             me.dismiss(id).await?;
//!         }
//!         // The group's health, a liar, a proposal to change the voters, or a failure.
//!         news => println!("{news}"),
//!     }
//! }
//! # Ok(()) }
//! ```
//!
//! [`Messages`] is a ready-made state machine for a conversation, and [`OwnRows`] is one for
//! settings and profiles.
//!
//! In the repository, `docs/existing-app.md` adds a `Peer` to a messenger, and
//! `docs/reference/peer.md` covers changes of the voters, lost disks and updates.

mod calls;
mod card;
mod carrying;
mod commands;
mod delivering;
mod error;
mod event;
mod events;
mod group;
mod hand_over;
mod handle;
mod inbox;
mod invitation;
mod liars;
mod members;
mod messages;
mod own_replica;
mod own_rows;
mod people;
mod preparation;
mod queued;
mod reading;
mod recovery;
mod sending;
mod stalls;
mod supervisor;
mod transports;

pub use card::Card;
pub use error::PeerError;
pub use event::Event;
pub use events::Events;
pub use group::Proposal;
pub use handle::Peer;
pub use invitation::{GroupKind, Invitation};
pub use messages::{Message, Messages};
pub use own_rows::{OwnRows, Write};
pub use queued::{CommandId, Queued};
pub use transports::transport;
