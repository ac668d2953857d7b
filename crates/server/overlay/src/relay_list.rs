//! The relays that an endpoint may use, and what it knows about each.
//!
//! iroh sends to all relays through one queue, which a failed relay blocks. It also keeps sending
//! to every relay that a dial has ever named. So iroh gets only the relays that work, and its
//! endpoint is replaced if one of them fails while a replica is unreachable.
//!
//! iroh also asks each of its relays for this machine's address every 20 to 26 seconds, which costs
//! about 27 MB per relay and day. So the list *rests* while all links are direct and the home relay
//! works. iroh then gets only one of the public relays, which have one owner. It stays connected to
//! the relays of other owners, in case the home relay lies. It asks only the home relay for the
//! address, and only once an hour or while a client is relayed. A changed address breaks the direct
//! paths, which wakes the list and makes iroh ask at once.

use crate::error::OverlayError;
use iroh::defaults::prod::default_relay_map;
use iroh::{EndpointAddr, EndpointId, RelayConfig, RelayUrl, SecretKey, TransportAddr};
use outvote_transport::overlay::RelayState;
use outvote_types::Digest;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Stands for the public relays of n0.computer, the makers of iroh.
pub const PUBLIC_RELAYS: &str = "public";
/// The longest URL of a relay: a scheme, the longest host name and a port.
const URL_BYTES_MAX: usize = 280;
/// How often a relay is checked. A check costs a TLS handshake, so the interval grows to the
/// maximum while the relay works and all replicas are reachable.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(300);
/// iroh leaves a relay after a minute without a packet to send.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(50);
/// How long all links must be direct before the list rests. iroh finds the nearest relay meanwhile.
const REST_AFTER: Duration = Duration::from_secs(60);
/// While the list rests, the address is asked for this often, in case it changed unnoticed.
const ADDRESS_INTERVAL: Duration = Duration::from_secs(3600);
/// How long iroh then keeps asking. This also limits how often clients can make it start again.
const ASKING_TIME: Duration = Duration::from_secs(30);
/// At most `FAILOVERS_MAX` happen in any such window. One may be needed right after the start, for
/// a relay that is already down, and must not delay the next.
const FAILOVER_WINDOW: Duration = Duration::from_secs(180);
const FAILOVERS_MAX: usize = 3;
/// How long a member's relay is not used after it has invented senders.
const BAN: Duration = Duration::from_secs(24 * 3600);
const BANNED: &str = "it is ignored for up to a day, because it invented senders or was announced after another \
     relay did. If you trust it, add it to your relays";

/// Validates a relay, and returns it in its shortest form.
///
/// # Errors
/// Fails if the text is neither [`PUBLIC_RELAYS`] nor the URL of a host.
pub fn parse_relay(text: &str) -> Result<String, OverlayError> {
    if text == PUBLIC_RELAYS {
        return Ok(text.into());
    }
    Ok(parse_url(text)?.origin().ascii_serialization())
}

pub(crate) fn parse_url(text: &str) -> Result<RelayUrl, OverlayError> {
    let invalid =
        |reason: &str| OverlayError::Relay { relay: text.chars().take(80).collect(), why: reason.into() };
    if text.len() > URL_BYTES_MAX {
        return Err(invalid("it is too long"));
    }
    let url: RelayUrl = text.parse().map_err(|_| invalid("it is not a URL"))?;
    if !["https", "http"].contains(&url.scheme()) {
        return Err(invalid("it must start with https:// or http://"));
    }
    if url.as_str() != format!("{}/", url.origin().ascii_serialization()) {
        return Err(invalid("it must have only a host and a port"));
    }
    if url.domain().is_some_and(|host| host.trim_end_matches('.').ends_with(".alt")) {
        return Err(invalid("a relay needs a host name or an IP address, not a key address"));
    }
    Ok(url)
}

/// Returns the bearer token of a cluster's relays. It keeps out casual use, but it is no secret
/// from anybody who knows the cluster ID.
pub(crate) fn bearer_token(cluster: Digest) -> String {
    Digest::of(&[b"outvote relay token v1".as_slice(), &cluster.0].concat()).to_hex()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Origin {
    Public,
    Configured,
    Member,
}

#[derive(Clone, Debug)]
struct Entry {
    origin: Origin,
    check_started: Option<Instant>,
    /// The interval between checks while nothing is wrong.
    check_interval: Duration,
    outcome: Option<Result<(), String>>,
    /// True if iroh's current endpoint has been given this relay.
    is_given: bool,
    /// A key that nobody has, which is dialled to stay connected. It never changes, because iroh
    /// remembers every key that it has dialled.
    unused_key: EndpointId,
    last_keep_alive: Option<Instant>,
}

impl Entry {
    const fn works(&self) -> bool {
        matches!(self.outcome, Some(Ok(())))
    }

    const fn has_failed(&self) -> bool {
        matches!(self.outcome, Some(Err(_)))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct RelayList {
    token: String,
    entries: BTreeMap<RelayUrl, Entry>,
    /// The relay at which the endpoint waits for connections.
    home: Option<RelayUrl>,
    recent_failovers: Vec<Instant>,
    /// True while some replica cannot be reached.
    is_dial_stuck: bool,
    /// Since when all links have been direct, and no dial has been stuck.
    calm_since: Option<Instant>,
    is_resting: bool,
    /// When there last was a reason to ask for this machine's address.
    address_wanted: Option<Instant>,
    is_asking: bool,
    /// The relays that members announce, including banned ones.
    announced: Vec<RelayUrl>,
    /// During a ban, its end and the members' relays that may still be used. A list of forbidden
    /// relays would not do, because the liar could announce another URL.
    ban: Option<(Instant, BTreeSet<RelayUrl>)>,
}

impl RelayList {
    pub(crate) fn new(cluster: Digest) -> Self {
        let token = bearer_token(cluster);
        let entries = BTreeMap::new();
        Self {
            token,
            entries,
            home: None,
            recent_failovers: Vec::new(),
            is_dial_stuck: false,
            calm_since: None,
            is_resting: false,
            address_wanted: None,
            is_asking: true,
            announced: Vec::new(),
            ban: None,
        }
    }

    pub(crate) fn add(&mut self, relay: &str) -> Result<(), OverlayError> {
        if relay == PUBLIC_RELAYS {
            default_relay_map().urls::<Vec<_>>().into_iter().for_each(|url| self.insert(url, Origin::Public));
        } else {
            self.insert(parse_url(relay)?, Origin::Configured);
        }
        Ok(())
    }

    fn insert(&mut self, url: RelayUrl, origin: Origin) {
        self.entries.entry(url).or_insert_with(|| Entry {
            origin,
            check_started: None,
            check_interval: Duration::ZERO,
            outcome: None,
            is_given: false,
            unused_key: SecretKey::generate().public(),
            last_keep_alive: None,
        });
    }

    /// Replaces the members' relays. Invalid ones are skipped, because a liar may announce
    /// anything.
    pub(crate) fn set_members(&mut self, relays: &[String]) {
        self.announced = relays.iter().filter_map(|relay| parse_url(relay).ok()).collect();
        self.update_members();
    }

    fn update_members(&mut self) {
        let is_allowed =
            |url: &&RelayUrl| self.ban.as_ref().is_none_or(|(_, allowed)| allowed.contains(*url));
        let urls: Vec<_> = self.announced.iter().filter(is_allowed).cloned().collect();
        self.entries.retain(|url, entry| entry.origin != Origin::Member || urls.contains(url));
        urls.into_iter().for_each(|url| self.insert(url, Origin::Member));
    }

    /// Stops using a member's relay that has invented senders, and returns false for any other
    /// relay. Those do not limit new senders, so a liar could get an honest one banned.
    pub(crate) fn ban(&mut self, url: &RelayUrl, now: Instant) -> bool {
        // Only members' relays ever leave the list. iroh can stay connected to such a relay, so a
        // liar could otherwise withdraw its announcement before each flood.
        if self.entries.get(url).is_some_and(|entry| entry.origin != Origin::Member) {
            return false;
        }
        tracing::warn!(relay = %url, "ignoring a member's relay for a day, because it invents senders. Replace that member");
        let mut allowed =
            self.ban.take().map_or_else(|| self.announced.iter().cloned().collect(), |ban| ban.1);
        allowed.remove(url);
        self.ban = Some((now + BAN, allowed));
        self.update_members();
        true
    }

    pub(crate) fn lift_expired_bans(&mut self, now: Instant) {
        if self.ban.take_if(|(end, _)| *end <= now).is_some() {
            self.update_members();
        }
    }

    /// Returns the relays for a new endpoint of iroh.
    pub(crate) fn give_to_new_endpoint(&mut self) -> Vec<Arc<RelayConfig>> {
        for entry in self.entries.values_mut() {
            entry.is_given = false;
            entry.last_keep_alive = None;
        }
        self.calm_since = None;
        self.is_resting = false;
        self.is_asking = true;
        self.give()
    }

    /// Returns the relays that iroh should have now. Failed ones are left out if another one works.
    pub(crate) fn give(&mut self) -> Vec<Arc<RelayConfig>> {
        let has_working = self.entries.values().any(Entry::works);
        let spare = self.spare();
        let is_wanted = |entry: &Entry| !(has_working && entry.has_failed());
        self.entries.values_mut().for_each(|entry| entry.is_given |= is_wanted(entry));
        let wanted = self.entries.iter().filter(|(url, entry)| is_wanted(entry) && !spare.contains(url));
        wanted.map(|(url, entry)| self.config(url, entry.origin)).collect()
    }

    /// Returns the working public relays that iroh does not get while the list rests. A dial still
    /// names them, because a peer may wait there. They need no token.
    pub(crate) fn spare(&self) -> Vec<RelayUrl> {
        let is_public = |entry: &Entry| self.is_resting && entry.origin == Origin::Public && entry.works();
        let public = self.entries.iter().filter(|(_, entry)| is_public(entry));
        let mut urls: Vec<_> = public.map(|(url, _)| url.clone()).collect();
        urls.sort_by_key(|url| self.home.as_ref() == Some(url));
        urls.pop();
        urls
    }

    /// Returns `all` with only one public relay, which is `home` if that is public. Returns `None`
    /// if `home` has failed or is no longer listed, or if no public relay is usable.
    pub(crate) fn narrow(&self, all: &EndpointAddr, home: &RelayUrl) -> Option<EndpointAddr> {
        self.entries.get(home).filter(|entry| !entry.has_failed())?;
        let is_public = |url: &RelayUrl| self.entries.get(url).is_some_and(|it| it.origin == Origin::Public);
        let kept = all.relay_urls().filter(|url| is_public(url)).max_by_key(|url| *url == home)?;
        let mut first = all.clone();
        first.addrs.retain(|it| !matches!(it, TransportAddr::Relay(url) if is_public(url) && url != kept));
        Some(first)
    }

    /// Ends the rest at the next call of [`Self::set_direct`].
    pub(crate) const fn wake(&mut self) {
        self.calm_since = None;
    }

    /// Notes whether all links are direct, and so lets the list rest or wakes it.
    pub(crate) fn set_direct(&mut self, is_direct: bool, now: Instant) {
        let home = self.home.as_ref().and_then(|home| self.entries.get(home));
        // A new home does not restart the wait, because iroh alternates between similar relays.
        self.calm_since = (is_direct && !self.is_dial_stuck).then(|| self.calm_since.unwrap_or(now));
        self.is_resting =
            home.is_some_and(Entry::works) && self.calm_since.is_some_and(|since| now - since >= REST_AFTER);
    }

    /// Decides whether iroh asks for this machine's address, and returns true if it does. A relayed
    /// client needs the current address for a direct path. Call this after [`Self::set_direct`].
    pub(crate) fn update_asking(&mut self, is_client_relayed: bool, now: Instant) -> bool {
        let is_old = self.address_wanted.is_none_or(|wanted| now - wanted >= ADDRESS_INTERVAL);
        if is_old || is_client_relayed {
            self.address_wanted = Some(now);
        }
        self.is_asking =
            !self.is_resting || self.address_wanted.is_some_and(|wanted| now - wanted < ASKING_TIME);
        self.is_asking
    }

    /// Notes the relay to which iroh is connected. The one that it has left may have failed, so it
    /// is checked sooner.
    pub(crate) fn set_home(&mut self, home: Option<RelayUrl>) {
        let left = std::mem::replace(&mut self.home, home).filter(|left| self.home.as_ref() != Some(left));
        if let Some(entry) = left.and_then(|left| self.entries.get_mut(&left)) {
            entry.check_interval = Duration::ZERO;
        }
    }

    fn has_several(&self) -> bool {
        self.entries.len() > 1
    }

    /// Notes whether some replica cannot be reached. When that begins, a relay may be the cause, so
    /// all checks become due.
    pub(crate) fn set_dial_stuck(&mut self, is_stuck: bool) {
        if is_stuck && !self.is_dial_stuck && self.has_several() {
            self.entries.values_mut().for_each(|entry| entry.check_started = None);
        }
        self.is_dial_stuck = is_stuck;
    }

    /// Returns true if switching to another relay might help.
    pub(crate) fn may_need_failover(&self) -> bool {
        self.is_dial_stuck && self.has_several()
    }

    fn config(&self, url: &RelayUrl, origin: Origin) -> Arc<RelayConfig> {
        let mut config = RelayConfig::from(url.clone());
        let is_asked = !self.is_resting || (self.is_asking && self.home.as_ref() == Some(url));
        // Address discovery needs the relay's certificate.
        config.quic = config.quic.filter(|_| is_asked && url.scheme() == "https");
        config.auth_token = (origin != Origin::Public).then(|| self.token.clone());
        Arc::new(config)
    }

    /// Returns the relays that are due for a check, and notes that their checks have started.
    pub(crate) fn start_checks(&mut self, now: Instant) -> Vec<Arc<RelayConfig>> {
        let spare = self.spare();
        let mut due = Vec::new();
        for (url, entry) in self.entries.iter_mut().filter(|(url, _)| !spare.contains(url)) {
            let interval = if entry.works() && entry.origin == Origin::Public {
                // Public relays are shared, so they are spared even while a replica is offline.
                CHECK_INTERVAL_MAX
            } else if self.is_dial_stuck {
                CHECK_INTERVAL
            } else if entry.works() && self.home.as_ref() == Some(url) {
                // iroh's own pings watch this one.
                CHECK_INTERVAL_MAX
            } else {
                entry.check_interval.max(CHECK_INTERVAL)
            };
            if entry.check_started.is_none_or(|started| now - started >= interval) {
                entry.check_started = Some(now);
                due.push((url.clone(), entry.origin));
            }
        }
        due.iter().map(|(url, origin)| self.config(url, *origin)).collect()
    }

    /// Records the outcome of a check, and logs when a relay fails or recovers.
    pub(crate) fn finish_check(&mut self, url: &RelayUrl, outcome: Result<(), String>) {
        let Some(entry) = self.entries.get_mut(url) else { return };
        match (entry.has_failed(), &outcome) {
            (false, Err(error)) => tracing::warn!(relay = %url, "cannot use a relay: {error}"),
            (true, Ok(())) => tracing::info!(relay = %url, "the relay works again"),
            _ => {}
        }
        let doubled = (entry.check_interval * 2).clamp(CHECK_INTERVAL, CHECK_INTERVAL_MAX);
        entry.check_interval = if outcome.is_ok() { doubled } else { Duration::ZERO };
        entry.outcome = Some(outcome);
        entry.last_keep_alive = None;
    }

    /// Returns the dials that are due to keep iroh connected to each of several working relays.
    pub(crate) fn start_keep_alives(&mut self, now: Instant) -> Vec<EndpointAddr> {
        let has_several = self.has_several();
        let mut due = Vec::new();
        let mut skipped = self.spare();
        // iroh never leaves its home relay.
        skipped.extend(self.home.clone().filter(|_| self.is_resting));
        let used = self.entries.iter_mut().filter(|(url, entry)| entry.works() && !skipped.contains(url));
        for (url, entry) in used.filter(|_| has_several) {
            if entry.last_keep_alive.is_none_or(|last| now - last >= KEEP_ALIVE_INTERVAL) {
                entry.last_keep_alive = Some(now);
                due.push(EndpointAddr::new(entry.unused_key).with_relay_url(url.clone()));
            }
        }
        due
    }

    /// Returns true if a replica is unreachable, iroh has a failed relay, and another one works. A
    /// liar's relay can fail again and again, so the rate of failovers is limited.
    pub(crate) fn take_failover(&mut self) -> bool {
        self.recent_failovers.retain(|at| at.elapsed() < FAILOVER_WINDOW);
        let is_due = self.is_dial_stuck
            && self.entries.values().any(|entry| entry.is_given && entry.has_failed())
            && self.entries.values().any(Entry::works)
            && self.recent_failovers.len() < FAILOVERS_MAX;
        if is_due {
            self.recent_failovers.push(Instant::now());
        }
        is_due
    }

    pub(crate) fn states(&self) -> Vec<RelayState> {
        let state = |(url, entry): (&RelayUrl, &Entry)| {
            let mut state = RelayState::default();
            state.url = url.origin().ascii_serialization();
            state.is_public = entry.origin == Origin::Public;
            state.is_home = self.home.as_ref() == Some(url);
            state.is_checked = entry.outcome.is_some();
            state.error = entry.outcome.clone().and_then(Result::err);
            state
        };
        let banned = self.announced.iter().filter(|url| !self.entries.contains_key(*url)).map(|url| {
            let mut state = RelayState::default();
            state.url = url.origin().ascii_serialization();
            state.is_checked = true;
            state.error = Some(BANNED.into());
            state
        });
        self.entries.iter().map(state).chain(banned).collect()
    }
}

#[cfg(test)]
mod tests;
