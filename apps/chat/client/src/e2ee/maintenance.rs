//! Key maintenance: renews the device's encryption key, and requests and shares room keys.

use super::device::Device;
use super::key_sharing::DAY_US;
use super::rotations::status_query;
use crate::error::Error;
use crate::notice::Notice;
use crate::session::{Changes, ChatSession};
use crate::store::{Hex, Keyring, KeyringData, OwnSecret};
use outvote_chat_core::devices::Chain;
use outvote_chat_core::sealed::{EncryptionStatus, KeyHistory, Rotation};
use outvote_chat_core::{ChatOperation, ChatQuestion, MAX_PAGE, direct_name};
use outvote_sdk::protocol::BoundedVec;
use outvote_util::clock::now_us;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// K4, K11: the lifetime of a room key, and of a device's encryption key.
pub(crate) const WEEK_US: u64 = 7 * DAY_US;
/// The time limit for one maintenance run. The next run does any remaining work.
const MAINTENANCE_TIMEOUT: Duration = Duration::from_secs(6);
/// The pause before a long-running client continues unfinished maintenance.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// After this many retries the pause doubles. They outlast the random delay of a key share (K7).
const QUICK_RETRIES: u32 = 6;
/// The longest pause. Keys expire without any change that a watch could report.
const MAX_PAUSE: Duration = Duration::from_hours(6);
/// How often the maintenance runs while too few replicas are reachable for a watch.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

impl ChatSession {
    /// Renews this device's encryption key, and requests and shares room keys. A short-lived client
    /// should call this before it exits. Errors are ignored, because the next run tries again.
    pub async fn maintain_keys(&self) {
        let _ =
            timeout(MAINTENANCE_TIMEOUT, async { maintain_keys(&self.reopen().await?, false).await }).await;
    }

    /// Like [`ChatSession::maintain_keys`], but repeats whenever a room's keys or the user's
    /// devices change. A long-running client should run this in a task.
    /// It also reports [`Notice::NoQuorum`].
    pub async fn maintain_keys_forever(&self) -> Infallible {
        tokio::select! {
            never = Box::pin(maintain_on_change(self)) => never,
            never = self.report_outages() => never,
        }
    }

    /// Like [`ChatSession::maintain_keys_forever`], but also runs `work`, which may never finish.
    pub async fn maintain_keys_during(&self, work: impl Future<Output = ()>) -> Infallible {
        let mut maintenance = Box::pin(self.maintain_keys_forever());
        tokio::select! {
            biased;
            () = work => maintenance.await,
            never = &mut maintenance => never,
        }
    }
}

async fn maintain_on_change(session: &ChatSession) -> Infallible {
    let mut changes = None;
    let mut retries = 0;
    loop {
        let keyring_changed = Keyring::changed(session.keyring().ok().flatten());
        let is_finished = matches!(maintain_keys(session, true).await, Ok(true));
        retries = if is_finished { 0 } else { retries + 1 };
        let backoff =
            RETRY_DELAY.saturating_mul(2u32.saturating_pow(u32::saturating_sub(retries, QUICK_RETRIES)));
        let pause = if is_finished { MAX_PAUSE } else { backoff.min(MAX_PAUSE) };
        if changes.is_none() {
            changes = watch_keys(session).await.ok();
        }
        let Some(changes) = &mut changes else {
            sleep(RETRY_DELAY).await;
            continue;
        };
        tokio::select! {
            () = changes.changed() => retries = 0,
            () = keyring_changed => {}
            () = sleep(pause) => {}
        }
    }
}

/// Watches the state from which the maintenance starts: the keys of all rooms, the user's devices,
/// and the notebook with its pins.
async fn watch_keys(session: &ChatSession) -> Result<Changes, Error> {
    let reader = session.reader().await?;
    let queries = match Device::of(&reader) {
        Some(device) => vec![
            status_query(&[]),
            ChatQuestion::Devices {
                people: BoundedVec::truncated(vec![device.lists(&device.person().await?).wanted()]),
            },
            ChatQuestion::Head { room: device.notebook().await? },
        ],
        None => Vec::new(),
    };
    Ok(reader.changes(queries, POLL_INTERVAL))
}

/// Returns the queries of a short-lived client's maintenance that finds nothing to do.
pub(crate) fn maintenance_queries(keyring: &Keyring) -> Vec<ChatQuestion> {
    let mut queries = vec![status_query(&[])];
    let Some(me) = keyring.person() else { return queries };
    let lists = keyring.read(|data| data.lists.get(&me.to_hex()).and_then(Hex::read::<Chain>));
    let wanted = lists.unwrap_or_else(|| Chain::new(me)).wanted();
    queries.push(ChatQuestion::Devices { people: BoundedVec::truncated(vec![wanted]) });
    let notebook = direct_name(&me, &me);
    if keyring.room(&notebook, |data| data.progress.rotations > 0) {
        let starts =
            keyring.read(|data| [Some(data.notebook), data.pins.is_enforced.then_some(data.pins.next)]);
        queries.extend(starts.into_iter().flatten().map(|from| ChatQuestion::Entries {
            room: notebook.clone(),
            before: None,
            after: Some(from.wrapping_sub(1)),
            limit: MAX_PAGE,
        }));
    }
    queries
}

/// Returns false if some of the work has failed or is not due yet, so that a later run must do it.
async fn maintain_keys(session: &ChatSession, is_long_running: bool) -> Result<bool, Error> {
    let Some(device) = Device::of(&session.reader().await?) else { return Ok(true) };
    device.keyring.reload()?;
    if session.is_upgrading().await? {
        return device.sync_rooms().await.map(|_| false);
    }
    let current = device.refresh_device_key(session).await?;
    let mut is_finished = device.report_unknown_lists().await.is_ok();
    is_finished &= device.pin_own_name(session).await.is_ok();
    let statuses = device.sync_rooms().await?;
    if device.keyring.read(|data| data.secrets.len() > 1) {
        // K11: the older secrets are deleted once the file has every key that was wrapped for them.
        device.keyring.update(|data| {
            let is_stored = |status: &EncryptionStatus| {
                data.rooms.get(&status.room).is_some_and(|room| room.progress.rotations >= status.number)
            };
            let older = data.secrets.iter().position(|secret| secret.encryption_key() == Some(current));
            let older = older.filter(|_| statuses.iter().all(is_stored));
            data.secrets.drain(..older.unwrap_or(0));
        })?;
    }
    for status in &statuses {
        // One room's failure does not block the others.
        is_finished &= device.request_missing(session, status).await.is_ok();
        is_finished &= device.answer_requests(session, status, is_long_running).await.is_ok();
        is_finished &= Box::pin(device.correct_title(session, status)).await.is_ok();
        is_finished &= status.requests == 0
            || device
                .keyring
                .room(&status.room, |data| data.progress.answered == (status.requests, data.key_count()));
    }
    is_finished &= device.share_with_new_code(session).await.is_ok();
    for deletion in device.keyring.read(|data| data.deletions.clone()) {
        let _ = Box::pin(device.finish_deletion(session, &deletion)).await;
    }
    is_finished &= device.keyring.read(|data| data.deletions.is_empty());
    is_finished &= device.write_pins(session, &statuses).await.is_ok();
    for status in &statuses {
        is_finished &= Box::pin(device.pass_on_late_keys(session, status)).await.is_ok();
    }
    if !is_long_running {
        device.exchange_notes(session).await?;
    }
    Ok(is_finished)
}

impl Keyring {
    /// Returns the encryption key of a device that is about to be added to a device list.
    pub(crate) fn first_encryption_key(&self) -> Result<[u8; 32], Error> {
        self.update(|data| {
            let (key, _) = data.next_encryption_key([0; 32], 0);
            // The device list publishes this key, so it uses up no version.
            data.key_version = Some(0);
            key
        })
    }
}

impl KeyringData {
    /// Returns the encryption key that this device should use, given the key and the version that
    /// the replicas list. Also returns a warning, once, if somebody else has set that key.
    fn next_encryption_key(&mut self, current: [u8; 32], version: u32) -> ([u8; 32], Option<Notice>) {
        let now = now_us();
        let own = self.secrets.iter_mut().find(|secret| secret.encryption_key() == Some(current));
        let is_unknown = own.map(|own| own.is_set = true).is_none() && current != [0; 32];
        // A copy of the device can put the device's own key back, but not the key's version.
        let is_ahead = self.key_version.is_some_and(|own| version > own);
        let warning = match (is_unknown, is_ahead) {
            (true, _) => Some(Notice::UnknownDeviceKey),
            (false, true) => Some(Notice::UnknownKeyChange),
            (false, false) => None,
        };
        let warning = warning.filter(|_| self.reported_version.replace(version) != Some(version));
        // A copy may have all existing secrets, so a warning forces a new one.
        let is_valid = |newest: &&OwnSecret| {
            warning.is_none() && (!newest.is_set || !is_unknown && now.abs_diff(newest.created_us) < WEEK_US)
        };
        let good = self.secrets.last().filter(is_valid).and_then(OwnSecret::encryption_key);
        let key = good.unwrap_or_else(|| {
            self.secrets.push(OwnSecret::generate(now));
            self.secrets.last().and_then(OwnSecret::encryption_key).unwrap_or_default()
        });
        let next = if key == current { version } else { version.saturating_add(1) };
        if std::mem::take(&mut self.has_moved) {
            // A copy could use the versions that an older snapshot lacks without being noticed.
            self.key_version = None;
        }
        self.key_version = self.key_version.max(Some(next));
        (key, warning)
    }
}

impl Device {
    /// K11: ensures that the replicas list an encryption key for this device that is less than a
    /// week old, and returns that key.
    ///
    /// A new key's version follows the last version that the replicas list, because the chat may
    /// have moved to a new cluster that lacks the device's latest keys.
    pub(crate) async fn refresh_device_key(&self, session: &ChatSession) -> Result<[u8; 32], Error> {
        let _renewal = session.key_renewal.lock().await;
        let person = self.person().await?;
        let listed = || {
            let lists = self.lists(&person);
            lists.key(&self.key()).map_or(([0; 32], 0), |known| (known.encryption_key, known.version))
        };
        let fetch = || self.fetch_lists([person].into());
        let is_early = self
            .reader
            .early
            .has(|query| matches!(query, ChatQuestion::Devices { .. } | ChatQuestion::Seals { .. }));
        fetch().await?;
        // Another process may have renewed the key since an early response was requested. That
        // response must neither cause a warning, nor the deletion of a secret that is still needed.
        if is_early && !self.has_only_secret_of(listed().0)? {
            self.reader.early.discard();
            fetch().await?;
        }
        let (current, version) = listed();
        // The key's secret and version are on disk before the key is submitted.
        let (key, warning) = self.keyring.update(|data| data.next_encryption_key(current, version))?;
        if let Some(warning) = warning {
            self.reader.notify_once(&format!("copy {version}"), &warning);
        }
        if key != current {
            let version = version.saturating_add(1);
            session.submit(Some(&self.keys), &ChatOperation::SetEncryptionKey { key, version }).await?;
            self.keyring.update(|data| data.next_encryption_key(key, version))?;
        }
        Ok(key)
    }

    /// Returns true if the keyring file has the secret of this encryption key, and no other.
    fn has_only_secret_of(&self, key: [u8; 32]) -> Result<bool, Error> {
        self.keyring.reload()?;
        Ok(self
            .keyring
            .read(|data| matches!(&data.secrets[..], [only] if only.encryption_key() == Some(key))))
    }

    /// K11: warns if this device's key has signed one of the verified rotations after number
    /// `after`, and the keyring has no record of it. A copy can read with a room key that it made.
    pub(crate) fn report_unknown_rotations(
        &self,
        room: &str,
        checked: &KeyHistory,
        after: u64,
        rotations: &[Rotation],
    ) {
        let own = (after + 1..).zip(rotations).filter(|(_, rotation)| rotation.device == self.key());
        let mut ids = own.filter_map(|(number, _)| Some(checked.key(number)?.id));
        // An older rotation is verified again after a move, but its key is stored by then.
        let is_known =
            |id: &_| self.keyring.room(room, |data| data.has_submitted(id) || data.key(id).is_some());
        if let Some(id) = ids.find(|id| !is_known(id)) {
            self.reader.notify_once(&format!("copy {}", id.to_hex()), &Notice::UnknownKeyChange);
        }
    }
}
