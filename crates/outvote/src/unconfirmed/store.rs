//! The stored requests and their limits. Each request is one file, and is also kept in memory.

use super::{Admission, Refusal};
use outvote_types::{Digest, Nonce, PublicKey, Request, decode, encode};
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
/// No file of this store is longer.
const FILE_BYTES_MAX: u64 = 128 << 10;

/// The content of one file, which has these fields in this order, encoded with Borsh.
#[derive(Debug)]
pub struct Record {
    cluster: Digest,
    /// The position in the order of arrival.
    pub order: u64,
    /// See [`Admission::account`].
    pub account: PublicKey,
    /// See [`Admission::is_shown`].
    pub is_shown: bool,
    /// The signed request.
    pub request: Request,
}

impl Record {
    /// Returns the request's session and nonce, of which the store has each pair only once.
    #[must_use]
    pub fn name(&self) -> (PublicKey, Nonce) {
        (self.request.body.session, self.request.body.nonce)
    }
}

/// One replica's unconfirmed requests, each with its subject `S`.
#[derive(Debug)]
pub struct Store<S> {
    directory: PathBuf,
    cluster: Digest,
    subject_of: fn(&Request) -> S,
    records: BTreeMap<(PublicKey, Nonce), (Arc<Record>, S)>,
    next_order: u64,
}

impl<S> Store<S> {
    /// Loads this cluster's requests. A file that cannot be read is reported and skipped, because
    /// the other replicas and the sender also have its request.
    pub(super) fn open(directory: PathBuf, cluster: Digest, subject_of: fn(&Request) -> S) -> Self {
        let paths = std::fs::read_dir(&directory).into_iter().flatten().flatten().map(|entry| entry.path());
        let mut store = Self { directory, cluster, subject_of, records: BTreeMap::new(), next_order: 0 };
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

    /// Returns the requests with their subjects, by session and then by nonce.
    pub fn iter(&self) -> impl Iterator<Item = (&Arc<Record>, &S)> {
        self.records.values().map(|(record, subject)| (record, subject))
    }

    /// Returns the request with this session and nonce.
    #[must_use]
    pub fn get(&self, session: PublicKey, nonce: Nonce) -> Option<&Record> {
        self.records.get(&(session, nonce)).map(|(record, _)| &**record)
    }

    /// Returns true if this request is stored. Its signature is compared too, so that nobody can
    /// test a guess about its content.
    pub(super) fn has(&self, request: &Request) -> bool {
        let stored = self.records.get(&(request.body.session, request.body.nonce));
        stored.is_some_and(|(record, _)| record.request == *request)
    }

    /// U7, U8: stores a request durably. `next` is its session's next nonce.
    pub(super) fn add<E>(
        &mut self,
        request: Request,
        admission: Admission,
        next: Nonce,
    ) -> Result<(), Refusal<E>> {
        let Admission { account, is_shown } = admission;
        let record = Record { cluster: self.cluster, order: self.next_order, account, is_shown, request };
        let (session, nonce) = record.name();
        // Some browsers sign the same request differently each time.
        if self.records.get(&(session, nonce)).is_some_and(|(old, _)| old.request.body == record.request.body)
        {
            return Ok(());
        }
        let follows = nonce > next && self.records.contains_key(&(session, Nonce(nonce.0 - 1)));
        // E29: the highest nonce stays an ended session's next one, so nothing would delete it.
        let is_next = nonce == next && nonce.0 != u64::MAX;
        if self.records.contains_key(&(session, nonce)) || !(is_next || follows) {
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
        self.write(&record).map_err(Refusal::Disk)?;
        self.remember(record);
        Ok(())
    }

    fn write(&self, record: &Record) -> io::Result<()> {
        if !self.directory.try_exists()? {
            std::fs::create_dir_all(&self.directory)?;
            self.directory.parent().map_or(Ok(()), fs::sync_directory)?;
        }
        let Record { cluster, order, account, is_shown, request } = record;
        let bytes = encode(&(cluster, order, account, is_shown, request));
        fs::atomic_file::replace(&self.path_of(record.name()), &bytes, 0o600)
    }

    fn remember(&mut self, record: Record) {
        self.next_order = self.next_order.max(record.order.saturating_add(1));
        let subject = (self.subject_of)(&record.request);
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

    /// Returns the requests from position `order` on, in the order of their arrival.
    #[must_use]
    pub fn since(&self, order: u64) -> Vec<Arc<Record>> {
        let all = self.records.values().map(|(record, _)| record);
        let mut records: Vec<_> = all.filter(|record| record.order >= order).cloned().collect();
        records.sort_by_key(|record| record.order);
        records
    }
}

fn fits<'a>(records: impl Iterator<Item = &'a Record>, (count_max, bytes_max): (usize, usize)) -> bool {
    let sizes = records.map(|record| record.request.encoded_bytes());
    let (count, bytes) = sizes.fold((0, 0), |(count, bytes), size| (count + 1, bytes + size));
    count <= count_max && bytes <= bytes_max
}

fn read(path: &Path) -> Result<Record, String> {
    let bytes = fs::text_file::read_bytes(path, FILE_BYTES_MAX).map_err(|error| error.to_string())?;
    let (cluster, order, account, is_shown, request) = decode(&bytes).map_err(|error| error.to_string())?;
    Ok(Record { cluster, order, account, is_shown, request })
}

/// A file that stays behind is harmless, because its request can never be executed again.
fn remove(path: &Path) {
    if let Err(error) = std::fs::remove_file(path) {
        tracing::warn!("could not delete {}: {error}", path.display());
    }
}
