//! Interactive questions for `outvote advise`. Without a terminal, each question takes its default
//! answer.

use super::Trusted;
use crate::failure::Failure;
use std::io::{BufRead as _, Write as _};
use std::ops::RangeInclusive;

/// Prompts the user if `is_asked` is set, and otherwise returns defaults.
pub(super) struct Questions {
    is_asked: bool,
}

impl Questions {
    pub(super) const fn new(is_asked: bool) -> Self {
        Self { is_asked }
    }

    /// Asks whether a machine may lie, and if not, whether one party owns them all.
    pub(super) fn trusted(&mut self) -> Result<Trusted, Failure> {
        if self.is_yes("Could one of the machines lie or be compromised by an attacker?")? {
            return Ok(Trusted::Nobody);
        }
        let is_one = self.is_yes("Do all of them belong to you, or to one company?")?;
        Ok(if is_one { Trusted::Mine } else { Trusted::Friends })
    }

    /// Asks for a number in `range`. An empty answer selects the default `usual`.
    pub(super) fn number(
        &mut self,
        question: &str,
        range: RangeInclusive<u32>,
        usual: u32,
    ) -> Result<u32, Failure> {
        let read = |answer: &str| match answer {
            "" => Some(usual),
            digits => digits.parse().ok().filter(|number| range.contains(number)),
        };
        let cure = format!("Enter a whole number from {} to {}.", range.start(), range.end());
        self.ask(&format!("{question} [{usual}]"), usual, &cure, read)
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
        usual: T,
        cure: &str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<T, Failure> {
        if !self.is_asked {
            return Ok(usual);
        }
        loop {
            let mut err = std::io::stderr().lock();
            write!(err, "{question} ").and_then(|()| err.flush()).map_err(Failure::failed)?;
            let mut line = String::new();
            // At the end of the input, use the defaults for this and all later questions.
            if std::io::stdin().lock().read_line(&mut line).map_err(Failure::failed)? == 0 {
                self.is_asked = false;
                return Ok(usual);
            }
            if let Some(answer) = read(line.trim()) {
                return Ok(answer);
            }
            writeln!(err, "{cure}").map_err(Failure::failed)?;
        }
    }
}
