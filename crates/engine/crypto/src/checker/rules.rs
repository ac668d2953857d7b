//! The structural rules and required signatures for each type of message.

use super::gather::{EarlyExit, Item, SignatureCollector};
use super::{Rejected, data};
use crate::epoch_change::checks_of_signed_change;
use crate::keyring::Keyring;
use crate::scheme::Check;
use outvote_types::evidence::is_header_allowed;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Certificate, Digest, EpochBase, Evidence, Fetch, Header, Heartbeat, Message, NewView, Phase, Prepare,
    Propose, Rank, Reminder, Signed, SignedChange, SignedHeader, ViewChange, Vote,
};

pub(super) fn message(gather: &mut SignatureCollector<'_>, message: &Message) -> Result<(), EarlyExit> {
    match message {
        Message::Propose(propose) => proposal(gather, propose),
        Message::Prepare(prepare) => prepare_vote(gather, prepare),
        Message::Commit(vote) => commit_vote(gather, vote),
        Message::Certificate(certificate) => gather.whole(gather.keyring.checks_of_certificate(certificate)),
        Message::Suspect(suspect) => gather.signed(suspect),
        Message::Timeout(timeout) => gather.whole(gather.keyring.checks_of_timeout(timeout)),
        Message::ViewChange(change) => view_change(gather, change),
        Message::NewView(opening) => new_view(gather, opening),
        Message::Heartbeat(heartbeat) => check_heartbeat(gather, heartbeat),
        Message::Status(status) => gather.signed(status),
        Message::Checkpoint(vote) => gather.signed(vote),
        Message::Stable(certificate) => gather.whole(gather.keyring.checks_of_checkpoint(certificate)),
        Message::Evidence(proof) => evidence(gather, proof),
        Message::Relay(requests) => {
            for (part, request) in requests.iter().enumerate() {
                gather.request(part, request);
            }
            Ok(())
        }
        Message::Fetch(fetch) => check_fetch(gather, fetch),
        Message::Data(data) => data::data(gather, data),
        Message::Reminder(reminder) => check_reminder(gather, reminder),
        Message::Pace(_) => Ok(()),
    }
}

fn require(holds: bool, reason: &'static str) -> Result<(), EarlyExit> {
    if holds { Ok(()) } else { Err(EarlyExit::Invalid(reason)) }
}

/// Checks a header, which must be signed by the leader of its view, and returns its ID.
pub(super) fn header(
    gather: &mut SignatureCollector<'_>,
    signed: &SignedHeader,
) -> Result<Digest, EarlyExit> {
    if let Some(id) = gather.headers.id(signed) {
        return Ok(id);
    }
    let id = signed.body.id();
    header_as(gather, signed, &id)?;
    Ok(id)
}

/// Like `header`, but takes the precomputed ID. An invalid header rejects the message, and becomes
/// evidence if its signature is valid.
pub(super) fn header_as(
    gather: &mut SignatureCollector<'_>,
    signed: &SignedHeader,
    id: &Digest,
) -> Result<(), EarlyExit> {
    // X1: a single forbidden signed body is evidence. X2: the decision depends only on the signed
    // bytes and the committee.
    if !is_header_allowed(&signed.body, gather.keyring.quorum(), gather.keyring.epoch()) {
        return Err(forbidden_body(
            "N8: the header is invalid",
            gather.keyring.check_digest(&signed.body, id, &signed.signature),
            Evidence::Header(Box::new(signed.clone())),
        ));
    }
    let is_trusted =
        injected_bugs::is_on(Bug::ChangeUnchecked) && gather.keyring.quorum().takes_members_word();
    if signed.body.is_change() && !is_trusted {
        change(gather, &signed.body)?;
    }
    gather.signed_as(signed, id)
}

/// H5: adds the signatures of a header's membership change. They are verified even in
/// crash-tolerant mode, whoever the sender is, because a single replica could otherwise hand the
/// cluster over to outsiders.
fn change(gather: &mut SignatureCollector<'_>, header: &Header) -> Result<(), EarlyExit> {
    let committee = gather.keyring.committee();
    let former_keys = &gather.base.former_keys;
    let checks = SignedChange::of(header)
        .and_then(|control| checks_of_signed_change(gather.scheme, committee, former_keys, &control).ok())
        .ok_or(EarlyExit::Invalid(Rejected::INVALID_CHANGE))?;
    checks.into_iter().for_each(|check| gather.push_keyed(check, Item::Change));
    Ok(())
}

fn forbidden_body(why: &'static str, check: Option<Check>, evidence: Evidence) -> EarlyExit {
    match check {
        Some(check) => EarlyExit::ForbiddenBody { why, evidence: Box::new(evidence), check: Box::new(check) },
        None => EarlyExit::Invalid("M4: the signer is not a member"),
    }
}

/// Returns true if `vote` is a PREPARE for exactly this header, whose ID is `id`.
fn is_for(vote: &Vote, header: &SignedHeader, id: &Digest) -> bool {
    vote.phase == Phase::Prepare && vote.rank() == header.body.rank() && vote.id == *id
}

fn proposal(gather: &mut SignatureCollector<'_>, propose: &Propose) -> Result<(), EarlyExit> {
    let id = header(gather, &propose.header)?;
    let vote = &propose.prepare;
    require(
        vote.body.replica == propose.header.body.leader,
        "M4: the leader's PREPARE is signed by another replica",
    )?;
    require(is_for(&vote.body, &propose.header, &id), "N4: the leader's PREPARE is not for its header")?;
    data::named_batches(&propose.header.body, &propose.batches, true)?;
    gather.signed(vote)?;
    for (part, batch) in propose.batches.iter().enumerate() {
        gather.batch(part, batch);
    }
    Ok(())
}

fn prepare_vote(gather: &mut SignatureCollector<'_>, prepare: &Prepare) -> Result<(), EarlyExit> {
    // N4: treat the copied header as if it came from the leader, even if it incriminates the
    // leader.
    let id = header(gather, &prepare.header)?;
    let fits = is_for(&prepare.vote.body, &prepare.header, &id);
    require(fits, "N4: the PREPARE does not match the attached header")?;
    gather.signed(&prepare.vote)
}

fn commit_vote(gather: &mut SignatureCollector<'_>, vote: &Signed<Vote>) -> Result<(), EarlyExit> {
    require(vote.body.phase == Phase::Commit, "Q4: the COMMIT has the wrong phase")?;
    require(vote.body.sequence.0 > 0, "Q4: the vote is for the genesis block")?;
    gather.signed(vote)
}

/// Checks that `certificate` has the claimed rank and block ID. It may only be absent if the claim
/// is for the epoch's base block.
fn is_claimed(
    base: &EpochBase,
    certificate: Option<&Certificate>,
    rank: Rank,
    id: &Digest,
) -> Result<(), EarlyExit> {
    let holds = match certificate {
        // H15: the previous epoch's final block plays the same role as genesis does in the first
        // epoch.
        None => rank == base.rank() && *id == base.id,
        Some(certificate) => certificate.rank() == rank && certificate.id == *id,
    };
    require(holds, "V16: the certificate does not match the claim")
}

fn view_change(gather: &mut SignatureCollector<'_>, change: &ViewChange) -> Result<(), EarlyExit> {
    let keyring = gather.keyring;
    let head = &change.head.body;
    if !head.is_allowed() {
        let check = keyring.check_signed(&change.head);
        return Err(forbidden_body(
            "V16: the view change statement is invalid",
            check,
            Evidence::ViewChange(change.head.clone()),
        ));
    }
    // V16: the attached certificates are not covered by the head's signature, so a wrong one
    // rejects the message without incriminating anyone.
    let fits = change.timeout.view.next() == head.view;
    require(fits, "V12: the timeout certificate is not for the previous view")?;
    is_claimed(gather.base, change.certificate.as_ref(), head.rank, &head.id)?;
    gather.signed(&change.head)?;
    gather.whole(keyring.checks_of_timeout(&change.timeout))?;
    if let Some(certificate) = &change.certificate {
        gather.whole(keyring.checks_of_certificate(certificate))?;
    }
    Ok(())
}

fn new_view(gather: &mut SignatureCollector<'_>, opening: &NewView) -> Result<(), EarlyExit> {
    let keyring = gather.keyring;
    let body = &opening.signed.body;
    if !body.is_allowed(keyring.quorum()) {
        let check = keyring.check_signed(&opening.signed);
        let evidence = Evidence::NewView(Box::new(opening.signed.clone()));
        return Err(forbidden_body("V19: the NEWVIEW is invalid", check, evidence));
    }
    // V19: the certificate is valid and equals the maximum (rank, id) over the heads.
    let (rank, id) =
        body.base().ok_or(EarlyExit::Invalid("V19: the NEWVIEW has no view change statements"))?;
    is_claimed(gather.base, opening.certificate.as_ref(), rank, &id)?;
    gather.signed(&opening.signed)?;
    for head in body.heads.iter() {
        gather.signed(head)?;
    }
    if let Some(certificate) = &opening.certificate {
        gather.whole(keyring.checks_of_certificate(certificate))?;
    }
    Ok(())
}

fn check_heartbeat(
    gather: &mut SignatureCollector<'_>,
    heartbeat: &Signed<Heartbeat>,
) -> Result<(), EarlyExit> {
    let leader = gather.keyring.quorum().leader(heartbeat.body.view);
    require(heartbeat.body.replica == leader, "T3: the heartbeat is not from the leader")?;
    gather.signed(heartbeat)
}

fn check_fetch(gather: &mut SignatureCollector<'_>, fetch: &Signed<Fetch>) -> Result<(), EarlyExit> {
    if let Fetch::Range { first, last, .. } = &fetch.body {
        require(first.0 > 0 && first <= last, "C5: the requested range is invalid")?;
    }
    gather.signed(fetch)
}

fn check_reminder(gather: &mut SignatureCollector<'_>, reminder: &Reminder) -> Result<(), EarlyExit> {
    require(
        reminder.signer().is_some(),
        "D22: the reminder's messages have different signers or the wrong kinds",
    )?;
    for vote in [&reminder.prepare, &reminder.commit].into_iter().flatten() {
        gather.signed(vote)?;
    }
    reminder.head.as_ref().map_or(Ok(()), |head| gather.signed(head))
}

fn evidence(gather: &mut SignatureCollector<'_>, proof: &Evidence) -> Result<(), EarlyExit> {
    let keyring = gather.keyring;
    require(
        proof.charge(keyring.quorum(), keyring.epoch()).is_some(),
        "X2: the evidence does not prove misbehaviour",
    )?;
    let checks = checks_of_evidence(keyring, proof)
        .ok_or(EarlyExit::Invalid("M4: the accused replica is not a member"))?;
    gather.whole(Some(checks))
}

/// Returns the accused replica's signatures on the offending bodies. No other signature in the
/// evidence matters.
pub(super) fn checks_of_evidence(keyring: &Keyring, evidence: &Evidence) -> Option<Vec<Check>> {
    let checks = match evidence {
        Evidence::Headers(a, b) => vec![keyring.check_signed(a)?, keyring.check_signed(b)?],
        Evidence::Votes(a, b) => vec![keyring.check_signed(a)?, keyring.check_signed(b)?],
        Evidence::NewViews(a, b) => vec![keyring.check_signed(a)?, keyring.check_signed(b)?],
        Evidence::Header(a) => vec![keyring.check_signed(a)?],
        Evidence::NewView(a) => vec![keyring.check_signed(a)?],
        Evidence::ViewChange(a) => vec![keyring.check_signed(a)?],
    };
    Some(checks)
}
