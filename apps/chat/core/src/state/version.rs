//! Reads the rules version that is in effect.

use super::{Records, record};
use crate::formats::{Refusal, Rules};
use crate::keys;
use outvote_types::WallTime;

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
        self.0.get_uncounted(&keys::rules()).map(|bytes| record(&bytes)).transpose()
    }
}
