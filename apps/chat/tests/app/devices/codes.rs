//! The link handshake and the recovery code's owner tag, and codes in pasted text.

use super::home::{cluster, new, set, signed};
use crate::rules::town::person;
use outvote_chat::devices::{
    Chain, CodeOwner, DeviceEntry, OfferCode, OfferView, PairingNonce, PairingSecret, PersonDevices,
    Proposal, RecoveryCode, SignedList,
};
use outvote_chat::sealed::primitives::{derive, extract};
use outvote_sdk::protocol::{WallTime, encode};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use serde_json::{Value, json};

pub(super) const OFFER: &str = "k7qm 2xwd 9htv";
/// A code from before codes had an owner tag.
pub(super) const RECOVERY: &str = "f3wn 8ktd q5rh x2ma 9vpc 7y0e 4za0";
const TAGGED: &str = "r8c0 n2vw 5kq7 hd3m x9tb ya84 fm1h";
const LIMIT_US: u64 = 1_800_000_000_123_456;

fn first_offer() -> (OfferCode, PairingSecret, OfferView) {
    let code = OfferCode::parse(OFFER).unwrap();
    let owner = PublicKey([3; 32]);
    let by = person(1).public_key();
    let link = PairingSecret::new(&code, &owner, &by, "ada");
    let until_us = link.first_deadline(LIMIT_US).0;
    (code, link, OfferView { person: owner, name: "ada".into(), by, until_us, answer: None })
}

fn phone() -> Proposal {
    let DeviceEntry { key, encryption_key, label } = new(&person(11));
    Proposal { device: key, encryption_key, label }
}

pub(super) fn link_vector() -> Value {
    let (code, link, view) = first_offer();
    let nonce = 0x00ab_cdef;
    json!({
        "limit_us": LIMIT_US,
        "first_offer": view,
        "commitment": Digest(link.commitment(&phone())).to_hex(),
        "second_key": code.second_keys().public_key().to_hex(),
        "nonce": nonce,
        "second_until_us": PairingNonce::of_deadline(nonce).deadline(LIMIT_US).0,
        "second_answer": phone(),
        "digits": link.digits(&phone(), PairingNonce::of_deadline(nonce)),
    })
}

#[test]
fn the_new_device_accepts_only_the_offer_that_the_old_one_made() {
    let (code, _, offer) = first_offer();
    assert!(PairingSecret::of_offer(&code, &offer).is_some());
    assert!((LIMIT_US - 17_000_000..=LIMIT_US).contains(&offer.until_us));
    let stranger = person(21).public_key();
    for forged in [
        OfferView { person: stranger, ..offer.clone() },
        OfferView { by: stranger, ..offer.clone() },
        OfferView { name: "eve".into(), ..offer.clone() },
        OfferView { until_us: LIMIT_US, ..offer.clone() },
    ] {
        assert!(PairingSecret::of_offer(&code, &forged).is_none(), "{forged:?}");
    }
}

#[test]
fn the_commitment_and_the_digits_depend_on_the_letters_and_on_every_field() {
    let (_, link, offer) = first_offer();
    let nonce = PairingNonce::of_deadline(7);
    let other =
        PairingSecret::new(&OfferCode::parse("k7qm 2xwd 9htw").unwrap(), &offer.person, &offer.by, "ada");
    for (other, device) in [
        (&other, phone()),
        (&link, Proposal { device: offer.by, ..phone() }),
        (&link, Proposal { encryption_key: [9; 32], ..phone() }),
        (&link, Proposal { label: "Phone".into(), ..phone() }),
    ] {
        assert_ne!(other.commitment(&device), link.commitment(&phone()));
        assert_ne!(other.digits(&device, nonce), link.digits(&phone(), nonce));
    }
    assert_ne!(link.digits(&phone(), PairingNonce::of_deadline(8)), link.digits(&phone(), nonce));
    for limit_us in [1 << 24, LIMIT_US, u64::MAX] {
        let nonce = PairingNonce::generate();
        assert_eq!(PairingNonce::of_deadline(nonce.deadline(limit_us).0), nonce);
    }
}

/// The attacker knows the letters and the commitment, and wants the new device to show the digits
/// that the old device shows for his own keys. He searches for a nonce without the encryption key.
#[test]
fn a_nonce_brute_forced_from_the_commitment_gives_different_digits() {
    let (_, link, offer) = first_offer();
    let info = [b"outvote link", &offer.person.0[..], &offer.by.0, b"ada"].concat();
    let key = derive(OFFER.replace(' ', "").as_bytes(), &info);
    let guess = |nonce: u64, input: &[u8]| {
        let mac = extract(&key, &[b"digits", &nonce.to_le_bytes()[..], input].concat());
        u64::from_be_bytes(mac[..8].try_into().unwrap()) % 1_000_000
    };
    let shown = |device: &Proposal, nonce: u64| -> u64 {
        link.digits(device, PairingNonce::of_deadline(nonce)).replace(' ', "").parse().unwrap()
    };
    let intruder = Proposal { encryption_key: [9; 32], ..phone() };
    let opening = [&intruder.device.0[..], &intruder.encryption_key, intruder.label.as_bytes()].concat();
    let wanted = shown(&intruder, 7);
    let commitment = link.commitment(&phone());
    assert_eq!(guess(7, &opening), wanted, "the attacker has the right key");
    let nonce = (0..1 << 24).find(|nonce| guess(*nonce, &commitment) == wanted).unwrap();
    assert_ne!(shown(&phone(), nonce), wanted);
}

/// The lists of a person whose first list adds this code.
fn listing(owner: &KeyPair, code: DeviceEntry) -> (PersonDevices, Chain) {
    let mut chain = Chain::new(owner.public_key());
    let list = chain.next(|_, _| true, Vec::new(), vec![code]).unwrap();
    let lists = vec![SignedList { time: WallTime(1), signed: signed(owner, &set(&list)), second: None }];
    let told = PersonDevices { person: owner.public_key(), number: 1, lists, encryption_keys: Vec::new() };
    chain.extend(&told, &[cluster()]).unwrap();
    (told, chain)
}

/// Checks each case, and returns it for the web app.
pub(super) fn owner_vectors() -> Vec<Value> {
    let ada = person(1);
    let eve = person(21);
    let entry = |code: &str| RecoveryCode::parse(code).unwrap().listed(&ada.public_key());
    let untagged = |code: &str| DeviceEntry { label: String::new(), ..entry(code) };
    let rekeyed = |code: &str| DeviceEntry { encryption_key: [9; 32], ..entry(code) };
    let cases = [
        ("its owner", TAGGED, &ada, entry(TAGGED), CodeOwner::Proven),
        ("somebody who copied the entry", TAGGED, &eve, entry(TAGGED), CodeOwner::Forged),
        ("somebody who passes it off as an older code", TAGGED, &eve, untagged(TAGGED), CodeOwner::Forged),
        ("another encryption key", TAGGED, &ada, rekeyed(TAGGED), CodeOwner::Forged),
        ("an older code", RECOVERY, &ada, untagged(RECOVERY), CodeOwner::Unproven),
        ("an older code with another encryption key", RECOVERY, &eve, rekeyed(RECOVERY), CodeOwner::Forged),
        ("an older code that is not listed", RECOVERY, &eve, entry(TAGGED), CodeOwner::Forged),
    ];
    let check = |(name, code, owner, entry, expected): (&str, &str, &KeyPair, DeviceEntry, CodeOwner)| {
        let (told, chain) = listing(owner, entry);
        assert_eq!(RecoveryCode::parse(code).unwrap().owner(&chain), expected, "{name}");
        let outcome = format!("{expected:?}").to_lowercase();
        json!({"name": name, "code": code, "lists": hex::encode(encode(&told)), "outcome": outcome})
    };
    cases.into_iter().map(check).collect()
}

#[test]
fn a_new_recovery_code_is_valid_only_with_its_owner_tag() {
    let ada = person(1);
    let code = RecoveryCode::parse(&RecoveryCode::generate().to_string()).unwrap();
    let entry = code.listed(&ada.public_key());
    assert_eq!(code.owner(&listing(&ada, entry.clone()).1), CodeOwner::Proven);
    assert_eq!(
        code.owner(&listing(&ada, DeviceEntry { label: String::new(), ..entry }).1),
        CodeOwner::Forged
    );
    assert_ne!(code.to_string(), RecoveryCode::generate().to_string());
}

/// Variants of a code as people, editors, mail programs and messengers alter it.
fn altered(code: &str) -> Vec<String> {
    let wide =
        |sign: char| char::from_u32(u32::from(sign) + 0xfee0).filter(|_| sign != ' ').unwrap_or('\u{3000}');
    let separators =
        ["", "-", "\n", "\r\n> ", "\n\n", "\u{a0}", "\u{200b}", "\u{2013}", "\u{2011}", "\u{ad}", "%20"];
    let around = [
        ("\"", "\""),
        ("\u{201e}", "\u{201c}."),
        ("```\n", "\n```"),
        ("<", ">,"),
        ("\u{feff}", "\r\n"),
        ("\u{2066}**", "**\u{2069}!"),
        ("(_", "_)"),
    ];
    let mut texts = vec![
        code.to_uppercase(),
        code.replace('0', "O"),
        code.chars().map(wide).collect(),
        code.chars().flat_map(|sign| [sign, '\0']).collect(),
    ];
    texts.extend(separators.map(|separator| code.replace(' ', separator)));
    texts.extend(around.map(|(before, after)| format!("{before}{code}{after}")));
    texts
}

/// Checks each text, and returns them for the web app.
pub(super) fn pasted_vectors() -> Value {
    let link = OfferCode::parse(OFFER).unwrap().link("https://chat.example.org");
    let mut offers = altered(OFFER);
    offers.extend([
        format!("<{link}>."),
        format!("Open [{link}]({link}) on your phone"),
        format!("{link}&utm_source=mail"),
        link.replace('#', "%23").replace('=', "%3D"),
        link.replace('#', "%2523").replace('=', "%253D"),
        link.replace('=', "=3D"),
        link.replace("vice", "\n> vice").replace("2x", "2\n> x"),
        format!("In a terminal, run: outvote chat devices join {OFFER}\nThe code is valid for ten minutes"),
    ]);
    let mut codes = altered(RECOVERY);
    codes.extend([
        format!("My code for this chat:\n{RECOVERY}\nKeep this recovery code on paper."),
        format!("{{\"code\":\"{}\"}}", RECOVERY.replace(' ', "")),
    ]);
    let wrong = [
        String::new(),
        OFFER[1..].into(),
        OFFER.replace('v', "u"),
        format!("{link}0"),
        RECOVERY[1..].into(),
        RECOVERY.replace('f', "g"),
        RECOVERY.replace('f', "ü"),
        format!("{RECOVERY}0"),
    ];
    let read = |text: &str| {
        (
            OfferCode::parse(text).map(|code| code.to_string()),
            RecoveryCode::parse(text).map(|code| code.to_string()),
        )
    };
    offers.iter().for_each(|text| assert_eq!(read(text), (Some(OFFER.into()), None), "{text:?}"));
    codes.iter().for_each(|text| assert_eq!(read(text), (None, Some(RECOVERY.into())), "{text:?}"));
    wrong.iter().for_each(|text| assert_eq!(read(text), (None, None), "{text:?}"));
    json!({"offer": offers, "recovery": codes, "neither": wrong})
}
