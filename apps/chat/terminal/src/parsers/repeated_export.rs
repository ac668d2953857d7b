//! Finds the messages of a messenger's export that an earlier export already brought into the room.
//!
//! A messenger writes every export from its current state. Senders have their current names, times
//! are in the device's current time zone, and texts reflect edits, votes and the export's options.
//! A single similar message may be a coincidence, so each difference needs further evidence.

use outvote_chat::import::{LogDay, LogTime};
use std::collections::{BTreeMap, VecDeque};

/// Time zones differ by a multiple of this many minutes.
const ZONE_STEP: i64 = 15;
const DAY_MINUTES: i64 = 24 * 60;
/// Earlier versions read the short Buddhist years from 52 on as 2052 and later, which is this many
/// years too late.
const MISREAD_YEARS: (i32, i32) = (2052, 43);

/// How the messages that are already in the room differ from those in an export.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Differences {
    /// The earlier name of each sender who has a new one.
    pub renamed: BTreeMap<String, String>,
    /// The number of messages whose time is from another time zone.
    pub shifted: u64,
    /// The number of messages whose text differs.
    pub changed: u64,
}

/// A message in the form in which it is compared.
pub(super) struct Comparable<'m> {
    sender: &'m str,
    text: &'m str,
    /// The minutes since 1970, if the date is known.
    minute: Option<i64>,
    second: Option<u8>,
}

impl<'m> Comparable<'m> {
    pub(super) fn new((sender, text): &'m (String, String), time: LogTime) -> Self {
        let (first, excess) = MISREAD_YEARS;
        let corrected = |year: i32| if year >= first { year - excess } else { year };
        let day = time.day.map(|day| LogDay { year: day.year.map(corrected), ..day });
        let minute =
            LogTime { day, ..time }.as_wall().and_then(|time| i64::try_from(time.0 / 60_000_000).ok());
        Self { sender, text, minute, second: time.second }
    }

    fn has_second_of(&self, other: &Self) -> bool {
        self.second.zip(other.second).is_none_or(|(own, other)| own == other)
    }
}

/// Returns, for each message of `export`, the position of its copy in `room`.
pub(super) fn find_copies<'m>(
    export: &'m [Comparable<'m>],
    room: &'m [Comparable<'m>],
) -> (Vec<Option<usize>>, Differences) {
    let mut pairing =
        Pairing { export, room, shifts: shifts(export, room), copies: vec![None; export.len()] };
    pairing.pair(|copy| (copy.sender, copy.text), |message| (message.sender, message.text));
    let renamed = pairing.pair_renamed();
    pairing.pair_changed(&renamed);
    let count = |differs: fn(&Comparable<'_>, &Comparable<'_>) -> bool| {
        pairing.pairs().filter(|(message, copy)| differs(message, copy)).count() as u64
    };
    let differences = Differences {
        renamed: renamed.into_iter().map(|(new, old)| (new.into(), old.into())).collect(),
        shifted: count(|message, copy| message.minute != copy.minute),
        changed: count(|message, copy| message.text != copy.text),
    };
    (pairing.copies, differences)
}

/// Returns, for each message, the minutes by which its copy's time may differ. They come from the
/// nearest texts before and after it that occur exactly once on both sides, because daylight saving
/// time changes the difference within one export.
fn shifts(export: &[Comparable<'_>], room: &[Comparable<'_>]) -> Vec<[i64; 2]> {
    let in_export = unique_texts(export);
    let in_room = unique_texts(room);
    let shift_of = |message: &Comparable<'_>| {
        let copy = &room[in_export.get(message.text)?.and(*in_room.get(message.text)?)?];
        let shift = copy.minute? - message.minute?;
        (shift % ZONE_STEP == 0 && shift.abs() < DAY_MINUTES && copy.has_second_of(message)).then_some(shift)
    };
    let mut known: Vec<_> = export.iter().map(shift_of).collect();
    let votes = tally(known.iter().flatten().copied());
    for shift in &mut known {
        *shift = shift.filter(|shift| *shift == 0 || votes[shift] > 1);
    }
    let mut before = known.iter().flatten().next().copied().unwrap_or(0);
    let mut after = 0;
    let mut shifts = vec![[0; 2]; export.len()];
    for (at, mirrored) in (0..known.len()).zip((0..known.len()).rev()) {
        before = known[at].unwrap_or(before);
        after = known[mirrored].unwrap_or(after);
        shifts[at][0] = before;
        shifts[mirrored][1] = after;
    }
    shifts
}

/// Returns the position of each text, or `None` for a text that occurs more than once.
fn unique_texts<'m>(messages: &[Comparable<'m>]) -> BTreeMap<&'m str, Option<usize>> {
    let mut positions = BTreeMap::new();
    for (at, message) in messages.iter().enumerate() {
        positions.entry(message.text).and_modify(|position| *position = None).or_insert(Some(at));
    }
    positions
}

fn tally<T: Ord>(items: impl Iterator<Item = T>) -> BTreeMap<T, usize> {
    let mut counts = BTreeMap::new();
    items.for_each(|item| *counts.entry(item).or_default() += 1);
    counts
}

struct Pairing<'m> {
    export: &'m [Comparable<'m>],
    room: &'m [Comparable<'m>],
    shifts: Vec<[i64; 2]>,
    copies: Vec<Option<usize>>,
}

impl<'m> Pairing<'m> {
    fn pairs(&self) -> impl Iterator<Item = (&'m Comparable<'m>, &'m Comparable<'m>)> {
        let room = self.room;
        self.export
            .iter()
            .zip(&self.copies)
            .filter_map(move |(message, copy)| Some((message, &room[(*copy)?])))
    }

    /// Pairs the remaining messages and copies that have the same time and the same key. Returns
    /// the positions of those messages.
    fn pair<K: Ord + Copy>(
        &mut self,
        key_of_copy: impl Fn(&Comparable<'m>) -> K,
        key_of_message: impl Fn(&Comparable<'m>) -> K,
    ) -> Vec<usize> {
        let mut is_free = vec![true; self.room.len()];
        self.copies.iter().flatten().for_each(|copy| is_free[*copy] = false);
        let mut free = BTreeMap::<_, VecDeque<usize>>::new();
        for (at, copy) in self.room.iter().enumerate().filter(|(at, _)| is_free[*at]) {
            free.entry((copy.minute, key_of_copy(copy))).or_default().push_back(at);
        }
        let mut paired = Vec::new();
        for (at, message) in self.export.iter().enumerate() {
            let Some(minute) = message.minute.filter(|_| self.copies[at].is_none()) else { continue };
            let copy = self.shifts[at].iter().find_map(|shift| {
                let copies = free.get_mut(&(Some(minute + shift), key_of_message(message)))?;
                let position = copies.iter().position(|copy| self.room[*copy].has_second_of(message))?;
                copies.remove(position)
            });
            self.copies[at] = copy;
            paired.extend(copy.map(|_| at));
        }
        paired
    }

    /// Pairs messages that differ only in their sender, and returns each new name with the earlier
    /// one. The export must contain most of what the earlier name wrote during its period.
    fn pair_renamed(&mut self) -> BTreeMap<&'m str, &'m str> {
        let paired = self.pair(|copy| copy.text, |message| message.text);
        let shifted = self.export.iter().zip(&self.shifts);
        let minutes = shifted.map(|(message, [shift, _])| message.minute.map(|minute| minute + shift));
        let period = minutes.clone().flatten().min()..=minutes.flatten().max();
        let written =
            tally(self.room.iter().filter(|copy| period.contains(&copy.minute)).map(|copy| copy.sender));
        let found = tally(self.pairs().map(|(_, copy)| copy.sender));
        let is_overlap = self.pairs().count() > 1;
        let mut names = Vec::new();
        for at in paired {
            let Some(old) = self.copies[at].map(|copy| self.room[copy].sender) else { continue };
            if is_overlap && 2 * found[old] >= written.get(old).copied().unwrap_or(0) {
                names.push((self.export[at].sender, old));
            } else {
                self.copies[at] = None;
            }
        }
        // The most frequent earlier name comes last, and so replaces the others.
        let mut names: Vec<_> = tally(names.into_iter()).into_iter().collect();
        names.sort_by_key(|(_, count)| *count);
        let mut renamed = BTreeMap::new();
        renamed.extend(names.into_iter().map(|(pair, _)| pair));
        renamed
    }

    /// Pairs messages that differ in their text. They must be from the same second, or continue a
    /// run of messages that are in the room.
    fn pair_changed(&mut self, renamed: &BTreeMap<&'m str, &'m str>) {
        let mut is_certain: Vec<bool> = self.copies.iter().map(Option::is_some).collect();
        let mut paired = self.pair(|copy| copy.sender, |message| message.sender);
        paired.extend(self.pair(|copy| Some(copy.sender), |message| renamed.get(message.sender).copied()));
        paired.sort_unstable();
        // The next part of a split file may begin in the second in which the room's messages end.
        let latest = self.room.iter().map(|copy| (copy.minute, copy.second)).max();
        let seam = latest.filter(|_| !is_certain.contains(&true));
        for &at in paired.iter().chain(paired.iter().rev()) {
            let time = self.copies[at].map(|copy| (self.room[copy].minute, self.room[copy].second));
            let has_seconds =
                time.filter(|_| time != seam).and_then(|(_, second)| second).and(self.export[at].second);
            let has_neighbour = is_certain[at.saturating_sub(1)] || is_certain.get(at + 1) == Some(&true);
            is_certain[at] |= has_seconds.is_some() || has_neighbour;
        }
        for at in paired.into_iter().filter(|at| !is_certain[*at]) {
            self.copies[at] = None;
        }
    }
}
