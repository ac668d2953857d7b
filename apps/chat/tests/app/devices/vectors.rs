//! Byte-exact test vectors of device lists for clients in other languages, including forged lists
//! that colluding replicas could serve.

use super::codes::{OFFER, RECOVERY, link_vector, owner_vectors, pasted_vectors};
use super::home::{Home, cluster, list_of, new, set, signed, signed_for};
use crate::common::hex;
use crate::rules::town::{DAY_US, person};
use crate::views::kept;
use outvote_chat::devices::{
    Chain, DeviceChainError, DeviceList, DeviceRecord, ListsAfter, OfferCode, PersonDevices, RecoveryCode,
    SignedList,
};
use outvote_chat::{ChatOperation, ChatQuestion, SignedOperation};
use outvote_sdk::protocol::{BoundedVec, WallTime, encode};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use serde_json::{Value, json};

/// Ada's first key; her phone, tablet and paper; and a thief's phone and paper.
fn keys() -> [KeyPair; 6] {
    [1, 11, 12, 13, 21, 22].map(person)
}

/// Lists as replicas could show them.
#[derive(Clone)]
struct Story {
    chain: Chain,
    told: PersonDevices,
}

impl Story {
    fn new() -> Self {
        let person = person(1).public_key();
        let told = PersonDevices { person, number: 0, lists: Vec::new(), encryption_keys: Vec::new() };
        Self { chain: Chain::new(person), told }
    }

    /// On day 100 Ada has the laptop, and adds her phone, her tablet and her paper.
    fn begun() -> Self {
        let [laptop, phone, tablet, paper, ..] = &keys();
        Self::new()
            .then(100, &[laptop], &[laptop, phone], &[])
            .then(100, &[laptop], &[laptop, phone, tablet], &[])
            .then(100, &[phone], &[laptop, phone, tablet], &[paper])
    }

    fn then(&self, day: u64, signers: &[&KeyPair], devices: &[&KeyPair], codes: &[&KeyPair]) -> Self {
        self.with(day, signers, &list_of(&self.chain, devices, codes))
    }

    fn with(&self, day: u64, signers: &[&KeyPair], list: &DeviceList) -> Self {
        let by = |keys: &&KeyPair| signed(keys, &set(list));
        let list = SignedList {
            time: WallTime(day * DAY_US),
            signed: by(&signers[0]),
            second: signers.get(1).map(by),
        };
        let mut next = self.changed(|told| {
            told.number += 1;
            told.lists.push(list);
        });
        // What is refused is the last of its story.
        let _ = next.chain.extend(&next.told, &[cluster()]);
        next
    }

    fn changed(&self, change: impl FnOnce(&mut PersonDevices)) -> Self {
        let mut next = self.clone();
        change(&mut next.told);
        next
    }

    fn with_key(&self, key: SignedOperation) -> Self {
        self.changed(|told| told.encryption_keys = vec![key])
    }
}

type Case = (&'static str, Vec<Story>, Result<(), DeviceChainError>);

/// G37, G38, K2.
fn forged() -> Vec<Case> {
    let [laptop, phone, tablet, paper, thief, _] = &keys();
    let begun = Story::begun();
    let next = list_of(&begun.chain, &[laptop, thief], &[]);
    let good = begun.with(101, &[laptop], &next);
    let altered = |change: &dyn Fn(&mut DeviceList)| {
        let mut list = list_of(&begun.chain, &[laptop, phone], &[paper]);
        change(&mut list);
        vec![begun.with(101, &[phone], &list)]
    };
    let devices = |list: &mut DeviceList, devices| list.devices = BoundedVec::new(devices).unwrap();
    let elsewhere = signed_for(Digest([9; 32]), laptop, laptop.public_key(), &set(&next));
    let refused = Err(DeviceChainError::Refused(4));
    let unsigned = Err(DeviceChainError::Unsigned(4));
    vec![
        ("no list yet", vec![Story::new()], Ok(())),
        ("three lists, and a fourth that strikes off", vec![begun.clone(), good.clone()], Ok(())),
        (
            "somebody else's",
            vec![begun.changed(|told| told.person = thief.public_key())],
            Err(DeviceChainError::OtherPerson),
        ),
        ("an older list again", vec![good.clone(), begun.clone()], Err(DeviceChainError::Older)),
        ("another fourth list", vec![good.clone(), begun.then(101, &[tablet], &[tablet], &[])], refused),
        ("the same list by another signer", vec![good.clone(), begun.with(101, &[tablet], &next)], refused),
        ("a list left out", vec![good.changed(|told| drop(told.lists.remove(2)))], refused),
        ("by a stranger", vec![begun.with(101, &[thief], &next)], refused),
        ("a false signature", vec![good.changed(|told| told.lists[3].signed.index = 1)], unsigned),
        ("signed for another chat", vec![good.changed(|told| told.lists[3].signed = elsewhere)], unsigned),
        ("behind another history", altered(&|list| list.previous = Digest([1; 32])), refused),
        ("no device", altered(&|list| devices(list, Vec::new())), refused),
        (
            "out of order",
            altered(&|list| devices(list, list.devices.iter().rev().cloned().collect())),
            refused,
        ),
        ("an encryption key for a known device", altered(&|list| devices(list, vec![new(laptop)])), refused),
        ("a device as a code", vec![begun.then(101, &[phone], &[laptop], &[phone])], refused),
    ]
}

/// G39, G40, K2: the phone is stolen on day 110.
fn votes() -> Vec<Case> {
    let [laptop, phone, tablet, paper, thief, note] = &keys();
    let begun = Story::begun();
    let taken = begun.then(110, &[phone], &[phone, thief], &[]).then(110, &[phone], &[phone, thief], &[note]);
    let regained = taken.then(130, &[paper], &[laptop], &[paper]);
    let struck = begun.then(110, &[laptop], &[laptop, tablet], &[paper]);
    let lost = begun.then(110, &[laptop], &[laptop, phone, tablet], &[]);
    let dead = lost.then(110, &[tablet, laptop], &[laptop, phone, tablet], &[]);
    let early = begun.then(106, &[phone], &[phone], &[]);
    let only = Story::new().then(100, &[laptop], &[laptop], &[paper]).then(100, &[laptop], &[laptop], &[]);
    let aside =
        begun.then(110, &[phone], &[laptop, phone], &[paper, note]).then(120, &[phone], &[phone], &[]);
    let pair = taken.then(130, &[laptop, tablet], &[laptop, tablet], &[paper]);
    let other = signed(tablet, &set(&list_of(&taken.chain, &[tablet], &[])));
    let refused = |number| Err(DeviceChainError::Refused(number));
    vec![
        ("the code outvotes a thief", vec![regained.clone()], Ok(())),
        ("two devices outvote a thief", vec![pair.clone()], Ok(())),
        (
            "two devices that signed different lists",
            vec![pair.changed(|told| told.lists[5].second = Some(other))],
            Err(DeviceChainError::Unsigned(6)),
        ),
        (
            "a use of the code that a later list hides",
            vec![begun.then(110, &[paper], &[laptop, phone, tablet, thief], &[paper]).then(
                110,
                &[thief],
                &[laptop, phone, tablet],
                &[paper],
            )],
            Ok(()),
        ),
        ("a stolen device again", vec![struck.then(111, &[phone], &[phone], &[])], refused(5)),
        ("a stolen device twice", vec![struck.then(111, &[phone, phone], &[phone], &[])], refused(5)),
        (
            "one device brings another back",
            vec![struck.then(111, &[laptop], &[laptop, phone], &[])],
            refused(5),
        ),
        (
            "one device changes nothing",
            vec![begun.then(111, &[laptop], &[laptop, phone, tablet], &[paper])],
            refused(4),
        ),
        (
            "a second signature under an everyday list",
            vec![struck.then(111, &[laptop, phone], &[laptop], &[])],
            refused(5),
        ),
        (
            "two devices bring a new key",
            vec![taken.then(130, &[laptop, tablet], &[laptop, &person(30)], &[])],
            refused(6),
        ),
        ("the thief's younger code", vec![regained.then(131, &[note], &[phone], &[note])], refused(7)),
        ("the thief's two phones", vec![regained.then(131, &[phone, thief], &[phone], &[])], refused(7)),
        (
            "a code that was put aside",
            vec![aside.then(121, &[paper], &[laptop], &[paper]).then(122, &[note], &[thief], &[note])],
            refused(7),
        ),
        ("a lost paper on day 89", vec![lost.then(199, &[paper], &[thief], &[paper])], Ok(())),
        ("a lost paper on day 90", vec![lost.then(200, &[paper], &[thief], &[paper])], refused(5)),
        (
            "a lost paper that two older devices ended",
            vec![dead.clone(), dead.then(111, &[paper], &[thief], &[])],
            refused(6),
        ),
        (
            "a code that ended itself",
            vec![begun.then(110, &[paper], &[laptop], &[]).then(111, &[paper], &[thief], &[])],
            refused(5),
        ),
        ("a code of six days", vec![early.then(120, &[paper], &[laptop], &[paper])], refused(5)),
        ("a code by the only device", vec![only.then(100, &[paper], &[phone], &[paper])], Ok(())),
        (
            "a time that runs backwards",
            vec![lost.then(200, &[laptop], &[laptop], &[]).then(111, &[paper], &[thief], &[])],
            refused(6),
        ),
    ]
}

/// K6.
fn encryption_keys() -> Vec<Case> {
    let [laptop, phone, _, paper, thief, _] = &keys();
    let begun = Story::begun();
    let key = |by, byte, version| signed(by, &ChatOperation::SetEncryptionKey { key: [byte; 32], version });
    let second = begun.with_key(key(laptop, 2, 2));
    let forged = SignedOperation { author: phone.public_key(), ..key(thief, 6, 1) };
    vec![
        (
            "a newer encryption key",
            vec![begun.with_key(key(laptop, 1, 1)), second.clone(), second.clone()],
            Ok(()),
        ),
        (
            "an older encryption key",
            vec![second.clone(), begun.with_key(key(laptop, 1, 1))],
            Err(DeviceChainError::Older),
        ),
        (
            "another key of one version",
            vec![second, begun.with_key(key(laptop, 3, 2))],
            Err(DeviceChainError::FalseKey),
        ),
        ("a key that another signed", vec![begun.with_key(forged)], Err(DeviceChainError::FalseKey)),
        ("a stranger's key", vec![begun.with_key(key(thief, 6, 1))], Err(DeviceChainError::FalseKey)),
        ("a key for the code", vec![begun.with_key(key(paper, 6, 1))], Err(DeviceChainError::FalseKey)),
    ]
}

/// The answers go into one chain in their order. What the last one comes to is the outcome, and one
/// that is refused changes nothing.
fn checked((name, stories, expected): Case) -> Value {
    let mut chain = Chain::new(person(1).public_key());
    let outcomes: Vec<_> = stories.iter().map(|story| chain.extend(&story.told, &[cluster()])).collect();
    let (last, before) = outcomes.split_last().unwrap();
    assert_eq!((*last, before.iter().all(Result::is_ok)), (expected, true), "{name}");
    let key = |(key, known): (&PublicKey, &DeviceRecord)| {
        json!({
            "key": key.to_hex(), "is_code": known.is_code, "label": known.label, "age": known.age,
            "encryption_key": hex(&known.encryption_key), "version": known.version,
            "struck_by": known.struck.map(|struck| struck.by.to_hex()),
        })
    };
    let uses = chain.code_uses().iter().map(|used| {
        json!({"list": used.list, "brought": used.brought.iter().map(PublicKey::to_hex).collect::<Vec<_>>()})
    });
    json!({
        "name": name,
        "answers": stories.iter().map(|story| hex(&encode(&story.told))).collect::<Vec<_>>(),
        "outcome": last.map_or_else(|broken| format!("{broken:?}"), |()| "Ok".into()),
        "number": chain.number(),
        "keys": chain.keys().map(key).collect::<Vec<_>>(),
        "code_uses": uses.collect::<Vec<_>>(),
    })
}

/// Each operation and query with the replicas' response, as Ada adds her phone.
fn exchanges(offer: &KeyPair) -> Vec<Value> {
    let [laptop, phone, ..] = &keys();
    let mut home = Home::new();
    let key = offer.public_key();
    let listed = new(phone);
    let propose = ChatOperation::ProposeDevice { encryption_key: listed.encryption_key, label: listed.label };
    let people = BoundedVec::new(vec![ListsAfter { person: laptop.public_key(), after: 0 }]).unwrap();
    let keys = BoundedVec::new(vec![phone.public_key(), key]).unwrap();
    let steps = [
        (
            "SetEncryptionKey",
            Ok(signed(laptop, &ChatOperation::SetEncryptionKey { key: [5; 32], version: 1 })),
        ),
        ("OfferDevice", Ok(signed(laptop, &ChatOperation::OfferDevice { key, until: WallTime(u64::MAX) }))),
        ("ProposeDevice", Ok(signed_for(cluster(), offer, phone.public_key(), &propose))),
        ("Offer", Err(ChatQuestion::Offer { key })),
        ("SetDevices", Ok(signed(laptop, &set(&list_of(&home.chain, &[laptop, phone], &[]))))),
        ("Devices", Err(ChatQuestion::Devices { people })),
        ("MyDevices", Err(ChatQuestion::MyDevices {})),
        ("UsersOfKeys", Err(ChatQuestion::UsersOfKeys { keys })),
    ];
    home.town.sandbox.context.time = WallTime(30_000 * DAY_US);
    let exchange = |(name, step): (&str, Result<SignedOperation, ChatQuestion>)| {
        let (bytes, answer) = match step {
            Ok(signed) => (signed.payload.to_vec(), home.send(&signed).unwrap()),
            Err(query) => (query.encode(), home.town.ask_as(laptop, &query).unwrap()),
        };
        json!({"name": name, "bytes": hex(&bytes), "answer": hex(&answer.encode()), "json": answer})
    };
    steps.into_iter().map(exchange).collect()
}

#[test]
fn devices_match_the_test_vectors() {
    let offer = OfferCode::parse(OFFER).unwrap();
    let recovery = RecoveryCode::parse(RECOVERY).unwrap();
    let chains = forged().into_iter().chain(votes()).chain(encryption_keys()).map(checked);
    let made = json!({
        "cluster": cluster().to_hex(),
        "person": keys()[0].public_key().to_hex(),
        "offer": {
            "code": OFFER,
            "seed": hex(&*offer.keys().seed()),
            "key": offer.keys().public_key().to_hex(),
            "link": offer.link("https://chat.example.org/"),
            "handshake": link_vector(),
        },
        "recovery": {
            "code": RECOVERY,
            "seed": hex(&*recovery.keys().seed()),
            "key": recovery.keys().public_key().to_hex(),
            "encryption_secret": hex(recovery.decryption_key().secret()),
            "encryption_key": hex(&recovery.decryption_key().encryption_key()),
        },
        "code_owners": owner_vectors(),
        "pasted": pasted_vectors(),
        "exchanges": exchanges(&offer.keys()),
        "chains": chains.collect::<Vec<_>>(),
    });
    assert_eq!(kept("devices.json", &made), made);
}
