//! Configures and connects a client.

use crate::batching::{Batches, CommandQueues};
use crate::callers::Signer;
use crate::client::Client;
use crate::command::Command;
use crate::discovery::{ChangeCallback, CommitteeDiscovery, CommitteeHistory};
use crate::driver::Driver;
use crate::error::ClientError;
use crate::latest_committee::LatestCommittee;
use crate::link;
use crate::random::random_bytes;
use outvote_crypto::Verifier;
use outvote_session::{ClientConfig, CommitteeFile, Pool, SessionKey};
use outvote_transport::{Connector, Transport};
use outvote_types::{Nonce, Sequence};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// The upper limit for the connection timeout. Thirty years is effectively forever, but does not
/// overflow any platform's clock.
const MAX_CONNECT_TIMEOUT: Duration = Duration::from_secs(30 * 365 * 24 * 60 * 60);

/// The timeouts that a `Client` handle applies itself.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    /// The timeout for connecting and for opening a session.
    pub(crate) connect: Duration,
    /// The default timeout for `Client::execute`.
    pub(crate) execute: Duration,
    /// The timeout for a report from a single replica.
    pub(crate) report: Duration,
    /// How long a new client waits for a connection before it reports the replica as unreachable.
    pub(crate) connect_grace: Duration,
}

/// Configures a client before it connects.
pub struct ClientBuilder {
    committee: CommitteeFile,
    identity: Option<(SessionKey, Option<Nonce>)>,
    tunables: ClientConfig,
    timeouts: Timeouts,
    seen: Sequence,
    follows_changes: bool,
    on_change: ChangeCallback,
    connector: Connector,
}

impl ClientBuilder {
    pub(crate) fn new(committee: CommitteeFile) -> Self {
        let tunables = ClientConfig::default();
        let timeouts = Timeouts {
            connect: Duration::from_secs(10),
            execute: Duration::from_secs(30),
            report: Duration::from_secs(3),
            connect_grace: Duration::from_millis(700),
        };
        let seen = Sequence(0);
        let on_change = ChangeCallback::default();
        Self {
            committee,
            identity: None,
            tunables,
            timeouts,
            seen,
            follows_changes: true,
            on_change,
            connector: Connector::default(),
        }
    }

    /// Sets the key that signs this client's requests. When the client connects, it asks the
    /// replicas for the session's next nonce.
    ///
    /// Only one client may use a key at a time. Two clients with the same key, in one program or in
    /// several, assign the same nonces to their requests. One of the two requests is then rejected
    /// as `nonce-reused`, even if both carry the same command.
    #[must_use]
    pub fn identity(mut self, signer: SessionKey) -> Self {
        self.identity = Some((signer, None));
        self
    }

    /// Like `identity`, for a session whose next nonce is already known. A new key starts at 1.
    ///
    /// Repeating a command under a used nonce gives `nonce-reused`, even if that command used it.
    /// To learn a command's outcome after a restart, use an [`Outbox`](crate::Outbox).
    #[must_use]
    pub fn identity_at(mut self, signer: SessionKey, next: Nonce) -> Self {
        self.identity = Some((signer, Some(next)));
        self
    }

    /// Reaches the replicas through `transport` instead of TCP. In a program that also runs a
    /// replica, use `NodeHandle::client_builder` instead, which reaches that replica in memory.
    #[must_use]
    pub fn transport(self, transport: impl Transport) -> Self {
        self.connector(Connector::new(transport))
    }

    /// Like `transport`, for one that is already in its internal form.
    #[doc(hidden)]
    #[must_use]
    pub fn connector(mut self, connector: Connector) -> Self {
        self.connector = connector;
        self
    }

    /// Sets the deadlines, the retry intervals and the random seed for retry jitter.
    #[must_use]
    pub fn tunables(mut self, tunables: ClientConfig) -> Self {
        self.tunables = tunables;
        self
    }

    /// Sets the timeout for [`ClientBuilder::connect`] and [`Client::open`]. The default is 10 s.
    /// Use [`Duration::MAX`] to wait indefinitely.
    #[must_use]
    pub fn connect_timeout(mut self, timeout: Duration) -> Self {
        self.timeouts.connect = timeout.min(MAX_CONNECT_TIMEOUT);
        self
    }

    /// Sets how long [`Client::execute`] waits for a result. The default is 30 s. Use
    /// [`Duration::MAX`] to wait indefinitely.
    #[must_use]
    pub fn execute_timeout(mut self, timeout: Duration) -> Self {
        self.timeouts.execute = timeout;
        self
    }

    /// Sets how long a request to a single replica, such as [`Client::inspect`], waits for the
    /// response, and how long a new client waits for the connection to that replica.
    #[doc(hidden)]
    #[must_use]
    pub fn report_timeout(mut self, timeout: Duration) -> Self {
        self.timeouts.report = timeout;
        self.timeouts.connect_grace = timeout;
        self
    }

    /// Sets the latest block that an earlier client has seen. This client then accepts no query
    /// response from before that block, so a program can read its own writes from an earlier run.
    #[must_use]
    pub fn seen(mut self, sequence: Sequence) -> Self {
        self.seen = sequence;
        self
    }

    /// Sets whether the client automatically follows proven membership changes. The default is
    /// true. Disable this for a committee file that has not been used for half a year, until a
    /// person has verified the current committee. Otherwise, the keys of discarded machines could
    /// lead the client to a forged committee (H23).
    #[must_use]
    pub fn follow_changes(mut self, follows: bool) -> Self {
        self.follows_changes = follows;
        self
    }

    /// Sets a callback that runs before the client switches to a later committee or to new
    /// addresses. If your program stores the new committee, it can find its cluster even after all
    /// the original members have left.
    #[must_use]
    pub fn on_change(mut self, callback: impl Fn(&LatestCommittee) + Send + Sync + 'static) -> Self {
        self.on_change = ChangeCallback(Some(Arc::new(callback)));
        self
    }

    /// Connects to the cluster. With an identity, waits until the session is ready. Without one,
    /// waits until one replica is reachable. Connecting succeeds if no more replicas are offline
    /// than the cluster tolerates.
    ///
    /// # Errors
    /// Fails if too few replicas are reachable before the timeout. The error gives the reason for
    /// each unreachable replica.
    pub async fn connect(self) -> Result<Client, ClientError> {
        let client = self.start()?;
        client.client.wait_until_usable(client.identity).await
    }

    /// Returns a client at once, and connects in the background. Use this in a program that must
    /// start while the replicas are down.
    ///
    /// [`Client::execute`], queries and watches wait for the replicas until their usual timeouts.
    /// [`Client::submit`], [`Client::start`] and [`Client::next_nonce`] fail until the session is
    /// ready, so call [`Client::ready`] before them.
    ///
    /// # Errors
    /// Fails if the committee is invalid.
    ///
    /// # Panics
    /// Panics outside a Tokio runtime.
    pub fn connect_lazy(self) -> Result<Client, ClientError> {
        let Starting { client, identity } = self.start()?;
        if let Some((signer, next)) = identity {
            drop(client.send(|responder| Command::Open { signer, next, responder }));
        }
        Ok(client)
    }

    fn start(self) -> Result<Starting, ClientError> {
        let Self {
            committee: file,
            identity,
            tunables,
            timeouts,
            seen,
            follows_changes,
            on_change,
            connector,
        } = self;
        let session = identity.as_ref().map(|(signer, _)| signer.public_key());
        let tunables = session.map_or(tunables, |key| tunables.seeded_by(&key));
        let mut pool = Pool::new(&file.committee, Arc::new(Verifier::default()), tunables)?;
        pool.record_seen(seen);
        pool.set_salt_seed(random_bytes());
        let (commands, command_receiver) = mpsc::unbounded_channel();
        let events = link::serve_all(&file, &connector);
        let committees = CommitteeHistory::new(file, connector);
        let (discovery, discoveries) =
            CommitteeDiscovery::start(Arc::clone(&committees), follows_changes, on_change);
        let queues = Arc::new(CommandQueues::default());
        let batches = Batches::new(Arc::clone(&queues));
        let driver = Driver::new(pool, discovery, batches);
        let reachability = driver.reachability.subscribe();
        tokio::spawn(driver.run(command_receiver, events, discoveries));
        let mut client =
            Client::new(committees, commands, queues, session, timeouts, follows_changes, reachability);
        client.signer = identity.as_ref().map(|(signer, _)| Signer::of(signer));
        Ok(Starting { client, identity })
    }
}

impl Client {
    /// Waits until a client from [`ClientBuilder::connect_lazy`] is connected.
    ///
    /// # Errors
    /// Fails like [`ClientBuilder::connect`]. The client keeps connecting, so you can wait again.
    pub async fn ready(&self) -> Result<(), ClientError> {
        let identity = self.signer.as_ref().map(|signer| (signer.key(), None));
        self.clone().wait_until_usable(identity).await.map(drop)
    }

    /// Starts a client without an identity that has its own connections to the same cluster, for an
    /// additional block stream. It connects in the background.
    ///
    /// # Errors
    /// Fails if the committee is invalid.
    #[doc(hidden)]
    pub fn connect_separately(&self) -> Result<Self, ClientError> {
        self.builder_for_same_cluster().follow_changes(self.follows_changes).connect_lazy()
    }

    /// Returns a builder for another client with the same committee and transport.
    pub(crate) fn builder_for_same_cluster(&self) -> ClientBuilder {
        Self::builder(self.committee().clone()).connector(self.connector().clone())
    }
}

/// A client whose tasks are running but whose session is not ready yet.
struct Starting {
    client: Client,
    identity: Option<(SessionKey, Option<Nonce>)>,
}
