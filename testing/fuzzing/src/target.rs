//! The list of all fuzz targets.

use crate::targets::{
    applications, archive, certificates, client_messages, committee, frames, handshake, http, https, import,
    join_tokens, log, messages, operations, peer, receipts, records, requests, snapshots, state, text_files,
    tls, transfer, typed,
};

/// How much one execution does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExecutionCost {
    /// A decoder: a hundred thousand executions a second.
    Decoder,
    /// A state machine, a file system in memory, or a server around it.
    Machine,
    /// A whole cluster.
    Cluster,
}

/// One fuzz target.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// Its name, and that of its folder of inputs.
    pub name: &'static str,
    /// The rows of the catalogue of faults that it plays.
    pub rows: &'static [&'static str],
    /// How much one execution does.
    pub pace: ExecutionCost,
    /// Bytes of an input at most.
    pub longest: usize,
    /// Real inputs to begin with.
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// Takes any bytes whatsoever, and panics if something that must hold does not.
    pub run: fn(&[u8]),
}

const fn decoder(name: &'static str, run: fn(&[u8]), seeds: fn() -> Vec<Vec<u8>>) -> Target {
    Target {
        name,
        rows: &["F-M01", "F-M02", "F-M05", "F-M19"],
        pace: ExecutionCost::Decoder,
        longest: 4096,
        seeds,
        run,
    }
}

const fn machine(
    name: &'static str,
    rows: &'static [&'static str],
    run: fn(&[u8]),
    seeds: fn() -> Vec<Vec<u8>>,
) -> Target {
    Target { name, rows, pace: ExecutionCost::Machine, longest: 8192, seeds, run }
}

/// Readers that do nothing but decode. They have a program of the fuzzer to themselves: it looks at
/// the counters of all code that is linked after each execution, and with a node in it that takes
/// far longer than to decode.
pub const DECODERS: &[Target] = &[
    decoder("messages", messages::run, messages::seeds),
    decoder("client_words", client_messages::run, client_messages::seeds),
    decoder("requests", requests::run, requests::seeds),
    decoder("certificates", certificates::run, certificates::seeds),
    decoder("committee", committee::run, committee::seeds),
    decoder("records", records::run, records::seeds),
    decoder("archive", archive::run, archive::seeds),
    decoder("frames", frames::run, frames::seeds),
    decoder("greetings", handshake::run, handshake::seeds),
    decoder("receipts", receipts::run, receipts::seeds),
    decoder("evidence_files", receipts::run_evidence, receipts::evidence_seeds),
    decoder("operations", operations::run, operations::seeds),
    decoder("typed_values", typed::run_values, typed::value_seeds),
    decoder("table_keys", typed::run_keys, typed::key_seeds),
];

/// All others.
const OTHERS: &[Target] = &[
    decoder("text_files", text_files::run, text_files::seeds),
    decoder("https", https::run, https::seeds),
    decoder("join_tokens", join_tokens::run, join_tokens::seeds),
    decoder("chat_import", import::run, import::seeds),
    machine("applications", &["F-M01", "F-M07"], applications::run, applications::seeds),
    machine("log", &["F-M01", "F-M10"], log::run, log::seeds),
    machine("state_rows", &["F-M01", "F-M10"], state::run_rows, state::row_seeds),
    machine("state_file", &["F-M01", "F-M10"], state::run_file, state::file_seeds),
    machine("snapshots", &["F-M01", "F-M10"], snapshots::run, snapshots::seeds),
    machine("transfer", &["F-M01", "F-M18"], transfer::run, transfer::seeds),
    machine("tls", &["F-M01", "F-M11"], tls::run, tls::seeds),
    machine("http", &["F-M01", "F-M12", "F-M13"], http::run, http::seeds),
    Target {
        name: "peer",
        rows: &["F-M17", "F-M18", "F-M20"],
        pace: ExecutionCost::Cluster,
        longest: 512,
        seeds: peer::seeds,
        run: peer::run,
    },
];

/// Every target.
pub fn all() -> impl Iterator<Item = &'static Target> {
    DECODERS.iter().chain(OTHERS)
}

/// The target of this name.
#[must_use]
pub fn find(name: &str) -> Option<&'static Target> {
    all().find(|target| target.name == name)
}

/// The decoder of this name.
#[must_use]
pub fn find_decoder(name: &str) -> Option<&'static Target> {
    DECODERS.iter().find(|target| target.name == name)
}

/// Runs the target of this name: what each program of the fuzzer calls.
///
/// # Panics
/// When something that must hold does not, or when there is no such target.
pub fn run(name: &str, input: &[u8]) {
    let Some(target) = find(name) else { panic!("there is no target `{name}`") };
    (target.run)(input);
}
