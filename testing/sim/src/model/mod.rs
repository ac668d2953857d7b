//! A model checker that explores every state of an abstract version of the protocol.
//!
//! The model covers normal operation with hash-chained blocks, locks, COMMIT votes, view changes
//! with NEWVIEW, fast-forward, and restarts under the vote lease. It omits time and block contents,
//! and models disks only as "durable or not". Any replica can receive any sent message at any later
//! time, or never. Quorum sizes come from [`outvote_types::Quorum`] and ranks from
//! [`outvote_types::Rank`], which real replicas also use.
//!
//! The adversary is as strong as the rules allow, and stronger where that makes the model smaller:
//!
//! - *every* leader equivocates, in proposals and in NEWVIEWs (agreement must rest on the voters
//!   alone);
//! - the `b` Byzantine replicas vote for everything in both rounds, and in a VIEWCHANGE claim any
//!   certificate that exists;
//! - a suspicion certificate can be had for any view at any time;
//! - a correct replica's VIEWCHANGE counts from the moment it enters; one repeated later with a
//!   higher lock adds no base that the first one does not already allow, because only the *lowest*
//!   head of each replica limits the bases;
//! - restarts are unlimited, and the lease is the tightest possible one: exactly what was prepared.
//!
//! In crash-tolerant mode (`one_round`), no replica lies. A leader proposes one chain, on any base
//! that a quorum of VIEWCHANGE heads allows, and its proposal alone certifies each block.
//!
//! Since leaders have no state here, the correct replicas are interchangeable, and so are two
//! blocks of one view with one parent. States are stored in a canonical form under both symmetries.
//!
//! # Why [`Order::ByView`] loses no fork
//!
//! A step of a replica in view `v` depends on its own earlier steps and on votes and certificates
//! of views up to `v` only, and messages are never unsent. So any run can be reordered into one
//! that takes all steps of view 0, then all of view 1, and so on, with at least the same messages
//! at hand at each step. Four kinds of steps only restrict the adversary and are left out: raising
//! a lock without sending COMMIT (a higher lock allows fewer bases; the liars can claim every
//! certificate anyway), skipping a view or entering it without a VIEWCHANGE (its head is then
//! missing for some base), and a restart of a replica that prepared nothing in its view (it may do
//! less afterwards). What a finished view leaves behind is its certified blocks and the locks;
//! votes that made no certificate can make none any more. [`Order::Free`] leaves nothing out.
//!
//! # What was searched
//!
//! `cargo run --release --example model` (n = 4, f = 1, every leader equivocating,
//! restarts and fast-forward on, canonical states, one core):
//!
//! | configuration | states | depth | result |
//! | --- | --- | --- | --- |
//! | by view, 1 view of 3 blocks | 82,030 | 21 | exhausted, no fork |
//! | by view, 2 views of 2 blocks | 325,378 | 28 | exhausted, no fork |
//! | by view, 3 views of 1 block | 23,712 | 25 | exhausted, no fork |
//! | by view, 3 views of 2 blocks | 29,758,455 | 39 | exhausted, no fork (68 s) |
//! | by view, 2 views of 3 blocks | 76,688,490 | 38 | exhausted, no fork (347 s, busy machine) |
//! | one round, by view, 2 views of 3 blocks | 43,348 | 23 | exhausted, no fork |
//! | one round, by view, 3 views of 2 blocks | 48,970 | 23 | exhausted, no fork |
//! | one round, free, 2 views of 3 blocks | 11,153,556 | 27 | exhausted, no fork |
//! | free, 1 view of 2 blocks | 12,323 | 15 | exhausted, no fork |
//! | free, 2 views of 1 block | 191,000 | 21 | exhausted, no fork |
//! | free, 2 views of 2 blocks | 90,000,005 | 19 | bound reached, no fork |
//!
//! The `one round` rows use three replicas, and each of that mode's six mutants (deliberate bugs)
//! causes a fork. Each of the eleven other mutants also causes a fork, found within 1,915 states
//! (commit after PREPAREs) to 2,116,541 states (rank by sequence). Two liars among four replicas
//! cause a fork within 161 states. Clusters of seven are explored by random walks, not
//! exhaustively. The tests run the smaller configurations and all mutants.

pub mod endorsement;
pub mod epochs;
mod mutant;
mod one_round;
mod rules;
mod search;
mod state;
mod walk;

pub use mutant::Mutant;
pub use search::{SearchLimits, SearchResult, search};
pub use state::{Block, Configuration, Local, Order, Position, State};
pub use walk::{WalkResults, walk};
