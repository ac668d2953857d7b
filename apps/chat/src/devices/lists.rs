//! Which list may follow which: the one judgment of replicas and clients.
//!
//! Any key on the present list may sign the next one. So a thief with one phone can strike off all
//! others, and votes undo that: a recovery code, or two devices that sign the same list. Of two
//! votes the older wins, and a thief can only add keys that are younger than the owner's.

use super::{DeviceList, DeviceRefusal, Listed, NO_KEY};
use crate::planted;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Digest, PublicKey, WallTime};
use std::collections::BTreeMap;

const DAY_US: u64 = 24 * 3600 * 1_000_000;
/// A key has a vote once it was listed for so long.
pub const VOTE_AFTER_US: u64 = 7 * DAY_US;
/// A key that was struck off keeps its vote for so long.
pub const VOTE_KEPT_US: u64 = 90 * DAY_US;

/// A key that is or was on a person's list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Known {
    /// The number of the first list that had it: the smaller, the older.
    pub age: u32,
    /// When that took effect; 0 for the person's first key.
    pub since: WallTime,
    /// Who signed that list.
    pub brought_by: PublicKey,
    /// Whether it is a recovery code.
    pub is_code: bool,
    /// A code that was made by somebody's only device: nobody else could have stopped a thief.
    pub votes_at_once: bool,
    /// What it is called, maybe nothing.
    pub label: String,
    /// Its newest one; [`NO_KEY`] while it is asleep.
    pub encryption_key: [u8; 32],
    /// How often it has set that itself.
    pub version: u32,
    /// Since when it is listed without a break.
    pub listed_since: WallTime,
    /// If it is not on the present list.
    pub struck: Option<Struck>,
}

/// How a key left the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Struck {
    /// The number of the first list without it.
    pub list: u32,
    /// When that took effect.
    pub time: WallTime,
    /// Who signed it.
    pub by: PublicKey,
}

/// A list that was signed by a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct Vote {
    list: u32,
    time: WallTime,
    age: u32,
}

/// The present list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Head {
    pub(crate) number: u32,
    pub(crate) id: Digest,
    pub(crate) time: WallTime,
    /// Devices and codes, by rising key.
    pub(crate) listed: Vec<PublicKey>,
    /// Those that can still bar a key.
    votes: Vec<Vote>,
}

/// What a person's lists come to. Replicas load only the keys that a step names, and those that are
/// listed.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Lists {
    pub(crate) head: Head,
    pub(crate) keys: BTreeMap<PublicKey, Known>,
}

/// A list that wants to be the next one. Its signatures were checked.
#[derive(Clone, Copy)]
pub(crate) struct Step<'a> {
    pub(crate) list: &'a DeviceList,
    pub(crate) signer: PublicKey,
    pub(crate) second: Option<PublicKey>,
    pub(crate) time: WallTime,
}

/// What becomes of a step that is not refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// It is the present list.
    Stands,
    /// It is a ballot: it counts once a second device signs the same.
    Waits,
}

impl Known {
    /// The key with which a person began.
    pub(crate) fn first(person: PublicKey) -> Self {
        Self::new(&Listed::again(person), 0, WallTime(0), person)
    }

    fn new(listed: &Listed, age: u32, since: WallTime, brought_by: PublicKey) -> Self {
        Self {
            age,
            since,
            brought_by,
            is_code: false,
            votes_at_once: false,
            label: listed.label.clone(),
            encryption_key: listed.encryption_key,
            version: 0,
            listed_since: since,
            struck: None,
        }
    }

    /// G40: a key that was listed for less than seven days has no vote.
    fn was_listed_long_enough(&self, now: WallTime) -> bool {
        let until = self.struck.map_or(now, |struck| struck.time);
        self.votes_at_once
            || until.0.saturating_sub(self.since.0) >= VOTE_AFTER_US
            || planted::is_on("list-seven-days")
    }
}

impl Head {
    /// List 0.
    pub(crate) fn first(person: PublicKey) -> Self {
        Self { number: 0, id: Digest(person.0), time: WallTime(0), listed: vec![person], votes: Vec::new() }
    }

    /// G40: whether a vote of this age undoes that the key was struck off. It must be older than
    /// every vote since, or a thief could put keys aside for later.
    fn is_undone(&self, known: &Known, age: u32, now: WallTime) -> bool {
        let Some(struck) = known.struck else { return true };
        let is_in_time =
            now.0.saturating_sub(struck.time.0) < VOTE_KEPT_US || planted::is_on("list-ninety-days");
        let counts = |vote: &&Vote| {
            vote.list == struck.list || vote.list > struck.list && !planted::is_on("list-later-votes-count")
        };
        let loses = |vote: &Vote| age < vote.age || age == vote.age && planted::is_on("list-ties-lose");
        is_in_time && (self.votes.iter().filter(counts).all(loses) || planted::is_on("list-older-wins"))
    }
}

impl Lists {
    /// Those of a person who has signed none.
    pub(crate) fn first(person: PublicKey) -> Self {
        Self { head: Head::first(person), keys: BTreeMap::from([(person, Known::first(person))]) }
    }

    /// Whether the key can sign a vote that wins, alone if it is a code, or with an older device.
    pub(crate) fn has_vote(&self, key: &PublicKey, now: WallTime) -> bool {
        let has =
            |known: &Known| known.was_listed_long_enough(now) && self.head.is_undone(known, known.age, now);
        self.keys.get(key).is_some_and(has)
    }

    /// Makes a list the present one, if it stands. Otherwise nothing changes.
    pub(crate) fn take(&mut self, step: Step<'_>) -> Result<Verdict, DeviceRefusal> {
        let step = Step { time: step.time.max(self.head.time), ..step };
        self.check_form(step.list)?;
        let signer = self.keys.get(&step.signer).ok_or(DeviceRefusal::NoVote)?;
        let is_enough = self.is_enough(signer, step.list);
        let vote = match step.second {
            Some(second) => Some(self.age_of_two(step, signer, &second)?),
            None if signer.is_code && !planted::is_on("list-code-votes") => {
                signer.was_listed_long_enough(step.time).then_some(signer.age)
            }
            None if is_enough => None,
            None => {
                self.check_ballot(step, signer)?;
                self.check_wins(step, signer.age)?;
                return Ok(Verdict::Waits);
            }
        };
        match vote {
            Some(age) => self.check_wins(step, age)?,
            None if is_enough => {}
            None => return Err(DeviceRefusal::NoVote),
        }
        self.enter(step, vote);
        Ok(Verdict::Stands)
    }

    /// G37: it is the next list. G38: it changes nothing about keys that are known.
    fn check_form(&self, list: &DeviceList) -> Result<(), DeviceRefusal> {
        if !list.is_sound() {
            return Err(DeviceRefusal::BadList);
        }
        let follows = list.previous == self.head.id || planted::is_on("list-follows");
        if Some(list.number) != self.head.number.checked_add(1) || !follows {
            return Err(DeviceRefusal::ListChanged);
        }
        let is_same = |(listed, is_code): (&Listed, bool)| {
            self.keys.get(&listed.key).is_none_or(|known| {
                (known.is_code == is_code || planted::is_on("list-keeps-kind"))
                    && (listed.encryption_key == NO_KEY || planted::is_on("list-keeps-encryption-key"))
            })
        };
        if list.keys().all(is_same) { Ok(()) } else { Err(DeviceRefusal::BadList) }
    }

    /// G37: a listed key needs nobody else, unless it brings a key back. A list that changes no key
    /// says nothing but that a vote is wanted.
    fn is_enough(&self, signer: &Known, list: &DeviceList) -> bool {
        let keys = || list.keys().map(|(listed, _)| self.keys.get(&listed.key));
        let brings_back = keys().flatten().any(|known| known.struck.is_some());
        let is_same =
            keys().count() == self.head.listed.len() && self.head.listed.iter().all(|key| list.has(key));
        (signer.struck.is_none() || planted::is_on("list-struck-keys-wait"))
            && (!brings_back || planted::is_on("list-returns-by-vote"))
            && !is_same
    }

    /// G39: a ballot is by a device with a vote, and brings no new key.
    fn check_ballot(&self, step: Step<'_>, device: &Known) -> Result<(), DeviceRefusal> {
        if device.is_code || !device.was_listed_long_enough(step.time) {
            return Err(DeviceRefusal::NoVote);
        }
        if step.list.keys().all(|(listed, _)| self.keys.contains_key(&listed.key)) {
            Ok(())
        } else if device.struck.is_some() {
            Err(DeviceRefusal::StruckOff)
        } else {
            Err(DeviceRefusal::BadList)
        }
    }

    /// G39: two devices are as old as the younger one. What one of them could have signed alone is
    /// no vote: a thief would add his phone's signature to the owner's next everyday list.
    fn age_of_two(&self, step: Step<'_>, signer: &Known, second: &PublicKey) -> Result<u32, DeviceRefusal> {
        let is_other = *second != step.signer || planted::is_on("list-two-devices");
        let second = self.keys.get(second).filter(|_| is_other).ok_or(DeviceRefusal::NoVote)?;
        for device in [signer, second] {
            self.check_ballot(step, device)?;
            if self.is_enough(device, step.list) && !planted::is_on("list-both-asked") {
                return Err(DeviceRefusal::NoVote);
            }
        }
        let (older, younger) = (signer.age.min(second.age), signer.age.max(second.age));
        Ok(if planted::is_on("list-younger-counts") { older } else { younger })
    }

    /// G40: a vote of this age speaks for all who sign or are listed although they were struck off.
    fn check_wins(&self, step: Step<'_>, age: u32) -> Result<(), DeviceRefusal> {
        let keys = step.list.keys().map(|(listed, _)| listed.key).chain([step.signer]).chain(step.second);
        let mut known = keys.filter_map(|key| self.keys.get(&key));
        if known.all(|known| self.head.is_undone(known, age, step.time)) {
            Ok(())
        } else {
            Err(DeviceRefusal::Outvoted)
        }
    }

    fn enter(&mut self, Step { list, signer, second, time }: Step<'_>, vote: Option<u32>) {
        let is_device = |key: &&PublicKey| self.keys.get(*key).is_some_and(|known| !known.is_code);
        let is_only_device = self.head.listed.iter().filter(is_device).eq([&signer]);
        for key in self.head.listed.iter().filter(|key| !list.has(key)) {
            if let Some(known) = self.keys.get_mut(key) {
                known.struck = Some(Struck { list: list.number, time, by: signer });
            }
        }
        for (listed, is_code) in list.keys() {
            let votes_at_once = is_code && is_only_device && !planted::is_on("list-only-device");
            let new = || Known { is_code, votes_at_once, ..Known::new(listed, list.number, time, signer) };
            let known = self.keys.entry(listed.key).or_insert_with(new);
            // `check_form` saw to it that these differ for no key that was known.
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
        head.votes.retain(|vote| time.0.saturating_sub(vote.time.0) < VOTE_KEPT_US);
        head.votes.extend(vote.map(|age| Vote { list: list.number, time, age }));
        head.listed = list.keys().map(|(listed, _)| listed.key).collect();
        head.listed.sort_unstable();
        (head.number, head.id, head.time) = (list.number, list.id(&signer, second.as_ref()), time);
    }
}
