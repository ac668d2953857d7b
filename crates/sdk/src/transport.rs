//! Carry the traffic of replicas and clients over your own network, instead of TCP.
//!
//! Implement [`Transport`] for your connections, and pass it to `Node::transport` and
//! [`ClientBuilder::transport`](crate::client::ClientBuilder::transport). Outvote then opens no
//! port, and asks your transport for a stream whenever it needs to reach a replica's link key. In
//! the committee, a member without a host name gets the address that [`key_address`] returns.
//!
//! This transport uses an application's own network, which opens streams by peer ID and delivers
//! the incoming ones on a channel:
//!
//! ```
//! use outvote_sdk::{PublicKey, transport::Transport};
//! use std::{collections::BTreeMap, io};
//! use tokio::sync::{Mutex, mpsc};
//! # type MyStream = tokio::io::DuplexStream;
//! # struct MyNetwork;
//! # impl MyNetwork {
//! #     async fn connect(&self, _: u64) -> io::Result<MyStream> { Ok(tokio::io::duplex(1).0) }
//! # }
//!
//! struct OverMyNetwork {
//!     network: MyNetwork,
//!     peer_ids: BTreeMap<PublicKey, u64>,
//!     incoming: Mutex<mpsc::Receiver<MyStream>>,
//! }
//!
//! impl Transport for OverMyNetwork {
//!     type Stream = MyStream;
//!
//!     async fn open(&self, replica: PublicKey) -> io::Result<MyStream> {
//!         let peer = self.peer_ids.get(&replica).ok_or(io::ErrorKind::NotFound)?;
//!         self.network.connect(*peer).await
//!     }
//!
//!     async fn accept(&self) -> io::Result<(MyStream, Option<PublicKey>)> {
//!         let stream = self.incoming.lock().await.recv().await;
//!         Ok((stream.ok_or(io::ErrorKind::NotConnected)?, None))
//!     }
//! }
//! ```
//!
//! [`MemoryTransport`] connects replicas and clients inside a test. `NatTraversal` in the crate
//! `outvote-operator` connects machines behind home routers.

pub use outvote_client::{MemoryTransport, Transport, key_address};
