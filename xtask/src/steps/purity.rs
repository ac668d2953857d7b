//! Checks that the deterministic crates use no clocks, randomness, threads, unspecified iteration
//! order or floats, and that `Verified` is constructed in only one place.

use super::rules::production_sources;
use crate::report::Report;
use crate::rust_source::{located, offsets, split, word_offsets};
use crate::tree::Tree;
use toml::Table;

/// The crates that must be `no_std` and use no floating point.
const NO_STD: &[&str] = &["types", "protocol"];
/// These files use `std`, but they are compiled only into tests with injected bugs.
const TEST_ONLY: &[&str] =
    &["crates/engine/types/src/injected_bugs/switch.rs", "crates/engine/types/src/counters/per_thread.rs"];
/// The crates that the simulator runs unchanged, which must therefore be deterministic.
const DETERMINISTIC_CRATES: &[&str] = &[
    "crates/engine/types",
    "crates/engine/protocol",
    "crates/engine/replica",
    "crates/engine/application",
    "crates/engine/ledger",
    "crates/client/session",
    "crates/engine/membership",
    "testing/adversary",
];

/// The types that the `clippy.toml` of each deterministic crate must ban.
const BANNED_TYPES: &[&str] = &[
    "std::collections::HashMap",
    "std::collections::HashSet",
    "std::time::Instant",
    "std::time::SystemTime",
    "std::fs::File",
    "std::net::TcpStream",
    "std::net::TcpListener",
    "std::net::UdpSocket",
];
const BANNED_METHODS: &[&str] =
    &["std::thread::spawn", "std::thread::sleep", "std::fs::read", "std::fs::write"];

/// The hidden constructor of `Verified`, and the only sources that may name it.
const CONSTRUCTOR: &str = "assume_verified";
const MAY_CONSTRUCT_VERIFIED: &[&str] =
    &["crates/engine/types/src/verified.rs", "crates/engine/crypto/src/", "testing/sim/src/"];

/// The start mode for a replica that shares its key with another, and the only sources that may use
/// it. It exists for the simulator's Byzantine replicas.
const TWIN: &str = "Twin";
const MAY_START_TWINS: &[&str] = &["crates/engine/protocol/src/", "testing/sim/src/"];

pub(crate) fn run(tree: &Tree) -> Report {
    let mut report = Report::default();
    let sources = production_sources(tree);
    for name in NO_STD {
        let library = format!("crates/engine/{name}/src/lib.rs");
        let is_declared = tree.read(&library).is_some_and(|text| is_no_std(&text));
        let problem = format!(
            "{library} does not begin with `#![no_std]`; this crate must not use the operating system"
        );
        report.check(if is_declared { Vec::new() } else { vec![problem] });
        let folder = format!("crates/engine/{name}/");
        let is_shipped = |path: &str| path.starts_with(&folder) && !TEST_ONLY.contains(&path);
        for (path, text) in sources.iter().filter(|(path, _)| is_shipped(path)) {
            report.check(impurities(text).into_iter().map(|what| format!("{path}:{what}")).collect());
        }
    }
    let root = tree.read("clippy.toml").unwrap_or_default();
    for directory in DETERMINISTIC_CRATES {
        let path = format!("{directory}/clippy.toml");
        let problems = match tree.read(&path) {
            Some(text) => missing_bans(&text, &root),
            None => vec!["is missing; add a symbolic link to crates/engine/replica/clippy.toml".to_owned()],
        };
        report.check(problems.into_iter().map(|what| format!("{path} {what}")).collect());
    }
    report.check(unauthorised_constructors(&sources));
    report
}

/// Returns true if the source declares `#![no_std]` unconditionally.
#[must_use]
pub fn is_no_std(text: &str) -> bool {
    split(text).code.lines().any(|line| line.trim() == "#![no_std]")
}

/// Reports each use of `std` or floating point as `LINE: description`.
#[must_use]
pub fn impurities(text: &str) -> Vec<String> {
    let code = split(text).code;
    let literals = offsets(&code, ".").into_iter().filter(|&at| is_decimal_point(&code, at));
    let floats = ["f32", "f64"].iter().flat_map(|word| word_offsets(&code, word)).chain(literals);
    let mut found =
        located(&code, word_offsets(&code, "std"), "uses std; this crate may use only core and alloc");
    found.extend(located(&code, floats, "floating point; use an integer, with its unit in the name"));
    found
}

/// Returns true for the dot in `1.5`, but not for those in `pair.0.1` and `0..9`.
fn is_decimal_point(code: &str, at: usize) -> bool {
    let is_digit = |character: char| character.is_ascii_digit();
    let before_number = code[..at].trim_end_matches(|character| is_digit(character) || character == '_');
    code[at + 1..].starts_with(is_digit)
        && code[..at].ends_with(is_digit)
        && !before_number.ends_with(|before: char| before == '.' || before.is_alphanumeric())
}

/// Describes the settings missing from a deterministic crate's `clippy.toml`. Clippy reads only one
/// file, so it must also repeat the root file's settings.
#[must_use]
pub fn missing_bans(text: &str, root: &str) -> Vec<String> {
    let (Ok(own), Ok(root)) = (text.parse::<Table>(), root.parse::<Table>()) else {
        return vec!["or the root's cannot be read as TOML".to_owned()];
    };
    let mut found: Vec<String> = root
        .iter()
        .filter(|(key, value)| !own.get(*key).is_some_and(|own| repeats(own, value)))
        .map(|(key, value)| format!("must repeat the root's `{key} = {value}`: clippy reads one file only"))
        .collect();
    for (list, wanted) in [("disallowed-types", BANNED_TYPES), ("disallowed-methods", BANNED_METHODS)] {
        for path in wanted.iter().filter(|path| !bans(&own, list, path)) {
            found.push(format!("must ban {path} in {list}, with the reason"));
        }
    }
    found
}

/// Returns true if a crate's setting equals the root's. A list may have further entries.
fn repeats(own: &toml::Value, root: &toml::Value) -> bool {
    match (own.as_array(), root.as_array()) {
        (Some(own), Some(root)) => root.iter().all(|entry| own.contains(entry)),
        _ => own == root,
    }
}

fn bans(table: &Table, list: &str, path: &str) -> bool {
    let entries = table.get(list).and_then(|value| value.as_array());
    entries.into_iter().flatten().any(|entry| {
        entry.get("path").and_then(|value| value.as_str()) == Some(path)
            && entry.get("reason").and_then(|value| value.as_str()).is_some_and(|reason| !reason.is_empty())
    })
}

fn unauthorised_constructors(sources: &[(String, String)]) -> Vec<String> {
    let makes = "constructs a Verified; only the crypto and sim crates may, after checking signatures";
    let starts = "starts a replica that shares its key; only the simulator's liars may";
    let mut found = Vec::new();
    for (word, allowed, what) in
        [(CONSTRUCTOR, MAY_CONSTRUCT_VERIFIED, makes), (TWIN, MAY_START_TWINS, starts)]
    {
        for (path, text) in sources {
            if !allowed.iter().any(|allowed| path.starts_with(allowed)) && !offsets(text, word).is_empty() {
                let code = split(text).code;
                let uses = located(&code, word_offsets(&code, word), what);
                found.extend(uses.iter().map(|problem| format!("{path}:{problem}")));
            }
        }
    }
    found
}
