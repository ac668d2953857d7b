//! Connecting.

use crate::client::Client;
use crate::driver::Driver;
use crate::epochs::{Files, Keeper, Scout};
use crate::error::ClientError;
use crate::latest::LatestCommittee;
use crate::link;
use outvote_crypto::Verifier;
use outvote_session::{CommitteeFile, Pool, SessionKey, Tunables};
use outvote_types::{Nonce, Sequence};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// Thirty years: as good as for ever, and a moment that every clock can name.
const LONGEST_PATIENCE: Duration = Duration::from_secs(30 * 365 * 24 * 60 * 60);

/// Collects what a client needs to connect.
pub struct ClientBuilder {
    committee: CommitteeFile,
    identity: Option<(SessionKey, Option<Nonce>)>,
    tunables: Tunables,
    patience: Duration,
    seen: Sequence,
    follows_changes: bool,
    keeper: Keeper,
}

impl ClientBuilder {
    pub(crate) fn new(committee: CommitteeFile) -> Self {
        let (tunables, patience) = (Tunables::default(), Duration::from_secs(10));
        let (seen, keeper) = (Sequence(0), Keeper::default());
        Self { committee, identity: None, tunables, patience, seen, follows_changes: true, keeper }
    }

    /// The key that signs this client's requests. The replicas are asked for the nonce at which its
    /// session stands.
    ///
    /// A key is for one client at a time. Two of them, in one program or in several, give their
    /// requests the same numbers: what differs is rejected as `nonce-reused`, and **what is equal
    /// is executed once, and both are told that it was theirs**.
    #[must_use]
    pub fn identity(mut self, signer: SessionKey) -> Self {
        self.identity = Some((signer, None));
        self
    }

    /// The same with a known next nonce; a fresh key stands at 1.
    #[must_use]
    pub fn identity_at(mut self, signer: SessionKey, next: Nonce) -> Self {
        self.identity = Some((signer, Some(next)));
        self
    }

    /// Deadlines, retries and the seed of their jitter.
    #[must_use]
    pub fn tunables(mut self, tunables: Tunables) -> Self {
        self.tunables = tunables;
        self
    }

    /// How long [`ClientBuilder::connect`] and [`Client::open`] try; 10 s unless told otherwise.
    /// [`Duration::MAX`] is as long as it takes.
    #[must_use]
    pub fn patience(mut self, patience: Duration) -> Self {
        self.patience = patience.min(LONGEST_PATIENCE);
        self
    }

    /// How far another client has seen the cluster: this one is given no answer from before that
    /// block. So a program finds what it did in an earlier run.
    #[must_use]
    pub fn seen(mut self, sequence: Sequence) -> Self {
        self.seen = sequence;
        self
    }

    /// Whether the client follows proven changes of the members by itself, as it does unless told
    /// otherwise. Say no for a file that was not used for half a year, until a person has compared
    /// the present committee: keys of machines that were thrown away could lead it anywhere (H23).
    #[must_use]
    pub fn follow_changes(mut self, follows: bool) -> Self {
        self.follows_changes = follows;
        self
    }

    /// Is told what the client has found before it goes on with that: a later committee, or new
    /// addresses. A program that stores it finds its cluster also when all that it knew are gone.
    #[must_use]
    pub fn on_change(mut self, keep: impl Fn(&LatestCommittee) + Send + Sync + 'static) -> Self {
        self.keeper = Keeper(Some(Arc::new(keep)));
        self
    }

    /// Connects: with an identity, until the session is ready; without one, until a replica is
    /// reached. As many replicas may be dead as a decision can do without.
    ///
    /// # Errors
    /// When too few replicas can be reached in time, each with its reason.
    pub async fn connect(self) -> Result<Client, ClientError> {
        let client = self.start()?;
        client.client.wait_until_usable(client.identity).await
    }

    fn start(self) -> Result<Starting, ClientError> {
        let Self { committee: file, identity, tunables, patience, seen, follows_changes, keeper } = self;
        let session = identity.as_ref().map(|(signer, _)| signer.public_key());
        let tunables = session.map_or(tunables, |key| tunables.seeded_by(&key));
        let mut pool = Pool::new(&file.committee, Arc::new(Verifier::default()), tunables)?;
        pool.note_seen(seen);
        let (commands, asked) = mpsc::unbounded_channel();
        let (happened, files) = (link::serve_all(&file), Files::new(file));
        let (scout, findings) = Scout::start(Arc::clone(&files), follows_changes, keeper);
        tokio::spawn(Driver::new(pool, scout).run(asked, happened, findings));
        Ok(Starting { client: Client::new(files, commands, session, patience), identity })
    }
}

/// A client whose tasks run and whose session is not ready yet.
struct Starting {
    client: Client,
    identity: Option<(SessionKey, Option<Nonce>)>,
}
