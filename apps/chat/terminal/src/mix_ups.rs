//! Recognises the chat's links and codes when a user gives them to the wrong command.

use outvote_text::pasted::{self, Kind, Shape};

/// A code or a link that adds a device to a user.
pub const PAIRING_CODE: Kind = Kind {
    name: "a code for linking a device",
    advice: "To link this device, run `outvote chat devices join CODE`. On a new machine, first run \
             `outvote join --setup-only` with any invitation link",
    matches: |text| {
        text.joined().contains("#device") || text.joined().contains("devicesjoin") || text.is_code(&[4; 3])
    },
};

/// A link that admits a user to a chat.
pub const INVITATION_LINK: Kind = Kind {
    name: "an invitation link",
    advice: "To join the chat with it, run `outvote join 'LINK' --as NAME`",
    matches: |text| text.joined().split('#').skip(1).any(Shape::starts_with_secret),
};

/// The code that restores a user's name.
pub const RECOVERY_CODE: Kind = Kind {
    name: "a recovery code",
    advice: "Keep it secret. To restore your name with it, run `outvote chat recover`",
    matches: |text| text.is_code(&[28]) || text.contains_code(&[4; 7]),
};

/// A pairing code without spaces has the same form as a machine's code.
const MACHINE_CODE: Kind = Kind {
    advice: "Owners compare those codes during `outvote gather`, and scripts pass them with --expect. If it \
             is a code for linking a device instead, run `outvote chat devices join CODE`",
    ..Kind::MACHINE_CODE
};

/// Lets all commands of this process, including the operator commands, recognise the chat's kinds.
pub fn register() {
    pasted::set_application_kinds(&[PAIRING_CODE, INVITATION_LINK, RECOVERY_CODE, MACHINE_CODE]);
}

/// Guesses what a text is.
#[must_use]
pub fn kind_of(text: &str) -> Option<Kind> {
    register();
    Kind::of(text)
}

/// Returns an error message if `text`, which could not be read as `expected`, is of another kind.
#[must_use]
pub fn explain(expected: Kind, text: &str) -> Option<String> {
    let is_mistyped = kind_of(text) == Some(MACHINE_CODE) && expected == PAIRING_CODE;
    if is_mistyped { None } else { expected.explain_mix_up(text) }
}
