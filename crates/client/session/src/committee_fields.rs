//! Reads the fields of one TOML table. Errors give the line number and suggest a fix.

use crate::committee_file::CommitteeFileError;
use outvote_types::Digest;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A TOML table that has been checked to contain no unknown keys.
pub(crate) struct Fields<'a> {
    source: &'a str,
    table: &'a DeTable<'a>,
    line: usize,
}

impl<'a> Fields<'a> {
    /// Wraps `table`. Fails if it has a key that is not in `known`.
    pub(crate) fn new(
        source: &'a str,
        table: &'a DeTable<'a>,
        line: usize,
        known: &[&str],
    ) -> Result<Self, CommitteeFileError> {
        let unknown = table.keys().find(|key| !known.contains(&key.get_ref().as_ref()));
        if let Some(key) = unknown {
            let line = line_at(source, key.span().start);
            let key = key.get_ref().to_string();
            let cure = suggestion(&key, known);
            return Err(CommitteeFileError::UnknownKey { line, key, cure });
        }
        Ok(Self { source, table, line })
    }

    pub(crate) fn get(&self, key: &str) -> Option<&'a Spanned<DeValue<'a>>> {
        self.table.get(key)
    }

    fn required(&self, key: &'static str) -> Result<&'a Spanned<DeValue<'a>>, CommitteeFileError> {
        self.get(key).ok_or(CommitteeFileError::Missing { line: self.line, key })
    }

    /// Returns an error that reports `problem` with the value of `key`.
    pub(crate) fn bad(&self, key: &'static str, problem: &str) -> CommitteeFileError {
        let line = self.get(key).map_or(self.line, |value| line_at(self.source, value.span().start));
        CommitteeFileError::BadValue { line, key: key.into(), problem: problem.into() }
    }

    pub(crate) fn text(&self, key: &'static str) -> Result<(usize, String), CommitteeFileError> {
        let value = self.required(key)?;
        let line = line_at(self.source, value.span().start);
        match value.get_ref() {
            DeValue::String(text) => Ok((line, text.to_string())),
            _ => Err(self.bad(key, "must be a string in quotes")),
        }
    }

    pub(crate) fn flag(&self, key: &'static str) -> Result<bool, CommitteeFileError> {
        match self.required(key)?.get_ref() {
            DeValue::Boolean(flag) => Ok(*flag),
            _ => Err(self.bad(key, "must be true or false")),
        }
    }

    pub(crate) fn number(&self, key: &'static str) -> Result<u64, CommitteeFileError> {
        match self.required(key)?.get_ref() {
            DeValue::Integer(number) => u64::from_str_radix(number.as_str(), number.radix())
                .map_err(|_| self.bad(key, "must be a whole number, 0 or greater")),
            _ => Err(self.bad(key, "must be a whole number, 0 or greater")),
        }
    }

    pub(crate) fn digest(&self, key: &'static str) -> Result<(usize, Digest), CommitteeFileError> {
        let (line, text) = self.text(key)?;
        let problem = "must be 64 hexadecimal digits. Check that the line was copied completely";
        Digest::from_hex(&text).map(|digest| (line, digest)).ok_or_else(|| self.bad(key, problem))
    }
}

/// Returns the line number, starting at 1, of the byte at offset `byte`.
pub(crate) fn line_at(text: &str, byte: usize) -> usize {
    text.bytes().take(byte).filter(|byte| *byte == b'\n').count() + 1
}

/// Returns a hint for an unknown key: the most similar known key, or the list of all known keys if
/// none is close.
fn suggestion(key: &str, known: &[&str]) -> String {
    if let Some((changes, nearest)) = known.iter().map(|name| (strsim::levenshtein(key, name), name)).min()
        && changes <= nearest.len() / 2
    {
        return format!("did you mean `{nearest}`?");
    }
    format!("the valid keys here are {}", known.join(", "))
}
