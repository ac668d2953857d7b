//! Repairs PEM files as people save them, before a strict parser reads them.

use outvote_util::fs::text_file;

const BEGIN: &str = "-----BEGIN ";
const END: &str = "-----END ";
const DASHES: &str = "-----";

/// Returns only the PEM sections of a file, each in its standard layout.
///
/// The file may have byte order marks, be in UTF-16, have indented, quoted or joined lines, or
/// contain other text between the sections. An unfinished section stays unfinished, so that the
/// parser rejects a file that was cut off.
#[must_use]
pub fn normalised(bytes: &[u8]) -> Vec<u8> {
    // Comments between the sections may use any legacy encoding.
    let text = text_file::decode(bytes.to_vec()).unwrap_or_else(|_| String::from_utf8_lossy(bytes).into());
    // A certificate that was commented out must stay out, because it may be a distrusted root.
    let is_comment = |line: &str| line.trim_start_matches(['\u{feff}', ' ', '\t']).starts_with('#');
    let text: String = text.split_inclusive(['\r', '\n']).filter(|line| !is_comment(line)).collect();
    // JSON and environment files escape their line breaks.
    let text = text.replace("\\r", "").replace("\\n", "\n");
    let mut result = String::new();
    for section in text.split(BEGIN).skip(1) {
        let (label, rest) = section.split_once(DASHES).unwrap_or((section, ""));
        result.extend([BEGIN, label, DASHES, "\n"]);
        let Some((body, _)) = rest.split_once(END) else { break };
        result.extend(body.chars().filter(|&character| !character.is_whitespace() && character != '>'));
        result.extend(["\n", END, label, DASHES, "\n"]);
    }
    result.into_bytes()
}
