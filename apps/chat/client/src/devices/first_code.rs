//! Gives a user their first recovery code, and keeps each new code in a file until it is saved.
//!
//! The file is written before the code is listed, so no interruption loses the code. A program
//! without a terminal never has to print it.

use super::state::DeviceState;
use crate::error::Error;
use crate::send_queue::flush;
use crate::session::ChatSession;
use crate::store::RECOVERY_CODE;
use outvote_chat_core::ChatOperation;
use outvote_chat_core::devices::{Chain, RecoveryCode};
use outvote_sdk::PublicKey;
use outvote_sdk::unstable::directory::files;
use outvote_util::os::Lock;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

const LOCK_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The right to list a new recovery code. Two processes would replace each other's codes.
pub(super) struct CodeLock {
    _lock: Lock,
}

impl ChatSession {
    /// Returns the path of the file that holds the user's recovery code until they have saved it.
    pub fn recovery_code_file(&self) -> Result<PathBuf, Error> {
        Ok(self.identity()?.file.with_extension(RECOVERY_CODE))
    }

    /// Returns the recovery code that the user has not saved yet, if there is one.
    pub fn unsaved_recovery_code(&self) -> Result<Option<RecoveryCode>, Error> {
        Ok(files::read_secret(&self.recovery_code_file()?)?.and_then(|text| RecoveryCode::parse(&text)))
    }

    /// Returns the key of the recovery code that the user has not saved yet, if there is one.
    pub fn unsaved_recovery_key(&self) -> Result<Option<PublicKey>, Error> {
        Ok(self.unsaved_recovery_code()?.map(|code| code.keys().public_key()))
    }

    /// Waits for the outcome of a device list that an earlier run has left, and returns true if
    /// there was one. Until then, a new recovery code is refused.
    pub async fn settle_device_list(&self) -> Result<bool, Error> {
        let is_pending = self.has_pending_device_list();
        if is_pending {
            self.with_deadline(Box::pin(flush(self))).await?;
        }
        Ok(is_pending)
    }

    /// An outbox that is missing or unreadable sends nothing, and must not prevent a recovery.
    fn has_pending_device_list(&self) -> bool {
        let waiting = self.sender().ok().and_then(|sender| sender.waiting().ok()).unwrap_or_default();
        waiting
            .iter()
            .any(|bytes| matches!(ChatOperation::decode(bytes), Ok(ChatOperation::SetDevices { .. })))
    }

    /// A pending list would win, and a new code would overwrite the only copy of that list's code.
    pub(super) fn require_no_pending_list(&self) -> Result<(), Error> {
        if self.has_pending_device_list() {
            return Err(Error::refused(
                "an earlier change of your devices is still pending, so no new recovery code was created. \
                 Finish that change with `outvote chat devices code`",
            ));
        }
        Ok(())
    }

    /// Waits until no other process is listing a new code.
    pub(super) async fn lock_codes(&self) -> Result<CodeLock, Error> {
        let path = self.recovery_code_file()?.with_added_extension("lock");
        let lock = Lock::dedicated(&path).map_err(|error| files::cannot("create", &path, &error))?;
        while matches!(lock.try_lock(), Err(fs::TryLockError::WouldBlock)) {
            tokio::time::sleep(LOCK_POLL_INTERVAL).await;
        }
        self.require_keyring()?.reload()?;
        Ok(CodeLock { _lock: lock })
    }

    /// Gives a listed code the room keys that it still lacks.
    async fn finish_listed_code(&self) -> Result<(), Error> {
        let Some(key) = self.unshared_code()? else { return Ok(()) };
        if DeviceState::of(self).await?.chain.listed().any(|(listed, _)| *listed == key) {
            self.with_deadline(Box::pin(self.share_room_keys(key))).await?;
        }
        Ok(())
    }

    /// Runs `listing`, which submits a device list with `code`. That list may be committed after
    /// this process has ended, so the code and the task of sharing the room keys are stored first.
    /// `old` is the code that a recovery cancels.
    pub(super) async fn list_new_code(
        &self,
        _lock: &CodeLock,
        code: &RecoveryCode,
        old: Option<&RecoveryCode>,
        listing: impl Future<Output = Result<bool, Error>>,
    ) -> Result<(), Error> {
        self.require_no_pending_list()?;
        // The keyring has room for one such task, and the earlier code stays if this list fails. A
        // recovery checks this itself, because its device may not be listed yet.
        if old.is_none() {
            Box::pin(self.finish_listed_code()).await.map_err(|error| {
                Error::refused(format!(
                    "no new recovery code was created, because the last one may still lack room keys: {error}"
                ))
            })?;
        }
        let keyring = self.require_keyring()?;
        let key = code.keys().public_key();
        let earlier_code = self.unsaved_recovery_code()?;
        let earlier_sharing = keyring.update(|data| data.begin_replacing(old, key))?;
        self.store_recovery_code(code)?;
        // The list revokes the saved code, so backups need the user's keys again.
        remove(&self.identity()?.recoverable_marker())?;
        let listed = listing.await.map(drop);
        if listed.as_ref().is_err_and(Error::is_rejection) {
            match earlier_code {
                Some(earlier) => self.store_recovery_code(&earlier)?,
                None => self.delete_recovery_code_file()?,
            }
            keyring.update(|data| data.cancel_replacing(key, earlier_sharing))?;
        }
        listed
    }

    /// Returns true if a listed code still lacks room keys from this device, or exists only in its
    /// file. The user has shown that they have `used`.
    pub(super) fn has_unfinished_code(&self, chain: &Chain, used: PublicKey) -> Result<bool, Error> {
        let unfinished = [self.unshared_code()?, self.unsaved_recovery_key()?.filter(|key| *key != used)];
        Ok(chain.listed().any(|(key, _)| unfinished.contains(&Some(*key))))
    }

    /// Writes a new recovery code to its file, where it stays until the user has saved it.
    fn store_recovery_code(&self, code: &RecoveryCode) -> Result<(), Error> {
        Ok(files::replace(&self.recovery_code_file()?, format!("{code}\n").as_bytes())?)
    }

    /// Deletes the file with the recovery code.
    fn delete_recovery_code_file(&self) -> Result<(), Error> {
        remove(&self.recovery_code_file()?)
    }

    /// Returns the key of the recovery code that still waits for the user's room keys.
    fn unshared_code(&self) -> Result<Option<PublicKey>, Error> {
        Ok(self.keyring()?.and_then(|keyring| keyring.read(|data| data.unshared_code.read())))
    }

    /// Creates a recovery code if the user has none, except in a demo. Returns the code unless the
    /// user has already saved one. A code that this returns works, and opens the user's rooms.
    pub async fn ensure_recovery_code(&self) -> Result<Option<RecoveryCode>, Error> {
        if self.dir.committee()?.committee.demo {
            return Ok(None);
        }
        let lock = self.lock_codes().await?;
        self.settle_device_list().await?;
        let mut devices = DeviceState::of(self).await?;
        let code = match self.unsaved_recovery_code()? {
            Some(code) => code,
            None if has_code(&devices.chain) => return Ok(None),
            None => RecoveryCode::generate(),
        };
        let key = code.keys().public_key();
        if !has_code(&devices.chain) {
            devices.list_code(self, &lock, &code).await?;
        } else if devices.chain.key(&key).is_none() {
            // The device list with this code has not been committed, so the earlier code counts.
            return Ok(None);
        }
        if self.unshared_code()? == Some(key) {
            self.with_deadline(Box::pin(self.share_room_keys(key))).await?;
        }
        Ok(Some(code))
    }

    /// Deletes the file with the recovery code that has this key, after the user has saved the code
    /// elsewhere. Once it has the room keys, backups of a replica here leave out the user's keys.
    pub fn confirm_recovery_code_saved(&self, key: PublicKey) -> Result<(), Error> {
        // Another process may have stored a newer code, which the user has not seen.
        if self.unsaved_recovery_key()?.is_some_and(|stored| stored != key) {
            return Ok(());
        }
        self.delete_recovery_code_file()?;
        if self.unshared_code()?.is_none() {
            files::replace(&self.identity()?.recoverable_marker(), b"")?;
        }
        Ok(())
    }

    /// Returns true if the user should be asked whether to create a recovery code, which happens
    /// only once and never in a demo.
    pub async fn should_ask_for_recovery_code(&self) -> Result<bool, Error> {
        let keyring = self.require_keyring()?;
        let is_settled = self.dir.committee()?.committee.demo
            || keyring.read(|data| data.was_asked_for_code)
            || self.is_upgrading().await?;
        if is_settled {
            return Ok(false);
        }
        let chain = DeviceState::of(self).await?.chain;
        let me = self.device_key()?;
        if has_code(&chain) || !chain.listed().any(|(key, _)| *key == me) {
            return Ok(false);
        }
        keyring.update(|data| !std::mem::replace(&mut data.was_asked_for_code, true))
    }

    /// Deletes an unsaved code that was replaced or removed, and tells backups whether the user has
    /// a code outside this directory that opens their rooms.
    pub(super) fn update_recovery_files(&self, chain: &Chain) -> Result<(), Error> {
        let path = self.recovery_code_file()?;
        let unsaved = self.unsaved_recovery_key()?;
        if unsaved.is_some() {
            // Another process records a new code in the keyring before it writes the file.
            self.require_keyring()?.reload()?;
        }
        let unshared = self.unshared_code()?;
        let record = unsaved.and_then(|key| chain.key(&key));
        let was_never_listed = unsaved.is_some() && record.is_none();
        let is_abandoned = was_never_listed && has_code(chain) && unshared != unsaved;
        if is_abandoned || record.is_some_and(|record| record.struck.is_some()) {
            remove(&path)?;
        }
        let marker = self.identity()?.recoverable_marker();
        let opens_rooms = chain.listed().any(|(key, record)| record.is_code && Some(*key) != unshared);
        let is_saved = was_never_listed || !path.exists();
        let is_being_replaced = unshared.is_some() && self.has_pending_device_list();
        match (opens_rooms && is_saved && !is_being_replaced, marker.exists()) {
            (true, false) => Ok(files::replace(&marker, b"")?),
            (false, true) => remove(&marker),
            _ => Ok(()),
        }
    }
}

fn has_code(chain: &Chain) -> bool {
    chain.listed().any(|(_, record)| record.is_code)
}

fn remove(path: &Path) -> Result<(), Error> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(files::cannot("remove", path, &error).into())
        }
        _ => Ok(()),
    }
}
