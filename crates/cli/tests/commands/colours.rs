//! Tests that output is coloured only on a terminal, and only if the user has not turned colour
//! off.

use crate::PROGRAM;
use outvote_testkit::{PATIENCE, Running, Stage, Terminal, until};

/// What begins every colour.
const ESCAPE: &[u8] = b"\x1b[";
/// Help, a mistake, and a replica's log: everything that is coloured at all outside of the chat's
/// own screen.
const COLOURED: [&[&str]; 3] = [&["--help"], &["no-such-command"], &["start", "--home", "net/replica-0"]];

/// Runs it on a terminal until it has said something; whether it came in colour.
fn is_coloured(stage: &Stage, arguments: &[&str], environment: &[(&str, &str)]) -> bool {
    let terminal = Terminal::start_with(stage, Some((40, 120)), arguments, environment);
    // What comes late: by then there was colour, if there is any.
    let word = match arguments[0] {
        "start" => "serves http",
        "--help" => "state of each replica)",
        _ => "Usage",
    };
    until("it says something", PATIENCE, || terminal.shown().contains(word).then_some(()));
    terminal.has_received(ESCAPE)
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn terminal_output_is_coloured_unless_colour_is_disabled() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    for arguments in COLOURED {
        assert!(is_coloured(&stage, arguments, &[("NO_COLOR", "")]), "{arguments:?} has colour to lose");
        assert!(!is_coloured(&stage, arguments, &[("NO_COLOR", "1")]), "{arguments:?}");
    }
}

#[test]
#[ignore = "slow"]
fn output_that_is_not_a_terminal_is_not_coloured() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    for arguments in [
        &COLOURED[..2],
        &[&["status", "--home", "net"], &["config", "explain"], &["doctor", "--home", "net"]],
    ]
    .concat()
    {
        let done = stage.run(arguments);
        assert!(!done.out.is_empty() || !done.err.is_empty());
        assert!(!format!("{}{}", done.out, done.err).contains('\x1b'), "{arguments:?}: {done:?}");
    }
    let running = Running::start(&stage, "net/replica-0");
    running.says(&["serves http"]);
    assert!(!running.said().contains('\x1b'), "{}", running.said());
}
