//! A client for the openraft and commonware stores in this workspace, which share a frame format.

use outvote_peer_wire::{Connection, DONE, PUT, WHO_LEADS};
use std::sync::Arc;
use tokio::sync::Mutex;

/// A client for one member. It connects on first use, and reconnects if the connection breaks.
#[derive(Clone, Debug)]
pub struct Member {
    address: String,
    connection: Arc<Mutex<Option<Connection>>>,
}

impl Member {
    /// Creates a client for the member at `address`.
    #[must_use]
    pub fn new(address: &str) -> Self {
        Self { address: address.to_owned(), connection: Arc::default() }
    }

    async fn connected(&self) -> Result<Connection, String> {
        let mut connection = self.connection.lock().await;
        if let Some(open) = &*connection {
            return Ok(open.clone());
        }
        let open = Connection::open(&self.address).await.map_err(|error| error.to_string())?;
        Ok(connection.insert(open).clone())
    }

    async fn ask(&self, kind: u8, body: Vec<u8>) -> Result<Vec<u8>, String> {
        let answered = self.connected().await?.ask(kind, body).await;
        match answered {
            Ok(answer) if answer.kind == DONE => Ok(answer.body),
            Ok(answer) => Err(String::from_utf8_lossy(&answer.body).into_owned()),
            Err(error) => {
                *self.connection.lock().await = None;
                Err(error.to_string())
            }
        }
    }

    /// Submits an operation, and waits until it is committed.
    ///
    /// # Errors
    /// Returns the member's error.
    pub async fn put(&self, operation: Vec<u8>) -> Result<(), String> {
        self.ask(PUT, operation).await.map(|_| ())
    }

    /// Returns the leader according to this member.
    ///
    /// # Errors
    /// Fails if the member knows of no leader.
    pub async fn leader(&self) -> Result<usize, String> {
        let answer = self.ask(WHO_LEADS, Vec::new()).await?;
        answer
            .first()
            .map(|number| usize::from(*number))
            .ok_or_else(|| "an answer without a number".to_owned())
    }
}
