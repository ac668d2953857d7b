//! Connects to the cluster through the ordinary client, which trusts no single replica.

use crate::dir::ClientDir;
use crate::error::Error;
use crate::{following, seen};
use outvote_client::{
    Client, ClientConfig, ClientError, Committed, CommitteeFile, ConnectionState, Outcome, RequestId,
    SessionKey, SubmitResult,
};
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

/// The kernel accepts a loopback connection at once, however busy the listener is. Windows takes
/// two seconds to refuse one, so there a timeout means that the port is closed.
const LOOPBACK_TIMEOUT: Duration = Duration::from_millis(100);
/// How long to wait for a member's handshake when explaining a failure.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

impl ClientDir {
    /// Connects to the directory's cluster. If a `signer` is given, its session is opened too.
    ///
    /// The client follows membership changes, and saves the new committee in the directory.
    pub async fn connect(&self, signer: Option<SessionKey>) -> Result<Client, Error> {
        let file = self.committee()?;
        let demo = file.committee.demo.then(|| file.addresses.clone());
        let seen = seen::load(self, &file);
        let follows = following::may_follow(self).await?;
        let own_dir = self.clone();
        let builder = Client::builder(file).connector(self.connector().clone());
        let builder = builder.tunables(tunables()?).seen(seen).follow_changes(follows);
        let builder = builder.on_change(move |latest| following::save_if_possible(&own_dir, latest));
        let builder = match signer {
            Some(signer) => builder.identity(signer),
            None => builder,
        };
        match builder.connect().await {
            // Say that the demo is stopped, instead of listing a connection error for each replica.
            Err(ClientError::TooFewReachable { reached: 0, .. })
                if demo.is_some_and(|all| are_all_stopped(&all)) =>
            {
                Err(Error::DemoStopped)
            }
            done => Ok(done?),
        }
    }
}

/// Explains why no replica of this directory's cluster has been reached.
pub(crate) async fn unreachable_reason(dir: &ClientDir) -> String {
    let file = dir.committee().ok();
    if file.as_ref().is_some_and(|file| file.committee.demo && are_all_stopped(&file.addresses)) {
        return Error::DemoStopped.to_string();
    }
    let states = match file {
        Some(file) => first_attempts(dir, file).await,
        None => Vec::new(),
    };
    ConnectionState::upgrade_advice(&states).unwrap_or_else(|| {
        format!(
            "no replica can be reached (run `outvote doctor` to find the cause). {}",
            following::FETCH_ADVICE
        )
    })
}

/// Tries to connect to each member once, and returns the results.
pub(crate) async fn first_attempts(dir: &ClientDir, file: CommitteeFile) -> Vec<ConnectionState> {
    let builder = Client::builder(file).connector(dir.connector().clone()).follow_changes(false);
    let Ok(client) = builder.connect_lazy() else { return Vec::new() };
    let deadline = Instant::now() + ATTEMPT_TIMEOUT;
    loop {
        let states = client.connections().await.unwrap_or_default();
        if Instant::now() >= deadline || states.iter().all(|state| state.up || state.last_error.is_some()) {
            return states;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns true if nothing listens at any of these loopback addresses.
pub fn are_all_stopped(addresses: &[String]) -> bool {
    addresses.iter().all(|address| is_stopped(address))
}

/// Returns true if this is a loopback address at which nothing listens.
pub fn is_stopped(address: &str) -> bool {
    let is_closed = |address: SocketAddr| {
        let error = TcpStream::connect_timeout(&address, LOOPBACK_TIMEOUT).err().map(|error| error.kind());
        error == Some(ErrorKind::ConnectionRefused) || cfg!(windows) && error == Some(ErrorKind::TimedOut)
    };
    address.parse().is_ok_and(|address: SocketAddr| address.ip().is_loopback() && is_closed(address))
}

/// Returns the default client settings with a random jitter seed, so that clients rejected at the
/// same time do not all retry at the same time.
pub fn tunables() -> Result<ClientConfig, Error> {
    let mut seed = [0; 8];
    getrandom::fill(&mut seed).map_err(|error| Error::Random(error.to_string()))?;
    Ok(ClientConfig { seed: u64::from_le_bytes(seed), ..ClientConfig::default() })
}

/// Converts a finished submission into a result. A rejection and a missed deadline become errors.
pub fn settled(SubmitResult { ticket, outcome }: SubmitResult) -> Result<(RequestId, Committed), Error> {
    match outcome {
        Outcome::Committed(committed) => Ok((ticket, committed)),
        Outcome::Rejected(rejected) => Err(Error::rejected(rejected.code, rejected.reason)),
        Outcome::Pending => Err(Error::Pending),
    }
}
