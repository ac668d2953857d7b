//! Tests imported messages as they are planned: timestamps are stored as fields, and a
//! private room admits its members before their messages are imported.

use outvote::protocol::WallTime;
use outvote::{Digest, PublicKey};
use outvote_chat::import::{ImportPlan, LogDay, LogTime, LoggedFile, Message};
use outvote_chat::{Attachment, ChatOperation, Content, PIECE_BYTES};
use outvote_chat_terminal::parsers::{LogLines, Posted};
use std::sync::Arc;

fn read(log: &str) -> Vec<Message> {
    LogLines::new(log.as_bytes(), "log", None).collect::<Result<_, _>>().unwrap()
}

fn posted(log: &str) -> Vec<ChatOperation> {
    let mut plan = ImportPlan::new("garden", 50, ["rose".to_string()]);
    plan.add_file(read(log));
    plan.envelopes().flat_map(|envelope| envelope.operations).map(|planned| planned.operation).collect()
}

#[test]
fn a_complete_timestamp_becomes_a_field_and_a_partial_one_stays_in_the_text() {
    let operations = posted("[2004-12-25 20:01:07] <rose> hello\n[2004-12-25 20:02] <rose> again\n");
    let said: Vec<Option<Content>> = operations
        .iter()
        .map(|operation| match operation {
            ChatOperation::PostContent { content, .. } => Content::read(content),
            _ => None,
        })
        .collect();
    let text = |text: &str, seconds: u64| {
        let said = Some(WallTime(seconds * 1_000_000));
        Some(Content::Text { text: text.into(), reply: None, original_time: said })
    };
    assert_eq!(said, [text("hello", 1_104_004_867), text("again", 1_104_004_920)]);

    // A moment that nobody can name is none.
    for (log, text) in [
        ("[20:01] <rose> hello", "[log 20:01] hello"),
        ("Dec 25 20:01:07 <rose>\thello", "[log Dec 25 20:01:07] hello"),
    ] {
        assert_eq!(posted(log), [ChatOperation::Post { room: "garden".into(), text: text.into() }]);
    }
}

#[test]
fn a_message_imported_with_its_timestamp_is_not_imported_again() {
    let mut room = Posted::default();
    room.add_imported("rose", "hello", 1_104_004_867_000_000);
    room.add_imported("rose", "again", 1_104_004_920_000_000);
    let log = "[2004-12-25 20:01:07] <rose> hello\n[2004-12-25 20:02:31] <rose> again\n[2004-12-26 20:02] <rose> again\n";
    let new = room.new_of(read(log));
    // Of a whole minute nobody knows whether its log had seconds.
    assert_eq!(new.iter().map(|message| message.time.to_string()).collect::<Vec<_>>(), ["2004-12-26 20:02"]);
}

#[test]
fn a_log_time_round_trips_through_a_timestamp() {
    let day = Some(LogDay { year: Some(2004), month: 12, day: 25 });
    let time = LogTime { day, hour: 20, minute: 1, second: Some(7) };
    assert_eq!(LogTime::from_original_time(time.as_wall().unwrap().0), time);
    assert_eq!(
        LogTime { second: Some(60), ..time }.as_wall(),
        LogTime { second: Some(59), ..time }.as_wall()
    );
    assert_eq!(LogTime { day: None, ..time }.as_wall(), None);
}

#[test]
fn a_file_is_stored_before_its_message() {
    let bytes = vec![7; PIECE_BYTES + 1];
    let about = Attachment {
        file: Digest::of(&bytes),
        size: u32::try_from(bytes.len()).unwrap(),
        name: "hill.webp".into(),
        media: "image/webp".into(),
        width: 640,
        height: 480,
        text: "the hill".into(),
        reply: None,
        original_time: None,
    };
    let file = Some(Arc::new(LoggedFile { about: about.clone(), bytes }));
    let mut message = read("[2004-12-25 20:01:07] <rose> [file hill.webp] the hill").remove(0);
    message.file = file;
    let mut plan = ImportPlan::new("garden", 50, ["rose".to_string()]);
    plan.add_file([message]);
    assert_eq!(plan.messages(), 1);
    let planned: Vec<_> = plan.envelopes().flat_map(|envelope| envelope.operations).collect();
    let pieces = planned.iter().map(|planned| match &planned.operation {
        ChatOperation::PutPiece { number, data, .. } => Some((*number, data.len())),
        _ => None,
    });
    assert_eq!(pieces.collect::<Vec<_>>(), [Some((0, PIECE_BYTES)), Some((1, 1)), None]);
    let ChatOperation::PostContent { content, .. } = &planned[2].operation else { panic!("no message") };
    let said = Some(WallTime(1_104_004_867_000_000));
    assert_eq!(Content::read(content), Some(Content::File(Attachment { original_time: said, ..about })));
}

#[test]
fn an_import_admits_members_to_a_private_room_before_posting() {
    let mut plan = ImportPlan::new("garden", 50, ["ada".to_string()]);
    plan.add_file(read("[2004-12-25 20:01:07] <oak> hello"));
    let oak = PublicKey([7; 32]);
    plan.invite("ada", [oak]);
    let planned: Vec<_> = plan.envelopes().flat_map(|envelope| envelope.operations).collect();
    assert_eq!(planned[0].operation, ChatOperation::Register { name: "oak".into() });
    let invited = ChatOperation::Invite { room: "garden".into(), member: oak };
    assert_eq!((planned[1].nick.as_str(), &planned[1].operation), ("ada", &invited));
    assert!(matches!(planned[2].operation, ChatOperation::PostContent { .. }) && planned.len() == 3);
}

#[test]
fn a_transcript_copied_from_a_terminal_is_parsed_despite_message_numbers() {
    let copied = "--- 2026-12-14 (UTC) ---\n#11 20:01 ada: first\n               second\n#12 20:02 ben: #1 of all\n20:03 (cy joined)\n";
    let told: Vec<String> =
        read(copied).iter().map(|one| format!("{} {}: {}", one.time, one.nick, one.text)).collect();
    assert_eq!(told, ["2026-12-14 20:01 ada: first\nsecond", "2026-12-14 20:02 ben: #1 of all"]);
}
