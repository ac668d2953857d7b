//! Implements openraft's log storage trait, keeping the log both in memory and on disk.

use crate::log_file::LogFile;
use crate::types::TypeConfig;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use openraft::{LogIdOptionExt as _, LogState, OptionalSend, RaftLogReader};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The name of the file that stores the vote.
const VOTE: &str = "vote";

type Entry = EntryOf<TypeConfig>;
type Entries = BTreeMap<u64, Entry>;

#[derive(Debug, Serialize, Deserialize)]
enum Record {
    Append(Entry),
    Truncate(u64),
}

/// The log of one member. It is never purged: runs are short.
#[derive(Clone, Debug)]
pub struct LogStore {
    entries: Arc<Mutex<Entries>>,
    file: LogFile,
}

fn encode(value: &impl Serialize) -> io::Result<Vec<u8>> {
    postcard::to_vec(value).map_err(io::Error::other)
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    postcard::from_bytes_exact(bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

impl LogStore {
    /// Loads the log from disk.
    ///
    /// # Errors
    /// Fails if the log cannot be read.
    pub fn open(folder: &Path) -> io::Result<Self> {
        let (file, records) = LogFile::open(folder)?;
        let mut entries = Entries::new();
        for record in records {
            match decode(&record)? {
                Record::Append(entry) => {
                    entries.insert(entry.log_id.index, entry);
                }
                Record::Truncate(from) => {
                    entries.split_off(&from);
                }
            }
        }
        Ok(Self { entries: Arc::new(Mutex::new(entries)), file })
    }

    fn entries(&self) -> MutexGuard<'_, Entries> {
        // A map stays valid even if a holder panicked.
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<Range: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: Range,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.entries().range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<TypeConfig>>> {
        self.file.read(VOTE).map(|bytes| decode(&bytes)).transpose()
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let last_log_id = self.entries().values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<TypeConfig>) -> io::Result<()> {
        // openraft requires votes and entries to reach the disk in the order of its calls.
        self.file.flush().await?;
        self.file.replace(VOTE, &encode(vote)?)
    }

    async fn append<Batch>(&mut self, entries: Batch, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        Batch: IntoIterator<Item = Entry> + OptionalSend,
        Batch::IntoIter: OptionalSend,
    {
        let mut records = Vec::new();
        for entry in entries {
            let record = Record::Append(entry);
            records.push(encode(&record)?);
            let Record::Append(entry) = record else { continue };
            self.entries().insert(entry.log_id.index, entry);
        }
        self.file.append(&records, Some(Box::new(move |written| callback.io_completed(written))));
        Ok(())
    }

    async fn truncate_after(&mut self, last_kept: Option<LogIdOf<TypeConfig>>) -> io::Result<()> {
        let from = last_kept.next_index();
        self.entries().split_off(&from);
        self.file.append(&[encode(&Record::Truncate(from))?], None);
        Ok(())
    }

    async fn purge(&mut self, _: LogIdOf<TypeConfig>) -> io::Result<()> {
        Ok(())
    }
}
