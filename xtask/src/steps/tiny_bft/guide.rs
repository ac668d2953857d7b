//! Reads the guide's code blocks. Their language says how they are checked:
//!
//! | Language | Content | Check |
//! | --- | --- | --- |
//! | `rust` | `// PATH`, and then an excerpt | The file has these lines, apart from their indentation |
//! | `diff` | `@@ PATH @@`, `- OLD` and `+ NEW` | With this edit, the next block's command fails |
//! | `console` | `$ cargo ARGUMENTS`, and then output | The command prints these lines in this order |
//!
//! A `console` block may leave lines out, and shows that with `...`. Other blocks are not checked.

/// The command with which the repository's README introduces the story.
pub(super) const RUN_STORY: &str = "cd examples/tiny-bft && cargo run";

/// The checked parts of the guide.
#[derive(Debug, Default)]
pub(super) struct Guide<'a> {
    pub(super) excerpts: Vec<Excerpt<'a>>,
    pub(super) transcripts: Vec<Transcript<'a>>,
}

/// Consecutive lines of a source file.
#[derive(Debug)]
pub(super) struct Excerpt<'a> {
    pub(super) line: usize,
    pub(super) path: &'a str,
    code: Vec<&'a str>,
}

/// The replacement of one line in a file.
#[derive(Debug)]
pub(super) struct Edit<'a> {
    pub(super) path: &'a str,
    old: &'a str,
    new: &'a str,
}

/// A Cargo command and its output. Together with an edit, it is an exercise.
#[derive(Debug)]
pub(super) struct Transcript<'a> {
    pub(super) line: usize,
    pub(super) edit: Option<Edit<'a>>,
    pub(super) arguments: Vec<&'a str>,
    story: Vec<&'a str>,
}

/// A fenced code block, whose lines are trimmed.
struct Block<'a> {
    line: usize,
    language: &'a str,
    lines: Vec<&'a str>,
}

impl<'a> Guide<'a> {
    /// Parses the guide. An error has the form `LINE: description`.
    pub(super) fn parse(text: &'a str) -> Result<Self, String> {
        let mut guide = Self::default();
        let mut blocks = blocks(text).into_iter();
        while let Some(block) = blocks.next() {
            let expected = |form: &str| format!("{}: this block must have {form}", block.line);
            match block.language {
                "rust" => {
                    let excerpt = Excerpt::parse(&block);
                    guide.excerpts.push(excerpt.ok_or_else(|| expected("`// PATH` and then code"))?);
                }
                "diff" => {
                    let edit = Edit::parse(&block)
                        .ok_or_else(|| expected("the three lines `@@ PATH @@`, `- OLD` and `+ NEW`"))?;
                    let transcript = blocks.next().and_then(|next| Transcript::parse(&next, Some(edit)));
                    let form = "a `console` block after it, with `$ cargo test ...` and the story";
                    guide.transcripts.push(transcript.ok_or_else(|| expected(form))?);
                }
                "console" => {
                    let transcript = Transcript::parse(&block, None);
                    guide.transcripts.push(transcript.ok_or_else(|| expected("`$ cargo ...` and output"))?);
                }
                _ => {}
            }
        }
        if guide.excerpts.is_empty() || guide.transcripts.iter().all(|transcript| transcript.edit.is_none()) {
            return Err(
                "1: the guide needs excerpts in `rust` blocks and exercises in `diff` blocks".to_owned()
            );
        }
        Ok(guide)
    }
}

impl<'a> Excerpt<'a> {
    fn parse(block: &Block<'a>) -> Option<Self> {
        let (first, code) = block.lines.split_first()?;
        let path = first.strip_prefix("// ")?;
        (!code.is_empty()).then(|| Self { line: block.line, path, code: code.to_vec() })
    }

    /// Returns true if the source contains the excerpt.
    pub(super) fn is_in(&self, source: &str) -> bool {
        let lines: Vec<&str> = source.lines().map(str::trim).collect();
        lines.windows(self.code.len()).any(|window| window == self.code)
    }
}

impl<'a> Edit<'a> {
    fn parse(block: &Block<'a>) -> Option<Self> {
        let [header, old, new] = block.lines[..] else { return None };
        Some(Self {
            path: header.strip_prefix("@@ ")?.strip_suffix(" @@")?,
            old: old.strip_prefix('-')?.trim(),
            new: new.strip_prefix('+')?.trim(),
        })
    }

    /// Returns the edited source. The old line must be unique, so that a reader can find it.
    pub(super) fn apply(&self, source: &str) -> Result<String, String> {
        let is_old = |line: &str| line.trim() == self.old;
        let count = source.lines().filter(|line| is_old(line)).count();
        if count != 1 {
            return Err(format!(
                "{} has {count} lines `{}`; edit a line that occurs once",
                self.path, self.old
            ));
        }
        Ok(source.lines().flat_map(|line| [if is_old(line) { self.new } else { line }, "\n"]).collect())
    }
}

impl<'a> Transcript<'a> {
    fn parse(block: &Block<'a>, edit: Option<Edit<'a>>) -> Option<Self> {
        let (first, output) = block.lines.split_first()?;
        let arguments = first.strip_prefix("$ cargo ")?.split_whitespace().collect();
        let story: Vec<&str> = output.iter().copied().filter(|line| !["", "..."].contains(line)).collect();
        let is_complete = block.language == "console" && !story.is_empty();
        is_complete.then_some(Self { line: block.line, edit, arguments, story })
    }

    /// Finds the lines of the story that the repository's README quotes.
    pub(super) fn of_front_page(text: &'a str) -> Option<Self> {
        let block = blocks(text).into_iter().skip_while(|block| block.lines != [RUN_STORY]).nth(1)?;
        let is_story = block.language == "text" && !block.lines.is_empty();
        is_story.then_some(Self { line: block.line, edit: None, arguments: vec!["run"], story: block.lines })
    }

    /// Returns the first line of the story that does not follow the earlier ones in `output`.
    pub(super) fn first_missing_line(&self, output: &str) -> Option<&'a str> {
        let mut printed = output.lines().map(str::trim);
        self.story.iter().copied().find(|expected| !printed.any(|line| line == *expected))
    }
}

fn blocks(text: &str) -> Vec<Block<'_>> {
    let mut found = Vec::new();
    let mut lines = (1..).zip(text.lines().map(str::trim));
    while let Some((line, content)) = lines.next() {
        if let Some(language) = content.strip_prefix("```") {
            let inside = lines.by_ref().map(|(_, content)| content).take_while(|content| *content != "```");
            found.push(Block { line, language, lines: inside.collect() });
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::Guide;

    const EXCERPT: &str = "```rust\n// src/a.rs\none();\ntwo();\n```\n";
    const EDIT: &str = "```diff\n@@ src/a.rs @@\n- one();\n+ none();\n```\n";
    const STORY: &str = "```console\n$ cargo test a_lie\nAda lied.\n...\nBen believed her.\n```\n";

    #[test]
    fn a_guide_without_a_complete_exercise_is_refused() {
        assert!(Guide::parse(&[EXCERPT, EDIT, STORY].concat()).is_ok());
        assert!(Guide::parse(&[EXCERPT, STORY].concat()).is_err());
        assert!(Guide::parse(&[EDIT, EXCERPT, STORY].concat()).is_err());
        assert!(Guide::parse(&[EXCERPT, EDIT, "```console\n$ cargo test\n...\n```"].concat()).is_err());
    }

    #[test]
    fn an_excerpt_must_name_its_file_and_match_consecutive_lines() {
        assert!(Guide::parse(&["```rust\none();\ntwo();\n```\n", EDIT, STORY].concat()).is_err());
        let text = [EXCERPT, EDIT, STORY].concat();
        let excerpt = &Guide::parse(&text).unwrap().excerpts[0];
        assert!(excerpt.is_in("{\n    one();\n    two();\n}"));
        assert!(!excerpt.is_in("one();\nother();\ntwo();"));
    }

    #[test]
    fn an_edit_replaces_exactly_one_line() {
        let text = [EXCERPT, EDIT, STORY].concat();
        let guide = Guide::parse(&text).unwrap();
        let edit = guide.transcripts[0].edit.as_ref().unwrap();
        assert_eq!(edit.apply("  one();\nsomeone();\n").unwrap(), "none();\nsomeone();\n");
        assert!(edit.apply("two();\n").is_err());
        assert!(edit.apply("one();\none();\n").is_err());
    }

    #[test]
    fn a_story_must_be_printed_in_order() {
        let text = [EXCERPT, EDIT, STORY].concat();
        let transcript = &Guide::parse(&text).unwrap().transcripts[0];
        assert_eq!(transcript.first_missing_line("Ada lied.\nCy slept.\nBen believed her."), None);
        assert_eq!(transcript.first_missing_line("Ben believed her.\nAda lied."), Some("Ben believed her."));
    }
}
