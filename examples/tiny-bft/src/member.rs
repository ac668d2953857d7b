//! Everything that one member runs. The simulator and the TCP chat both drive this type.

use crate::client::Client;
use crate::cluster::{Cluster, Id};
use crate::crypto::Identity;
use crate::liar::{Liar, Lie};
use crate::message::{Millis, Outgoing};
use crate::replica::{Config, Replica};
use crate::verify::Verified;

/// A replica and a client with the same key. They share nothing else, so the client could just as
/// well run on another machine.
pub struct Member {
    /// The member's index in the cluster.
    pub id: Id,
    /// The member's replica.
    pub replica: Replica,
    /// The member's client.
    pub client: Client,
    liar: Option<Liar>,
}

impl Member {
    /// Creates a member, whose replica is honest unless `lie` is given. See [`Client::new`] for
    /// `first_number`.
    pub fn new(
        identity: Identity,
        cluster: &Cluster,
        config: Config,
        lie: Option<Lie>,
        first_number: u64,
    ) -> Self {
        Self {
            id: identity.id,
            replica: Replica::new(identity.clone(), cluster.clone(), config),
            client: Client::new(identity.clone(), cluster.clone(), first_number),
            liar: lie.map(|lie| Liar::new(lie, identity, cluster.clone())),
        }
    }

    /// Handles a message, and returns the messages to send.
    pub fn receive(&mut self, message: &Verified, now: Millis) -> Vec<Outgoing> {
        self.client.receive(message);
        match &mut self.liar {
            Some(liar) => liar.receive(&mut self.replica, message, now),
            None => self.replica.receive(message, now),
        }
    }

    /// Lets time pass, and returns the messages to send.
    pub fn tick(&mut self, now: Millis) -> Vec<Outgoing> {
        let mut outbox = match &mut self.liar {
            Some(liar) => liar.tick(&mut self.replica, now),
            None => self.replica.tick(now),
        };
        outbox.extend(self.client.tick(now));
        outbox
    }
}
