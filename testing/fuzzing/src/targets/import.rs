//! Fuzzes the line-by-line import of other chat systems' logs, and the display of untrusted text in
//! a terminal.

use outvote_chat::terminal::{escape, escape_lines, escape_name};
use outvote_chat::{MAX_TEXT_BYTES, is_name};
use outvote_chat_terminal::parsers::{ImportError, LogLines, MAX_LINE_BYTES, Posted, decoded};

/// Returns true if the text has no control characters, line separators or direction overrides.
fn is_safe_to_print(text: &str) -> bool {
    !text.chars().any(|c| {
        c.is_control()
            || matches!(
                c,
                '\u{2028}' | '\u{2029}' | '\u{202d}' | '\u{202e}' | '\u{206a}'..='\u{206f}' | '\u{feff}'
            )
    })
}

pub(crate) fn run(input: &[u8]) {
    let Ok(reader) = decoded(input, None) else { unreachable!("no encoding was named") };
    for line in LogLines::new(reader, "a.log", None) {
        match line {
            Ok(message) => {
                assert!(is_name(&message.nick) && (1..=MAX_TEXT_BYTES).contains(&message.text.len()));
                // A message that was imported once must be recognised as a duplicate.
                let mut posted = Posted::default();
                posted.add(&message.nick, &format!("[log {}] {}", message.time, message.text), 0, false);
                assert!(posted.new_of(vec![message]).is_empty());
            }
            Err(error) => {
                assert!(matches!(error, ImportError::Line { .. }), "bytes in memory can be read")
            }
        }
    }
    let text = String::from_utf8_lossy(input);
    assert!(is_safe_to_print(&escape(&text)) && is_safe_to_print(&escape_name(&text)));
    // Tabs and line feeds are kept, because they cannot overwrite anything.
    assert!(escape_lines(&text, 2).split(['\n', '\t']).all(is_safe_to_print));
    let plain = escape(&text);
    assert_eq!(escape(&plain), plain, "what is fit to be shown stays as it is");
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    vec![
        b"[10:00] <ada> hello\n[10:01] <bob> hi there > ada\r\n\n[10:02] <cy>\n".to_vec(),
        b"[10:00] <a\xffb> x\n[1:00] <a> x\n<a> x\n[10:00] <> x\n".to_vec(),
        "[23:59] <\u{202e}eve> \u{1b}[2J\u{200b}\u{1f469}\u{200d}\u{1f680}\0\n".as_bytes().to_vec(),
        vec![b'a'; 3 * MAX_LINE_BYTES],
        b"--- Log opened Mon Dec 14 20:00:00 2026\n20:01 <@ada> hello\n20:02  * ada waves\n2026-12-14 20:01:07\tada\thi\n".to_vec(),
        b"Dec 14 20:01:07 <ada>\thi\n[20:01] \x0304,12ada: hi\n[20:01] Last message repeated 3 time(s).\n".to_vec(),
        b"--- 2026-12-14 (UTC) ---\n20:01 ada: one\n           two\n\n           three\n".to_vec(),
    ]
}
