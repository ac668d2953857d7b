//! The old cluster's history on this machine: a survivor's directory, or a backup.

use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::note;
use crate::hooks::Hooks;
use outvote::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_node::StoppedReplica;
use outvote_node::backup::Backup;
use outvote_node::succession::{self, PAGE_BLOCKS, Page};
use outvote_types::{Block, BoundedVec, Certificate, HandoverRecord, Sequence};
use std::collections::VecDeque;
use std::path::PathBuf;

pub(super) struct History {
    pub(super) replica: StoppedReplica,
    /// The certificate of a backup's last block, which its archive lacks.
    last_commit: Option<Certificate>,
    // Declared last, so that they are deleted after the replica has closed its files.
    unpacked: Vec<Unpacked>,
}

/// A directory with a copy of the state and the keys, which is deleted after use.
struct Unpacked(PathBuf);

impl Unpacked {
    fn reserve(home: &NodeDir, file: ReplicaFile) -> Result<Self, Failure> {
        let work = succession::work_directory(home);
        files::create_private_dir(&work)?;
        // An interrupted attempt may have left this directory behind.
        drop(Self(home.root().join(file)));
        Ok(Self(home.root().join(file)))
    }
}

impl Drop for Unpacked {
    fn drop(&mut self) {
        // The next attempt tries again, and so does `succession::clean_up`.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

impl History {
    /// Opens `backup` in a temporary directory within `home`, or else the replica in `home`.
    pub(super) fn open(home: &NodeDir, backup: Option<&Backup>, hooks: &dyn Hooks) -> Result<Self, Failure> {
        let Some(backup) = backup else {
            let replica = StoppedReplica::open(home, hooks.application(home, None)?)?;
            return Ok(Self { replica, last_commit: None, unpacked: Vec::new() });
        };
        let unpacked = Unpacked::reserve(home, ReplicaFile::UnpackedBackup)?;
        let replica = backup.unpack(&unpacked.0, hooks.application(&backup.home(), None)?)?;
        Ok(Self { replica, last_commit: backup.last_certificate().cloned(), unpacked: vec![unpacked] })
    }

    /// Returns the sequence number of the last block.
    pub(super) fn last(&self) -> Sequence {
        self.replica.executed().0
    }

    /// Returns the application's number for a block, which is the one that users see.
    pub(super) fn number_of(&self, block: Sequence) -> Sequence {
        outvote_types::handover::origin_of(self.replica.handovers()).number_of(block)
    }

    /// Returns the next blocks after `known`. The page is empty if this history lacks them.
    pub(super) fn page_after(&self, known: Sequence) -> Result<Page, Failure> {
        let (blocks, commit) = self.replica.page_from(known.next(), PAGE_BLOCKS)?;
        let last = blocks.last().map(|block| block.header.body.sequence);
        let commit = commit.or_else(|| self.last_commit.clone().filter(|own| Some(own.sequence) == last));
        Ok(Page { blocks: BoundedVec::truncated(blocks), commit })
    }

    /// Returns the pages that lead from the last block to the latest lock.
    pub(super) fn locked_pages(&self) -> VecDeque<Page> {
        let Some((lock, blocks)) = self.replica.locked_blocks() else { return VecDeque::new() };
        let page = |block: &Block| Page {
            blocks: BoundedVec::truncated(vec![block.clone()]),
            commit: (block.header.body.sequence == lock.sequence).then(|| lock.clone()),
        };
        blocks.iter().map(|block| page(block)).collect()
    }

    /// H36: warns if a successor that ends with block `last` leaves out a lock whose blocks this
    /// machine lacks.
    pub(super) fn warn_of_incomplete_lock(&self, last: Sequence) {
        if let Some(locked) = self.replica.incomplete_lock().filter(|locked| *locked > last) {
            note(&format!(
                "warning: the old cluster may have committed blocks up to {}, but this machine has only their \
                 certificate, so the successor lacks their writes. Another old machine or a later backup may \
                 still have them.",
                self.number_of(locked)
            ));
        }
    }

    /// H36: continues the history up to the latest lock, in a temporary directory within `home`.
    pub(super) fn up_to_lock(mut self, home: &NodeDir, hooks: &dyn Hooks) -> Result<Self, Failure> {
        if self.replica.locked_blocks().is_some() {
            let application = hooks.application(&NodeDir::new(self.replica.home()), None)?;
            let copy = Unpacked::reserve(home, ReplicaFile::LockedHistory)?;
            self.replica = self.replica.into_locked_copy(&copy.0, application)?;
            self.unpacked.push(copy);
        }
        Ok(self)
    }

    /// H36: says how the successor that starts from `record` lacks or contradicts this history.
    pub(super) fn conflict_with(
        mut self,
        record: &HandoverRecord,
        home: &NodeDir,
        hooks: &dyn Hooks,
    ) -> Result<Option<String>, Failure> {
        self.warn_of_incomplete_lock(record.checkpoint.sequence);
        match self.replica.locked_blocks().map(|(lock, _)| (lock.sequence, lock.id)) {
            Some((_, id)) if id == record.checkpoint.id => self = self.up_to_lock(home, hooks)?,
            // This is no error, because another machine may have had a later lock.
            Some((locked, _)) if locked >= record.checkpoint.sequence => note(&format!(
                "warning: the successor lacks block {}, which this machine has voted for. If the missing \
                 machines committed that block, its writes are lost.",
                self.number_of(locked)
            )),
            _ => {}
        }
        let (last, id) = self.replica.executed();
        let taken = &record.checkpoint;
        let problem = if taken.sequence < last {
            format!(
                "has started after block {}, but this machine has the history up to block {}",
                record.origin.sequence,
                self.number_of(last)
            )
        } else if taken.sequence == last
            && self.replica.state()?.is_some_and(|own| (id, own.state_root()) != (taken.id, taken.state_root))
        {
            format!("has another state after block {} than this machine", record.origin.sequence)
        } else {
            return Ok(None);
        };
        Ok(Some(format!(
            "this machine did not join, and keeps its data, because the successor {problem}. Tell the other \
             owners. To join without this history, pass an empty directory with --home, and no --from"
        )))
    }
}
