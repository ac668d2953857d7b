//! Builds a committee field by field, and reads its epoch.

use outvote::{BoundedVec, Committee, Domain, Member, Mode, Parameters, PublicKey, decode, encode};
use outvote_types::Epoch;

#[test]
fn a_committee_is_built_and_read() {
    let member = |n: u8| Member { consensus_key: PublicKey([n; 32]), link_key: PublicKey([n + 4; 32]) };
    let members: BoundedVec<Member, 128> = BoundedVec::new((1..=4).map(member).collect()).unwrap();
    let (mode, parameters) = (Mode::Byzantine, Parameters::default());
    let committee = Committee { genesis_salt: [7; 32], epoch: Epoch(0), mode, demo: false, parameters, members };
    let Committee { epoch: Epoch(number), .. } = committee;
    let epoch: Epoch = committee.epoch;
    assert!(number == 0 && epoch.next() > committee.epoch);
    let name = committee.config_digest();
    assert_eq!((committee.cluster_id(), committee.domain()), (name, Domain::replicas(&name, epoch, &name)));
    assert_eq!(encode(&committee).len(), 32 + 8 + 1 + 1 + 4 * 8 + 4 + 4 * 64);
    assert_eq!(decode::<Committee>(&encode(&committee)).unwrap(), committee);
}
