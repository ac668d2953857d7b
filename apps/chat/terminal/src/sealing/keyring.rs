//! What a device keeps for sealed rooms, in one file beside its key.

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

/// The file's JSON. Fields are only ever added.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Kept {
    /// The cluster in which rosters and lists were checked.
    cluster: Hex,
    /// Whose device this is, once the chat has said it.
    person: Hex,
    /// This device's own, the newest last.
    pub(super) secrets: Vec<OwnSecret>,
    /// The sealed rooms, by their names in the log.
    pub(super) rooms: BTreeMap<String, KeptRoom>,
    /// The public rooms that were used here. A room stays public.
    pub(super) public: BTreeSet<String>,
    /// Each person's lists of devices as far as they are checked, by key.
    pub(super) lists: BTreeMap<String, Hex>,
    /// K13: the verified names, by key in hexadecimal.
    pub(super) names: BTreeMap<String, String>,
    /// What the links that were made here are for, by key.
    pub(super) labels: BTreeMap<String, String>,
    /// The index behind the last entry of the notebook that was read.
    pub(super) notebook: u64,
    /// The notes that all own devices have, by kind and room.
    pub(super) noted: BTreeMap<String, Hex>,
}

/// The secret half of an encryption key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct OwnSecret {
    secret: Hex,
    /// When it was made, microseconds since the Unix epoch.
    pub(super) made_us: u64,
    /// Whether the chat was seen to have it.
    pub(super) is_set: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct KeptRoom {
    /// What is typed for a room whose name in the log is random.
    pub(super) name: Option<String>,
    /// Whether that name was used here: from then on it stays.
    pub(super) is_typed: bool,
    /// The title line that counts, and its index.
    title: Hex,
    /// The room keys, by their rotations' ids.
    keys: BTreeMap<String, Hex>,
    /// The lowest index at which it was seen sealed. Once it is known to be, it stays so.
    pub(super) since: Option<u64>,
    /// K3: whether it was opened here.
    pub(super) is_own: bool,
    /// K3: the link by which this device came, and who made it by the link's word.
    pub(super) link: Hex,
    /// K3: the founder of an ID-named room, as verified before the chat moved to a new cluster.
    pub(super) founder: Hex,
    pub(super) progress: Progress,
}

/// How far a room's log was taken. All of it can be had again.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Progress {
    /// The rotations that are checked, and how many they are.
    pub(super) checked: Hex,
    pub(super) rotations: u64,
    /// The number of rotations whose names are stored. Older versions stored none.
    pub(super) named: u64,
    /// The number of the oldest key that this person may have.
    pub(super) first_key: u64,
    /// The room's count of shares when all were taken.
    pub(super) shares: u64,
    /// Its count of requests, and that of the keys here, when all were answered that could be.
    pub(super) answered: (u64, usize),
    /// The newest rotation behind which a title was found.
    pub(super) titled: u64,
    /// When this device asked for keys, and for which, unless some were shared since.
    pub(super) asked: Option<(u64, u64, u64)>,
}

/// Something in its canonical encoding.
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

    /// Whether a title line at this index goes before the one that is known.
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

/// The file, and what it said last.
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

    /// No key changes its person. It can be asked for again, so it need not be written.
    pub(crate) fn note_person(&self, person: &PublicKey) {
        let _ = self.update(|kept| kept.person = Hex::of(person));
    }

    /// How many keys of a room are here.
    pub(crate) fn key_count(&self, room: &str) -> usize {
        self.room(room, KeptRoom::key_count)
    }

    /// What the link with this key is for, if it was made here.
    pub(crate) fn label(&self, link: &PublicKey) -> Option<String> {
        self.read(|kept| kept.labels.get(&link.to_hex()).cloned())
    }

    /// Looks at what is known.
    pub(super) fn read<T>(&self, look: impl FnOnce(&Kept) -> T) -> T {
        look(&self.kept.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The same for one room.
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
