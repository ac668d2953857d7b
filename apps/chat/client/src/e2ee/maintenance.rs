//! Background key maintenance, which runs after each command and periodically during long-running
//! ones.

use super::Device;
use super::keyring::{Keyring, OwnSecret};
use crate::speaker::Speaker;
use outvote_chat::ChatOperation;
use outvote_command::failure::Failure;
use outvote_command::time_words::{DAY_US, now_us};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// K11: the lifetime of a device's encryption key.
const WEEK_US: u64 = 7 * DAY_US;
/// The time limit for maintenance after a command's result. The next command does any remaining
/// work.
const AFTERWARDS: Duration = Duration::from_secs(6);
/// How often a long-running command runs the maintenance.
const TEND_EVERY: Duration = Duration::from_secs(2);

/// Runs the maintenance after a command that reached the replicas. Errors are ignored, because the
/// next command tries again.
pub(crate) async fn after_command(speaker: &Speaker) {
    let _ = timeout(AFTERWARDS, async { tend(&speaker.anew().await?, false).await }).await;
}

/// Runs the maintenance periodically, forever.
pub(crate) async fn keep_tending(speaker: &Speaker) -> std::convert::Infallible {
    loop {
        let _ = tend(speaker, true).await;
        sleep(TEND_EVERY).await;
    }
}

async fn tend(speaker: &Speaker, stays: bool) -> Result<(), Failure> {
    let Some(device) = Device::of(&speaker.reader().await?) else { return Ok(()) };
    device.keyring.reload()?;
    let current = device.wake(speaker).await?;
    // The next command tries again.
    let _ = device.pin_own_name(speaker).await;
    let seals = device.look_at_all().await?;
    if device.keyring.read(|kept| kept.secrets.len() > 1) {
        // K11: the older secrets are deleted once the file has every key that was wrapped for them.
        device.keyring.update(|kept| {
            let is_stored = |seal: &outvote_chat::sealed::Seal| {
                kept.rooms.get(&seal.room).is_some_and(|room| room.progress.rotations >= seal.number)
            };
            let older = kept.secrets.iter().position(|secret| secret.encryption_key() == Some(current));
            let older = older.filter(|_| seals.iter().all(is_stored));
            kept.secrets.drain(..older.unwrap_or(0));
        })?;
    }
    for seal in &seals {
        // Ignore errors, so that one room's failure does not block the others.
        let _ = device.request_missing(speaker, seal).await;
        let _ = device.answer_requests(speaker, seal, stays).await;
    }
    if stays { Ok(()) } else { device.exchange_notes(speaker).await }
}

impl Keyring {
    /// Returns the encryption key of a device that is about to be added to a device list.
    pub(crate) fn first_encryption_key(&self) -> Result<[u8; 32], Failure> {
        self.next_encryption_key([0; 32]).map(|(key, _)| key)
    }

    /// Returns the encryption key that this device should use, given that the replicas list
    /// `current`. The flag is true if this device lacks the secret for `current`. The returned
    /// key's secret is already on disk.
    fn next_encryption_key(&self, current: [u8; 32]) -> Result<([u8; 32], bool), Failure> {
        self.update(|kept| {
            let now = now_us();
            let own = kept.secrets.iter_mut().find(|secret| secret.encryption_key() == Some(current));
            let is_strange = own.map(|own| own.is_set = true).is_none() && current != [0; 32];
            let is_good =
                |newest: &&OwnSecret| !newest.is_set || !is_strange && now.abs_diff(newest.made_us) < WEEK_US;
            let good = kept.secrets.last().filter(is_good).and_then(OwnSecret::encryption_key);
            let key = good.unwrap_or_else(|| {
                kept.secrets.push(OwnSecret::generate(now));
                kept.secrets.last().and_then(OwnSecret::encryption_key).unwrap_or_default()
            });
            (key, is_strange && good.is_none())
        })
    }
}

impl Device {
    /// K11: ensures that the replicas list an encryption key for this device that is less than a
    /// week old, and returns that key.
    pub(super) async fn wake(&self, speaker: &Speaker) -> Result<[u8; 32], Failure> {
        let person = self.person().await?;
        self.fetch_lists([person].into()).await?;
        let (current, version) = self
            .lists(&person)
            .key(&self.key())
            .map_or(([0; 32], 0), |known| (known.encryption_key, known.version));
        let (key, is_strange) = self.keyring.next_encryption_key(current)?;
        if is_strange {
            self.tell_once(
                "copy",
                "was this folder put back from a backup? Then all is well. If not, a copy of it was used elsewhere: \
                 `outvote chat devices` strikes a device off",
            );
        }
        if key != current {
            let operation = ChatOperation::SetEncryptionKey { key, version: version.saturating_add(1) };
            speaker.submit(Some(&self.keys), &operation).await?;
            self.keyring.next_encryption_key(key)?;
        }
        Ok(key)
    }
}
