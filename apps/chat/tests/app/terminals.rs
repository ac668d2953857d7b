//! Tests that untrusted text cannot inject control sequences into a terminal.

use outvote_chat::composed;
use outvote_chat::terminal::{escape, escape_lines, escape_name};
use outvote_chat::view::{People, skeleton};
use outvote_sdk::PublicKey;
use proptest::prelude::*;

#[test]
fn plain_text_is_shown_as_it_is() {
    for text in [
        "",
        "hello, world",
        "Grüße, 世界",
        "👩\u{200d}👩\u{200d}👧",
        "می\u{200c}خواهم",
        "C:\\temp",
        "a\u{301}",
        "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f} won",
        "נצחנו 3:1\u{200f}! \u{200e}مرحبا\u{61c}",
        "call \u{202a}+49 170\u{202c} or @\u{2068}נועה\u{2069}",
        "สวัสดี\u{200b}ครับ Donau\u{ad}schiff",
    ] {
        assert_eq!(escape(text), text);
    }
}

// Faults: F-M07
#[test]
fn escape_sequences_and_bidirectional_overrides_are_escaped() {
    assert_eq!(escape("\u{1b}]0;owned\u{7}"), "\\u{1b}]0;owned\\u{7}");
    assert_eq!(escape("\u{9b}31m"), "\\u{9b}31m");
    assert_eq!(escape("invoice\u{202e}fdp.exe"), "invoice\\u{202e}fdp.exe");
    assert_eq!(escape("\u{202e}closed\u{202c}"), "\\u{202e}closed\\u{202c}");
    assert_eq!(escape("\u{2067}unclosed \u{2066}a\u{2069}"), "\\u{2067}unclosed \u{2066}a\u{2069}");
    assert_eq!(escape("🏴\u{e0068}\u{e0069}\u{e007f}"), "🏴\\u{e0068}\\u{e0069}\\u{e007f}");
    assert_eq!(escape("pay\u{200b}pal"), "pay\\u{200b}pal");
    assert_eq!(escape("a\r\nb\tc"), "a\\u{d}\\nb\\tc");
}

// Faults: F-M07
#[test]
fn no_line_of_a_message_can_impersonate_another_message() {
    assert_eq!(escape_lines("one\n<ada> two\r", 4), "one\n    <ada> two\\u{d}");
}

#[test]
fn displayed_code_can_be_copied_unchanged() {
    assert_eq!(escape_lines("all:\r\n\tcargo build\t# slow\r\n", 2), "all:\n  \tcargo build\t# slow\n  ");
}

#[test]
fn names_that_differ_in_invisible_characters_are_displayed_differently() {
    for (name, shown) in [
        ("ada", "ada"),
        ("ada l", "ada l"),
        ("a\u{200d}da", "a\\u{200d}da"),
        (" ada", "\\u{20}ada"),
        ("ada ", "ada\\u{20}"),
        ("ada  l", "ada \\u{20}l"),
        ("ada\n", "ada\\u{a}"),
        (" ", "\\u{20}"),
    ] {
        assert_eq!(escape_name(name), shown);
    }
}

/// The web app's test reads the same file.
#[test]
fn the_terminal_and_the_web_app_escape_names_identically() {
    let lines = include_str!("../unseen.txt").lines().filter(|line| !line.starts_with('#'));
    let number = |text: &str| u32::from_str_radix(text, 16).unwrap();
    let ranges: Vec<_> = lines
        .map(|line| line.split_once(' ').unwrap())
        .map(|(first, last)| number(first)..=number(last))
        .collect();
    for character in ('\0'..=char::MAX).filter(|character| *character != ' ') {
        let name = format!("a{character}a");
        if composed(&name) != name {
            continue;
        }
        let is_listed = ranges.iter().any(|range| range.contains(&u32::from(character)));
        assert_eq!(escape_name(&name) != name, is_listed, "{character:?}");
    }
}

/// The web app's test reads the same file.
#[test]
fn joiners_and_accents_are_kept_where_they_are_visible() {
    let names: Vec<(String, String)> = serde_json::from_str(include_str!("../shown-names.json")).unwrap();
    for (name, shown) in names {
        assert_eq!(escape_name(&name), shown);
    }
}

/// The web app's test reads the same files.
#[test]
fn lookalike_names_are_distinguished_by_their_keys() {
    let names: Vec<(String, String)> = serde_json::from_str(include_str!("../alike-names.json")).unwrap();
    for (name, look) in names {
        assert_eq!(skeleton(&name), look, "{name}");
    }
    let people: Vec<(String, String, String)> =
        serde_json::from_str(include_str!("../tagged-names.json")).unwrap();
    let mut known = People::default();
    for (name, key, _) in &people {
        known.note(PublicKey::from_hex(key).unwrap(), name);
    }
    for (name, key, shown) in people {
        assert_eq!(known.shown(&PublicKey::from_hex(&key).unwrap(), &name), shown);
    }
}

#[test]
fn a_name_with_very_many_combining_marks_is_escaped_quickly() {
    let marks = format!("e{}", "\u{301}".repeat(200_000));
    assert!(escape_name(&marks).starts_with("e\\u{301}"));
}

proptest! {
    // Faults: F-M07
    #[test]
    fn escaped_text_contains_no_control_characters(text in any::<String>()) {
        let controls = |character: char| {
            character.is_control() || matches!(character, '\u{202d}' | '\u{202e}')
        };
        prop_assert!(!escape(&text).chars().any(controls));
    }
}
