//! Interactive questions for `outvote advise`. Without a terminal, each question takes its default
//! answer.

use super::Trusted;
use crate::failure::Failure;
use std::io::{BufRead as _, Write as _};
use std::ops::RangeInclusive;

/// Prompts the user if `is_interactive` is set, and otherwise returns defaults.
pub(super) struct Prompts {
    is_interactive: bool,
}

impl Prompts {
    pub(super) const fn new(is_interactive: bool) -> Self {
        Self { is_interactive }
    }

    /// Asks whether a machine may lie, and if not, whether one party owns them all.
    pub(super) fn trusted(&mut self) -> Result<Trusted, Failure> {
        if self.is_yes("Could one of the machines lie or be compromised by an attacker?")? {
            return Ok(Trusted::Nobody);
        }
        let is_one = self.is_yes("Do all of them belong to you, or to one company?")?;
        Ok(if is_one { Trusted::Mine } else { Trusted::Friends })
    }

    /// Asks for a number in `range`. An empty answer selects `default_answer`.
    pub(super) fn number(
        &mut self,
        question: &str,
        range: RangeInclusive<u32>,
        default_answer: u32,
    ) -> Result<u32, Failure> {
        let read = |answer: &str| match answer {
            "" => Some(default_answer),
            digits => digits.parse().ok().filter(|number| range.contains(number)),
        };
        let hint = format!("Enter a whole number from {} to {}.", range.start(), range.end());
        self.ask(&format!("{question} [{default_answer}]"), default_answer, &hint, read)
    }

    fn is_yes(&mut self, question: &str) -> Result<bool, Failure> {
        let read = |answer: &str| match answer.to_lowercase().as_str() {
            "" | "y" | "yes" => Some(true),
            "n" | "no" => Some(false),
            _ => None,
        };
        self.ask(&format!("{question} [Y/n]"), true, "Enter y or n.", read)
    }

    /// Repeats a question until the answer is valid.
    fn ask<T>(
        &mut self,
        question: &str,
        default_answer: T,
        hint: &str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<T, Failure> {
        if !self.is_interactive {
            return Ok(default_answer);
        }
        loop {
            let mut err = std::io::stderr().lock();
            write!(err, "{question} ").and_then(|()| err.flush()).map_err(Failure::failed)?;
            let mut line = String::new();
            // At the end of the input, use the defaults for this and all later questions.
            if std::io::stdin().lock().read_line(&mut line).map_err(Failure::failed)? == 0 {
                self.is_interactive = false;
                return Ok(default_answer);
            }
            if let Some(answer) = read(line.trim()) {
                return Ok(answer);
            }
            writeln!(err, "{hint}").map_err(Failure::failed)?;
        }
    }
}
