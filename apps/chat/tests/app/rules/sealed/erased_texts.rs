//! Tests the replicas' checks when an author erases the text of an encrypted message.

use super::client::{Device, Done, den, refusal};
use crate::rules::town::{DAY_US, Town, text};
use outvote_chat::sealed::FROM_NOW_ON;
use outvote_chat::{ChatAnswer, ChatOperation, Content, EditTag};

fn post(town: &mut Town, device: &Device, content: &Content) -> u64 {
    let posted = device.act(town, &device.line(content, &[]).unwrap());
    let Ok(ChatAnswer::Posted { index, .. }) = posted else { panic!("{posted:?}") };
    index
}

/// Replaces a message, under the device's newest key.
fn erase(town: &mut Town, device: &Device, index: u64, edit: u64, content: &Content) -> Done<ChatAnswer> {
    let Some(ChatOperation::PostContent { room, content, .. }) = device.line(content, &[]) else { panic!() };
    device.act(town, &ChatOperation::EraseText { room, index, edit, content })
}

// G93
#[test]
fn an_author_replaces_a_message_once_for_each_edit_under_its_own_key_and_in_time() {
    let (mut town, [mut ada, mut ben, _]) = den();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    ada.rotate(&mut town).unwrap();
    ben.catch_up(&town).unwrap();
    let index = post(&mut town, &ada, &text("secret"));
    let new = Content::Edit { index, text: "new".into() };
    let other = post(&mut town, &ada, &text("other"));
    let [edit, later, last] = [(); 3].map(|()| post(&mut town, &ada, &new));
    let of_ben = post(&mut town, &ben, &new);
    for (device, edit) in [(&ben, of_ben), (&ada, of_ben), (&ada, other), (&ada, index), (&ada, u64::MAX)] {
        assert_eq!(refusal(erase(&mut town, device, index, edit, &text("new"))), "no-such-message");
    }
    assert_eq!(refusal(erase(&mut town, &ada, index, edit, &new)), "bad-operation");

    for words in ["new", "rewritten"] {
        erase(&mut town, &ada, index, edit, &text(words)).unwrap();
    }
    assert_eq!(ben.read(&town)[..2], ["new", "other"]);
    let entries = town.entries(&town.ben, "den").unwrap();
    assert_eq!(entries.iter().find_map(|entry| EditTag::of(&entry.notify)), Some(EditTag(edit)));

    let with_old_key = ada.clone();
    ada.rotate(&mut town).unwrap();
    assert_eq!(refusal(erase(&mut town, &ada, index, later, &text(""))), "bad-operation");
    erase(&mut town, &with_old_key, index, later, &text("")).unwrap();
    town.wait(2 * DAY_US);
    assert_eq!(refusal(erase(&mut town, &with_old_key, index, last, &text("late"))), "no-such-message");
}
