//! Fuzzes the decoders of the protocol's write-ahead log records, including the persisted voting
//! state (`VotingState`).

use crate::canonical::read;
use crate::samples;
use outvote_protocol::{Justification, Record, VotingState};
use outvote_types::{Digest, Epoch, Phase, Rank, Sequence, View, encode};

pub(crate) fn run(input: &[u8]) {
    let _ = read::<Record>(input);
    let _ = read::<VotingState>(input);
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let promise = VotingState {
        counter: 1,
        epoch: Epoch(0),
        view: View(2),
        lease: Sequence(16),
        high_rank: Rank { view: View(1), sequence: Sequence(3) },
        high_id: Digest([4; 32]),
    };
    let opening = Justification::NewView(Box::new(samples::new_view()));
    let mut all = vec![
        Record::Promise(promise),
        Record::Justification(Justification::Genesis),
        Record::Justification(Justification::Timeout(samples::timeout())),
        Record::Justification(opening),
        Record::Justification(Justification::Certificate(samples::certificate(Phase::Prepare))),
        Record::Block(samples::block().into()),
        Record::Certificate(samples::certificate(Phase::Commit)),
        Record::Stable(samples::stable()),
        Record::Installed { certificate: samples::stable(), header: samples::header().into() },
        Record::Retired,
    ];
    all.extend(samples::evidence().into_iter().map(|evidence| Record::Evidence(evidence.into())));
    let certificate = Record::EngineCertificate(2, samples::engine_approvals());
    all.iter().map(encode).chain([encode(&promise), encode(&certificate)]).collect()
}
