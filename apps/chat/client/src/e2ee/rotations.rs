//! Verifies a room's key rotations in order (K1), and stores the room keys and the title that come
//! with them.

use super::device::Device;
use super::many_rooms::RoomStep;
use crate::error::{Error, ErrorKind, Remedy};
use crate::notice::Notice;
use crate::session::unexpected_response;
use crate::store::{Hex, KeyringData, OwnSecret, RoomRecord};
use outvote_chat_core::sealed::{
    DecryptionKey, EncryptionStatus, KeyHistory, Lie, RoomKey, RosterDiff, RosterEntry, Rotation,
    RotationPlan, TITLE_WITHIN, VerificationError, VerifiedNames, is_random_name,
};
use outvote_chat_core::{ChatAnswer, ChatQuestion, RoomName};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{BoundedVec, Sequence};
use outvote_util::clock::now_us;

/// How many of the newest rotations are searched for a title.
const TITLE_SEARCH_ROTATIONS: u64 = 8;
/// How many times a roster is fetched while its members keep changing their keys.
const ROSTER_ATTEMPTS: usize = 3;

/// Returns the retryable error for responses that reflect different points in time.
pub(crate) fn stale_response() -> Error {
    Error::pending(
        "the replicas responded with an earlier state than before, so their response is out of date. Try \
         again",
    )
}

/// Returns the error for a response that no honest replica gives.
pub(crate) fn tampering(description: &str) -> Error {
    let message = format!(
        "{description} Nothing more is sent to this room. Tell the people who run the replicas, and continue in a new room"
    );
    Error::new(ErrorKind::Tampering, message).with_remedy(Remedy::ReplaceRoom)
}

pub(crate) fn verification_failed(stop: VerificationError) -> Error {
    match stop {
        VerificationError::Behind(_) => stale_response(),
        VerificationError::Lie(description) => tampering(description.describe()),
    }
}

/// Returns the query for the encryption status of these rooms, or of all the user's rooms.
pub(crate) fn status_query(rooms: &[&str]) -> ChatQuestion {
    ChatQuestion::Seals {
        rooms: BoundedVec::truncated(rooms.iter().map(|room| RoomName((*room).into())).collect()),
    }
}

/// Returns the room keys that `secrets` can unwrap from the rotations after number `after`.
pub(super) fn unwrap_keys(
    checked: &KeyHistory,
    after: u64,
    rotations: &[Rotation],
    secrets: &[DecryptionKey],
) -> Vec<(u64, RoomKey)> {
    let keys = (after + 1..).zip(rotations).filter_map(|(number, rotation)| {
        let id = checked.key(number)?.id;
        let wrapped = rotation.wrapped?;
        Some((number, secrets.iter().find_map(|secret| secret.unwrap_key(&id, &wrapped))?))
    });
    keys.collect()
}

impl KeyringData {
    /// Stores verified rotations. Another process may have stored some meanwhile, so only a longer
    /// chain replaces the stored one, and a chain that diverges from it is a lie.
    fn store_rotations(
        &mut self,
        room: &str,
        checked: &KeyHistory,
        names: &VerifiedNames,
    ) -> Result<(), VerificationError> {
        let stored = self.room(room).progress.checked.read().unwrap_or_else(|| KeyHistory::new(room));
        if !checked.agrees_with(&stored) {
            return Err(VerificationError::Lie(Lie::Fork));
        }
        self.store_names(names.iter());
        let record = self.room(room);
        if checked.key(1).is_some_and(|first| record.has_submitted(&first.id)) {
            record.accepted.get_or_insert(0);
        }
        let progress = &mut record.progress;
        if stored.number() < checked.number() {
            progress.checked = Hex::of(checked);
            progress.rotations = checked.number();
        }
        progress.named = progress.named.max(checked.number());
        Ok(())
    }
}

impl Device {
    /// Queries the encryption status of these rooms, or of all the user's rooms if `rooms` is
    /// empty. Rooms that are not encrypted, or that the user is not in, are omitted.
    pub(crate) async fn encryption_statuses(
        &self,
        rooms: &[&str],
    ) -> Result<(Vec<EncryptionStatus>, Sequence), Error> {
        match self.reader.query(&status_query(rooms)).await {
            Ok((ChatAnswer::Seals { seals }, sequence))
                if rooms.is_empty() || seals.iter().all(|status| rooms.contains(&&*status.room)) =>
            {
                Ok((seals, sequence))
            }
            Ok(_) => Err(unexpected_response()),
            // Older rules versions do not know this query.
            Err(error) if error.is_rejection() => Ok((Vec::new(), Sequence(0))),
            Err(error) => Err(error),
        }
    }

    /// Returns the room's rotations that this device has verified.
    pub(crate) fn checked(&self, room: &str) -> KeyHistory {
        self.keyring.room(room, |data| data.progress.checked.read()).unwrap_or_else(|| KeyHistory::new(room))
    }

    /// Brings the keys, titles and local names of all the user's encrypted rooms up to date.
    pub async fn sync_rooms(&self) -> Result<Vec<EncryptionStatus>, Error> {
        let (statuses, _) = self.encryption_statuses(&[]).await?;
        if self.keyring.read(|data| data.pins.is_enforced) {
            self.read_pins(&statuses).await?;
        }
        let is_unchanged = |status: &EncryptionStatus| {
            self.keyring.room(&status.room, |data| {
                let is_titled = data.has_numbered_title() || !is_random_name(&status.room);
                (data.progress.rotations, data.progress.shares) == (status.number, status.shares)
                    && is_titled
                    && !data.lacks_names()
            })
        };
        let changed: Vec<_> = statuses.iter().filter(|status| !is_unchanged(status)).collect();
        self.for_each_room(&changed, RoomStep::CatchUp).await?;
        self.name_rooms(&statuses.iter().map(|status| &*status.room).collect::<Vec<_>>()).await?;
        Ok(statuses)
    }

    /// Like [`Device::catch_up`], but only warns about a lie, so that earlier messages stay
    /// readable.
    pub(crate) async fn catch_up_to_read(&self, status: &EncryptionStatus) -> Result<(), Error> {
        match self.catch_up(status).await {
            Err(error) if error.kind() == ErrorKind::Tampering => {
                self.warn(&status.room, &error);
                Ok(())
            }
            // The user was removed from the room a moment ago.
            Err(error) if error.is_rejection() => Ok(()),
            done => done.map(drop),
        }
    }

    /// Returns the members of an encrypted room according to their own signatures. After a lie it
    /// warns, and returns the last verified roster.
    pub async fn verified_members(&self, room: &str) -> Result<Vec<RosterEntry>, Error> {
        match self.current_roster(room).await {
            Ok(Some(roster)) => return Ok(roster.seats),
            Err(error) if error.kind() == ErrorKind::Tampering => self.warn(room, &error),
            Err(error) if !error.is_rejection() => return Err(error),
            _ => {}
        }
        Ok(self.checked(room).roster().seats.clone())
    }

    fn warn(&self, room: &str, error: &Error) {
        let notice =
            Notice::RoomTampering { room: self.keyring.room_names().of(room), reason: error.to_string() };
        self.reader.notify_once(room, &notice);
    }

    /// Processes all of a room's key rotations and key shares up to the state in `status`.
    pub(crate) async fn catch_up(&self, status: &EncryptionStatus) -> Result<KeyHistory, Error> {
        let room = &*status.room;
        let snapshot =
            |data: &RoomRecord| (data.progress.rotations, data.key_count(), data.has_numbered_title());
        let before = self.keyring.room(room, snapshot);
        // The duty to encrypt is stored at once. The rest can share the write of new rotations.
        if !self.keyring.is_encrypted(room) {
            self.store_status(status)?;
        }
        let fetched = self.fetch_rotations(status).await;
        self.store_status(status)?;
        let checked = fetched?;
        if self.keyring.room(room, |data| data.first_seen_us(&checked.id()).is_none()) {
            self.keyring.cache(|data| data.room(room).record_seen(&checked.id(), now_us()))?;
        }
        self.check_pin(room, &checked)?;
        self.check_origin(room, &checked).await?;
        let shares = self.keyring.room(room, |data| data.progress.shares);
        if shares < status.shares {
            let is_any = self.fetch_shares(room, &checked, self.key(), &self.secrets(), shares).await?;
            self.keyring.cache(|data| {
                let progress = &mut data.room(room).progress;
                progress.shares = progress.shares.max(status.shares);
                progress.last_key_request = progress.last_key_request.filter(|_| !is_any);
            })?;
        }
        if before != self.keyring.room(room, snapshot) || !before.2 && is_random_name(room) {
            self.find_title(room, &checked).await?;
        }
        Ok(checked)
    }

    fn store_status(&self, status: &EncryptionStatus) -> Result<(), Error> {
        if self.keyring.room(&status.room, |data| data.has_status(status)) {
            return Ok(());
        }
        self.keyring.cache(|data| data.room(&status.room).record_status(status))
    }

    fn secrets(&self) -> Vec<DecryptionKey> {
        self.keyring.read(|data| data.secrets.iter().rev().filter_map(OwnSecret::key).collect())
    }

    /// Verifies the rotations up to the one in `status`, and stores the room keys and member names
    /// in them. Each response takes one write.
    async fn fetch_rotations(&self, status: &EncryptionStatus) -> Result<KeyHistory, Error> {
        let room = &*status.room;
        let known = self.checked(room);
        let newest = status.number.max(known.number());
        let founder: Option<PublicKey> = self.keyring.room(room, |data| data.founder.read());
        // The names of former members are only in the rotations, so those are verified again.
        let mut checked =
            if self.keyring.room(room, RoomRecord::lacks_names) { KeyHistory::new(room) } else { known };
        while checked.number() < newest {
            let rotations = self.rotations(room, checked.number(), self.key()).await?;
            self.fetch_missing_lists(rotations.iter().map(|rotation| &rotation.step)).await?;
            // Another process may have given this device a new key meanwhile.
            self.keyring.reload()?;
            let chains = self.chains();
            let after = checked.number();
            let mut names = self.keyring.verified_names();
            let taken = rotations.iter().try_for_each(|rotation| {
                let entries = &rotation.step.seats;
                if checked.number() == 0 && founder.is_some_and(|founder| founder != rotation.person) {
                    return Err(VerificationError::Lie(Lie::Fork));
                }
                if names.contradicts_any(entries) {
                    return Err(VerificationError::Lie(Lie::Name));
                }
                checked.take(rotation, &chains)?;
                entries.iter().for_each(|entry| names.insert(entry.person, &entry.name));
                Ok(())
            });
            if !checked.agrees_with(&self.checked(room)) {
                return Err(verification_failed(VerificationError::Lie(Lie::Fork)));
            }
            self.check_pin(room, &checked)?;
            self.report_unknown_rotations(room, &checked, after, &rotations);
            let keys = unwrap_keys(&checked, after, &rotations, &self.secrets());
            let stored = self.keyring.cache(|data| {
                let record = data.room(room);
                record.record_status(status);
                record.store_verified_keys(&checked, keys);
                if checked.number() >= newest {
                    record.record_seen(&checked.id(), now_us());
                }
                data.store_rotations(room, &checked, &names)
            })?;
            stored.and(taken).map_err(verification_failed)?;
        }
        Ok(checked)
    }

    /// Fetches at least one rotation after number `after`, with the room keys that were wrapped for
    /// `reader`.
    pub(crate) async fn rotations(
        &self,
        room: &str,
        after: u64,
        reader: PublicKey,
    ) -> Result<Vec<Rotation>, Error> {
        match self.reader.query(&ChatQuestion::Rotations { room: room.into(), after, reader }).await?.0 {
            ChatAnswer::Rotations { rotations, .. } if rotations.is_empty() => Err(stale_response()),
            ChatAnswer::Rotations { rotations, .. } => Ok(rotations),
            _ => Err(unexpected_response()),
        }
    }

    async fn fetch_missing_lists(&self, steps: impl Iterator<Item = &RosterDiff>) -> Result<(), Error> {
        let chains = self.chains();
        let people = steps.flat_map(|step| step.lacking(&chains)).collect();
        self.fetch_lists(people).await
    }

    /// Stores the room keys that were shared with `reader` after share number `first`. Returns true
    /// if there were any such shares.
    pub(crate) async fn fetch_shares(
        &self,
        room: &str,
        checked: &KeyHistory,
        reader: PublicKey,
        secrets: &[DecryptionKey],
        first: u64,
    ) -> Result<bool, Error> {
        let mut after = first;
        loop {
            let query = ChatQuestion::SharedKeys { room: room.into(), after, reader };
            let (ChatAnswer::SharedKeys { shares }, _) = self.reader.query(&query).await? else {
                return Err(unexpected_response());
            };
            let Some(last) = shares.last().filter(|last| last.number > after) else {
                return Ok(after > first);
            };
            after = last.number;
            let opened = shares
                .iter()
                .filter_map(|share| secrets.iter().find_map(|key| key.open_shared(&share.sealed)));
            let keys: Vec<_> = opened.flatten().collect();
            if reader == self.key() {
                self.keyring.cache(|data| data.room(room).store_late_keys(checked, keys))?;
            } else {
                self.store_keys(room, checked, keys)?;
            }
        }
    }

    pub(super) fn store_keys(
        &self,
        room: &str,
        checked: &KeyHistory,
        keys: Vec<(u64, RoomKey)>,
    ) -> Result<(), Error> {
        self.keyring.cache(|data| data.room(room).store_verified_keys(checked, keys))
    }

    /// K3: verifies that the room is the one that this device created, or the one for which its
    /// invitation link was made.
    async fn check_origin(&self, room: &str, checked: &KeyHistory) -> Result<(), Error> {
        let (is_own, link) = self.keyring.room(room, |data| (data.is_own, data.link()));
        if is_own {
            checked.check_founder(&self.person().await?).map_err(verification_failed)?;
        }
        if let Some((link, inviter)) = link {
            self.plan(room, checked).await?.0.check_link(&link, &inviter).map_err(verification_failed)?;
            self.keyring.cache(|data| {
                let data = data.room(room);
                data.link = Hex::default();
                data.accepted = data.accepted.or(Some(0));
            })?;
        }
        Ok(())
    }

    /// Fetches and verifies the roster that would receive the next room key. Also returns the block
    /// at which the replicas responded.
    pub async fn plan(&self, room: &str, checked: &KeyHistory) -> Result<(RotationPlan, Sequence), Error> {
        for _ in 0..ROSTER_ATTEMPTS {
            let (ChatAnswer::Roster { next }, sequence) =
                self.reader.query(&ChatQuestion::Roster { room: room.into() }).await?
            else {
                return Err(unexpected_response());
            };
            self.fetch_missing_lists([&next.step].into_iter()).await?;
            let mut plan = checked.plan(&next, &self.chains());
            if let Err(VerificationError::Behind(people)) = plan {
                self.fetch_lists(people.into_iter().collect()).await?;
                plan = checked.plan(&next, &self.chains());
            }
            if !matches!(plan, Err(VerificationError::Behind(_))) || next.number != checked.number() {
                let plan = plan.map_err(verification_failed)?;
                if self.keyring.verified_names().contradicts_any(&plan.roster().seats) {
                    return Err(verification_failed(VerificationError::Lie(Lie::Name)));
                }
                return Ok((plan, sequence));
            }
        }
        Err(stale_response())
    }

    /// Searches for the room's title in the first entries after each of the newest rotations.
    pub(crate) async fn find_title(&self, room: &str, checked: &KeyHistory) -> Result<(), Error> {
        let newest = checked.number();
        // A title taken from an invitation link has no number, and may be outdated.
        let known = self.keyring.room(room, |data| {
            data.title().filter(|title| title.number > 0).map_or(0, |_| data.progress.titled)
        });
        // The first title found may be an old one, repeated by a member who missed a renaming.
        for number in (newest.saturating_sub(TITLE_SEARCH_ROTATIONS).max(known) + 1..=newest).rev() {
            let Some(rotation) = checked.key(number).filter(|_| !room.starts_with('@')) else { break };
            if self.keyring.room(room, |data| data.key(&rotation.id).is_some()) {
                let after = Some(rotation.index.wrapping_sub(1));
                self.decrypt_with_known_keys(
                    room,
                    self.reader.stored_entries(room, (None, after), TITLE_WITHIN).await?.0,
                )
                .await?;
            }
        }
        Ok(())
    }
}
