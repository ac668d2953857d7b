//! Tests reading text files that editors or mail programs have altered.

use outvote_node::text_file::{TextFileError, decode};

/// What people see, whatever the bytes are.
const TEXT: &str = "# für alle\n[log]\nlevel = \"info\"\n";

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

#[test]
fn a_text_file_reads_the_same_in_every_encoding() {
    let marked = format!("\u{feff}{TEXT}");
    let windows = TEXT.replace('\n', "\r\n");
    let mut forms: Vec<Vec<u8>> = vec![TEXT.into(), windows.clone().into(), TEXT.replace('\n', "\r").into()];
    for text in [&marked, &format!("\u{feff}{windows}")] {
        forms.extend([
            text.as_bytes().to_vec(),
            utf16(text, u16::to_le_bytes),
            utf16(text, u16::to_be_bytes),
        ]);
    }
    for form in forms {
        assert_eq!(decode(&form).unwrap(), TEXT, "{form:?}");
    }
    assert_eq!(decode(&[]).unwrap(), "");
}

#[test]
fn invalid_text_is_reported_with_its_line() {
    let line = |bytes: Vec<u8>| match decode(&bytes) {
        Err(TextFileError::NotText { line }) => line,
        other => panic!("{other:?}"),
    };
    assert_eq!(line(b"one\ntwo\nf\xfcr\n".to_vec()), 3, "Latin-1");
    assert_eq!(line(utf16("one\n", u16::to_le_bytes)), 1, "UTF-16 without a byte order mark");
    assert_eq!(
        line([utf16("\u{feff}one\n", u16::to_le_bytes), vec![0x00, 0xd8]].concat()),
        2,
        "half a character"
    );
    assert_eq!(line([utf16("\u{feff}one", u16::to_be_bytes), vec![0]].concat()), 1, "half a unit");
}
