//! The stored requests and their limits. Each request is one file, and is also kept in memory.

use super::subject::Subject;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{Nonce, Request, decode, encode};
use outvote_sdk::{Digest, PublicKey};
use outvote_util::fs;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// U8: the number of requests of one device. Replicas remember the results of only that many.
const DEVICE_REQUESTS_MAX: u64 = 64;
/// U8: the number and the total size of one account's requests.
const ACCOUNT_MAX: (usize, usize) = (256, 512 << 10);
/// U8: the number and the total size of all requests.
const TOTAL_MAX: (usize, usize) = (4096, 16 << 20);
/// The number and the total size of the requests that a caller gets at once.
const SHOWN_MAX: (usize, usize) = (512, 1 << 20);
/// No file of this store is longer.
const FILE_BYTES_MAX: u64 = 128 << 10;

/// The reason why a request was not stored.
#[derive(Debug)]
pub(crate) enum Refusal {
    /// It has an invalid signature, is nested, or does not have exactly one operation.
    Invalid(outvote::replica::ApiError),
    NotADevice,
    /// Its nonce is used, belongs to another stored request, or would leave a gap.
    WrongNonce,
    /// The limit for this subject is reached.
    TooMany(&'static str),
    /// The replica's state cannot be read at the moment.
    Unavailable,
    Disk(io::Error),
}

/// The content of one file.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub(super) struct Record {
    pub(super) cluster: Digest,
    /// The position in the order of arrival.
    pub(super) order: u64,
    pub(super) account: PublicKey,
    /// Whether the sender could write in the room that the request names.
    pub(super) is_by_writer: bool,
    pub(super) request: Request,
}

impl Record {
    pub(super) fn name(&self) -> (PublicKey, Nonce) {
        (self.request.body.session, self.request.body.nonce)
    }
}

pub(super) struct Store {
    directory: PathBuf,
    records: BTreeMap<(PublicKey, Nonce), (Arc<Record>, Option<Subject>)>,
    next_order: u64,
}

impl Store {
    /// Loads this cluster's requests. A file that cannot be read is reported and skipped, because
    /// the other replicas and the sender also have its request.
    pub(super) fn open(directory: PathBuf, cluster: Digest) -> Self {
        let paths = std::fs::read_dir(&directory).into_iter().flatten().flatten().map(|entry| entry.path());
        let mut store = Self { directory, records: BTreeMap::new(), next_order: 0 };
        for path in paths.filter(|path| path.extension().is_some_and(|ending| ending == "request")) {
            match read(&path) {
                Ok(record) if record.cluster == cluster => store.remember(record),
                Ok(_) => remove(&path),
                Err(error) => tracing::warn!("skipping {}, which you can delete: {error}", path.display()),
            }
        }
        store
    }

    pub(super) fn count(&self) -> usize {
        self.records.len()
    }

    /// Returns true if this request is stored. Its signature is compared too, so that nobody can
    /// test a guess about its content.
    pub(super) fn has(&self, request: &Request) -> bool {
        let stored = self.records.get(&(request.body.session, request.body.nonce));
        stored.is_some_and(|(record, _)| record.request == *request)
    }

    /// U7, U8: stores a request durably, and sets its `order`. `next` is its session's next nonce.
    pub(super) fn add(&mut self, record: Record, next: Nonce) -> Result<(), Refusal> {
        let (session, nonce) = record.name();
        // Some browsers sign the same request differently each time.
        if self.records.get(&(session, nonce)).is_some_and(|(old, _)| old.request.body == record.request.body)
        {
            return Ok(());
        }
        let follows = nonce > next && self.records.contains_key(&(session, Nonce(nonce.0 - 1)));
        if self.records.contains_key(&(session, nonce)) || (nonce != next && !follows) {
            return Err(Refusal::WrongNonce);
        }
        if nonce.0 - next.0 >= DEVICE_REQUESTS_MAX {
            return Err(Refusal::TooMany("this device"));
        }
        let all = || self.records.values().map(|(other, _)| &**other).chain([&record]);
        if !fits(all().filter(|other| other.account == record.account), ACCOUNT_MAX) {
            return Err(Refusal::TooMany("this account"));
        }
        if !fits(all(), TOTAL_MAX) {
            return Err(Refusal::TooMany("all accounts"));
        }
        let record = Record { order: self.next_order, ..record };
        self.write(&record).map_err(Refusal::Disk)?;
        self.remember(record);
        Ok(())
    }

    fn write(&self, record: &Record) -> io::Result<()> {
        if !self.directory.try_exists()? {
            std::fs::create_dir_all(&self.directory)?;
            self.directory.parent().map_or(Ok(()), fs::sync_directory)?;
        }
        fs::atomic_file::replace(&self.path_of(record.name()), &encode(record), 0o600)
    }

    fn remember(&mut self, record: Record) {
        self.next_order = self.next_order.max(record.order.saturating_add(1));
        let subject = Subject::of(&record.request);
        self.records.insert(record.name(), (Arc::new(record), subject));
    }

    fn path_of(&self, (session, nonce): (PublicKey, Nonce)) -> PathBuf {
        self.directory.join(format!("{}-{}.request", session.to_hex(), nonce.0))
    }

    /// U10: deletes a session's requests whose nonces are used.
    pub(super) fn remove_below(&mut self, session: PublicKey, next: Nonce) {
        let used: Vec<_> =
            self.records.range((session, Nonce(0))..(session, next)).map(|(name, _)| *name).collect();
        for name in used {
            remove(&self.path_of(name));
            self.records.remove(&name);
        }
    }

    pub(super) fn sessions(&self) -> BTreeSet<PublicKey> {
        self.records.keys().map(|(session, _)| *session).collect()
    }

    /// Returns the rooms that have a message to show.
    pub(super) fn rooms(&self) -> BTreeSet<String> {
        let shown = self.records.values().filter(|(record, _)| record.is_by_writer);
        shown.filter_map(|(_, subject)| Some(subject.as_ref()?.audience()?.into())).collect()
    }

    /// Returns the requests from position `order` on, in the order of their arrival.
    pub(super) fn since(&self, order: u64) -> Vec<Arc<Record>> {
        let all = self.records.values().map(|(record, _)| record);
        let mut records: Vec<_> = all.filter(|record| record.order >= order).cloned().collect();
        records.sort_by_key(|record| record.order);
        records
    }

    /// U11: returns the messages in these rooms, with each withdrawn one replaced by its
    /// withdrawal.
    pub(super) fn shown_in(&self, rooms: &BTreeSet<String>) -> Vec<Arc<Record>> {
        let mut found = BTreeMap::new();
        let mut excluded = BTreeSet::new();
        // Each device's requests come in the order of their nonces.
        for ((device, _), (record, subject)) in &self.records {
            match subject {
                Some(Subject::Message { room, index, .. })
                    if record.is_by_writer
                        && rooms.contains(room)
                        && !excluded.contains(&(device, None))
                        && !excluded.contains(&(device, Some(room))) =>
                {
                    found.insert((device, room, index), record);
                }
                Some(Subject::Withdrawal { room, index }) => {
                    found.entry((device, room, index)).and_modify(|message| *message = record);
                }
                Some(Subject::Exclusion { room }) => {
                    excluded.insert((device, room.as_ref()));
                }
                _ => {}
            }
        }
        fair_share(found.into_values().collect())
    }
}

/// Returns as many records as fit into a response, oldest first. Accounts that have used the least
/// of it go first, so that none can crowd out the others.
fn fair_share(mut records: Vec<&Arc<Record>>) -> Vec<Arc<Record>> {
    records.sort_by_key(|record| record.order);
    let mut used = BTreeMap::<PublicKey, usize>::new();
    let mut ranked = Vec::new();
    for record in records {
        let share = used.entry(record.account).or_default();
        *share += record.request.encoded_bytes().max(SHOWN_MAX.1 / SHOWN_MAX.0);
        ranked.push((*share, record));
    }
    ranked.sort_by_key(|(share, _)| *share);
    let mut shown = Vec::new();
    let mut bytes = 0;
    for (_, record) in ranked.into_iter().take(SHOWN_MAX.0) {
        bytes += record.request.encoded_bytes();
        shown.extend((bytes <= SHOWN_MAX.1).then(|| Arc::clone(record)));
    }
    shown.sort_by_key(|record| record.order);
    shown
}

fn fits<'a>(records: impl Iterator<Item = &'a Record>, (count_max, bytes_max): (usize, usize)) -> bool {
    let sizes = records.map(|record| record.request.encoded_bytes());
    let (count, bytes) = sizes.fold((0, 0), |(count, bytes), size| (count + 1, bytes + size));
    count <= count_max && bytes <= bytes_max
}

fn read(path: &Path) -> Result<Record, String> {
    let bytes = fs::text_file::read_bytes(path, FILE_BYTES_MAX).map_err(|error| error.to_string())?;
    decode(&bytes).map_err(|error| error.to_string())
}

/// A file that stays behind is harmless, because its request can never be executed again.
fn remove(path: &Path) {
    if let Err(error) = std::fs::remove_file(path) {
        tracing::warn!("could not delete {}: {error}", path.display());
    }
}
