//! Savepoints: durable earlier versions of the database, to which it can be rolled back.

use redb::Durability;

use super::StateStore;
use crate::error::StorageError;

impl StateStore {
    /// Creates a durable savepoint that [`Self::restore_savepoint`] can restore, even after a
    /// restart. It replaces all earlier ones. Remove it soon, because it prevents the space of
    /// overwritten data from being reused.
    pub fn set_savepoint(&mut self) -> Result<(), StorageError> {
        self.change_savepoints("mark", |transaction| {
            delete_savepoints(transaction)?;
            transaction.persistent_savepoint()?;
            Ok(())
        })
    }

    /// Like [`Self::set_savepoint`], but keeps the earlier savepoints.
    pub fn add_savepoint(&mut self) -> Result<(), StorageError> {
        self.change_savepoints("mark", |transaction| {
            transaction.persistent_savepoint()?;
            Ok(())
        })
    }

    /// Removes all savepoints except the latest.
    pub fn keep_latest_savepoint(&mut self) -> Result<(), StorageError> {
        self.change_savepoints("unmark", |transaction| {
            let marks: Vec<u64> = transaction.list_persistent_savepoints()?.collect();
            let latest = marks.iter().copied().max();
            for mark in marks.into_iter().filter(|mark| Some(*mark) != latest) {
                transaction.delete_persistent_savepoint(mark)?;
            }
            Ok(())
        })
    }

    /// Removes all savepoints.
    pub fn delete_savepoint(&mut self) -> Result<(), StorageError> {
        self.change_savepoints("unmark", |transaction| delete_savepoints(transaction))
    }

    /// Returns true if a savepoint exists.
    pub fn has_savepoint(&self) -> Result<bool, StorageError> {
        self.reader.run("read", |database| {
            let transaction = database.begin_write()?;
            let has_savepoint = transaction.list_persistent_savepoints()?.next().is_some();
            transaction.abort()?;
            Ok(has_savepoint)
        })
    }

    /// Atomically restores the oldest savepoint and removes all of them. Returns false if there was
    /// none. Open snapshots are unaffected, and a rewrite starts again.
    pub fn restore_savepoint(&mut self) -> Result<bool, StorageError> {
        self.cancel_rewrite();
        let mut found = false;
        self.change_savepoints("roll back", |transaction| {
            let mark = transaction.list_persistent_savepoints()?.min();
            if let Some(mark) = mark {
                let savepoint = transaction.get_persistent_savepoint(mark)?;
                transaction.restore_savepoint(&savepoint)?;
                found = true;
            }
            delete_savepoints(transaction)
        })?;
        Ok(found)
    }

    fn change_savepoints(
        &mut self,
        operation: &'static str,
        change: impl FnOnce(&mut redb::WriteTransaction) -> Result<(), redb::Error>,
    ) -> Result<(), StorageError> {
        self.poison.check()?;
        self.poison.keep(self.reader.run(operation, |database| {
            let mut transaction = database.begin_write()?;
            transaction.set_durability(Durability::Immediate)?;
            transaction.set_quick_repair(true);
            change(&mut transaction)?;
            transaction.commit()?;
            Ok(())
        }))
    }
}

fn delete_savepoints(transaction: &redb::WriteTransaction) -> Result<(), redb::Error> {
    let marks: Vec<u64> = transaction.list_persistent_savepoints()?.collect();
    for mark in marks {
        transaction.delete_persistent_savepoint(mark)?;
    }
    Ok(())
}
