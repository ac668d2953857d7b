//! Checks the signatures and the form of each message before a replica or a client sees it.
//!
//! These checks need only the public keys, so every member reaches the same verdict. A verified
//! message can still be a lie, but it is a lie that its signer really told.

use crate::cluster::{Cluster, Id};
use crate::crypto::{Signed, hash};
use crate::message::{Block, Certificate, Message, Phase, Proposal, Report, Request};
use std::collections::BTreeSet;

/// The longest text that a request may have.
pub const MAX_TEXT_BYTES: usize = 1000;

/// The largest number of requests that a block may have.
pub const MAX_BATCH_SIZE: usize = 500;

/// Every valid message is smaller than this. Without the two limits above, a liar could get a block
/// certified that is too large to pass on in a view change.
pub const MAX_MESSAGE_BYTES: usize = 1024 * 1024;

/// A message that has passed [`verify`]. Replicas and clients accept only this type, and only this
/// file can create it, so it is impossible to forget the check.
#[derive(Debug)]
pub struct Verified(Message);

impl Verified {
    /// Returns the message.
    pub fn message(&self) -> &Message {
        &self.0
    }
}

/// Returns the message if it is valid, and `None` if it must be ignored.
pub fn verify(message: Message, cluster: &Cluster) -> Option<Verified> {
    let is_valid = match &message {
        Message::Request(request) => is_valid_request(request, cluster),
        Message::Propose(proposal, block) => is_valid_proposal(proposal, block, cluster),
        Message::Vote(vote) => vote.is_authentic(cluster),
        Message::Report(report, block) => {
            let certified = report.body.prepared.as_ref().map(|it| it.vote.block);
            certified == block.as_ref().map(hash) && is_valid_report(report, cluster)
        }
        Message::Heartbeat(heartbeat) => heartbeat.is_authentic(cluster),
        Message::CatchUp(certificate, block) => {
            certificate.vote.phase == Phase::Commit
                && certificate.vote.block == hash(block)
                && is_valid_certificate(certificate, cluster)
        }
        Message::Reply(reply) => reply.is_authentic(cluster),
    };
    is_valid.then_some(Verified(message))
}

/// Returns true if a text may be posted.
pub fn is_valid_text(text: &str) -> bool {
    text.len() <= MAX_TEXT_BYTES && !text.contains(is_control)
}

/// Control characters could rewrite earlier lines in the readers' terminals. That includes the
/// Unicode characters that break a line or change the direction of the text.
fn is_control(character: char) -> bool {
    match character {
        '\u{061c}' | '\u{200e}' | '\u{200f}' => true,
        '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => true,
        _ => character.is_control(),
    }
}

fn is_valid_request(request: &Signed<Request>, cluster: &Cluster) -> bool {
    is_valid_text(&request.body.text) && request.is_authentic(cluster)
}

fn is_valid_proposal(signed: &Signed<Proposal>, block: &Block, cluster: &Cluster) -> bool {
    let proposal = &signed.body;
    let is_usable = |report: &Signed<Report>| {
        report.body.position == proposal.position
            && report.body.view == proposal.view
            && is_valid_report(report, cluster)
    };
    signed.signer == cluster.leader(proposal.view)
        && signed.is_authentic(cluster)
        && proposal.block == hash(block)
        && proposal.position == block.position
        && is_valid_block(block, cluster)
        && are_distinct(proposal.reports.iter().map(|report| report.signer))
        && proposal.reports.iter().all(is_usable)
}

/// The authors' signatures stop a leader from inventing or changing chat messages.
fn is_valid_block(block: &Block, cluster: &Cluster) -> bool {
    let is_valid = |request| is_valid_request(request, cluster);
    block.requests.len() <= MAX_BATCH_SIZE && block.requests.iter().all(is_valid)
}

/// A liar can leave its certificate out of a report, but it cannot invent one.
fn is_valid_report(report: &Signed<Report>, cluster: &Cluster) -> bool {
    if !report.is_authentic(cluster) {
        return false;
    }
    let Some(certificate) = &report.body.prepared else {
        return true;
    };
    certificate.vote.phase == Phase::Prepare
        && certificate.vote.position == report.body.position
        && certificate.vote.view < report.body.view
        && is_valid_certificate(certificate, cluster)
}

fn is_valid_certificate(certificate: &Certificate, cluster: &Cluster) -> bool {
    certificate.signatures.len() >= cluster.quorum()
        && are_distinct(certificate.votes().map(|vote| vote.signer))
        && certificate.votes().all(|vote| vote.is_authentic(cluster))
}

fn are_distinct(mut signers: impl Iterator<Item = Id>) -> bool {
    let mut seen = BTreeSet::new();
    signers.all(|signer| seen.insert(signer))
}
