//! A proxy that stands in for a replica and changes its responses to queries.
//!
//! It holds the replica's link key and consensus key, so a client cannot tell it from the replica.
//! With one in front of every replica, a test can check what a client does when all of them lie.

use crate::rounds::Rounds;
use outvote_crypto::{KeyPair, sign_body};
use outvote_transport::{
    ClientConnection, Limits, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, connect_client,
};
use outvote_types::{
    Answer, Committee, Digest, Domain, Operation, PublicKey, ReplicaId, ResponseStatement, ToClient,
    ToReplica, decode, encode,
};
use std::fmt;
use std::net::TcpListener;
use std::sync::Arc;
use tokio::sync::mpsc;

/// What a test learns from an [`Impostor`], and how it lies.
pub trait Script: Send + Sync + 'static {
    /// Receives every frame, in both directions, before any change.
    fn frame(&self, frame: &[u8]);

    /// Receives a client's query.
    fn query(&self, query: &[u8]);

    /// Receives an operation that a client submits.
    fn operation(&self, operation: &Operation);

    /// Returns the response that replaces `truth`, if any. `query` is the query's digest.
    fn forge(&self, query: Digest, truth: &Answer) -> Option<Answer>;

    /// Returns the rounds in which clients' questions reach the replica.
    fn rounds(&self) -> &Rounds;
}

/// The replica that an [`Impostor`] stands in for.
#[derive(Debug)]
pub struct Original {
    /// Its ID in the committee.
    pub id: ReplicaId,
    /// The address on which it really listens.
    pub address: String,
    /// The key with which it accepts connections.
    pub link_key: KeyPair,
    /// The key with which it signs responses.
    pub consensus_key: KeyPair,
}

/// Accepts clients until it is dropped.
pub struct Impostor {
    _links: Links,
}

impl Impostor {
    /// Serves `listener` on the current Tokio runtime. `addresses` are those of all the impostors,
    /// which take each other for the members, so that they never disturb a real replica.
    ///
    /// # Panics
    /// Panics if the listener cannot be served.
    #[must_use]
    #[allow(clippy::expect_used, reason = "a fixture fails its test by panicking")]
    pub fn start(
        committee: &Committee,
        addresses: &[String],
        original: Original,
        listener: TcpListener,
        script: Arc<dyn Script>,
    ) -> Self {
        let members = committee.members.iter().zip(addresses);
        let members = members
            .map(|(member, address)| PeerAddress { link_key: member.link_key, address: address.clone() });
        let config = LinksConfig {
            me: original.id,
            cluster: committee.into(),
            members: members.collect(),
            limits: Limits::default(),
            urgent: None,
        };
        let relay = Arc::new(Relay {
            address: original.address,
            link_key: original.link_key.public_key(),
            consensus_key: original.consensus_key,
            domain: committee.domain(),
            script,
        });
        listener.set_nonblocking(true).expect("the impostor cannot listen");
        let link_key = LinkKey::new(original.link_key);
        let (gateway, mut clients) = mpsc::channel(64);
        let links = Links::start(config, &link_key, listener, Arc::new(|_: LinkEvent| {}), Some(gateway));
        tokio::spawn(async move {
            while let Some(client) = clients.recv().await {
                tokio::spawn(Arc::clone(&relay).serve(client));
            }
        });
        Self { _links: links.expect("the impostor cannot listen") }
    }
}

impl fmt::Debug for Impostor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Impostor")
    }
}

/// Passes frames between clients and the real replica.
struct Relay {
    address: String,
    link_key: PublicKey,
    consensus_key: KeyPair,
    domain: Domain,
    script: Arc<dyn Script>,
}

impl Relay {
    async fn serve(self: Arc<Self>, client: ClientConnection) {
        let ClientConnection { reader: mut from_client, writer: mut to_client, .. } = client;
        let connected = connect_client(&self.address, self.link_key, &Limits::default()).await;
        let Ok((mut from_replica, mut to_replica)) = connected else { return };
        let (arrived, mut arrivals) = mpsc::unbounded_channel();
        let reading = async move {
            while let Ok(Some(frame)) = from_client.next().await {
                let _ = arrived.send(frame);
            }
        };
        let requests = async {
            let rounds = self.script.rounds();
            let mut releases = rounds.changes();
            let mut waiting = Vec::new();
            loop {
                tokio::select! {
                    frame = arrivals.recv() => {
                        let Some(frame) = frame else { return };
                        self.report(&frame);
                        waiting.push(frame);
                    }
                    _ = releases.changed() => {}
                }
                let due: Vec<_> = waiting.extract_if(.., |frame| !rounds.holds(frame)).collect();
                if !due.is_empty() && to_replica.send(&due).await.is_err() {
                    return;
                }
            }
        };
        let responses = async {
            while let Ok(Some(frame)) = from_replica.next().await {
                self.script.frame(&frame);
                if to_client.send(&[self.altered(&frame).unwrap_or(frame)]).await.is_err() {
                    return;
                }
            }
        };
        tokio::select! {
            ((), ()) = async { tokio::join!(reading, requests) } => {}
            () = responses => {}
        }
    }

    fn report(&self, frame: &[u8]) {
        self.script.frame(frame);
        match decode(frame) {
            Ok(ToReplica::Query { query, .. }) => self.script.query(&query),
            Ok(ToReplica::Submit(requests)) => {
                for operation in requests.iter().flat_map(|request| request.body.operations.iter()) {
                    self.script.operation(operation);
                }
            }
            _ => {}
        }
    }

    /// Returns the frame that replaces this one, if the script changes it.
    fn altered(&self, frame: &[u8]) -> Option<Vec<u8>> {
        let ToClient::Answer { id, outcome, answer } = decode(frame).ok()? else { return None };
        let answer = self.script.forge(outcome.body.question, &answer)?;
        let body = ResponseStatement { answer: answer.digest(), ..outcome.body };
        let outcome = sign_body(&self.consensus_key, &self.domain, body);
        Some(encode(&ToClient::Answer { id, outcome, answer }))
    }
}
