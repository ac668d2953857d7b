//! Initialises a new chat with the rules version from its committee file, and with a lobby.
//!
//! Until the first operation stores the version and the lobby, queries are answered as if both
//! existed. If the replicas wrote them in a first block, the web app could show nothing until a
//! quorum was running.

use super::Outcome;
use crate::formats::Rules;
use crate::history::migration;
use crate::keys;
use crate::state::Writer;
use outvote_sdk::Context;

/// G1: returns the current rules version. The chat's first operation stores the version in the
/// state, so that snapshots include it.
pub(crate) fn begin(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<Rules> {
    if let Some(rules) = state.read().stored_rules()? {
        return Ok(rules);
    }
    let rules = Rules { version: state.read().initial_rules(), since: context.time };
    if !rules.are_first() {
        state.save(&keys::rules(), &rules);
        (2..=rules.version).try_for_each(|version| migration::prepare(version, context, state))?;
    }
    Ok(rules)
}
