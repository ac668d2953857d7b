//! Liars. Each one runs an honest replica, and tampers with what that replica hears and says.
//!
//! The honest code knows nothing about this file. A liar has only its own key, like a real attacker
//! who has taken over one machine.

use crate::cluster::{Cluster, Id, View};
use crate::crypto::{Identity, Signed, hash};
use crate::message::{
    Block, Message, Millis, Outgoing, Phase, Position, Proposal, Reply, Report, Request, Vote,
    to_all,
};
use crate::replica::Replica;
use crate::verify::Verified;

/// A way to misbehave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lie {
    /// The replica sends nothing, as if it had crashed.
    Silent,
    /// The leader sends its first proposal to only some replicas, and then goes silent.
    HalfBroadcast,
    /// The leader proposes different blocks to different replicas, and votes for both.
    TwoFaced,
    /// A two-faced leader also votes in the name of every other replica.
    ForgeVotes,
    /// A two-faced leader also sends each of its votes three times.
    RepeatVotes,
    /// The replica votes for every proposal that it sees, in both rounds.
    VoteForAll,
    /// The leader proposes a block of its own, whatever the reports say.
    Overwrite,
    /// The leader ignores the requests of the last member, who is Dee in a cluster of four.
    Censor,
    /// The replica keeps sending reports for the next view, and hides its certificate in them.
    FalseReport,
    /// The leader adds the first request of the history to each of its blocks.
    Replay,
    /// The replica throws requests away, and replies that it has applied them.
    FalseReply,
}

/// Every lie, with its name on the command line.
pub const LIES: [(&str, Lie); 11] = [
    ("silent", Lie::Silent),
    ("half-broadcast", Lie::HalfBroadcast),
    ("two-faced", Lie::TwoFaced),
    ("forge-votes", Lie::ForgeVotes),
    ("repeat-votes", Lie::RepeatVotes),
    ("vote-for-all", Lie::VoteForAll),
    ("overwrite", Lie::Overwrite),
    ("censor", Lie::Censor),
    ("false-report", Lie::FalseReport),
    ("replay", Lie::Replay),
    ("false-reply", Lie::FalseReply),
];

/// Stands between an honest replica and the network.
pub struct Liar {
    lie: Lie,
    identity: Identity,
    cluster: Cluster,
}

impl Liar {
    /// Creates a liar that signs with the key of `identity`.
    pub fn new(lie: Lie, identity: Identity, cluster: Cluster) -> Self {
        Self {
            lie,
            identity,
            cluster,
        }
    }

    /// Takes the place of [`Replica::receive`].
    pub fn receive(
        &mut self,
        replica: &mut Replica,
        message: &Verified,
        now: Millis,
    ) -> Vec<Outgoing> {
        let mut outbox = Vec::new();
        match (self.lie, message.message()) {
            (Lie::Censor, Message::Request(request)) if request.signer == self.last_member() => {
                return outbox;
            }
            (Lie::FalseReply, Message::Request(request)) => {
                let reply = self.identity.sign(Reply {
                    request: hash(request),
                    place: replica.history().len() + 1,
                });
                return send_to(request.signer, vec![Message::Reply(reply)]);
            }
            (Lie::VoteForAll, Message::Propose(proposal, _)) => {
                for phase in [Phase::Prepare, Phase::Commit] {
                    let vote = Message::Vote(self.vote(phase, &proposal.body));
                    outbox.extend(to_all(&self.cluster, &vote));
                }
            }
            _ => {}
        }
        let honest = replica.receive(message, now);
        outbox.extend(self.tamper(replica, honest));
        outbox
    }

    /// Takes the place of [`Replica::tick`].
    pub fn tick(&mut self, replica: &mut Replica, now: Millis) -> Vec<Outgoing> {
        let honest = replica.tick(now);
        self.tamper(replica, honest)
    }

    fn tamper(&mut self, replica: &Replica, honest: Vec<Outgoing>) -> Vec<Outgoing> {
        let is_proposal = |it: &Outgoing| matches!(it.message, Message::Propose(..));
        let has_proposed = honest.iter().any(is_proposal);
        let mut outbox = Vec::new();
        for Outgoing { to, message } in honest {
            outbox.extend(send_to(to, self.replace(replica, to, message)));
        }
        if self.lie == Lie::HalfBroadcast && has_proposed {
            self.lie = Lie::Silent;
        }
        outbox
    }

    /// Returns the messages that the liar sends to one member instead of an honest message.
    fn replace(&self, replica: &Replica, to: Id, message: Message) -> Vec<Message> {
        match (self.lie, &message) {
            (Lie::Silent, _) => Vec::new(),
            (Lie::HalfBroadcast, Message::Propose(..)) if to >= self.cluster.quorum() => Vec::new(),
            (Lie::HalfBroadcast, Message::Propose(proposal, _)) => {
                let vote = self.vote(Phase::Prepare, &proposal.body);
                vec![message, Message::Vote(vote)]
            }
            (
                Lie::TwoFaced | Lie::ForgeVotes | Lie::RepeatVotes,
                Message::Propose(proposal, block),
            ) => {
                // Among four, Ben gets the real block, Cy gets the other, and Dee gets both.
                let gets_real = to == self.identity.id || to % 2 == 1;
                let mut messages = Vec::new();
                if gets_real {
                    messages.extend(self.promote(&proposal.body, block.clone()));
                }
                if !gets_real || to == self.last_member() {
                    messages.extend(self.promote(&proposal.body, self.own_block(&proposal.body)));
                }
                messages
            }
            (Lie::Overwrite, Message::Propose(proposal, _)) => {
                self.promote(&proposal.body, self.own_block(&proposal.body))
            }
            (Lie::Replay, Message::Propose(proposal, block)) => {
                let mut block = block.clone();
                block.requests.extend(replica.history().first().cloned());
                self.promote(&proposal.body, block)
            }
            (Lie::FalseReport, Message::Heartbeat(heartbeat)) => {
                let report = self.false_report(heartbeat.body.position, heartbeat.body.view);
                vec![message, report]
            }
            (Lie::FalseReport, Message::Report(report, _)) => {
                vec![self.false_report(report.body.position, report.body.view)]
            }
            _ => vec![message],
        }
    }

    /// Proposes `block` instead of the honest proposal's block, and votes for it in both rounds.
    fn promote(&self, honest: &Proposal, block: Block) -> Vec<Message> {
        let proposal = Proposal {
            block: hash(&block),
            ..honest.clone()
        };
        let signed = self.identity.sign(proposal.clone());
        let mut messages = vec![Message::Propose(signed, block)];
        for phase in [Phase::Prepare, Phase::Commit] {
            let vote = self.vote(phase, &proposal);
            let signers = match self.lie {
                Lie::ForgeVotes => (0..self.cluster.size()).collect(),
                Lie::RepeatVotes => vec![self.identity.id; 3],
                _ => vec![self.identity.id],
            };
            for signer in signers {
                messages.push(Message::Vote(Signed { signer, ..vote }));
            }
        }
        messages
    }

    /// Makes a valid block. The liar cannot sign for others, so it writes the request itself.
    fn own_block(&self, honest: &Proposal) -> Block {
        let request = self.identity.sign(Request {
            // The liar's own client never reaches these numbers.
            number: u64::MAX - honest.position,
            text: "Dinner is cancelled".to_string(),
        });
        Block {
            position: honest.position,
            view: honest.view,
            requests: vec![request],
        }
    }

    fn vote(&self, phase: Phase, proposal: &Proposal) -> Signed<Vote> {
        self.identity.sign(Vote {
            phase,
            position: proposal.position,
            view: proposal.view,
            block: proposal.block,
        })
    }

    fn false_report(&self, position: Position, view: View) -> Message {
        let report = self.identity.sign(Report {
            position,
            view: view.saturating_add(1),
            prepared: None,
        });
        Message::Report(report, None)
    }

    fn last_member(&self) -> Id {
        self.cluster.size() - 1
    }
}

fn send_to(to: Id, messages: Vec<Message>) -> Vec<Outgoing> {
    let address = |message| Outgoing { to, message };
    messages.into_iter().map(address).collect()
}
