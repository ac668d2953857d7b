//! Runs every saved fuzzing input, and small mutations of it from a fixed seed.
#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "tests")]

use outvote_fuzzing::mutation::mutated;
use outvote_fuzzing::{ExecutionCost, Target, all, corpus};
use outvote_sim::random::Random;
use std::panic::catch_unwind;
use std::time::Instant;

/// If set, the seed inputs are written to the corpus instead of compared with it.
const WRITE: &str = "OUTVOTE_WRITE_SEEDS";

/// Overrides the number of mutated inputs per decoder. Slower targets get a fraction of it.
const COUNT: &str = "OUTVOTE_BENT_INPUTS";

/// Returns the number of mutated inputs for a target with this cost.
fn bent_inputs(pace: ExecutionCost) -> u64 {
    let of_decoders = std::env::var(COUNT).ok().and_then(|count| count.parse().ok()).unwrap_or(4_000);
    match pace {
        ExecutionCost::Decoder => of_decoders,
        ExecutionCost::Machine => of_decoders / 8,
        ExecutionCost::Cluster => of_decoders / 200,
    }
}

/// Runs one input. On failure, it saves the input where the fuzzer would, and prints the replay
/// command.
fn run(target: &Target, input: &[u8]) {
    if catch_unwind(|| (target.run)(input)).is_err() {
        let folder = corpus::folder("").join("../artifacts").join(target.name);
        std::fs::create_dir_all(&folder).unwrap();
        let file = folder.join("found-by-the-gate");
        std::fs::write(&file, input).unwrap();
        panic!("replay it: cargo xtask fuzz --replay {} {}", target.name, file.display());
    }
}

fn try_out(name: &str) {
    let target = outvote_fuzzing::find(name).unwrap();
    let inputs = corpus::read(name).unwrap();
    assert!(!inputs.is_empty(), "testing/fuzz/corpus/{name} holds nothing to begin with");
    for (_, input) in &inputs {
        run(target, input);
    }
    let mut random = Random::new(1);
    let begin = Instant::now();
    let count = bent_inputs(target.pace);
    for _ in 0..count {
        let input = &random.pick(&inputs).1;
        let other = &random.clone().pick(&inputs).1;
        let input = mutated(&mut random, input, other, target.longest);
        run(target, &input);
    }
    println!("{name}: {:.0} a second", count as f64 / begin.elapsed().as_secs_f64());
}

// The saved seeds record the wire format at the time they were written, so this detects accidental
// format changes.
// Faults: F-M16
#[test]
fn the_corpus_contains_every_seed() {
    let is_writing = std::env::var_os(WRITE).is_some();
    for target in all() {
        let folder = corpus::folder(target.name);
        for (number, seed) in (target.seeds)().iter().enumerate() {
            let file = folder.join(format!("seed-{number:02}"));
            if is_writing {
                std::fs::create_dir_all(&folder).unwrap();
                std::fs::write(&file, seed).unwrap();
            }
            let kept = std::fs::read(&file).unwrap();
            // A TLS handshake contains random bytes.
            assert!(
                kept == *seed || target.name == "tls",
                "{} has changed; {WRITE}=1 writes it anew",
                file.display()
            );
        }
    }
}

// Faults: F-M01, F-M02, F-M03, F-M05, F-M18, F-M19
#[test]
fn replica_messages_have_one_encoding_and_a_bounded_size() {
    try_out("messages");
}

// Faults: F-M01, F-M02, F-M05, F-M19
#[test]
fn client_messages_have_one_encoding_and_a_bounded_size() {
    try_out("client_words");
}

// Faults: F-M01, F-M02, F-M05, F-M19, F-K06
#[test]
fn requests_and_blocks_know_their_own_lengths() {
    try_out("requests");
}

// Faults: F-M01, F-M02, F-M18, F-R10, F-R11
#[test]
fn a_valid_certificate_has_a_quorum_of_distinct_members() {
    try_out("certificates");
}

// Faults: F-M01, F-M02, F-M09, F-M14
#[test]
fn an_accepted_committee_has_no_duplicate_keys() {
    try_out("committee");
}

// Faults: F-M01, F-M02, F-M10
#[test]
fn log_records_have_one_encoding() {
    try_out("records");
}

// Faults: F-M01, F-M02, F-M10
#[test]
fn archived_blocks_have_one_encoding() {
    try_out("archive");
}

// Faults: F-M01, F-M02, F-M11
#[test]
fn frames_are_the_same_however_the_stream_is_split() {
    try_out("frames");
}

// Faults: F-M01, F-M06, F-M11, F-M16
#[test]
fn a_greeting_gets_one_short_response() {
    try_out("greetings");
}

// Faults: F-M01, F-M02, F-M05
#[test]
fn receipts_round_trip_and_cannot_be_forged() {
    try_out("receipts");
}

// Faults: F-M01, F-M02
#[test]
fn a_proof_file_is_parsed_or_rejected() {
    try_out("evidence_files");
}

// Faults: F-M01, F-M14
#[test]
fn committee_configuration_and_key_files_are_parsed_or_rejected_with_a_message() {
    try_out("text_files");
}

// Faults: F-M01, F-M14
#[test]
fn certificates_hosts_and_https_settings_are_parsed_or_refused() {
    try_out("https");
}

// Faults: F-M01, F-M02, F-M05
#[test]
fn application_operations_have_one_encoding() {
    try_out("operations");
}

// Faults: F-M01, F-M07
#[test]
fn imported_logs_are_parsed_by_line_and_displayed_safely() {
    try_out("chat_import");
}

// Faults: F-M01, F-M07
#[test]
fn any_text_is_a_valid_join_token_or_an_error() {
    try_out("join_tokens");
}

// Faults: F-M01, F-M02, F-M05, F-M19
#[test]
fn a_blob_manifest_has_one_digest_for_each_chunk() {
    try_out("blob_manifests");
}

// Faults: F-M01, F-M07
#[test]
fn applications_respond_to_any_bytes_in_their_own_format() {
    try_out("applications");
}

// Faults: F-M10
#[test]
fn a_corrupted_log_opens_the_same_way_twice() {
    try_out("log");
}

// Faults: F-M10
#[test]
fn corrupted_state_rows_never_cause_a_panic() {
    try_out("state_rows");
}

// Faults: F-M10
#[test]
fn a_corrupted_database_never_returns_a_wrong_value() {
    try_out("state_file");
}

// Faults: F-M18, F-R17
#[test]
fn a_lying_peer_cannot_change_a_fetched_state() {
    try_out("transfer");
}

// Faults: F-M01, F-M11
#[test]
fn arbitrary_bytes_never_complete_a_tls_handshake() {
    try_out("tls");
}

// Faults: F-M12, F-M13
#[test]
fn any_http_input_gets_a_response_or_a_closed_connection() {
    try_out("http");
}

// Faults: F-M17, F-M18, F-M20, F-R06
#[test]
fn a_member_that_mutates_its_messages_breaks_neither_safety_nor_liveness() {
    try_out("peer");
}

// Faults: F-M01, F-M10
#[test]
fn a_snapshot_that_is_read_to_its_end_is_the_signed_state() {
    try_out("snapshots");
}

#[test]
fn typed_values_are_encoded_and_decoded_like_the_reference_implementation() {
    try_out("typed_values");
}

#[test]
fn table_keys_have_one_encoding_that_sorts_like_the_keys() {
    try_out("table_keys");
}

#[cfg(feature = "overlay")]
#[test]
fn a_relay_passes_on_only_packets_that_can_be_forwarded() {
    try_out("overlay_frames");
}

#[cfg(feature = "overlay")]
#[test]
fn a_relay_chooses_only_an_offered_protocol() {
    try_out("overlay_upgrade");
}

#[cfg(feature = "overlay")]
#[test]
fn a_list_of_peers_is_bounded_and_survives_saving() {
    try_out("overlay_peers");
}

#[test]
fn every_fuzz_target_is_tested_here() {
    let source = include_str!("corpus.rs");
    for target in all() {
        assert!(source.contains(&format!("try_out(\"{}\")", target.name)), "{} has no test", target.name);
    }
}
