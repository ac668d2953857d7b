//! Tests blobs and push subscriptions together with encrypted rooms and multiple devices.

use super::client::{Device, den};
use crate::rules::blobs::{access, approvals, file, kept, post, post_operation, reserve};
use crate::rules::subscriptions::{example, notified, set_push, stored};
use crate::rules::town::{Town, person, refused, text};
use outvote_chat::sealed::FROM_NOW_ON;
use outvote_chat::{ChatAnswer, ChatOperation, Content};
use outvote_sdk::blobs::{BlobAccess, BlobId};

fn encrypted_post(town: &Town, device: &Device, content: &Content, id: BlobId) -> ChatOperation {
    let Some(ChatOperation::PostContent { content, .. }) = device.line(content, &[]) else { panic!() };
    post_operation("den", content.into_inner(), id, approvals(town, id, &[0, 1, 2]))
}

// G61, G62
#[test]
fn an_encrypted_room_takes_a_blob_only_with_a_message_under_its_newest_key() {
    let (mut town, [mut ada, ben, _]) = den();
    ada.write(&mut town, "first").unwrap();
    let id = reserve(&mut town, &person(1), "den", 5).unwrap();
    assert_eq!(refused(post(&mut town, &person(1), "den", id)), "text-not-sealed");
    let edit = encrypted_post(&town, &ada, &Content::Edit { index: 1, text: "x".into() }, id);
    assert_eq!(refused(town.act(&person(1), &edit)), "bad-operation");

    let outdated = encrypted_post(&town, &ada, &file(id), id);
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    town.remove(&person(1), "den", &person(2)).unwrap();
    assert_eq!(refused(town.act(&person(1), &outdated)), "key-outdated");
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    ada.rotate(&mut town).unwrap();
    let current = encrypted_post(&town, &ada, &file(id), id);
    let Ok(ChatAnswer::Posted { index, .. }) = town.act(&person(1), &current) else { panic!() };
    assert_eq!(refused(town.act(&person(1), &current)), "blob-posted");
    assert_eq!(access(&town, &person(2), id), BlobAccess::Download);
    town.hide(&person(1), "den", index).unwrap();
    assert_eq!(kept(&town), []);
}

// G56, G57, G63
#[test]
pub(in crate::rules) fn a_revoked_device_loses_its_subscription_and_its_access_to_blobs() {
    let (mut town, [mut ada, ..]) = den();
    let phone = ada.list(&mut town, [50; 32], false).unwrap();
    for device in [&ada, &phone] {
        device.act(&mut town, &set_push(example())).unwrap();
    }
    let id = reserve(&mut town, &person(1), "lobby", 5).unwrap();
    assert_eq!(access(&town, &phone.keys(), id), BlobAccess::Upload);
    let notified_by = |town: &mut Town, author| {
        let posted = town.say(&person(author), "lobby", &text("hello"));
        notified(town, "lobby", posted)
    };
    assert_eq!(notified_by(&mut town, 1), [], "a user's own message notifies none of their devices");
    assert_eq!(notified_by(&mut town, 2).len(), 2);

    ada.strike_off(&mut town, phone.key).unwrap();
    assert_eq!(notified_by(&mut town, 2), [ada.key]);
    assert_eq!(stored(&town, &phone.key), None);
    assert_eq!(refused(town.act(&phone.keys(), &set_push(example()))), "revoked");
    assert_eq!(access(&town, &phone.keys(), id), BlobAccess::Denied);
}
