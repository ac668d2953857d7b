//! Tests the committee and its parameters.

use outvote_types::{BoundedVec, Committee, Epoch, Member, Mode, Parameters, PublicKey, ReplicaId};

fn committee() -> Committee {
    let member =
        |seed| Member { consensus_key: PublicKey([seed; 32]), link_key: PublicKey([seed + 100; 32]) };
    Committee {
        genesis_salt: [7; 32],
        epoch: Epoch(0),
        mode: Mode::Byzantine,
        demo: true,
        parameters: Parameters::default(),
        members: BoundedVec::new((1..=4).map(member).collect()).unwrap(),
    }
}

// D19: a different configuration is a different cluster, and members can report how they differ.
// Faults: F-O01
#[test]
fn a_committee_mismatch_names_each_differing_part() {
    type Change = fn(&mut Committee);
    let changes: [(&str, Change); 9] = [
        ("genesis_salt", |committee| committee.genesis_salt[31] ^= 1),
        ("epoch", |committee| committee.epoch = Epoch(1)),
        ("mode", |committee| committee.mode = Mode::Federated),
        ("demo", |committee| committee.demo = false),
        ("checkpoint_interval", |committee| committee.parameters.checkpoint_interval += 1),
        ("checkpoint_bytes", |committee| committee.parameters.checkpoint_bytes += 1),
        ("tenure_blocks", |committee| committee.parameters.tenure_blocks += 1),
        ("tenure_ms", |committee| committee.parameters.tenure_ms += 1),
        ("member", |committee| {
            let mut members = committee.members.clone().into_inner();
            members.swap(0, 1);
            committee.members = BoundedVec::new(members).unwrap();
        }),
    ];
    let ours = committee();
    for (name, change) in changes {
        let mut other = committee();
        change(&mut other);
        assert_ne!(other.cluster_id(), ours.cluster_id(), "{name}");
        let pairs = ours.parts().into_iter().zip(other.parts());
        let differing: Vec<&str> =
            pairs.filter(|(ours, other)| ours != other).map(|((part, _), _)| part).collect();
        assert_eq!(differing, [name]);
    }
}

// H11
#[test]
fn a_later_committee_keeps_its_cluster_id_and_is_distinguished_by_it() {
    use outvote_types::{Digest, decode, encode};
    let [one, other] = [1, 2].map(|name| committee().in_epoch(Epoch(3), Digest([name; 32])));
    assert!(one != other && one.config_digest() != other.config_digest());
    assert_eq!(one.members, committee().members);
    let read: Committee = decode(&encode(&one)).unwrap();
    assert_eq!((read.cluster_id(), read), (Digest([1; 32]), one.clone()));
    assert_eq!(Committee { epoch: Epoch(0), ..one }.cluster_id(), committee().cluster_id());
    assert_eq!(size_of::<BoundedVec<u8, 1>>(), size_of::<Vec<u8>>());
}

#[test]
fn both_keys_of_a_member_lead_to_its_own_id() {
    let committee = committee();
    for (id, member) in (0..).zip(committee.members.iter()) {
        assert_eq!(member.keys().map(|key| committee.owner_of(&key)), [Some(ReplicaId(id)); 2]);
    }
    assert!(!committee.has_key(&PublicKey([99; 32])));
}
