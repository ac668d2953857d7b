//! Disk faults other than crashes: corrupt sectors, lost writes and misdirected writes. This module
//! only changes bytes. The production log reader then determines which records survived.

use super::{Disk, expect_ok, new_log, write};
use crate::digest_tables::id_of;
use crate::random::Random;
use outvote_replica::{Record, Voting, VotingState};
use outvote_storage::{Disk as _, SECTOR_BYTES, SimDisk};
use outvote_types::{Digest, encode};
use std::collections::BTreeSet;

/// A file, and a sector of it.
pub(super) type Sector = (String, usize);

/// A write that is acknowledged but lost. With a number, it overwrites older sectors instead, at a
/// position that the number selects.
#[derive(Clone, Copy)]
pub(super) struct MisdirectedWrite(Option<u64>);

/// A copy of a disk with some sectors corrupted.
pub(crate) struct CorruptedDisk {
    disk: Disk,
    /// A description of the corrupted sectors.
    pub(crate) sectors: String,
    /// The records that are no longer readable, apart from voting states.
    pub(crate) lost: Vec<Record>,
    /// Whether the log takes the damage for a write that was never finished (D13).
    pub(crate) looks_torn: bool,
    /// Whether the damage destroys the last copy of a voting state that is still needed.
    pub(crate) takes_promise: bool,
}

/// All sectors with their bytes, in the order in which they were written.
fn sectors(files: &SimDisk) -> Vec<(Sector, &[u8])> {
    let of = |file: String| {
        let sectors = files.content(&file).unwrap_or_default().chunks(SECTOR_BYTES).enumerate();
        sectors.map(move |(sector, bytes)| ((file.clone(), sector), bytes))
    };
    expect_ok(files.list()).into_iter().flat_map(of).collect()
}

/// Returns the sectors that hold a copy of this voting state.
fn copies(files: &SimDisk, promise: &VotingState) -> Vec<Sector> {
    let wanted = encode(promise);
    let holds = |(_, bytes): &(Sector, &[u8])| bytes.windows(wanted.len()).any(|window| window == wanted);
    sectors(files).into_iter().filter(holds).map(|(sector, _)| sector).collect()
}

/// Corrupts a sector by zeroing it. A bit flip would be undone by a second one.
fn erase(files: &mut SimDisk, (file, sector): &Sector) {
    let mut bytes = files.content(file).unwrap_or_default().to_vec();
    bytes.chunks_mut(SECTOR_BYTES).nth(*sector).unwrap_or_default().fill(0);
    files.overwrite(file, &bytes);
}

/// The segment that is being written, and its bytes.
fn last_file(files: &SimDisk) -> (String, Vec<u8>) {
    let file = expect_ok(files.list()).pop().unwrap_or_default();
    let bytes = files.content(&file).unwrap_or_default().to_vec();
    (file, bytes)
}

impl Disk {
    /// Builds a log with the last voting state in `records`, and every other record in a separate
    /// write, so that one bad sector destroys exactly one record. Records that match `is_hit` are
    /// corrupted.
    pub(super) fn with_sector_per_record(
        records: Vec<Record>,
        mut is_hit: impl FnMut(&Record) -> bool,
    ) -> Self {
        let mut log = new_log(records.iter().rev().find_map(|record| match record {
            Record::Promise(promise) => Some(promise),
            _ => None,
        }));
        for record in records.iter().filter(|record| !matches!(record, Record::Promise(_))) {
            let (file, before) = last_file(log.disk());
            expect_ok(write(&mut log, [record]));
            if is_hit(record) {
                erase(log.disk_mut(), &(file, before.len() / SECTOR_BYTES));
            }
        }
        expect_ok(log.seal());
        expect_ok(Self::open(log.into_disk()))
    }

    /// Returns the voting states that a restart needs: the latest, and the one before a gap (D13).
    pub(crate) fn promises(&self) -> impl Iterator<Item = VotingState> {
        let before = match self.voting() {
            Voting::AllowedAfterGap { before } => Some(before),
            _ => None,
        };
        self.promise.into_iter().chain(before)
    }

    /// Returns a copy of a stopped replica's disk in which `count` consecutive sectors have a
    /// flipped bit, are zeroed or are unreadable. Returns `None` if the log then refuses to open.
    pub(crate) fn corrupted(&self, random: &mut Random, count: usize) -> Option<CorruptedDisk> {
        let before = self.log.disk();
        let all = sectors(before);
        // Most sectors are padding between two copies of the voting state, so prefer fuller ones.
        let weight = |bytes: &[u8]| bytes.iter().filter(|byte| **byte != 0).count() as u64;
        let drawn = (0..8).map(|_| random.below(all.len() as u64) as usize);
        let first = drawn.max_by_key(|at| all.get(*at).map_or(0, |(_, bytes)| weight(bytes)))?;
        let hit: Vec<&Sector> = all.iter().skip(first).take(count).map(|(sector, _)| sector).collect();
        let mut files = before.clone();
        let how = *random.pick(&["flipped", "erased", "unreadable"]);
        for (file, sector) in &hit {
            let offset = (sector * SECTOR_BYTES) as u64 + random.below(SECTOR_BYTES as u64);
            match how {
                "flipped" => drop(files.flip(file, offset, 1 << random.below(8))),
                "erased" => erase(&mut files, &(file.clone(), *sector)),
                _ => files.set_unreadable_sector(file, *sector as u64),
            }
        }
        let disk = Self::open(files).ok()?;
        let left: BTreeSet<Vec<u8>> = disk.found.records.iter().map(encode).collect();
        let is_lost =
            |record: &&Record| !matches!(record, Record::Promise(_)) && !left.contains(&encode(*record));
        let is_gone = |sector: &Sector| hit.contains(&sector) || self.broken.contains(sector);
        let (file, sector) = hit.first()?;
        Some(CorruptedDisk {
            sectors: format!("{count} from sector {sector} of {file} {how}"),
            lost: self.found.records.iter().filter(is_lost).cloned().collect(),
            looks_torn: disk.torn_tail != self.torn_tail,
            takes_promise: self.promises().any(|promise| copies(before, &promise).iter().all(is_gone)),
            disk: Self { broken: hit.into_iter().cloned().collect(), ..disk },
        })
    }

    /// Replaces this disk with its corrupted copy.
    pub(crate) fn rot(&mut self, mut corrupted: CorruptedDisk) {
        self.note_rotted(&corrupted.lost);
        self.broken.append(&mut corrupted.disk.broken);
        self.replace(corrupted.disk);
    }

    /// Corrupts exactly the matching records of a stopped replica, and returns their number. Voting
    /// states are stored twice, and have their own method.
    pub fn corrupt_records(&mut self, mut is_hit: impl FnMut(&Record) -> bool) -> usize {
        let mut lost = Vec::new();
        let corrupted = Self::with_sector_per_record(self.records(), |record| {
            let is_hit = is_hit(record);
            lost.extend(is_hit.then(|| record.clone()));
            is_hit
        });
        self.note_rotted(&lost);
        self.broken.clear();
        self.replace(corrupted);
        lost.len()
    }

    /// Corrupts all copies of this voting state. The replica notices at its next start.
    pub fn corrupt_voting_state(&mut self, promise: &VotingState) {
        copies(self.log.disk(), promise).iter().for_each(|sector| erase(self.log.disk_mut(), sector));
    }

    fn note_rotted(&mut self, lost: &[Record]) {
        self.rotted.extend(lost.iter().filter_map(|record| match record {
            Record::Block(block) => Some(id_of(&block.header.body)),
            _ => None,
        }));
    }

    /// Returns true if this block was lost to corruption.
    #[must_use]
    pub fn is_corrupted(&self, id: &Digest) -> bool {
        self.rotted.contains(id)
    }

    /// Makes the next write get lost, or overwrite older sectors, although it is acknowledged.
    pub const fn lose_next_write(&mut self, over: Option<u64>) {
        self.next_write = Some(MisdirectedWrite(over));
    }

    pub(super) fn write_misdirected(&mut self, records: &[Record], MisdirectedWrite(over): MisdirectedWrite) {
        let (file_before, before) = last_file(self.log.disk());
        expect_ok(write(&mut self.log, records));
        let (file, mut bytes) = last_file(self.log.disk());
        let written = bytes.split_off(if file == file_before { before.len() } else { 0 });
        if let Some(number) = over.filter(|_| !bytes.is_empty()) {
            let at = number as usize % bytes.len() / SECTOR_BYTES * SECTOR_BYTES;
            bytes.splice(at..bytes.len().min(at + written.len()), written);
        }
        self.log.disk_mut().overwrite(&file, &bytes);
    }

    /// Removes the last `count` sectors from a stopped replica's disk, although they were flushed.
    pub fn lose_suffix(&mut self, count: usize) {
        let mut files = self.log.disk().clone();
        for ((file, sector), _) in sectors(self.log.disk()).into_iter().rev().take(count) {
            let kept = files.content(&file).unwrap_or_default()[..sector * SECTOR_BYTES].to_vec();
            if kept.is_empty() { files.lose(&file) } else { files.overwrite(&file, &kept) }
        }
        // A log with an unreadable end refuses to open. A run could not recover from that, so skip
        // the fault.
        if let Ok(opened) = Self::open(files) {
            self.replace(opened);
        }
    }

    /// Loses everything, as a wiped disk does.
    pub fn wipe(&mut self) {
        *self = expect_ok(Self::open(SimDisk::new()));
    }
}
