//! Which generation of the rules holds, and what differs between generations.
//!
//! Replicas of several versions run side by side during an upgrade, and execute old blocks again.
//! So a released generation never changes, and each difference is a question with a name here.

use crate::keys;
use crate::refusal::Refusal;
use crate::store::{Records, record};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::WallTime;

/// The newest rules that this program knows.
pub const NEWEST_RULES: u16 = 5;

/// The rules that hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Rules {
    pub(crate) version: u16,
    pub(crate) since: WallTime,
}

impl Rules {
    /// Those of 0.1.0: plain texts, one owner a room, and readers who are taken at their word.
    pub(crate) const fn are_first(self) -> bool {
        self.version == 1
    }

    /// Invitation links.
    pub(crate) const fn has_links(self) -> bool {
        self.version >= 3
    }

    /// Replicas know which message an edit belongs to, and delete it with that message.
    pub(crate) const fn deletes_edits(self) -> bool {
        self.version >= 4
    }

    /// An edit that names a reader counts as unread for them.
    pub(crate) const fn counts_mentions_in_edits(self) -> bool {
        self.version >= 4
    }

    /// Links into open rooms, machines that let their owners in, and answers that name nobody.
    pub(crate) const fn has_door(self) -> bool {
        self.version >= 5
    }

    /// A person has a list of devices.
    pub(crate) const fn has_devices(self) -> bool {
        self.version >= 5
    }

    /// Rooms can be sealed, and replicas tell the two kinds of sealed lines apart.
    pub(crate) const fn seals_rooms(self) -> bool {
        self.version >= 5
    }

    /// Rooms can be renamed.
    pub(crate) const fn has_titles(self) -> bool {
        self.version >= 4
    }
}

impl Records<'_> {
    /// Those that the state names, otherwise those with which the chat began.
    pub(crate) fn rules(&self) -> Result<Rules, Refusal> {
        Ok(self
            .stored_rules()?
            .unwrap_or_else(|| Rules { version: self.initial_rules(), since: WallTime(0) }))
    }

    /// Whether only the invited get in. A demonstration is for everybody.
    pub(crate) fn is_by_invitation(&self) -> Result<bool, Refusal> {
        Ok(self.rules()?.has_door() && !self.0.members().is_some_and(|members| members.committee.demo))
    }

    /// The state says nothing of the first rules, and nothing before the chat's first operation.
    pub(super) fn stored_rules(&self) -> Result<Option<Rules>, Refusal> {
        // Uncounted: a program that knows no other rules does not read this, and must come to the
        // same answers.
        self.0.get_uncounted(&keys::rules()).map(|bytes| record(&bytes)).transpose()
    }
}
