//! The differences between the board's three releases. In your own program, you would edit the
//! code instead of keeping the releases side by side.

use outvote::prelude::*;
use serde::de::DeserializeOwned;

type Messages<M> = Table<(WallTime, u32), M>;

pub(crate) trait Release: Copy + Send + Sync + 'static {
    type Message: Serialize + DeserializeOwned;
    const MESSAGES: Messages<Self::Message> = Table::new("messages");
    /// The name of the logic. Your own program would use `outvote::logic!()`.
    const LOGIC: &str;
    /// The value of both `RULES` and `QUERY_VERSION`.
    const VERSION: u16 = 1;
    const MAX_TEXT_BYTES: usize = 100;

    fn message(sender: String, text: String, time: WallTime) -> Self::Message;
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Message {
    sender: String,
    text: String,
}

/// Release 1 accepts messages that are too long.
#[derive(Clone, Copy)]
pub(crate) struct First;

impl Release for First {
    type Message = Message;
    const LOGIC: &str = "first";
    const MAX_TEXT_BYTES: usize = 1000;

    fn message(sender: String, text: String, _: WallTime) -> Message {
        Message { sender, text }
    }
}

/// Release 2 corrects the limit.
#[derive(Clone, Copy)]
pub(crate) struct BugFix;

impl Release for BugFix {
    type Message = Message;
    const LOGIC: &str = "bug-fix";

    fn message(sender: String, text: String, _: WallTime) -> Message {
        Message { sender, text }
    }
}

/// Release 3 adds the field `time` to the stored messages and to the responses.
#[derive(Clone, Copy)]
pub(crate) struct NewField;

#[derive(Serialize, Deserialize)]
pub(crate) struct TimedMessage {
    sender: String,
    text: String,
    time: Option<WallTime>,
}

impl Release for NewField {
    type Message = TimedMessage;
    const MESSAGES: Messages<TimedMessage> = Table::new("messages").upgrades::<Message>(2);
    const LOGIC: &str = "new-field";
    const VERSION: u16 = 2;

    fn message(sender: String, text: String, time: WallTime) -> TimedMessage {
        TimedMessage { sender, text, time: Some(time) }
    }
}

impl From<Message> for TimedMessage {
    fn from(Message { sender, text }: Message) -> Self {
        Self { sender, text, time: None }
    }
}

impl From<&TimedMessage> for Message {
    fn from(message: &TimedMessage) -> Self {
        Self { sender: message.sender.clone(), text: message.text.clone() }
    }
}
