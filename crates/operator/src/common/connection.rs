//! Creates a command's runtime, and connects it to the cluster.

use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use outvote::Client;
use outvote::client::RequestId;
use outvote::client::untyped::{Committed, SubmitResult};
use outvote::keys::SessionKey;
pub use outvote_client_dir::connection::tunables;
use outvote_client_dir::{Error, connection};
use tokio::runtime::{Builder, Runtime};

/// Builds a single-threaded runtime for one command.
pub fn runtime() -> Result<Runtime, Failure> {
    Builder::new_current_thread().enable_all().build().map_err(Failure::failed)
}

/// Builds a runtime with one thread per CPU, for commands that drive many clients.
pub fn multi_thread_runtime() -> Result<Runtime, Failure> {
    Builder::new_multi_thread().enable_all().build().map_err(Failure::failed)
}

/// Connects to the cluster that `home_dir` belongs to. If a `signer` is given, its session is
/// opened too.
pub async fn connect(home_dir: &HomeDir, signer: Option<SessionKey>) -> Result<Client, Failure> {
    Ok(home_dir.dir().connect(signer).await?)
}

/// Converts a finished submission into a result. A rejection and a missed deadline become failures
/// with their own exit codes.
pub fn settled(finished: SubmitResult) -> Result<(RequestId, Committed), Failure> {
    Ok(connection::settled(finished)?)
}

/// Creates the failure for a rejection on which all honest replicas agree.
pub fn refused(code: &str, reason: &str) -> Failure {
    Error::rejected(code, reason).into()
}
