//! Helpers for tests that cut all links and give a replica each message by hand.

use super::{Cluster, EPOCH_US, block};
use outvote_types::{Batch, Digest, Hashed, Message, Mode, Request, SignedHeader};

impl Cluster {
    /// Starts a cluster, lets it commit its first block and idle for `idle_ms`, and cuts all links.
    pub fn isolated(n: u8, mode: Mode, idle_ms: u64) -> Self {
        let mut cluster = Self::new(n);
        if mode == Mode::Federated {
            cluster.trust();
        }
        cluster.start_all();
        cluster.run_ms(idle_ms);
        cluster.loses = Box::new(|_, _, _| true);
        cluster
    }

    /// Returns the header of the first committed block.
    pub fn first_header(&self) -> SignedHeader {
        self.nodes[0].commits[0].block.header.clone()
    }

    /// Builds a block with a current timestamp, as the leader of `view` would.
    pub fn block_at(
        &self,
        (view, sequence): (u64, u64),
        parent: Digest,
        requests: &[Request],
    ) -> (SignedHeader, Vec<Hashed<Batch>>) {
        let leader = (view % self.nodes.len() as u64) as u16;
        block(leader, view, sequence, parent, EPOCH_US + self.now + sequence, requests)
    }

    /// Builds the headers of `N` consecutive empty blocks that follow the first block in view 0.
    pub fn next_headers<const N: usize>(&self) -> [SignedHeader; N] {
        let mut parent = self.first_header();
        std::array::from_fn(|_| {
            parent = self.block_at((0, parent.body.sequence.0 + 1), parent.body.id(), &[]).0;
            parent.clone()
        })
    }

    /// Counts the matching messages that replica `i` has sent.
    pub fn count_sent(&self, i: usize, is_counted: impl Fn(&Message) -> bool) -> usize {
        self.nodes[i].sent.iter().filter(|message| is_counted(message)).count()
    }
}
