//! Tests file uploads: chunks must arrive in order, and an invalid file is refused before it is
//! uploaded.

use super::town::{DAY_US, Town, approval, person, refused, use_rules};
use super::upgrade::{NEW, SHOW, with_members};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, MAX_FILE_BYTES, PIECE_BYTES};
use outvote_sdk::protocol::{Blob, WallTime, decode};
use outvote_sdk::{Answer, Digest, KeyPair};

pub(crate) fn put(
    town: &mut Town,
    who: &KeyPair,
    room: &str,
    whole: &[u8],
    number: u16,
) -> Result<u16, String> {
    let piece = whole.chunks(PIECE_BYTES).nth(usize::from(number)).unwrap_or_default();
    let operation = ChatOperation::PutPiece {
        room: room.into(),
        file: Digest::of(whole),
        size: u32::try_from(whole.len()).unwrap(),
        number,
        data: Blob::new(piece.to_vec()).unwrap(),
    };
    match town.act(who, &operation)? {
        ChatAnswer::PieceStored { next, .. } => Ok(next),
        other => panic!("{other:?}"),
    }
}

fn read(town: &Town, who: &KeyPair, room: &str, author: &KeyPair, file: Digest) -> Result<Vec<u8>, String> {
    let mut whole = Vec::new();
    let mut from = 0;
    loop {
        let query = ChatQuestion::File { room: room.into(), author: author.public_key(), file, from };
        let ChatAnswer::File { data, next, .. } = town.ask_as(who, &query)? else { panic!("a file") };
        whole.extend(data);
        match next {
            Some(next) => from = next,
            None => return Ok(whole),
        }
    }
}

// G19
#[test]
fn a_file_is_available_once_all_its_pieces_are_stored() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    town.invite(&ada, "attic", &ben).unwrap();
    let whole: Vec<u8> = (0..MAX_FILE_BYTES).map(|at| at.to_le_bytes()[1]).collect();
    let file = Digest::of(&whole);
    let pieces = u16::try_from(whole.len().div_ceil(PIECE_BYTES)).unwrap();
    for number in 0..pieces {
        assert_eq!(refused(read(&town, &ben, "attic", &ada, file)), "no-such-file");
        assert_eq!(put(&mut town, &ada, "attic", &whole, number), Ok(number + 1));
        // One that was sent twice, or too early, changes nothing: the answer says which is wanted.
        assert_eq!(put(&mut town, &ada, "attic", &whole, number), Ok(number + 1));
        assert_eq!(
            put(&mut town, &ada, "attic", &whole, pieces - 1),
            Ok(if number + 2 == pieces { pieces } else { number + 1 })
        );
        if number + 2 == pieces {
            break;
        }
    }
    assert_eq!(read(&town, &ben, "attic", &ada, file), Ok(whole.clone()));
    assert_eq!(refused(read(&town, &eve, "attic", &ada, file)), "no-such-room");
    assert_eq!(refused(put(&mut town, &eve, "attic", &whole, 0)), "not-a-member");
    let drop = ChatOperation::DropFile { room: "attic".into(), author: ada.public_key(), file };
    assert_eq!(refused(town.act(&ben, &drop)), "not-allowed");
    assert!(town.act(&ada, &drop).is_ok());
    assert_eq!(refused(read(&town, &ben, "attic", &ada, file)), "no-such-file");
}

// G19
// Faults: F-K06, F-K17
#[test]
fn a_user_cannot_exceed_the_daily_storage_quota() {
    let mut town = Town::new();
    let ada = person(1);
    let mut files = (0u32..).map(|number| {
        let mut whole = vec![0; MAX_FILE_BYTES as usize];
        whole[..4].copy_from_slice(&number.to_le_bytes());
        whole
    });
    for whole in files.by_ref().take(32) {
        assert_eq!(put(&mut town, &ada, "lobby", &whole, 0), Ok(1));
    }
    let more = files.next().unwrap();
    assert_eq!(refused(put(&mut town, &ada, "lobby", &more, 0)), "too-many");
    town.wait(DAY_US);
    assert_eq!(put(&mut town, &ada, "lobby", &more, 0), Ok(1));
    for size in [0, MAX_FILE_BYTES + 1] {
        let file = Digest::ZERO;
        let data = Blob::new(vec![1]).unwrap();
        let operation = ChatOperation::PutPiece { room: "lobby".into(), file, size, number: 0, data };
        assert_eq!(refused(town.act(&ada, &operation)), "too-many");
    }
}

/// No user could delete pieces that no longer belong to a file.
#[test]
fn uploading_a_file_again_with_another_size_leaves_no_orphaned_pieces() {
    let mut chat = with_members(NEW);
    let ada = person(1).public_key();
    let file = Digest::ZERO;
    let put = |size: usize, number: u16, data: usize| ChatOperation::PutPiece {
        room: "lobby".into(),
        file,
        size: u32::try_from(size).unwrap(),
        number,
        data: Blob::new(vec![1; data]).unwrap(),
    };
    for operation in [
        use_rules((0..4).map(|id| approval(id, WallTime(0))).collect()),
        ChatOperation::Register { name: "ada".into() },
        put(PIECE_BYTES + 1, 0, PIECE_BYTES),
        put(PIECE_BYTES + 1, 1, 1),
        put(1, 0, 1),
        ChatOperation::DropFile { room: "lobby".into(), author: ada, file },
    ] {
        assert!(matches!(chat.apply(ada, &operation.encode()), Answer::Done(_)), "{operation:?}");
    }
    let Answer::Done(rows) = chat.query(SHOW) else { panic!("all rows are shown") };
    let rows: Vec<(Vec<u8>, Vec<u8>)> = decode(&rows).unwrap();
    assert!(!rows.is_empty() && rows.iter().all(|(key, _)| key[0] != b'g'));
}
