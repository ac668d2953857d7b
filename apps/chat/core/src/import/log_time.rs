//! Parses the timestamps in logs. They are in the local time of the log's writer, and often lack a
//! date.

use outvote_sdk::protocol::WallTime;
use std::fmt::{Display, Formatter};
use std::str::FromStr;
use time::{Date, Month, OffsetDateTime};

/// For each month, its display name and its abbreviations in English, German, French, Spanish,
/// Italian, Portuguese, Dutch, Polish, Russian and the Scandinavian languages.
const MONTHS: [(&str, &str); 12] = [
    ("Jan", "jan janv ene gen sty \u{44f}\u{43d}\u{432}"),
    ("Feb", "feb f\u{e9}vr fev lut \u{444}\u{435}\u{432}"),
    ("Mar", "mar m\u{e4}r mars mrt \u{43c}\u{430}\u{440}"),
    ("Apr", "apr avril abr kwi \u{430}\u{43f}\u{440}"),
    ("May", "may mai mag mei maj \u{43c}\u{430}\u{439} \u{43c}\u{430}\u{44f}"),
    ("Jun", "jun juin giu cze \u{438}\u{44e}\u{43d}"),
    ("Jul", "jul juil lug lip \u{438}\u{44e}\u{43b}"),
    ("Aug", "aug ao\u{fb}t ago sie \u{430}\u{432}\u{433}"),
    ("Sep", "sep sept set wrz \u{441}\u{435}\u{43d}"),
    ("Oct", "oct okt ott out pa\u{17a} \u{43e}\u{43a}\u{442}"),
    ("Nov", "nov lis \u{43d}\u{43e}\u{44f}"),
    ("Dec", "dec dez d\u{e9}c dic des gru \u{434}\u{435}\u{43a}"),
];
/// The years that are accepted in a log's file name. IRC was created in 1988.
const YEARS: std::ops::Range<i32> = 1988..2100;
/// The stand-in for an unknown year. It is a leap year, so that 29 February is valid.
const LEAP_YEAR: i32 = 2000;

/// A date in a log. The year is optional, because some IRC clients omit it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogDay {
    /// The year, if it is known.
    pub year: Option<i32>,
    /// The month, from 1 to 12.
    pub month: u8,
    /// The day of the month, from 1.
    pub day: u8,
}

/// The timestamp of a message in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogTime {
    /// The date, if it is known.
    pub day: Option<LogDay>,
    /// The hour, from 0 to 23.
    pub hour: u8,
    /// The minute, from 0 to 59.
    pub minute: u8,
    /// The second, if the log has it.
    pub second: Option<u8>,
}

impl LogDay {
    /// Returns the date, or `None` if it does not exist in the calendar.
    #[doc(hidden)]
    pub fn new(year: Option<i32>, month: u8, day: u8) -> Option<Self> {
        let date = Date::from_calendar_date(year.unwrap_or(LEAP_YEAR), Month::try_from(month).ok()?, day);
        date.is_ok().then_some(Self { year, month, day })
    }

    fn of_date(date: Date) -> Self {
        Self { year: Some(date.year()), month: date.month().into(), day: date.day() }
    }

    /// Returns the following day.
    #[doc(hidden)]
    pub fn next(self) -> Option<Self> {
        let month = Month::try_from(self.month).ok()?;
        let date = Date::from_calendar_date(self.year.unwrap_or(LEAP_YEAR), month, self.day).ok()?;
        let next = Self::of_date(date.next_day()?);
        Some(Self { year: self.year.and(next.year), ..next })
    }

    /// Parses a leading date such as `2026-12-14`, and returns it with the remaining text.
    fn read_iso(text: &str) -> Option<(Self, &str)> {
        let (century, rest) = two_digits(text)?;
        let (year, rest) = two_digits(rest)?;
        let (month, rest) = two_digits(rest.strip_prefix('-')?)?;
        let (day, rest) = two_digits(rest.strip_prefix('-')?)?;
        Some((Self::new(Some(i32::from(century) * 100 + i32::from(year)), month, day)?, rest))
    }

    /// Parses a leading date such as `Dec 14`, and returns it with the remaining text.
    fn read_month(text: &str) -> Option<(Self, &str)> {
        let (name, rest) = text.split_once(' ')?;
        let rest = rest.trim_start_matches(' ');
        let end = rest.find(|character: char| !character.is_ascii_digit()).unwrap_or(rest.len());
        Some((Self::new(None, month_named(name)?, rest[..end].parse().ok()?)?, &rest[end..]))
    }

    /// Parses the optional date before a time of day, and returns it with the remaining text.
    fn read_before_time(text: &str) -> Option<(Option<Self>, &str)> {
        match (Self::read_iso(text), Self::read_month(text)) {
            (Some((day, rest)), _) => Some((Some(day), rest.strip_prefix([' ', 'T'])?)),
            (None, Some((day, rest))) => Some((Some(day), rest.strip_prefix(' ')?)),
            (None, None) => Some((None, text)),
        }
    }

    /// Finds the date in a header line such as `--- Day changed Tue Dec 15 2026` or `--- 2026-12-15
    /// (UTC) ---`.
    #[doc(hidden)]
    pub fn named_in(line: &str) -> Option<Self> {
        let words: Vec<&str> = line.split_whitespace().collect();
        if let Some((day, _)) = words.iter().find_map(|word| Self::read_iso(word)) {
            return Some(day);
        }
        let number = |word: &&str| word.trim_end_matches([',', '.']).parse::<u8>().ok();
        let (month, day) = words.iter().enumerate().find_map(|(at, word)| {
            let month = month_named(word)?;
            // The day of the month can follow or precede the month's name.
            let behind = words.get(at + 1).and_then(number);
            Some((month, behind.or_else(|| words.get(at.checked_sub(1)?).and_then(number))?))
        })?;
        let is_year = |word: &&&str| word.len() == 4 && word.bytes().all(|byte| byte.is_ascii_digit());
        let year = words.iter().find(is_year).and_then(|word| word.parse().ok());
        Self::new(year, month, day)
    }

    /// Extracts the date from a file name such as `2026-12-14.log` or `#garden_20261214.log`.
    /// Returns `None` if the name contains two different dates.
    #[must_use]
    pub fn of_file_name(name: &str) -> Option<Self> {
        let numbers: Vec<&str> = name.split(|character: char| !character.is_ascii_digit()).collect();
        let whole = numbers
            .iter()
            .filter(|number| number.len() == 8)
            .map(|date| (&date[..4], &date[4..6], &date[6..]));
        let parts = numbers
            .windows(3)
            .filter(|parts| [4, 2, 2].iter().zip(*parts).all(|(length, part)| part.len() == *length));
        let parts = parts.map(|parts| (parts[0], parts[1], parts[2]));
        let mut days = whole.chain(parts).filter_map(|(year, month, day)| {
            let year = year.parse().ok().filter(|year| YEARS.contains(year))?;
            Self::new(Some(year), month.parse().ok()?, day.parse().ok()?)
        });
        days.next().filter(|first| days.all(|day| day == *first))
    }

    /// Returns true if the two dates are equal, ignoring the year if either lacks one.
    fn agrees(self, other: Self) -> bool {
        (self.month, self.day) == (other.month, other.day) && agree(self.year, other.year, i32::eq)
    }
}

impl FromStr for LogDay {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match Self::read_iso(text) {
            Some((day, "")) => Ok(day),
            _ => Err("use a date like 2026-12-14".into()),
        }
    }
}

impl Display for LogDay {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        match self.year {
            Some(year) => write!(f, "{year:04}-{:02}-{:02}", self.month, self.day),
            None => write!(f, "{} {:02}", MONTHS[usize::from(self.month) - 1].0, self.day),
        }
    }
}

impl LogTime {
    /// Converts a block's timestamp, in microseconds since the Unix epoch, to a date and time in
    /// UTC.
    #[must_use]
    pub fn of_agreed(time_us: u64) -> Self {
        let seconds = i64::try_from(time_us / 1_000_000).unwrap_or(i64::MAX);
        let time = OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(OffsetDateTime::UNIX_EPOCH);
        let day = Some(LogDay::of_date(time.date()));
        Self { day, hour: time.hour(), minute: time.minute(), second: Some(time.second()) }
    }

    /// Converts the timestamp to an absolute time, treating it as UTC like all times that the chat
    /// shows. Missing seconds count as zero. Returns `None` unless the full date is known.
    #[must_use]
    pub fn as_wall(self) -> Option<WallTime> {
        let day = self.day?;
        let date = Date::from_calendar_date(day.year?, Month::try_from(day.month).ok()?, day.day).ok()?;
        let time = date.with_hms(self.hour, self.minute, self.second.unwrap_or(0).min(59)).ok()?;
        let seconds = u64::try_from(time.assume_utc().unix_timestamp()).ok()?;
        Some(WallTime(seconds * 1_000_000))
    }

    /// Converts an imported message's `original_time` field to a log timestamp. Zero seconds are
    /// treated as unknown, because the original log may have had only minutes.
    #[must_use]
    pub fn from_original_time(said_us: u64) -> Self {
        let time = Self::of_agreed(said_us);
        Self { second: time.second.filter(|second| *second > 0), ..time }
    }

    /// Parses a leading timestamp such as `20:01`, `Dec 14 20:01:07` or `2026-12-14T20:01:07+0100`,
    /// and returns it with the remaining text. The time zone is ignored, so the result is the local
    /// time of the log's writer.
    #[doc(hidden)]
    pub fn read(text: &str) -> Option<(Self, &str)> {
        let (day, rest) = LogDay::read_before_time(text)?;
        let (hour, rest) = two_digits(rest)?;
        Self::read_minutes(day, hour, rest)
    }

    /// Like `read`, but for a 12-hour timestamp such as `8:01 PM` or `08:01:07am`.
    #[doc(hidden)]
    pub fn read_am_pm(text: &str) -> Option<(Self, &str)> {
        let (day, rest) = LogDay::read_before_time(text)?;
        let (digits, rest) = rest.split_at(rest.bytes().take(2).take_while(u8::is_ascii_digit).count());
        let hour: u8 = digits.parse().ok().filter(|hour| (1..=12).contains(hour))?;
        let (time, rest) = Self::read_minutes(day, hour % 12, rest)?;
        let (half, rest) = rest.strip_prefix([' ', '\u{202f}']).unwrap_or(rest).split_at_checked(2)?;
        let hours = [("am", 0), ("pm", 12)].iter().find(|(mark, _)| half.eq_ignore_ascii_case(mark))?.1;
        // Require a delimiter, since "am" could also be the start of a nickname, as in `08:01 amy:
        // hello`.
        rest.starts_with([']', ')', ' ', '\t']).then_some((Self { hour: time.hour + hours, ..time }, rest))
    }

    /// Parses the minutes and the optional seconds that follow the hour.
    fn read_minutes(day: Option<LogDay>, hour: u8, rest: &str) -> Option<(Self, &str)> {
        let (minute, rest) = two_digits(rest.strip_prefix(':')?)?;
        let (second, rest) = match rest.strip_prefix(':').and_then(two_digits) {
            Some((second, rest)) => (Some(second), without_zone(without_fraction(rest))),
            None => (None, rest),
        };
        let is_time = hour < 24 && minute < 60 && second.is_none_or(|second| second <= 60);
        is_time.then_some((Self { day, hour, minute, second }, rest))
    }

    /// Returns the number of minutes since midnight.
    #[doc(hidden)]
    pub fn minutes(self) -> u16 {
        u16::from(self.hour) * 60 + u16::from(self.minute)
    }

    /// Returns true if the two timestamps could be the same moment. Parts that only one of them has
    /// are ignored.
    #[doc(hidden)]
    pub fn agrees(self, other: Self) -> bool {
        self.minutes() == other.minutes()
            && agree(self.second, other.second, u8::eq)
            && agree(self.day, other.day, |item, other| item.agrees(*other))
    }
}

impl FromStr for LogTime {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match Self::read(text) {
            Some((time, "")) if time.day.is_some() => Ok(time),
            _ => Err("expected a date and time like 2026-12-14T20:01:07".into()),
        }
    }
}

impl Display for LogTime {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        if let Some(day) = self.day {
            write!(f, "{day} ")?;
        }
        write!(f, "{:02}:{:02}", self.hour, self.minute)?;
        self.second.map_or(Ok(()), |second| write!(f, ":{second:02}"))
    }
}

fn agree<T>(item: Option<T>, other: Option<T>, are_equal: impl Fn(&T, &T) -> bool) -> bool {
    item.zip(other).is_none_or(|(item, other)| are_equal(&item, &other))
}

fn month_named(word: &str) -> Option<u8> {
    let word = word.trim_end_matches('.').to_lowercase();
    let mut months = MONTHS.iter().zip(1..);
    months.find_map(|((_, names), number)| names.split(' ').any(|name| name == word).then_some(number))
}

fn two_digits(text: &str) -> Option<(u8, &str)> {
    let (digits, rest) = text.split_at_checked(2)?;
    let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| digits.parse().ok()).flatten().map(|number| (number, rest))
}

/// Skips a leading fraction of a second, such as `.123`.
fn without_fraction(text: &str) -> &str {
    match text.strip_prefix('.') {
        Some(rest) if rest.starts_with(|next: char| next.is_ascii_digit()) => {
            rest.trim_start_matches(|next: char| next.is_ascii_digit())
        }
        _ => text,
    }
}

/// Skips a leading time zone, such as `Z`, `+0100` or `+01:00`.
fn without_zone(text: &str) -> &str {
    if let Some(rest) = text.strip_prefix('Z') {
        return rest;
    }
    let zone = text.strip_prefix(['+', '-']).and_then(two_digits);
    let minutes = zone.and_then(|(_, rest)| two_digits(rest.strip_prefix(':').unwrap_or(rest)));
    minutes.map_or(text, |(_, rest)| rest)
}
