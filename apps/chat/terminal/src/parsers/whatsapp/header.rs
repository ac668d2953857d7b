//! The date and time that begin each message of a WhatsApp export. Their format depends on the
//! phone's system and language.

/// The longest timestamp, in bytes. Direction marks and non-Latin digits take several bytes each.
const STAMP_BYTES_MAX: usize = 96;
/// The digit zero of each script that phones use for dates.
const ZEROS: [char; 18] =
    ['0', '٠', '۰', '०', '০', '੦', '૦', '୦', '௦', '౦', '೦', '൦', '๐', '໐', '༠', '၀', '០', '０'];
/// The names of eras that follow a date. The year's number is enough to identify these calendars.
const ERAS_AFTER: [&str; 7] = ["BE", "พ.ศ.", "AP", "ه\u{200d}.ش.", "ه.ش.", "AH", "هـ"];
/// The Japanese and Taiwanese eras that precede a date, each with the year before its first.
const ERAS_BEFORE: [(&str, u16); 5] =
    [("R", 2018), ("令和", 2018), ("H", 1988), ("平成", 1988), ("民國", 1911)];
/// Words beside the time that carry no information, such as "at" and "o'clock".
const FILLERS: &str = "à às a las la le alle at um om kl klo godz uhr h hs г р 日 น pukul ore";
/// Names for the parts of the day, in lower case and without dots and spaces.
const PERIODS: [(Period, &str); 4] = [
    (
        Period::Morning,
        "am vorm morgens inthemorning damanhã damadrugada delamañana delamadrugada fm ap dop de öö \
         πμ sa pg ص قظ قبل\u{200c}ازظهر לפנה״צ पूर्वाह्न 上午 早上 清晨 凌晨 午前 오전",
    ),
    (
        Period::Afternoon,
        "pm nachm abends intheafternoon intheevening datarde delatarde em ip odp du ös μμ ch ptg م \
         بظ بعدازظهر אחה״צ अपराह्न 下午 傍晚 午後 오후",
    ),
    (Period::Noon, "mittags noon meio-dia delmediodía 中午"),
    (Period::Night, "nachts atnight midnight danoite meia-noite delanoche 晚上 半夜"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Period {
    Morning,
    Afternoon,
    Noon,
    Night,
}

/// How the timestamp is separated from the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::parsers) enum Delimiter {
    /// `14.12.26, 20:01 - Rose: hello`, from Android.
    Dash,
    /// `[14.12.26, 20:01:07] Rose: hello`, from an iPhone.
    Brackets,
    /// `14.12.26, 20:01:07: Rose: hello`, from older iPhones.
    Colon,
}

/// The properties that all timestamps of one export share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::parsers) struct Layout {
    pub(in crate::parsers) delimiter: Delimiter,
    /// Messages copied from WhatsApp Web have the time before the date.
    pub(super) is_time_first: bool,
    pub(in crate::parsers) date_separator: char,
}

/// The first line of a message or of a system notice.
#[derive(Clone, Copy, Debug)]
pub(in crate::parsers) struct Header<'l> {
    pub(in crate::parsers) layout: Layout,
    /// The three numbers of the date, in the order in which they are written.
    pub(in crate::parsers) date: [u16; 3],
    /// The hour on a 24-hour clock. `None` if the timestamp contains an unknown word, which could
    /// mean "afternoon".
    pub(in crate::parsers) hour: Option<u8>,
    pub(super) minute: u8,
    pub(in crate::parsers) second: Option<u8>,
    pub(in crate::parsers) has_comma: bool,
    /// Whether the timestamp names a part of the day, or contains an unknown word.
    pub(super) has_period: bool,
    /// Whether the timestamp is Korean or marks its year with `年`. Such dates begin with the year.
    pub(super) is_year_first: bool,
    /// The line after the timestamp.
    pub(in crate::parsers) rest: &'l str,
}

/// Returns true for the invisible characters that set the direction of text.
pub(super) const fn is_direction_mark(character: char) -> bool {
    matches!(
        character,
        '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}'
    )
}

impl<'l> Header<'l> {
    /// Parses a line that begins with a timestamp.
    pub(in crate::parsers) fn parse(line: &'l str) -> Option<Self> {
        let line = line.trim_start_matches(is_direction_mark);
        let start = &line[..line.floor_char_boundary(STAMP_BYTES_MAX)];
        if let Some(inner) = start.strip_prefix('[') {
            let (stamp, _) = inner.split_once(']')?;
            return Self::new(Delimiter::Brackets, stamp, line[stamp.len() + 2..].trim_start());
        }
        let before = |delimiter, separator: &str| {
            let (stamp, _) = start.split_once(separator)?;
            Self::new(delimiter, stamp, &line[stamp.len() + separator.len()..])
        };
        let dashes = [" - ", " \u{2013} ", "\u{a0}- ", "\u{a0}-\u{a0}"];
        let android = dashes.iter().find_map(|dash| before(Delimiter::Dash, dash));
        android.or_else(|| before(Delimiter::Colon, ": ").filter(|header| header.hour.is_some()))
    }

    fn new(delimiter: Delimiter, stamp: &str, rest: &'l str) -> Option<Self> {
        let (mut numbers, mut gaps) = split_numbers(stamp)?;
        let era = ERAS_BEFORE.iter().find(|(name, _)| *name == gaps[0].trim());
        if let Some((_, year_zero)) = era {
            numbers[0] = numbers[0].checked_add(*year_zero)?;
            gaps[0].clear();
        }
        if let Some(rest) = ERAS_AFTER.iter().find_map(|name| gaps[3].trim_start().strip_prefix(name)) {
            gaps[3] = rest.to_owned();
        }
        let is_time_first = gaps[1] == ":";
        let time_count = numbers.len() - 3;
        let (date_at, time_at) = if is_time_first { (time_count, 0) } else { (0, 3) };
        let date_separator = match [&*gaps[date_at + 1], &*gaps[date_at + 2]].map(str::trim) {
            ["/", "/"] | ["年", "月"] => '/',
            [".", "."] => '.',
            ["-", "-"] => '-',
            _ => return None,
        };
        let time_gaps = &gaps[time_at + 1..time_at + time_count];
        if !time_gaps.iter().all(|gap| [":", ".", "h"].contains(&gap.trim())) {
            return None;
        }
        let middle = &gaps[date_at.max(time_at)];
        if !is_time_first && !gaps[0].trim().is_empty() {
            return None;
        }
        let word = period_word(&[&gaps[0], middle, &gaps[numbers.len()]])?;
        let time = |at: usize| u8::try_from(numbers[time_at + at]).ok().filter(|number| *number < 60);
        let written_hour = time(0).filter(|hour| *hour < 24)?;
        Some(Self {
            layout: Layout { delimiter, is_time_first, date_separator },
            date: [numbers[date_at], numbers[date_at + 1], numbers[date_at + 2]],
            hour: if word.is_empty() { Some(written_hour) } else { hour_of(written_hour, &word) },
            minute: time(1)?,
            second: if time_count == 3 { Some(time(2)?) } else { None },
            has_comma: middle.contains([',', '،']),
            has_period: !word.is_empty(),
            is_year_first: stamp.contains(['年', '오']),
            rest,
        })
    }

    /// The sender and the first line of the text. `None` for a system notice, which has no sender.
    pub(in crate::parsers) fn sender_and_text(&self) -> Option<(&'l str, &'l str)> {
        let rest = self.rest;
        let parts = rest.split_once(": ").or_else(|| rest.split_once(":\u{a0}"));
        let (sender, text) = parts.or_else(|| Some((rest.strip_suffix(':')?, "")))?;
        // In `Rose created group "Trip: Alps"` the colon is inside the quotation marks.
        // A name such as `Sam 27"` has a quotation mark too, but the text does not close it.
        let is_balanced =
            |part: &str| part.matches(['"', '“', '”', '„', '«', '»', '「', '」']).count().is_multiple_of(2);
        (is_balanced(sender) || is_balanced(text)).then_some((sender, text))
    }
}

/// The five or six numbers of a timestamp, and the text before, between and after them.
fn split_numbers(stamp: &str) -> Option<(Vec<u16>, Vec<String>)> {
    let mut numbers = Vec::<u16>::new();
    let mut gaps = vec![String::new()];
    let mut is_in_number = false;
    for character in stamp.chars().filter(|character| !is_direction_mark(*character)) {
        let digit = ZEROS.iter().find_map(|zero| {
            u16::try_from(u32::from(character).checked_sub(u32::from(*zero))?)
                .ok()
                .filter(|digit| *digit < 10)
        });
        match digit {
            Some(digit) if is_in_number => {
                let number = numbers.last_mut()?;
                *number = number.checked_mul(10)?.checked_add(digit)?;
            }
            Some(digit) => {
                numbers.push(digit);
                gaps.push(String::new());
            }
            None => gaps.last_mut()?.push(character),
        }
        is_in_number = digit.is_some();
    }
    (5..=6).contains(&numbers.len()).then_some((numbers, gaps))
}

/// Joins the words around the date and the time into the form used in [`PERIODS`], dropping filler
/// words. Returns `None` if they contain characters that cannot occur in a timestamp.
fn period_word(gaps: &[&String]) -> Option<String> {
    let is_allowed = |character: char| {
        !character.is_ascii() || character.is_ascii_alphabetic() || " .,-".contains(character)
    };
    if !gaps.iter().all(|gap| gap.chars().all(is_allowed)) {
        return None;
    }
    let text = gaps.iter().map(|gap| gap.to_lowercase()).collect::<Vec<_>>().join(" ");
    let is_separator = |character: char| character.is_whitespace() || ".,،".contains(character);
    let words: Vec<&str> = text.split(is_separator).filter(|word| !word.is_empty()).collect();
    let is_filler = |word: &&str| FILLERS.split(' ').any(|filler| filler == *word);
    // The `a` of `a. m.` is also a filler, so the longest known ending is preferred.
    let fillers = words.iter().copied().take_while(is_filler).count();
    let known = (0..=fillers).map(|start| words[start..].concat()).find(|word| period_of(word).is_some());
    Some(known.unwrap_or_else(|| words[fillers..].concat()))
}

fn period_of(word: &str) -> Option<Period> {
    let found = PERIODS.iter().find(|(_, names)| names.split(' ').any(|name| name == word));
    found.map(|(period, _)| *period)
}

/// Converts an hour of a 12-hour clock to a 24-hour clock.
fn hour_of(written: u8, word: &str) -> Option<u8> {
    let hour = Some(written).filter(|hour| *hour <= 12)? % 12;
    let is_after_noon = match period_of(word)? {
        Period::Morning => false,
        Period::Afternoon => true,
        Period::Noon => hour < 6,
        Period::Night => hour >= 6,
    };
    Some(if is_after_noon { hour + 12 } else { hour })
}
