//! Counts the senders that each relay names.
//!
//! iroh remembers every such sender until its endpoint is dropped, and a lying relay can invent one
//! per packet. iroh has no interface to that table, but the endpoint's `Debug` output lists it.
//! Reading that changes nothing outside this endpoint, unlike a subscriber to iroh's trace events,
//! which would switch off the whole program's fallback from `tracing` to `log`.
//!
//! Another version of iroh can change the output, so the watch reports a table that it cannot read.

use iroh::RelayUrl;
use std::collections::BTreeMap;
use std::fmt::{self, Debug, Write as _};
use std::sync::Once;
use std::time::{Duration, Instant};

/// A relay may name one new sender per interval. A member's relay passes on half as many.
const SENDER_INTERVAL: Duration = Duration::from_micros(62_500);
/// A relay may be this many senders ahead of that rate, for example after a delay on its line.
const SENDERS_AT_ONCE: u32 = 4096;
/// The senders that one endpoint may remember, for all relays together. Counting stops there.
const SENDERS_MAX: u32 = 1 << 15;
/// Counting holds up the endpoint, so a count waits this many times as long as the last one took.
const PAUSE_FACTOR: u32 = 50;
/// The longest pause between counts, which limits how far the table can overshoot.
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// The names in the `Debug` output before and after the table's entries.
const TABLE_START: &str = "relay_addrs";
const TABLE_END: &str = "lookup";
/// An entry is printed as `(RelayUrl("URL"), PublicKey(KEY)): RelayMappedAddr(ADDRESS)`.
const ENTRY_END: &str = "RelayMappedAddr";

const NOT_COUNTED: &str = "this program cannot count the senders that a relay names, so it restarts its NAT \
     traversal every ten minutes to free their memory, and bans no lying relay. Build it with the version of iroh \
     in Outvote's Cargo.lock (`cargo update iroh --precise VERSION`)";
/// How long an endpoint lives if its table cannot be read.
const UNCOUNTED_LIFETIME: Duration = Duration::from_secs(600);

/// Watches one endpoint.
#[derive(Debug)]
pub(crate) struct SenderWatch {
    /// The number of senders for each relay's URL, at the last count.
    counts: BTreeMap<String, u32>,
    /// The time until which each relay has used its rate.
    used_until: BTreeMap<String, Instant>,
    next_count: Instant,
    uncounted_since: Option<Instant>,
    has_relayed_connection: bool,
}

impl SenderWatch {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            counts: BTreeMap::new(),
            used_until: BTreeMap::new(),
            next_count: now,
            uncounted_since: None,
            has_relayed_connection: false,
        }
    }

    /// Records a connection through a relay, after which the table cannot be empty.
    pub(crate) const fn on_relayed_connection(&mut self) {
        self.has_relayed_connection = true;
    }

    /// Counts the endpoint's senders if that is due. Returns the relays that have named more new
    /// senders than a member's relay passes on.
    pub(crate) fn flooding_relays(&mut self, endpoint: &dyn Debug, now: Instant) -> Vec<RelayUrl> {
        if now < self.next_count {
            return Vec::new();
        }
        let started = Instant::now();
        let counts = count(endpoint).filter(|counts| !(counts.is_empty() && self.has_relayed_connection));
        self.next_count = now + PAUSE_MAX.min(started.elapsed() * PAUSE_FACTOR);
        let Some(counts) = counts else {
            static REPORT: Once = Once::new();
            REPORT.call_once(|| tracing::error!("{NOT_COUNTED}"));
            self.uncounted_since.get_or_insert(now);
            return Vec::new();
        };
        self.used_until.retain(|_, until| *until > now);
        for (url, count) in &counts {
            let new = count.saturating_sub(self.counts.get(url).copied().unwrap_or(0));
            *self.used_until.entry(url.clone()).or_insert(now) += SENDER_INTERVAL * new;
        }
        self.counts = counts;
        let latest = now + SENDER_INTERVAL * SENDERS_AT_ONCE;
        let flooding = self.used_until.iter().filter(|(_, until)| **until > latest);
        flooding.filter_map(|(url, _)| url.parse().ok()).collect()
    }

    /// Returns true if the endpoint must be replaced to free its table of senders.
    pub(crate) fn is_full(&self, now: Instant) -> bool {
        self.counts.values().sum::<u32>() >= SENDERS_MAX
            || self.uncounted_since.is_some_and(|since| now - since >= UNCOUNTED_LIFETIME)
    }
}

/// Returns the number of senders for each relay's URL, or `None` if the output has another form.
fn count(endpoint: &dyn Debug) -> Option<BTreeMap<String, u32>> {
    let mut reader = TableReader::default();
    // The reader ends the output with an error as soon as it has enough.
    let _ = write!(reader, "{endpoint:?}");
    reader.is_complete.then_some(reader.counts)
}

/// Reads the table while it is printed. Derived `Debug` writes each name with one call.
#[derive(Default)]
struct TableReader {
    /// The output since the previous entry, or `None` before the table.
    entry: Option<String>,
    counts: BTreeMap<String, u32>,
    total: u32,
    is_complete: bool,
}

impl fmt::Write for TableReader {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let Some(entry) = &mut self.entry else {
            self.entry = (text == TABLE_START).then(String::new);
            return Ok(());
        };
        if text == ENTRY_END {
            let quoted = entry.split_once("(RelayUrl(\"").and_then(|(_, rest)| rest.rsplit_once("\")"));
            *self.counts.entry(quoted.ok_or(fmt::Error)?.0.into()).or_default() += 1;
            self.total += 1;
            entry.clear();
        } else {
            entry.push_str(text);
        }
        self.is_complete = text == TABLE_END || self.total >= SENDERS_MAX;
        if self.is_complete { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::{PAUSE_MAX, SENDERS_AT_ONCE, SENDERS_MAX, SenderWatch, UNCOUNTED_LIFETIME};
    use iroh::RelayUrl;
    use std::collections::BTreeMap;
    use std::fmt;
    use std::time::Instant;

    #[derive(Debug)]
    struct RelayMappedAddr;

    /// Prints this many senders of each relay as iroh does. The test `invented_senders` uses iroh.
    struct Table(Vec<(RelayUrl, u32)>);

    impl fmt::Debug for Table {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            let keys = self.0.iter().flat_map(|(url, count)| (0..*count).map(move |sender| (url, sender)));
            let entries: BTreeMap<_, _> = keys.map(|key| (key, RelayMappedAddr)).collect();
            f.debug_struct("Socket").field("relay_addrs", &entries).field("lookup", &entries).finish()
        }
    }

    #[test]
    fn only_the_flooding_relay_is_named_and_a_full_table_ends_the_endpoint() {
        let [honest, liar] =
            ["https://a.example/lookup", "https://b.example"].map(|url| url.parse().unwrap());
        let table = |lies| Table(vec![(RelayUrl::clone(&honest), 100), (RelayUrl::clone(&liar), lies)]);
        let now = Instant::now();
        let mut watch = SenderWatch::new(now);
        assert_eq!(watch.flooding_relays(&table(SENDERS_AT_ONCE), now), []);
        assert_eq!(
            watch.flooding_relays(&table(2 * SENDERS_AT_ONCE), now + PAUSE_MAX),
            [RelayUrl::clone(&liar)]
        );
        assert!(!watch.is_full(now + UNCOUNTED_LIFETIME));
        watch.flooding_relays(&table(SENDERS_MAX), now + 2 * PAUSE_MAX);
        assert!(watch.is_full(now + 2 * PAUSE_MAX));
    }

    #[test]
    fn an_endpoint_whose_table_cannot_be_read_lives_for_a_limited_time() {
        let now = Instant::now();
        for (endpoint, has_connection) in
            [(&"another form" as &dyn fmt::Debug, false), (&Table(vec![]), true)]
        {
            let mut watch = SenderWatch::new(now);
            watch.has_relayed_connection = has_connection;
            watch.flooding_relays(endpoint, now);
            assert!(!watch.is_full(now) && watch.is_full(now + UNCOUNTED_LIFETIME));
        }
    }
}
