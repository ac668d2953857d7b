//! The bytes of an outbox file: a snapshot of its contents, and then a record of each later change.
//!
//! The snapshot is one JSON object and a line feed. Files up to release 0.2 end after the object. A
//! record is a line with a checksum, a space and a JSON object. Each checksum covers the previous
//! one, or else the snapshot, so the last one identifies the whole file.

use super::contents::{Change, Contents};
use outvote_types::Digest;

const CHECKSUM_DIGITS: usize = 16;

/// The end of a file's valid bytes. The default describes a file that does not exist.
#[derive(Debug, Default)]
pub(super) struct End {
    pub(super) offset: u64,
    /// The offset of the last record, which starts with `checksum`.
    pub(super) last_record: Option<u64>,
    pub(super) checksum: String,
    /// False if a record could not follow, because the snapshot lacks its line feed.
    pub(super) is_appendable: bool,
}

impl End {
    fn after_snapshot(line: &[u8]) -> Self {
        Self {
            offset: line.len() as u64,
            last_record: None,
            checksum: checksum_of("", line),
            is_appendable: line.ends_with(b"\n"),
        }
    }

    fn advance(&mut self, checksum: String, line: &[u8]) {
        self.last_record = Some(self.offset);
        self.offset += line.len() as u64;
        self.checksum = checksum;
    }

    /// Returns the record of a change, and moves past it.
    pub(super) fn record(&mut self, change: &Change) -> serde_json::Result<Vec<u8>> {
        let json = serde_json::to_vec(change)?;
        let checksum = checksum_of(&self.checksum, &json);
        let line = [checksum.as_bytes(), b" ", &json, b"\n"].concat();
        self.advance(checksum, &line);
        Ok(line)
    }

    /// Applies the records that follow this end, and moves past them. It stops before a last record
    /// whose write was interrupted, which is cut short or has unwritten sectors.
    pub(super) fn replay(&mut self, contents: &mut Contents, records: &[u8]) -> Result<(), String> {
        let mut lines = records.split_inclusive(|byte| *byte == b'\n').peekable();
        while let Some(line) = lines.next() {
            let json = line.strip_suffix(b"\n").and_then(|line| line.get(CHECKSUM_DIGITS + 1..));
            let checksum = checksum_of(&self.checksum, json.unwrap_or_default());
            let Some(json) = json.filter(|_| line.starts_with(checksum.as_bytes())) else {
                let is_torn = lines.peek().is_none() && (!line.ends_with(b"\n") || line.contains(&0));
                let damage = format!("the record at byte {} has a wrong checksum", self.offset);
                return if is_torn { Ok(()) } else { Err(damage) };
            };
            contents.apply(serde_json::from_slice(json).map_err(|error| error.to_string())?);
            self.advance(checksum, line);
        }
        Ok(())
    }
}

/// Returns the bytes of a file that has only a snapshot.
pub(super) fn snapshot(contents: &Contents) -> serde_json::Result<(Vec<u8>, End)> {
    let mut line = serde_json::to_vec(contents)?;
    line.push(b'\n');
    let end = End::after_snapshot(&line);
    Ok((line, end))
}

/// Parses a whole file, or returns the reason why it is damaged.
pub(super) fn parse(bytes: &[u8]) -> Result<(Contents, End), String> {
    let mut objects = serde_json::Deserializer::from_slice(bytes).into_iter::<Contents>();
    let mut contents = objects.next().ok_or("the file is empty")?.map_err(|error| error.to_string())?;
    let (object, rest) = bytes.split_at(objects.byte_offset());
    let Some(records) = rest.strip_prefix(b"\n") else {
        return match rest.trim_ascii() {
            [] => Ok((contents, End::after_snapshot(object))),
            _ => Err(format!("there are unexpected characters at byte {}", object.len())),
        };
    };
    let mut end = End::after_snapshot(&bytes[..=object.len()]);
    end.replay(&mut contents, records)?;
    Ok((contents, end))
}

fn checksum_of(previous: &str, bytes: &[u8]) -> String {
    hex::encode(&Digest::of_parts(&[previous.as_bytes(), bytes]).0[..CHECKSUM_DIGITS / 2])
}
