//! On which day each line of a log was said, where its lines name the hour alone.

use super::log_time::{LogDay, LogTime};

/// Clocks are set back by this many minutes, and lines come late by less.
pub(super) const BACK_MAX: u16 = 60;
/// A clock that falls by more than half a day has passed midnight.
pub(super) const HALF_A_DAY: u16 = 12 * 60;

/// The day where a reader of a log stands.
#[derive(Debug, Default)]
pub(super) struct Days {
    day: Option<LogDay>,
    /// The minute of the last line below the line that named the day.
    last: Option<u16>,
}

impl Days {
    /// A line names the day of those below it, or says that there is a new one and not which.
    pub(super) fn begin(&mut self, day: Option<LogDay>) {
        *self = Self { day, last: None };
    }

    /// A time on the day that was named last.
    pub(super) fn now(&self, time: LogTime) -> LogTime {
        LogTime { day: self.day, ..time }
    }

    /// The time of the next line, with its day.
    pub(super) fn date(&mut self, time: LogTime) -> LogTime {
        let now = time.minutes();
        if let Some(day) = time.day {
            self.day = Some(self.with_year(day));
        } else {
            match self.last.unwrap_or(0).saturating_sub(now) {
                0..=BACK_MAX => {}
                back if back > HALF_A_DAY => self.day = self.day.and_then(LogDay::next),
                // Another day, and nothing says which.
                _ => self.day = None,
            }
        }
        self.last = Some(now);
        self.now(time)
    }

    /// Clients that write no year name it where the log begins.
    fn with_year(&self, day: LogDay) -> LogDay {
        let Some((year, before)) = self.day.and_then(|before| Some((before.year?, before))) else {
            return day;
        };
        let year = match i16::from(day.month) - i16::from(before.month) {
            ..-6 => year + 1,
            7.. => year - 1,
            _ => year,
        };
        LogDay { year: day.year.or(Some(year)), ..day }
    }
}
