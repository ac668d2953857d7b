//! Test fixture: a committee with its keys, and builders for its members' messages.

use outvote_crypto::{Ed25519, KeyPair, Scheme, sign_body, sign_request};
use outvote_protocol::{Config, Justification, Record, Tunables, VotingState};
use outvote_types::{
    Batch, Blob, BoundedVec, Committee, Domain, Epoch, Hashed, Header, Member, Message, Mode, Nonce,
    Operation, Parameters, Phase, Prepare, Propose, Rank, ReplicaId, Request, RequestBody, Sequence,
    Signable, Signed, SignedHeader, View, Vote, WallTime, merkle,
};
use std::sync::Arc;

/// The time on everybody's wall clock.
pub(crate) const WALL_US: u64 = 1_800_000_000_000_000;

#[derive(Clone)]
pub(crate) struct Family {
    pub(crate) committee: Committee,
    pub(crate) schemes: Vec<Arc<Ed25519>>,
}

fn keys(index: usize, role: u8) -> KeyPair {
    let mut seed = [role; 32];
    seed[0] = u8::try_from(index).unwrap();
    KeyPair::from_seed(seed)
}

pub(crate) fn replica_id(index: usize) -> ReplicaId {
    ReplicaId(u16::try_from(index).unwrap())
}

impl Family {
    pub(crate) fn of(n: usize) -> Self {
        let member = |index| Member {
            consensus_key: keys(index, 1).public_key(),
            link_key: keys(index, 2).public_key(),
        };
        let committee = Committee {
            genesis_salt: [7; 32],
            epoch: Epoch(0),
            mode: Mode::Byzantine,
            demo: true,
            parameters: Parameters::default(),
            members: BoundedVec::new((0..n).map(member).collect()).unwrap(),
        };
        let schemes = (0..n).map(|index| Arc::new(Ed25519::new(keys(index, 1)))).collect();
        Self { committee, schemes }
    }

    pub(crate) fn config(&self, me: usize) -> Config {
        Config {
            committee: self.committee.clone(),
            base: outvote_types::EpochBase::genesis(&self.committee),
            me: replica_id(me),
            tunables: Tunables::default(),
        }
    }

    pub(crate) fn scheme(&self, index: usize) -> Arc<dyn Scheme> {
        Arc::clone(&self.schemes[index]) as Arc<dyn Scheme>
    }

    /// What `init` leaves on a disk.
    pub(crate) fn first_records(&self) -> Vec<Record> {
        let promise = VotingState {
            counter: 1,
            epoch: self.committee.epoch(),
            view: View(0),
            lease: Sequence(0),
            high_rank: Rank::default(),
            high_id: self.committee.genesis_id(),
        };
        vec![Record::Justification(Justification::Genesis), Record::Promise(promise)]
    }

    /// Signs a body as member `index`; a test may lie in anybody's name.
    pub(crate) fn sign<B: Signable>(&self, index: usize, body: B) -> Signed<B> {
        sign_body(&*self.schemes[index], &self.committee.domain(), body)
    }

    /// A client's request with one operation.
    pub(crate) fn request(&self, client: usize, nonce: u64, payload: &[u8]) -> Request {
        let payload = Blob::new(payload.to_vec()).unwrap();
        let operations = BoundedVec::new(vec![Operation { author: None, query: false, payload }]).unwrap();
        let key = keys(client, 3);
        let body = RequestBody { session: key.public_key(), nonce: Nonce(nonce), salt: None, operations };
        sign_request(&key, &Domain::clients(&self.committee.cluster_id()), body)
    }

    /// A proposal of member 0 for this slot, whatever it holds.
    pub(crate) fn propose(&self, sequence: u64, requests: Vec<Request>) -> Propose {
        let requests = BoundedVec::new(requests).unwrap();
        let batch = Hashed::new(Batch { author: replica_id(0), lane_sequence: 1, requests });
        let header = Header {
            epoch: Epoch(0),
            view: View(0),
            sequence: Sequence(sequence),
            parent: self.committee.genesis_id(),
            time: WallTime(WALL_US),
            leader: replica_id(0),
            batches: BoundedVec::new(vec![batch.reference()]).unwrap(),
            payload_root: merkle::root(&batch.payload_leaves()),
            new_view_digest: None,
            control: None,
        };
        Propose {
            prepare: self.vote(0, Phase::Prepare, &header),
            header: self.sign(0, header),
            batches: BoundedVec::new(vec![batch]).unwrap(),
        }
    }

    pub(crate) fn vote(&self, index: usize, phase: Phase, header: &Header) -> Signed<Vote> {
        let Header { view, sequence, .. } = *header;
        self.sign(index, Vote { phase, view, sequence, id: header.id(), replica: replica_id(index) })
    }

    /// A member's PREPARE, with the header that the leader showed it.
    pub(crate) fn prepare(&self, index: usize, header: &SignedHeader) -> Message {
        let vote = self.vote(index, Phase::Prepare, &header.body);
        Message::Prepare(Box::new(Prepare { vote, header: header.clone() }))
    }
}
