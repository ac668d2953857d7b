//! Connections to the other replicas' client ports, which keep blobs away from the connections that
//! carry votes.

use super::{Behaviour, locked};
use crate::serving::{PeerConnection, ServingState};
use outvote_crypto::{Check, Scheme};
use outvote_types::blob_transfer::{BlobAction, BlobCredential, BlobRequest, BlobResponse};
use outvote_types::news::MembershipStatement;
use outvote_types::{BlobId, Domain, Member, PublicKey, Signature, ToClient, ToReplica};
use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Semaphore;

/// The maximum number of connections to one peer, apart from the one that measures round trips.
const CONNECTIONS_PER_PEER_MAX: usize = 8;
/// The time limit for one request, which lets a chunk through at 64 kbit/s.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The replicas with which this node exchanges blobs.
pub(super) struct Peers {
    state: Arc<ServingState>,
    scheme: Arc<dyn Scheme>,
    behaviour: Arc<Behaviour>,
    /// The members of the current and the previous committee that were needed so far.
    known: Mutex<BTreeMap<PublicKey, Arc<Peer>>>,
}

pub(super) struct Peer {
    pub(super) member: Member,
    /// The whole seconds that the last download from this peer took. Faster peers are asked first.
    pub(super) delay_seconds: AtomicU64,
    behaviour: Arc<Behaviour>,
    state: Arc<ServingState>,
    credential: BlobCredential,
    slots: Semaphore,
    idle: Mutex<Vec<PeerConnection>>,
}

impl Peers {
    pub(super) fn new(
        state: &Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        behaviour: &Arc<Behaviour>,
    ) -> Self {
        Self {
            state: Arc::clone(state),
            scheme: Arc::clone(scheme),
            behaviour: Arc::clone(behaviour),
            known: Mutex::default(),
        }
    }

    /// Returns the other members, and those that left in the last change and may still be running.
    pub(super) fn sources(&self) -> Vec<Arc<Peer>> {
        let mut members: BTreeMap<PublicKey, Member> = {
            let known = self.state.changes.known();
            let committees = known.previous().into_iter().chain([known.lineage.present()]);
            let members = committees.flat_map(|committee| committee.members.iter());
            members.map(|member| (member.consensus_key, *member)).collect()
        };
        members.remove(&self.scheme.public_key());
        let mut known = locked(&self.known);
        known.retain(|key, _| members.contains_key(key));
        let peer_for = |(key, member)| Arc::clone(known.entry(key).or_insert_with(|| self.peer(member)));
        members.into_iter().map(peer_for).collect()
    }

    /// Returns the other members of the current committee.
    pub(super) fn members(&self) -> Vec<Arc<Peer>> {
        let mut peers = self.sources();
        let identity = self.state.identity();
        peers.retain(|peer| identity.place_of(&peer.member.consensus_key).is_some());
        peers
    }

    fn peer(&self, member: Member) -> Arc<Peer> {
        let signature = self.scheme.sign(&self.signing_bytes(member.link_key));
        Arc::new(Peer {
            member,
            delay_seconds: AtomicU64::new(0),
            behaviour: Arc::clone(&self.behaviour),
            state: Arc::clone(&self.state),
            credential: BlobCredential::Peer { key: self.scheme.public_key(), signature },
            slots: Semaphore::new(CONNECTIONS_PER_PEER_MAX),
            idle: Mutex::default(),
        })
    }

    /// H18: returns true if a credential for this node, whose connection key is `link_key`, comes
    /// from a member or from the new machine of an open change. They may copy the state too.
    pub(super) fn is_authentic(&self, link_key: PublicKey, key: PublicKey, signature: Signature) -> bool {
        let is_known = {
            let known = self.state.changes.known();
            let mut members = known.lineage.present().members.iter().chain(known.newcomers());
            members.any(|member| member.consensus_key == key)
        };
        let check = Check { key, bytes: self.signing_bytes(link_key), signature };
        is_known && self.state.changes.verifier.verify_one(&check)
    }

    fn signing_bytes(&self, to: PublicKey) -> [u8; 65] {
        let cluster = self.state.identity().committee.committee.cluster_id();
        MembershipStatement::BlobTransfer { to }.signing_bytes(&Domain::clients(&cluster))
    }
}

impl Peer {
    /// Sends a request on a free connection. Returns `None` if no valid response arrives in time.
    pub(super) async fn ask(&self, id: BlobId, action: BlobAction) -> Option<BlobResponse> {
        self.behaviour.ask(self, id, action).await
    }

    /// Like `ask`, but beneath the wrapper.
    pub(super) async fn send(&self, id: BlobId, action: BlobAction) -> Option<BlobResponse> {
        let _slot = self.slots.acquire().await.ok()?;
        let mut connection = locked(&self.idle).pop().unwrap_or_default();
        let response = self.ask_on(&mut connection, id, action).await?;
        locked(&self.idle).push(connection);
        Some(response)
    }

    /// Like `send`, on the caller's own connection.
    pub(super) async fn ask_on(
        &self,
        connection: &mut PeerConnection,
        id: BlobId,
        action: BlobAction,
    ) -> Option<BlobResponse> {
        let address = self.state.changes.known().addresses.place(&self.member.consensus_key)?.address.clone();
        let request =
            [ToReplica::Blob(Box::new(BlobRequest { id, credential: self.credential.clone(), action }))];
        match connection
            .ask_of(&self.state.connector, &address, self.member.link_key, &request, REQUEST_TIMEOUT)
            .await
        {
            Ok(ToClient::Blob(response)) => Some(*response),
            _ => None,
        }
    }
}
