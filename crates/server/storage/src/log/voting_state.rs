//! Recovers the voting state (the *promise*), the only record that no peer can restore.

use crate::log::sector::{HEADER_SECTORS, le_u64};

/// The maximum size of a voting state payload.
pub const VOTING_STATE_MAX_BYTES: usize = 256;
/// The minimum distance between the two copies, so that no 4096-byte physical sector holds both.
pub(crate) const COPY_DISTANCE_SECTORS: u32 = 8;
const COUNTER_BYTES: usize = 8;

/// A voting state record, with a counter that only increases.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VotingRecord {
    /// One more than the highest counter that this log had seen before.
    pub counter: u64,
    /// The encoded voting state.
    pub payload: Vec<u8>,
    /// Whether this record's write may be unfinished, with earlier records of that write missing.
    /// The voting state still applies, but the data that it names may have to be fetched from
    /// peers.
    pub is_after_gap: bool,
    /// If `is_after_gap`, the last voting state before the gap. It is `None` if that one is lost
    /// too, so that an older one is never mistaken for it.
    pub before_gap: Option<Vec<u8>>,
}

/// The reason why a disk's voting state is considered lost.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LossReason {
    /// The log contains no voting state at all.
    #[error("the log contains no voting state")]
    NeverWritten,
    /// The log shows that a later voting state was completely written, but both its copies are
    /// lost.
    #[error("voting state {shown} was written, but the latest readable one is {held}")]
    Damaged {
        /// The counter of the lost voting state.
        shown: u64,
        /// The counter of the latest readable voting state, or 0 if there is none.
        held: u64,
    },
}

/// The status of a log's voting state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VotingStatus {
    /// The voting state is intact, and this is the latest record.
    Held(VotingRecord),
    /// The voting state is lost, so this key must never vote again.
    Lost(LossReason),
}

/// The first intact copy found of a voting state record.
#[derive(Debug)]
struct Copy {
    counter: u64,
    payload: Vec<u8>,
    /// The record's index, if it is in the last segment. In earlier segments `is_dropped` is
    /// already known, and the index may have been reused.
    index: Option<u64>,
    /// Whether the copy follows the first gap in a write that an earlier recovery found torn, and
    /// no finished write has confirmed it since.
    is_dropped: bool,
    /// Whether the copy was found in a segment's first group, where it may just repeat earlier
    /// voting state.
    is_repeated: bool,
    /// Whether the copy is followed by a completely lost write, which may have held later voting
    /// state.
    is_before_hole: bool,
}

/// The location of a group, used to measure any hole between it and the previous group.
#[derive(Debug, Clone, Copy)]
pub(crate) struct GroupExtent {
    /// The group's number. No two groups with readable sectors have the same number.
    pub(crate) number: u64,
    pub(crate) segment: u64,
    pub(crate) start: u32,
    pub(crate) end: u32,
    pub(crate) first_index: u64,
    /// The number of sectors after the group in its segment, set once the segment has been read.
    pub(crate) rest: u32,
    /// The index after the group's last accepted record, or `None` while that is unknown.
    pub(crate) end_index: Option<u64>,
}

impl GroupExtent {
    /// Returns true if the hole between this group and `next` could have held voting state, which
    /// takes two records that are `COPY_DISTANCE_SECTORS` apart.
    fn is_hole_before(&self, next: &Self) -> bool {
        let missing = next.number.saturating_sub(self.number).saturating_sub(1);
        let begins_next = next.start == HEADER_SECTORS && Some(next.segment) == self.segment.checked_add(1);
        let sectors = match self.segment == next.segment {
            true => next.start.saturating_sub(self.end),
            // Exactly one write is missing, and its corrupted sectors still end the file, so its
            // size is known.
            false if missing == 1 && begins_next && self.rest > 0 => self.rest,
            false => u32::MAX,
        };
        missing > 0
            && self.end_index.is_none_or(|end| next.first_index >= end.saturating_add(2))
            && sectors > COPY_DISTANCE_SECTORS
    }
}

/// Collects the voting state records found while the log is scanned.
#[derive(Debug, Default)]
pub(crate) struct VotingSearch {
    /// The records that no finished write has confirmed yet, in order, preceded by the last
    /// confirmed one.
    recent: Vec<Copy>,
    /// The most recently scanned group.
    group: Option<GroupExtent>,
    /// The highest counter named by a finished write.
    pub(crate) shown: u64,
    /// The highest counter seen anywhere. Counters up to it are never reused.
    pub(crate) highest: u64,
}

impl VotingSearch {
    /// Records an intact copy. An earlier recovery dropped the records from index `limit` on. One
    /// copy suffices, because adopting voting state that was never acted on is harmless.
    pub(crate) fn found(&mut self, index: u64, record: &[u8], limit: Option<u64>) {
        if record.len() < COUNTER_BYTES {
            return;
        }
        let counter = le_u64(record, 0);
        let payload = &record[COUNTER_BYTES..];
        self.highest = self.highest.max(counter);
        let is_new = self.recent.last().is_none_or(|held| {
            // Keep the first of two equal copies, because it shows whether the preceding records
            // survived.
            let is_copy = held.counter == counter && held.payload == payload;
            held.counter <= counter && !is_copy
        });
        if is_new {
            let is_dropped = limit.is_some_and(|limit| index >= limit);
            let index = limit.is_none().then_some(index);
            let is_repeated = self.group.is_some_and(|group| group.start == HEADER_SECTORS);
            let payload = payload.to_vec();
            self.recent.push(Copy {
                counter,
                payload,
                index,
                is_dropped,
                is_repeated,
                is_before_hole: false,
            });
        }
    }

    /// Records the start of the next group, and checks for a hole before it.
    pub(crate) fn begin_group(&mut self, place: GroupExtent) {
        let is_hole = self.group.replace(place).is_some_and(|before| before.is_hole_before(&place));
        if is_hole {
            self.recent.iter_mut().for_each(|earlier| earlier.is_before_hole = true);
        }
    }

    /// Records the end of a segment that is `sectors` long.
    pub(crate) fn end_segment(&mut self, sectors: u32) {
        if let Some(group) = &mut self.group {
            group.rest = sectors.saturating_sub(group.end);
        }
    }

    /// Records that the current group is a finished write that names voting state `shown`. Older
    /// voting state and earlier holes then no longer matter.
    pub(crate) fn finish_group(&mut self, shown: u64, end_index: u64) {
        if let Some(group) = &mut self.group {
            group.end_index = Some(end_index);
        }
        // D14: the voting state that this group names was written, so a copy of it must be found.
        self.shown = self.shown.max(shown);
        let earlier = self.recent.iter().rposition(|held| held.counter <= self.shown).unwrap_or(0);
        self.recent.drain(..earlier);
        for held in &mut self.recent {
            held.is_before_hole = false;
            held.is_dropped &= held.counter > self.shown;
        }
    }

    /// Determines the log's voting state. `end_index` is the index of the first dropped record.
    pub(crate) fn result(self, end_index: u64) -> VotingStatus {
        let held = self.recent.last().map_or(0, |held| held.counter);
        let is_before_hole = self.recent.last().is_some_and(|held| held.is_before_hole);
        // After a hole, any higher counter counts, because a finished write in the hole may have
        // held it.
        let shown = if is_before_hole { self.highest } else { self.shown };
        if held < shown {
            // Both copies are missing from a finished write, so the voting state is unknown.
            return VotingStatus::Lost(LossReason::Damaged { shown, held });
        }
        let mut recent = self.recent;
        let Some(latest) = recent.pop() else { return VotingStatus::Lost(LossReason::NeverWritten) };
        let is_dropped = |copy: &Copy| copy.is_dropped || copy.index.is_some_and(|index| index >= end_index);
        // A record that a finished write names cannot belong to an unfinished write.
        let is_after_gap = is_dropped(&latest) && latest.counter > self.shown;
        let place = recent.iter().rposition(|earlier| !is_dropped(earlier)).filter(|_| is_after_gap);
        let next = place.and_then(|place| recent.get(place + 1)).unwrap_or(&latest);
        // Counters are consecutive, so a hole held no voting state if the first new record after it
        // has the next counter.
        let follows = (!next.is_repeated && !next.is_before_hole).then_some(next.counter);
        // D13, D14: use the last record before the gap, unless finished writes name a newer one.
        let before = place.map(|place| recent.swap_remove(place)).filter(|earlier| {
            let is_last = earlier.counter >= self.shown;
            is_last && (!earlier.is_before_hole || follows == Some(earlier.counter + 1))
        });
        VotingStatus::Held(VotingRecord {
            counter: latest.counter,
            payload: latest.payload,
            is_after_gap,
            before_gap: before.map(|earlier| earlier.payload),
        })
    }
}
