//! Reads and changes the keyring file, which several processes may use at once.

use super::json_file::to_json;
use super::keyring::KeyringData;
use crate::error::{Error, ErrorKind};
use crate::notice::Notice;
use outvote_sdk::Digest;
use outvote_sdk::unstable::directory::files;
use outvote_util::os::Lock;
use std::path::PathBuf;

/// The keyring file. Its methods take the caller's copy of the contents, and keep that up to date.
pub(super) struct KeyringFile {
    pub(super) path: PathBuf,
    cluster: Digest,
    /// The text from which the copy was last taken. Comparing it is much cheaper than decoding the
    /// file, and unlike a modification time, it cannot miss another process's change.
    text: Option<String>,
    /// Whether the copy holds changes that could not be written to the file.
    is_unsaved: bool,
    on_notice: Box<dyn Fn(&Notice) + Send + Sync>,
    #[cfg(test)]
    pub(super) work: Work,
}

/// Counts the expensive steps.
#[cfg(test)]
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Work {
    pub(super) decodes: usize,
    pub(super) writes: usize,
}

impl KeyringFile {
    pub(super) fn new(path: PathBuf, cluster: Digest, on_notice: Box<dyn Fn(&Notice) + Send + Sync>) -> Self {
        Self {
            path,
            cluster,
            text: None,
            is_unsaved: false,
            on_notice,
            #[cfg(test)]
            work: Work::default(),
        }
    }

    /// Picks up the changes of other processes.
    pub(super) fn reload(&mut self, data: &mut KeyringData) -> Result<(), Error> {
        let text = self.read()?;
        if self.text.as_ref() == Some(&text) {
            return Ok(());
        }
        let stored = self.decode(&text)?;
        if self.is_unsaved {
            data.secrets = stored.secrets;
        } else {
            *data = stored;
        }
        self.text = Some(text);
        Ok(())
    }

    /// Changes the file's present contents, and fails if they cannot be written.
    pub(super) fn update<T>(
        &mut self,
        data: &mut KeyringData,
        change: impl FnOnce(&mut KeyringData) -> T,
    ) -> Result<T, Error> {
        let _lock = self.lock()?;
        self.reload(data)?;
        let stored = if self.is_unsaved { Some(self.decode(&self.read()?)?) } else { None };
        let before = stored.as_ref().unwrap_or(data);
        let mut after = before.clone();
        let result = change(&mut after);
        if after != *before {
            self.save(&after)?;
            *data = after;
        }
        Ok(result)
    }

    /// Like `update`, but keeps the change in `data` if the file cannot be written.
    pub(super) fn cache<T>(
        &mut self,
        data: &mut KeyringData,
        change: impl FnOnce(&mut KeyringData) -> T,
    ) -> Result<T, Error> {
        if self.is_unsaved {
            return Ok(change(data));
        }
        let _lock = self.lock()?;
        self.reload(data)?;
        let before = data.clone();
        let result = change(data);
        if *data != before
            && let Err(error) = self.save(data)
        {
            self.is_unsaved = true;
            (self.on_notice)(&Notice::KeysNotSaved { reason: error.to_string() });
        }
        Ok(result)
    }

    fn lock(&self) -> Result<Lock, Error> {
        let folder = self.path.parent().unwrap_or(&self.path);
        let lock = Lock::for_path(folder).map_err(|error| files::cannot("open", folder, &error))?;
        let _ = lock.lock();
        Ok(lock)
    }

    fn save(&mut self, data: &KeyringData) -> Result<(), Error> {
        #[cfg(test)]
        {
            self.work.writes += 1;
        }
        let text = to_json(&self.path, data)?;
        files::replace(&self.path, text.as_bytes())?;
        self.text = Some(text);
        self.is_unsaved = false;
        Ok(())
    }

    fn read(&self) -> Result<String, Error> {
        Ok(files::read_secret(&self.path)?.unwrap_or_else(|| "{}".into()))
    }

    fn decode(&mut self, text: &str) -> Result<KeyringData, Error> {
        #[cfg(test)]
        {
            self.work.decodes += 1;
        }
        let data: KeyringData = serde_json::from_str(text).map_err(|error| {
            Error::new(
                ErrorKind::Directory,
                format!(
                    "{} is damaged: {error}. Move it away, or restore it from a copy. If you move the file \
                     away, your other devices and the members of your rooms will share the room keys \
                     with this device again",
                    self.path.display()
                ),
            )
        })?;
        Ok(if data.cluster.read() == Some(self.cluster) { data } else { data.carry_over(&self.cluster) })
    }
}
