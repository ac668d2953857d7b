//! Client sessions, which ensure that each client's requests are executed exactly once and in
//! order. Sessions are part of the replicated state and are never evicted.

use crate::state::{BackendError, Key, StateSource, Store, Value, layout};
use borsh::io::{ErrorKind, Read, Result as IoResult, Write};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{
    Digest, Nonce, PublicKey, RequestBody, Sequence, WallTime, decode, encode, merkle, session_end,
};
use std::collections::VecDeque;

/// Maximum total size in bytes of one session's held requests.
pub const MAX_HELD_BYTES_PER_SESSION: u64 = 4 * 1024 * 1024;
/// Maximum total size in bytes of the held requests of all sessions. A single block may release all
/// of them, and every replica then stores their payloads and results with that block.
pub const MAX_HELD_BYTES: u64 = 32 * 1024 * 1024;
/// The extra bytes charged for each operation of a held request, which approximate the storage for
/// its result.
const RESULT_BYTES: u64 = 256;
/// The rate limit for new sessions, per second of agreed time.
pub const NEW_SESSIONS_PER_SECOND: u64 = 10_000;
/// The burst size of the rate limit for new sessions.
pub const NEW_SESSIONS_BURST: u64 = 20_000;

const MICROSECONDS_PER_NEW_SESSION: u64 = 1_000_000 / NEW_SESSIONS_PER_SECOND;
/// A truncated digest, which suffices to tell one client's requests apart. Finding a collision
/// takes 2^64 work and would only deceive that client itself.
type ShortDigest = [u8; 16];

fn shorten(digest: &Digest) -> ShortDigest {
    let mut short = [0; 16];
    short.copy_from_slice(&digest.0[..16]);
    short
}

/// The state of a client session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionState {
    /// The next nonce that will be executed; 1 for a new session.
    pub next: Nonce,
    /// The digest of the last executed request, or zero for a new session.
    pub last_request: Digest,
    /// Merkle root over the result leaves of the last executed request.
    pub last_result: Digest,
    /// The number of requests that are held because an earlier nonce is missing.
    pub held: u32,
}

/// Maximum number of result leaves that a session stores in place of their Merkle root, which takes
/// 8 KiB. It covers the requests that a busy client forms from concurrent operations.
const LATE_LEAVES_MAX: usize = 256;

/// The lazily computed Merkle root of the results of a session's last request. The next request
/// usually replaces it before anything reads it, so the root is often never computed. It is always
/// encoded as the root.
#[derive(Clone, Debug)]
enum LastResult {
    Root(Digest),
    Leaves(Vec<Digest>),
}

impl LastResult {
    fn over(leaves: &[Digest]) -> Self {
        if (2..=LATE_LEAVES_MAX).contains(&leaves.len()) {
            Self::Leaves(leaves.to_vec())
        } else {
            Self::Root(merkle::root(leaves))
        }
    }

    fn root(&self) -> Digest {
        match self {
            Self::Root(root) => *root,
            Self::Leaves(leaves) => merkle::root(leaves),
        }
    }
}

impl BorshSerialize for LastResult {
    fn serialize<W: Write>(&self, writer: &mut W) -> IoResult<()> {
        self.root().serialize(writer)
    }
}

impl BorshDeserialize for LastResult {
    fn deserialize_reader<R: Read>(reader: &mut R) -> IoResult<Self> {
        Digest::deserialize_reader(reader).map(Self::Root)
    }
}

/// A session as stored in the state.
#[derive(Clone, Debug, BorshSerialize, BorshDeserialize)]
pub(crate) struct Session {
    pub(crate) next: Nonce,
    last_request: Digest,
    last_result: LastResult,
    held: u32,
    held_bytes: u64,
    /// The digests of the most recently executed requests, oldest first. Holds at most
    /// [`NONCE_WINDOW`] entries.
    #[borsh(serialize_with = "write_at_once")]
    executed: VecDeque<ShortDigest>,
}

/// Serialises the digests with bulk writes. The output is the same as when writing them one by one.
fn write_at_once<W: Write>(digests: &VecDeque<ShortDigest>, writer: &mut W) -> IoResult<()> {
    let count = u32::try_from(digests.len()).map_err(|_| ErrorKind::InvalidData)?;
    let (first, last) = digests.as_slices();
    writer.write_all(&count.to_le_bytes())?;
    writer.write_all(first.as_flattened())?;
    writer.write_all(last.as_flattened())
}

/// A request that is waiting for an earlier nonce of its session.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct HeldRequest {
    /// The block that contains the request, in the application's numbering.
    pub(crate) ordered_at: Sequence,
    pub(crate) request: Digest,
    pub(crate) body: RequestBody,
}

impl HeldRequest {
    /// Returns the number of bytes that this request counts against the limits on held requests,
    /// given its encoded size.
    pub(crate) fn cost(&self, encoded: usize) -> u64 {
        let each = RESULT_BYTES;
        encoded as u64 + each * self.body.operations.len() as u64
    }
}

/// How a request must be handled, given the state of its session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Disposition {
    Apply,
    Ahead,
    Duplicate,
    NonceReused,
    TooFar,
    BadNonce,
}

impl Session {
    pub(crate) fn new() -> Self {
        Self {
            next: Nonce(1),
            last_request: Digest::ZERO,
            last_result: LastResult::Root(Digest::ZERO),
            held: 0,
            held_bytes: 0,
            executed: VecDeque::new(),
        }
    }

    /// Classifies a request using only its nonce and digest.
    pub(crate) fn turn(&self, nonce: Nonce, request: &Digest) -> Disposition {
        // Nonces start at 1. The maximum nonce is also invalid, because it has no successor and so
        // could be executed twice.
        if nonce.0 == 0 || nonce.0 == u64::MAX {
            return Disposition::BadNonce;
        }
        if nonce == self.next {
            // E2: requests are applied strictly in nonce order.
            return Disposition::Apply;
        }
        if nonce > self.next {
            // E3, E6: hold an early request if its nonce is within the window.
            return if nonce.since(self.next) <= NONCE_WINDOW {
                Disposition::Ahead
            } else {
                Disposition::TooFar
            };
        }
        let age = usize::try_from(self.next.since(nonce)).unwrap_or(usize::MAX);
        match self.executed.len().checked_sub(age).and_then(|at| self.executed.get(at)) {
            // E5: a different request with a used nonce must never get the first request's result.
            Some(executed) if *executed != shorten(request) => Disposition::NonceReused,
            // E4: the request is a duplicate, or too old to compare. Either way it has no effect.
            _ => Disposition::Duplicate,
        }
    }

    /// Records that the session's next request was executed. `results` holds the digests of its
    /// result leaves.
    pub(crate) fn advance(&mut self, request: Digest, results: &[Digest]) {
        self.next = self.next.next();
        self.last_request = request;
        self.last_result = LastResult::over(results);
        self.executed.push_back(shorten(&request));
        if self.executed.len() as u64 > NONCE_WINDOW {
            self.executed.pop_front();
        }
    }

    /// Returns the memory that the last request's result leaves use.
    pub(crate) fn leaf_bytes(&self) -> usize {
        match &self.last_result {
            LastResult::Root(_) => 0,
            LastResult::Leaves(leaves) => size_of_val(leaves.as_slice()),
        }
    }

    pub(crate) fn standing(&self) -> SessionState {
        SessionState {
            next: self.next,
            last_request: self.last_request,
            last_result: self.last_result.root(),
            held: self.held,
        }
    }
}

/// The counters for limits that apply across all sessions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct Shared {
    /// The state of the rate limiter for new sessions: the agreed time, in microseconds, at which
    /// its token bucket is full again.
    busy_until_us: u64,
    /// The total size of all held requests in bytes.
    held_bytes: u64,
}

/// Access to the session data in a store. Data that fails to decode is treated as corruption and
/// reported as `Err(None)`.
pub(crate) struct Sessions<'a>(pub(crate) &'a mut Store);

/// An error while accessing a session: `Some` if the database failed, and `None` if its contents
/// are corrupt.
pub(crate) type SessionError = Option<BackendError>;

fn read<T: BorshDeserialize>(store: &Store, key: &Key) -> Result<Option<T>, SessionError> {
    store.get(key).map_err(Some)?.map(|bytes| decode(&bytes).map_err(|_| None)).transpose()
}

/// Decodes a stored session.
pub(crate) fn decode_session(bytes: &[u8]) -> Result<Session, SessionError> {
    let session: Session = decode(bytes).map_err(|_| None)?;
    // Treat out-of-range counts as corruption now, because they would otherwise cause an overflow
    // later.
    let is_ours = u64::from(session.held) <= NONCE_WINDOW && session.executed.len() as u64 <= NONCE_WINDOW;
    if is_ours { Ok(session) } else { Err(None) }
}

/// H37: returns a pair of the state as it is without any held requests, or `None` if the pair is
/// such a request. A value that fails to decode stays, and is reported when it is read.
pub(crate) fn without_held_requests((key, value): (Vec<u8>, Value)) -> Option<(Vec<u8>, Value)> {
    let changed = if layout::is_session(&key) {
        decode(&value).ok().map(|session| encode(&Session { held: 0, held_bytes: 0, ..session }))
    } else if key[..] == layout::admission()[..] {
        decode(&value).ok().map(|shared| encode(&Shared { held_bytes: 0, ..shared }))
    } else {
        None
    };
    (!layout::is_held(&key)).then(|| (key, changed.map_or(value, Value::from)))
}

impl Sessions<'_> {
    fn shared(&self) -> Result<Shared, SessionError> {
        Ok(read(self.0, &layout::admission())?.unwrap_or_default())
    }

    fn save_shared(&mut self, shared: &Shared) -> Result<(), SessionError> {
        self.0.write(&layout::admission(), Some(encode(shared).into())).map_err(Some)
    }

    /// Applies the rate limit for new sessions. Returns true, and consumes a token, if a session
    /// may start at the agreed time `time`.
    pub(crate) fn admit(&mut self, time: WallTime) -> Result<bool, SessionError> {
        // E9: a token bucket, represented by the time at which it is full again.
        let mut shared = self.shared()?;
        let busy_until_us = shared.busy_until_us.max(time.0).saturating_add(MICROSECONDS_PER_NEW_SESSION);
        let is_over =
            busy_until_us.saturating_sub(time.0) > NEW_SESSIONS_BURST * MICROSECONDS_PER_NEW_SESSION;
        if is_over {
            return Ok(false);
        }
        shared.busy_until_us = busy_until_us;
        self.save_shared(&shared)?;
        Ok(true)
    }

    /// Returns the session's held request with this nonce, if there is one.
    pub(crate) fn held(&self, key: &PublicKey, nonce: Nonce) -> Result<Option<HeldRequest>, SessionError> {
        read(self.0, &layout::held(key, nonce))
    }

    /// Returns true if a request that costs `bytes` can be held within the per-session and global
    /// limits.
    pub(crate) fn has_room(&self, session: &Session, bytes: u64) -> Result<bool, SessionError> {
        Ok(session.held_bytes.saturating_add(bytes) <= MAX_HELD_BYTES_PER_SESSION
            && self.shared()?.held_bytes.saturating_add(bytes) <= MAX_HELD_BYTES)
    }

    /// Stores a request until its turn comes.
    pub(crate) fn hold(
        &mut self,
        key: &PublicKey,
        session: &mut Session,
        held: &HeldRequest,
    ) -> Result<(), SessionError> {
        let encoded = encode(held);
        let bytes = held.cost(encoded.len());
        let mut shared = self.shared()?;
        session.held += 1;
        session.held_bytes = session.held_bytes.saturating_add(bytes);
        shared.held_bytes = shared.held_bytes.saturating_add(bytes);
        self.save_shared(&shared)?;
        self.0.write(&layout::held(key, held.body.nonce), Some(encoded.into())).map_err(Some)
    }

    /// E29: deletes the session's held requests, and uses up all of its nonces.
    pub(crate) fn end(&mut self, key: &PublicKey, session: &mut Session) -> Result<(), SessionError> {
        for _ in 0..NONCE_WINDOW {
            session.next = session.next.next();
            self.release(key, session)?;
        }
        session.next = session_end::NONCE;
        session.executed.clear();
        Ok(())
    }

    /// Removes and returns the held request with the session's next nonce, if there is one.
    pub(crate) fn release(
        &mut self,
        key: &PublicKey,
        session: &mut Session,
    ) -> Result<Option<HeldRequest>, SessionError> {
        if session.held == 0 || injected_bugs::is_on(Bug::HeldNotReleased) {
            return Ok(None);
        }
        let Some(held) = self.held(key, session.next)? else { return Ok(None) };
        let bytes = held.cost(encode(&held).len());
        let mut shared = self.shared()?;
        session.held -= 1;
        session.held_bytes = session.held_bytes.saturating_sub(bytes);
        shared.held_bytes = shared.held_bytes.saturating_sub(bytes);
        self.save_shared(&shared)?;
        self.0.write(&layout::held(key, session.next), None).map_err(Some)?;
        Ok(Some(held))
    }
}
