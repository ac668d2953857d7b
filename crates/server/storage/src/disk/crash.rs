//! Simulated power failures: which unsynced changes survive on a simulated disk.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::disk::SECTOR_BYTES;
use crate::disk::sim::{Change, NameChange, SimDisk, SimFile, apply, write};

/// Selects the unsynced changes that survive a simulated crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Crash {
    /// No unsynced change survives.
    LoseAll,
    /// All changes survive but stay unsynced, as when only the process is killed.
    KillProcess,
    /// The given number of oldest changes survive.
    Prefix(u64),
    /// Change number n survives if bit n is set. Changes from number 64 on are lost.
    Subset(u64),
    /// A torn write: all changes before `change` survive, but only the first `sectors` sectors of
    /// `change` itself.
    Torn {
        /// The number of the torn change, counted from 0.
        change: u64,
        /// The number of its sectors that survive.
        sectors: u64,
    },
    /// Each sector of each change survives at random, determined by this seed.
    Random(u64),
}

/// The part of a change that a `Piece` represents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PieceKind {
    /// The creation, renaming or removal of a file.
    Name,
    /// A file's new length, without the new content.
    Length,
    /// One sector of a write, counted from the start of that write.
    Sector(u64),
}

/// The smallest unit that survives or is lost in a crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Piece {
    /// The number of the unsynced change, counted from 0 in chronological order.
    pub change: u64,
    /// The part of that change.
    pub kind: PieceKind,
}

impl SimDisk {
    /// Returns the number of changes that are not durable yet.
    pub fn unsynced_changes(&self) -> u64 {
        let contents: usize = self.files.values().map(|file| file.changes.len()).sum();
        (contents + self.name_changes.len()) as u64
    }

    /// Simulates a crash and restart. `choice` selects the unsynced changes that survive.
    pub fn crash(&mut self, choice: Crash) {
        match choice {
            Crash::KillProcess => self.is_stopped = false,
            Crash::LoseAll => self.crash_with(|_| false),
            Crash::Prefix(count) => self.crash_with(|piece| piece.change < count),
            Crash::Subset(mask) => {
                self.crash_with(|piece| piece.change < 64 && mask >> piece.change & 1 == 1)
            }
            Crash::Torn { change, sectors } => self.crash_with(|piece| {
                let is_kept = match piece.kind {
                    PieceKind::Sector(sector) => sector < sectors,
                    PieceKind::Name | PieceKind::Length => false,
                };
                piece.change < change || piece.change == change && is_kept
            }),
            Crash::Random(seed) => {
                let mut state = seed;
                self.crash_with(|_| coin(&mut state));
            }
        }
    }

    /// Simulates a power failure in which `keep` decides whether each piece survives.
    pub fn crash_with(&mut self, mut keep: impl FnMut(&Piece) -> bool) {
        let order = self.change_numbers();
        let number = |operation: &u64| order.get(operation).copied().unwrap_or(u64::MAX);
        for file in self.files.values_mut() {
            let changes = std::mem::take(&mut file.changes);
            for (operation, change) in changes {
                keep_pieces(file, number(&operation), change, &mut keep);
            }
            file.seen = Arc::clone(&file.durable);
        }
        for (operation, change) in std::mem::take(&mut self.name_changes) {
            if keep(&Piece { change: number(&operation), kind: PieceKind::Name }) {
                self.keep_name(change);
            }
        }
        self.names = self.durable_names.clone();
        let names = &self.names;
        let files = &mut self.files;
        files.retain(|id, _| names.values().any(|used| used == id));
        self.is_stopped = false;
    }

    /// Numbers the operations with unsynced changes consecutively from 0.
    fn change_numbers(&self) -> BTreeMap<u64, u64> {
        let contents =
            self.files.values().flat_map(|file| file.changes.iter().map(|(operation, _)| *operation));
        let mut all: Vec<u64> =
            contents.chain(self.name_changes.iter().map(|(operation, _)| *operation)).collect();
        all.sort_unstable();
        all.into_iter().zip(0..).collect()
    }

    fn keep_name(&mut self, change: NameChange) {
        match change {
            NameChange::Create { name, file } => {
                self.durable_names.insert(name, file);
            }
            // The rename has no effect if the file's creation was lost.
            NameChange::Rename { from, to } => {
                if let Some(file) = self.durable_names.remove(&from) {
                    self.durable_names.insert(to, file);
                }
            }
            NameChange::Remove { name } => {
                self.durable_names.remove(&name);
            }
        }
    }
}

/// Hashes everything that a crash and recovery can observe: contents, durability, names, unreadable
/// parts and capacity. The operation count and scheduled faults are excluded.
impl Hash for SimDisk {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let order = self.change_numbers();
        for (id, file) in &self.files {
            let is_all_durable = file.durable == file.seen;
            (id, &file.durable, is_all_durable).hash(hasher);
            if !is_all_durable {
                file.seen.hash(hasher);
            }
            for (operation, change) in &file.changes {
                (order.get(operation), change).hash(hasher);
            }
        }
        for (operation, change) in &self.name_changes {
            (order.get(operation), change).hash(hasher);
        }
        (&self.durable_names, &self.names).hash(hasher);
        (&self.unreadable, &self.unreadable_sectors, self.capacity).hash(hasher);
    }
}

/// Applies the surviving pieces of a change. Sector boundaries are aligned to the file, not to the
/// start of the write.
fn keep_pieces(
    file: &mut SimFile,
    change_number: u64,
    change: Change,
    keep: &mut impl FnMut(&Piece) -> bool,
) {
    let (offset, bytes) = match change {
        Change::Write { offset, bytes } => (offset, bytes),
        Change::Truncate { .. } => {
            if keep(&Piece { change: change_number, kind: PieceKind::Length }) {
                apply(&mut file.durable, &change);
            }
            return;
        }
    };
    let end = offset + bytes.len() as u64;
    if keep(&Piece { change: change_number, kind: PieceKind::Length }) && (file.durable.len() as u64) < end {
        apply(&mut file.durable, &Change::Truncate { length: end });
    }
    let sector_bytes = SECTOR_BYTES as u64;
    let mut start = offset;
    let mut sector = 0;
    while start < end {
        let stop = (start / sector_bytes * sector_bytes + sector_bytes).min(end);
        if keep(&Piece { change: change_number, kind: PieceKind::Sector(sector) }) {
            let range = (start - offset) as usize..(stop - offset) as usize;
            write(&mut file.durable, start, &bytes[range]);
        }
        start = stop;
        sector += 1;
    }
}

/// Returns a deterministic pseudo-random bit, using SplitMix64.
fn coin(state: &mut u64) -> bool {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mut value = *state;
    value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (value ^ (value >> 31)) & 1 == 1
}
