//! Gives named, mutable access to the fields of every message type.

use outvote_types::limits::{MAX_BATCHES_PER_HEADER, MAX_BLOCKS_PER_FETCH, MAX_REPLICAS};
use outvote_types::{
    Batch, Block, BoundedVec, Certificate, CheckpointCertificate, Data, Digest, Evidence, Fetch, Hashed,
    Header, Message, Phase, ReplicaId, Request, Signature, Signed, SignedHeader, TimeoutCertificate,
    ViewChangeHead, Vote,
};

/// A mutable reference to one field of a message.
pub(super) enum FieldMut<'a> {
    Number(&'a mut u64),
    Epoch(&'a mut u64),
    Digest(&'a mut Digest),
    Mark(&'a mut Option<Digest>),
    Member(&'a mut ReplicaId),
    Phase(&'a mut Phase),
    Flag(&'a mut bool),
    Votes(&'a mut BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>),
    Seals(&'a mut BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>),
    Proof(&'a mut Option<Certificate>),
    Heads(&'a mut BoundedVec<Signed<ViewChangeHead>, MAX_REPLICAS>),
    Echo(&'a mut SignedHeader),
    Batches(&'a mut BoundedVec<Hashed<Batch>, MAX_BATCHES_PER_HEADER>),
    Digests(&'a mut BoundedVec<Digest, MAX_BATCHES_PER_HEADER>),
    Blocks(&'a mut BoundedVec<Block, MAX_BLOCKS_PER_FETCH>),
    Requests(&'a mut BoundedVec<Request, 64>),
    OldVote(&'a mut Option<Signed<Vote>>),
    OldHead(&'a mut Option<Signed<ViewChangeHead>>),
    Evidence(&'a mut Evidence),
}

/// The kind of value in a field, which determines the edits that apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FieldKind {
    /// A view, sequence number or timestamp.
    Number,
    /// An epoch. Only epoch 0 occurs, so it is never decremented.
    Epoch,
    /// A block ID or Merkle root.
    Digest,
    /// An optional digest that honest messages usually omit.
    Mark,
    /// The ID of the replica named as the sender.
    Member,
    /// The voting round: PREPARE or COMMIT.
    Phase,
    /// A boolean.
    Flag,
    /// The signatures of a certificate.
    Votes,
    /// The signatures of a certificate in a fetch response. Such responses are rare, so there is
    /// seldom an earlier value to reuse.
    Seals,
    /// The blocks in a fetch response.
    Blocks,
    /// An optional attached certificate.
    Proof,
    /// The VIEWCHANGE heads in a NEWVIEW.
    Heads,
    /// A forwarded header that a leader signed.
    Echo,
    /// A list of batches or digests.
    List,
    /// A list of signed client requests.
    Requests,
    /// One of the receiver's own signed statements in a REMINDER.
    Word,
    /// Evidence of a lie.
    Evidence,
}

/// A callback that receives a field's name and a reference to it.
pub(super) type FieldVisitor<'v> = &'v mut dyn FnMut(&'static str, FieldMut<'_>);

/// Calls `to` for every mutable field of a message.
pub(super) fn visit(message: &mut Message, to: FieldVisitor<'_>) {
    match message {
        Message::Propose(m) => {
            header(&mut m.header.body, to);
            own_vote(&mut m.prepare.body, to);
            to("batches", FieldMut::Batches(&mut m.batches));
        }
        Message::Prepare(m) => {
            own_vote(&mut m.vote.body, to);
            to("echo", FieldMut::Echo(&mut m.header));
        }
        Message::Commit(m) => own_vote(&mut m.body, to),
        Message::Certificate(m) => certificate(m, to),
        Message::Suspect(m) => {
            to("view", FieldMut::Number(&mut m.body.view.0));
            to("replica", FieldMut::Member(&mut m.body.replica));
        }
        Message::Timeout(m) => timeout(m, to),
        Message::ViewChange(m) => {
            let head = &mut m.head.body;
            to("head.view", FieldMut::Number(&mut head.view.0));
            to("head.rank.view", FieldMut::Number(&mut head.rank.view.0));
            to("head.rank.sequence", FieldMut::Number(&mut head.rank.sequence.0));
            to("head.id", FieldMut::Digest(&mut head.id));
            to("head.replica", FieldMut::Member(&mut head.replica));
            to("certificate", FieldMut::Proof(&mut m.certificate));
            timeout(&mut m.timeout, to);
        }
        Message::NewView(m) => {
            let body = &mut m.signed.body;
            to("view", FieldMut::Number(&mut body.view.0));
            to("leader", FieldMut::Member(&mut body.leader));
            to("heads", FieldMut::Heads(&mut body.heads));
            to("certificate", FieldMut::Proof(&mut m.certificate));
        }
        Message::Heartbeat(m) => {
            to("view", FieldMut::Number(&mut m.body.view.0));
            to("proposed", FieldMut::Number(&mut m.body.proposed.0));
            to("committed", FieldMut::Number(&mut m.body.committed.0));
            to("replica", FieldMut::Member(&mut m.body.replica));
        }
        Message::Status(m) => {
            let body = &mut m.body;
            to("view", FieldMut::Number(&mut body.view.0));
            to("rank.view", FieldMut::Number(&mut body.rank.view.0));
            to("rank.sequence", FieldMut::Number(&mut body.rank.sequence.0));
            to("committed", FieldMut::Number(&mut body.committed.0));
            to("stable", FieldMut::Number(&mut body.stable.0));
            to("sitting_out", FieldMut::Flag(&mut body.sitting_out));
            to("replica", FieldMut::Member(&mut body.replica));
        }
        Message::Checkpoint(m) => {
            to("sequence", FieldMut::Number(&mut m.body.sequence.0));
            to("id", FieldMut::Digest(&mut m.body.id));
            to("state_root", FieldMut::Digest(&mut m.body.state_root));
            to("replica", FieldMut::Member(&mut m.body.replica));
        }
        Message::Stable(m) => stable(m, to),
        Message::Evidence(m) => to("evidence", FieldMut::Evidence(m)),
        Message::Relay(m) => to("requests", FieldMut::Requests(m)),
        Message::Fetch(m) => fetch(&mut m.body, to),
        Message::Data(m) => data(m, to),
        Message::Reminder(m) => {
            to("prepare", FieldMut::OldVote(&mut m.prepare));
            to("commit", FieldMut::OldVote(&mut m.commit));
            to("head", FieldMut::OldHead(&mut m.head));
        }
        // Dropping and replaying this message already covers both of its values.
        Message::Pace(_) => {}
    }
}

fn header(body: &mut Header, to: FieldVisitor<'_>) {
    to("header.epoch", FieldMut::Epoch(&mut body.epoch.0));
    to("header.view", FieldMut::Number(&mut body.view.0));
    to("header.sequence", FieldMut::Number(&mut body.sequence.0));
    to("header.parent", FieldMut::Digest(&mut body.parent));
    to("header.time", FieldMut::Number(&mut body.time.0));
    to("header.leader", FieldMut::Member(&mut body.leader));
    to("header.payload_root", FieldMut::Digest(&mut body.payload_root));
    to("header.new_view_digest", FieldMut::Mark(&mut body.new_view_digest));
}

fn own_vote(vote: &mut Vote, to: FieldVisitor<'_>) {
    to("vote.phase", FieldMut::Phase(&mut vote.phase));
    to("vote.view", FieldMut::Number(&mut vote.view.0));
    to("vote.sequence", FieldMut::Number(&mut vote.sequence.0));
    to("vote.id", FieldMut::Digest(&mut vote.id));
    to("vote.replica", FieldMut::Member(&mut vote.replica));
}

fn certificate(body: &mut Certificate, to: FieldVisitor<'_>) {
    to("phase", FieldMut::Phase(&mut body.phase));
    to("view", FieldMut::Number(&mut body.view.0));
    to("sequence", FieldMut::Number(&mut body.sequence.0));
    to("id", FieldMut::Digest(&mut body.id));
    to("votes", FieldMut::Votes(&mut body.votes));
}

fn timeout(body: &mut TimeoutCertificate, to: FieldVisitor<'_>) {
    to("timeout.view", FieldMut::Number(&mut body.view.0));
    to("timeout.votes", FieldMut::Votes(&mut body.votes));
}

fn stable(body: &mut CheckpointCertificate, to: FieldVisitor<'_>) {
    to("sequence", FieldMut::Number(&mut body.sequence.0));
    to("id", FieldMut::Digest(&mut body.id));
    to("state_root", FieldMut::Digest(&mut body.state_root));
    to("votes", FieldMut::Votes(&mut body.votes));
}

fn fetch(body: &mut Fetch, to: FieldVisitor<'_>) {
    match body {
        Fetch::Batches { digests, replica } => {
            to("batches.digests", FieldMut::Digests(digests));
            to("replica", FieldMut::Member(replica));
        }
        Fetch::Block { id, replica } => {
            to("block.id", FieldMut::Digest(id));
            to("replica", FieldMut::Member(replica));
        }
        Fetch::Range { first, last, replica } => {
            to("range.first", FieldMut::Number(&mut first.0));
            to("range.last", FieldMut::Number(&mut last.0));
            to("replica", FieldMut::Member(replica));
        }
        Fetch::Manifest { replica } | Fetch::Bucket { replica, .. } => {
            to("replica", FieldMut::Member(replica))
        }
    }
}

fn data(body: &mut Data, to: FieldVisitor<'_>) {
    match body {
        Data::Batches(batches) => to("batches", FieldMut::Batches(batches)),
        Data::Block(block) => {
            to("block.header", FieldMut::Echo(&mut block.header));
            to("block.batches", FieldMut::Batches(&mut block.batches));
        }
        Data::Range { blocks, certificate } => {
            to("range.blocks", FieldMut::Blocks(blocks));
            to("range.votes", FieldMut::Seals(&mut certificate.votes));
        }
        // These are not mutated. They occur only after blocks are discarded, or in state transfers.
        Data::Gone { .. } | Data::Manifest(_) | Data::Bucket { .. } => {}
    }
}
