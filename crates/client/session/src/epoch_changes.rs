//! The `borders` key of a committee file, which proves that the committee descends from genesis.
//! Its first entry is the genesis committee, and each further entry is an epoch change proof.

use crate::committee_fields::Fields;
use crate::committee_file::{CommitteeFile, CommitteeFileError, HOW_TO_CHANGE};
use outvote_crypto::{CommitteeChain, Verifier, check_committee};
use outvote_types::{Committee, EpochChangeProof, decode, encode};
use toml::de::DeValue;

pub(crate) const KEY: &str = "borders";
/// Maximum length of a committee file that contains epoch change proofs. The file grows with every
/// membership change for the life of the cluster, by about 2,000 characters per change with four
/// replicas.
pub const MAX_CHARACTERS: usize = 32 << 20;

/// Returns true if `text` has a line that sets the `borders` key.
#[must_use]
pub fn has_epoch_change_proofs(text: &str) -> bool {
    text.lines().any(|line| line.strip_prefix(KEY).is_some_and(|rest| rest.trim_start().starts_with('=')))
}

/// Parses a committee file, verifies its proofs, and returns the chain of committees since genesis.
///
/// # Errors
/// Fails if `text` is not a valid committee file, or if its proofs are missing or do not lead to
/// its committee.
pub fn lineage_in(text: &str) -> Result<CommitteeChain, CommitteeFileError> {
    Ok(CommitteeFile::parse_with_lineage(text)?.1)
}

/// H12: verifies that the file's proofs lead from genesis to `committee`. The cluster ID that a
/// later committee claims proves nothing by itself.
pub(crate) fn check(top: &Fields<'_>, committee: &Committee) -> Result<CommitteeChain, CommitteeFileError> {
    let invalid = |reason: &dyn std::fmt::Display| {
        let advice = "Get the file again from one of the members";
        top.bad(
            KEY,
            &format!(
                "does not prove that this committee descends from the cluster's first committee ({reason}). \
                 {advice}. {HOW_TO_CHANGE}"
            ),
        )
    };
    let (first, proofs) =
        match top.get(KEY) {
            Some(value) => read(value.get_ref()).ok_or_else(|| invalid(&"an entry cannot be decoded"))?,
            None if committee.epoch().0 == 0 => (committee.clone(), Vec::new()),
            None => return Err(top.bad(
                "epoch",
                "must be 0, because the file has no proofs of membership changes (`borders`). Get the file \
             again from one of the members",
            )),
        };
    check_committee(&first).map_err(|error| invalid(&error))?;
    let lineage = CommitteeChain::of(&Verifier::default(), first, proofs).map_err(|error| invalid(&error))?;
    if lineage.present() == committee {
        Ok(lineage)
    } else {
        Err(invalid(&"the proofs lead to a different committee"))
    }
}

/// Adds the epoch change proofs from `lineage` to `text`, which must be the committee file of the
/// lineage's current committee.
#[must_use]
pub fn with_lineage(text: &str, lineage: &CommitteeChain) -> String {
    if lineage.proofs().is_empty() {
        return text.into();
    }
    let entries = std::iter::once(encode(lineage.first())).chain(lineage.proofs().iter().map(encode));
    let lines: Vec<String> = entries.map(|bytes| format!("  \"{}\",\n", hex::encode(bytes))).collect();
    let comment = "# The cluster's first committee, followed by the proof of each membership change.";
    let (top, members) = text.split_once("\n[[member]]").unwrap_or((text, ""));
    format!("{top}{comment}\n{KEY} = [\n{}]\n\n[[member]]{members}", lines.concat())
}

/// Decodes the genesis committee and the proofs without verifying them.
fn read(value: &DeValue<'_>) -> Option<(Committee, Vec<EpochChangeProof>)> {
    let DeValue::Array(lines) = value else { return None };
    let mut entries = lines.iter().map(|line| match line.get_ref() {
        DeValue::String(text) => hex::decode(text.as_bytes()).ok(),
        _ => None,
    });
    let first = decode(&entries.next()??).ok()?;
    Some((first, entries.map(|bytes| decode(&bytes?).ok()).collect::<Option<_>>()?))
}
