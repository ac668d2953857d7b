//! Fuzzes the decoders of client operations and queries, for the chat and the key-value store.

use super::{choice, chosen};
use crate::canonical::read;
use outvote_chat::{Access, ChatOperation, ChatQuestion, Mark, PollChoice, PollContent, Vote};
use outvote_kv::{KvOperation, KvQuery};
use outvote_types::{Blob, PublicKey, WallTime, encode};

const ADA: PublicKey = PublicKey([1; 32]);

pub(crate) fn run(input: &[u8]) {
    match choice(input, 8) {
        Some((0 | 4, bytes)) => drop(read::<ChatOperation>(bytes)),
        Some((1 | 5, bytes)) => drop(read::<ChatQuestion>(bytes)),
        Some((2, bytes)) => drop(read::<KvOperation>(bytes)),
        Some((3, bytes)) => drop(read::<KvQuery>(bytes)),
        Some((6, bytes)) => drop(read::<Mark>(bytes)),
        Some((_, bytes)) => {
            let Some((tag, content)) = bytes.split_first_chunk() else { return };
            let notify = [PublicKey(*tag)];
            let _ = (PollContent::read(&notify, content), Vote::read(&notify, content));
        }
        None => {}
    }
}

/// Sample chat operations.
pub(super) fn chat_operations() -> Vec<Vec<u8>> {
    let room = || String::from("lobby");
    let operations = [
        ChatOperation::Register { name: "ada".into() },
        ChatOperation::CreateRoom { room: room(), access: Access::InviteOnly },
        ChatOperation::Join { room: room() },
        ChatOperation::Invite { room: room(), member: ADA },
        ChatOperation::Post { room: room(), text: "hello \u{202e}\u{1f600}".into() },
        ChatOperation::Remove { room: room(), member: ADA },
        ChatOperation::Leave { room: room() },
    ];
    operations.iter().map(ChatOperation::encode).collect()
}

/// Sample chat queries.
pub(super) fn chat_queries() -> Vec<Vec<u8>> {
    let room = || String::from("lobby");
    let before = Some(u64::MAX);
    let after = Some(0);
    let queries = [
        ChatQuestion::Rooms { as_key: Some(ADA), after: Some("a".into()), limit: 3 },
        ChatQuestion::Members { room: room(), reader: Some(ADA), after: None, limit: 0 },
        ChatQuestion::History { room: room(), before, after, limit: u32::MAX, reader: Some(ADA) },
        ChatQuestion::Head { room: room() },
    ];
    queries.iter().map(ChatQuestion::encode).collect()
}

/// Sample key-value operations.
pub(super) fn kv_operations() -> Vec<Vec<u8>> {
    let key = b"key".to_vec();
    let value = b"value".to_vec();
    let operations = [
        KvOperation::Put { key: key.clone(), value: value.clone() },
        KvOperation::Cas { key: key.clone(), expected: Some(value), value: None },
        KvOperation::Delete { key },
    ];
    operations.iter().map(KvOperation::encode).collect()
}

/// A sample key-value query.
pub(super) fn kv_query() -> Vec<u8> {
    KvQuery::Get { key: b"key".to_vec() }.encode()
}

/// Samples of the formats for profiles, read marks and polls, each with its decoder's number.
fn user_samples() -> Vec<Vec<u8>> {
    let profile = ChatOperation::SetProfile {
        display_name: Some("Ada L.".into()),
        picture: Blob::new(vec![0xff, 0xd8, 0xff]),
        shares_reading: Some(false),
    };
    let mark = Mark {
        device: ADA,
        user: ADA,
        room: "lobby".into(),
        time: WallTime(1),
        next: 2,
        waiting: Some(3),
        is_shared: true,
        is_typing: false,
    };
    let vote = Vote { poll: 1, choice: Some(1) };
    let mut samples = vec![
        chosen(4, profile.encode()),
        chosen(5, ChatQuestion::Poll { room: "lobby".into(), index: 1, after: 2 }.encode()),
        chosen(6, encode(&mark)),
        chosen(7, [&vote.tag().0[..], &vote.encode()].concat()),
    ];
    let choices =
        [("car", 2), ("train", 0)].map(|(label, places)| PollChoice { label: label.into(), places });
    if let Ok(poll) = PollContent::new("How?".into(), choices.into(), Some(WallTime(9))) {
        samples.push(chosen(7, [&poll.tag().0[..], &poll.encode(WallTime(1), [2; 16])].concat()));
    }
    samples
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let with = |choice: u8, all: Vec<Vec<u8>>| all.into_iter().map(move |bytes| chosen(choice, bytes));
    with(0, chat_operations())
        .chain(with(1, chat_queries()))
        .chain(with(2, kv_operations()))
        .chain(with(3, vec![kv_query()]))
        .chain(user_samples())
        .collect()
}
