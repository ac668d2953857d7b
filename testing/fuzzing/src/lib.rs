//! Fuzz targets for all code that parses untrusted input. This crate is internal to Outvote.
//!
//! A target accepts arbitrary bytes and panics if an invariant is violated. For example, a decoder
//! must accept only one encoding of each value and use memory proportional to its input, a server
//! must respond, and a cluster containing a liar must stay safe. The same targets run under a
//! coverage-guided fuzzer (`cargo xtask fuzz`, which needs a nightly compiler) and as ordinary
//! tests, which replay and slightly mutate every input saved in `testing/fuzz/corpus`.
//!
//! [`target`] lists the targets. [`canonical`] and [`allocation`] check the decoders' invariants.
//! [`samples`] and [`client_samples`] provide valid values for building inputs, and [`mutation`]
//! mutates inputs. `targets` has one file per target.
//!
//! The saved inputs are also the formats' golden files. Private parsers are exposed through hidden
//! `probes` modules. The decoders have their own fuzzer program, which runs seven times as fast
//! without a node linked in. The targets for NAT traversal are behind a feature because of their
//! build time, so that crate's own tests run them in CI.

pub mod allocation;
pub mod canonical;
pub mod client_samples;
pub mod corpus;
pub mod mutation;
pub mod samples;
pub mod target;

mod targets;

pub use target::{ExecutionCost, Target, all, find, find_decoder, run};
pub use targets::http::answer as http_answer;
