//! Tests the bounds of the fields in an admission to an encrypted room (G51, G52).

use super::client::{den, drawn, refusal, sign, submit};
use crate::rules::town::person;
use outvote_chat::sealed::{FROM_NOW_ON, guest_mark};
use outvote_chat::{ChatOperation, MAX_NAME_BYTES};

#[test]
fn an_admission_may_name_an_older_device_list_but_not_a_future_list() {
    let (mut town, [ada, mut ben, _]) = den();
    ben.list(&mut town, drawn("phone", 0), false).unwrap();
    let previous = ada.checked.id();
    let person = ben.person;
    let admit =
        |list| ChatOperation::Admit { room: "den".into(), previous, person, list, first_key: FROM_NOW_ON };
    assert_eq!(refusal(ada.act(&mut town, &admit(2))), "roster-changed");
    ada.act(&mut town, &admit(0)).unwrap();
}

#[test]
fn a_new_members_history_starts_with_the_next_key_at_the_latest() {
    let (mut town, [mut ada, ben, _]) = den();
    assert_eq!(refusal(ada.admit(&mut town, &ben, 3)), "not-allowed");
    ada.admit(&mut town, &ben, 2).unwrap();
    assert_eq!(ben.seal(&town).unwrap().first_key, 2);
}

#[test]
fn the_unused_name_in_an_existing_users_admission_is_bounded() {
    let (mut town, [mut ada, ben, _]) = den();
    let link = ada.link(&town, &person(50), FROM_NOW_ON, 1).unwrap();
    submit(&mut town, &link).unwrap();
    let previous = guest_mark(&ada.checked.id(), &ben.person, 0);
    let redemption = |bytes| {
        let redeem =
            ChatOperation::RedeemTicket { name: "x".repeat(bytes), encryption_key: [0; 32], previous };
        sign(&person(50), ben.key, &redeem)
    };
    assert_eq!(refusal(submit(&mut town, &redemption(MAX_NAME_BYTES + 1))), "bad-name");
    submit(&mut town, &redemption(MAX_NAME_BYTES)).unwrap();
}
