//! What was asked under an identity and has no outcome yet, in a file beside its key.
//!
//! It is written before anything of it is sent. Whatever ends this program, the next command sends
//! the same requests under the same nonces again, so that each is executed once. Several commands
//! may run at a time: the file says who has which nonce.

use crate::failure::Failure;
use crate::files;
use crate::identities::{Identity, OUTBOX};
use crate::output::note;
use outvote_types::Digest;
use outvote_types::limits::NONCE_WINDOW;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Entries that wait at most.
const ENTRIES_MAX: usize = 1_000;
/// Bytes of the file at most: so many of the longest operations.
const BYTES_MAX: u64 = 256 << 20;
/// For so long after an outcome, slow replicas may not know yet that its nonce is used up.
const SETTLING_S: u64 = 60;
/// How long another command has the file as a rule.
const TURN: Duration = Duration::from_secs(1);
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// One operation that has no outcome yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// Names it in this file.
    pub(crate) id: u64,
    /// The nonce of its request; none as long as the replicas have not said where the session
    /// stands.
    pub(crate) nonce: Option<u64>,
    /// When it was asked, seconds since the Unix epoch.
    since_s: u64,
    /// The secret key of who signs it as its author, if that is not the identity.
    #[serde(default, with = "hexadecimal", skip_serializing_if = "Vec::is_empty")]
    pub(crate) author: Vec<u8>,
    /// Its bytes.
    #[serde(with = "hexadecimal")]
    pub(crate) operation: Vec<u8>,
}

impl Entry {
    /// For how long it has waited.
    pub(crate) fn age(&self) -> Duration {
        Duration::from_secs(now_s().saturating_sub(self.since_s))
    }
}

/// Where a session stands, as the replicas said at some time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Standing {
    /// All nonces below it are used up.
    pub(crate) next: u64,
    asked_s: u64,
}

impl Standing {
    /// What replicas say who were asked after this moment.
    pub(crate) const fn new(next: u64, asked_s: u64) -> Self {
        Self { next, asked_s }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Content {
    /// How many entries there were so far.
    entries: u64,
    /// All nonces below it are used up, as the latest outcome showed.
    next: u64,
    /// When that came, seconds since the Unix epoch.
    settled_s: u64,
    /// In the order in which they were asked.
    waiting: Vec<Entry>,
}

/// The file of one identity in one cluster.
#[derive(Debug)]
pub(crate) struct KeptRequests {
    path: PathBuf,
    key_file: PathBuf,
    name: String,
    /// What could not be written, for as long as this command lasts.
    unwritten: Mutex<Option<Unwritten>>,
}

/// What the file said last, and what it was to say then.
#[derive(Debug)]
struct Unwritten {
    said: Content,
    wanted: Content,
}

impl KeptRequests {
    pub(crate) fn of(identity: &Identity, cluster: &Digest) -> Self {
        Self {
            // Nonces belong to a key and a cluster.
            path: identity.file_about(cluster, OUTBOX),
            key_file: identity.file.clone(),
            name: identity.name.clone(),
            unwritten: Mutex::default(),
        }
    }

    /// Keeps an operation, under a nonce if it is known where the session stands; its name here.
    pub(crate) fn add(
        &self,
        author: Vec<u8>,
        operation: Vec<u8>,
        standing: Option<&Standing>,
    ) -> Result<u64, Failure> {
        let id = self.update(|content| {
            if content.waiting.len() >= ENTRIES_MAX {
                return None;
            }
            content.entries += 1;
            let id = fresh_id(content);
            content.waiting.push(Entry { id, nonce: None, since_s: now_s(), author, operation });
            if let Some(standing) = standing {
                content.number(standing);
            }
            Some(id)
        })?;
        id.ok_or_else(|| {
            Failure::failed(format!(
                "{ENTRIES_MAX} things that you asked as {} wait already, and no more are kept: this was not sent. `outvote doctor` says \
                 what is wrong with the cluster",
                self.name
            ))
        })
    }

    /// All that waits, in order, with nonces as far as the session's window goes, and the first
    /// nonce that is not used up.
    pub(crate) fn number(&self, standing: &Standing) -> Result<(u64, Vec<Entry>), Failure> {
        self.update(|content| (content.number(standing), content.waiting.clone()))
    }

    /// An entry has its outcome under this nonce, which it used up or not. Says whether it still
    /// waited here.
    pub(crate) fn settle(&self, id: u64, nonce: Option<u64>, is_used_up: bool) -> Result<bool, Failure> {
        self.update(|content| {
            if let Some(nonce) = nonce.filter(|_| is_used_up) {
                content.used_up_below(nonce + 1);
            }
            let before = content.waiting.len();
            // One that got another nonce meanwhile is on its way again.
            content.waiting.retain(|entry| entry.id != id || entry.nonce != nonce);
            content.waiting.len() < before
        })
    }

    /// Whether this entry still waits; without one, whether any does.
    pub(crate) fn waits(&self, id: Option<u64>) -> Result<bool, Failure> {
        self.update(|content| content.waiting.iter().any(|entry| id.is_none_or(|id| entry.id == id)))
    }

    /// Another program's request was executed under the nonce of this entry, which never will be:
    /// it gets another. None if it does not wait any more.
    pub(crate) fn displace(&self, entry: &Entry, standing: &Standing) -> Result<Option<Entry>, Failure> {
        self.update(|content| {
            content.used_up_below(standing.next);
            // Another command may have seen to it already.
            let kept = content.waiting.iter_mut().find(|kept| kept.id == entry.id)?;
            if kept.nonce == entry.nonce {
                kept.nonce = None;
            }
            content.number(standing);
            content.waiting.iter().find(|kept| kept.id == entry.id).cloned()
        })
    }

    /// Forgets all of it, with the key that it belongs to.
    pub(crate) fn remove(&self) {
        // What is not there need not be removed.
        let _ = std::fs::remove_file(&self.path);
        let _ = std::fs::remove_file(&self.key_file);
    }

    fn update<T>(&self, change: impl FnOnce(&mut Content) -> T) -> Result<T, Failure> {
        let _turn = self.lock()?;
        let mut unwritten = self.unwritten.lock().unwrap_or_else(PoisonError::into_inner);
        let said = match (self.read(), &*unwritten) {
            (Err(_), Some(earlier)) => earlier.said.clone(),
            (said, _) => said?,
        };
        // Other commands may have written meanwhile: theirs stays.
        let mut content = match &*unwritten {
            Some(earlier) => earlier.on_top_of(&said),
            None => said.clone(),
        };
        let given = change(&mut content);
        if content == said {
            *unwritten = None;
            return Ok(given);
        }
        let text = serde_json::to_string(&content).map_err(Failure::failed)?;
        let written = files::replace(&self.path, text.as_bytes());
        if let (Err(failure), None) = (&written, &*unwritten) {
            note(&format!("{failure}. This is sent all the same, and lost if there is no agreement now"));
        }
        *unwritten = written.is_err().then_some(Unwritten { said, wanted: content });
        Ok(given)
    }

    fn read(&self) -> Result<Content, Failure> {
        if !files::is_there(&self.path)? {
            return Ok(Content::default());
        }
        serde_json::from_str(&files::read(&self.path, BYTES_MAX)?).map_err(|error| {
            Failure::usage(format!(
                "{} is damaged: {error}. It holds what was not agreed on yet: put it back from a copy, or remove it and look \
                 (`outvote chat history`) what is missing",
                self.path.display()
            ))
        })
    }

    /// The command that has locked the key file has its turn.
    fn lock(&self) -> Result<File, Failure> {
        let file =
            File::open(&self.key_file).map_err(|error| files::cannot("open", &self.key_file, &error))?;
        let since = Instant::now();
        while file.try_lock().is_err() {
            if since.elapsed() >= TURN {
                note(&format!("another outvote uses the identity `{}`: waiting for it", self.name));
                file.lock().map_err(|error| files::cannot("lock", &self.key_file, &error))?;
                break;
            }
            std::thread::sleep(LOOK_EVERY);
        }
        Ok(file)
    }
}

impl Unwritten {
    /// What was to be changed, in what the file says now.
    fn on_top_of(&self, now: &Content) -> Content {
        let has = |all: &[Entry], entry: &Entry| all.iter().any(|other| other.id == entry.id);
        let (said, wanted) = (&self.said.waiting, &self.wanted.waiting);
        let is_settled = |entry: &&Entry| has(said, entry) && !has(wanted, entry);
        let kept = now.waiting.iter().filter(|entry| !is_settled(entry));
        let kept = kept.map(|entry| wanted.iter().find(|wanted| wanted.id == entry.id).unwrap_or(entry));
        let added = wanted.iter().filter(|entry| !has(said, entry) && !has(&now.waiting, entry));
        Content {
            entries: now.entries.max(self.wanted.entries),
            next: now.next.max(self.wanted.next),
            settled_s: now.settled_s.max(self.wanted.settled_s),
            waiting: kept.chain(added).cloned().collect(),
        }
    }
}

/// A name that no entry has, also none that another command could not write yet.
fn fresh_id(content: &Content) -> u64 {
    // Numbers that JSON keeps. Without random bytes the count has to do.
    getrandom::u64().map_or(content.entries, |random| random >> 12)
}

impl Content {
    fn used_up_below(&mut self, next: u64) {
        self.next = self.next.max(next);
        self.settled_s = now_s();
    }

    /// Gives each entry without a nonce the lowest free one, and says which is the first that is
    /// not used up.
    fn number(&mut self, standing: &Standing) -> u64 {
        // What came of it lately the replicas may not have known when they were asked. Later their
        // word counts, also where it is lower: a cluster that was put back from copies would
        // otherwise wait for ever for what is missing.
        let is_recent = self.settled_s.saturating_add(SETTLING_S) >= standing.asked_s;
        let next = if is_recent { standing.next.max(self.next) } else { standing.next };
        let mut free: Vec<u64> = (next..next.saturating_add(NONCE_WINDOW))
            .filter(|nonce| self.waiting.iter().all(|entry| entry.nonce != Some(*nonce)))
            .rev()
            .collect();
        for entry in self.waiting.iter_mut().filter(|entry| entry.nonce.is_none()) {
            entry.nonce = free.pop();
        }
        next
    }
}

pub(crate) fn now_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

mod hexadecimal {
    use serde::de::Error;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&hex::encode(bytes))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        hex::decode(String::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}
