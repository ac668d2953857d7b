//! WhatsApp's exports in many locales, and recognising the exports of other programs. All samples
//! were written for these tests.

use outvote_chat::{MAX_NAME_BYTES, MAX_TEXT_BYTES};
use outvote_chat_terminal::parsers::{DateOrder, Format, WhatsAppChat, WhatsAppError};

fn read(export: &str) -> WhatsAppChat {
    assert_eq!(Format::detect("chat.txt", export.as_bytes()), Format::WhatsApp, "{export}");
    WhatsAppChat::read(export, "chat.txt", None, 1000).unwrap()
}

fn lines(chat: &WhatsAppChat) -> Vec<String> {
    chat.messages
        .iter()
        .map(|message| format!("{} {}: {}", message.time, message.nick, message.text))
        .collect()
}

#[test]
fn whatsapp_timestamps_are_read_in_the_common_locales() {
    let evening = [
        "12/14/26, 8:01\u{202f}PM - ",
        "14/12/2026, 8:01 pm - ",
        "14/12/2026, 20:01 - ",
        "14.12.26, 20:01 - ",
        "14.12.26, 8:01 abends - ",
        "14-12-2026 20:01 - ",
        "14/12/2026 à 20:01 - ",
        "14/12/26, 8:01\u{a0}p.\u{a0}m. - ",
        "14/12/2026 8:01 da noite - ",
        "14/12/26 20.01 - ",
        "14.12.2026 klo 20.01 - ",
        "14.12.2026 ÖS 8:01 - ",
        "14.12.2026 г., 20:01 - ",
        "14. 12. 2026 20:01 - ",
        "2026-12-14 20:01 - ",
        "2026-12-14, 8:01 p.m. - ",
        "2026-12-14 20 h 01 - ",
        "2026/12/14 晚上8:01 - ",
        "2026. 12. 14. 오후 8:01 - ",
        "26. 12. 14. 오후 8:01 - ",
        "14/12/2569 20:01 - ",
        "14/12/69 20:01 น. - ",
        "14/12/2569 BE, 20:01 - ",
        "۱۴۰۵/۹/۲۳،\u{200f} ۲۰:۰۱ - ",
        "9/23/1405 AP, 8:01 PM - ",
        "115/12/14 20:01 - ",
        "R8/12/14 20:01 - ",
        "១៤/១២/២៦, ២០:០១ - ",
        "١٤\u{200f}/١٢\u{200f}/٢٠٢٦، ٨:٠١ م - ",
        "[20:01, 14/12/2026] ",
    ];
    let with_seconds = [
        "[14.12.26, 20:01:07] ",
        "\u{feff}[12/14/26, 8:01:07\u{202f}PM] ",
        "[14/12/2026 20:01:07] ",
        "[14.12.2026 klo 20.01.07] ",
        "[2026-12-14 20:01:07] ",
        "[2026/12/14 午後8:01:07] ",
        "\u{200f}[14.12.2026, 20:01:07] ",
        "14/12/26, 20:01:07: ",
    ];
    let midnight = ["12/14/26, 12:01 AM - ", "14/12/26, 12:01 a. m. - ", "2026/12/14 凌晨12:01 - "];
    let noon = ["12/14/26, 12:01 PM - ", "2026/12/14 中午12:01 - "];
    for (stamps, time) in
        [(&evening[..], "20:01"), (&with_seconds, "20:01:07"), (&midnight, "00:01"), (&noon, "12:01")]
    {
        for stamp in stamps {
            let chat = read(&format!("{stamp}Rose Oak: see: here\r\nand here\r\n"));
            assert_eq!(lines(&chat), [format!("2026-12-14 {time} Rose Oak: see: here\nand here")], "{stamp}");
        }
    }
}

#[test]
fn an_android_export_is_read_whole() {
    let chat = read(
        "14.12.26, 19:58 - Messages and calls are end-to-end encrypted. Tap to learn more.\n\
         14.12.26, 19:59 - Rose Oak created group \"Trip: Alps\"\n\
         14.12.26, 20:02 - Tom: this is the plan\n\
         09:00 Meeting: at the station\n\
         \n\
         20.12.26, 12:30 - Lunch at the hut\n\
         [20:01, 13/12/2026] Mia: a quotation\n\
         14.12.26, 20:03 - \u{202a}+49 170 5550123\u{202c}: <Media omitted>\n\
         14.12.26, 20:04 - 田中 花子: @\u{2068}Tom\u{2069} はい <This message was edited>\n\
         14.12.26, 20:05 - Tom: This message was deleted\n\
         14.12.26, 20:05 - Tom:\n\
         15.12.26, 00:06 - נועה: נצחנו 3:1\u{200f}!\n",
    );
    let plan = "2026-12-14 20:02 Tom: this is the plan\n09:00 Meeting: at the station\n\n\
                20.12.26, 12:30 - Lunch at the hut\n[20:01, 13/12/2026] Mia: a quotation";
    let others = [
        "2026-12-14 20:03 +49 170 5550123: <Media omitted>",
        "2026-12-14 20:04 田中 花子: @Tom はい",
        "2026-12-15 00:06 נועה: נצחנו 3:1\u{200f}!",
    ];
    assert_eq!(lines(&chat), [&[plan][..], &others].concat());
    assert_eq!((chat.notices, chat.unreadable, chat.quoted_lines), (4, 0, vec![6, 7]));
}

#[test]
fn text_that_resembles_a_system_notice_is_not_lost() {
    for message in [
        "Sam 27\": hello",
        "Tom: plan\n14.12.26, 19:00 - Dinner",
        "Tom: plan\n14.12.26, 08:02 - Departure\nbring wine",
    ] {
        let chat = read(&format!("14.12.26, 08:01 - {message}\n14.12.26, 08:03 - Mia: ok\n"));
        assert_eq!(lines(&chat), [format!("2026-12-14 08:01 {message}"), "2026-12-14 08:03 Mia: ok".into()]);
    }
    let chat = read("14.12.26, 08:01 - Departure\nbring wine\n14.12.26, 08:03 - Mia: ok\n");
    assert_eq!((chat.notices, chat.unreadable), (0, 1));
}

#[test]
fn an_iphone_export_is_read_whole() {
    let chat = read(
        "[14.12.26, 19:58:00] Hut: \u{200e}Viestit ja puhelut on salattu.\r\n\
         [14.12.26, 19:59:00] Tom: \u{200e}Rose Oak added Tom\r\n\
         \u{200e}[14.12.26, 20:00:00] Tom: \u{200e}image omitted\r\n\
         [14.12.26, 20:01:00] ~\u{202f}Mia: \u{200e}Location: https://maps.example/?q=1,2\r\n\
         [14.12.26, 20:02:00] Rose Oak: soon \u{200e}<This message was edited>\r\n\
         [14.12.26, 20:03:00] Rose Oak: \u{200e}You deleted this message.\r\n\
         [14.12.26, 20:04:00] Hut: \u{200e}You changed this group's icon\r\n",
    );
    let expected = [
        "2026-12-14 20:00:00 Tom: image omitted",
        "2026-12-14 20:01:00 Mia: Location: https://maps.example/?q=1,2",
        "2026-12-14 20:02:00 Rose Oak: soon",
    ];
    assert_eq!(lines(&chat), expected);
    assert_eq!((chat.notices, chat.unreadable), (4, 0));
}

#[test]
fn the_date_order_comes_from_the_whole_file_or_from_the_user() {
    let export =
        |dates: &[&str]| dates.iter().map(|date| format!("{date}, 20:01 - Tom: hi\n")).collect::<String>();
    for (dates, first_day) in [
        (&["01/02/26", "13/02/26"][..], "2026-02-01"),
        (&["01/02/26", "01/13/26"], "2026-01-02"),
        (&["11/02/26", "01/03/26"], "2026-02-11"),
        (&["02/11/26", "03/01/26"], "2026-02-11"),
        (&["01.02.26"], "2026-02-01"),
        (&["03/03/26"], "2026-03-03"),
        (&["26/01/30", "26/02/01", "26/02/27", "26/03/02"], "2026-01-30"),
        (&["14/03/2023", "14/03/2024"], "2023-03-14"),
    ] {
        assert!(lines(&read(&export(dates)))[0].starts_with(first_day), "{dates:?}");
    }
    // Birthday greetings look like days of one year, and one odd date decides nothing.
    for dates in [
        &["14/03/23", "14/03/24", "14/03/25"][..],
        &["24.12.23", "24.12.24"],
        &["25/12/20", "26/01/10"],
        &["14/04/26", "31/04/26"],
    ] {
        let read = WhatsAppChat::read(&export(dates), "chat.txt", None, 1000);
        assert!(matches!(read, Err(WhatsAppError::AmbiguousDates { .. })), "{dates:?}");
    }
    let ambiguous = export(&["01/01/26", "01/02/26", "01/03/26"]);
    let attempt = |order| WhatsAppChat::read(&ambiguous, "chat.txt", order, 1000);
    assert_eq!(
        attempt(None).unwrap_err(),
        WhatsAppError::AmbiguousDates { line: 2, date: "01/02/26".into() }
    );
    assert!(lines(&attempt(Some(DateOrder::MonthFirst)).unwrap())[1].starts_with("2026-01-02"));
}

#[test]
fn a_timestamp_that_is_not_understood_is_reported_and_never_guessed() {
    for second_line in ["14/12/26, 8:02 xm - Tom: unknown word", "31/31/26, 8:02 pm - Tom: no such day"] {
        let chat = read(&format!("14/12/26, 8:01 pm - Tom: hi\n{second_line}\n"));
        assert_eq!((lines(&chat), chat.unreadable), (vec!["2026-12-14 20:01 Tom: hi".into()], 1));
        assert!(chat.examples[0].to_string().starts_with("chat.txt, line 2"));
    }
    assert_eq!(read("Our chat\n14/12/26, 8:01 pm - Tom: hi\n").unreadable, 1);
}

#[test]
fn persian_leap_days_are_converted_and_unknown_calendars_are_named() {
    let chat = read("1403/12/30, 20:01 - Sara: a\n1404/1/1, 20:01 - Sara: b\n1404/12/30, 20:01 - Sara: c\n");
    assert_eq!(lines(&chat), ["2025-03-20 20:01 Sara: a", "2025-03-21 20:01 Sara: b"]);
    for date in ["23/5/1447 هـ", "23/2/5786"] {
        let chat = read(&format!("{date}, 20:01 - Sara: hi\n"));
        let reason = chat.examples[0].to_string();
        assert!(
            chat.messages.is_empty() && reason.contains("calendar") && !reason.contains("IRC"),
            "{reason}"
        );
    }
}

#[test]
fn a_notice_with_a_colon_is_not_a_message() {
    let senders_with = |line: &str| {
        let chat = read(&format!("14.12.26, 20:00 - {line}\n14.12.26, 20:01 - Rose Oak: hi\n"));
        assert_eq!(chat.unreadable, 0);
        chat.messages.into_iter().map(|message| message.nick).collect::<Vec<_>>()
    };
    for notice in [
        "Tom added you to a group in the community: Valley",
        "You joined a group via invite in the community: Valley",
        "You added Work: Tom",
        "Tom hat dich zu einer Gruppe in der Community hinzugefügt: Tal",
        "Tomがあなたをコミュニティのグループに追加しました: 谷",
        "Rose Oak lisäsi sinut ryhmään yhteisössä: Laakso",
    ] {
        assert_eq!(senders_with(notice), ["Rose Oak"], "{notice}");
    }
    for name in ["Rose Oak (work phone)", "María de los Ángeles de la Cruz", "Tom from the community garden"]
    {
        assert_eq!(senders_with(&format!("{name}: hello")), [name, "Rose Oak"]);
    }
}

#[test]
fn a_contact_whose_name_resembles_a_notice_is_never_dropped_silently() {
    let first = "14.12.26, 20:00 - Cousin once removed Bob: hi\n";
    assert_eq!(read(first).presumed_notices, [1]);
    let chat = read(&format!("{first}14.12.26, 20:01 - Cousin once removed Bob: who comes?\n"));
    assert_eq!((chat.messages.len(), chat.notices), (2, 0));
}

#[test]
fn an_export_of_whatsapp_web_is_read_without_its_notices() {
    let chat = read(
        "Messages and calls are end-to-end encrypted. No one else can read them.\n\
         [2026-11-23, 20:39:02] - Rose created this group\n\
         [2026-11-23, 20:40:30] You: hello\n\
         [2026-11-24, 09:15:18] - Rose did something new: a detail\n",
    );
    assert_eq!(lines(&chat), ["2026-11-23 20:40:30 You: hello"]);
    assert_eq!((chat.notices, chat.unreadable, chat.exporter_alias), (3, 0, Some("You")));
    assert_eq!(Format::detect("chat.md", b"# WhatsApp Chat Export: Hut\n"), Format::WhatsAppMarkdown);
}

#[test]
fn long_texts_are_split_and_long_names_are_shortened() {
    let name = "Ж".repeat(40);
    let text = "слово ".repeat(4000) + "end";
    let chat = read(&format!("14.12.26, 20:01 - {name}: {text}\n"));
    assert_eq!(chat.messages.iter().map(|message| &*message.text).collect::<String>(), text);
    for message in &chat.messages {
        assert!(message.text.len() <= MAX_TEXT_BYTES && message.nick == name[..MAX_NAME_BYTES]);
    }
}

#[test]
fn other_programs_are_recognised_by_name() {
    for (program, file, start) in [
        ("Signal", "chat.md", "[2026-12-14 20:01:07] Rose: hi\n"),
        ("Signal", "a.txt", "[2026-12-14, 20:01] Rose Oak: hi\n"),
        ("Signal", "a.txt", "Conversation: Hut\n\nFrom: You\nType: outgoing\n"),
        ("Signal", "a.json", r#"[{"conversationId": "1", "body": "hi"}]"#),
        ("Signal", "main.jsonl", r#"{"version": "1", "backupTimeMs": "1"}"#),
        ("Signal", "signal-2026-12-14-20-01-07.backup", "\0\0\0"),
        ("Slack", "a.json", "[\n  {\"type\": \"message\", \"text\": \"hi\", \"ts\": \"1797278467.0001\"}]"),
        ("Discord", "a.txt", "==========\nGuild: Hut\nChannel: general\n"),
        ("Discord", "a.csv", "AuthorID,Author,Date,Content,Attachments,Reactions\n"),
        ("Discord", "a.json", r#"{"guild": {"id": "1"}, "channel": {"type": "x"}, "messages": []}"#),
        ("Discord", "a.html", "<!DOCTYPE html><div class=\"chatlog\">"),
        ("Element", "a.json", r#"{"room_name": "Hut", "export_date": "x", "messages": []}"#),
        ("Element", "a.txt", "Mon, Dec 14, 2026, 20:01:07 - rose: hi\n"),
        ("Element", "a.txt", "12/14/2026, 8:01:07 PM - @rose:example.org: hi\n"),
    ] {
        let format = Format::detect(file, start.as_bytes());
        assert!(matches!(format, Format::Unsupported(name) if name.contains(program)), "{start}: {format:?}");
    }
    for (format, start) in [
        (Format::TelegramHtml, "<!DOCTYPE html>\n<html><body><div class=\"page_wrap\">"),
        (Format::Telegram, r#"{"name": "Hut", "type": "private_group", "id": 1, "messages": []}"#),
        (Format::OutvoteJson, r#"{"messages": [{"text": "\"ts\": 1", "time_us": 1}]}"#),
        (Format::OutvoteText, "--- 2026-12-14 (UTC) ---\n20:01 ada: hi\n"),
        (Format::OutvoteText, "20:01 ada: hi\n           there\n20:02 bob: yes\n"),
        (Format::IrcLog, "20:01 <rose> note: hi\n"),
        (Format::IrcLog, "[2026-12-14 20:01:07] <rose> note: hi\n"),
        (Format::IrcLog, "[2026-12-14 20:01:07] rose: hi\n"),
        (Format::IrcLog, "2026-12-14 20:01:07\trose\ta - b: c\n"),
        (Format::IrcLog, "20:01 < rose> hi\n14.12.26, 20:01 - Tom: pasted\n"),
        (Format::Zip, "PK\u{3}\u{4}"),
        (Format::Binary, "\0\0\0\0"),
    ] {
        assert_eq!(Format::detect("a", start.as_bytes()), format, "{start}");
    }
}

#[test]
fn different_senders_never_get_the_same_nick() {
    let long = "a".repeat(MAX_NAME_BYTES);
    for (one, other) in [("Alex".into(), "~ Alex".into()), (format!("{long}1"), format!("{long}2"))] {
        let chat =
            read(&[&one, &other, &one].map(|name| format!("[14.12.26, 20:01:00] {name}: hi\n")).concat());
        let [first, second, third] = [0, 1, 2].map(|at| &chat.messages[at].nick);
        assert!(first != second && first == third && first.len() <= MAX_NAME_BYTES, "{first} and {second}");
    }
}

#[test]
fn messages_that_were_pasted_into_an_iphone_message_stay_in_it() {
    let pasted = "here it is\n[13/11/2026, 09:15:00] Landlord: the rent goes up";
    for ending in ["", "\r\n"] {
        let chat = read(&format!(
            "[14/12/2026, 20:01:07] Rose: well?\r\n[14/12/2026, 20:02:10] Tom: {pasted}{ending}"
        ));
        assert_eq!(lines(&chat)[1..], [format!("2026-12-14 20:02:10 Tom: {pasted}")]);
        assert_eq!(chat.quoted_lines, [3]);
    }
    let chat = read("[14/12/2026, 20:01:07] Rose: well?\n[14/12/2026, 20:02:10] Tom: only line feeds");
    assert_eq!(chat.messages.len(), 2);
}
