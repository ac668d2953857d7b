//! Byzantine fault tolerant (BFT) replication: a service that stays correct when a server lies.
//!
//! Write your application as a [`StateMachine`] and run it on four servers, called replicas. One
//! replica may crash or lie, and the other three outvote it. Clients trust no single replica.
//!
//! New to Outvote? The tutorial, `docs/tutorial.md` in the repository, builds a private group chat,
//! tests it against a lying replica, deploys it and gives it a web page. It uses these parts:
//!
//! | Part | Purpose |
//! | --- | --- |
//! | `outvote` (this crate) | Write the application, test it, and call it from Rust |
//! | `outvote-operator` | Give your program the commands that run a cluster, such as `gather`, `start`, `status` and `backup` |
//! | `outvote-client` (JavaScript) | Call the application from browsers and Node.js, and verify the replicas' signatures there |
//!
//! # Example: private messages
//!
//! Anybody can send a message, and the replicas show it only to its recipient.
//!
//! ```no_run
//! // Cargo.toml: outvote, serde, and tokio with the features "macros" and "rt-multi-thread"
//! use outvote::prelude::*;
//!
//! #[derive(Serialize, Deserialize)]
//! struct Post { to: PublicKey, text: String }
//!
//! #[derive(Debug, Serialize, Deserialize)]
//! enum ChatError { InvalidLength, UnknownCaller }
//!
//! const COUNTS: Table<PublicKey, u64> = Table::new("counts");
//! const INBOXES: Table<(PublicKey, u64), (PublicKey, String)> = Table::new("inboxes");
//!
//! struct Chat;
//!
//! impl StateMachine for Chat {
//!     type Command = Post;
//!     type Output = ();
//!     type Query = ();
//!     type Response = Vec<(PublicKey, String)>;
//!     type Error = ChatError;
//!
//!     // Every replica runs this for every command, in the same order.
//!     fn apply(&self, context: &Context, post: Post, state: &mut StateWriter<'_>)
//!         -> Result<(), ChatError>
//!     {
//!         if !(1..=1000).contains(&post.text.len()) {
//!             return Err(ChatError::InvalidLength);
//!         }
//!         let index = COUNTS.get(state, &post.to).unwrap_or(0);
//!         COUNTS.insert(state, &post.to, &(index + 1));
//!         INBOXES.insert(state, &(post.to, index), &(context.author, post.text));
//!         Ok(())
//!     }
//!
//!     // Returns the caller's latest 50 messages with their senders, newest first.
//!     fn query(&self, (): (), state: &StateReader<'_>) -> Result<Self::Response, ChatError> {
//!         let caller = state.caller().ok_or(ChatError::UnknownCaller)?;
//!         Ok(INBOXES.prefix(state, &caller).rev().take(50).map(|(_, message)| message).collect())
//!     }
//!
//!     fn logic(&self) -> Logic {
//!         outvote::logic!()
//!     }
//!
//!     fn tables(&self, tables: &mut TableList) {
//!         tables.add(COUNTS).add(INBOXES);
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     // Four real replicas in this process, for experiments and tests.
//!     let cluster = Cluster::start(4, || Chat.into_application()).await?;
//!     let ada = cluster.client().await?.typed::<Chat>();
//!     let ben = cluster.client().await?.typed::<Chat>();
//!
//!     ada.execute(Post { to: ben.public_key()?, text: "hello".into() }).await?;
//!
//!     // A watch delivers a query's response, and then a new one whenever it changes.
//!     let mut inbox = ben.watch(());
//!     while let Some(messages) = inbox.next().await {
//!         if let Some((_sender, text)) = messages?.first() {
//!             println!("Ben received {text:?}");
//!             break;
//!         }
//!     }
//!     cluster.stop().await;
//!     Ok(())
//! }
//! ```
//!
//! Clients cannot read each other's commands, and every query proves its caller's key. The
//! replicas' operators can read everything, unless you encrypt it.
//!
//! # Where to go next
//!
//! | Task | Read |
//! | --- | --- |
//! | Add Outvote to a peer-to-peer app | [`peer`] |
//! | Write the application | [`StateMachine`] and [`Table`], or [`Application`] for plain bytes |
//! | Send commands, query, watch and subscribe | [`TypedClient`] |
//! | Run a command later | [`StateWriterExt`](application::StateWriterExt) |
//! | Store photos, videos and other large values | [`blobs`] |
//! | Keep a user's identity between runs | [`keys`] |
//! | Test with a replica that lies | [`testing`] |
//! | Run one replica on each machine | `Program` in the crate `outvote-operator`, or [`replica`] to start it from your own code |
//! | Use your own connections instead of TCP ports | [`transport`] |
//! | Found a cluster, join, back up and restore from your own code | [`setup`] |
//! | Show why writes are paused | [`Health`] |
//! | Copy results into your own database | [`Feed`](replica::Feed) |
//! | Serve browsers | `Program::web_api` in `outvote-operator`, and `packages/client` in the repository |
//! | Change your types or add a command later | [`codec`] and [`StateMachine::is_enabled`] |
//! | Prove a result to a third party | [`proofs`] |
//! | Build a client without the server | The crate `outvote-sdk`, which has the same names |
//!
//! [`Peer::open_alone`] runs one replica inside your program. [`Mode::Federated`] needs only three
//! machines, but tolerates only crashes. A [`Snapshot`] moves the state between these setups.
//!
//! In the repository, `examples/chat.rs` is a group chat with a lying replica,
//! `examples/machines.rs` runs one replica per machine, and `examples/counter.rs` works with bytes.

#[doc(hidden)]
pub mod health;
pub mod membership;
pub mod peer;
pub mod prelude;
pub mod replica;
pub mod setup;
pub mod snapshot;
pub mod testing;
#[doc(hidden)]
pub mod unconfirmed;
#[cfg(feature = "unstable")]
pub mod unstable;

mod cluster;
mod feed;
mod single;

#[doc(inline)]
pub use outvote_sdk::{
    application, blobs, client, codec, committee, keys, logic, proofs, protocol, table, transport,
};

#[doc(inline)]
pub use {
    application::{Answer, Application, Context, StateMachine, StateReader, StateWriter},
    client::{CallError, Client, ClientExt, Cursor, TypedClient},
    committee::{CommitteeFile, Mode, read_committee},
    health::{Health, HealthWatch},
    keys::{KeyFile, KeyPair, KeyRole, PublicKey},
    peer::Peer,
    proofs::Receipt,
    protocol::Digest,
    replica::{Node, NodeDir, NodeError, NodeHandle, RunningNode},
    snapshot::Snapshot,
    table::Table,
    testing::Cluster,
};

#[cfg(feature = "http")]
#[doc(inline)]
pub use replica::{AppRoutes, Route};
