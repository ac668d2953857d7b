//! A link as a QR code on a terminal.

use qrcodegen::{QrCode, QrCodeEcc};
use std::io::{IsTerminal as _, Write as _, stderr};

/// Light modules around the code, which cameras need to find it.
const MARGIN: i32 = 4;
/// Black on white, whatever the terminal's own colours are.
const COLOURS: &str = "\u{1b}[30;107m";
const PLAIN: &str = "\u{1b}[0m";

/// Draws it where a person looks, two modules to a character.
pub(super) fn show(link: &str) {
    let (true, Ok(code)) = (stderr().is_terminal(), QrCode::encode_text(link, QrCodeEcc::Low)) else {
        return;
    };
    let across = || -MARGIN..code.size() + MARGIN;
    let line = |y| {
        let sign = |x| match (code.get_module(x, y), code.get_module(x, y + 1)) {
            (true, true) => '█',
            (true, false) => '▀',
            (false, true) => '▄',
            (false, false) => ' ',
        };
        format!("{COLOURS}{}{PLAIN}\n", across().map(sign).collect::<String>())
    };
    // The link and the letters follow, and do without it.
    let _ = stderr().write_all(across().step_by(2).map(line).collect::<String>().as_bytes());
}
