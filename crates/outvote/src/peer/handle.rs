//! The handle: opening a peer, sending commands, and stopping.

use super::commands::SharedCommands;
use super::delivering::OwnRules;
use super::people::People;
use super::preparation::{blocking, has_joined, prepare};
use super::sending::{Job, Reply, Work, outbox};
use super::supervisor::{Phase, Running, State, Supervisor, until_running};
use super::transports::{ByPerson, NoNetwork};
use super::{Card, CommandId, PeerError, Queued};
use crate::Health;
use outvote_client::{ClientError, Connector, OutboxError, SessionKey};
use outvote_crypto::KeyPair;
use outvote_ledger::InitialState;
use outvote_node::{NodeDir, NodeHandle};
use outvote_sdk::client::encode_checked;
use outvote_sdk::codec::{Codec, CodecError};
use outvote_sdk::{CallError, ClientExt as _, StateMachine};
use outvote_transport::Transport;
use outvote_types::PublicKey;
use std::fmt;
use std::marker::PhantomData;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

/// The commands that may wait to be stored. Further callers of `send` wait for their turn.
const JOBS_MAX: usize = 64;
/// How long a voter's query waits until the group is known to list her.
const ENROLMENT_TIMEOUT: Duration = Duration::from_secs(30);

/// One user's part in a group that shares the state machine `M`. [The module](super) has an
/// example.
///
/// The same calls serve a voter, a friend without a vote, one whose program is ahead of or behind
/// the others', and one who has given up a vote. People are always named by the key that they have
/// passed to [`open`](Self::open). No call blocks the runtime.
///
/// Cloning is cheap. The peer stops when its last handle is dropped, but await [`stop`](Self::stop)
/// before the program exits.
pub struct Peer<M> {
    pub(super) inner: Arc<Inner>,
    machine: PhantomData<fn() -> M>,
}

pub(super) struct Inner {
    pub(super) dir: NodeDir,
    pub(super) me: PublicKey,
    pub(super) initial_state: InitialState,
    pub(super) people: People,
    pub(super) phase: watch::Sender<Phase>,
    pub(super) state: watch::Receiver<State>,
    pub(super) runtime: Handle,
    /// Held while an invitation is installed.
    pub(super) joining: Mutex<()>,
    pub(super) card: Card,
    pub(super) commands: SharedCommands,
    key: SessionKey,
    jobs: mpsc::Sender<Job>,
}

impl<M: StateMachine> Peer<M> {
    /// Opens the peer that keeps its files in `directory`, and creates that on first use. A peer
    /// that has founded or joined a group continues in it, even if nobody else is online.
    ///
    /// `key` is the user's own Ed25519 key, which the state machine sees as `context.author`. It is
    /// never stored, and only one device may use it in a group. `transport` is asked for streams to
    /// the other users' keys. [`transport`](super::transport) makes one from a function.
    ///
    /// # Errors
    /// Fails if the directory is unusable, is in use, or belongs to another key or application.
    pub async fn open(
        directory: impl Into<PathBuf>,
        machine: M,
        key: KeyPair,
        transport: impl Transport,
    ) -> Result<Self, PeerError> {
        let dir = NodeDir::new(directory);
        let me = key.public_key();
        let key = Arc::new(key);
        let preparing = blocking({
            let dir = dir.clone();
            let key = Arc::clone(&key);
            move || {
                let rules = OwnRules::of(&machine);
                let application = machine.into_application();
                let card = prepare(&dir, &key, &application)?;
                Ok((card, InitialState::of(&application), has_joined(&dir), rules, application))
            }
        });
        let (card, initial_state, has_joined, rules, application) = preparing.await?;
        let key: SessionKey = key;
        let people = People::default();
        let phase = watch::Sender::new(if has_joined { Phase::Running } else { Phase::Unjoined });
        let (publisher, state) =
            watch::channel(State { health: Some(Health::NotJoined), ..State::default() });
        let (jobs, waiting) = mpsc::channel(JOBS_MAX);
        let commands = SharedCommands::default();
        let work = Work {
            outbox: outbox(&dir, Arc::clone(&key)),
            commands: commands.clone(),
            jobs: waiting,
            rules,
            key: Arc::clone(&key),
        };
        let supervisor = Supervisor {
            dir: dir.clone(),
            key: Arc::clone(&key),
            connector: Connector::new(ByPerson { transport, people: people.clone(), me }),
            people: people.clone(),
            phase: phase.subscribe(),
            state: publisher,
            shares_commands: M::SHARES_COMMANDS,
        };
        let runtime = Handle::current();
        runtime.spawn(supervisor.run(Box::new(application), work));
        if has_joined {
            until_running(state.clone()).await?;
        }
        let joining = Mutex::default();
        let inner = Inner {
            dir,
            me,
            initial_state,
            people,
            phase,
            state,
            runtime,
            joining,
            card,
            commands,
            key,
            jobs,
        };
        Ok(Self { inner: Arc::new(inner), machine: PhantomData })
    }

    /// Opens a peer that is its group's only voter and uses no network, like an embedded database.
    /// It tolerates no fault. Once there are friends, [`open`](Self::open) it with a transport, and
    /// [`propose`](Self::propose) them.
    ///
    /// # Errors
    /// Fails like `open`, or if the directory has lost its only copy of the data.
    pub async fn open_alone(
        directory: impl Into<PathBuf>,
        machine: M,
        key: KeyPair,
    ) -> Result<Self, PeerError> {
        let peer = Self::open(directory, machine, key, NoNetwork).await?;
        if peer.running().is_err() {
            peer.found(&[peer.card()]).await?;
        }
        Ok(peer)
    }

    /// Returns this user's public key.
    #[must_use]
    pub fn key(&self) -> PublicKey {
        self.inner.me
    }

    /// Returns the card with which others give this peer a vote. A peer gets a new card when it is
    /// opened after a restore, with an empty directory, or after it has given up its vote.
    #[must_use]
    pub fn card(&self) -> Card {
        self.inner.card.clone()
    }

    /// [Queues](Self::queue) a command, and returns its [output](Queued::output) once the group has
    /// executed it.
    ///
    /// The call waits for as long as the group cannot write, and the [events](Self::events) say
    /// why. Never send a command again because it takes long. If you drop this future or the
    /// program is killed, the command is executed either once or, if it was not stored yet, never.
    /// Call `queue` to learn when it is safe, for example before you clear the user's draft.
    ///
    /// # Errors
    /// Fails like `queue` and `output`.
    pub async fn send(&self, command: M::Command) -> Result<M::Output, CallError<M>> {
        let queued = self.queue(command).await?;
        queued.output().await
    }

    /// Stores a command on disk, without waiting for the group.
    ///
    /// Once this has returned, the command is executed exactly once, after this peer's earlier
    /// ones, even if you drop the result or the program is killed. The [events](Self::events) show
    /// it as unconfirmed, and then as settled or rejected.
    ///
    /// # Errors
    /// Fails if the command cannot be stored, or if the peer has stopped.
    pub async fn queue(&self, command: M::Command) -> Result<Queued<M>, CallError<M>> {
        let command = encode_checked(&command).map_err(CallError::Encode)?;
        let (outcome, finished) = oneshot::channel();
        let stored = self.ask(|reply| Job::Store(command, outcome, reply)).await;
        let id = stored.ok_or(ClientError::Closed)?.map_err(CallError::Outbox)?;
        Ok(Queued { id, finished, commands: self.inner.commands.clone(), machine: PhantomData })
    }

    /// Cancels a queued command, so that it is never executed. Returns false if that is too late,
    /// because the command may have left this device or has already ended.
    ///
    /// # Errors
    /// Fails if the commands' file cannot be written, or if the peer has stopped.
    pub async fn cancel(&self, id: CommandId) -> Result<bool, PeerError> {
        Ok(self.ask(|reply| Job::Cancel(id, reply)).await.ok_or(PeerError::Stopped)??)
    }

    /// Deletes a command that was rejected or whose outcome is unknown, so that new streams no
    /// longer report it. Call this once the user has seen it, or your own database has it. It has
    /// no effect on a command that is still unconfirmed.
    ///
    /// # Errors
    /// Fails if the commands' file cannot be written, or if the peer has stopped.
    pub async fn dismiss(&self, id: CommandId) -> Result<(), PeerError> {
        Ok(self.ask(|reply| Job::Dismiss(id, reply)).await.ok_or(PeerError::Stopped)??)
    }

    /// Lets the sending thread do a job. Returns `None` if the peer has stopped.
    async fn ask<T>(&self, job: impl FnOnce(Reply<T>) -> Job) -> Option<Result<T, OutboxError>> {
        let (reply, replied) = oneshot::channel();
        self.inner.jobs.send(job(reply)).await.ok()?;
        replied.await.ok()
    }

    /// Returns the commands that are stored but not confirmed yet, oldest first. A command that an
    /// earlier program has stored is an error in the list if this program cannot decode it. The
    /// peer still sends it.
    ///
    /// # Errors
    /// Fails if their file cannot be read.
    pub async fn pending(&self) -> Result<Vec<Result<M::Command, CodecError>>, PeerError> {
        let outbox = outbox(&self.inner.dir, Arc::clone(&self.inner.key));
        let stored = blocking(move || Ok(outbox.waiting()?)).await?;
        Ok(stored.iter().map(|bytes| Codec::from_bytes(bytes)).collect())
    }

    /// Runs a query that sees every confirmed command, and returns the voters' verified response.
    ///
    /// # Errors
    /// Fails if the state machine returns an error, or if too few voters respond in time.
    pub async fn query(&self, query: M::Query) -> Result<M::Response, CallError<M>> {
        let client = self.running().map(|running| running.client).map_err(|error| match error {
            PeerError::NotJoined => {
                ClientError::TooFewReachable { reached: 0, needed: 1, details: error.to_string() }
            }
            _ => ClientError::Closed,
        })?;
        // The voters would refuse a voter who has yet to add herself to the members.
        if self.replica().is_ok_and(|replica| replica.place().is_some()) {
            let mut state = self.inner.state.clone();
            let is_ready = state.wait_for(|state| state.members.includes_me() || state.end.is_some());
            timeout(ENROLMENT_TIMEOUT, is_ready).await.map(drop).map_err(|_| ClientError::Deadline)?;
        }
        client.typed::<M>().query_latest(query).await
    }

    /// Returns the handle of this peer's replica, for its detailed status.
    ///
    /// # Errors
    /// Fails if the peer has no group yet, or has stopped.
    pub fn replica(&self) -> Result<NodeHandle, PeerError> {
        Ok(self.running()?.node)
    }

    /// Stops the peer for all of its handles, and waits until its directory is free. This saves the
    /// state, so that an updated program has no commands of the previous one left to execute.
    pub async fn stop(&self) {
        self.inner.phase.send_replace(Phase::Stopped);
        drop(self.inner.state.clone().wait_for(|state| state.end.is_some()).await);
    }

    pub(super) fn running(&self) -> Result<Running, PeerError> {
        self.inner.state.borrow().running()
    }
}

impl<M> Clone for Peer<M> {
    fn clone(&self) -> Self {
        Self { inner: Arc::clone(&self.inner), machine: PhantomData }
    }
}

impl<M> fmt::Debug for Peer<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Peer").field("key", &self.inner.me).finish_non_exhaustive()
    }
}
