//! Byzantine fault tolerant (BFT) replication: a service that stays correct when a server lies.
//!
//! Write an [`Application`], a deterministic state machine that applies operations to its state.
//! Run it on four machines, with one [`Node`] (a replica) on each. One replica may crash or lie,
//! and the other three outvote it. Send requests with a [`Client`], which trusts no single replica.
//!
//! ```no_run
//! use outvote::{Answer, Application, Cluster, Context, Outcome, StateReader, StateWriter};
//!
//! struct Counter;
//!
//! fn number(bytes: Option<impl AsRef<[u8]>>) -> u64 {
//!     bytes.and_then(|bytes| bytes.as_ref().try_into().ok()).map_or(0, u64::from_le_bytes)
//! }
//!
//! impl Application for Counter {
//!     fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
//!         let count = number(state.get(b"count")) + 1;
//!         state.put(b"count", &count.to_le_bytes());
//!         Answer::done(count.to_le_bytes().to_vec())
//!     }
//!     fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
//!         Answer::done(number(state.get(b"count")).to_le_bytes().to_vec())
//!     }
//! }
//!
//! # async fn run() -> Result<(), Box<dyn std::error::Error>> {
//! // Four real replicas in this process, for experiments and tests.
//! let cluster = Cluster::start(4, || Counter).await?;
//! let client = cluster.client().await?;
//! let finished = client.submit_bytes("up").await?;
//! match finished.outcome {
//!     Outcome::Committed(done) => println!("it stands in block {}", done.sequence),
//!     Outcome::Rejected(why) => println!("{}: {}", why.code, why.reason),
//!     // The outcome is still unknown. A retry never executes the request twice.
//!     Outcome::Pending => println!("{:?}", client.ask_again(finished.ticket).await?.outcome),
//! }
//! // A query needs only two matching responses. `query_latest` also sees others' latest writes.
//! if let Answer::Done(count) = client.query("").await?.answer {
//!     println!("the count is {}", number(Some(count.to_vec())));
//! }
//! cluster.stop().await;
//! # Ok(()) }
//! ```
//!
//! [`Embedded`] runs a single replica inside your program. [`Mode::Federated`] needs only three
//! machines, but tolerates only crashes. A [`Snapshot`] moves the state between these setups.
//!
//! `examples/counter.rs` is a complete first application, `examples/chat.rs` is a group chat, and
//! `examples/machines.rs` runs one replica per machine. Use [`Cluster`] in your tests: it runs real
//! replicas, with keys, TLS, disks and votes, in one process. With the `demo` feature,
//! [`Cluster::behave`] makes a replica lie. [`Sandbox`] runs an application without replicas and
//! detects nondeterminism.
//!
//! Before you deploy, read about upgrades in [`Application`], about client keys in
//! [`ClientBuilder::identity`], and about replicas that stop after a failure in [`RunningNode`].
//!
//! # In a program that has users and a database
//!
//! Operations, queries and results are bytes in any format: text, JSON, or `borsh` (version 1) with
//! [`encode`] and [`decode`]. Use an [`Outbox`] for requests that must survive a client crash.
//!
//! One program can be both a [`Node`] and a [`Client`]. Build the client from
//! `node.handle().committee().clone()` and a separate key, and raise its connection timeout
//! ([`patience`](ClientBuilder::patience)) so that it waits until enough other replicas are online.
//!
//! Replicas have their own database, and [`Application::apply`] must not access yours. To copy
//! committed results into your database, write each block and its sequence number in one
//! transaction. After a crash, resume from the next number, so that every block is copied exactly
//! once. Record the numbers of empty blocks too (each new leader starts with one).
//!
//! ```no_run
//! use outvote::{Answer, Client, Sequence};
//! # use std::{error::Error, io}; struct Database; struct Transaction;
//! # impl Database {
//! #     fn last_block(&self) -> io::Result<u64> { Ok(0) }
//! #     fn begin(&mut self) -> io::Result<Transaction> { Ok(Transaction) } }
//! # impl Transaction { fn write(&mut self, _: &[u8]) -> io::Result<()> { Ok(()) }
//! #     fn commit(self, _: u64) -> io::Result<()> { Ok(()) } }
//!
//! # async fn copy(client: Client, mut database: Database) -> Result<(), Box<dyn Error>> {
//! // Sequence numbers start at 1.
//! let mut blocks = client.follow(Sequence(database.last_block()? + 1)).await?;
//! while let Some(block) = blocks.next().await {
//!     let block = block?;
//!     let mut transaction = database.begin()?;
//!     for operation in block.applied() {
//!         // Use the result of `apply`. Queries that were ordered through consensus also appear
//!         // here, so make their responses distinguishable.
//!         if let Answer::Done(change) = &operation.answer {
//!             transaction.write(change)?;
//!         }
//!     }
//!     transaction.commit(block.header.sequence.0)?;
//! }
//! # Ok(()) }
//! ```
//!
//! Your program can do the work of `outvote init` and `outvote committee create` itself:
//!
//! ```no_run
//! use outvote::{CommitteeFile, Home, Member, MemberEntry, Parameters};
//!
//! # type Done = Result<(), Box<dyn std::error::Error>>;
//! # fn run(mut entries: Vec<MemberEntry>, salt: [u8; 32]) -> Done {
//! // Each member creates a directory with its listen and HTTP addresses. The secret keys stay in
//! // that directory. Only the entry is sent to the other members.
//! let (home, keys) = Home::init("ada", "[::]:4100".parse()?, "127.0.0.1:4000".parse()?)?;
//! let (consensus_key, link_key) = (keys.consensus.public_key(), keys.link.public_key());
//! let member = Member { consensus_key, link_key };
//! let entry = MemberEntry { member, address: "ada.example.org:4100".into() };
//! # entries.push(entry);
//! // One member creates the committee file from four or more entries and 32 random bytes.
//! // `false` disables demo mode, in which replicas can be made to lie.
//! let text = CommitteeFile::create(entries, salt, false, Parameters::default())?.to_toml();
//! // All members compare the file's `cluster` line, save the file, and call `Node::open`.
//! std::fs::write(home.committee(), text)?;
//! # Ok(()) }
//! ```

mod changes;
mod cluster;
mod embedded;
mod snapshot;

pub use changes::*;
pub use cluster::{Cluster, ClusterBuilder, ClusterError};
pub use embedded::Embedded;
#[doc(hidden)]
pub use outvote_client::Verdict;
pub use outvote_client::{
    AnswerError, Answered, Client, ClientBuilder, ClientError, Committed, CommittedBlock, CommitteeFile,
    CommitteeFileError, Conclusion, ExecuteError, Executed, Execution, Finished, Follow, KeptRequest,
    LinkState, MemberEntry, OperationResult, Outbox, OutboxError, OutboxEvent, Outcome, PendingExecution,
    ProvenOperation, Receipt, ReceiptError, Rejected, SessionKey, SignedAnswer, SignedStatement, Submission,
    SubmitError, Ticket, Tunables,
};
pub use outvote_crypto::{KeyFile, KeyFileError, KeyPair, KeyRole, Sign, sign_author, sign_request};
pub use outvote_ledger::{Answer, Application, Context, Sandbox, StateReader, StateWriter};
pub use outvote_node::{
    ApiError, AppRoutes, BatchConfig, EvidenceReport, ExecutedBlock, ExecutedBlocks, ExecutedResult, Home,
    HomeKeys, Limits, Listeners, LogConfig, LogFormat, Network, Node, NodeConfig, NodeError, NodeHandle,
    ReplicaReport, Report, Route, RunningNode, Timeouts, load_committee, schema,
};
pub use outvote_types::{
    Author, Blob, BoundedVec, Challenge, DecodeError, Digest, Domain, Handover, Header, Nonce, Operation,
    Origin, Parameters, PublicKey, ReplicaId, Request, RequestBody, ResultKind, Sequence, Signature,
    StatusStatement, View, WallTime, client::StreamedOperation, decode, encode, marked_salt,
};
pub use snapshot::{Consent, Saving, Snapshot, SnapshotError};
