//! Deciding whether `01/02/26` is in January or in February, and converting other calendars.

use super::header::Header;
use outvote_chat::import::{LogDay, LogTime};
use std::str::FromStr;

/// Thai phones count years from 543 BC.
const BUDDHIST_ERA: i32 = 543;
/// Taiwan's calendar counts years from 1912.
const MINGUO_ERA: i32 = 1911;
/// The Persian year that began on 20 March 2008, and that day's number since 1970.
const PERSIAN_START: (i32, u64) = (1387, 13_958);
/// WhatsApp was released in 2009.
const YEARS: std::ops::Range<i32> = 2009..2100;

/// The order of the three numbers in a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DateOrder {
    /// Day, month, year, as in `14/12/26`.
    DayFirst,
    /// Month, day, year, as in `12/14/26`.
    MonthFirst,
    /// Year, month, day, as in `2026/12/14`.
    YearFirst,
}

impl FromStr for DateOrder {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "dmy" => Ok(Self::DayFirst),
            "mdy" => Ok(Self::MonthFirst),
            "ymd" => Ok(Self::YearFirst),
            _ => Err("use dmy (day first), mdy (month first) or ymd (year first)".into()),
        }
    }
}

impl DateOrder {
    /// The order in words, such as `day/month/year`.
    #[must_use]
    pub const fn description(self) -> &'static str {
        match self {
            Self::DayFirst => "day/month/year",
            Self::MonthFirst => "month/day/year",
            Self::YearFirst => "year/month/day",
        }
    }

    /// Interprets a header's date in this order, and returns `None` if no such date exists.
    pub(super) fn day(self, header: &Header<'_>) -> Option<LogDay> {
        let [year, month, day] = match (self, header.date) {
            (Self::DayFirst, [day, month, year])
            | (Self::MonthFirst, [month, day, year])
            | (Self::YearFirst, [year, month, day]) => [year, month, day],
        };
        let year = match i32::from(year) {
            year @ ..52 => 2000 + year,
            // The Buddhist year 2552 is 2009.
            year @ 52..100 => 2500 + year - BUDDHIST_ERA,
            year @ 100..200 => year + MINGUO_ERA,
            // Later years belong to the Islamic calendar, whose months differ between countries.
            year @ 1387..1430 => return persian_day(year, month.into(), day.into()),
            year @ 2500.. => year - BUDDHIST_ERA,
            year => year,
        };
        let year = Some(year).filter(|year| YEARS.contains(year))?;
        LogDay::new(Some(year), month.try_into().ok()?, day.try_into().ok()?)
    }

    /// Finds the order in which the most dates exist and the fewest go back in time.
    ///
    /// # Errors
    /// Fails if two orders are equally plausible. The error is the index of the first ambiguous
    /// header.
    pub(super) fn detect(headers: &[&Header<'_>]) -> Result<Self, usize> {
        let faults = |order: Self| {
            let days: Vec<_> = headers.iter().filter_map(|header| order.day(header)).map(sort_key).collect();
            (headers.len() - days.len(), days.windows(2).filter(|pair| pair[0] > pair[1]).count())
        };
        let [day, month, year] = [Self::DayFirst, Self::MonthFirst, Self::YearFirst].map(faults);
        let year_last = day.min(month);
        if year.0 == 0 && headers.iter().any(|header| header.is_year_first) {
            return Ok(Self::YearFirst);
        }
        // Nearly every date with a two-digit year also exists with the year first, which few
        // phones write. That order is chosen only if it fits clearly better.
        if year < year_last {
            // A single impossible date, or a single step back in time, may be a quotation.
            let is_clear = year_last.0 == headers.len() || year_last.0 + year_last.1 > year.0 + year.1 + 1;
            return if is_clear { Ok(Self::YearFirst) } else { Err(0) };
        }
        // Dates that differ in their last number but never in their first are either days of one
        // year, or anniversaries.
        let varies = |at: usize| headers.windows(2).any(|pair| pair[0].date[at] != pair[1].date[at]);
        if year == year_last && year.0 < headers.len() && !varies(0) && varies(2) {
            return Err(0);
        }
        if day != month {
            let has_dots = headers.first().is_some_and(|header| header.layout.date_separator == '.');
            let is_day_first = day < month || has_dots && day.0 == month.0;
            return Ok(if is_day_first { Self::DayFirst } else { Self::MonthFirst });
        }
        // No country writes the month first with dots.
        let is_ambiguous = |header: &&Header<'_>| {
            header.layout.date_separator != '.' && Self::DayFirst.day(header) != Self::MonthFirst.day(header)
        };
        headers.iter().position(is_ambiguous).map_or(Ok(Self::DayFirst), Err)
    }
}

/// Converts a date of the Persian calendar, which has eight leap years in every 33.
fn persian_day(year: i32, month: u64, day: u64) -> Option<LogDay> {
    let leap_days = |year: i32| u64::from((25 * year + 11) % 33 < 8);
    let length = |month: u64| match month {
        1..=6 => 31,
        7..=11 => 30,
        12 => 29 + leap_days(year),
        _ => 0,
    };
    if !(1..=length(month)).contains(&day) {
        return None;
    }
    let (first_year, first_day) = PERSIAN_START;
    let years: u64 = (first_year..year).map(|year| 365 + leap_days(year)).sum();
    let days = first_day + years + (1..month).map(length).sum::<u64>() + day - 1;
    LogTime::of_agreed(days * 24 * 3600 * 1_000_000).day
}

pub(super) const fn sort_key(day: LogDay) -> (Option<i32>, u8, u8) {
    (day.year, day.month, day.day)
}
