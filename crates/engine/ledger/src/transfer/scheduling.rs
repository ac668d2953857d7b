//! Assigns a state transfer's requests to peers.

use super::bucket::Piece;
use super::peer::{Peer, Task};
use super::{MAX_PEERS_ASKED, Purpose, Transfer, TransferOutput};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Fetch, Instant, Sequence};

impl Transfer {
    /// Sends requests to idle peers, preferring those with the fewest timeouts.
    pub(super) fn ask(&mut self, now: Instant) -> Vec<TransferOutput> {
        self.restart_if_stuck(now);
        while self.is_without_source() && self.try_accept_older() {}
        let mut out = Vec::new();
        // C11: give up if no peer can serve the state any more, because the next checkpoint may not
        // become stable without this replica.
        let is_stuck = self.has_started && self.is_without_source();
        if is_stuck && self.purpose == Purpose::CatchUp && !injected_bugs::is_on(Bug::StuckTransferKept) {
            self.give_up(&mut out);
            return out;
        }
        let mut order: Vec<usize> = (0..self.peers.len()).collect();
        order.sort_by_key(|at| (self.peers[*at].strikes, self.peers[*at].id));
        let mut busy = self.peers.iter().filter(|peer| peer.task.is_some()).count();
        for at in order {
            if busy >= MAX_PEERS_ASKED {
                break;
            }
            if self.peers[at].is_idle(now)
                && let Some(fetch) = self.assign(at, now)
            {
                out.push(fetch);
                busy += 1;
            }
        }
        out
    }

    /// Returns true if no peer is likely to serve an acceptable checkpoint.
    fn is_without_source(&self) -> bool {
        self.target.is_none() && self.peers.iter().all(Peer::is_unhelpful)
    }

    /// C14: lowers the requirement to the latest older checkpoint that a peer has offered. Returns
    /// false if none would be an improvement on the local state.
    fn try_accept_older(&mut self) -> bool {
        let above = if self.purpose == Purpose::CatchUp { self.executed } else { Sequence(0) };
        let useful = above.next()..self.required.sequence;
        let offers = self.peers.iter().enumerate().filter_map(|(at, peer)| Some((at, peer.older.as_ref()?)));
        let best = offers.filter(|(_, older)| useful.contains(&older.sequence));
        let best = best.max_by_key(|(_, older)| older.sequence);
        let Some((at, older)) = best.filter(|_| !injected_bugs::is_on(Bug::OlderStateRefused)) else {
            return false;
        };
        self.required = older.clone();
        self.peers[at].on_offer_acceptable();
        true
    }

    fn assign(&mut self, at: usize, now: Instant) -> Option<TransferOutput> {
        let Some(target) = &self.target else {
            self.peers[at].task = Some(Task::manifest(now));
            let fetch = Fetch::Manifest { replica: self.me };
            return Some(TransferOutput::Fetch { to: self.peers[at].id, fetch });
        };
        let checkpoint = target.certificate.sequence;
        if self.peers[at].is_gone {
            return None;
        }
        let racers = |piece: &&Piece| self.peers.iter().filter(|peer| peer.piece() == Some(*piece)).count();
        let piece = self.wanted.iter().min_by_key(racers)?;
        if racers(&piece) >= self.weak {
            return None;
        }
        self.peers[at].begin(piece.clone(), now);
        self.bucket_fetch(at, checkpoint)
    }

    pub(super) fn bucket_fetch(&self, at: usize, checkpoint: Sequence) -> Option<TransferOutput> {
        let peer = &self.peers[at];
        let Some(Task::Bucket { assembly, .. }) = &peer.task else { return None };
        let bucket = u16::from(assembly.piece.bucket);
        let after = assembly.after();
        let fetch = Fetch::Bucket { checkpoint, bucket, after, replica: self.me };
        Some(TransferOutput::Fetch { to: peer.id, fetch })
    }

    /// Starts over with a new manifest if no peer serves the current checkpoint any more. Buckets
    /// that are installed and unchanged are kept.
    fn restart_if_stuck(&mut self, now: Instant) {
        if self.peers.iter().all(|peer| peer.is_liar) {
            // There cannot be more than f liars, so the fault is probably local. Forgive all peers
            // and retry later.
            self.peers.iter_mut().for_each(|peer| peer.forgive(now));
        }
        let serving = self.peers.iter().filter(|peer| !peer.is_useless()).count();
        // C11: if only a few peers are serving, they may all be liars that send just enough to
        // avoid their timeouts.
        let is_held_up = self.deadline.is_over(now, serving >= self.weak);
        if self.target.is_some() && (serving == 0 || is_held_up) {
            self.target = None;
            self.peers.iter_mut().for_each(Peer::start_over);
        }
    }
}
