//! Tests importing the logs of other chat systems.

use outvote::protocol::{Domain, Nonce, Request, RequestBody};
use outvote::unstable::requests::MAX_REQUEST_BYTES;
use outvote::{Digest, KeyPair, PublicKey};
use outvote_chat::import::{Envelope, ImportPlan, LogDay, LogTime, Message, read_stamp};
use outvote_chat::{Access, ChatOperation, MAX_NAME_BYTES, MAX_TEXT_BYTES};
use outvote_chat_terminal::parsers::{
    ImportError, ImportErrorKind, LogLines, MAX_LINE_BYTES, Posted, decoded, log_name, parse_line,
};
use std::collections::{BTreeMap, BTreeSet};

const EXCERPT: &str = include_str!("../fixtures/ubuntu-2015-02-04.log");

fn excerpt() -> Vec<Message> {
    messages(EXCERPT.as_bytes())
}

/// The messages of a log, every line of which can be read.
fn messages(log: &[u8]) -> Vec<Message> {
    LogLines::new(decoded(log, None).unwrap(), "log", None).collect::<Result<_, _>>().unwrap()
}

/// Each message as `day time nick: text`.
fn told(log: &str) -> Vec<String> {
    let tell = |message: &Message| format!("{} {}: {}", message.time, message.nick, message.text);
    messages(log.as_bytes()).iter().map(tell).collect()
}

fn problems(bytes: &[u8]) -> Vec<(u64, ImportErrorKind)> {
    let problem = |line| match line {
        Ok(_) => None,
        Err(ImportError::Line { line, why, .. }) => Some((line, why)),
        Err(other) => panic!("{other}"),
    };
    LogLines::new(bytes, "log", None).filter_map(problem).collect()
}

fn at(hour: u8, minute: u8) -> LogTime {
    LogTime { day: None, hour, minute, second: None }
}

fn message(nick: &str, text: &str, time: LogTime) -> Message {
    Message { nick: nick.into(), text: text.into(), time, line: 1, file: None }
}

#[test]
fn a_line_has_a_nick_and_a_text() {
    assert_eq!(parse_line("[09:14] <]Alex[> a <b> c"), Ok(("]Alex[", "a <b> c")));
    assert_eq!(parse_line("[00:00] <x>  two blanks"), Ok(("x", " two blanks")));
    for line in [
        "",
        "hello",
        "<x> y",
        "[9:14] <x> y",
        "[09:14] x y",
        "[ab:cd] <x> y",
        "[24:00] <x> y",
        "[09:14] <x y",
    ] {
        assert_eq!(parse_line(line), Err(ImportErrorKind::Form), "{line}");
    }
    for line in ["[09:14] <x>", "[09:14] <x> "] {
        assert_eq!(parse_line(line), Err(ImportErrorKind::Empty), "{line}");
    }
    assert_eq!(parse_line("[09:14] <> y"), Err(ImportErrorKind::Nick));
    assert_eq!(parse_line(&format!("[09:14] <x> {}", "y".repeat(16_385))), Err(ImportErrorKind::TooLong));
}

#[test]
fn a_day_of_real_chat_is_parsed_completely() {
    let messages = excerpt();
    assert_eq!(messages.len(), 300);
    assert!(messages.iter().zip(1..).all(|(message, line)| message.line == line));
    assert!(messages.iter().any(|message| !message.text.is_ascii()));
}

#[test]
fn logs_of_common_programs_are_parsed_with_their_dates_and_actions() {
    let irssi = "--- Log opened Mon Dec 14 20:00:00 2026\n20:01 -!- rose [~r@example.org] has joined #garden\n\
                 20:01 < rose> hello\n20:02 <@lily> hi\n20:03  * rose waves\n20:03 -rose:#garden- a notice\n\
                 20:04 -!- mode/#garden [+o rose] by lily\n--- Day changed Tue Dec 15 2026\n00:01 <+oak> late\n";
    let expected = [
        "2026-12-14 20:01 rose: hello",
        "2026-12-14 20:02 lily: hi",
        "2026-12-14 20:03 rose: * rose waves",
        "2026-12-15 00:01 oak: late",
    ];
    assert_eq!(told(irssi), expected);

    let weechat = "2026-12-14 20:00:59\t-->\trose (~r@example.org) has joined #garden\n2026-12-14 20:01:07\t@rose\thello\tyou\n\
                   2026-12-14 20:01:08\t *\trose waves\n2026-12-14 20:01:09\t--\tlily is now known as oak\n";
    assert_eq!(
        told(weechat),
        ["2026-12-14 20:01:07 rose: hello\tyou", "2026-12-14 20:01:08 rose: * rose waves"]
    );

    let znc = "[20:01:07] *** Joins: rose (~r@example.org)\n[20:01:08] <rose> hello\n[20:01:09] * rose waves\n\
               [20:01:10] -rose- a notice\n[20:01:11] *** rose sets mode: +o lily\n[20:01:12] *** Quits: rose (~r@example.org) (bye)\n";
    assert_eq!(told(znc), ["20:01:08 rose: hello", "20:01:09 rose: * rose waves"]);

    let hexchat = "**** BEGIN LOGGING AT Thu Dec 31 23:00:00 2026\n\nDec 31 23:00:01 *\tNow talking on #garden\n\
                   Dec 31 23:00:02 *\trose (~r@example.org) has joined\nDec 31 23:01:07 <rose>\thello\n\
                   Dec 31 23:01:08 *\trose waves\nDec 31 23:01:09 *\tlily has quit (Ping timeout)\n\
                   Dec 31 23:01:10 *\tlily gives channel operator status to rose\nJan 01 00:00:01 <rose>\thappy new year\n";
    let expected = [
        "2026-12-31 23:01:07 rose: hello",
        "2026-12-31 23:01:08 rose: * rose waves",
        "2027-01-01 00:00:01 rose: happy new year",
    ];
    assert_eq!(told(hexchat), expected);
    assert_eq!(told("Dec 14 20:01:07 <rose>\thello"), ["Dec 14 20:01:07 rose: hello"]);
    assert_eq!(told("Dez 14 20:01:07 <rose>\thallo"), ["Dec 14 20:01:07 rose: hallo"]);
    let french = "--- Log opened mar. d\u{e9}c. 15 20:00:00 2026\n20:01 < rose> salut\n";
    assert_eq!(told(french), ["2026-12-15 20:01 rose: salut"]);

    let mirc = "Session Start: Mon Dec 14 20:00:00 2026\nSession Ident: #garden\n[20:00] * Now talking in #garden\n\
                [20:00] * Topic is 'roses'\n[20:00] * Set by lily on Sun Dec 13 10:00:00\n[20:01] <@rose> \u{3}04,12red\u{f} and \u{2}bold\u{2}\n\
                [20:01] * rose waves\n[20:02] * lily (~l@example.org) has joined #garden\n[20:02] * rose sets mode: +v lily\n\
                [20:03] * lily (~l@example.org) Quit (bye)\n[20:04] * Disconnected\nSession Close: Mon Dec 14 21:00:00 2026\n";
    assert_eq!(told(mirc), ["2026-12-14 20:01 rose: red and bold", "2026-12-14 20:01 rose: * rose waves"]);

    let textual = "[20:01:07] rose: hello: you\n[20:01:08] rose (~r@example.org) joined the channel.\n[20:01:09] lily left IRC. (Quit: bye)\n\
                   [2026-12-14T20:01:10+0100] <rose> hello\n[2026-12-14T20:01:11+0100] \u{2022} rose: waves\n";
    let expected = [
        "20:01:07 rose: hello: you",
        "2026-12-14 20:01:10 rose: hello",
        "2026-12-14 20:01:11 rose: * rose waves",
    ];
    assert_eq!(told(textual), expected);

    let eggdrop = "[20:00] --- Mon Dec 14 2026\n[20:00] rose (~r@example.org) joined #garden.\n[20:01] <rose> hello\n\
                   [20:01] Last message repeated 2 time(s).\n[20:02] Action: rose waves\n[20:03] #garden: mode change '+o rose' by lily!l@example.org\n\
                   [20:04] Nick change: rose -> oak\n[20:05] lily kicked from #garden by oak: out\n[20:06] oak (~r@example.org) left irc: Quit: bye\n";
    let expected = ["hello", "hello", "hello"].map(|text| format!("2026-12-14 20:01 rose: {text}"));
    assert_eq!(told(eggdrop)[..3], expected);
    assert_eq!(told(eggdrop)[3..], ["2026-12-14 20:02 rose: * rose waves"]);

    // Copied from a page, and from a terminal.
    assert_eq!(told("20:01\u{a0}<\u{a0}rose> hello"), ["20:01 rose: hello"]);
    assert_eq!(told("\u{1b}[1;32m20:01\u{1b}[0m < rose> [\u{1b}[31mred\u{1b}[m]"), ["20:01 rose: [red]"]);

    let the_lounge = "[2026-12-14T20:01:07.123Z] *** rose (~r@example.org) joined\n[2026-12-14T20:01:08.123Z] <~rose> hello\n";
    assert_eq!(told(the_lounge), ["2026-12-14 20:01:08 rose: hello"]);
}

#[test]
fn a_log_without_dates_uses_the_date_in_its_file_name_until_that_is_ambiguous() {
    let day = LogDay::of_file_name("2026-12-31.log");
    let log = "[23:50] <a> x\n[23:40] <a> late\n[00:10] <a> y\n[18:00] <a> z\n[09:00] <a> which day?\n";
    let days: Vec<_> =
        LogLines::new(log.as_bytes(), "log", day).map(|message| message.unwrap().time.to_string()).collect();
    assert_eq!(
        days,
        ["2026-12-31 23:50", "2026-12-31 23:40", "2027-01-01 00:10", "2027-01-01 18:00", "09:00"]
    );

    let told = |name| LogDay::of_file_name(name).map(|day| day.to_string());
    for name in ["#garden_20261214.log", "garden.2026-12-14.txt", "2026_12_14"] {
        assert_eq!(told(name).as_deref(), Some("2026-12-14"), "{name}");
    }
    for name in ["garden.log", "2026-12-14_2026-12-20.log", "12345678.log", "2026-13-14.log", "2026-12.log"] {
        assert_eq!(told(name), None, "{name}");
    }
}

#[test]
fn a_log_parses_identically_in_any_encoding_and_with_any_line_ending() {
    let log = "[10:00] <b\u{e4}r> gr\u{fc}n \u{20ac}\n[10:01] <oak> two\n";
    let utf_16 = |bytes: fn(u16) -> [u8; 2]| {
        "\u{feff}".encode_utf16().chain(log.encode_utf16()).flat_map(bytes).collect()
    };
    let windows: Vec<u8> =
        log.chars().map(|c| if c == '\u{20ac}' { 0x80 } else { u8::try_from(c).unwrap() }).collect();
    let variants: [Vec<u8>; 5] = [
        format!("\u{feff}{log}").into(),
        log.replace('\n', "\r\n").into(),
        log.replace('\n', "\r").into(),
        utf_16(u16::to_le_bytes),
        utf_16(u16::to_be_bytes),
    ];
    for variant in variants {
        assert_eq!(messages(&variant), messages(log.as_bytes()), "{variant:?}");
    }

    // What only its owner can tell: the name of the encoding.
    let named = LogLines::new(decoded(&windows[..], Some("windows-1252")).unwrap(), "log", None);
    assert_eq!(named.map(Result::unwrap).collect::<Vec<_>>(), messages(log.as_bytes()));
    let koi8: &[u8] = b"[10:00] <oak> \xd0\xd2\xc9\xd7\xc5\xd4";
    let read = LogLines::new(decoded(koi8, Some("koi8-r")).unwrap(), "log", None).next().unwrap().unwrap();
    assert_eq!(read.text, "\u{43f}\u{440}\u{438}\u{432}\u{435}\u{442}");
    assert_eq!(decoded(koi8, Some("klingon")).err().as_deref(), Some("klingon"));
}

#[test]
fn a_transcript_of_this_chat_can_be_parsed() {
    let transcript = "--- 2026-12-14 (UTC) ---\n20:01 ada lovelace: first\n                    second: line\n\n                      third\n\n\
                      20:02 ada\\u{3a} yes: no\n20:03 (ben joined)\n20:04 ben: (deleted by ada)\n--- 2004-12-25, from a log ---\n10:00 oak: one\n09:00 oak: two\n--- day unknown, from a log ---\n10:00 oak: three\n";
    let expected = [
        "2026-12-14 20:01 ada lovelace: first\nsecond: line\n\n  third",
        "2026-12-14 20:02 ada: yes: no",
        "2004-12-25 10:00 oak: one",
        "2004-12-25 09:00 oak: two",
        "10:00 oak: three",
    ];
    assert_eq!(told(transcript), expected);
}

#[test]
fn an_old_transcript_regains_only_the_invisible_characters_that_are_safe() {
    let read = |text: &str| messages(format!("--- 2026-12-14 (UTC) ---\n20:01 ada: {text}\n").as_bytes());
    assert_eq!(read("\u{5d0}\\u{200f}!")[0].text, "\u{5d0}\u{200f}!");
    for kept in ["typed \\u{200f}", "\u{5d0}\\u{202e}!", "\u{5d0}\\u{1b}!", "\u{5d0}\\u{20}!"] {
        assert_eq!(read(kept)[0].text, kept);
    }
}

// Faults: F-M07
#[test]
fn a_malformed_line_is_reported_and_parsing_continues() {
    let log = [
        &b"[09:14] <a> one\n"[..],
        b"garbage\n",
        b"\n",
        b"# A heading\n- an item\n",
        &[b'x'; MAX_LINE_BYTES + 5000],
        b"\n[09:15] <c> two\r\n[09:15] <d> three",
    ]
    .concat();
    assert_eq!(
        problems(&log),
        [
            (2, ImportErrorKind::Form),
            (4, ImportErrorKind::Form),
            (5, ImportErrorKind::Form),
            (6, ImportErrorKind::TooLong)
        ]
    );
    let again = "[10:01] Last message repeated 1000 times\n".repeat(9);
    let flood = format!("[10:00] <x> {}\n{again}", "y".repeat(16_000));
    assert_eq!(
        problems(flood.as_bytes())[0],
        (6, ImportErrorKind::Repeated),
        "a short log must not take all memory"
    );
    let read: Vec<(u64, String)> =
        LogLines::new(&log[..], "log", None).flatten().map(|message| (message.line, message.text)).collect();
    assert_eq!(read, [(1, "one".into()), (7, "two".into()), (8, "three".into())]);
    let error = LogLines::new(&log[..], "day.log", None).find_map(Result::err).unwrap().to_string();
    assert!(error.starts_with("day.log, line 2: ") && error.ends_with(": garbage"), "{error}");
}

#[test]
fn an_imported_message_shows_its_original_time() {
    let mut plan = ImportPlan::new("garden", 50, []);
    let time = messages(b"[20:01:07] <rose> hello")[0].time;
    let long = "x".repeat(MAX_TEXT_BYTES);
    plan.add_file([message("rose", "hello", time), message("rose", &long, time)]);
    let texts: Vec<String> = plan
        .envelopes()
        .flat_map(|envelope| envelope.operations)
        .filter_map(|planned| match planned.operation {
            ChatOperation::Post { text, .. } => Some(text),
            _ => None,
        })
        .collect();
    assert_eq!(texts[0], "[log 20:01:07] hello");
    assert_eq!(read_stamp(&texts[0]), Some((time, "hello")));
    assert_eq!(texts[1], long, "nothing of a text is lost for its time");
    for text in [
        "hello",
        "[10:00] hello",
        "[log] hello",
        "[log 10:00]hello",
        "[log 2026-12-14T10:00] hello",
        "[log 9:00] x",
    ] {
        assert_eq!(read_stamp(text), None, "{text}");
    }
}

#[test]
fn only_messages_that_are_not_yet_in_the_room_are_imported() {
    let text = |message: &Message| message.text.clone();
    let new = |posted: &mut Posted, log: &str| -> Vec<String> {
        posted.new_of(messages(log.as_bytes())).iter().map(text).collect()
    };
    let mut room = Posted::default();
    let day = "[10:00] <oak> one\n[10:00] <oak> one\n[10:01] <oak> two\n";
    assert_eq!(new(&mut room, day), ["one", "one", "two"], "as often as the log has it");
    assert_eq!(
        new(&mut room, &format!("{day}[10:01] <oak> two\n[10:02] <oak> three\n")),
        ["two", "three"],
        "it has grown"
    );
    assert_eq!(
        new(&mut room, "[10:01:30] <@oak> two\n[10:01] <rose> two\n[10:03] <oak> two"),
        ["two", "two"]
    );

    let mut room = Posted::default();
    room.add("oak (log)", "[log 2026-12-14 10:00] one", 0, false);
    room.add("rose", "two", 0, true);
    room.add("ada", "here", 1_797_242_400_000_000, false);
    let log = "[2026-12-14 10:00:05] <oak> one\n[2026-12-15 10:00:05] <oak> one\n[10:01] <rose> two\n[10:02] <rose> two\n";
    assert_eq!(
        new(&mut room, log),
        ["one", "two"],
        "another day; and what was imported without a time stands for one line"
    );
    assert_eq!(
        new(&mut room, "[10:00] <ada> here"),
        ["here"],
        "said here at that time, and not in a log of no day"
    );
    assert_eq!(
        new(&mut room, "--- 2026-12-14 (UTC) ---\n10:00 ada: here"),
        [""; 0],
        "the room's own transcript"
    );
    let remarks = "--- 2026-12-14 (UTC) ---\n10:00 ada: here (to message 3) (edited) [+1 2]";
    assert_eq!(new(&mut room, remarks), [""; 0], "what the transcript says about a text is none of it");
}

#[test]
fn names_for_imported_nicks_are_unique_and_fit_the_length_limit() {
    assert_eq!(
        [1, 2, 10].map(|attempt| log_name("oak", attempt)),
        ["oak (log)", "oak (log 2)", "oak (log 10)"]
    );
    assert_eq!(log_name("oak (log)", 2), "oak (log 2)");
    let long = "\u{e4}".repeat(32);
    assert!(log_name(&long, 1).len() <= MAX_NAME_BYTES && log_name(&long, 1).ends_with(" (log)"));
}

#[test]
fn users_are_registered_first_and_messages_keep_their_order() {
    let messages = excerpt();
    let known = messages[0].nick.clone();
    let mut plan = ImportPlan::new("ubuntu", 50, [known.clone()]);
    plan.add_file(messages.clone());
    let nicks: BTreeSet<&str> = messages.iter().map(|message| message.nick.as_str()).collect();
    let registered: BTreeSet<&str> = plan.new_nicks().iter().map(String::as_str).collect();
    assert_eq!(registered.len(), plan.new_nicks().len());
    assert_eq!(registered, nicks.iter().copied().filter(|nick| *nick != known).collect());
    assert_eq!(plan.messages(), 300);

    let new_nicks = plan.new_nicks().to_vec();
    let envelopes: Vec<Envelope> = plan.envelopes().collect();
    assert!(envelopes.iter().all(|envelope| (1..=50).contains(&envelope.operations.len())));
    let operations: Vec<_> = envelopes.into_iter().flat_map(|envelope| envelope.operations).collect();
    let (first, rest) = operations.split_at(new_nicks.len());
    for (planned, nick) in first.iter().zip(&new_nicks) {
        assert_eq!(planned.operation, ChatOperation::Register { name: nick.clone() });
    }
    assert_eq!(rest.len(), messages.len());
    for (planned, message) in rest.iter().zip(&messages) {
        let text = format!("[log {}] {}", message.time, message.text);
        let expected = ChatOperation::Post { room: "ubuntu".into(), text };
        assert_eq!((&planned.operation, &planned.nick), (&expected, &message.nick));
        assert_eq!(planned.origin.map(|origin| (origin.file, origin.line)), Some((0, message.line)));
    }
}

#[test]
fn every_multi_operation_request_fits_the_limit_and_is_signed_by_its_authors() {
    let long =
        |line: u64| Message { line, ..message(&format!("n{}", line % 3), &"x".repeat(16_384), at(10, 0)) };
    let mut plan = ImportPlan::new(&"r".repeat(64), 100_000, []);
    plan.add_file((1..200).map(long));
    let keys: BTreeMap<String, KeyPair> =
        plan.new_nicks().iter().map(|nick| (nick.clone(), KeyPair::generate().unwrap())).collect();
    let domain = Domain::clients(&Digest::of(b"cluster"));
    let ordering = KeyPair::generate().unwrap();
    let mut count = 0;
    for (envelope, nonce) in plan.envelopes().zip(1..) {
        let session = ordering.public_key();
        let nonce = Nonce(nonce);
        let operations = envelope.sign(&domain, &session, nonce, |nick| keys.get(nick)).unwrap();
        count += operations.len();
        let body = RequestBody {
            session: PublicKey::default(),
            nonce,
            salt: None,
            operations: outvote::protocol::BoundedVec::new(operations).unwrap(),
        };
        let request: Request = outvote::keys::sign_request(&ordering, &domain, body);
        assert!(outvote::protocol::encode(&request).len() <= MAX_REQUEST_BYTES);
        assert_eq!(request.signatures(&domain).count(), envelope.operations.len() + 1);
        assert!(outvote::unstable::requests::has_valid_signatures(&request, &domain));
    }
    assert_eq!(count, 3 + 199);
}

#[test]
fn a_nick_without_a_key_is_reported() {
    let mut plan = ImportPlan::new("r", 10, []);
    plan.add_file([message("ada", "x", at(10, 0))]);
    let envelope = plan.envelopes().next().unwrap();
    let domain = Domain::clients(&Digest::ZERO);
    let nobody = |_: &str| None::<&KeyPair>;
    assert_eq!(envelope.sign(&domain, &PublicKey::default(), Nonce(1), nobody), Err("ada".into()));
}

#[test]
fn a_new_room_is_created_by_its_owner_before_the_first_message() {
    let mut plan = ImportPlan::new("garden", 10, ["ada".to_string()]);
    plan.open_room("ada");
    plan.add_file([message("oak", "x", at(10, 0))]);
    let operations: Vec<_> = plan.envelopes().flat_map(|envelope| envelope.operations).collect();
    let opening = ChatOperation::CreateRoom { room: "garden".into(), access: Access::Public };
    assert_eq!((&*operations[1].nick, &operations[1].operation), ("ada", &opening));
    assert_eq!(operations[0].operation, ChatOperation::Register { name: "oak".into() });
    assert!(matches!(operations[2].operation, ChatOperation::Post { .. }) && operations.len() == 3);
}

#[test]
fn a_match_without_a_date_is_doubtful_unless_the_log_is_repeated_or_has_grown() {
    let doubtful = |log: &str| {
        let mut posted = Posted::default();
        posted.add("rose", "[log 09:00] morning", 1, true);
        posted.add("rose", "[log 22:00] night", 2, true);
        posted.new_of(messages(log.as_bytes()));
        posted.doubtful()
    };
    assert_eq!(doubtful("[09:00] <rose> morning\n[22:00] <rose> night\n"), 0);
    assert_eq!(doubtful("[09:00] <rose> morning\n[22:00] <rose> night\n[22:01] <oak> bye\n"), 0);
    assert_eq!(doubtful("[10:00] <rose> tea?\n"), 0);
    assert_eq!(doubtful("[09:00] <rose> morning\n[10:00] <rose> tea?\n"), 1);
    assert_eq!(doubtful("[10:00] <rose> tea?\n[22:00] <rose> night\n"), 1);
}
