//! Fetches and verifies the user's own device lists, and signs the next list.

use crate::error::{Error, ErrorKind, Remedy};
use crate::session::{ChatSession, LastReview, Reader, unexpected_response};
use crate::store::{DEVICES, KeyringData};
use outvote_chat_core::devices::{
    Chain, DeviceChainError, DeviceEntry, DeviceList, DeviceRecord, DeviceRefusal, MAX_CODES, MAX_DEVICES,
    OwnDevices,
};
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_sdk::protocol::{BoundedVec, encode};
use outvote_sdk::unstable::directory::files;
use outvote_sdk::{KeyPair, PublicKey};
use outvote_util::clock::now_us;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::sleep;

/// The polling interval while waiting for another device or for the replicas.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// How many polls may miss a change that was just committed. Slow replicas may not have executed it
/// yet.
pub(crate) const MAX_POLLS: u32 = 50;

/// How many times a device list change is attempted while concurrent changes keep committing first.
const MAX_ATTEMPTS: u32 = 5;

/// The user's devices: the replicas' response, and the locally verified chain of device lists.
pub struct DeviceState {
    /// The replicas' report on the user and their devices.
    pub report: OwnDevices,
    /// The verified device lists.
    pub chain: Chain,
    pub(super) last_review: LastReview,
}

impl DeviceState {
    /// Fetches and verifies the current user's devices.
    pub async fn of(session: &ChatSession) -> Result<Self, Error> {
        session.sender()?;
        let reader = session.reader().await?;
        match reader.own_devices().await? {
            Some(report) => Self::verify(session, &reader, report).await,
            None => {
                session.require_newest_rules().await?;
                Err(Error::new(ErrorKind::Directory, "the key in this directory is not a device of any user")
                    .with_remedy(Remedy::LinkDevice))
            }
        }
    }

    /// K2: continues from the lists that were verified here before, so that replicas can neither
    /// undo one nor assign this device to another person.
    pub async fn verify(session: &ChatSession, reader: &Reader, report: OwnDevices) -> Result<Self, Error> {
        let (chain, last_review) = session
            .stored_device_lists()
            .unwrap_or_else(|| (Chain::new(report.person), LastReview::default()));
        let pinned = session.keyring()?.and_then(|keyring| keyring.person());
        if chain.person() != report.person || pinned.is_some_and(|person| person != report.person) {
            return Err(device_tampering("the replicas claim that this device belongs to somebody else"));
        }
        let mut devices = Self { report, chain, last_review };
        if session.has_inherited_lists() {
            devices.verify_after_move(session, reader).await?;
        } else if devices.chain.number() != devices.report.number {
            catch_up(session, reader, &mut devices.chain, devices.report.number).await?;
            devices.save(session);
        }
        // In a read-only directory, the next call tries again.
        let _ = session.update_recovery_files(&devices.chain);
        let _ = devices.wipe_if_revoked(session);
        Ok(devices)
    }

    /// Erases the drafts and the private titles of a device that was revoked. Its keys stay,
    /// because a recovery override can add the device again.
    fn wipe_if_revoked(&self, session: &ChatSession) -> Result<(), Error> {
        let me = session.identity()?.keys.public_key();
        if self.chain.key(&me).is_none_or(|record| record.struck.is_none()) {
            return Ok(());
        }
        if !session.drafts()?.is_empty() {
            session.save_drafts(&BTreeMap::new())?;
        }
        session.require_keyring()?.update(KeyringData::forget_texts)
    }

    /// H40: verifies the lists from their start, because a successor may lack the latest ones.
    async fn verify_after_move(&mut self, session: &ChatSession, reader: &Reader) -> Result<(), Error> {
        let old = std::mem::replace(&mut self.chain, Chain::new(self.report.person));
        catch_up(session, reader, &mut self.chain, self.report.number).await?;
        // A new list must not count as reviewed because a lost one had its number.
        let new_use = self.chain.code_uses().iter().find(|used| !old.code_uses().contains(used));
        let known = new_use.map_or(self.chain.number(), |used| used.list.saturating_sub(1));
        self.last_review.0 = self.last_review.0.min(known);
        self.save(session);
        Ok(())
    }

    /// Returns the number of the last device list that the user reviewed on this device, and the
    /// time of that review in microseconds since the Unix epoch.
    pub const fn last_review(&self) -> (u32, u64) {
        self.last_review
    }

    /// Records that the user has seen all changes of the device list so far.
    pub fn mark_reviewed(&mut self, session: &ChatSession) {
        self.last_review = (self.chain.number(), now_us());
        self.save(session);
    }

    /// Saves the verified lists. Errors are ignored, because the lists are then simply verified and
    /// reported again next time.
    pub(crate) fn save(&self, session: &ChatSession) {
        let _ = self.try_save(session);
    }

    fn try_save(&self, session: &ChatSession) -> Result<(), Error> {
        let is_inherited = session.has_inherited_lists();
        if is_inherited && let Some((old, _)) = session.stored_device_lists() {
            session.require_keyring()?.update(|data| data.removals.remember_revoked(&old))?;
        }
        files::replace(&session.user_file(DEVICES)?, &encode(&(&self.chain, self.last_review)))?;
        if is_inherited {
            session.require_keyring()?.update(|data| data.has_inherited_lists = false)?;
        }
        session.update_recovery_files(&self.chain)
    }

    /// Builds the next device list with `next`, signs it with `signer` (or else this device), and
    /// submits it. Returns true if the list took effect, and false if it awaits a second device's
    /// signature.
    pub(crate) async fn change(
        &mut self,
        session: &ChatSession,
        signer: Option<&KeyPair>,
        next: impl Fn(&Chain) -> Result<DeviceList, Error>,
    ) -> Result<bool, Error> {
        let reader = match signer {
            Some(signer) => session.reader_with(signer).await?,
            None => session.reader().await?,
        };
        let mut tries = 0;
        loop {
            let list = next(&self.chain)?;
            if signer.is_none() {
                // K11: the record comes first, so that a crash cannot cause a warning about a copy.
                session.require_keyring()?.cache(|data| data.signed_lists.record(&list))?;
            }
            let operation = ChatOperation::SetDevices { list };
            let done = match signer {
                Some(signer) => session.execute_plain(Some(signer), &operation).await,
                None => session.execute_plain(Some(&session.identity()?.keys), &operation).await,
            };
            tries += 1;
            let has_taken_effect = match done {
                Ok((ChatAnswer::DevicesSet { waits: true, .. }, _)) => return Ok(false),
                Ok((ChatAnswer::DevicesSet { .. }, _)) => true,
                Ok(_) => return Err(unexpected_response()),
                Err(error) if error.has_code(DeviceRefusal::ListChanged.code()) && tries < MAX_ATTEMPTS => {
                    false
                }
                Err(error) => return Err(error),
            };
            let number = self.chain.number() + 1;
            let caught_up = catch_up(session, &reader, &mut self.chain, number).await;
            if has_taken_effect {
                // The list is committed, so succeed even if reading it back failed.
                self.save(session);
                return Ok(true);
            }
            caught_up?;
        }
    }
}

/// Returns the error for a response that only more than `f` lying replicas can have signed.
pub(crate) fn device_tampering(claim: impl std::fmt::Display) -> Error {
    Error::new(
        ErrorKind::DeviceTampering,
        format!(
            "{claim}. Too many replicas are lying: tell the people who run them, and change no devices until \
         that is fixed"
        ),
    )
}

/// Fetches and verifies device lists until `chain` has all of them and has reached at least number
/// `least`.
pub(crate) async fn catch_up(
    session: &ChatSession,
    reader: &Reader,
    chain: &mut Chain,
    least: u32,
) -> Result<(), Error> {
    let clusters = session.clusters()?;
    let mut polls = 0;
    while polls < MAX_POLLS {
        let before = chain.number();
        let people = BoundedVec::new(vec![chain.wanted()]).unwrap_or_default();
        let (ChatAnswer::Devices { people }, _) = reader.query(&ChatQuestion::Devices { people }).await?
        else {
            return Err(unexpected_response());
        };
        let report = people.first().ok_or_else(unexpected_response)?;
        match chain.extend(report, &clusters) {
            Ok(()) if chain.number() >= least.max(report.number) => return Ok(()),
            Ok(()) if chain.number() > before => continue,
            Ok(()) | Err(DeviceChainError::Older) => sleep(POLL_INTERVAL).await,
            Err(broken) => return Err(device_tampering(broken)),
        }
        polls += 1;
    }
    Err(Error::new(ErrorKind::Unavailable, format!("{}. Try again", DeviceChainError::Older))
        .with_remedy(Remedy::CheckCluster))
}

/// Builds the next device list from the keys that pass `is_kept`, plus the new devices and codes.
/// This device also gives itself a label if it has none.
pub(crate) fn next_list(
    chain: &Chain,
    me: PublicKey,
    is_kept: impl Fn(&PublicKey, &DeviceRecord) -> bool,
    mut devices: Vec<DeviceEntry>,
    codes: Vec<DeviceEntry>,
) -> Result<DeviceList, Error> {
    if chain.key(&me).is_some_and(|record| record.label.is_empty() && is_kept(&me, record)) {
        devices.push(DeviceEntry { label: default_label(), ..DeviceEntry::again(me) });
    }
    chain.next(is_kept, devices, codes).map_err(|_| device_limit())
}

pub(crate) fn device_limit() -> Error {
    let message = format!("you can have 1 to {MAX_DEVICES} devices and up to {MAX_CODES} recovery codes");
    Error::invalid_input(message).with_remedy(Remedy::RemoveDevice)
}

/// Returns true if a key is on the current device list.
pub(crate) const fn is_listed(_: &PublicKey, record: &DeviceRecord) -> bool {
    record.struck.is_none()
}

/// Returns the default device label. Everybody in the chat can see it, so it does not include the
/// host name.
pub(crate) fn default_label() -> String {
    let system = match std::env::consts::OS {
        "linux" => "Linux",
        "macos" => "a Mac",
        other => other,
    };
    format!("Terminal on {system}")
}

impl ChatSession {
    /// Returns true if the stored device lists were verified in an earlier cluster.
    pub(super) fn has_inherited_lists(&self) -> bool {
        self.keyring().ok().flatten().is_some_and(|keyring| keyring.read(|data| data.has_inherited_lists))
    }

    /// Fetches and verifies the device lists of any user.
    pub async fn devices_of(&self, person: PublicKey) -> Result<Chain, Error> {
        let mut chain = Chain::new(person);
        catch_up(self, &self.reader().await?, &mut chain, 0).await?;
        Ok(chain)
    }
}
