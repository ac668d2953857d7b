//! The records of polls, profiles and look-alike names.

use super::Records;
use crate::formats::{EntryView, ProfileView, Refusal, confusable_forms, without_hidden_dots};
use crate::keys::users as keys;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Digest, PublicKey};
use std::collections::BTreeSet;

/// Returns the key prefix for each confusable form of a name. An empty name, which stands for a
/// missing display name, has none.
pub(crate) fn name_forms(name: &str) -> BTreeSet<Vec<u8>> {
    if name.is_empty() {
        return BTreeSet::new();
    }
    confusable_forms(name).iter().map(|form| keys::name_form(&without_hidden_dots(form))).collect()
}

/// Returns the key for each confusable form of a public room's name.
pub(crate) fn room_forms(name: &str) -> BTreeSet<Vec<u8>> {
    confusable_forms(name).iter().map(|form| crate::keys::room_form(&without_hidden_dots(form))).collect()
}

/// The public part of a poll.
#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
pub(crate) struct StoredPoll {
    /// The deadline, or 0.
    pub(crate) deadline: WallTime,
    /// The number of choices, if the poll is unencrypted.
    pub(crate) choices: Option<u8>,
    pub(crate) votes: u64,
    /// The digest of the poll and its votes so far.
    pub(crate) digest: Digest,
}

impl StoredPoll {
    pub(crate) fn is_closed(&self, now: WallTime) -> bool {
        self.deadline.0 != 0 && now >= self.deadline
    }
}

impl Records<'_> {
    pub(crate) fn find_poll(&self, room: &str, index: u64) -> Result<Option<StoredPoll>, Refusal> {
        self.load(&keys::poll(room, index))
    }

    pub(crate) fn poll(&self, room: &str, index: u64) -> Result<StoredPoll, Refusal> {
        self.find_poll(room, index)?.ok_or(Refusal::NoSuchPoll)
    }

    /// Returns an entry as clients get it. `name_of` looks up its author's name.
    pub(crate) fn entry_view(
        &self,
        room: &str,
        index: u64,
        name_of: impl FnOnce(&PublicKey) -> Result<String, Refusal>,
    ) -> Result<EntryView, Refusal> {
        let entry = self.entry(room, index)?;
        let author = name_of(&entry.message.author)?;
        Ok(entry.into_view(index, author))
    }

    pub(crate) fn newest_revision(&self) -> Result<u64, Refusal> {
        Ok(self.load(&keys::newest_revision())?.unwrap_or(0))
    }

    /// Returns a user's profile, unless the user has never changed it.
    pub(crate) fn profile(&self, person: &PublicKey) -> Result<Option<ProfileView>, Refusal> {
        let revision = self.load(&keys::revision_of(person))?;
        revision.map(|revision| self.load(&keys::profile(revision))?.ok_or(Refusal::StateDamaged)).transpose()
    }
}
