//! The guide shows the example's real output, and the real difference between its two versions.
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod own_rules;

use outvote::peer::{Messages, Peer, Write};
use outvote::{CallError, Cursor, KeyPair};
use std::collections::BTreeMap;
use std::fs;
use std::process::Command;

const GUIDE: &str = include_str!("../../../docs/existing-app.md");
const CHANGED_LINES_MAX: usize = 70;

/// Returns the first code block after `marker`, without its fences.
fn block_after(marker: &str) -> &'static str {
    let (_, rest) = GUIDE.split_once(marker).unwrap_or_else(|| panic!("the guide lacks {marker}"));
    rest.split("```").nth(1).unwrap().split_once('\n').unwrap().1
}

/// Returns the name and the text of each file of one version.
fn files(version: &str) -> BTreeMap<String, String> {
    let entries = fs::read_dir(format!("src/{version}")).unwrap().map(Result::unwrap);
    entries
        .map(|file| (file.file_name().into_string().unwrap(), fs::read_to_string(file.path()).unwrap()))
        .collect()
}

/// Applies a diff whose hunks are separated by `@@`. Each hunk must match exactly one place.
fn patched(original: &str, diff: &str) -> String {
    diff.split("@@\n").fold(original.to_owned(), |text, hunk| {
        let without = |sign: char| -> String {
            let kept = hunk.lines().filter(|line| !line.starts_with(sign));
            kept.map(|line| format!("{}\n", line.get(1..).unwrap_or_default())).collect()
        };
        assert_eq!(text.matches(&without('+')).count(), 1, "this hunk does not apply:\n{hunk}");
        text.replace(&without('+'), &without('-'))
    })
}

#[test]
fn the_diff_of_the_guide_turns_one_version_into_the_other_and_is_short() {
    let before = files("before");
    let after = files("after");
    assert!(before.keys().all(|name| after.contains_key(name)), "the guide shows no deleted file");
    let mut added = 0;
    let mut removed = 0;
    for (name, text) in &after {
        let shown = block_after(&format!("src/after/{name})"));
        if let Some(original) = before.get(name) {
            assert_eq!(patched(original, shown), *text, "the guide's diff of {name} is out of date");
            added += shown.lines().filter(|line| line.starts_with('+')).count();
            removed += shown.lines().filter(|line| line.starts_with('-')).count();
        } else {
            assert_eq!(shown, text, "the guide's copy of {name} is out of date");
            added += text.lines().count();
        }
    }
    let claim = format!("adds {added} lines and removes {removed}");
    assert!(GUIDE.contains(&claim), "the guide must say that the change {claim}");
    assert!(added < CHANGED_LINES_MAX, "the change {claim}");
}

#[test]
fn the_manual_shows_the_tested_rules_and_adapters() {
    assert_eq!(block_after("own_rules/mod.rs)"), include_str!("own_rules/mod.rs"));
    let adapters = include_str!("../../../docs/reference/adapters.md");
    assert!(adapters.contains(include_str!("adapters/tcp.rs")));
    assert!(adapters.contains(include_str!("adapters/libp2p.rs")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_guides_own_rules_continue_with_the_rows_of_the_ready_made_ones() {
    let root = tempfile::tempdir().unwrap();
    let key = || KeyPair::from_seed([1; 32]);
    let peer = Peer::open_alone(root.path(), Messages::<i64, String>::new(), key()).await.unwrap();
    peer.send(Write::Rows(vec![(7, Some("kept".into()))])).await.unwrap();
    peer.stop().await;

    let peer = Peer::open_alone(root.path(), own_rules::Chat, key()).await.unwrap();
    let write = |id, text: &str| peer.send(own_rules::Command::Rows(vec![(id, Some(text.into()))]));
    for refused in [write(3, &"x".repeat(501)).await, write(7, "edited").await] {
        assert!(matches!(refused, Err(CallError::Application(_))), "{refused:?}");
    }
    write(3, "new").await.unwrap();
    let messages = peer.query(Cursor::START).await.unwrap().rows.into_iter().filter_map(|row| row.1);
    let messages: Vec<_> = messages.map(|message| (message.position, message.content.unwrap())).collect();
    assert_eq!(messages, [(0, "kept".into()), (1, "new".into())]);
    peer.stop().await;
}

#[test]
#[ignore = "slow"]
fn mallory_splits_the_history_without_outvote_but_not_with_it() {
    let output = Command::new(env!("CARGO_BIN_EXE_existing-app")).output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    let printed = String::from_utf8(output.stdout).unwrap();
    let (_, transcript) = block_after("## Run the example").split_once('\n').unwrap();
    assert_eq!(printed, transcript);
}
