//! Byte-exact test vectors of invitations, for clients in other languages.

use crate::common::domain_bytes;
use crate::common::hex;
use crate::rules::town::{committee, person};
use crate::views::kept;
use outvote_chat::{ChatOperation, ChatQuestion, Invitation, Opens, direct_name};
use outvote_sdk::keys::{sign_author, sign_request};
use outvote_sdk::protocol::{Blob, BoundedVec, Nonce, Operation, RequestBody, WallTime, encode};
use outvote_sdk::unstable::statements::Members;
use outvote_sdk::{Digest, KeyPair, PublicKey};
use serde_json::json;

/// What is no part of a link, however long.
const NAMES: [&str; 6] = [
    "lobby",
    "Rechtsschutzversicherungsgesellschaften",
    "zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz",
    "thebestmeetandgreetatthegardengate",
    "wemeetandgreetatthegardengate2026",
    "0123456789abcdefghjkmnpqrstvwxyz",
];

#[test]
fn invitations_match_the_test_vectors() {
    let kim = person(1);
    let clients = Members::of(&committee()).clients;
    let seed: [u8; 32] = std::array::from_fn(|at| u8::try_from(at * 7).unwrap());
    let ticket = KeyPair::from_seed(seed);
    let key = ticket.public_key();
    let opens = Opens::room("attic".into(), 5);
    let create = ChatOperation::CreateTicket { key, opens, until: WallTime(9), label: "For the hut".into() };
    let redeem =
        ChatOperation::RedeemTicket { name: "kim".into(), encryption_key: [0; 32], previous: Digest::ZERO };
    let mut operation =
        Operation { author: None, query: false, payload: Blob::new(redeem.encode()).unwrap() };
    let author = sign_author(&ticket, &clients, &kim.public_key(), Nonce(4), 0, &operation);
    operation.author = Some(Box::new(author));
    let operations = BoundedVec::new(vec![operation]).unwrap();
    let body = RequestBody { session: kim.public_key(), nonce: Nonce(4), salt: None, operations };
    let request = sign_request(&kim, &clients, body);
    let invitation = Invitation { cluster: Digest([0xa5; 32]), ticket, inviter: PublicKey([0xff; 32]) };
    let made = json!({
        "operations": [
            {"name": "CreateTicket", "bytes": hex(&create.encode())},
            {"name": "RedeemTicket", "bytes": hex(&redeem.encode())},
            {"name": "Revoke", "bytes": hex(&ChatOperation::Revoke { key }.encode())},
        ],
        "question": hex(&ChatQuestion::Tickets { room: "attic".into() }.encode()),
        "link": {
            "cluster": hex(&invitation.cluster.0),
            "seed": hex(&seed),
            "key": key.to_hex(),
            "inviter": invitation.inviter.to_hex(),
            "text": invitation.to_string(),
        },
        "names": NAMES,
        "request": {
            "seed": "01".repeat(32),
            "client_domain": hex(&domain_bytes(&clients)),
            "nonce": 4,
            "bytes": hex(&encode(&request)),
        },
    });
    assert_eq!(kept("invitations.json", &made), made);
}

#[test]
fn an_invitation_link_is_parsed_completely_or_rejected() {
    let made = || Invitation { cluster: Digest([1; 32]), ticket: person(2), inviter: PublicKey([255; 32]) };
    let code = made().to_string();
    let is_read = |link: &str| {
        Invitation::parse(link).is_some_and(|read| {
            (read.cluster, read.ticket.public_key(), read.inviter)
                == (made().cluster, made().ticket.public_key(), made().inviter)
        })
    };
    let link = format!(" https://chat.example.org/below/#{code}\n");
    assert!(is_read(&code) && is_read(&link) && is_read(&code.to_ascii_uppercase()));
    let (cut, last) = code.split_at(code.len() - 1);
    assert_eq!(last, "w", "two bits are left, and none of them counts");
    for broken in
        ["", "lobby", cut, &format!("{code}0"), &format!("{cut}x"), &format!("{cut}u"), &format!("{cut}é")]
    {
        assert!(Invitation::parse(broken).is_none(), "{broken}");
    }
}

#[test]
fn a_fragment_of_an_invitation_link_is_not_a_valid_name() {
    let code = Invitation { cluster: Digest([0xa5; 32]), ticket: person(2), inviter: person(3).public_key() }
        .to_string();
    // The longest names are so long.
    for start in 0..code.len() - 64 {
        let part = &code[start..start + 64];
        assert!(Invitation::is_part(part) && Invitation::is_part(&part.to_ascii_uppercase()), "{part}");
    }
    assert!(Invitation::is_part(&format!("https://chat.example.org/#{}", &code[..code.len() - 20])));
    let room = direct_name(&person(1).public_key(), &person(2).public_key());
    for name in NAMES.into_iter().chain([&*person(2).public_key().to_hex(), &room]) {
        assert!(!Invitation::is_part(name), "{name}");
    }
}
