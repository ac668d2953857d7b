//! Tests the rules of the chat without a cluster.

use my_chat::chat::{Chat, Command, Error, MessageId};
use outvote::prelude::*;
use std::time::Duration;

const ADA: PublicKey = PublicKey([1; 32]);
const BEN: PublicKey = PublicKey([2; 32]);

fn join(name: &str) -> Command {
    Command::Join(name.into())
}

#[test]
fn a_name_has_one_to_thirty_two_lowercase_letters() {
    let mut chat = TypedSandbox::new(Chat);
    for name in [
        "",
        "ada ",
        " ada",
        "Ada",
        "ada\n",
        "\u{430}da",
        &"a".repeat(33),
    ] {
        assert_eq!(
            chat.execute(ADA, join(name)),
            Err(Error::InvalidName),
            "{name:?}"
        );
    }
    assert_eq!(chat.execute(ADA, join("a")), Ok(()));
    assert_eq!(chat.execute(BEN, join(&"b".repeat(32))), Ok(()));
}

#[test]
fn a_key_has_one_name_and_a_name_has_one_key() {
    let mut chat = TypedSandbox::new(Chat);
    assert_eq!(chat.execute(ADA, join("ada")), Ok(()));
    assert_eq!(chat.execute(ADA, join("ben")), Err(Error::AlreadyJoined));
    assert_eq!(chat.execute(BEN, join("ada")), Err(Error::NameTaken));
    assert_eq!(chat.execute(BEN, join("ben")), Ok(()));
    // A user who reloads the page joins again.
    assert_eq!(chat.execute(ADA, join("ada")), Ok(()));
}

#[test]
fn only_its_own_timer_removes_a_message() {
    let mut chat = TypedSandbox::new(Chat);
    chat.execute(ADA, join("ada")).unwrap();
    chat.execute(BEN, join("ben")).unwrap();
    for (text, seconds) in [("brief", 60), ("lasting", 3600)] {
        let to = "ben".into();
        let text = text.into();
        chat.execute(ADA, Command::Send { to, text, seconds })
            .unwrap();
        chat.advance(Duration::from_secs(1));
    }
    let texts = |chat: &TypedSandbox<Chat>| -> Vec<String> {
        let messages = chat.query_as(BEN, "ada".into()).unwrap();
        messages.into_iter().map(|message| message.text).collect()
    };

    let id = MessageId {
        conversation: ("ada".into(), "ben".into()),
        time: WallTime(0),
        position: 0,
    };
    assert_eq!(
        chat.execute(BEN, Command::Expire(id)),
        Err(Error::NotAllowed)
    );
    assert_eq!(texts(&chat), ["lasting", "brief"]);
    chat.advance(Duration::from_secs(60));
    assert_eq!(texts(&chat), ["lasting"]);
}
