//! Creates the key with which this client becomes a new device of an existing user.

use super::state::{DeviceState, default_label};
use crate::error::{Error, ErrorKind};
use crate::notice::Notice;
use crate::session::ChatSession;
use outvote_chat_core::devices::DeviceEntry;
use outvote_sdk::unstable::directory::files;
use outvote_sdk::{KeyPair, PublicKey};
use outvote_util::clock::now_us;
use outvote_util::os;
use std::path::PathBuf;

/// The key of a new device. It is saved to disk before any request adds it to the device list.
pub(crate) struct NewDevice {
    /// The chat session that signs with the new key.
    pub(super) session: ChatSession,
    pub(super) listed: DeviceEntry,
    /// The path to which an earlier key file for the same name was moved.
    backup: Option<PathBuf>,
}

impl NewDevice {
    /// Makes a new key for a device of `person`. An earlier key for the name is moved aside.
    pub(crate) fn new(
        session: &ChatSession,
        person: &PublicKey,
        name: &str,
        label: Option<&str>,
    ) -> Result<Self, Error> {
        let identities = session.dir.identities();
        let path = identities.path(name);
        let backup = path.exists().then(|| path.with_extension(format!("{}.old", now_us())));
        if let Some(backup) = &backup {
            session.frontend.notice(&Notice::KeyReplaced { backup: backup.clone() });
            os::rename(&path, backup).map_err(|error| files::cannot("move", &path, &error))?;
        }
        let keys = KeyPair::generate()
            .map_err(|error| Error::new(ErrorKind::Storage, format!("cannot generate a key: {error}")))?;
        if !identities.save(name, &keys)? {
            return Err(Error::new(
                ErrorKind::Storage,
                "another process is creating a key for this name. Wait for it to finish",
            ));
        }
        let session = session.for_user(name);
        session.require_keyring()?.record_person(person);
        session.require_keyring()?.update(|data| data.pins.is_enforced = true)?;
        let encryption_key = session.require_keyring()?.first_encryption_key()?;
        let label = label.map_or_else(default_label, String::from);
        Ok(Self { session, listed: DeviceEntry { key: keys.public_key(), encryption_key, label }, backup })
    }

    /// Deletes the new key and restores the earlier one if the request was rejected. After any
    /// other failure the key is kept, because it may still be added to the device list.
    pub(crate) fn roll_back(&self, error: Error) -> Error {
        if error.is_rejection()
            && let Ok(sender) = self.session.sender()
        {
            let path = self.session.dir.identities().path(sender.name());
            sender.forget_identity();
            // If the rename fails, the earlier key still exists under its backup name.
            let _ = self.backup.as_ref().map(|backup| os::rename(backup, path));
        }
        error
    }

    /// Makes the new key the default identity, once the device list contains it.
    pub(crate) fn commit(self, devices: &mut DeviceState) -> Result<ChatSession, Error> {
        make_default(&self.session, devices)?;
        Ok(self.session)
    }
}

/// Marks all device list changes so far as seen, and makes this name the default identity.
pub(crate) fn make_default(session: &ChatSession, devices: &mut DeviceState) -> Result<(), Error> {
    devices.mark_reviewed(session);
    Ok(session.dir.identities().set_default(&devices.report.name)?)
}
