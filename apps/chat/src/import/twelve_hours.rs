//! Logs whose clock has twelve hours, and does not say which half of the day it is.
//!
//! Only the whole of a log shows that: no hour is above 12, and 12:59 is followed by 01:00, or
//! 11:59 by 00:00. So each log is dated both ways while it is read.

use super::days::{BACK_MAX, Days, HALF_A_DAY};
use super::lines::Message;
use super::log_time::{LogDay, LogTime};
use std::collections::BTreeMap;

/// A clock that falls by so many minutes went round, with a pause of three hours at most.
const ROUND_MIN: u16 = 9 * 60;
/// Lines come late by so many minutes at most, across noon or midnight.
const LATE_MAX: u16 = 5;

/// Where the clock of a log falls back that has no hour above 12.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockTurn {
    /// The line, from 1.
    pub line: u64,
    /// Whether it went round there. Otherwise the next line may as well be of another day.
    pub is_evident: bool,
}

/// The times of a log if its clock has twelve hours.
#[derive(Debug, Default)]
pub struct TwelveHours {
    days: Days,
    is_after_noon: bool,
    /// The last time as it was written, and what it means.
    last: Option<(LogTime, LogTime)>,
    /// By line.
    times: BTreeMap<u64, LogTime>,
    turn: Option<ClockTurn>,
    /// Whether the hours 0 and 12 were seen: a dial has one of them.
    has_hours: [bool; 2],
    is_ruled_out: bool,
}

impl TwelveHours {
    /// Whether the log can have such a clock at all.
    #[must_use]
    pub const fn is_possible(&self) -> bool {
        !self.is_ruled_out
    }

    /// The first sign of such a clock; an evident one before any other.
    #[must_use]
    pub fn turn(&self) -> Option<ClockTurn> {
        self.turn.filter(|_| self.is_possible())
    }

    /// Gives the log's messages the times that they have by such a clock.
    pub fn apply(&self, messages: &mut [Message]) {
        for message in messages {
            // A line that repeats another one has that one's time.
            if let Some((_, time)) = self.times.range(..=message.line).next_back() {
                message.time = *time;
            }
        }
    }

    pub(super) fn begin_after_noon(&mut self) {
        self.is_after_noon = true;
    }

    /// A line names the day of those below it, which begins at midnight.
    pub(super) fn begin_day(&mut self, day: Option<LogDay>) {
        self.days.begin(day);
        if self.last.take().is_some() {
            self.is_after_noon = false;
        }
    }

    pub(super) fn rule_out(&mut self) {
        self.is_ruled_out = true;
        self.times.clear();
    }

    /// Takes the time that the next message was written with.
    pub(super) fn take(&mut self, written: LogTime, line: u64) {
        self.has_hours[0] |= written.hour == 0;
        self.has_hours[1] |= written.hour == 12;
        if self.is_ruled_out || written.hour > 12 || self.has_hours == [true; 2] {
            return self.rule_out();
        }
        match self.last {
            Some((last, _)) if last.day != written.day => self.is_after_noon = false,
            Some((last, meant)) => {
                let [before, now] = [last, written].map(|time| time.minutes() % HALF_A_DAY);
                if now >= before + HALF_A_DAY - LATE_MAX {
                    self.times.insert(line, meant);
                    return;
                }
                self.is_after_noon ^= before.saturating_sub(now) > BACK_MAX;
                self.note_fall(last.minutes().saturating_sub(written.minutes()), line);
            }
            None => {}
        }
        let hour = written.hour % 12 + if self.is_after_noon { 12 } else { 0 };
        let meant = self.days.date(LogTime { hour, ..written });
        self.times.insert(line, meant);
        self.last = Some((written, meant));
    }

    fn note_fall(&mut self, minutes: u16, line: u64) {
        let is_evident = minutes >= ROUND_MIN;
        if minutes > BACK_MAX && self.turn.is_none_or(|known| is_evident && !known.is_evident) {
            self.turn = Some(ClockTurn { line, is_evident });
        }
    }
}
