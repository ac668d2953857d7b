//! The rules for which device list may follow which. Replicas and clients run this same code.
//!
//! Any key on the current list can sign the next list, so a thief with one phone can revoke all
//! other devices. A recovery override (a "vote" in the code) undoes that. It is a list signed by a
//! recovery code or by two devices. Between two overrides, the one with the older keys wins, and a
//! thief can only add keys that are newer than the owner's.
//!
//! `requires`, `grants` and `chooses` return their second argument. Their first argument names the
//! check, so that a test can disable it and prove that it is needed.
//!
//! Two signatures form an override only if neither device could have signed that list alone.
//! Otherwise, a thief could add a stolen phone's signature to an ordinary list, and so permanently
//! cancel a recovery code. Cancelling a code with two devices therefore takes two lists: one that
//! revokes it, and the same list again.
//!
//! An override bars all keys that are not on its list. Otherwise, a thief could revoke spare keys
//! and return with them later. A phone that is found again generates new keys.

use super::{DeviceEntry, DeviceList, DeviceRefusal, NO_KEY};
use crate::injected_bugs::{chooses, grants, requires};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Digest, PublicKey};
use std::collections::BTreeMap;

const DAY_US: u64 = 24 * 3600 * 1_000_000;
/// A key can sign a recovery override once it has been listed for this long.
pub const OVERRIDE_AFTER_US: u64 = 7 * DAY_US;
/// A revoked key can still sign a recovery override for this long.
pub const OVERRIDE_KEPT_US: u64 = 90 * DAY_US;

/// The record of a key that is, or once was, on a user's device list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct DeviceRecord {
    /// The number of the list that first added the key. A smaller number means an older key.
    pub age: u32,
    /// When the key was first added. It is 0 for the user's first key.
    pub since: WallTime,
    /// The key that signed the list which first added this key.
    pub added_by: PublicKey,
    /// True for a recovery code, false for a device.
    pub is_code: bool,
    /// True for a recovery code that the user's only device created. It needs no waiting period,
    /// because there was no other device that could have stopped a thief.
    pub votes_at_once: bool,
    /// The key's display label, which may be empty.
    pub label: String,
    /// The newest encryption key, or [`NO_KEY`] if the device currently has none.
    pub encryption_key: [u8; 32],
    /// The number of encryption keys that the device has published itself.
    pub version: u32,
    /// When the key was added or, if it was ever revoked, last restored.
    pub listed_since: WallTime,
    /// The key's revocation, or `None` if the key is on the current list.
    pub struck: Option<Revocation>,
}

/// The details of a key's revocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Revocation {
    /// The number of the list that removed the key.
    pub list: u32,
    /// When that list took effect.
    pub time: WallTime,
    /// The key that signed that list.
    pub by: PublicKey,
}

/// The record of a recovery override: its list number, its time and the age of its signers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct RecoveryOverride {
    list: u32,
    time: WallTime,
    age: u32,
}

/// The summary of a user's current device list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Head {
    pub(crate) number: u32,
    pub(crate) id: Digest,
    pub(crate) time: WallTime,
    /// The current devices and recovery codes, in ascending order of key.
    pub(crate) listed: Vec<PublicKey>,
    /// The recovery overrides of the last 90 days, which can still prevent a revoked key from being
    /// restored.
    votes: Vec<RecoveryOverride>,
}

/// The state that results from applying a user's device lists in order. Replicas load only the
/// current keys and the keys that the proposed list involves.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct DeviceState {
    pub(crate) head: Head,
    pub(crate) keys: BTreeMap<PublicKey, DeviceRecord>,
}

/// A proposed next device list, whose signatures have already been verified.
#[derive(Clone, Copy)]
pub(crate) struct ProposedList<'a> {
    pub(crate) list: &'a DeviceList,
    pub(crate) signer: PublicKey,
    pub(crate) second: Option<PublicKey>,
    pub(crate) time: WallTime,
}

/// The outcome of a proposed device list that is not rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ListOutcome {
    /// The list has become the current list.
    Applied,
    /// The list is pending (a "ballot"), and takes effect when a second device signs the same list.
    Pending,
}

impl DeviceRecord {
    /// Returns the record of a user's first key.
    pub(crate) fn first(person: PublicKey) -> Self {
        Self::new(&DeviceEntry::again(person), 0, WallTime(0), person)
    }

    fn new(listed: &DeviceEntry, age: u32, since: WallTime, added_by: PublicKey) -> Self {
        Self {
            age,
            since,
            added_by,
            is_code: false,
            votes_at_once: false,
            label: listed.label.clone(),
            encryption_key: listed.encryption_key,
            version: 0,
            listed_since: since,
            struck: None,
        }
    }

    /// G40: returns true if the key may sign a recovery override, which normally requires having
    /// been listed for seven days.
    fn was_listed_long_enough(&self, now: WallTime) -> bool {
        let until = self.struck.map_or(now, |revocation| revocation.time);
        let listed_for_us = until.0.saturating_sub(self.since.0);
        self.votes_at_once || requires("list-seven-days", listed_for_us >= OVERRIDE_AFTER_US)
    }
}

impl Head {
    /// Returns the implicit list 0, which contains only the user's first key.
    pub(crate) fn first(person: PublicKey) -> Self {
        Self { number: 0, id: Digest(person.0), time: WallTime(0), listed: vec![person], votes: Vec::new() }
    }

    /// G40: returns true if an override by signers of this age can undo the key's revocation. The
    /// signers must be older than those of every override since the revocation. Otherwise a thief
    /// could revoke some of their own keys and save them for later.
    fn can_restore(&self, known: &DeviceRecord, age: u32, now: WallTime) -> bool {
        let Some(revocation) = known.struck else { return true };
        let is_older =
            |vote: &RecoveryOverride| age <= vote.age && requires("list-ties-lose", age != vote.age);
        let beats_revocation = self.votes.iter().filter(|vote| vote.list == revocation.list).all(is_older);
        let beats_later = self.votes.iter().filter(|vote| vote.list > revocation.list).all(is_older);
        let wins = beats_revocation && requires("list-later-votes-count", beats_later);
        let revoked_for_us = now.0.saturating_sub(revocation.time.0);
        requires("list-ninety-days", revoked_for_us < OVERRIDE_KEPT_US) && requires("list-older-wins", wins)
    }
}

impl DeviceState {
    /// Returns the state of a user who has not signed any device list.
    pub(crate) fn first(person: PublicKey) -> Self {
        Self { head: Head::first(person), keys: BTreeMap::from([(person, DeviceRecord::first(person))]) }
    }

    /// Returns true if the key can sign a successful recovery override, either alone as a recovery
    /// code or together with an older device.
    pub(crate) fn has_vote(&self, key: &PublicKey, now: WallTime) -> bool {
        let has = |known: &DeviceRecord| {
            known.was_listed_long_enough(now) && self.head.can_restore(known, known.age, now)
        };
        self.keys.get(key).is_some_and(has)
    }

    /// Validates a proposed list and, if it is sufficiently signed, makes it the current list.
    /// Otherwise the state is unchanged.
    pub(crate) fn take(&mut self, step: ProposedList<'_>) -> Result<ListOutcome, DeviceRefusal> {
        let step = ProposedList { time: step.time.max(self.head.time), ..step };
        self.check_form(step.list)?;
        let signer = self.keys.get(&step.signer).ok_or(DeviceRefusal::NoVote)?;
        let is_enough = self.is_enough(signer, step.list);
        let vote = match step.second {
            Some(second) => Some(self.combined_age(step, signer, &second)?),
            None if grants("list-code-votes", signer.is_code) => {
                signer.was_listed_long_enough(step.time).then_some(signer.age)
            }
            None if is_enough => None,
            None => {
                self.check_ballot(step, signer)?;
                self.check_wins(step, signer.age)?;
                return Ok(ListOutcome::Pending);
            }
        };
        match vote {
            Some(age) => self.check_wins(step, age)?,
            None if is_enough => {}
            None => return Err(DeviceRefusal::NoVote),
        }
        self.enter(step, vote);
        Ok(ListOutcome::Applied)
    }

    /// G37: checks that the list is well formed and follows the current list. G38: checks that it
    /// changes neither the kind nor the encryption key of an existing key.
    fn check_form(&self, list: &DeviceList) -> Result<(), DeviceRefusal> {
        if !list.is_sound() {
            return Err(DeviceRefusal::BadList);
        }
        let follows = requires("list-follows", list.previous == self.head.id);
        if Some(list.number) != self.head.number.checked_add(1) || !follows {
            return Err(DeviceRefusal::ListChanged);
        }
        let is_same = |(listed, is_code): (&DeviceEntry, bool)| {
            self.keys.get(&listed.key).is_none_or(|known| {
                requires("list-keeps-kind", known.is_code == is_code)
                    && requires("list-keeps-encryption-key", listed.encryption_key == NO_KEY)
            })
        };
        if list.keys().all(is_same) { Ok(()) } else { Err(DeviceRefusal::BadList) }
    }

    /// G37: returns true if this signer alone suffices, which means that it is on the current list
    /// and restores no revoked key. A list that changes no key never suffices, because its only
    /// purpose is to request a recovery override.
    fn is_enough(&self, signer: &DeviceRecord, list: &DeviceList) -> bool {
        let keys = || list.keys().map(|(listed, _)| self.keys.get(&listed.key));
        let restores_revoked = keys().flatten().any(|known| known.struck.is_some());
        let is_same =
            keys().count() == self.head.listed.len() && self.head.listed.iter().all(|key| list.has(key));
        requires("list-struck-keys-wait", signer.struck.is_none())
            && requires("list-returns-by-vote", !restores_revoked)
            && !is_same
    }

    /// G39: checks one signer of a two-device override. It must be a device that has been listed
    /// long enough, and the list must add no new key.
    fn check_ballot(&self, step: ProposedList<'_>, device: &DeviceRecord) -> Result<(), DeviceRefusal> {
        if device.is_code || !device.was_listed_long_enough(step.time) {
            return Err(DeviceRefusal::NoVote);
        }
        if step.list.keys().all(|(listed, _)| self.keys.contains_key(&listed.key)) {
            Ok(())
        } else if device.struck.is_some() {
            Err(DeviceRefusal::Revoked)
        } else {
            Err(DeviceRefusal::BadList)
        }
    }

    /// G39: validates a two-device override and returns its age, which is that of the newer device.
    /// A list that either device could have signed alone is not an override. Otherwise a thief
    /// could add a stolen phone's signature to the owner's next routine list.
    fn combined_age(
        &self,
        step: ProposedList<'_>,
        signer: &DeviceRecord,
        second: &PublicKey,
    ) -> Result<u32, DeviceRefusal> {
        let is_other = requires("list-two-devices", *second != step.signer);
        let second = self.keys.get(second).filter(|_| is_other).ok_or(DeviceRefusal::NoVote)?;
        for device in [signer, second] {
            self.check_ballot(step, device)?;
            let needs_second = !self.is_enough(device, step.list);
            if !requires("list-both-asked", needs_second) {
                return Err(DeviceRefusal::NoVote);
            }
        }
        let older = signer.age.min(second.age);
        let younger = signer.age.max(second.age);
        Ok(chooses("list-younger-counts", younger, older))
    }

    /// G40: checks that an override of this age can undo the revocation of every revoked key that
    /// signs the list or is on it.
    fn check_wins(&self, step: ProposedList<'_>, age: u32) -> Result<(), DeviceRefusal> {
        let keys = step.list.keys().map(|(listed, _)| listed.key).chain([step.signer]).chain(step.second);
        let mut known = keys.filter_map(|key| self.keys.get(&key));
        if known.all(|known| self.head.can_restore(known, age, step.time)) {
            Ok(())
        } else {
            Err(DeviceRefusal::Outvoted)
        }
    }

    fn enter(&mut self, ProposedList { list, signer, second, time }: ProposedList<'_>, vote: Option<u32>) {
        let is_device = |key: &&PublicKey| self.keys.get(*key).is_some_and(|known| !known.is_code);
        let is_only_device = self.head.listed.iter().filter(is_device).eq([&signer]);
        for key in self.head.listed.iter().filter(|key| !list.has(key)) {
            if let Some(known) = self.keys.get_mut(key) {
                known.struck = Some(Revocation { list: list.number, time, by: signer });
            }
        }
        for (listed, is_code) in list.keys() {
            let votes_at_once = grants("list-only-device", is_code && is_only_device);
            let new = || DeviceRecord {
                is_code,
                votes_at_once,
                ..DeviceRecord::new(listed, list.number, time, signer)
            };
            let known = self.keys.entry(listed.key).or_insert_with(new);
            // `check_form` has ensured that the next two updates cannot change an existing key.
            known.is_code = is_code;
            if listed.encryption_key != NO_KEY {
                known.encryption_key = listed.encryption_key;
            }
            if known.label.is_empty() {
                known.label.clone_from(&listed.label);
            }
            if known.struck.take().is_some() {
                known.listed_since = time;
            }
        }
        let head = &mut self.head;
        head.votes.retain(|vote| time.0.saturating_sub(vote.time.0) < OVERRIDE_KEPT_US);
        head.votes.extend(vote.map(|age| RecoveryOverride { list: list.number, time, age }));
        head.listed = list.keys().map(|(listed, _)| listed.key).collect();
        head.listed.sort_unstable();
        head.number = list.number;
        head.id = list.id(&signer, second.as_ref());
        head.time = time;
    }
}
