//! The `handovers` key of a committee file, which lists the handovers from earlier clusters, newest
//! first.

use crate::committee_fields::Fields;
use crate::committee_file::CommitteeFileError;
use outvote_types::handover::MAX_HANDOVERS;
use outvote_types::{BoundedVec, Committee, Handovers, MigrationCertificate, decode, encode};
use toml::de::{DeTable, DeValue};

pub(crate) const KEY: &str = "handovers";
/// Maximum total size of the handovers in bytes, unless the newest alone is larger. In hexadecimal
/// they take twice as many characters, which leaves room in the file for the members.
const BYTES_MAX: usize = 64 * 1024;

/// Returns the handovers in a committee file, or an empty list if there are none or `text` is not a
/// committee file.
#[must_use]
pub fn handovers_in(text: &str) -> Handovers {
    let Ok(document) = DeTable::parse(text) else { return Handovers::default() };
    document.get_ref().get(KEY).and_then(|value| read(value.get_ref())).unwrap_or_default()
}

/// Returns the committee file `text` with `handovers` added.
#[must_use]
pub fn with_handovers(text: &str, handovers: &[MigrationCertificate]) -> String {
    if handovers.is_empty() {
        return text.into();
    }
    let lines: Vec<String> =
        handovers.iter().map(|handover| format!("  \"{}\",\n", hex::encode(encode(handover)))).collect();
    let comment = "# The earlier committees, with the migration certificates that their members signed (docs/members.md).";
    let key = format!("{comment}\n{KEY} = [\n{}]\n", lines.concat());
    let (top, members) = text.split_once("\n[[member]]").unwrap_or((text, ""));
    format!("{top}{key}\n[[member]]{members}")
}

/// Returns the handover list for a successor cluster: `latest`, followed by as many of `earlier` as
/// fit in a committee file.
#[must_use]
pub fn followed_by(latest: MigrationCertificate, earlier: &[MigrationCertificate]) -> Handovers {
    let mut all: Vec<MigrationCertificate> = std::iter::once(latest).chain(earlier.iter().cloned()).collect();
    all.truncate(MAX_HANDOVERS);
    while all.len() > 1 && encode(&all).len() > BYTES_MAX {
        all.pop();
    }
    BoundedVec::truncated(all)
}

/// Checks that the newest handover in the file, if there is one, leads to `committee`.
pub(crate) fn check(top: &Fields<'_>, committee: &Committee) -> Result<(), CommitteeFileError> {
    let Some(value) = top.get(KEY) else { return Ok(()) };
    let handovers = read(value.get_ref());
    let salt = handovers.as_ref().and_then(|all| all.first()).map(|latest| latest.record.digest().0);
    if salt == Some(committee.genesis_salt) {
        return Ok(());
    }
    let problem = "has been changed since this committee was created. Get the file again from the person who \
         created it";
    Err(top.bad(KEY, problem))
}

fn read(value: &DeValue<'_>) -> Option<Handovers> {
    let DeValue::Array(lines) = value else { return None };
    let one = |line: &DeValue<'_>| match line {
        DeValue::String(text) => decode(&hex::decode(text.as_bytes()).ok()?).ok(),
        _ => None,
    };
    BoundedVec::new(lines.iter().map(|line| one(line.get_ref())).collect::<Option<Vec<_>>>()?)
}
