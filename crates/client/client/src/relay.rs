//! R15: lets a gateway forward queries that callers have signed elsewhere, such as in a browser.

use crate::callers::QueryIdentity;
use crate::client::Client;
use crate::command::Command;
use outvote_crypto::{KeyPair, Verifier, check_delegation};
use outvote_types::caller::{CallerQuery, Purpose};
use outvote_types::{Digest, Domain, PublicKey, WallTime};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::UNIX_EPOCH;

/// The maximum number of unexpired queries that a relay remembers. It then changes its key, which
/// invalidates all of them.
const REMEMBERED_MAX: usize = 262_144;
/// A relay also changes its key if the clock is set back by more than this many microseconds.
const CLOCK_SETBACK_MAX_US: u64 = 60_000_000;

/// The reason why a [`Relay`] does not forward a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RelayError {
    /// The bytes are not a delegated query.
    #[error("this is not a signed caller query. Encode it as the reference on signed responses describes")]
    Malformed,
    /// The query was signed for another key.
    #[error("the query was signed for another gateway key. Fetch the current key, and sign it again")]
    WrongPresenter,
    /// The query has expired, or would be valid for too long.
    #[error("the query has expired, or lasts more than ten minutes. Sign it again with the replicas' time")]
    Expired,
    /// The caller's signature is invalid.
    #[error("the query has an invalid signature. Sign it in this cluster's client domain")]
    BadSignature,
    /// The query has been forwarded before.
    #[error("the query has already been used. Sign it again with a new nonce")]
    Replayed,
    /// The operating system provides no random numbers.
    #[error(
        "the gateway cannot generate a key, because the system provides no randomness. Use another replica"
    )]
    Unavailable,
}

impl RelayError {
    /// Returns a stable, machine-readable code.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::Malformed => "malformed-caller-query",
            Self::WrongPresenter => "wrong-presenter",
            Self::Expired => "caller-proof-expired",
            Self::BadSignature => "bad-signature",
            Self::Replayed => "replayed",
            Self::Unavailable => "unavailable",
        }
    }
}

/// A gateway's key for presenting other callers' queries, and its record of those already used.
///
/// A caller signs each query for [`presenter`](Self::presenter). Replicas accept it only from that
/// key, and the relay accepts it only once, so a captured query is useless.
#[derive(Debug)]
pub struct Relay {
    verifier: Verifier,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    key: Arc<KeyPair>,
    used: BTreeSet<(WallTime, Digest)>,
    /// The latest time seen, so that a clock that jumps back revives no forgotten query.
    now: WallTime,
}

impl State {
    fn new() -> Result<Self, RelayError> {
        let key = Arc::new(KeyPair::generate().map_err(|_| RelayError::Unavailable)?);
        Ok(Self { key, used: BTreeSet::new(), now: WallTime(0) })
    }
}

impl Relay {
    /// Creates a relay with a new random key.
    ///
    /// # Errors
    /// Fails if the operating system provides no random numbers.
    pub fn new() -> Result<Self, RelayError> {
        Ok(Self { verifier: Verifier::default(), state: Mutex::new(State::new()?) })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // Entries are added in single steps, so the state is valid even if the mutex is poisoned.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the key for which callers sign their queries. It can change under heavy load.
    #[must_use]
    pub fn presenter(&self) -> PublicKey {
        self.state().key.public_key()
    }

    /// Checks a caller's query, and returns a handle that can query or watch with these bytes.
    ///
    /// # Errors
    /// Fails unless the query is validly signed for this relay, unexpired, and new.
    pub fn admit(&self, client: &Client, bytes: &[u8]) -> Result<Client, RelayError> {
        let query = CallerQuery::parse(bytes).filter(|query| query.purpose != Purpose::Blob);
        let query = query.ok_or(RelayError::Malformed)?;
        let delegation = query.delegation.ok_or(RelayError::Malformed)?;
        let clients = Domain::clients(&client.committee().committee.cluster_id());
        if !check_delegation(&self.verifier, &clients, &query) {
            return Err(RelayError::BadSignature);
        }
        let clock = WallTime(UNIX_EPOCH.elapsed().unwrap_or_default().as_micros().try_into().unwrap_or(0));
        let mut state = self.state();
        state.now = state.now.max(clock);
        while state.used.first().is_some_and(|(expires, _)| *expires < state.now) {
            state.used.pop_first();
        }
        // A clock that was set back this far would make every new query look expired.
        if state.used.len() >= REMEMBERED_MAX || state.now.0 - clock.0 > CLOCK_SETBACK_MAX_US {
            *state = State { now: clock, ..State::new()? };
        }
        if delegation.presenter != state.key.public_key() {
            return Err(RelayError::WrongPresenter);
        }
        if !delegation.is_current(state.now) {
            return Err(RelayError::Expired);
        }
        // The signed bytes identify the query, because a signature may have several valid forms.
        if !state.used.insert((delegation.expires, Digest::of(&query.signing_bytes(&clients, &delegation)))) {
            return Err(RelayError::Replayed);
        }
        // Sending fails only if the client has shut down, which its next query reports.
        let _ = client.commands.send(Command::AddSigner(state.key.clone()));
        let mut handle = client.clone();
        handle.query_identity = QueryIdentity::Presenter(delegation.presenter);
        Ok(handle)
    }
}
