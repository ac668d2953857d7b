//! Verifies a room's key rotations in order (K1), and stores the room keys and the title that come
//! with them.

use super::Device;
use super::keyring::{Hex, Kept, KeptRoom, OwnSecret};
use crate::answers::misfit;
use outvote_chat::sealed::{
    Checked, DecryptionKey, Lie, Plan, RoomKey, Rotation, Seal, Seat, Step, Stop, TITLE_WITHIN,
    VerifiedNames, is_drawn_name,
};
use outvote_chat::terminal::escape_name;
use outvote_chat::{ChatAnswer, ChatQuestion, RoomName};
use outvote_command::failure::Failure;
use outvote_types::{BoundedVec, PublicKey, Sequence};

/// How many of the newest rotations are searched for a title.
const TITLED_WITHIN: u64 = 8;
/// How many times a roster is fetched while its members keep changing their keys.
const PLANS_TRIED: usize = 3;
/// Every warning about a lie contains this, which distinguishes it from a refusal.
const NOT_SENT: &str = "Nothing more is sent to this room";

/// Returns the retryable error for responses that reflect different points in time.
pub(super) fn behind() -> Failure {
    Failure::pending("the replicas show an earlier state than they did before: try again")
}

/// The warning for a response that no honest replica gives.
pub(super) fn lie(what: &str) -> Failure {
    Failure::rejected(format!(
        "{what} {NOT_SENT}. Tell the people who run the replicas. `outvote chat go-on ROOM` opens a new room with the same members"
    ))
}

pub(super) fn stopped(stop: Stop) -> Failure {
    match stop {
        Stop::Behind(_) => behind(),
        Stop::Lie(what) => lie(what.in_words()),
    }
}

impl Kept {
    /// Stores verified rotations. Another process may have stored some meanwhile, so only a longer
    /// chain replaces the stored one, and a chain that diverges from it is a lie.
    fn keep_rotations(&mut self, room: &str, checked: &Checked, names: &VerifiedNames) -> Result<(), Stop> {
        let stored = self.room(room).progress.checked.read().unwrap_or_else(|| Checked::new(room));
        if !checked.agrees_with(&stored) {
            return Err(Stop::Lie(Lie::Fork));
        }
        self.keep_names(names.iter());
        let progress = &mut self.room(room).progress;
        if stored.number() < checked.number() {
            (progress.checked, progress.rotations) = (Hex::of(checked), checked.number());
        }
        progress.named = progress.named.max(checked.number());
        Ok(())
    }
}

impl Device {
    /// Queries the encryption status of these rooms, or of all the user's rooms if `rooms` is
    /// empty. Rooms that are not encrypted, or that the user is not in, are omitted.
    pub(super) async fn seals(&self, rooms: &[&str]) -> Result<(Vec<Seal>, Sequence), Failure> {
        let asked = BoundedVec::truncated(rooms.iter().map(|room| RoomName((*room).into())).collect());
        match self.reader.ask(&ChatQuestion::Seals { rooms: asked }).await {
            Ok((ChatAnswer::Seals { seals }, sequence))
                if rooms.is_empty() || seals.iter().all(|seal| rooms.contains(&&*seal.room)) =>
            {
                Ok((seals, sequence))
            }
            Ok(_) => Err(misfit()),
            // Older rules versions do not know this query.
            Err(failure) if failure.is_rejection() => Ok((Vec::new(), Sequence(0))),
            Err(failure) => Err(failure),
        }
    }

    /// Returns the room's rotations that this device has verified.
    pub(crate) fn checked(&self, room: &str) -> Checked {
        self.keyring.room(room, |kept| kept.progress.checked.read()).unwrap_or_else(|| Checked::new(room))
    }

    /// Brings the keys, titles and local names of all the user's encrypted rooms up to date.
    pub(crate) async fn look_at_all(&self) -> Result<Vec<Seal>, Failure> {
        let (seals, _) = self.seals(&[]).await?;
        for seal in &seals {
            let is_as_it_was = self.keyring.room(&seal.room, |kept| {
                let is_titled = kept.title().is_some() || !is_drawn_name(&seal.room);
                (kept.progress.rotations, kept.progress.shares) == (seal.number, seal.shares)
                    && is_titled
                    && !kept.lacks_names()
            });
            if !is_as_it_was {
                self.catch_up_to_read(seal).await?;
            }
        }
        self.name_rooms(&seals.iter().map(|seal| &*seal.room).collect::<Vec<_>>()).await?;
        Ok(seals)
    }

    /// Like [`Device::catch_up`], but only warns about a lie, so that earlier messages stay
    /// readable.
    pub(super) async fn catch_up_to_read(&self, seal: &Seal) -> Result<(), Failure> {
        match self.catch_up(seal).await {
            Err(failure) if failure.to_string().contains(NOT_SENT) => {
                self.warn(&seal.room, &failure);
                Ok(())
            }
            // The user was removed from the room a moment ago.
            Err(failure) if failure.is_rejection() => Ok(()),
            done => done.map(drop),
        }
    }

    /// Returns the members of an encrypted room according to their own signatures. After a lie it
    /// warns, and returns the last verified roster.
    pub(crate) async fn verified_members(&self, room: &str) -> Result<Vec<Seat>, Failure> {
        match self.roster_now(room).await {
            Ok(Some(roster)) => return Ok(roster.seats),
            Err(failure) if failure.to_string().contains(NOT_SENT) => self.warn(room, &failure),
            Err(failure) if !failure.is_rejection() => return Err(failure),
            _ => {}
        }
        Ok(self.checked(room).roster().seats.clone())
    }

    fn warn(&self, room: &str, lie: &Failure) {
        self.tell_once(room, &format!("{}: {lie}", escape_name(room)));
    }

    /// Processes all of a room's key rotations and key shares up to the state in `seal`.
    pub(super) async fn catch_up(&self, seal: &Seal) -> Result<Checked, Failure> {
        let room = &*seal.room;
        let state = |kept: &KeptRoom| (kept.progress.rotations, kept.key_count(), kept.title().is_some());
        let before = self.keyring.room(room, state);
        let is_as_it_was = self.keyring.room(room, |kept| {
            (kept.progress.rotations, kept.progress.shares, kept.progress.first_key)
                == (seal.number, seal.shares, seal.first_key)
        });
        if !is_as_it_was {
            self.keyring.cache(|kept| {
                let kept = kept.room(room);
                kept.since = Some(kept.since.map_or(seal.since, |since| since.min(seal.since)));
                kept.progress.first_key = seal.first_key;
            })?;
        }
        let checked = self.take_rotations(room, seal.number).await?;
        self.check_beginning(room, &checked).await?;
        let shares = self.keyring.room(room, |kept| kept.progress.shares);
        if shares < seal.shares {
            let is_any = self.take_shares(room, &checked, (self.key(), &self.secrets()), shares).await?;
            self.keyring.cache(|kept| {
                let progress = &mut kept.room(room).progress;
                progress.shares = progress.shares.max(seal.shares);
                progress.asked = progress.asked.filter(|_| !is_any);
            })?;
        }
        if before != self.keyring.room(room, state) || !before.2 && is_drawn_name(room) {
            self.find_title(room, &checked).await?;
        }
        Ok(checked)
    }

    fn secrets(&self) -> Vec<DecryptionKey> {
        self.keyring.read(|kept| kept.secrets.iter().rev().filter_map(OwnSecret::key).collect())
    }

    /// Verifies the rotations up to `newest`, and stores their keys and their names.
    async fn take_rotations(&self, room: &str, newest: u64) -> Result<Checked, Failure> {
        let known = self.checked(room);
        let newest = newest.max(known.number());
        let founder: Option<PublicKey> = self.keyring.room(room, |kept| kept.founder.read());
        // The names of former members are only in the rotations, so those are verified again.
        let mut checked =
            if self.keyring.room(room, KeptRoom::lacks_names) { Checked::new(room) } else { known };
        while checked.number() < newest {
            let rotations = self.rotations(room, checked.number(), self.key()).await?;
            self.fetch_lacking(rotations.iter().map(|rotation| &rotation.step)).await?;
            // Another command may have given this device a new key meanwhile.
            self.keyring.reload()?;
            let (chains, after, mut names) = (self.chains(), checked.number(), self.keyring.verified_names());
            let taken = rotations.iter().try_for_each(|rotation| {
                let seats = &rotation.step.seats;
                if checked.number() == 0 && founder.is_some_and(|founder| founder != rotation.person) {
                    return Err(Stop::Lie(Lie::Fork));
                }
                if names.contradicts_any(seats) {
                    return Err(Stop::Lie(Lie::Name));
                }
                checked.take(rotation, &chains)?;
                seats.iter().for_each(|seat| names.insert(seat.person, &seat.name));
                Ok(())
            });
            if !checked.agrees_with(&self.checked(room)) {
                return Err(stopped(Stop::Lie(Lie::Fork)));
            }
            self.unwrap_keys(room, &checked, (after, &rotations), &self.secrets())?;
            self.keyring.cache(|kept| kept.keep_rotations(room, &checked, &names))?.map_err(stopped)?;
            taken.map_err(stopped)?;
        }
        Ok(checked)
    }

    /// Fetches at least one rotation after number `after`, with the room keys that were wrapped for
    /// `reader`.
    pub(super) async fn rotations(
        &self,
        room: &str,
        after: u64,
        reader: PublicKey,
    ) -> Result<Vec<Rotation>, Failure> {
        match self.reader.ask(&ChatQuestion::Rotations { room: room.into(), after, reader }).await?.0 {
            ChatAnswer::Rotations { rotations, .. } if rotations.is_empty() => Err(behind()),
            ChatAnswer::Rotations { rotations, .. } => Ok(rotations),
            _ => Err(misfit()),
        }
    }

    async fn fetch_lacking(&self, steps: impl Iterator<Item = &Step>) -> Result<(), Failure> {
        let chains = self.chains();
        let people = steps.flat_map(|step| step.lacking(&chains)).collect();
        self.fetch_lists(people).await
    }

    /// Stores the room keys that `secrets` can unwrap from the rotations after number `after`.
    pub(super) fn unwrap_keys(
        &self,
        room: &str,
        checked: &Checked,
        (after, rotations): (u64, &[Rotation]),
        secrets: &[DecryptionKey],
    ) -> Result<(), Failure> {
        let keys = (after + 1..).zip(rotations).filter_map(|(number, rotation)| {
            let (id, wrapped) = (checked.key(number)?.id, rotation.wrapped?);
            Some((number, secrets.iter().find_map(|secret| secret.unwrap_key(&id, &wrapped))?))
        });
        self.keep_keys(room, checked, keys.collect())
    }

    /// Stores the room keys that were shared with `reader` after share number `first`. Returns true
    /// if there were any such shares.
    pub(super) async fn take_shares(
        &self,
        room: &str,
        checked: &Checked,
        (reader, secrets): (PublicKey, &[DecryptionKey]),
        first: u64,
    ) -> Result<bool, Failure> {
        let mut after = first;
        loop {
            let question = ChatQuestion::SharedKeys { room: room.into(), after, reader };
            let (ChatAnswer::SharedKeys { shares }, _) = self.reader.ask(&question).await? else {
                return Err(misfit());
            };
            let Some(last) = shares.last().filter(|last| last.number > after) else {
                return Ok(after > first);
            };
            after = last.number;
            let opened = shares
                .iter()
                .filter_map(|share| secrets.iter().find_map(|key| key.open_shared(&share.sealed)));
            self.keep_keys(room, checked, opened.flatten().collect())?;
        }
    }

    /// K9: stores only keys that match their rotation's commitment, which is the same for all
    /// members.
    fn keep_keys(&self, room: &str, checked: &Checked, keys: Vec<(u64, RoomKey)>) -> Result<(), Failure> {
        self.keyring.cache(|kept| {
            for (number, key) in keys {
                if let Some(rotation) =
                    checked.key(number).filter(|rotation| rotation.commitment == key.commitment())
                {
                    kept.room(room).keep_key(&rotation.id, &key);
                }
            }
        })
    }

    /// K3: verifies that the room is the one that this device created, or the one for which its
    /// invitation link was made.
    async fn check_beginning(&self, room: &str, checked: &Checked) -> Result<(), Failure> {
        let (is_own, link) = self.keyring.room(room, |kept| (kept.is_own, kept.link()));
        if is_own {
            checked.check_founder(&self.person().await?).map_err(stopped)?;
        }
        if let Some((link, inviter)) = link {
            self.plan(room, checked).await?.0.check_link(&link, &inviter).map_err(stopped)?;
            self.keyring.cache(|kept| kept.room(room).link = Hex::default())?;
        }
        Ok(())
    }

    /// Fetches and verifies the roster that would receive the next room key. Also returns the block
    /// at which the replicas responded.
    pub(crate) async fn plan(&self, room: &str, checked: &Checked) -> Result<(Plan, Sequence), Failure> {
        for _ in 0..PLANS_TRIED {
            let (ChatAnswer::Roster { next }, sequence) =
                self.reader.ask(&ChatQuestion::Roster { room: room.into() }).await?
            else {
                return Err(misfit());
            };
            self.fetch_lacking([&next.step].into_iter()).await?;
            let mut plan = checked.plan(&next, &self.chains());
            if let Err(Stop::Behind(people)) = plan {
                self.fetch_lists(people.into_iter().collect()).await?;
                plan = checked.plan(&next, &self.chains());
            }
            if !matches!(plan, Err(Stop::Behind(_))) || next.number != checked.number() {
                let plan = plan.map_err(stopped)?;
                if self.keyring.verified_names().contradicts_any(&plan.roster().seats) {
                    return Err(stopped(Stop::Lie(Lie::Name)));
                }
                return Ok((plan, sequence));
            }
        }
        Err(behind())
    }

    /// Searches for the room's title in the first entries after each of the newest rotations.
    pub(super) async fn find_title(&self, room: &str, checked: &Checked) -> Result<(), Failure> {
        let newest = checked.number();
        for number in (newest.saturating_sub(TITLED_WITHIN) + 1..=newest).rev() {
            let Some(rotation) = checked.key(number).filter(|_| !room.starts_with('@')) else { break };
            let (is_found, has_key) = self.keyring.room(room, |kept| {
                // A title taken from an invitation link has no number, and may be outdated.
                let is_numbered = kept.title().is_some_and(|title| title.number > 0);
                (kept.progress.titled >= number && is_numbered, kept.key(&rotation.id).is_some())
            });
            if is_found {
                break;
            }
            if has_key {
                let after = Some(rotation.index.wrapping_sub(1));
                self.open_known(room, self.reader.stored_entries(room, (None, after), TITLE_WITHIN).await?.0)
                    .await?;
            }
        }
        Ok(())
    }
}
