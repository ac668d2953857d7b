//! A replica that is alone: what its disk has lost nobody gives back. So it goes on only where
//! state and log together lead to the last block on which it may have answered, and else changes
//! nothing.

use outvote_crypto::{KeyPair, sign_body};
use outvote_replica::{Promise, Record, Recovered, Voting};
use outvote_storage::{DataFolder, StorageError};
use outvote_types::{
    BoundedVec, Certificate, Committee, Epoch, Origin, Phase, Rank, ReplicaId, Sequence, Vote,
};
use std::collections::BTreeMap;

/// What is to be done where something is lost for good.
const LATEST_COPY: &str = "Put the latest copy of the whole folder data/ back. Or go on in a new folder from \
                           your last snapshot, without what came after it (docs/members.md)";
/// What is to be done where the log has the rest.
const FIRST_STATE: &str = "The log has all that came after the state with which this cluster began: put that \
                           back with `outvote snapshot restore`, or in your own program with `Snapshot::restore`";

/// Whether a new state may take the place of one that is lost: if the log has all blocks from the
/// first on, they lead there again. `what` is wrong with the old one.
pub(super) fn check_log(
    folder: &DataFolder,
    from_nothing: &Recovered,
    origin: Origin,
    what: &str,
) -> Result<(), StorageError> {
    let cure = match (gap_in(from_nothing), origin == Origin::default()) {
        (None, true) => return Ok(()),
        (None, false) => FIRST_STATE.into(),
        (Some(gap), _) => format!("The log cannot replace it: it {gap}. {LATEST_COPY}"),
    };
    Err(StorageError::OnlyCopy { file: folder.state_path().display().to_string(), what: what.into(), cure })
}

/// Whether the log goes on from the state, and has all that followed.
pub(super) fn check_state(
    folder: &DataFolder,
    epoch: Epoch,
    recovered: &Recovered,
    is_first_state_lost: bool,
) -> Result<(), StorageError> {
    if is_first_state_lost {
        let (file, cure) = (folder.state_path().display().to_string(), FIRST_STATE.into());
        return Err(StorageError::OnlyCopy {
            file,
            what: "lacks the state with which it began".into(),
            cure,
        });
    }
    // D17: one that lost its promises agrees on nothing more, and still shows what it has.
    let gap = gap_in(recovered).filter(|_| !matches!(recovered.voting, Voting::Observer { .. }));
    let file = folder.log_path(epoch.0).display().to_string();
    gap.map_or(Ok(()), |what| Err(StorageError::OnlyCopy { file, what, cure: LATEST_COPY.into() }))
}

/// The proof of the last block, signed again where the log has lost it.
pub(super) fn lost_proof(recovered: &Recovered, committee: &Committee, key: &KeyPair) -> Option<Certificate> {
    // D23: the promise says that this block was certified and is durable, and no other vote is
    // needed for a COMMIT certificate. So nothing new is said: the signature is the lost one, bit
    // for bit.
    let Promise { epoch, high_rank: Rank { view, sequence }, high_id: id, .. } =
        last_promise(recovered).filter(|last| !is_proven(recovered, last))?;
    if epoch != committee.epoch() || sequence == Sequence(0) {
        return None;
    }
    let vote = Vote { phase: Phase::Commit, view, sequence, id, replica: ReplicaId(0) };
    let signature = sign_body(key, &committee.domain(), vote).signature;
    let votes = BoundedVec::truncated(vec![(vote.replica, signature)]);
    Some(Certificate { phase: vote.phase, view, sequence, id, votes })
}

/// The promise that names the last block that was agreed on.
fn last_promise(recovered: &Recovered) -> Option<Promise> {
    let latest = recovered.records.iter().rev().find_map(|record| match record {
        Record::Promise(promise) => Some(*promise),
        _ => None,
    })?;
    match recovered.voting {
        // D13: nothing was sent under a write that was never finished.
        Voting::AllowedAfterGap { before } if !is_proven(recovered, &latest) => Some(before),
        _ => Some(latest),
    }
}

/// Whether the log has the certificate of the block that a promise names.
fn is_proven(recovered: &Recovered, promise: &Promise) -> bool {
    let named = (promise.high_rank, promise.high_id);
    recovered.records.iter().any(|record| match record {
        Record::Certificate(proof) => (proof.rank(), proof.id) == named,
        _ => false,
    })
}

/// What the log lacks between the executed block and the last one that was agreed on, as the rest
/// of a sentence.
fn gap_in(recovered: &Recovered) -> Option<String> {
    let Some(last) = last_promise(recovered) else {
        return Some("has lost what its replica promised".into());
    };
    let ((executed, executed_id), end) = (recovered.executed, last.high_rank.sequence);
    if end < executed {
        return Some(format!("ends at block {end}, and the state at block {executed}: one is an older copy"));
    }
    if last.high_rank == Rank::default() {
        return None;
    }
    let blocks = recovered.records.iter().filter_map(|record| match record {
        Record::Block(block) => Some((block.header.body.id(), &block.header.body)),
        _ => None,
    });
    let blocks: BTreeMap<_, _> = blocks.collect();
    let (mut id, mut lowest) = (last.high_id, end.next());
    while id != executed_id {
        let Some(header) = blocks.get(&id) else {
            let log = match lowest > end {
                true => format!("lacks block {end}, the last one that was agreed on"),
                false => format!("reaches back to block {lowest} alone"),
            };
            let is_any = executed > Sequence(0);
            return Some(if is_any { format!("{log}, and the state ends at block {executed}") } else { log });
        };
        (id, lowest) = (header.parent, header.sequence);
    }
    None
}
