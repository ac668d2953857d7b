//! Identifiers, quorum arithmetic, messages and their canonical encoding. This crate is internal to
//! Outvote; applications should depend on `outvote` instead.
//!
//! It defines everything that replicas must interpret identically: the message formats, the bytes
//! that signatures cover, and the number of votes in a quorum. It uses no clock, randomness, secret
//! keys or I/O.
//!
//! Start reading with [`id`], [`digest`], [`quorum`] and [`signing`]. Then read the messages in the
//! order in which a replica encounters them: [`request`], [`block`], [`vote`], [`view_change`],
//! [`checkpoint`], [`ordered`], [`reply`], [`evidence`], [`fetch`], [`reminder`], [`approval`],
//! [`message`], [`client`], [`status_statement`], [`change`], [`epoch_change`], [`handover`],
//! [`joining`], [`engine_rules`], [`batch_digest`], [`logic`].
#![no_std]

extern crate alloc;

pub mod bounded;
mod byte_storage;
pub mod codec;
pub mod counters;
pub mod digest;
pub mod hashed;
pub mod id;
pub mod injected_bugs;
pub mod limits;
pub mod merkle;
pub mod quorum;
pub mod signing;
pub mod verified;

pub mod committee;
mod rules_mark;
mod serde_support;

pub mod approval;
pub mod batch_digest;
pub mod blob_id;
pub mod blob_transfer;
pub mod block;
pub mod caller;
pub mod change;
pub mod checkpoint;
pub mod client;
pub mod disk_budget;
pub mod engine_rules;
pub mod epoch_change;
pub mod evidence;
pub mod fetch;
pub mod handover;
pub mod joining;
pub mod logic;
pub mod message;
pub mod nested;
pub mod news;
pub mod ordered;
pub mod reminder;
pub mod reply;
pub mod request;
mod request_buffer;
pub mod session_end;
pub mod status_statement;
pub mod view_change;
pub mod vote;

pub use approval::Approval;
pub use blob_id::{BLOB_CHUNK_BYTES, BlobId, MAX_BLOB_BYTES};
pub use block::{Batch, BatchRef, Block, Header, SignedHeader};
pub use bounded::{Blob, BoundedVec};
pub use change::{Change, ChangeApproval, ChangeError, SignedChange};
pub use checkpoint::{CheckpointCertificate, CheckpointVote};
pub use client::{ToClient, ToReplica};
pub use codec::{DecodeError, decode, encode};
pub use committee::{Committee, Member, Mode, Parameters};
pub use digest::Digest;
pub use engine_rules::EngineRules;
pub use epoch_change::{EpochBase, EpochChangeError, EpochChangeProof};
pub use evidence::{Evidence, Rule};
pub use fetch::{Data, Fetch, Snapshot};
pub use handover::{HandoverRecord, Handovers, MigrationCertificate, SequenceOffset, SnapshotHead};
pub use hashed::Hashed;
pub use id::{Epoch, Instant, Nonce, Rank, ReplicaId, Sequence, View, WallTime};
pub use message::{Body, Heartbeat, Message, Pace, Prepare, Propose, Status};
pub use ordered::{FromLedger, OrderedBlock, PlannedBlock, ToLedger};
pub use quorum::{Quorum, QuorumError};
pub use reminder::Reminder;
pub use reply::{Answer, PayloadLeaf, Reply, ResponseStatement, ResultKind, ResultLeaf};
pub use request::{Author, Operation, Request, RequestBody, SALT_BYTES, SALT_MARK};
pub use rules_mark::{closed_salt, salt_with_rules_version};
pub use signing::{Domain, Kind, PublicKey, Signable, Signature, Signed};
pub use status_statement::{Challenge, StatusStatement};
pub use verified::Verified;
pub use view_change::{NewView, NewViewBody, Suspect, TimeoutCertificate, ViewChange, ViewChangeHead};
pub use vote::{Certificate, Phase, Vote};
