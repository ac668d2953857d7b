//! The handle to a device's keyring, and drafts, which save many changes with one write.

use super::keyring::{Hex, KeyringData, RoomRecord};
use super::keyring_file::KeyringFile;
use super::pins::DecodedPins;
use crate::error::Error;
use crate::notice::Notice;
use outvote_sdk::{Digest, PublicKey};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The keyring file, with a cached copy of its contents.
pub struct Keyring {
    contents: Mutex<Contents>,
    pub(super) decoded_pins: Mutex<DecodedPins>,
}

struct Contents {
    data: KeyringData,
    source: Source,
}

enum Source {
    File(KeyringFile),
    /// The keyring is a draft of `original`, which had the contents `base` when the draft began.
    Draft {
        original: Arc<Keyring>,
        base: Box<KeyringData>,
    },
}

impl Keyring {
    pub(crate) fn open(
        path: PathBuf,
        cluster: Digest,
        on_notice: impl Fn(&Notice) + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        let file = KeyringFile::new(path, cluster, Box::new(on_notice));
        let keyring = Self::new(KeyringData::default(), Source::File(file));
        keyring.reload()?;
        Ok(keyring)
    }

    fn new(data: KeyringData, source: Source) -> Self {
        Self { contents: Mutex::new(Contents { data, source }), decoded_pins: Mutex::default() }
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns true if this is the keyring of the file at `path`.
    pub(crate) fn is_stored_at(&self, path: &Path) -> bool {
        matches!(&self.contents().source, Source::File(file) if file.path == path)
    }

    /// Returns the key that identifies this device's user, if it has been recorded.
    pub(crate) fn person(&self) -> Option<PublicKey> {
        self.read(|data| data.person.read())
    }

    /// Records this device's user, which never changes. Write errors are ignored, because the user
    /// can be queried again.
    pub fn record_person(&self, person: &PublicKey) {
        let _ = self.update(|data| data.person = Hex::of(person));
    }

    /// Returns how many of a room's keys this device has.
    pub fn key_count(&self, room: &str) -> usize {
        self.room(room, RoomRecord::key_count)
    }

    /// Returns the label of an invitation link, if this device created the link.
    pub fn label(&self, link: &PublicKey) -> Option<String> {
        self.read(|data| data.labels.get(&link.to_hex()).cloned())
    }

    /// Calls `read` with the cached contents.
    pub(crate) fn read<T>(&self, read: impl FnOnce(&KeyringData) -> T) -> T {
        read(&self.contents().data)
    }

    /// Calls `read` with the cached data of one room.
    pub(crate) fn room<T>(&self, room: &str, read: impl FnOnce(&RoomRecord) -> T) -> T {
        self.read(|data| read(data.rooms.get(room).map_or(&RoomRecord::default(), Deref::deref)))
    }

    /// Picks up the changes of other processes. A draft cannot do that, and fails if there are any.
    pub(crate) fn reload(&self) -> Result<(), Error> {
        let Contents { data, source } = &mut *self.contents();
        match source {
            Source::File(file) => file.reload(data),
            Source::Draft { original, base } => {
                original.reload()?;
                if original.read(|present| *present == **base) {
                    Ok(())
                } else {
                    Err(Error::pending("another process is changing this device's keys. Try again"))
                }
            }
        }
    }

    /// Changes the file, and fails if it cannot be written. The change sees the file's present
    /// content, under a lock where the file system has locks.
    pub(crate) fn update<T>(&self, change: impl FnOnce(&mut KeyringData) -> T) -> Result<T, Error> {
        let Contents { data, source } = &mut *self.contents();
        match source {
            Source::File(file) => file.update(data, change),
            // Such a change must be durable at once. The draft is then outdated, and is not saved.
            Source::Draft { original, .. } => original.update(change),
        }
    }

    /// Like [`Keyring::update`], for data that can be fetched again. If the file cannot be written,
    /// the change is kept in memory, so that rooms stay readable in a read-only directory.
    pub(crate) fn cache<T>(&self, change: impl FnOnce(&mut KeyringData) -> T) -> Result<T, Error> {
        let Contents { data, source } = &mut *self.contents();
        match source {
            Source::File(file) => file.cache(data, change),
            Source::Draft { .. } => Ok(change(data)),
        }
    }
}

/// A private copy of a keyring, which collects the changes of [`Keyring::cache`] in memory. No lock
/// is held meanwhile, so the draft is saved only if nobody else has changed the keyring.
///
/// Dropping a draft saves it too, so that work which is cancelled by a time limit still advances.
pub(crate) struct KeyringDraft(Option<Arc<Keyring>>);

impl KeyringDraft {
    /// Begins a draft, and returns it with the keyring that changes it.
    pub(crate) fn begin(original: &Arc<Keyring>) -> Result<(Self, Arc<Keyring>), Error> {
        original.reload()?;
        let data = original.read(KeyringData::clone);
        let source = Source::Draft { original: Arc::clone(original), base: Box::new(data.clone()) };
        let copy = Arc::new(Keyring::new(data, source));
        Ok((Self(Some(Arc::clone(&copy))), copy))
    }

    /// Saves all changes with one write. Returns false, and saves none, if the draft is outdated.
    pub(crate) fn save(mut self) -> Result<bool, Error> {
        self.save_once()
    }

    fn save_once(&mut self) -> Result<bool, Error> {
        let Some(copy) = self.0.take() else { return Ok(false) };
        let contents = copy.contents();
        let Source::Draft { original, base } = &contents.source else { return Ok(false) };
        if contents.data == **base {
            return Ok(original.read(|present| *present == **base));
        }
        original.cache(|present| {
            let is_current = *present == **base;
            if is_current {
                present.clone_from(&contents.data);
            }
            is_current
        })
    }
}

impl Drop for KeyringDraft {
    fn drop(&mut self) {
        // Everything in a draft can be fetched again.
        let _ = self.save_once();
    }
}

#[cfg(test)]
mod tests {
    use super::{Arc, Digest, Keyring, KeyringDraft, Source};
    use crate::store::keyring_file::Work;
    use tempfile::{TempDir, tempdir};

    /// Each call stands for another process.
    fn open(dir: &TempDir) -> Arc<Keyring> {
        Arc::new(Keyring::open(dir.path().join("keyring"), Digest::ZERO, |_| ()).unwrap())
    }

    fn work(keyring: &Keyring) -> Work {
        let Source::File(file) = &keyring.contents().source else { panic!("a draft has no file") };
        file.work
    }

    fn add_room(keyring: &Keyring, room: &str) {
        keyring.cache(|data| data.room(room).since = Some(0)).unwrap();
    }

    fn rooms(keyring: &Keyring) -> Vec<String> {
        keyring.read(|data| data.rooms.keys().cloned().collect())
    }

    #[test]
    fn a_draft_of_many_rooms_is_written_once_and_never_decoded() {
        let dir = tempdir().unwrap();
        let keyring = open(&dir);
        let (draft, copy) = KeyringDraft::begin(&keyring).unwrap();
        for room in 0..300 {
            copy.reload().unwrap();
            add_room(&copy, &room.to_string());
        }
        assert!(draft.save().unwrap());
        keyring.reload().unwrap();
        assert_eq!(work(&keyring), Work { decodes: 1, writes: 1 });
        assert_eq!(rooms(&open(&dir)).len(), 300);
    }

    #[test]
    fn the_file_is_decoded_again_only_after_another_process_has_changed_it() {
        let dir = tempdir().unwrap();
        let keyring = open(&dir);
        add_room(&keyring, "a");
        keyring.update(|data| data.notebook = 1).unwrap();
        assert_eq!(work(&keyring), Work { decodes: 1, writes: 2 });
        // This change keeps the file's length.
        open(&dir).update(|data| data.notebook = 2).unwrap();
        add_room(&keyring, "b");
        assert_eq!(work(&keyring), Work { decodes: 2, writes: 3 });
        assert_eq!(open(&dir).read(|data| (data.notebook, data.rooms.len())), (2, 2));
    }

    #[test]
    fn a_draft_never_overwrites_the_change_of_another_process() {
        let dir = tempdir().unwrap();
        let keyring = open(&dir);
        for reloads in [false, true] {
            let (draft, copy) = KeyringDraft::begin(&keyring).unwrap();
            add_room(&copy, "mine");
            add_room(&open(&dir), &format!("other {reloads}"));
            assert!(!reloads || copy.reload().is_err());
            assert!(!draft.save().unwrap());
        }
        assert_eq!(rooms(&open(&dir)), ["other false", "other true"]);
    }

    #[test]
    fn a_cancelled_draft_is_saved() {
        let dir = tempdir().unwrap();
        let (draft, copy) = KeyringDraft::begin(&open(&dir)).unwrap();
        add_room(&copy, "a");
        drop(draft);
        assert_eq!(rooms(&open(&dir)), ["a"]);
    }

    #[test]
    fn an_update_is_durable_at_once_even_in_a_draft() {
        let dir = tempdir().unwrap();
        let (draft, copy) = KeyringDraft::begin(&open(&dir)).unwrap();
        copy.update(|data| data.key_version = Some(7)).unwrap();
        assert_eq!(open(&dir).read(|data| data.key_version), Some(7));
        assert!(!draft.save().unwrap());
    }
}
