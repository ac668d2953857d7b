//! Creates recovery codes, and restores a user's name with one.

use super::first_code::CodeLock;
use super::new_device::{NewDevice, make_default};
use super::state::{DeviceState, catch_up, device_tampering, is_listed, next_list};
use crate::e2ee::Device;
use crate::error::{Error, Remedy};
use crate::session::ChatSession;
use outvote_chat_core::devices::{
    Chain, CodeOwner, DeviceEntry, DeviceRecord, DeviceRefusal, MAX_DEVICES, RecoveryCode,
};
use outvote_sdk::PublicKey;

impl DeviceState {
    /// Replaces the user's recovery codes with `code`. Call [`ChatSession::share_room_keys`] next.
    /// The code stays in a file until [`ChatSession::confirm_recovery_code_saved`].
    pub async fn replace_recovery_code(
        &mut self,
        session: &ChatSession,
        code: &RecoveryCode,
    ) -> Result<(), Error> {
        let lock = session.lock_codes().await?;
        self.list_code(session, &lock, code).await
    }

    pub(super) async fn list_code(
        &mut self,
        session: &ChatSession,
        lock: &CodeLock,
        code: &RecoveryCode,
    ) -> Result<(), Error> {
        let me = session.sender()?.key();
        let is_kept = |key: &PublicKey, record: &DeviceRecord| is_listed(key, record) && !record.is_code;
        let next =
            |chain: &Chain| next_list(chain, me, is_kept, Vec::new(), vec![code.listed(&chain.person())]);
        session.list_new_code(lock, code, None, Box::pin(self.change(session, None, next))).await
    }

    /// Finds the owner of a recovery code, and verifies their device lists. The flag is false for a
    /// code from an older version, which cannot prove who its owner is.
    pub async fn of_recovery_code(session: &ChatSession, code: &RecoveryCode) -> Result<(Self, bool), Error> {
        session.require_newest_rules().await?;
        let reader = session.reader_with(&code.keys()).await?;
        let Some(report) = reader.own_devices().await? else {
            return Err(Error::refused(
                "this chat does not know that recovery code: compare it with your paper copy. The code \
                 may also be for another chat",
            ));
        };
        // K2: lists that were verified in this directory before are never undone.
        let owner = session.for_user(&report.name);
        let stored =
            owner.stored_device_lists().filter(|_| !owner.has_inherited_lists()).map(|(chain, _)| chain);
        let mut chain = stored
            .filter(|chain| chain.person() == report.person)
            .unwrap_or_else(|| Chain::new(report.person));
        catch_up(session, &reader, &mut chain, report.number).await?;
        let is_proven = match code.owner(&chain) {
            CodeOwner::Proven => true,
            CodeOwner::Unproven => false,
            _ => {
                return Err(device_tampering(
                    "the replicas claim that this recovery code belongs to a person who did not make it",
                ));
            }
        };
        Ok((Self { report, chain, last_review: (0, 0) }, is_proven))
    }
}

/// A request to restore a user's name in this directory with a recovery code.
pub struct Recovery<'a> {
    code: &'a RecoveryCode,
    new_code: Option<&'a RecoveryCode>,
    revokes_others: bool,
}

impl<'a> Recovery<'a> {
    /// Prepares a recovery with `code`, which `new_code` replaces if given. `revokes_others` also
    /// revokes all other devices and codes.
    pub const fn new(
        code: &'a RecoveryCode,
        new_code: Option<&'a RecoveryCode>,
        revokes_others: bool,
    ) -> Self {
        Self { code, new_code, revokes_others }
    }

    /// Adds this directory to the `devices` of the code's owner, and returns a session for the
    /// restored user. Call [`Recovery::restore_room_keys`] with that session next. A new code stays
    /// in a file until [`ChatSession::confirm_recovery_code_saved`].
    pub async fn add_this_device(
        &self,
        session: &ChatSession,
        devices: &mut DeviceState,
        label: Option<&str>,
    ) -> Result<ChatSession, Error> {
        let user_session = session.for_user(&devices.report.name);
        if self.new_code.is_some() {
            // A new device key has its own outbox, in which an earlier attempt would not show.
            user_session.require_no_pending_list()?;
        }
        if self.list_old_key(&user_session, devices).await? {
            return make_default(&user_session, devices).map(|()| user_session);
        }
        let new_device = NewDevice::new(session, &devices.report.person, &devices.report.name, label)?;
        match self.list(&new_device.session, devices, new_device.listed.clone()).await {
            Ok(()) => new_device.commit(devices),
            Err(error) => Err(new_device.roll_back(error)),
        }
    }

    /// Fetches the room keys that were encrypted for the code, and shares them with the new code.
    /// If there is a new code, [`ChatSession::maintain_keys`] finishes this after an interruption.
    pub async fn restore_room_keys(&self, session: &ChatSession) -> Result<(), Error> {
        let device = Device::for_session(session).await?;
        let restored =
            device.fetch_keys_of_code(self.code.keys().public_key(), self.code.decryption_key()).await;
        match self.new_code {
            Some(code) => restored.and(session.share_room_keys(code.keys().public_key()).await),
            None => restored,
        }
    }

    /// Adds this directory's existing key to the device list again, if the user ever had that key.
    /// Returns true if the key is now listed. Reusing the key preserves its age, which counts in
    /// recovery overrides.
    async fn list_old_key(
        &self,
        user_session: &ChatSession,
        devices: &mut DeviceState,
    ) -> Result<bool, Error> {
        let Some(key) =
            user_session.sender().map(|sender| sender.key()).ok().filter(|key| devices.chain.ever_had(key))
        else {
            return Ok(false);
        };
        let is_current = |key: &PublicKey| devices.chain.listed().any(|(listed, _)| listed == key);
        let was_listed = is_current(&key);
        let is_code_listed = is_current(&self.code.keys().public_key());
        let keeps_all = !self.revokes_others || devices.chain.listed().count() == 2;
        // Nothing needs to change: the user is only testing the code.
        if was_listed && is_code_listed && keeps_all && self.new_code.is_none() {
            return Ok(true);
        }
        match self.list(user_session, devices, DeviceEntry::again(key)).await {
            Err(error) if !was_listed && error.has_code(DeviceRefusal::Outvoted.code()) => Ok(false),
            done => done.map(|()| true),
        }
    }

    /// Signs a device list that includes `device` with the recovery code, and submits it from that
    /// device.
    async fn list(
        &self,
        user_session: &ChatSession,
        devices: &mut DeviceState,
        device: DeviceEntry,
    ) -> Result<(), Error> {
        let keys = self.code.keys();
        let code_key = keys.public_key();
        let is_kept = |key: &PublicKey, record: &DeviceRecord| {
            !self.revokes_others && is_listed(key, record) && *key != code_key
        };
        let next = |chain: &Chain| {
            let code = self
                .new_code
                .map_or_else(|| DeviceEntry::again(code_key), |code| code.listed(&chain.person()));
            chain.next(is_kept, vec![device.clone()], vec![code]).map_err(|_| {
                let message = format!(
                    "you have reached the limit of {MAX_DEVICES} devices. Remove one from a device that \
                     is already linked, or remove all others as part of the recovery"
                );
                Error::refused(message).with_remedy(Remedy::RemoveDevice)
            })
        };
        let Some(new_code) = self.new_code else {
            return devices.change(user_session, Some(&keys), next).await.map(drop);
        };
        let lock = user_session.lock_codes().await?;
        // A second new code would overwrite the only copy of the first, or of its predecessor.
        if user_session.has_unfinished_code(&devices.chain, code_key)? {
            return Err(Error::refused(
                "this directory already has a new recovery code that is not saved yet or lacks room keys. \
                 Finish it with `outvote chat devices code`, or recover without a new code",
            ));
        }
        let listing = Box::pin(devices.change(user_session, Some(&keys), next));
        user_session.list_new_code(&lock, new_code, Some(self.code), listing).await
    }
}
