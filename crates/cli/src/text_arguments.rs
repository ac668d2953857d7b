//! Lets a text argument look like an option.
//!
//! A script may run `outvote chat send ROOM "$line"` with any line. Where a text is expected, the
//! next word is therefore the text, unless it is one of the command's options and another word
//! remains to be the text.

use clap::Command;
use outvote_chat_terminal::TextArgument;
use std::ffi::{OsStr, OsString};

/// The separator after which every word is a positional argument.
const END_OF_OPTIONS: &str = "--";

/// Returns where a command takes its text, or `None` if it takes none.
fn text_argument(names: [&str; 2]) -> Option<TextArgument> {
    match names {
        ["chat", command] => TextArgument::of(command),
        ["kv", "put"] => Some(TextArgument { position: 1, is_optional: false }),
        _ => None,
    }
}

/// Reorders the command line so that it is unambiguous: options first, then `--`, then the
/// positional arguments.
pub(crate) fn reorder(argv: Vec<OsString>, program: &Command) -> Vec<OsString> {
    let Some(Grammar { start, before_text, is_optional, options }) = find(&argv, program) else {
        return argv;
    };
    let mut before = argv[..start].to_vec();
    let mut arguments = Vec::new();
    let mut at = start;
    while at < argv.len() {
        let word = &argv[at];
        let rest = &argv[at..];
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
            // This is `--help` or an unknown option, so leave it to clap.
            return argv;
        }
    }
    before.push(END_OF_OPTIONS.into());
    before.extend(arguments);
    before
}

fn looks_like_option(word: &OsStr) -> bool {
    word.as_encoded_bytes().starts_with(b"-") && word != "-"
}

/// The information needed to reorder one command's arguments.
struct Grammar {
    /// The index of the first word after the subcommand's name.
    start: usize,
    /// The number of positional arguments before the text.
    before_text: usize,
    is_optional: bool,
    options: Options,
}

/// Returns the grammar of the command in `argv`, if that command takes a text.
fn find(argv: &[OsString], program: &Command) -> Option<Grammar> {
    let mut options = Options::of(program);
    let outer_at = options.skip_options(argv, 1);
    let outer = program.find_subcommand(argv.get(outer_at)?)?;
    options.0.extend(Options::of(outer).0);
    let inner_at = options.skip_options(argv, outer_at + 1);
    let inner = outer.find_subcommand(argv.get(inner_at)?)?;
    let TextArgument { position: before_text, is_optional } =
        text_argument([outer.get_name(), inner.get_name()])?;
    options.0.extend(Options::of(inner).0);
    Some(Grammar { start: inner_at + 1, before_text, is_optional, options })
}

/// The long options that take a value, including their leading dashes.
struct Options(Vec<String>);

impl Options {
    fn of(command: &Command) -> Self {
        let with_value = command.get_arguments().filter(|argument| argument.get_action().takes_values());
        Self(with_value.filter_map(|argument| Some(format!("--{}", argument.get_long()?))).collect())
    }

    /// Returns how many leading words form a known option: 0, 1 for `--name=value`, or 2 for
    /// `--name value`.
    fn length(&self, argv: &[OsString]) -> usize {
        let Some(first) = argv.first().and_then(|word| word.to_str()) else { return 0 };
        let (name, value) = first.split_once('=').map_or((first, None), |(name, value)| (name, Some(value)));
        if !self.0.iter().any(|known| known == name) {
            return 0;
        }
        match (value, argv.get(1)) {
            (Some(_), _) => 1,
            (None, Some(value)) if !looks_like_option(value) => 2,
            _ => 0,
        }
    }

    /// Returns the index of the first word, from `at` on, that is not part of a known option.
    fn skip_options(&self, argv: &[OsString], mut at: usize) -> usize {
        while let Some(rest) = argv.get(at..).filter(|rest| self.length(rest) > 0) {
            at += self.length(rest);
        }
        at
    }

    /// Returns true if the first word must be the text, because only options follow it.
    fn is_only_text(&self, argv: &[OsString]) -> bool {
        let mut rest = &argv[1..];
        while self.length(rest) > 0 {
            rest = &rest[self.length(rest)..];
        }
        rest.is_empty()
    }
}
