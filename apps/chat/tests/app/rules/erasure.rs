//! Searches every row of the state for the remains of deleted messages.

use super::blobs::{kept, post, reserve};
use super::files::put;
use super::town::{Town, person, text};
use outvote_chat::{Attachment, ChatOperation, Content, NEWEST_RULES};
use outvote_sdk::Digest;

pub(super) const SECRETS: [&str; 7] =
    ["first text", "second text", "third text", "plan.txt", "its caption", "the file's bytes", "walk.mp4"];

pub(super) fn stored_secrets(town: &Town) -> Vec<&'static str> {
    let rows = town.sandbox.read(|state| state.prefix(&[], 100_000));
    let bytes: Vec<u8> = rows.into_iter().flat_map(|(key, value)| [key, value].concat()).collect();
    SECRETS.into_iter().filter(|secret| String::from_utf8_lossy(&bytes).contains(secret)).collect()
}

// G3, G17, G18, G19, G62
#[test]
fn no_row_keeps_the_text_edits_files_or_file_names_of_a_deleted_message() {
    let [first, second, third, name, caption, bytes, _] = SECRETS;
    for (version, remains) in [(NEWEST_RULES, &[][..]), (8, &[bytes])] {
        let mut town = Town::with_rules(version);
        let ada = person(1);
        let ben = person(2);
        put(&mut town, &ben, "lobby", bytes.as_bytes(), 0).unwrap();
        let file = Digest::of(bytes.as_bytes());
        let attachment = Attachment {
            file,
            size: bytes.len().try_into().unwrap(),
            name: name.into(),
            media: "text/plain".into(),
            width: 0,
            height: 0,
            text: caption.into(),
            reply: None,
            original_time: None,
        };
        for content in [
            text(first),
            Content::File(attachment),
            Content::Edit { index: 0, text: second.into() },
            Content::Edit { index: 1, text: third.into() },
            Content::Text { text: "a reply".into(), reply: Some(0), original_time: None },
        ] {
            town.say_to(&ben, "lobby", &content, &[ada.public_key()]).unwrap();
        }
        let blob = reserve(&mut town, &ben, "lobby", 5).unwrap();
        let with_blob = post(&mut town, &ben, "lobby", blob).unwrap();
        // G93: the edits have already erased two of them.
        assert_eq!(stored_secrets(&town).len(), if version == 8 { 7 } else { 5 });

        for (who, index) in [(&ben, 0), (&ada, 1), (&ben, with_blob)] {
            town.hide(who, "lobby", index).unwrap();
        }
        assert_eq!(stored_secrets(&town), remains);
        assert_eq!(kept(&town), []);
        town.act(&ada, &ChatOperation::DropFile { room: "lobby".into(), author: ben.public_key(), file })
            .unwrap();
        assert!(stored_secrets(&town).is_empty());
    }
}
