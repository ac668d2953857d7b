//! Tests incoming garbage, forgeries, replays and floods.

use crate::family::{Family, WALL_US, replica_id};
use outvote_crypto::Check;
use outvote_replica::{
    Action, Event, JobId, MAX_JOBS_PER_PEER, MessageType, Note, Recovered, Replica, Voting,
};
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{
    BoundedVec, Certificate, Digest, Heartbeat, Instant, Message, Phase, Rank, Request, Sequence, Status,
    Suspect, TimeoutCertificate, View, ViewChange, ViewChangeHead, Vote, WallTime, encode,
};

pub(crate) const NOW_US: u64 = 5_000_000;

/// Choices by lot, the same in every run.
struct Dice(u64);

impl Dice {
    const fn new(seed: u64) -> Self {
        Self(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1)
    }

    fn roll(&mut self, sides: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 >> 11).unwrap() % sides
    }
}

/// What a replica finds at its first start.
pub(crate) fn recovered(family: &Family) -> Recovered {
    Recovered {
        records: family.first_records(),
        executed: (Sequence(0), family.committee.genesis_id()),
        executed_header: None,
        voting: Voting::Allowed,
        first_start: true,
    }
}

pub(crate) fn one(family: &Family, index: usize) -> Replica {
    let now = Instant(NOW_US);
    let wall = WallTime(WALL_US);
    Replica::recover(family.config(index), recovered(family), family.scheme(index), now, wall).0
}

pub(crate) fn give(replica: &mut Replica, event: Event) -> Vec<Action> {
    let actions = replica.step(Instant(NOW_US), WallTime(WALL_US), event);
    replica.assert_invariants();
    actions
}

pub(crate) fn frame(from: usize, message: &Message) -> Event {
    Event::Frame { from: replica_id(from), bytes: encode(message) }
}

pub(crate) fn status_of(family: &Family, index: usize) -> Message {
    let status = Status {
        view: View(0),
        rank: outvote_types::Rank::default(),
        committed: Sequence(0),
        stable: Sequence(0),
        sitting_out: false,
        replica: replica_id(index),
    };
    Message::Status(family.sign(index, status))
}

/// A relay with more requests than are checked in place.
pub(crate) fn long_relay(family: &Family, client: usize, count: usize) -> Message {
    let requests: Vec<Request> =
        (0..count).map(|number| family.request(client + number, 1, format!("{number}").as_bytes())).collect();
    Message::Relay(BoundedVec::new(requests).unwrap())
}

pub(crate) fn jobs(actions: &[Action]) -> Vec<(JobId, Vec<Check>)> {
    let job = |action: &Action| match action {
        Action::Verify { job, checks, .. } => Some((*job, checks.clone())),
        _ => None,
    };
    actions.iter().filter_map(job).collect()
}

pub(crate) fn taken(replica: &Replica, message_type: MessageType) -> u64 {
    replica.counters().messages_in(message_type)
}

pub(crate) fn ignored(actions: &[Action]) -> Vec<&'static str> {
    let why = |action: &Action| match action {
        Action::Note(Note::Ignored { why, .. }) => Some(*why),
        _ => None,
    };
    actions.iter().filter_map(why).collect()
}

#[test]
fn a_replica_may_move_to_another_thread() {
    fn is_send<T: Send>() {}
    is_send::<Replica>();
    is_send::<Event>();
    is_send::<Action>();
}

// Faults: F-M01
#[test]
fn junk_never_panics_and_changes_nothing() {
    // M1: a decoder refuses every other spelling; B4: peers' bytes reach no assertion.
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let before = replica.status();
    let mut dice = Dice::new(1);
    for _ in 0..3_000 {
        let bytes: Vec<u8> = (0..dice.roll(300)).map(|_| u8::try_from(dice.roll(256)).unwrap()).collect();
        let actions = give(&mut replica, Event::Frame { from: replica_id(dice.roll(6)), bytes });
        assert!(!actions.iter().any(|action| matches!(action, Action::Send { .. } | Action::Write { .. })));
    }
    assert_eq!(replica.status(), before);
    assert_eq!(replica.counters().frames_in, 3_000);
}

/// One sample of each type of message that replicas say most, with who says it.
pub(crate) fn samples(family: &Family) -> Vec<(usize, Message)> {
    let propose = family.propose(1, vec![family.request(1, 1, b"sample")]);
    let header = propose.header.clone();
    let view = View(0);
    let sequence = Sequence(1);
    let heartbeat = Heartbeat { view, proposed: sequence, committed: Sequence(0), replica: replica_id(0) };
    vec![
        (0, Message::Propose(Box::new(propose))),
        (1, family.prepare(1, &header)),
        (1, Message::Commit(family.vote(1, Phase::Commit, &header.body))),
        (2, Message::Suspect(family.sign(2, Suspect { view, replica: replica_id(2) }))),
        (0, Message::Heartbeat(family.sign(0, heartbeat))),
        (2, status_of(family, 2)),
        (0, as_message(view_change(family, 0, 2))),
        (2, long_relay(family, 0, 3)),
    ]
}

// Faults: F-M04
#[test]
fn a_frame_truncated_anywhere_is_rejected() {
    let family = Family::of(4);
    let mut replica = one(&family, 3);
    let before = replica.status();
    let samples = samples(&family);
    for (from, message) in &samples {
        let whole = encode(message);
        for length in 0..whole.len() {
            let event = Event::Frame { from: replica_id(*from), bytes: whole[..length].to_vec() };
            assert_eq!(
                ignored(&give(&mut replica, event)),
                vec!["M1: not the canonical encoding of a message"]
            );
        }
        let mut longer = whole;
        longer.push(0);
        let event = Event::Frame { from: replica_id(*from), bytes: longer };
        assert_eq!(ignored(&give(&mut replica, event)), vec!["M1: not the canonical encoding of a message"]);
    }
    assert_eq!(replica.status(), before);
}

// Faults: F-R08
#[test]
fn a_flipped_bit_is_never_accepted() {
    // M6, M8: whatever byte a relay changes, nothing follows from it but a note.
    let family = Family::of(4);
    let samples = samples(&family);
    let mut dice = Dice::new(77);
    for (from, message) in &samples {
        let signed_only = matches!(
            message,
            Message::Commit(_)
                | Message::Suspect(_)
                | Message::Heartbeat(_)
                | Message::Status(_)
                | Message::Prepare(_)
        );
        let mut replica = one(&family, 3);
        let before = replica.status();
        for _ in 0..60 {
            let mut bytes = encode(message);
            let place = dice.roll(bytes.len());
            bytes[place] ^= 1 << dice.roll(8);
            let _ = give(&mut replica, Event::Frame { from: replica_id(*from), bytes });
        }
        if signed_only {
            assert_eq!(replica.status(), before, "a changed {message:?} was believed");
            assert_eq!(taken(&replica, MessageType::of(message)), 0);
        }
    }
}

// Faults: F-M02
#[test]
fn a_frame_above_the_message_size_limit_is_dropped_unread() {
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let event = Event::Frame { from: replica_id(2), bytes: vec![0; MAX_MESSAGE_BYTES + 1] };
    assert_eq!(ignored(&give(&mut replica, event)), vec!["M1: the message exceeds the size limit"]);
}

// Faults: F-X15
#[test]
fn frames_from_non_members_and_from_the_replica_itself_are_dropped() {
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    for from in [1, 4, 127] {
        let actions = give(&mut replica, frame(from, &status_of(&family, 2)));
        assert_eq!(ignored(&actions), vec!["M4: not from a peer"]);
    }
    assert_eq!(taken(&replica, MessageType::Status), 0);
}

// Faults: F-R08
#[test]
fn a_signature_of_another_member_is_refused() {
    // M4: the signer's index stands in the body; here 2 signs what claims to be 3's.
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let suspect = Suspect { view: View(0), replica: replica_id(3) };
    let forged = Message::Suspect(family.sign(2, suspect));
    let actions = give(&mut replica, frame(3, &forged));
    assert_eq!(taken(&replica, MessageType::Suspect), 0);
    assert!(!ignored(&actions).is_empty());
    assert_eq!(replica.counters().signatures_bad, 1);
    // B3: it counts only against the peer that delivered it.
    assert_eq!([2, 3].map(|from| replica.bad_signatures(replica_id(from))), [0, 1]);
    // The valid one passes, whichever peer delivers it.
    let _ = give(&mut replica, frame(2, &Message::Suspect(family.sign(3, suspect))));
    assert_eq!(taken(&replica, MessageType::Suspect), 1);
}

// Faults: F-R07
#[test]
fn a_vote_of_another_kind_cluster_or_member_cannot_be_replayed() {
    // M2: the signed bytes name kind, cluster and epoch.
    let family = Family::of(4);
    let mut other = family.clone();
    other.committee.genesis_salt = [8; 32];
    let mut replica = one(&family, 1);
    let vote = Vote {
        phase: Phase::Prepare,
        view: View(0),
        sequence: Sequence(1),
        id: family.committee.genesis_id(),
        replica: replica_id(2),
    };
    let as_commit = Vote { phase: Phase::Commit, ..vote };
    let prepare = family.sign(2, vote);
    let replayed = outvote_types::Signed::new(as_commit, prepare.signature);
    let foreign = other.sign(2, as_commit);
    let before = replica.status();
    for message in [Message::Commit(replayed), Message::Commit(foreign)] {
        let _ = give(&mut replica, frame(2, &message));
    }
    let heartbeat =
        Heartbeat { view: View(0), proposed: Sequence(9), committed: Sequence(9), replica: replica_id(0) };
    let _ = give(&mut replica, frame(0, &Message::Heartbeat(other.sign(0, heartbeat))));
    assert_eq!(taken(&replica, MessageType::Commit) + taken(&replica, MessageType::Heartbeat), 0);
    assert_eq!(replica.status(), before);
}

/// A VIEWCHANGE into view 1 that shows a prepare certificate of this sequence in view 0, or
/// genesis.
fn view_change(family: &Family, from: usize, sequence: u64) -> ViewChange {
    let signers = 0..family.committee.quorum().unwrap().quorum();
    let suspect = |index| Suspect { view: View(0), replica: replica_id(index) };
    let suspects: Vec<_> =
        signers.clone().map(|i| (replica_id(i), family.sign(i, suspect(i)).signature)).collect();
    let timeout = TimeoutCertificate { view: View(0), votes: BoundedVec::new(suspects).unwrap() };
    let rank = Rank { view: View(0), sequence: Sequence(sequence) };
    let id = if sequence == 0 { family.committee.genesis_id() } else { Digest([9; 32]) };
    let certificate = (sequence > 0).then(|| {
        let vote = |index| Vote {
            phase: Phase::Prepare,
            view: View(0),
            sequence: Sequence(sequence),
            id,
            replica: replica_id(index),
        };
        let votes: Vec<_> = signers.map(|i| (replica_id(i), family.sign(i, vote(i)).signature)).collect();
        let votes = BoundedVec::new(votes).unwrap();
        Certificate { phase: Phase::Prepare, view: View(0), sequence: Sequence(sequence), id, votes }
    });
    let head = ViewChangeHead { view: View(1), rank, id, replica: replica_id(from) };
    ViewChange { head: family.sign(from, head), certificate, timeout }
}

/// The same with two votes of its certificate under each other's names.
fn spoilt(mut change: ViewChange) -> ViewChange {
    let certificate = change.certificate.take().unwrap();
    let mut votes = certificate.votes.clone().into_inner();
    (votes[0].1, votes[1].1) = (votes[1].1, votes[0].1);
    change.certificate = Some(Certificate { votes: BoundedVec::new(votes).unwrap(), ..certificate });
    change
}

fn as_message(change: ViewChange) -> Message {
    Message::ViewChange(Box::new(change))
}

// Faults: F-R12, F-R13
#[test]
fn a_view_change_with_a_bad_certificate_does_not_affect_others() {
    // V16, Q7: a bad one costs its sender nothing but itself, and no head that ranks lower than
    // before is looked at.
    let family = Family::of(4);
    let mut replica = one(&family, 1);
    let bad = as_message(spoilt(view_change(&family, 3, 2)));
    assert!(!ignored(&give(&mut replica, frame(3, &bad))).is_empty());
    assert_eq!(taken(&replica, MessageType::ViewChange), 0);
    assert_eq!(replica.status().view, View(0), "not even its timeout certificate is believed");

    let _ = give(&mut replica, frame(3, &as_message(view_change(&family, 3, 2))));
    assert_eq!((taken(&replica, MessageType::ViewChange), replica.status().view), (1, View(1)));
    // V15: lower or equal, and a bad one that claims more, from the same sender.
    let checked = replica.counters().signatures_in_place;
    for sequence in [0, 1, 2] {
        let _ = give(&mut replica, frame(3, &as_message(view_change(&family, 3, sequence))));
    }
    assert_eq!(taken(&replica, MessageType::ViewChange), 1);
    assert_eq!(replica.counters().signatures_in_place, checked, "nothing was verified for them");
    let _ = give(&mut replica, frame(3, &as_message(spoilt(view_change(&family, 3, 3)))));
    assert_eq!(taken(&replica, MessageType::ViewChange), 1);
    let _ = give(&mut replica, frame(0, &as_message(spoilt(view_change(&family, 0, 4)))));
    let _ = give(&mut replica, frame(0, &as_message(view_change(&family, 0, 0))));
    assert_eq!(taken(&replica, MessageType::ViewChange), 2, "the good one of that sender counts");
}

// Faults: F-R14, F-X03
#[test]
fn a_flood_of_view_changes_is_bounded_and_the_highest_counts() {
    // B2, V15: at seven replicas each is a job; a peer has few in work, and keeps one place.
    let family = Family::of(7);
    let mut replica = one(&family, 1);
    let scheme = family.scheme(1);
    let mut work = Vec::new();
    for sequence in 1..=30 {
        work.extend(jobs(&give(&mut replica, frame(3, &as_message(view_change(&family, 3, sequence))))));
    }
    assert!(work.len() <= MAX_JOBS_PER_PEER, "{} jobs", work.len());
    let mut done = 0;
    while let Some((job, checks)) = work.pop() {
        done += 1;
        work.extend(jobs(&give(&mut replica, Event::Checked { job, verdicts: scheme.verify(&checks) })));
        assert!(work.len() <= MAX_JOBS_PER_PEER, "{} jobs", work.len());
    }
    assert_eq!(done, 30);
    assert_eq!(replica.status().view, View(1));
    // What ranks no higher than the highest is not verified again.
    let again = give(&mut replica, frame(3, &as_message(view_change(&family, 3, 30))));
    assert!(jobs(&again).is_empty() && replica.waiting_bytes(replica_id(3)) == 0);
}
