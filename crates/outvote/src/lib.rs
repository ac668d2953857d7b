//! Byzantine fault tolerant replication that you add in an afternoon.
//!
//! Write an [`Application`]: a function from operations to state and answers. Run it on four
//! machines as a [`Node`] each; one of them may lie, and the others outvote it. Talk to it with a
//! [`Client`], which trusts no single replica.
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
//! // Four real replicas in this process, for trying out and for tests.
//! let cluster = Cluster::start(4, || Counter).await?;
//! let client = cluster.client().await?;
//! let finished = client.submit_bytes("up").await?;
//! match finished.outcome {
//!     Outcome::Committed(done) => println!("it stands in block {}", done.sequence),
//!     Outcome::Rejected(why) => println!("{}: {}", why.code, why.reason),
//!     // Nobody can say yet. Asking again never executes twice.
//!     Outcome::Pending => println!("{:?}", client.ask_again(finished.ticket).await?.outcome),
//! }
//! // Two equal answers do, with no block. `query_latest` also sees what others were just told.
//! if let Answer::Done(count) = client.query("").await?.answer {
//!     println!("the count is {}", number(Some(count.to_vec())));
//! }
//! cluster.stop().await;
//! # Ok(()) }
//! ```
//!
//! [`Embedded`] is one replica in a folder of your program, and [`Mode::Federated`] takes three
//! machines that you trust. A [`Snapshot`] takes the state along from one to the other.
//!
//! `examples/counter.rs` is the whole of a first replica, `examples/chat.rs` a group chat that
//! shows what is said as it comes, and `examples/machines.rs` a replica on a machine of its own.
//! [`Cluster`] is the harness for your own tests: keys, TLS, disks and votes are the real ones;
//! only the four machines are one process. With the feature `demo` its replicas lie when they are
//! told to ([`Cluster::behave`]). [`Sandbox`] tries an application without any of that, and finds
//! out where it is not deterministic.
//!
//! Before others depend on it, read what [`Application`] says of new versions,
//! [`ClientBuilder::identity`] of keys, and [`RunningNode`] of replicas that stop by themselves.
//!
//! # In a program that has users and a database
//!
//! Operations, questions and answers are bytes of your choice: text, JSON, or `borsh` (version 1)
//! with [`encode`] and [`decode`]. Requests that must survive a crash go through an [`Outbox`].
//!
//! The program of a member is both at once: a [`Node`], and a [`Client`] of
//! `node.handle().committee().clone()` with a key of its own, which waits with
//! [`patience`](ClientBuilder::patience) until enough others are there.
//!
//! Replicas have a database of their own, and [`Application::apply`] must not touch yours. Copy
//! what was agreed into it, each block in one transaction with its number. After a crash it goes on
//! with the next one: nothing is missing, and nothing there twice. Some blocks are empty, since
//! each new leader begins with one: their numbers count as well.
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
//! // The first of all blocks is 1.
//! let mut blocks = client.follow(Sequence(database.last_block()? + 1)).await?;
//! while let Some(block) = blocks.next().await {
//!     let block = block?;
//!     let mut transaction = database.begin()?;
//!     for operation in block.applied() {
//!         // Go by what `apply` answered. A question that had to be ordered is among these: let
//!         // its answer look different.
//!         if let Answer::Done(change) = &operation.answer {
//!             transaction.write(change)?;
//!         }
//!     }
//!     transaction.commit(block.header.sequence.0)?;
//! }
//! # Ok(()) }
//! ```
//!
//! Members need no `outvote init` and `outvote committee create` where your program does the same:
//!
//! ```no_run
//! use outvote::{CommitteeFile, Home, Member, MemberEntry, Parameters};
//!
//! # type Done = Result<(), Box<dyn std::error::Error>>;
//! # fn run(mut entries: Vec<MemberEntry>, salt: [u8; 32]) -> Done {
//! // Each member, once: where it listens, and its own page. The secret keys stay in this new
//! // folder, and the others get the entry.
//! let (home, keys) = Home::init("ada", "[::]:4100".parse()?, "127.0.0.1:4000".parse()?)?;
//! let (consensus_key, link_key) = (keys.consensus.public_key(), keys.link.public_key());
//! let member = Member { consensus_key, link_key };
//! let entry = MemberEntry { member, address: "ada.example.org:4100".into() };
//! # entries.push(entry);
//! // One of them, for all: the entries of four or more, 32 random bytes, and no leave to make
//! // replicas lie.
//! let text = CommitteeFile::create(entries, salt, false, Parameters::default())?.to_toml();
//! // Each member, once all have compared its line `cluster`. Then: `Node::open(home, ...)`.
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
    CommitteeFileError, Conclusion, Finished, Follow, KeptRequest, LinkState, MemberEntry, OperationResult,
    Outbox, OutboxError, OutboxEvent, Outcome, ProvenOperation, Receipt, ReceiptError, Rejected, SessionKey,
    SignedAnswer, SignedStatement, Submission, SubmitError, Ticket, Tunables,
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
