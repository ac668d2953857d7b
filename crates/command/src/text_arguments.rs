//! Texts on the command line that look like options.
//!
//! A script says `outvote chat send ROOM "$line"`, whatever the line is. So where a text is
//! expected, what follows is that text, and an option only if it is one of the command's and a text
//! is left behind it.

use clap::Command;
use std::ffi::{OsStr, OsString};

/// Commands that take a text, how many arguments stand before it, and whether it may be left out.
const WITH_TEXT: [([&str; 2], usize, bool); 6] = [
    (["chat", "send"], 1, false),
    (["chat", "reply"], 2, false),
    (["chat", "edit"], 2, false),
    (["chat", "direct"], 1, true),
    (["chat", "report"], 2, true),
    (["kv", "put"], 1, false),
];
/// Behind it everything is an argument.
const END_OF_OPTIONS: &str = "--";

/// How many arguments of a command of the chat stand before its text, if it takes one.
pub fn words_before_text(command: &str) -> Option<usize> {
    let found = WITH_TEXT.iter().find(|(names, ..)| *names == ["chat", command]);
    found.map(|(_, before, _)| *before)
}

/// The same words in an order that has only one meaning: options first, then the arguments behind
/// `--`.
pub fn in_order(words: Vec<OsString>, program: &Command) -> Vec<OsString> {
    let Some(Grammar { start, before_text, is_optional, options }) = find(&words, program) else {
        return words;
    };
    let (mut before, mut arguments, mut at) = (words[..start].to_vec(), Vec::new(), start);
    while at < words.len() {
        let (word, rest) = (&words[at], &words[at..]);
        let is_expected = arguments.len() == before_text;
        if word == END_OF_OPTIONS && (!is_expected || rest.len() > 1) {
            arguments.extend_from_slice(&rest[1..]);
            break;
        }
        let length = options.length(rest);
        let is_text = is_expected && (length == 0 || (!is_optional && options.is_only_text(rest)));
        if is_text || !looks_like_option(word) {
            arguments.push(word.clone());
            at += 1;
        } else if length > 0 {
            before.extend_from_slice(&rest[..length]);
            at += length;
        } else {
            // Help, or a mistake: clap has the words for it.
            return words;
        }
    }
    before.push(END_OF_OPTIONS.into());
    before.extend(arguments);
    before
}

fn looks_like_option(word: &OsStr) -> bool {
    word.as_encoded_bytes().starts_with(b"-") && word != "-"
}

/// How the words of a command are to be read.
struct Grammar {
    /// Where its own words begin.
    start: usize,
    /// Arguments before the text.
    before_text: usize,
    is_optional: bool,
    options: Options,
}

/// The grammar of the command that these words name, if it is one that takes a text.
fn find(words: &[OsString], program: &Command) -> Option<Grammar> {
    let mut options = Options::of(program);
    let outer_at = options.behind(words, 1);
    let outer = program.find_subcommand(words.get(outer_at)?)?;
    options.0.extend(Options::of(outer).0);
    let inner_at = options.behind(words, outer_at + 1);
    let inner = outer.find_subcommand(words.get(inner_at)?)?;
    let names = [outer.get_name(), inner.get_name()];
    let (_, before_text, is_optional) = *WITH_TEXT.iter().find(|(known, ..)| *known == names)?;
    options.0.extend(Options::of(inner).0);
    Some(Grammar { start: inner_at + 1, before_text, is_optional, options })
}

/// Options that take a value, each with its dashes.
struct Options(Vec<String>);

impl Options {
    fn of(command: &Command) -> Self {
        let with_value = command.get_arguments().filter(|argument| argument.get_action().takes_values());
        Self(with_value.filter_map(|argument| Some(format!("--{}", argument.get_long()?))).collect())
    }

    /// How many of these words are an option at the beginning: none, `--name=value`, or two.
    fn length(&self, words: &[OsString]) -> usize {
        let Some(first) = words.first().and_then(|word| word.to_str()) else { return 0 };
        let (name, value) = first.split_once('=').map_or((first, None), |(name, value)| (name, Some(value)));
        if !self.0.iter().any(|known| known == name) {
            return 0;
        }
        match (value, words.get(1)) {
            (Some(_), _) => 1,
            (None, Some(value)) if !looks_like_option(value) => 2,
            _ => 0,
        }
    }

    /// The place behind the options that stand here.
    fn behind(&self, words: &[OsString], mut at: usize) -> usize {
        while let Some(rest) = words.get(at..).filter(|rest| self.length(rest) > 0) {
            at += self.length(rest);
        }
        at
    }

    /// Whether the first word must be the text, since nothing but options is behind it.
    fn is_only_text(&self, words: &[OsString]) -> bool {
        let mut rest = &words[1..];
        while self.length(rest) > 0 {
            rest = &rest[self.length(rest)..];
        }
        rest.is_empty()
    }
}
