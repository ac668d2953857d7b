//! Accessors with which tests inspect the cluster.

use super::Cluster;
use outvote_protocol::{Note, Output, Record, Suspicion, VotingState};
use outvote_types::{Digest, Evidence, Message, ReplicaId, Sequence};
use std::collections::BTreeMap;

/// The voting states on a disk, the latest first.
pub fn promises(disk: &[Record]) -> impl Iterator<Item = VotingState> {
    disk.iter().rev().filter_map(|record| match record {
        Record::Promise(promise) => Some(*promise),
        _ => None,
    })
}

impl Cluster {
    /// No two replicas committed different blocks in one place.
    pub fn assert_one_chain(&self) {
        let mut chain: BTreeMap<Sequence, Digest> = BTreeMap::new();
        for block in self.nodes.iter().flat_map(|node| &node.commits) {
            let sequence = block.block.header.body.sequence;
            assert_eq!(*chain.entry(sequence).or_insert(block.id), block.id, "a fork at {sequence}");
        }
    }

    pub fn committed(&self, i: usize) -> u64 {
        self.replica(i).status().committed.0
    }

    pub fn view(&self, i: usize) -> u64 {
        self.replica(i).status().view.0
    }

    /// The committed requests' nonces of a replica, in order, with their session's first byte.
    pub fn ordered(&self, i: usize) -> Vec<(u8, u64)> {
        let blocks = self.nodes[i].commits.iter();
        let requests = blocks.flat_map(|b| b.block.batches.iter().flat_map(|batch| batch.requests.iter()));
        requests.map(|request| (request.body.session.0[0], request.body.nonce.0)).collect()
    }

    pub fn suspicions(&self, i: usize) -> Vec<Suspicion> {
        let notes = self.nodes[i].notes.iter();
        notes
            .filter_map(|note| if let Note::Suspected { reason, .. } = note { Some(*reason) } else { None })
            .collect()
    }

    pub fn all_suspicions(&self) -> Vec<Suspicion> {
        (0..self.nodes.len()).flat_map(|i| self.suspicions(i)).collect()
    }

    pub fn accusations(&self, i: usize) -> Vec<Evidence> {
        let others = self.nodes[i].others.iter();
        others.filter_map(|o| if let Output::Accuse(e) = o { Some((**e).clone()) } else { None }).collect()
    }

    /// The slots for which a replica sent COMMIT, in the order in which it did.
    pub fn commits_sent(&self, i: usize) -> Vec<u64> {
        let votes = self.nodes[i].sent.iter().filter_map(|message| match message {
            Message::Commit(vote) => Some(vote.body.sequence.0),
            _ => None,
        });
        votes.collect()
    }

    /// The PREPAREs that a replica signed, as (view, sequence, id).
    pub fn prepares(&self, i: usize) -> Vec<(u64, u64, Digest)> {
        let me = ReplicaId(i as u16);
        let votes = self.nodes[i].sent.iter().filter_map(|message| match message {
            Message::Propose(propose) => Some(propose.prepare.body),
            Message::Prepare(prepare) => Some(prepare.vote.body),
            _ => None,
        });
        votes.filter(|v| v.replica == me).map(|v| (v.view.0, v.sequence.0, v.id)).collect()
    }
}
