//! Lists the commands that take a text, which may contain spaces or look like an option.

/// The place of the text among a command's positional arguments.
#[derive(Clone, Copy, Debug)]
pub struct TextArgument {
    /// The number of arguments before the text.
    pub position: usize,
    /// True if the command also works without the text.
    pub is_optional: bool,
}

impl TextArgument {
    /// Returns `None` if the chat command with this name takes no text.
    #[must_use]
    pub fn of(command: &str) -> Option<Self> {
        match command {
            "send" => Some(Self { position: 1, is_optional: false }),
            "reply" | "edit" => Some(Self { position: 2, is_optional: false }),
            "direct" => Some(Self { position: 1, is_optional: true }),
            "report" => Some(Self { position: 2, is_optional: true }),
            _ => None,
        }
    }
}
