//! Lets a follower skip its copy of a request that the leader orders anyway (P16).
//!
//! The copy exists only in case the leader ignores the request. The follower therefore holds the
//! message undecoded, and drops it once its requests are committed. Otherwise it releases the
//! message in time for relaying, and handles it like any other.
//!
//! A copy is recognised by its signature. A message with the signature of a committed request is
//! either that request or a forgery, so dropping it loses nothing. Held messages never leave their
//! connection, and so cannot displace another connection's requests.

use outvote_types::{Nonce, PublicKey, Request, nested};
use outvote_util::bounds::{Budget, RecentMap, Reservation};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The longest hold. It bounds the delay that holding can add to a change of leader.
const HOLD_MAX: Duration = Duration::from_millis(100);
/// The maximum bytes that all connections hold. At this limit, messages are handled at once.
const HELD_BYTES_MAX: usize = 8 << 20;
/// The memory overhead of one held message.
const MESSAGE_OVERHEAD_BYTES: usize = 128;
/// The minimum number of committed requests remembered.
const REMEMBERED: usize = 3_072;
/// A connection's first messages are never held, so that a forger is found at once (P9).
const UNHELD_MESSAGES: u32 = 32;
/// How long a connection holds nothing after a release. A released request may be verified twice,
/// so holding would only add work while the cluster is slow.
const PAUSE: Duration = Duration::from_millis(250);
/// The limit of the growing pause for connections whose copies cannot be dropped.
const PAUSE_MAX: Duration = Duration::from_secs(3_600);
/// The bytes of a `Submit` message before its first request: the kind and the count.
const PREFIX_BYTES: usize = 5;
/// The bytes with which an encoded request begins.
const SESSION_AND_NONCE_BYTES: usize = 40;
/// The bytes of an operation's author: a key and a signature.
const AUTHOR_BYTES: usize = 96;

type SignatureBytes = [u8; 64];

/// A recently committed request.
#[derive(Clone, Copy, Debug)]
struct Committed {
    session: PublicKey,
    nonce: Nonce,
    /// The size of its encoding, which ends with its signature.
    bytes: usize,
    at: Instant,
}

/// What the core tells the connections: how long they may hold a copy, and what is committed.
#[derive(Debug)]
pub(crate) struct CopyPolicy {
    hold_us: AtomicU64,
    is_crowded: AtomicBool,
    committed: Mutex<RecentMap<SignatureBytes, Committed>>,
    memory: Budget,
}

impl Default for CopyPolicy {
    fn default() -> Self {
        let committed = Mutex::new(RecentMap::new(REMEMBERED));
        let (hold_us, is_crowded) = (AtomicU64::new(0), AtomicBool::new(false));
        Self { hold_us, is_crowded, committed, memory: Budget::new(HELD_BYTES_MAX) }
    }
}

impl CopyPolicy {
    pub(crate) fn set_hold_us(&self, hold_us: u64) {
        self.hold_us.store(hold_us, Ordering::Relaxed);
    }

    /// B3: stops holding while a session has too many subscribers. Its results then go to the
    /// connection that submitted its request first, and a liar's replay could overtake a held copy.
    pub(crate) fn set_crowded(&self, is_crowded: bool) {
        self.is_crowded.store(is_crowded, Ordering::Relaxed);
    }

    fn hold(&self) -> Duration {
        Duration::from_micros(self.hold_us.load(Ordering::Relaxed)).min(HOLD_MAX)
    }

    fn committed(&self) -> MutexGuard<'_, RecentMap<SignatureBytes, Committed>> {
        // Entries are added in single steps, so the table is valid even if the mutex is poisoned.
        self.committed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the requests of a block that was committed at `at`.
    pub(crate) fn note_committed<'a>(&self, at: Instant, requests: impl Iterator<Item = &'a Request>) {
        if self.hold().is_zero() {
            return;
        }
        let mut committed = self.committed();
        for request in requests {
            let (session, nonce, bytes) = (request.body.session, request.body.nonce, request.encoded_bytes());
            committed.insert(request.signature.0, Committed { session, nonce, bytes, at });
        }
    }

    /// Returns the committed request with whose signature `bytes` ends.
    fn last_of(&self, bytes: &[u8]) -> Option<(SignatureBytes, Committed)> {
        let signature: &SignatureBytes = bytes.last_chunk()?;
        Some((*signature, *self.committed().get(signature)?))
    }
}

/// Returns whether a `Submit` message contains an ordered query, or `None` if it is cut short.
/// Unlike decoding, this neither allocates nor hashes.
fn has_query(message: &[u8]) -> Option<bool> {
    let (requests, mut rest) = split_length(message.get(1..)?)?;
    for _ in 0..requests {
        let (operations, tail) = split_length(rest.get(SESSION_AND_NONCE_BYTES..)?)?;
        rest = tail;
        for _ in 0..operations & !(nested::MARK as usize) {
            let (has_author, tail) = rest.split_first()?;
            let author_bytes = if *has_author == 0 { 0 } else { AUTHOR_BYTES };
            let (is_query, tail) = tail.get(author_bytes..)?.split_first()?;
            if *is_query != 0 {
                return Some(true);
            }
            let (payload_bytes, tail) = split_length(tail)?;
            rest = tail.get(payload_bytes..)?;
        }
        rest = rest.get(size_of::<SignatureBytes>()..)?;
    }
    Some(false)
}

/// Splits off the length with which an encoded list begins.
fn split_length(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let (length, rest) = bytes.split_first_chunk::<4>()?;
    Some((usize::try_from(u32::from_le_bytes(*length)).ok()?, rest))
}

struct HeldMessage {
    bytes: Vec<u8>,
    /// The length of the part whose requests are not known to be committed.
    open_bytes: usize,
    arrived: Instant,
    due: Instant,
    _memory: Option<Reservation>,
}

/// The `Submit` messages that one connection holds, oldest first.
pub(crate) struct HeldCopies<'a> {
    policy: &'a CopyPolicy,
    messages: VecDeque<HeldMessage>,
    /// True while the held messages are being handed back.
    is_releasing: bool,
    unheld_messages: u32,
    paused_until: Option<Instant>,
    /// The pause after the next committed copy that cannot be dropped.
    backoff: Duration,
}

impl<'a> HeldCopies<'a> {
    pub(crate) fn new(policy: &'a CopyPolicy) -> Self {
        let (messages, unheld_messages) = (VecDeque::new(), UNHELD_MESSAGES);
        Self { policy, messages, is_releasing: false, unheld_messages, paused_until: None, backoff: PAUSE }
    }

    /// Takes a `Submit` message, or returns it if it must be handled now.
    pub(crate) fn offer(&mut self, now: Instant, bytes: Vec<u8>) -> Option<Vec<u8>> {
        let hold = self.policy.hold();
        let may_hold = !hold.is_zero()
            && !self.policy.is_crowded.load(Ordering::Relaxed)
            && self.unheld_messages == 0
            && self.paused_until.is_none_or(|until| until <= now)
            // A request that is already committed was resent, and its client awaits a response.
            && self.policy.last_of(&bytes).is_none()
            // R14: a connection gets an ordered query's response only if the replica has seen it.
            && has_query(&bytes) == Some(false);
        self.unheld_messages = self.unheld_messages.saturating_sub(1);
        let cost = bytes.capacity() + MESSAGE_OVERHEAD_BYTES;
        let memory = may_hold.then(|| self.policy.memory.take(cost)).flatten();
        if memory.is_none() {
            if self.messages.is_empty() {
                return Some(bytes);
            }
            // Keep the order of the connection's requests.
            self.release(now);
        }
        let (open_bytes, due) = (bytes.len(), now + hold);
        self.messages.push_back(HeldMessage { bytes, open_bytes, arrived: now, due, _memory: memory });
        None
    }

    /// Makes [`Self::pop`] return all messages that it cannot drop.
    pub(crate) fn release(&mut self, now: Instant) {
        self.is_releasing = true;
        self.paused_until = self.paused_until.max(Some(now + PAUSE));
    }

    /// Returns when the oldest message must be released, or `None` if no message is held.
    pub(crate) fn due(&self) -> Option<Instant> {
        self.messages.front().map(|first| first.due)
    }

    /// Returns true if [`Self::pop`] would find a committed request.
    pub(crate) fn has_news(&self) -> bool {
        self.next_committed().is_some()
    }

    fn next_committed(&self) -> Option<(SignatureBytes, Committed)> {
        self.messages.front().and_then(|first| self.policy.last_of(&first.bytes[..first.open_bytes]))
    }

    /// Drops the committed copies, and returns the next message that must be handled, with the time
    /// of its arrival. `may_skip` is asked once for each committed request, and returns false if
    /// its copy has to be verified nevertheless.
    pub(crate) fn pop(
        &mut self,
        now: Instant,
        mut may_skip: impl FnMut(PublicKey, Nonce) -> bool,
    ) -> Option<(Vec<u8>, Instant)> {
        while let Some((signature, request)) = self.next_committed()
            && let Some(first) = self.messages.front_mut()
        {
            if request.at < first.arrived || !may_skip(request.session, request.nonce) {
                self.paused_until = Some(now + self.backoff);
                if !std::mem::replace(&mut self.is_releasing, true) {
                    self.backoff = (self.backoff * 2).min(PAUSE_MAX);
                }
                break;
            }
            // B3: each committed request excuses one copy, which bounds this loop's total work.
            self.policy.committed().remove(&signature);
            first.open_bytes = first.open_bytes.saturating_sub(request.bytes);
            if first.open_bytes <= PREFIX_BYTES {
                self.messages.pop_front();
            }
        }
        if self.due().is_some_and(|due| due <= now) {
            self.release(now);
        }
        let released = self.messages.pop_front_if(|_| self.is_releasing);
        if self.messages.is_empty() {
            self.is_releasing = false;
            // B1: free a queue that has grown large.
            self.messages.shrink_to(UNHELD_MESSAGES as usize);
        }
        released.map(|message| (message.bytes, message.arrived))
    }
}

#[cfg(test)]
mod tests {
    //! Tests when a follower holds, drops and releases its copies of requests (P16).

    use super::{CopyPolicy, HeldCopies};
    use outvote_types::{
        Author, Blob, BoundedVec, Hashed, Nonce, Operation, PublicKey, Request, RequestBody, Signature,
        ToReplica, encode, nested,
    };
    use std::time::{Duration, Instant};

    const HOLD: Duration = Duration::from_millis(10);

    fn request(number: u8, query: bool) -> Request {
        let payload = Blob::new(vec![7; number.into()]).unwrap();
        let operations = BoundedVec::truncated(vec![Operation { author: None, query, payload }]);
        let body = RequestBody { session: PublicKey([1; 32]), nonce: Nonce(number.into()), operations };
        Request { body: Hashed::new(body), signature: Signature([number; 64]) }
    }

    fn message(numbers: &[u8]) -> Vec<u8> {
        let requests = numbers.iter().map(|number| request(*number, false)).collect();
        encode(&ToReplica::Submit(BoundedVec::truncated(requests)))
    }

    /// Returns a follower's connection that has sent enough messages for the next to be held.
    fn connection(policy: &CopyPolicy, now: Instant) -> HeldCopies<'_> {
        policy.set_hold_us(10_000);
        let mut copies = HeldCopies::new(policy);
        for _ in 0..32 {
            assert!(copies.offer(now, message(&[200])).is_some(), "P9: the first messages are verified");
        }
        copies
    }

    fn released(copies: &mut HeldCopies<'_>, now: Instant) -> Vec<Vec<u8>> {
        std::iter::from_fn(|| copies.pop(now, |_, _| true)).map(|(bytes, _)| bytes).collect()
    }

    #[test]
    fn a_message_is_dropped_once_all_its_requests_are_committed() {
        let (policy, now) = (CopyPolicy::default(), Instant::now());
        let mut copies = connection(&policy, now);
        assert_eq!(copies.offer(now, message(&[1, 2, 3])), None);
        policy.note_committed(now, [request(3, false), request(1, false)].iter());
        assert!(copies.has_news() && released(&mut copies, now).is_empty());
        assert_eq!((copies.has_news(), copies.due()), (false, Some(now + HOLD)));
        policy.note_committed(now, [request(2, false)].iter());
        assert!(released(&mut copies, now + HOLD).is_empty());
        assert_eq!(copies.due(), None);
    }

    #[test]
    fn an_ignored_request_is_released_on_time_and_pauses_holding() {
        let (policy, now) = (CopyPolicy::default(), Instant::now());
        let mut copies = connection(&policy, now);
        assert_eq!(copies.offer(now, message(&[1, 2])), None);
        assert_eq!(copies.offer(now + HOLD / 2, message(&[3])), None);
        // Another request with the same nonce does not excuse the copy.
        let rival = Request { signature: Signature([99; 64]), ..request(1, false) };
        policy.note_committed(now, [rival, request(2, false)].iter());
        assert!(released(&mut copies, now + HOLD / 2).is_empty());
        assert_eq!(copies.pop(now + HOLD, |_, _| true), Some((message(&[1, 2]), now)));
        assert_eq!(released(&mut copies, now + HOLD), [message(&[3])]);
        assert!(copies.offer(now + HOLD * 2, message(&[4])).is_some());
        assert_eq!(copies.offer(now + HOLD * 30, message(&[5])), None);
    }

    // R14
    #[test]
    fn a_message_with_an_ordered_query_is_never_held() {
        let (policy, now) = (CopyPolicy::default(), Instant::now());
        let author = Some(Box::new(Author { key: PublicKey([2; 32]), signature: Signature([3; 64]) }));
        let signed = Operation { author, query: false, payload: Blob::new(vec![7; 9]).unwrap() };
        let operations = BoundedVec::truncated(vec![signed.clone(), signed]);
        let body = RequestBody { session: PublicKey([1; 32]), nonce: Nonce(1), operations };
        let forms = [Hashed::new(body.clone()), nested::hashed(body)];
        for (form, query) in [(0, false), (0, true), (1, false), (1, true)] {
            let first = Request { body: forms[form].clone(), signature: Signature([1; 64]) };
            let requests = BoundedVec::truncated(vec![first, request(2, query), request(3, false)]);
            let returned = connection(&policy, now).offer(now, encode(&ToReplica::Submit(requests)));
            assert_eq!(returned.is_some(), query);
        }
    }

    // E4
    #[test]
    fn resent_requests_and_unknown_sessions_are_not_skipped() {
        let arrived = Instant::now() + HOLD;
        for (committed_at, is_known) in [(arrived - HOLD, true), (arrived, false)] {
            let policy = CopyPolicy::default();
            let mut copies = connection(&policy, arrived);
            policy.note_committed(committed_at, [request(1, false)].iter());
            assert_eq!(copies.offer(arrived, message(&[1, 2])), None);
            policy.note_committed(arrived, [request(2, false)].iter());
            assert_eq!(copies.pop(arrived, |_, _| is_known), Some((message(&[1, 2]), arrived)));
        }
    }

    // B3
    #[test]
    fn nothing_is_held_while_a_session_has_too_many_subscribers() {
        let (policy, now) = (CopyPolicy::default(), Instant::now());
        let mut copies = connection(&policy, now);
        policy.set_crowded(true);
        assert!(copies.offer(now, message(&[1])).is_some());
        policy.set_crowded(false);
        assert_eq!(copies.offer(now, message(&[2])), None);
    }

    // B1
    #[test]
    fn a_new_leader_and_a_full_budget_release_everything_in_order() {
        for (hold_us, last) in [(0, message(&[2])), (10_000, vec![0; 8 << 20])] {
            let (policy, now) = (CopyPolicy::default(), Instant::now());
            let mut copies = connection(&policy, now);
            assert_eq!(copies.offer(now, message(&[1])), None);
            policy.set_hold_us(hold_us);
            assert_eq!(copies.offer(now, last.clone()), None);
            assert!(released(&mut copies, now) == [message(&[1]), last]);
        }
    }
}
