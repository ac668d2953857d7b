//! Adds records to the buffered group, and chooses the segment and sector at which it is written.

use super::group::RECORD_HEADER_BYTES;
use super::sector::{HEADER_SECTORS, SegmentHeader};
use super::voting_state::{COPY_DISTANCE_SECTORS, VOTING_STATE_MAX_BYTES, VotingRecord, VotingStatus};
use super::{KIND_PROMISE, Log, Position, SEGMENTS_MAX, Target, check_size};
use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::StorageError;
use crate::injected_bugs::{self, Bug};

impl<D: Disk> Log<D> {
    pub(super) fn push(&mut self, kind: u8, parts: &[&[u8]]) -> Result<Position, StorageError> {
        self.poison.check()?;
        let target = self.begin_group()?;
        Ok(self.place_record(target, kind, parts))
    }

    fn place_record(&mut self, target: Target, kind: u8, parts: &[&[u8]]) -> Position {
        let index = self.next_index;
        let (sector, offset) = self.group.push(kind, index, parts);
        self.next_index += 1;
        Position { index, segment: target.segment, sector: target.start + sector, offset }
    }

    /// Returns the disk location of the buffered group, starting a new group if there is none.
    pub(super) fn begin_group(&mut self) -> Result<Target, StorageError> {
        if let Some(target) = self.target {
            return Ok(target);
        }
        if let Some((segment, sectors)) = self.current
            && u64::from(sectors) * (SECTOR_BYTES as u64) < self.options.segment_bytes
        {
            let target = Target { segment, start: sectors, is_new_segment: false };
            self.group.begin(&[], self.next_index);
            self.target = Some(target);
            return Ok(target);
        }
        let what = "checkpoints should have truncated the log";
        check_size("the log's list of segments", self.segments.len() + 1, SEGMENTS_MAX, what)?;
        let segment = self.segments.keys().next_back().copied().unwrap_or(0).max(self.kept.0 - 1) + 1;
        let header = SegmentHeader {
            segment,
            first_index: self.next_index,
            // The header may reach the disk without its group, so it must name only voting state
            // from finished writes (D13).
            promise: self.shown_promise,
            kept_segment: self.kept.0,
            kept_index: self.kept.1,
        };
        let target = Target { segment, start: HEADER_SECTORS, is_new_segment: true };
        self.group.begin(&self.seal.close_segment_header(&header), self.next_index);
        self.target = Some(target);
        // Start every segment with the latest voting state, so that earlier segments can be
        // deleted.
        if let VotingStatus::Held(held) = &self.promises
            && !injected_bugs::is_on(Bug::SegmentWithoutPromise)
        {
            let record = voting_record(held.counter, &held.payload);
            self.append_voting_state(target, &record);
        }
        Ok(target)
    }

    /// Returns the voting state counter to record in the next group's sector headers.
    pub(super) fn shown_by_next_group(&self) -> u64 {
        match &self.promises {
            VotingStatus::Held(held) => held.counter.max(self.shown_promise),
            VotingStatus::Lost(_) => self.shown_promise,
        }
    }

    pub(super) fn push_voting_state(&mut self, payload: &[u8]) -> Result<u64, StorageError> {
        self.poison.check()?;
        check_size("the voting state", payload.len(), VOTING_STATE_MAX_BYTES, "it must fit into one sector")?;
        let counter = self.highest_promise + 1;
        let target = self.begin_group()?;
        self.append_voting_state(target, &voting_record(counter, payload));
        self.highest_promise = counter;
        let payload = payload.to_vec();
        self.promises =
            VotingStatus::Held(VotingRecord { counter, payload, is_after_gap: false, before_gap: None });
        Ok(counter)
    }

    /// Appends a copy of the voting state, without crossing a sector boundary.
    fn append_voting_state(&mut self, target: Target, record: &[u8]) {
        if self.group.room() < RECORD_HEADER_BYTES + record.len() {
            self.group.next_sector();
        }
        self.first_copy = Some(self.group.count() - 1);
        self.place_record(target, KIND_PROMISE, &[record]);
    }

    /// D12: appends the second copy of the group's latest voting state, far enough from the first
    /// that one disk fault cannot destroy both.
    pub(super) fn push_second_copy(&mut self) -> Result<(), StorageError> {
        let Some(first) = self.first_copy.take() else { return Ok(()) };
        let VotingStatus::Held(held) = &self.promises else { return Ok(()) };
        let record = voting_record(held.counter, &held.payload);
        let target = self.begin_group()?;
        while self.group.count() <= first + COPY_DISTANCE_SECTORS {
            self.group.next_sector();
        }
        if self.group.room() < RECORD_HEADER_BYTES + record.len() {
            self.group.next_sector();
        }
        self.place_record(target, KIND_PROMISE, &[&record]);
        Ok(())
    }
}

fn voting_record(counter: u64, payload: &[u8]) -> Vec<u8> {
    let mut record = counter.to_le_bytes().to_vec();
    record.extend_from_slice(payload);
    record
}
