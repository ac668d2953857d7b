//! Requests and shares the room keys that a device did not receive through a rotation.

use super::device::Device;
use super::many_rooms::RoomStep;
use super::rotations::{stale_response, unwrap_keys};
use crate::error::Error;
use crate::session::{ChatSession, unexpected_response};
use crate::store::KeyringData;
use outvote_chat_core::sealed::{
    DecryptionKey, EncryptionStatus, KeyHistory, KeyRequest, MAX_SHARED_KEYS, RoomKey, RosterEntry, share,
};
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_sdk::protocol::{Blob, encode};
use outvote_sdk::{Digest, PublicKey};
use outvote_util::clock::now_us;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::slice;
use std::time::{Duration, Instant};

const SECOND_US: u64 = 1_000_000;
pub(crate) const DAY_US: u64 = 24 * 3600 * SECOND_US;
/// How often the progress of sharing with a recovery code is saved. Maintenance has only seconds
/// for that work, and saving after each room would rewrite the keyring each time.
const SAVE_INTERVAL: Duration = Duration::from_millis(500);

/// The devices that get room keys, and the keys that they get.
#[derive(Clone, Copy)]
pub(crate) enum Recipients<'a> {
    /// The devices that asked, as far as the roster entitles them to the keys. The replicas report
    /// the requests, so they must not be able to widen that. Unless the request comes from the user
    /// `me`, the requester's other devices and recovery codes get the same keys, because the device
    /// may be lost before it can pass them on.
    Requests { requests: &'a [KeyRequest], me: PublicKey },
    /// All devices of a member get every key that this device has.
    Member(PublicKey),
    /// One device of this person gets every key that this device has.
    Device { person: PublicKey, device: PublicKey },
    /// Each of these devices of this person gets the keys with the numbers that are listed for it.
    Gaps { person: PublicKey, gaps: &'a BTreeMap<PublicKey, Vec<u64>> },
}

impl Recipients<'_> {
    /// Returns the numbers of the keys for one device or recovery code of a member.
    fn numbers(self, entry: &RosterEntry, reader: PublicKey) -> Vec<RangeInclusive<u64>> {
        let all = 1..=u64::MAX;
        match self {
            Self::Requests { requests, me } => requests
                .iter()
                .filter(|one| one.person == entry.person && entry.keys.contains(&one.device))
                .filter(|one| one.device == reader || one.person != me)
                .map(|one| one.first.max(entry.first_key)..=one.last)
                .collect(),
            Self::Member(person) if person == entry.person => vec![all],
            Self::Device { person, device } if (person, device) == (entry.person, reader) => vec![all],
            Self::Gaps { person, gaps } if person == entry.person => {
                gaps.get(&reader).into_iter().flatten().map(|number| *number..=*number).collect()
            }
            Self::Member(_) | Self::Device { .. } | Self::Gaps { .. } => Vec::new(),
        }
    }

    /// Returns true if `reader` gets keys only because another device of its user has asked.
    fn is_unasked(self, reader: PublicKey) -> bool {
        matches!(self, Self::Requests { requests, .. } if requests.iter().all(|one| one.device != reader))
    }
}

impl Device {
    /// Returns the numbers of the room keys that this user is entitled to but this device lacks.
    pub fn missing(&self, status: &EncryptionStatus, checked: &KeyHistory) -> Vec<u64> {
        let lacks_key = |number: &u64| {
            checked
                .key(*number)
                .is_some_and(|key| self.keyring.room(&status.room, |data| data.key(&key.id).is_none()))
        };
        (status.first_key..=checked.number()).filter(lacks_key).collect()
    }

    /// K9: requests the missing room keys. The request is repeated at most once a day, unless some
    /// keys arrive.
    pub(crate) async fn request_missing(
        &self,
        session: &ChatSession,
        status: &EncryptionStatus,
    ) -> Result<(), Error> {
        let room = &*status.room;
        if !self.keyring.room(room, |data| data.may_lack_keys(status.first_key)) {
            return Ok(());
        }
        let now = now_us();
        let missing = self.missing(status, &self.checked(room));
        let Some(&first) = missing.first() else { return Ok(()) };
        let Some(&last) = missing.last() else { return Ok(()) };
        let last_request = self.keyring.room(room, |data| data.progress.last_key_request);
        if last_request.is_some_and(|(at, from, to)| now.abs_diff(at) < DAY_US && from <= first && last <= to)
        {
            return Ok(());
        }
        session.submit(None, &ChatOperation::RequestKeys { room: room.into(), first, last }).await?;
        self.keyring.update(|data| data.room(room).progress.last_key_request = Some((now, first, last)))
    }

    /// K7: answers other devices' key requests. A long-running client waits a pseudorandom time
    /// first, so that usually only one member answers.
    pub(crate) async fn answer_requests(
        &self,
        session: &ChatSession,
        status: &EncryptionStatus,
        is_long_running: bool,
    ) -> Result<(), Error> {
        let room = &*status.room;
        let state = self.keyring.room(room, |data| (status.requests, data.key_count()));
        if status.requests == 0 || self.keyring.room(room, |data| data.progress.answered == state) {
            return Ok(());
        }
        let (ChatAnswer::KeyRequests { mut requests }, _) =
            self.reader.query(&ChatQuestion::KeyRequests { room: room.into() }).await?
        else {
            return Err(unexpected_response());
        };
        let checked = self.checked(room);
        let me = self.person().await?;
        requests.retain(|request| {
            request.device != self.key()
                && !self.keys_in(room, &checked, request.first..=request.last).is_empty()
        });
        let is_due = |request: &KeyRequest| {
            let slot = u64::from(Digest::of(&encode(&(request, self.key()))).0[0]);
            !is_long_running
                || request.person == me
                || now_us().abs_diff(request.time_us) > SECOND_US + slot * 9 * SECOND_US / 255
        };
        let (due, later): (Vec<_>, Vec<_>) = requests.into_iter().partition(is_due);
        if !due.is_empty() {
            self.share(session, room, Recipients::Requests { requests: &due, me }).await?;
        }
        if later.is_empty() {
            self.keyring.update(|data| data.room(room).progress.answered = state)?;
        }
        Ok(())
    }

    fn keys_in(&self, room: &str, checked: &KeyHistory, numbers: RangeInclusive<u64>) -> Vec<(u64, RoomKey)> {
        let key =
            |number| Some((number, self.keyring.room(room, |data| data.key(&checked.key(number)?.id))?));
        (*numbers.start()..=checked.number().min(*numbers.end())).filter_map(key).collect()
    }

    /// Encrypts room keys for devices on the verified roster. Returns the number of devices.
    pub(crate) async fn share(
        &self,
        session: &ChatSession,
        room: &str,
        to: Recipients<'_>,
    ) -> Result<usize, Error> {
        // K7: a stale response could still list a removed member. Commit a no-op `Join`, and
        // require a roster at least as recent.
        let ordered = session.submit(None, &ChatOperation::Join { room: room.into() }).await?.sequence;
        let checked = self.key_state(room).await?.ok_or_else(stale_response)?.checked;
        let (plan, sequence) = self.plan(room, &checked).await?;
        if sequence < ordered {
            return Err(stale_response());
        }
        self.keyring.check_recipients(room, &checked, &plan)?;
        let own_first = self.keyring.room(room, |data| data.progress.first_key);
        let mut reached = 0;
        for entry in &plan.roster().seats {
            let mut readers: Vec<_> = plan.readers_of(entry.person).collect();
            // A device that has asked comes last, because its share ends the request.
            readers.sort_by_key(|(device, _)| !to.is_unasked(*device));
            for (device, encryption_key) in readers {
                let numbers = to.numbers(entry, device);
                if numbers.is_empty() {
                    continue;
                }
                let mut keys = self.keys_in(room, &checked, 1..=u64::MAX);
                keys.retain(|(number, _)| numbers.iter().any(|range| range.contains(number)));
                for (run, (first, last)) in batches(&keys, own_first.max(entry.first_key), checked.number()) {
                    let Some(sealed) = share(run, encryption_key).and_then(Blob::new) else { break };
                    let operation =
                        ChatOperation::ShareKeys { room: room.into(), device, first, last, sealed };
                    match session.submit(None, &operation).await {
                        // A member can list a key for which replicas accept no shares. That must
                        // not block the answers to the room's requests.
                        Err(error) if error.is_rejection() && to.is_unasked(device) => break,
                        sent => drop(sent?),
                    }
                }
                reached += 1;
            }
        }
        Ok(reached)
    }

    /// Gives a newly listed device or recovery code the keys of all rooms of its person.
    pub(crate) async fn share_all(&self, session: &ChatSession, device: PublicKey) -> Result<(), Error> {
        let person = self.person().await?;
        let notebook = self.notebook().await?;
        // K14: the pins come first. If they fail, the keys still matter, and maintenance retries.
        self.fetch_lists([person].into()).await?;
        let _ = self.pin_own_name(session).await;
        let _ = self.write_pins(session, &self.sync_rooms().await?).await;
        let mut statuses = self.sync_rooms().await?;
        statuses.sort_by_key(|status| status.room != notebook);
        let mut shared = self.keyring.read(|data| data.rooms_shared_with(device));
        statuses.retain(|status| !shared.as_ref().is_some_and(|rooms| rooms.contains(&*status.room)));
        let replaced = self.keyring.read(KeyringData::replaced_code);
        let mut saved = Instant::now();
        for status in statuses {
            // After an interrupted recovery, only the replaced code may have the room's keys.
            if let Some((code, secret)) = &replaced {
                let fetch = self.fetch_room_keys_of_code(&status.room, *code, slice::from_ref(secret));
                ignore_rejection(Box::pin(fetch).await)?;
            }
            ignore_rejection(self.share(session, &status.room, Recipients::Device { person, device }).await)?;
            let Some(rooms) = &mut shared else { continue };
            rooms.insert(status.room);
            if saved.elapsed() >= SAVE_INTERVAL {
                self.keyring.update(|data| data.record_shared(device, rooms))?;
                saved = Instant::now();
            }
        }
        // The new device has none of the notebook's notes either, so send them all again.
        self.keyring.update(|data| {
            data.synced_notes.clear();
            data.end_sharing(device);
        })
    }

    /// Gives the room keys to a recovery code whose creation was interrupted, once it is listed.
    pub(super) async fn share_with_new_code(&self, session: &ChatSession) -> Result<(), Error> {
        let Some(code) = self.keyring.read(|data| data.unshared_code.read::<PublicKey>()) else {
            return Ok(());
        };
        let is_listed = self.lists(&self.person().await?).listed().any(|(key, _)| *key == code);
        if is_listed { Box::pin(self.share_all(session, code)).await } else { Ok(()) }
    }

    /// Fetches and stores all room keys that were wrapped for, or shared with, one of the user's
    /// recovery codes.
    pub(crate) async fn fetch_keys_of_code(
        &self,
        code: PublicKey,
        secret: DecryptionKey,
    ) -> Result<(), Error> {
        let secrets = [secret];
        // K14: open the notebook first, so that every other room is verified against its pin.
        let notebook = self.notebook().await?;
        for status in self.encryption_statuses(&[&notebook]).await?.0 {
            self.catch_up_to_read(&status).await?;
            self.fetch_room_keys_of_code(&notebook, code, &secrets).await?;
        }
        let statuses = self.sync_rooms().await?;
        let others: Vec<_> = statuses.iter().filter(|status| status.room != notebook).collect();
        self.for_each_room(&others, RoomStep::FetchKeysOfCode { code, secrets: &secrets }).await?;
        // A cached change is never saved without the keys, which were cached before it.
        self.keyring.cache(|data| data.end_fetching(code))?;
        self.sync_rooms().await.map(drop)
    }

    pub(super) async fn fetch_room_keys_of_code(
        &self,
        room: &str,
        code: PublicKey,
        secrets: &[DecryptionKey],
    ) -> Result<(), Error> {
        let checked = self.checked(room);
        let mut after = 0;
        while after < checked.number() {
            let rotations = self.rotations(room, after, code).await?;
            self.store_keys(room, &checked, unwrap_keys(&checked, after, &rotations, secrets))?;
            after += rotations.len() as u64;
        }
        self.fetch_shares(room, &checked, code, secrets, 0).await?;
        self.find_title(room, &checked).await
    }
}

/// Lets work on many rooms go on after a room has refused it, as one that the user has left does.
fn ignore_rejection<T>(done: Result<T, Error>) -> Result<(), Error> {
    match done {
        Err(error) if !error.is_rejection() => Err(error),
        _ => Ok(()),
    }
}

/// Room keys with the numbers of their rotations, and the range of numbers that is declared.
type Batch<'a> = (&'a [(u64, RoomKey)], (u64, u64));

/// Splits keys into `ShareKeys` operations. A gap starts a new one, so that the missing keys stay
/// requested. Replicas accept only numbers from `floor` to `newest` and cannot see the keys, so
/// older history is declared under the number `floor`
/// (`docs/adr/encryption.md#history-is-shared-under-a-permitted-number`).
fn batches(keys: &[(u64, RoomKey)], floor: u64, newest: u64) -> Vec<Batch<'_>> {
    let runs = keys.chunk_by(|one, next| one.0 + 1 == next.0).flat_map(|run| run.chunks(MAX_SHARED_KEYS));
    let declared = runs.map(|run| (run, (run[0].0.max(floor), run[run.len() - 1].0.max(floor))));
    declared.filter(|_| floor <= newest).collect()
}
