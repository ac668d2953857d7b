//! Tests that a rewrite erases deleted rows, and never changes the database's contents (C24).

use outvote_storage::{Change, StateOptions, StateStore};
use std::collections::BTreeMap;
use std::fs;
use std::ops::Bound::{Included, Unbounded};
use std::path::PathBuf;
use std::time::Duration;

const TABLES: [&str; 3] = ["added", "blocks", "state"];
const ROWS: u32 = 20_000;
const SECRET: &[u8] = b"a deleted secret";

type Rows = BTreeMap<(&'static str, Vec<u8>), Vec<u8>>;

/// A database, and the rows that it must have.
struct Modelled {
    store: StateStore,
    rows: Rows,
    path: PathBuf,
    _directory: tempfile::TempDir,
}

impl Modelled {
    fn new(rows: u32) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("state.redb");
        let store = StateStore::open(&path, StateOptions::default()).unwrap();
        let mut new = Self { store, rows: Rows::new(), path, _directory: directory };
        new.write("blocks", 0..rows, Some(b"a block"));
        new.write("state", rows..rows + 2000, Some(&SECRET.repeat(100)));
        new.write("state", 0..rows, Some(b"a value"));
        new.write("state", rows..rows + 2000, None);
        new
    }

    fn write(&mut self, table: &'static str, keys: impl Iterator<Item = u32>, value: Option<&[u8]>) {
        let keys: Vec<_> = keys.map(u32::to_be_bytes).collect();
        let changes: Vec<_> = keys.iter().map(|key| Change { table, key, value }).collect();
        self.store.commit_all(|batch| batch.add_sorted(&changes)).unwrap();
        for key in keys {
            match value {
                Some(value) => self.rows.insert((table, key.into()), value.into()),
                None => self.rows.remove(&(table, key.into())),
            };
        }
    }

    fn copy_all(&mut self) {
        while !self.store.poll_rewrite().unwrap() {
            self.store.continue_rewrite();
        }
    }

    fn has_secret(&self) -> bool {
        fs::read(&self.path).unwrap().windows(SECRET.len()).any(|bytes| bytes == SECRET)
    }

    fn draft(&self) -> PathBuf {
        self.path.with_added_extension("new")
    }

    /// Opens the file as a process would find it after this one was killed.
    fn assert_survives_a_crash(&self) {
        assert!(rows_of(&StateStore::open_scratch(&self.path).unwrap()) == self.rows);
    }
}

fn rows_of(store: &StateStore) -> Rows {
    let mut rows = Rows::new();
    for table in TABLES {
        let mut next = Some(Vec::new());
        while let Some(from) = next {
            let page = store.range(table, Included(&from), Unbounded).unwrap();
            rows.extend(page.entries.into_iter().map(|(key, value)| ((table, key), value)));
            next = page.next;
        }
    }
    rows
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with locks that allow reading an open database")]
fn a_rewrite_erases_deleted_rows_and_keeps_the_commits_between_its_steps() {
    let mut database = Modelled::new(ROWS);
    let reader = database.store.reader();
    let before = database.store.disk_bytes();
    assert!(database.has_secret());
    for step in 0_u32.. {
        let is_copied = database.store.poll_rewrite().unwrap();
        for table in TABLES {
            // These include the first uncopied key, the last key, and keys after it.
            database.write(table, (0..2 * ROWS).step_by(2048).chain([ROWS - 1]), Some(&step.to_le_bytes()));
            database.write(table, (step + 1..ROWS).step_by(4094), None);
        }
        database.assert_survives_a_crash();
        if is_copied {
            assert!(step >= 3);
            break;
        }
        assert!(!database.store.finish_rewrite(Duration::ZERO).unwrap());
        database.store.continue_rewrite();
    }
    assert!(database.store.finish_rewrite(Duration::ZERO).unwrap());
    assert!(!database.has_secret() && !database.draft().exists());
    assert!(database.store.disk_bytes() < before / 2);
    database.write("state", 0..1, Some(b"later"));
    assert_eq!(reader.get("state", &[0; 4]).unwrap().unwrap(), b"later");
    database.assert_survives_a_crash();
}

#[test]
fn the_file_is_replaced_only_when_no_savepoint_or_snapshot_needs_it() {
    let mut database = Modelled::new(10);
    database.copy_all();
    database.store.set_savepoint().unwrap();
    assert!(!database.store.finish_rewrite(Duration::ZERO).unwrap());
    database.store.delete_savepoint().unwrap();
    let snapshot = database.store.snapshot().unwrap();
    assert!(!database.store.finish_rewrite(Duration::ZERO).unwrap());
    drop(snapshot);
    assert!(database.store.finish_rewrite(Duration::ZERO).unwrap());
    assert_eq!(rows_of(&database.store), database.rows);
}

#[test]
fn a_rollback_discards_the_copy() {
    let mut database = Modelled::new(10);
    database.store.set_savepoint().unwrap();
    let saved = database.rows.clone();
    database.write("state", 0..5, None);
    database.copy_all();
    database.store.restore_savepoint().unwrap();
    assert!(!database.store.finish_rewrite(Duration::ZERO).unwrap() && !database.draft().exists());
    assert_eq!(rows_of(&database.store), saved);
}

#[test]
fn a_failed_rewrite_leaves_the_database_usable_and_the_next_one_succeeds() {
    let mut database = Modelled::new(10);
    fs::create_dir(database.draft()).unwrap();
    assert!(database.store.poll_rewrite().is_err());
    fs::remove_dir(database.draft()).unwrap();

    database.copy_all();
    fs::remove_file(database.draft()).unwrap();
    assert!(!database.store.finish_rewrite(Duration::ZERO).unwrap());
    assert!(database.store.poll_rewrite().unwrap_err().to_string().contains("rename"));
    database.write("state", 0..5, None);

    fs::write(database.draft(), "what a crash has left").unwrap();
    database.copy_all();
    assert!(database.store.finish_rewrite(Duration::ZERO).unwrap());
    assert_eq!(rows_of(&database.store), database.rows);
}
