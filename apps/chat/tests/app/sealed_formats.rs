//! Checks the encryption formats against published test vectors and against our own, which the web
//! app's tests also read.

use crate::views::kept;
use outvote_chat::sealed::{
    DecryptionKey, EncryptedMessage, FileKey, MAX_SEALED_CONTENT_BYTES, MAX_SEALED_FILE_BYTES,
    MAX_SHARED_KEYS, MessageSecret, Note, Pin, PinSet, RoomKey, TitleEntry, primitives, share,
};
use outvote_chat::{Attachment, Content, Invitation, MAX_CONTENT_BYTES, MAX_FILE_BYTES, Reported, Title};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use serde_json::{Value, json};

const ROTATION: Digest = Digest([7; 32]);
const SALT: [u8; 32] = [3; 32];

fn bytes(value: &Value) -> Vec<u8> {
    hex::decode(value.as_str().unwrap()).unwrap()
}

fn array<const N: usize>(value: &Value) -> [u8; N] {
    bytes(value).try_into().unwrap()
}

fn room_key() -> RoomKey {
    RoomKey::from_secret([1; 32])
}

fn device() -> KeyPair {
    KeyPair::from_seed([2; 32])
}

fn open(sealed: &[u8]) -> Option<Vec<u8>> {
    let line = EncryptedMessage::read(sealed)?;
    Some(line.open(&room_key().secret_of(&line))?.content)
}

#[test]
fn the_primitives_match_the_vectors_of_rfc_9180_and_wycheproof() {
    let all: Value = serde_json::from_str(include_str!("../../vectors/primitives.json")).unwrap();
    let cases = |name: &str| Some(all[name].as_array().unwrap()).filter(|cases| !cases.is_empty()).unwrap();
    let wanted = |value: &Value| (!value.is_null()).then(|| bytes(value));
    for case in cases("hpke") {
        let secret = array(&case["skRm"]);
        let sealed = [bytes(&case["enc"]), bytes(&case["ct"])].concat();
        assert_eq!(primitives::x25519_public(&secret), array(&case["pkRm"]));
        let opened = primitives::hpke_open(&secret, &bytes(&case["info"]), &bytes(&case["aad"]), &sealed);
        assert_eq!(*opened.unwrap(), bytes(&case["pt"]));
    }
    for case in cases("x25519") {
        let public = array(&case["public"]);
        let shared = wanted(&case["shared"]);
        assert_eq!(primitives::x25519(&array(&case["private"]), &public), shared, "{case}");
        assert_eq!(primitives::hpke_seal(&public, b"", b"").is_some(), shared.is_some(), "{case}");
    }
    for case in cases("aes_gcm") {
        let key = array(&case["key"]);
        let nonce = array(&case["iv"]);
        let data = bytes(&case["aad"]);
        assert_eq!(primitives::decrypt(&key, nonce, &data, &bytes(&case["ct"])), wanted(&case["msg"]));
        if let Some(plain) = wanted(&case["msg"]) {
            assert_eq!(primitives::encrypt(&key, nonce, &data, plain), bytes(&case["ct"]), "{case}");
        }
    }
    for case in cases("hkdf") {
        let key = primitives::extract(&bytes(&case["salt"]), &bytes(&case["ikm"]));
        let output = primitives::expand::<64>(&key, &bytes(&case["info"]));
        assert!(output.starts_with(&bytes(&case["okm"])), "{case}");
    }
}

/// A message as a member with a modified program could make it: any content under any kind, with
/// any padding and any signer.
fn by_hand(kind: u8, content: &[u8], padding: &[u8], signer: &KeyPair) -> Vec<u8> {
    let digest = Digest::of(&[&[kind][..], &SALT, content].concat());
    let signature = signer.sign_bytes(&[&ROTATION.0[..], &[22], &digest.0].concat());
    let length = u32::try_from(content.len()).unwrap().to_le_bytes();
    let plain = [&device().public_key().0[..], &signature.0, &length, content, padding].concat();
    let info = [&b"outvote message"[..], &ROTATION.0].concat();
    let both = primitives::expand::<64>(&primitives::extract(&SALT, room_key().secret()), &info);
    let encrypted = primitives::encrypt(both.first_chunk().unwrap(), [0; 12], &[kind], plain);
    [&[kind][..], &ROTATION.0, &SALT, &both[32..], &encrypted].concat()
}

fn refused() -> Vec<(&'static str, Vec<u8>)> {
    let text = Content::text("hello").encode();
    let hiding = Content::Hidden { index: 0 }.encode();
    let filled = |kind, content: &[u8], signer| by_hand(kind, content, &vec![0; 64 - content.len()], signer);
    let device = device();
    let other = KeyPair::from_seed([9; 32]);
    let good = filled(4, &text, &device);
    assert_eq!(Some(&good), room_key().seal_with_salt(&ROTATION, &device, &text, SALT).as_ref());
    let mut wrong_tag = good.clone();
    wrong_tag[65] ^= 1;
    vec![
        ("signed by another key", filled(4, &text, &other)),
        ("a text that replicas would not count", filled(5, &text, &device)),
        ("a replica's note", filled(4, &hiding, &device)),
        ("sealed twice", filled(4, &[4, 0], &device)),
        ("empty", filled(4, &[], &device)),
        ("no padding", by_hand(4, &text, &[], &device)),
        ("padding that is not zeros", by_hand(4, &text, &vec![1; 64 - text.len()], &device)),
        ("another tag", wrong_tag),
        ("cut short", good[..96].to_vec()),
    ]
}

fn contents() -> Vec<(&'static str, Vec<u8>)> {
    let title = Title { title: "Grüße".into(), sign: "🌻".into(), hue: Some(40) };
    let notes = [
        Note::Read { room: "lobby".into(), next: 12 },
        Note::Preference { room: "lobby".into(), level: 3 },
        Note::Draft { room: "lobby".into(), text: "so do".into(), reply: Some(7) },
    ];
    let name = "cat.txt".into();
    let media = "text/plain".into();
    let text = "look".into();
    let file = Digest::of(&FileKey([5; 32]).seal(b"miaow").unwrap());
    let reply = None;
    let original_time = None;
    let file = Attachment { file, size: 5, name, media, width: 0, height: 0, text, reply, original_time };
    let title = TitleEntry { number: 2, title };
    let about = Reported { room: "lobby".into(), index: 12 };
    let report = MessageSecret([6; 32]).report(&about, "spam");
    let file = FileKey([5; 32]).content(file);
    assert_eq!(TitleEntry::read(&title.encode()), Some(title.clone()));
    assert_eq!(Note::read(&Note::line(&notes)), notes);
    assert_eq!(
        (Reported::read(&report), MessageSecret::in_report(&report)),
        (Some(about), Some(MessageSecret([6; 32])))
    );
    assert_eq!(FileKey::read(&file), Some(FileKey([5; 32])));
    vec![
        ("text", Content::text("hello").encode()),
        ("long text", Content::text("x".repeat(506)).encode()),
        ("edit", Content::Edit { index: 3, text: "hallo".into() }.encode()),
        ("reaction", Content::Reaction { index: 3, symbol: "👍".into(), is_on: true }.encode()),
        ("file", file),
        ("report", report),
        ("title", title.encode()),
        ("notebook", Note::line(&notes)),
        ("a later kind", vec![99, 1, 2]),
    ]
}

// K9, K10
#[test]
fn encrypted_formats_match_the_test_vectors() {
    let key = room_key();
    let reader = DecryptionKey::from_secret([4; 32]);
    let messages = contents().into_iter().map(|(name, content)| {
        let sealed = key.seal_with_salt(&ROTATION, &device(), &content, SALT).unwrap();
        assert_eq!(open(&sealed).as_ref(), Some(&content), "{name}");
        let secret = hex::encode(key.secret_of(&EncryptedMessage::read(&sealed).unwrap()).0);
        json!({"name": name, "content": hex::encode(content), "secret": secret, "sealed": hex::encode(sealed)})
    });
    let refused = refused().into_iter().map(|(name, sealed)| {
        assert_eq!(open(&sealed), None, "{name}");
        json!({"name": name, "sealed": hex::encode(sealed)})
    });
    let sizes = [1, 256, 257, 4096, 4097, 100_000, 1_000_000, MAX_SEALED_FILE_BYTES]
        .map(|size| [size, FileKey([5; 32]).seal(&vec![1; size]).unwrap().len()]);
    let invitation =
        Invitation { cluster: Digest([8; 32]), ticket: device(), inviter: device().public_key() };
    let both = [(1, key.clone()), (9, RoomKey::from_secret([9; 32]))];
    let mut made = json!({
        "room_key": hex::encode(key.secret()), "commitment": key.commitment().to_hex(),
        "rotation": ROTATION.to_hex(), "salt": hex::encode(SALT),
        "device_seed": hex::encode(*device().seed()), "device": device().public_key().to_hex(),
        "decryption_key": hex::encode(reader.secret()), "encryption_key": hex::encode(reader.encryption_key()),
        "wrapped": hex::encode(key.wrap(&ROTATION, &reader.encryption_key())),
        "shared": hex::encode(share(&both, &reader.encryption_key()).unwrap()),
        "shared_keys": both.each_ref().map(|(number, key)| json!([number, hex::encode(key.secret())])),
        "messages": messages.collect::<Vec<_>>(), "refused": refused.collect::<Vec<_>>(),
        "file": {"key": hex::encode([5; 32]), "plain": hex::encode("miaow"),
            "stored": hex::encode(FileKey([5; 32]).seal(b"miaow").unwrap())},
        "file_sizes": sizes,
        "link": {"title": "Grüße 🌻", "text": invitation.with_title("Grüße 🌻")},
    });
    let kept = kept("sealed.json", &made);
    // HPKE gives other bytes each time: both the kept and the new ones must open.
    for vectors in [&kept, &made] {
        assert_eq!(reader.unwrap_key(&ROTATION, &bytes(&vectors["wrapped"])), Some(key.clone()));
        assert_eq!(reader.unwrap_key(&Digest([0; 32]), &bytes(&vectors["wrapped"])), None);
        assert_eq!(reader.open_shared(&bytes(&vectors["shared"])).unwrap(), both);
    }
    made["wrapped"] = kept["wrapped"].clone();
    made["shared"] = kept["shared"].clone();
    assert_eq!(kept, made);
    let link = format!("<https://example.org/#{}>.", kept["link"]["text"].as_str().unwrap());
    assert_eq!(Invitation::parse(&link).unwrap().to_string(), invitation.to_string());
    assert_eq!(Invitation::title_in(&link).as_deref(), Some("Grüße 🌻"));
    assert_eq!(Invitation::title_in(&invitation.with_title("a\u{1b}[2J")), None);
}

// K6
#[test]
fn modified_or_oversized_ciphertext_is_rejected_and_an_invalid_key_blocks_nobody() {
    let key = room_key();
    let text = Content::text("hello").encode();
    let sealed = key.seal(&ROTATION, &device(), &text).unwrap();
    assert_ne!(Some(&sealed), key.seal(&ROTATION, &device(), &text).as_ref());
    for at in 0..sealed.len() {
        let mut changed = sealed.clone();
        changed[at] ^= 1;
        assert_eq!((open(&changed), open(&sealed[..at])), (None, None), "byte {at}");
    }
    let longest = key.seal(&ROTATION, &device(), &[0; MAX_SEALED_CONTENT_BYTES]).unwrap();
    assert!(longest.len() <= MAX_CONTENT_BYTES && open(&longest).is_some());
    assert_eq!(key.seal(&ROTATION, &device(), &[0; MAX_SEALED_CONTENT_BYTES + 1]), None);

    let file = FileKey::generate();
    let largest = vec![1; MAX_SEALED_FILE_BYTES];
    let stored = file.seal(&largest).unwrap();
    assert_eq!(stored.len(), MAX_FILE_BYTES as usize);
    assert_eq!(file.open(&stored, MAX_FILE_BYTES - 16), Some(largest));
    assert_eq!((file.open(&stored, MAX_FILE_BYTES), FileKey::generate().open(&stored, 1)), (None, None));
    assert_eq!(file.seal(&stored), None);

    assert_ne!(key.wrap(&ROTATION, &[0; 32]), key.wrap(&ROTATION, &[0; 32]));
    let many = vec![(1, key); MAX_SHARED_KEYS + 1];
    let reader = DecryptionKey::generate().encryption_key();
    assert!(share(&many[1..], &reader).unwrap().len() <= 60 * 1024);
    assert_eq!((share(&many, &reader), share(&many[..1], &[0; 32])), (None, None));
}

// K14
#[test]
fn pins_match_the_test_vectors() {
    let room = |number, id| Pin::Room { room: "plans".into(), number, id: Digest([id; 32]) };
    let name = |name: &str, key| Pin::Name { name: name.into(), person: PublicKey([key; 32]) };
    // Each step has a pin, the index of its entry, and whether the pin is due at that point.
    let steps = [
        (room(2, 2), 1, true),
        (name("Jürgen", 7), 2, true),
        (room(1, 1), 3, false),
        (room(2, 9), 4, false),
        (room(3, 3), 5, true),
        (name("Jürgen", 8), 6, false),
        (name("eve", 7), 7, false),
        (room(3, 3), 505, false),
        (name("Jürgen", 7), 506, true),
        (name("Jürgen", 7), 507, false),
        (room(3, 3), 1006, true),
    ];
    let mut set = PinSet::default();
    let described = steps.each_ref().map(|(pin, index, is_due)| {
        assert_eq!(set.is_due(pin, *index), *is_due, "{index}");
        set.insert(pin, *index);
        let pin = match pin {
            Pin::Room { room, number, id } => {
                json!({"kind": "room", "room": room, "number": number, "id": id.to_hex()})
            }
            Pin::Name { name, person } => json!({"kind": "name", "name": name, "person": person.to_hex()}),
            _ => unreachable!(),
        };
        json!({"pin": pin, "index": index, "is_due": is_due})
    });
    assert_eq!(set.room("plans"), Some((3, Digest([3; 32]))));
    assert_eq!(set.names().collect::<Vec<_>>(), [(&PublicKey([7; 32]), "Jürgen")]);

    let pins = steps.map(|(pin, ..)| pin);
    let entry = Pin::entry(&pins);
    assert_eq!(
        (Pin::read(&entry), Pin::read(&entry[..entry.len() - 1]).len()),
        (pins.to_vec(), pins.len() - 1)
    );
    // Programs that know only the other notes skip the entry.
    assert_eq!(Note::read(&entry), []);
    let longest = Pin::Room { room: format!("@{}", "0".repeat(64)), number: 1, id: ROTATION };
    assert!(Pin::entry(&vec![longest; Pin::PER_ENTRY]).len() <= MAX_SEALED_CONTENT_BYTES);
    let made = json!({"steps": described, "entry": hex::encode(entry)});
    assert_eq!(kept("pins.json", &made), made);
}
