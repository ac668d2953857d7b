//! Reads the rules version that is in effect.

use super::{Records, record};
use crate::formats::{NEWEST_RULES, Refusal, Rules};
use crate::keys;
use outvote_sdk::protocol::WallTime;

impl Records<'_> {
    /// Returns the rules version stored in the state, or the chat's initial version if none is
    /// stored.
    pub(crate) fn rules(&self) -> Result<Rules, Refusal> {
        Ok(self
            .stored_rules()?
            .unwrap_or_else(|| Rules { version: self.initial_rules(), since: WallTime(0) }))
    }

    pub(crate) fn initial_rules(&self) -> u16 {
        self.0.members().map_or(1, |members| members.committee.initial_rules())
    }

    /// Returns true if joining the chat requires an invitation. The demo never requires one.
    pub(crate) fn is_by_invitation(&self) -> Result<bool, Refusal> {
        Ok(self.rules()?.has_access_control()
            && !self.0.members().is_some_and(|members| members.committee.demo))
    }

    /// Returns the stored rules version. It is `None` under version 1, and before the chat's first
    /// operation.
    pub(crate) fn stored_rules(&self) -> Result<Option<Rules>, Refusal> {
        // This read is exempt from the read budget, because the results in stored blocks were
        // computed without it.
        let Some(bytes) = self.0.get_uncounted(&keys::rules()) else { return Ok(None) };
        let rules: Rules = record(&bytes)?;
        self.require_supported(rules.version)?;
        Ok(Some(rules))
    }

    /// G2: stops the replica if this program lacks `version`, because its results would be wrong.
    pub(crate) fn require_supported(&self, version: u16) -> Result<(), Refusal> {
        if version <= NEWEST_RULES {
            return Ok(());
        }
        self.0.stop_replica(format!(
            "the chat has switched to rules version {version}, but this program supports only versions up to \
             {NEWEST_RULES}. The database is intact. Install the newer program, and start the replica again"
        ));
        Err(Refusal::BadOperation("operation"))
    }
}
