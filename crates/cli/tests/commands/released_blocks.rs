//! Re-executes the blocks that an earlier release ordered, using the current chat code.

use crate::released::{read, releases, second_release, unpacked};
use outvote::application::Sandbox;
use outvote::blobs::{BlobId, KeptBlob};
use outvote::{Answer, Application, Context, Digest, NodeDir, PublicKey, StateReader, StateWriter};
use outvote_chat::readers::may_read;
use outvote_chat::subscriptions::user_of;
use outvote_chat::{
    Chat, ChatAnswer, ChatOperation, ChatQuestion, Invitation, NEWEST_RULES, Registration, rules_statement,
};
use outvote_crypto::sign_body;
use outvote_ledger::Members;
use outvote_node::StoppedReplica;
use outvote_types::{Approval, BoundedVec, Committee, ReplicaId, Sequence};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::{Arc, Mutex};

/// Operations by block and position: a build with debug assertions applies each of them twice.
type Applied = BTreeMap<(Sequence, u32), (Context, Vec<u8>)>;

/// The chat, and what it was given to apply.
#[derive(Clone, Default)]
struct Watched(Arc<Mutex<Applied>>);

impl Application for Watched {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        self.0.lock().unwrap().insert((context.sequence, context.position), (*context, operation.to_vec()));
        Chat.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Chat.query(query, state)
    }

    fn application_name(&self) -> Option<&str> {
        Chat.application_name()
    }

    fn blobs(&self, from: BlobId, limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        Chat.blobs(from, limit, state)
    }

    fn logic(&self) -> outvote::application::Logic {
        Chat.logic()
    }
}

/// Each released cluster with its last block and state root, as a released
/// `outvote snapshot save` prints them. The root covers the chat's rows and each session's last
/// response.
const STATES: [(&str, &str, u64, &str); 21] = [
    ("c9325465", "demo", 17, "edf0b652674f5dc9a60df0eed0cdea8d82509f87d05b9c721c2b46b12924052e"),
    ("23a3914d", "demo", 36, "03c3a92aa7e4bfd835ff7d15529c90edd686f03a6b43b1699977ee244f99d2c5"),
    ("23a3914d", "federated", 8, "c15746ac4e0372a0eb3487479bb6f73fdbd6902e7829d19dbba03ec3937839ed"),
    ("ab22915c", "demo", 36, "e431b215485913e80480cadfbfb92db963e15b5a1d22245cbfc22237e24ba612"),
    ("ab22915c", "federated", 4, "88cc4d5806866b77b6112664a62d21791e4d6b067a6c3058aba4e8b0baf6783a"),
    ("86cc97e4", "demo", 36, "85a1aad7f0a1c06da2a810d33aedbef283136cac3aeb33a51534c4147369a88c"),
    ("86cc97e4", "federated", 4, "f89610b69844b78b48bcb0f86567dedb8f93654d5e10ab48cd3491dc6f167791"),
    ("6005dc19", "demo", 35, "97e7fce922f4e9e3483030190d2aaa9160b54f57089b22482e20a93e8a236e37"),
    ("6005dc19", "federated", 4, "10edf6f03c85d0244029b2f6945a7240a2a5d4d78b810bd6732939de922cbbef"),
    ("79c5a023", "demo", 35, "597e79630ce27cadc1a5aa7877719e37c3edd1f8851a46574a449c5c85f2e65f"),
    ("79c5a023", "federated", 4, "31da0d75192d9d0bd1cda5b29346eb928f6b4f53b2b838f4e210923035e43ef4"),
    ("6005dc19", "browser", 19, "465fd9a77de2bf992e57f7d29a45cc09e3c08f4b02d9a64bc5ba21ed82327ca6"),
    ("79c5a023", "browser", 18, "a8b645f01aca3a10d230cd600dc761680aa7b4f889dfdd081363f95f935131fc"),
    ("bbc8af1b", "demo", 37, "b52cd8288c5d8daf05169418171de995a3d6386054478becb5bb3f753b525636"),
    ("bbc8af1b", "federated", 4, "b7cffa82efcb464cbd019eded13670ff6f378d9dce55cf2a60a4e97d908ab027"),
    ("bbc8af1b", "polls", 42, "e4cd0fda3c89c3b78e616d45b963a21164f8209791f4f9eba43775e0a9702fcd"),
    ("bbc8af1b", "old-rules", 29, "cd61d0d7bd9be46c9ee3d6c4540d570cf1867a490fa6d24de743bdb50ed3b2b1"),
    ("bbc8af1b", "browser-polls", 30, "54cd525e4adcfaf75cd4e0b82c19b19a8182c5b823597983b142fd2445c76db8"),
    ("a24fd630", "demo", 40, "9fe3b68f35f0e1d4a95f14b6844631b5e4e4b5aed2d5e2cbe48fce0411c084b6"),
    ("a24fd630", "federated", 4, "584e9e032e5a220534c9a5f9dc593c09b75203f44fb7687f6b626fe54524c799"),
    ("a24fd630", "browser", 31, "0f2120478633bacc225051d31081459aa7068b0be2938d12498f351d7017d1a8"),
];

/// Without its state a replica executes its whole log: the last block, the root, and the
/// operations.
fn replay(home: &NodeDir) -> (Sequence, Digest, Applied) {
    // A membership change starts a new log, and the stored state then stands for the first one.
    if home.root().join("data/log").exists() {
        fs::remove_file(home.root().join("data/state.redb")).unwrap();
    }
    let watched = Watched::default();
    let mut replica = StoppedReplica::open(home, Box::new(watched.clone())).unwrap();
    let state = replica.state().unwrap().unwrap();
    let applied = watched.0.lock().unwrap().clone();
    (state.sequence(), state.state_root(), applied)
}

// G3
#[test]
fn released_blocks_still_produce_the_same_state() {
    for release in releases() {
        let states = STATES.iter().filter(|(commit, ..)| release.ends_with(commit));
        assert!(states.clone().count() > 0, "{release:?} is missing in STATES");
        for (commit, name, block, root) in states {
            let stage = unpacked(&release, name);
            let (last, replayed, _) = replay(&NodeDir::new(stage.path("demo/replica-1")));
            assert_eq!((last.0, replayed.to_hex().as_str()), (*block, *root), "{commit} {name}");
        }
    }
}

/// Raises the chat's rules version to the newest one. `home` returns a replica's directory.
fn upgrade(chat: &mut Sandbox<Chat>, members: &Members, home: impl Fn(u16) -> NodeDir) {
    let current = match ChatAnswer::parse(&chat.query(&ChatQuestion::Rules {}.encode())) {
        Ok(ChatAnswer::Rules { version, .. }) => version,
        _ => 1,
    };
    for version in current + 1..=NEWEST_RULES {
        let registration = Registration::of(version, &members.committee);
        let statement = rules_statement(version, registration);
        let approvals = (0..).take(members.committee.members.len()).map(|id| {
            let approval = Approval { replica: ReplicaId(id), time: chat.context.time, statement };
            sign_body(&home(id).keys().unwrap().consensus, &members.replicas, approval).into()
        });
        let approvals = BoundedVec::truncated(approvals.collect());
        let operation = ChatOperation::UseRules { version, registration, approvals };
        let answer = chat.apply(PublicKey::default(), &operation.encode());
        assert_eq!(ChatAnswer::parse(&answer), Ok(ChatAnswer::RulesUsed { version }));
    }
}

/// The newest rules hide public rooms only outside the demo, so each demo continues as an ordinary
/// chat here, as it would after a snapshot.
#[test]
#[ignore = "slow"]
fn nobody_loses_a_room_in_which_they_wrote_under_a_release() {
    let mut checked = BTreeSet::new();
    for (commit, name, ..) in STATES {
        let stage =
            unpacked(&releases().into_iter().find(|release| release.ends_with(commit)).unwrap(), name);
        let home = |id: u16| NodeDir::new(stage.path(&format!("demo/replica-{id}")));
        // Only the log of a cluster without a membership change has every operation.
        if !home(1).root().join("data/log").exists() {
            continue;
        }
        let committee = home(1).load_committee().unwrap().committee;
        let mut chat = Sandbox::new(Chat).with_members(Members::of(&committee));
        let mut written = BTreeSet::new();
        for (context, operation) in replay(&home(1)).2.into_values() {
            chat.context = context;
            let answer = chat.apply_in(context.session, context.author, &operation);
            if matches!(ChatAnswer::parse(&answer), Ok(ChatAnswer::Posted { .. })) {
                let user = chat.read(|state| user_of(&context.author, state)).unwrap_or(context.author);
                written.insert((user, ChatOperation::decode(&operation).unwrap().room().unwrap().to_owned()));
            }
        }
        // Somebody who was removed from a private room has lost it already.
        written.retain(|(user, room)| chat.read(|state| may_read(user, room, state)));
        assert!(!written.is_empty(), "{commit} {name}");
        let members = Members::of(&Committee { demo: false, ..committee });
        let mut chat = chat.with_members(members.clone());
        upgrade(&mut chat, &members, home);
        for (user, room) in &written {
            assert!(chat.read(|state| may_read(user, room, state)), "{commit} {name}: {room}");
            assert!(
                !chat.read(|state| may_read(&PublicKey([7; 32]), room, state)),
                "a stranger reads {room}"
            );
        }
        checked.insert(commit);
    }
    assert_eq!(checked.len(), releases().len());
}

/// The link has an expiry date, so this test continues the chat at the time of its last block.
#[test]
fn a_released_link_admits_users_before_and_after_an_upgrade() {
    let stage = unpacked(&second_release(), "demo");
    let home = |id: u16| NodeDir::new(stage.path(&format!("demo/replica-{id}")));
    let members = Members::of(&home(0).load_committee().unwrap().committee);
    let mut chat = Sandbox::new(Chat).with_members(members.clone());
    for (context, operation) in replay(&home(1)).2.into_values() {
        chat.context = context;
        chat.apply_in(context.session, context.author, &operation);
    }
    let link = Invitation::parse(read(second_release().join("link.json"))["link"].as_str().unwrap()).unwrap();
    assert_eq!(link.cluster, members.committee.cluster_id());
    let comes_in = |chat: &mut Sandbox<Chat>, number: u8, room: &str| {
        let person = PublicKey([number; 32]);
        let name = format!("guest {number}");
        let redeem = ChatOperation::RedeemTicket {
            name: name.clone(),
            encryption_key: [0; 32],
            previous: Digest::ZERO,
        };
        let answer = chat.apply_in(person, link.ticket.public_key(), &redeem.encode());
        assert_eq!(
            ChatAnswer::parse(&redeem.completed(&person, &answer)),
            Ok(ChatAnswer::TicketRedeemed { room: room.into(), person, name })
        );
    };
    comes_in(&mut chat, 1, "circle");
    upgrade(&mut chat, &members, home);
    // G35: the newest rules do not say where.
    comes_in(&mut chat, 2, "");
}
