//! Counts the senders that each relay names.
//!
//! iroh remembers every such sender until its endpoint is dropped, and a lying relay can invent one
//! per packet. iroh has no interface to that table, but it emits a trace event for each new entry.
//! All of its tasks run on one thread, so a subscriber for that thread can count those events.
//!
//! A program can remove that event at compile time, and another version of iroh can change it.
//! Every connection causes such an event, so the watch reports a connection that has caused none.

use crate::shared::lock;
use iroh::RelayUrl;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::Write as _;
use std::sync::{Arc, Mutex, Once};
use std::time::{Duration, Instant};
use tracing::dispatcher::{self, DefaultGuard, Dispatch};
use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::{Interest, NoSubscriber};
use tracing::{Event, Level, Metadata, Subscriber};

/// A relay may name one new sender per interval. A member's relay passes on half as many.
const SENDER_INTERVAL: Duration = Duration::from_micros(62_500);
/// A relay may be this many senders ahead of that rate, for example after a delay on its line.
const SENDERS_AT_ONCE: u32 = 4096;
/// The senders that one endpoint may remember, for all relays together.
const SENDERS_MAX: u64 = 1 << 20;

const NOT_COUNTED: &str = "this program cannot count the senders that a relay names, so a lying relay can use up \
     its memory without being banned. Build it with iroh 1.4.1 (`cargo update iroh --precise 1.4.1`), and without \
     the `max_level_*` and `release_max_level_*` features of `tracing`. Until then, use only relays that you \
     trust, and set `ignore_member_relays = true` under [overlay]";

#[derive(Debug, Default)]
struct Counts {
    /// The number of new senders for each relay's URL, since they were last examined.
    new: BTreeMap<String, u32>,
    /// True once iroh has reported an entry in any of its tables of addresses.
    has_entry: bool,
    /// True once such an entry has named a relay.
    has_relay: bool,
}

/// Watches the endpoint that runs on the current thread, until it is dropped.
#[derive(Debug)]
pub(crate) struct SenderWatch {
    counts: Arc<Mutex<Counts>>,
    /// The time until which each relay has used its rate.
    used_until: BTreeMap<String, Instant>,
    total: u64,
    _subscriber: DefaultGuard,
    /// With a single subscriber, `tracing` lets an endpoint on another thread switch the event off.
    _second: Dispatch,
}

impl SenderWatch {
    pub(crate) fn start() -> Self {
        let counts = Arc::<Mutex<Counts>>::default();
        let second = Dispatch::new(NoSubscriber::default());
        let counter =
            Counter { counts: Arc::clone(&counts), inner: dispatcher::get_default(Dispatch::clone) };
        let subscriber = dispatcher::set_default(&Dispatch::new(counter));
        Self { counts, used_until: BTreeMap::new(), total: 0, _subscriber: subscriber, _second: second }
    }

    /// Reports, once per process, if a new connection has not been counted.
    pub(crate) fn check(&self, is_relayed: bool) {
        static REPORT: Once = Once::new();
        if !self.has_counted(is_relayed) {
            REPORT.call_once(|| {
                if tracing::enabled!(Level::ERROR) {
                    tracing::error!("{NOT_COUNTED}");
                } else {
                    // The program may have removed its whole log together with iroh's event.
                    let _ = writeln!(std::io::stderr(), "error: {NOT_COUNTED}");
                }
            });
        }
    }

    fn has_counted(&self, is_relayed: bool) -> bool {
        let counts = lock(&self.counts);
        if is_relayed { counts.has_relay } else { counts.has_entry }
    }

    /// Returns the relays that have named more new senders than a member's relay passes on.
    pub(crate) fn flooding_relays(&mut self, now: Instant) -> Vec<RelayUrl> {
        self.used_until.retain(|_, until| *until > now);
        for (url, count) in std::mem::take(&mut lock(&self.counts).new) {
            self.total += u64::from(count);
            *self.used_until.entry(url).or_insert(now) += SENDER_INTERVAL * count;
        }
        let latest = now + SENDER_INTERVAL * SENDERS_AT_ONCE;
        let flooding = self.used_until.iter().filter(|(_, until)| **until > latest);
        flooding.filter_map(|(url, _)| url.parse().ok()).collect()
    }

    /// Returns true if the endpoint must be replaced to free its table of senders.
    pub(crate) const fn is_full(&self) -> bool {
        self.total > SENDERS_MAX
    }
}

/// Counts iroh's events about new senders, and passes everything on to the program's subscriber.
struct Counter {
    counts: Arc<Mutex<Counts>>,
    inner: Dispatch,
}

fn is_new_entry(metadata: &Metadata<'_>) -> bool {
    metadata.target() == "iroh::socket::mapped_addrs" && metadata.fields().field("key").is_some()
}

impl Counter {
    /// Counts an entry whose key is printed as `(RelayUrl("URL"), PublicKey(KEY))`.
    fn count(&self, key: &dyn Debug) {
        let (key, mut counts) = (format!("{key:?}"), lock(&self.counts));
        counts.has_entry = true;
        if let Some((url, _)) = key.strip_prefix("(RelayUrl(\"").and_then(|rest| rest.rsplit_once("\")")) {
            counts.has_relay = counts.has_relay || url.parse::<RelayUrl>().is_ok();
            *counts.new.entry(url.into()).or_default() += 1;
        }
    }
}

impl Subscriber for Counter {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        if is_new_entry(metadata) { Interest::always() } else { self.inner.register_callsite(metadata) }
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        is_new_entry(metadata) || self.inner.enabled(metadata)
    }

    fn event(&self, event: &Event<'_>) {
        if is_new_entry(event.metadata()) {
            event.record(&mut |field: &Field, value: &dyn Debug| {
                if field.name() == "key" {
                    self.count(value);
                }
            });
            if !self.inner.enabled(event.metadata()) {
                return;
            }
        }
        self.inner.event(event);
    }

    fn new_span(&self, span: &Attributes<'_>) -> Id {
        self.inner.new_span(span)
    }

    fn record(&self, span: &Id, values: &Record<'_>) {
        self.inner.record(span, values);
    }

    fn record_follows_from(&self, span: &Id, follows: &Id) {
        self.inner.record_follows_from(span, follows);
    }

    fn enter(&self, span: &Id) {
        self.inner.enter(span);
    }

    fn exit(&self, span: &Id) {
        self.inner.exit(span);
    }

    fn clone_span(&self, span: &Id) -> Id {
        self.inner.clone_span(span)
    }

    fn try_close(&self, span: Id) -> bool {
        self.inner.try_close(span)
    }
}

#[cfg(test)]
mod tests {
    use super::SenderWatch;
    use iroh::{RelayUrl, SecretKey};
    use tracing::trace;

    #[test]
    fn a_missing_moved_or_reworded_event_is_noticed() {
        let watch = SenderWatch::start();
        let counted = || [false, true].map(|is_relayed| watch.has_counted(is_relayed));
        let key = ("https://example.org".parse::<RelayUrl>().unwrap(), SecretKey::generate().public());
        assert_eq!(counted(), [false, false]);
        trace!(target: "iroh::moved", ?key);
        trace!(target: "iroh::socket::mapped_addrs", renamed = ?key);
        assert_eq!(counted(), [false, false]);
        trace!(target: "iroh::socket::mapped_addrs", key = %key.0);
        assert_eq!(counted(), [true, false]);
        trace!(target: "iroh::socket::mapped_addrs", ?key);
        assert_eq!(counted(), [true, true]);
    }
}
