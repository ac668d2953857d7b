//! Connects commands to the cluster through the ordinary client, which trusts no single replica.

use crate::failure::Failure;
use crate::home_folder::HomeFolder;
use crate::{following, seen};
use outvote::{Client, ClientError, Committed, Finished, SessionKey};
use outvote_client::{Outcome, Ticket, Tunables};
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpStream};
use tokio::runtime::{Builder, Runtime};

/// Builds a single-threaded runtime for one command.
pub fn runtime() -> Result<Runtime, Failure> {
    Builder::new_current_thread().enable_all().build().map_err(Failure::failed)
}

/// Builds a runtime with one thread per CPU, for commands that drive many clients.
pub fn wide_runtime() -> Result<Runtime, Failure> {
    tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(Failure::failed)
}

/// Connects to the cluster that `folder` belongs to. If a `signer` is given, its session is opened
/// too.
pub async fn connect(folder: &HomeFolder, signer: Option<SessionKey>) -> Result<Client, Failure> {
    let file = folder.committee()?;
    let demo = file.committee.demo.then(|| file.addresses.clone());
    let seen = seen::load(folder, &file);
    let (follows, place) = (following::may_follow(folder).await?, folder.clone());
    let builder = Client::builder(file).tunables(tunables()?).seen(seen).follow_changes(follows);
    let builder = builder.on_change(move |latest| following::keep_if_possible(&place, latest));
    let builder = match signer {
        Some(signer) => builder.identity(signer),
        None => builder,
    };
    match builder.connect().await {
        // Say that the demo is stopped, instead of listing a connection error for each replica.
        Err(ClientError::TooFewReachable { reached: 0, .. })
            if demo.is_some_and(|all| are_deserted(&all)) =>
        {
            Err(Failure::failed(STOPPED_DEMO))
        }
        done => Ok(done?),
    }
}

const STOPPED_DEMO: &str = "no replica can be reached, since none runs: start the demo again (`outvote demo`, with the same --home if you named one)";

/// Explains why no replica of this directory's cluster has been reached.
pub fn out_of_reach(folder: &HomeFolder) -> String {
    match folder.committee() {
        Ok(file) if file.committee.demo && are_deserted(&file.addresses) => STOPPED_DEMO.into(),
        _ => format!(
            "no replica can be reached (`outvote doctor` says what is wrong). {}",
            following::FETCH_ADVICE
        ),
    }
}

/// Returns true if nothing listens at any of these loopback addresses.
pub(crate) fn are_deserted(addresses: &[String]) -> bool {
    addresses.iter().all(|address| is_deserted(address))
}

/// Returns true if this is a loopback address at which nothing listens.
pub(crate) fn is_deserted(address: &str) -> bool {
    let is_refused = |address: SocketAddr| {
        address.ip().is_loopback()
            && TcpStream::connect(address).is_err_and(|error| error.kind() == ErrorKind::ConnectionRefused)
    };
    address.parse().is_ok_and(is_refused)
}

/// Returns the default client settings with a random jitter seed, so that clients rejected at the
/// same time do not all retry at the same time.
pub fn tunables() -> Result<Tunables, Failure> {
    let mut seed = [0; 8];
    getrandom::fill(&mut seed).map_err(|error| Failure::failed(format!("no random bytes: {error}")))?;
    Ok(Tunables { seed: u64::from_le_bytes(seed), ..Tunables::default() })
}

/// Converts a finished submission into a result. A rejection and a missed deadline become failures
/// with their own exit codes.
pub fn settled(Finished { ticket, outcome }: Finished) -> Result<(Ticket, Committed), Failure> {
    match outcome {
        Outcome::Committed(committed) => Ok((ticket, committed)),
        Outcome::Rejected(rejected) => Err(refused(&rejected.code, &rejected.reason)),
        Outcome::Pending => Err(Failure::pending(
            "still pending: the cluster did not decide before the deadline and may still do so. Look (`outvote chat history`, \
             `outvote status`) before you try again",
        )),
    }
}

/// Creates the failure for a rejection on which all honest replicas agree.
pub fn refused(code: &str, reason: &str) -> Failure {
    Failure::rejected(format!("rejected ({code}): {reason}"))
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        match error {
            ClientError::Deadline => Self::pending(error),
            ClientError::Submit(_) | ClientError::QuestionTooLong | ClientError::Committee(_) => {
                Self::usage(error)
            }
            ClientError::Refused { .. } => Self::rejected(error),
            other => Self::failed(other),
        }
    }
}
