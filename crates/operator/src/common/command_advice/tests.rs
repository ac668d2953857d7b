//! Compares the table of phrases with the library's sources.

use super::{PHRASES, with_commands};
use std::path::Path;

/// The crates that a program compiles if it embeds a replica.
const LIBRARY: &str = "client/client client/session engine/crypto engine/ledger engine/membership \
    engine/types outvote sdk server/directory server/node server/overlay server/storage \
    server/transport server/wal";
/// Text that only commands print, or that is for the operator of an HTTP server or a demo.
const FOR_OPERATORS: [&str; 5] =
    ["node/src/demo", "node/src/http", "directory/src/refusal.rs", "membership/src/obstacles.rs", "tests"];

/// Collects each file's path and its code, with every string on one line.
fn read_sources(path: &Path, sources: &mut Vec<(String, String)>) {
    if path.is_dir() {
        return path.read_dir().unwrap().for_each(|entry| read_sources(&entry.unwrap().path(), sources));
    }
    let bytes = std::fs::read(path).unwrap();
    let text = String::from_utf8_lossy(&bytes);
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with("//"));
    let code = lines.map(|line| line.strip_suffix('\\').map_or_else(|| format!("{line}\n"), String::from));
    sources.push((path.to_string_lossy().replace('\\', "/"), code.collect()));
}

fn library() -> Vec<(String, String)> {
    let mut sources = Vec::new();
    LIBRARY.split(' ').for_each(|name| read_sources(&Path::new("..").join(name).join("src"), &mut sources));
    sources
}

#[test]
fn the_library_names_no_command_or_flag() {
    let words =
        ["`outvote ", "operator command", "`doctor`", " --home", " --relays", " --successor", "`--mode"];
    for (path, code) in library() {
        let line = code.lines().find(|line| words.iter().any(|word| line.contains(word)));
        let is_exempt = FOR_OPERATORS.iter().any(|part| path.contains(part));
        assert!(is_exempt || line.is_none(), "{path}: move the command into `PHRASES`: {line:?}");
    }
}

#[test]
fn each_phrase_is_the_librarys_and_is_replaced_exactly_once() {
    let sources = library();
    for (library, commands) in PHRASES {
        assert!(
            sources.iter().any(|(_, code)| code.contains(library)),
            "the library no longer says {library:?}"
        );
        assert_eq!(with_commands(&with_commands(library)), *commands);
    }
}
