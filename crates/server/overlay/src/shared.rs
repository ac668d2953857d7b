//! The state that an endpoint shares with its thread. It outlives each of iroh's endpoints.

use crate::address_book::AddressBook;
use crate::connections::Connections;
use crate::peers::Peers;
use crate::relay_list::RelayList;
use crate::settings::Settings;
use iroh::SecretKey;
use outvote_transport::overlay::IncomingStream;
use outvote_types::PublicKey;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::sync::{mpsc, oneshot, watch};

/// Asks the thread for a connection to `remote`.
#[derive(Debug)]
pub(crate) struct DialRequest {
    pub(crate) remote: PublicKey,
    pub(crate) hints: Vec<SocketAddr>,
    pub(crate) done: oneshot::Sender<Result<(), String>>,
}

/// The state of the UDP socket.
#[derive(Clone, Debug, Default)]
pub(crate) enum Socket {
    #[default]
    Closed,
    Failed(String),
    Open {
        /// This endpoint's direct addresses, the most promising one first.
        addresses: Vec<SocketAddr>,
        /// Whether the endpoint is connected to a relay, or has none.
        is_settled: bool,
    },
}

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) secret: SecretKey,
    /// Only a replica accepts connections, announces itself and checks its relays regularly.
    pub(crate) is_replica: bool,
    pub(crate) settings: Settings,
    pub(crate) incoming: mpsc::Sender<IncomingStream>,
    pub(crate) socket: watch::Sender<Socket>,
    pub(crate) is_stopping: watch::Sender<bool>,
    /// This lock is taken before the others.
    book: Mutex<AddressBook>,
    connections: Mutex<Connections>,
    peers: Mutex<Peers>,
    relays: Mutex<RelayList>,
}

/// Ignores poisoning, because the endpoint is rebuilt after a panic.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    pub(crate) fn new(
        secret: SecretKey,
        is_replica: bool,
        settings: Settings,
        incoming: mpsc::Sender<IncomingStream>,
    ) -> Self {
        Self {
            secret,
            is_replica,
            relays: Mutex::new(settings.relays.clone()),
            settings,
            incoming,
            socket: watch::Sender::default(),
            is_stopping: watch::Sender::default(),
            book: Mutex::default(),
            connections: Mutex::default(),
            peers: Mutex::default(),
        }
    }

    pub(crate) fn key(&self) -> PublicKey {
        PublicKey(*self.secret.public().as_bytes())
    }

    pub(crate) fn book(&self) -> MutexGuard<'_, AddressBook> {
        lock(&self.book)
    }

    pub(crate) fn connections(&self) -> MutexGuard<'_, Connections> {
        lock(&self.connections)
    }

    pub(crate) fn peers(&self) -> MutexGuard<'_, Peers> {
        lock(&self.peers)
    }

    pub(crate) fn relays(&self) -> MutexGuard<'_, RelayList> {
        lock(&self.relays)
    }

    /// Resolves when the endpoint is closed.
    pub(crate) async fn stopping(&self) {
        // This cannot fail, because `self` owns the sender.
        let _ = self.is_stopping.subscribe().wait_for(|is_stopping| *is_stopping).await;
    }
}
