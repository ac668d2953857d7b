//! Tests the deletion of a text whose author does not know its index.

use super::town::{DAY_US, Town, person, refused, text};
use outvote_chat::{ChatAnswer, ChatOperation, NEWEST_RULES, withdrawal_index};
use outvote_sdk::protocol::{Blob, BoundedVec};

fn posting(content: Vec<u8>) -> (ChatOperation, u64) {
    let notify = BoundedVec::truncated(vec![person(1).public_key()]);
    let operation =
        ChatOperation::PostContent { room: "lobby".into(), notify, content: Blob::new(content).unwrap() };
    let withdrawal = withdrawal_index(&operation.encode());
    (operation, withdrawal)
}

fn deleted(town: &Town) -> Vec<u64> {
    let entries = town.entries(&person(1), "lobby").unwrap();
    entries.iter().filter(|entry| entry.hidden).map(|entry| entry.index).collect()
}

// G75
#[test]
fn only_its_author_withdraws_a_text_at_any_later_time_and_its_hash_is_erased() {
    // Replicas treat the bytes of an encrypted message like any others.
    for content in [text("I owe you 500").encode(), vec![4; 200]] {
        let mut town = Town::new();
        let owner = person(1);
        let ben = person(2);
        let (operation, withdrawal) = posting(content);
        assert_eq!(refused(town.hide(&ben, "lobby", withdrawal)), "no-such-message");
        town.say(&ben, "lobby", &text("before")).unwrap();
        town.act(&ben, &operation).unwrap();
        town.say(&ben, "lobby", &text("after")).unwrap();
        town.wait(365 * DAY_US);
        assert_eq!(refused(town.hide(&owner, "lobby", withdrawal)), "no-such-message");
        assert_eq!(refused(town.hide(&ben, "lobby", withdrawal ^ 1)), "no-such-message");
        assert!(deleted(&town).is_empty());

        let has_hash = |town: &Town| {
            let rows = town.sandbox.read(|state| state.prefix(&[], 100_000));
            rows.iter().any(|(key, _)| key.ends_with(&withdrawal.to_be_bytes()))
        };
        assert!(has_hash(&town));
        let answer = town.hide(&ben, "lobby", withdrawal);
        assert!(matches!(answer, Ok(ChatAnswer::MessageHidden { index: 1, .. })), "{answer:?}");
        assert_eq!(deleted(&town), [1]);
        assert!(!has_hash(&town));
    }
}

// G75
#[test]
fn a_withdrawal_deletes_the_later_of_two_equal_texts_even_if_the_earlier_one_was_deleted() {
    let mut town = Town::new();
    let (operation, withdrawal) = posting(text("ok").encode());
    for _ in 0..3 {
        town.act(&person(2), &operation).unwrap();
    }
    town.hide(&person(2), "lobby", 0).unwrap();
    town.hide(&person(2), "lobby", withdrawal).unwrap();
    assert_eq!(refused(town.hide(&person(2), "lobby", withdrawal)), "no-such-message");
    assert_eq!(deleted(&town), [0, 2]);
}

// G3, G75
#[test]
fn a_text_from_before_rules_version_10_cannot_be_withdrawn() {
    let mut town = Town::with_rules(9);
    let (operation, withdrawal) = posting(text("I owe you 500").encode());
    town.act(&person(2), &operation).unwrap();
    assert_eq!(refused(town.hide(&person(2), "lobby", withdrawal)), "no-such-message");
    town.upgrade_through(10..=NEWEST_RULES);
    assert_eq!(refused(town.hide(&person(2), "lobby", withdrawal)), "no-such-message");
    town.hide(&person(2), "lobby", 0).unwrap();
    assert_eq!(deleted(&town), [0]);
}
