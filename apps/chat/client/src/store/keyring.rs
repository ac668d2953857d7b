//! The keys and verified state that a device stores for encrypted rooms, in one file next to its
//! signing key.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_chat::sealed::{Checked, DecryptionKey, RoomKey, TitleLine, is_drawn_name};
use outvote_command::failure::Failure;
use outvote_command::files;
use outvote_command::output::note;
use outvote_types::{Digest, PublicKey};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

/// The contents of the keyring file, as JSON. For compatibility, fields are only ever added.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Kept {
    /// The ID of the cluster in which the rosters and device lists were verified.
    cluster: Hex,
    /// The identity key of this device's user, once it is known.
    person: Hex,
    /// This device's decryption keys, newest last.
    pub(super) secrets: Vec<OwnSecret>,
    /// The encrypted rooms, by the names under which replicas know them.
    pub(super) rooms: BTreeMap<String, KeptRoom>,
    /// The public rooms that this device has used. A public room never becomes private.
    pub(super) public: BTreeSet<String>,
    /// Each user's verified device lists, by the user's key.
    pub(super) lists: BTreeMap<String, Hex>,
    /// K13: the verified names, by key in hexadecimal.
    pub(super) names: BTreeMap<String, String>,
    /// The labels of invitation links that this device created, by the link's key.
    pub(super) labels: BTreeMap<String, String>,
    /// The index of the first unread entry in the notebook, which synchronises the user's devices.
    pub(super) notebook: u64,
    /// The notes that are already synchronised between the user's devices, by kind and room.
    pub(super) noted: BTreeMap<String, Hex>,
}

/// The secret half of one of this device's encryption keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct OwnSecret {
    secret: Hex,
    /// The creation time, in microseconds since the Unix epoch.
    pub(super) made_us: u64,
    /// True once the replicas have been seen to list the public half.
    pub(super) is_set: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct KeptRoom {
    /// The local name that the user types for a room whose ID is random.
    pub(super) name: Option<String>,
    /// True once the user has used the local name, after which it is not reassigned automatically.
    pub(super) is_typed: bool,
    /// The room's current title entry, and that entry's index.
    title: Hex,
    /// The room keys, by the ID of the rotation that introduced each.
    keys: BTreeMap<String, Hex>,
    /// The lowest entry index from which the room is known to be encrypted. Once set, it is never
    /// cleared.
    pub(super) since: Option<u64>,
    /// K3: true if this device created the room.
    pub(super) is_own: bool,
    /// K3: the key of the link through which this device joined, and the inviter that the link
    /// names.
    pub(super) link: Hex,
    /// K3: the founder of an ID-named room, as verified before the chat moved to a new cluster.
    pub(super) founder: Hex,
    pub(super) progress: Progress,
}

/// How much of a room's key history has been processed. All of this can be fetched again.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Progress {
    /// The verified key rotations. `rotations` is their number.
    pub(super) checked: Hex,
    pub(super) rotations: u64,
    /// The number of rotations whose names are stored. Older versions stored none.
    pub(super) named: u64,
    /// The number of the oldest room key that this user is entitled to.
    pub(super) first_key: u64,
    /// The room's count of key shares when this device last fetched them all.
    pub(super) shares: u64,
    /// The room's count of key requests, and this device's count of keys, when it last answered all
    /// the requests that it could.
    pub(super) answered: (u64, usize),
    /// The number of the newest rotation after which a title entry was found.
    pub(super) titled: u64,
    /// The time and the key range of this device's last key request. Cleared when some keys arrive.
    pub(super) asked: Option<(u64, u64, u64)>,
}

/// A value in its canonical encoding, as hexadecimal text.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Hex(String);

impl Hex {
    pub(super) fn of(value: &impl BorshSerialize) -> Self {
        Self(hex::encode(outvote_types::encode(value)))
    }

    pub(super) fn read<T: BorshDeserialize>(&self) -> Option<T> {
        borsh::from_slice(&hex::decode(&self.0).ok()?).ok()
    }
}

impl OwnSecret {
    pub(super) fn generate(made_us: u64) -> Self {
        Self { secret: Hex::of(DecryptionKey::generate().secret()), made_us, is_set: false }
    }

    pub(super) fn key(&self) -> Option<DecryptionKey> {
        self.secret.read().map(DecryptionKey::from_secret)
    }

    pub(super) fn encryption_key(&self) -> Option<[u8; 32]> {
        self.key().map(|key| key.encryption_key())
    }
}

impl Kept {
    pub(super) fn room(&mut self, room: &str) -> &mut KeptRoom {
        self.rooms.entry(room.into()).or_default()
    }
}

impl KeptRoom {
    /// Forgets the verified rotations, but not the founder. Replicas can announce a move at any
    /// time, and could otherwise follow it with a history that no member has signed.
    fn start_over(&mut self, room: &str) {
        let checked = std::mem::take(&mut self.progress).checked.read::<Checked>();
        if let Some(first) = checked.as_ref().and_then(|checked| checked.key(1))
            && is_drawn_name(room)
        {
            self.founder = Hex::of(&first.person);
        }
    }

    pub(super) fn key(&self, rotation: &Digest) -> Option<RoomKey> {
        self.keys.get(&rotation.to_hex())?.read().map(RoomKey::from_secret)
    }

    pub(super) fn keep_key(&mut self, rotation: &Digest, key: &RoomKey) {
        self.keys.insert(rotation.to_hex(), Hex::of(key.secret()));
    }

    /// Returns true if the names of some verified rotations have not been stored yet.
    pub(super) const fn lacks_names(&self) -> bool {
        self.progress.named < self.progress.rotations
    }

    pub(super) fn key_count(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn title(&self) -> Option<TitleLine> {
        self.title.read::<(TitleLine, u64)>().map(|(line, _)| line)
    }

    /// Returns true if a title entry at this index supersedes the known title.
    pub(super) fn is_newer_title(&self, line: &TitleLine, index: u64) -> bool {
        self.title.read::<(TitleLine, u64)>().is_none_or(|(old, at)| (old.number, at) < (line.number, index))
    }

    pub(super) fn take_title(&mut self, line: &TitleLine, index: u64) {
        if self.is_newer_title(line, index) {
            self.title = Hex::of(&(line, index));
        }
    }

    pub(super) fn link(&self) -> Option<(PublicKey, PublicKey)> {
        self.link.read()
    }
}

/// The keyring file, with a cached copy of its contents.
pub(crate) struct Keyring {
    path: PathBuf,
    cluster: Digest,
    kept: Mutex<Kept>,
    /// Whether `kept` holds changes that could not be written to the file.
    is_unsaved: AtomicBool,
}

impl Keyring {
    pub(crate) fn open(path: PathBuf, cluster: Digest) -> Result<Self, Failure> {
        let keyring = Self { path, cluster, kept: Mutex::default(), is_unsaved: AtomicBool::new(false) };
        keyring.reload()?;
        Ok(keyring)
    }

    pub(crate) fn person(&self) -> Option<PublicKey> {
        self.read(|kept| kept.person.read())
    }

    /// Records this device's user, which never changes. Write errors are ignored, because the user
    /// can be queried again.
    pub(crate) fn note_person(&self, person: &PublicKey) {
        let _ = self.update(|kept| kept.person = Hex::of(person));
    }

    /// Returns how many of a room's keys this device has.
    pub(crate) fn key_count(&self, room: &str) -> usize {
        self.room(room, KeptRoom::key_count)
    }

    /// Returns the label of an invitation link, if this device created the link.
    pub(crate) fn label(&self, link: &PublicKey) -> Option<String> {
        self.read(|kept| kept.labels.get(&link.to_hex()).cloned())
    }

    /// Calls `look` with the cached contents.
    pub(super) fn read<T>(&self, look: impl FnOnce(&Kept) -> T) -> T {
        look(&self.kept.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Calls `look` with the cached data of one room.
    pub(super) fn room<T>(&self, room: &str, look: impl FnOnce(&KeptRoom) -> T) -> T {
        self.read(|kept| look(kept.rooms.get(room).unwrap_or(&KeptRoom::default())))
    }

    /// Picks up the changes of other processes.
    pub(super) fn reload(&self) -> Result<(), Failure> {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let stored = self.load()?;
        if self.is_unsaved.load(Ordering::Relaxed) {
            kept.secrets = stored.secrets;
        } else {
            *kept = stored;
        }
        Ok(())
    }

    /// Changes the file, and fails if it cannot be written. The change sees the file's present
    /// content, under a lock where the file system has locks.
    pub(super) fn update<T>(&self, change: impl FnOnce(&mut Kept) -> T) -> Result<T, Failure> {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let _turn = self.lock_file()?;
        let before = self.load()?;
        let mut after = before.clone();
        let given = change(&mut after);
        if after != before {
            self.save(&after)?;
            self.is_unsaved.store(false, Ordering::Relaxed);
        }
        if !self.is_unsaved.load(Ordering::Relaxed) {
            *kept = after;
        }
        Ok(given)
    }

    /// Like [`Keyring::update`], for data that can be fetched again. If the file cannot be written,
    /// the change is kept in memory, so that rooms stay readable in a read-only directory.
    pub(super) fn cache<T>(&self, change: impl FnOnce(&mut Kept) -> T) -> Result<T, Failure> {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        if self.is_unsaved.load(Ordering::Relaxed) {
            return Ok(change(&mut kept));
        }
        let _turn = self.lock_file()?;
        let before = self.load()?;
        *kept = before.clone();
        let given = change(&mut kept);
        if *kept != before
            && let Err(failure) = self.save(&kept)
        {
            self.is_unsaved.store(true, Ordering::Relaxed);
            note(&format!("{failure}. Reading still works, but this command saves nothing that it learns"));
        }
        Ok(given)
    }

    fn lock_file(&self) -> Result<File, Failure> {
        let folder = self.path.parent().unwrap_or(&self.path);
        let turn = File::open(folder).map_err(|error| files::cannot("open", folder, &error))?;
        let _ = turn.lock();
        Ok(turn)
    }

    fn save(&self, kept: &Kept) -> Result<(), Failure> {
        files::replace(&self.path, &serde_json::to_vec(kept).map_err(Failure::failed)?)
    }

    fn load(&self) -> Result<Kept, Failure> {
        let text = files::read_secret(&self.path)?;
        let mut kept: Kept = serde_json::from_str(text.as_deref().unwrap_or("{}")).map_err(|why| {
            Failure::usage(format!(
                "{} is damaged: {why}. Put it back from a copy, or move it away: then your other devices and the people in \
                 your rooms hand this device what it needs to read them again",
                self.path.display()
            ))
        })?;
        if kept.cluster.read() != Some(self.cluster) {
            // A chat that moved may have gone on from an earlier state.
            kept.rooms.iter_mut().for_each(|(name, room)| room.start_over(name));
            kept.lists.clear();
            kept.names.clear();
            (kept.cluster, kept.notebook) = (Hex::of(&self.cluster), 0);
        }
        Ok(kept)
    }
}
