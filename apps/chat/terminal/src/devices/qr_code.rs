//! Draws a link as a QR code in the terminal.

use qrcodegen::{QrCode, QrCodeEcc};
use std::io::{IsTerminal as _, Write as _, stderr};

/// The width of the quiet zone in modules. Cameras need this light border to find the code.
const MARGIN: i32 = 4;
/// Black on white, whatever the terminal's own colours are.
const COLOURS: &str = "\u{1b}[30;107m";
const PLAIN: &str = "\u{1b}[0m";

/// Draws the QR code if stderr is a terminal, with two modules per character.
pub(super) fn show(link: &str) {
    let code = QrCode::encode_text(link, QrCodeEcc::Low).ok();
    let Some(code) = code.filter(|_| stderr().is_terminal()) else {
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
    // A write error is harmless, because the link and the pairing code are also printed as text.
    let _ = stderr().write_all(across().step_by(2).map(line).collect::<String>().as_bytes());
}
