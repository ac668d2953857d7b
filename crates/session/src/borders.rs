//! How a committee came from the first one, as its file says: the key `borders`. Its first entry is
//! the first committee, and each further one a border proof.

use crate::committee_fields::Fields;
use crate::committee_file::{CommitteeFile, CommitteeFileError};
use outvote_crypto::{Lineage, Verifier, check_committee};
use outvote_types::{BorderProof, Committee, decode, encode};
use toml::de::DeValue;

pub(crate) const KEY: &str = "borders";
/// Characters of a file with proofs at most: they grow with each change, for as long as the cluster
/// lives. One change of four members takes about two thousand.
pub const MAX_CHARACTERS: usize = 32 << 20;

/// Whether a text has the line with which proofs begin.
#[must_use]
pub fn has_borders(text: &str) -> bool {
    text.lines().any(|line| line.strip_prefix(KEY).is_some_and(|rest| rest.trim_start().starts_with('=')))
}

/// The committee of a file with all that came before it, every proof checked.
///
/// # Errors
/// When it is no committee file, or its proofs are missing or do not lead to its committee.
pub fn lineage_in(text: &str) -> Result<Lineage, CommitteeFileError> {
    Ok(CommitteeFile::parse_with_lineage(text)?.1)
}

/// H12: the name that a later committee claims proves nothing. Its proofs do.
pub(crate) fn check(top: &Fields<'_>, committee: &Committee) -> Result<Lineage, CommitteeFileError> {
    let unsound = |why: &dyn std::fmt::Display| {
        let cure = "get the file again with `outvote committee fetch`";
        top.bad(KEY, &format!("does not lead from the cluster's first committee to this one ({why}): {cure}"))
    };
    let (first, proofs) = match top.get(KEY) {
        Some(value) => read(value.get_ref()).ok_or_else(|| unsound(&"an entry cannot be read"))?,
        None if committee.epoch().0 == 0 => (committee.clone(), Vec::new()),
        None => return Err(top.bad("epoch", "must be 0: a later committee is believed only with its proofs")),
    };
    check_committee(&first).map_err(|error| unsound(&error))?;
    let lineage = Lineage::of(&Verifier::default(), first, proofs).map_err(|error| unsound(&error))?;
    if lineage.present() == committee { Ok(lineage) } else { Err(unsound(&"it leads to another one")) }
}

/// The text of the file of a lineage's present committee, with the proofs.
#[must_use]
pub fn with_lineage(text: &str, lineage: &Lineage) -> String {
    if lineage.proofs().is_empty() {
        return text.into();
    }
    let entries = std::iter::once(encode(lineage.first())).chain(lineage.proofs().iter().map(encode));
    let lines: Vec<String> = entries.map(|bytes| format!("  \"{}\",\n", hex::encode(bytes))).collect();
    let about = "# The cluster's first committee, and the proof of each change of its members.";
    let (top, members) = text.split_once("\n[[member]]").unwrap_or((text, ""));
    format!("{top}{about}\n{KEY} = [\n{}]\n\n[[member]]{members}", lines.concat())
}

/// The first committee and the proofs, unchecked.
fn read(value: &DeValue<'_>) -> Option<(Committee, Vec<BorderProof>)> {
    let DeValue::Array(lines) = value else { return None };
    let mut entries = lines.iter().map(|line| match line.get_ref() {
        DeValue::String(text) => hex::decode(text.as_bytes()).ok(),
        _ => None,
    });
    let first = decode(&entries.next()??).ok()?;
    Some((first, entries.map(|bytes| decode(&bytes?).ok()).collect::<Option<_>>()?))
}
