//! Fuzzes the decoder of the canonical committee encoding, which web apps and connections receive
//! as bytes.

use crate::canonical::read;
use crate::samples;
use outvote_crypto::check_committee;
use outvote_types::{Committee, Mode, View, encode};

pub(crate) fn run(input: &[u8]) {
    let Some(committee) = read::<Committee>(input) else { return };
    let _ = committee.cluster_id();
    let _ = committee.genesis_id();
    let _ = committee.parts();
    let leader = committee.leader(View(u64::MAX));
    assert!(leader.is_none_or(|id| id.index() < committee.members.len()));
    if check_committee(&committee).is_ok() {
        let fewest = if committee.mode == Mode::Byzantine { 4 } else { 1 };
        assert!(committee.duplicates().is_empty() && committee.members.len() >= fewest);
    }
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    vec![encode(&samples::committee())]
}
