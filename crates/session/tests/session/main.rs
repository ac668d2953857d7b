//! The client's half of the protocol, without links.

mod committee_files;
mod hindrances;
mod latest;
mod outcomes;
mod patience;
mod pools;
mod questions;
mod reads;
mod receipt_checks;
mod receipt_vectors;
mod streams;
mod support;
mod under_way;
