//! Generates and checks `vectors/rosters.json`: genuine and forged responses about one room, each
//! with the verdict that a client must reach (K1, K3, K6, K10, K12). The web app's tests read the
//! same file.
//!
//! Set `OUTVOTE_WRITE_VECTORS=1` to regenerate it. The expected verdicts are stated here, and not
//! computed by the code under test.

use super::client::{Device, den, drawn, submit};
use super::forgeries::Forgery;
use crate::rules::town::{Town, committee, person};
use outvote_chat::devices::{Chain, PersonDevices};
use outvote_chat::sealed::{
    Chains, EncryptionStatus, FROM_NOW_ON, KeyHistory, KeyStatus, Roster, Rotation, VerificationError,
};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, Role, direct_name};
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime, decode, encode};
use outvote_sdk::{Digest, PublicKey};
use serde_json::{Value, json};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/vectors/rosters.json");

fn hex(value: &impl borsh::BorshSerialize) -> String {
    encode(value).iter().map(|byte| format!("{byte:02x}")).collect()
}

fn read<T: borsh::BorshDeserialize>(value: &Value) -> T {
    let digits = value.as_str().unwrap();
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    decode(&(0..digits.len()).step_by(2).map(byte).collect::<Vec<_>>()).unwrap()
}

/// The room after three rotations. Eve was removed. Ben lost a phone, and has a laptop and a code.
/// Dan came by link 51 since, which was for one. Link 50 ended with Eve's removal.
struct Story {
    town: Town,
    ada: Device,
    ben: Device,
    eve: Device,
    dan: Device,
    phone: Device,
    code: Device,
    eves_admission: outvote_chat::SignedOperation,
}

fn story() -> Story {
    let (mut town, [mut ada, mut ben, eve]) = den();
    let phone = ben.list(&mut town, drawn("phone", 0), false).unwrap();
    let code = ben.list(&mut town, drawn("code", 0), true).unwrap();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    let eves_admission = ada.admission(&town, eve.person, FROM_NOW_ON).unwrap();
    let old_link = ada.link(&town, &person(50), FROM_NOW_ON, 5).unwrap();
    [&eves_admission, &old_link].into_iter().for_each(|signed| drop(submit(&mut town, signed).unwrap()));
    ben.rotate(&mut town).unwrap();
    town.remove(&person(1), "den", &person(3)).unwrap();
    ben.strike_off(&mut town, phone.key).unwrap();
    ada.rotate(&mut town).unwrap();
    let role = ChatOperation::SetRole { room: "den".into(), person: ben.person, role: Role::Moderator };
    ada.act(&mut town, &role).unwrap();
    let link = ben.link(&town, &person(51), 2, 1).unwrap();
    submit(&mut town, &link).unwrap();
    let dan = Device::first(&person(4), "den");
    dan.come_by(&mut town, &person(51)).unwrap();
    ada.fetch(&town, &[ada.person, ben.person, eve.person, dan.person]).unwrap();
    Story { town, ada, ben, eve, dan, phone, code, eves_admission }
}

/// Answers to `Roster` after the third rotation.
fn forged_rosters(story: &Story, truth: &Forgery) -> Vec<Value> {
    let Story { ada, ben, eve, dan, phone, code, .. } = story;
    let admit = truth.admit(eve.person, FROM_NOW_ON);
    let id = ada.checked.id();
    let changed = |name: &str, outcome: &str, change: &dyn Fn(&mut Forgery)| {
        let mut forgery = truth.clone();
        change(&mut forgery);
        json!({ "name": name, "taken": 3, "roster": hex(&forgery.as_next()), "outcome": outcome })
    };
    let with_eve = |name: &str, outcome: &str, signed: outvote_chat::SignedOperation, by: &Device, list| {
        changed(name, outcome, &|forgery| {
            forgery.add(signed.clone(), by.person, list);
            forgery.set_entry(eve.person, 0, 4);
        })
    };
    let mut unsigned = ada.sign(&truth.admit(dan.person, FROM_NOW_ON));
    unsigned.payload = Blob::new(admit.encode()).unwrap();
    vec![
        changed("true", "fine", &|_| {}),
        with_eve("a member lets Eve in again", "fine", ada.sign(&admit), ada, 0),
        with_eve("a guest does, who came since", "fine", dan.sign(&admit), dan, 0),
        changed("nobody does", "uninvited", &|forgery| _ = forgery.set_entry(eve.person, 0, 4)),
        with_eve("her first admission again", "replayed", story.eves_admission.clone(), ada, 0),
        with_eve("an admission that was changed", "signature", unsigned, ada, 0),
        with_eve(
            "a signature of something else",
            "signature",
            ada.sign(&ChatOperation::Join { room: "den".into() }),
            ada,
            0,
        ),
        with_eve("she lets herself in", "stranger", eve.sign(&admit), eve, 0),
        with_eve("as a device of Ada's", "device", eve.sign(&admit), ada, 0),
        with_eve("the lost phone does", "device", phone.sign(&admit), ben, 3),
        with_eve("with its old list", "old-list", phone.sign(&admit), ben, 2),
        with_eve("a recovery code does", "device", code.sign(&admit), ben, 3),
        with_eve("by a list that is not known here", "behind", ben.sign(&admit), ben, 4),
        with_eve("with more history than Ben has", "history", ben.sign(&truth.admit(eve.person, 1)), ben, 3),
        with_eve("by a link that ended", "link", eve.redemption(&person(50), &id, 0), eve, 0),
        with_eve("by a link that is used up", "used-up", eve.redemption(&person(51), &id, 0), eve, 0),
        changed("in the place of its guest", "replayed", &|forgery| {
            forgery.admissions[1].person = eve.person
        }),
        changed("a link is made twice", "link", &|forgery| {
            forgery.admissions.push(forgery.admissions[0].clone())
        }),
        changed("an ended link is open", "link", &|forgery| {
            forgery.roster.links.push(person(50).public_key())
        }),
        changed("Ben's old list", "old-list", &|forgery| _ = forgery.set_entry(ben.person, 2, 2)),
        changed("the phone on his new one", "keys", &|forgery| {
            forgery.set_entry(ben.person, 3, 2).keys.push(phone.key)
        }),
        changed("more history for him", "history", &|forgery| _ = forgery.set_entry(ben.person, 3, 1)),
        changed("another name for him", "name", &|forgery| {
            forgery.set_entry(ben.person, 3, 2).name = "bob".into()
        }),
        changed("Dan is called ada", "name", &|forgery| {
            forgery.set_entry(dan.person, 0, 2).name = "ada".into()
        }),
    ]
}

/// Other answers than `Roster` about this room, and first rotations of other rooms.
fn other_cases(story: &Story, truth: &Forgery) -> Vec<Value> {
    let Story { ada, ben, eve, phone, code, .. } = story;
    let rotation = |name: &str, outcome: &str, signer: &Device, by: &Device| {
        let rotation = truth.as_rotation(signer, (by.person, by.key));
        json!({ "name": name, "taken": 3, "rotation": hex(&rotation), "outcome": outcome })
    };
    let first = |name: &str, outcome: &str, room: &str, people: &[&Device]| {
        let mut forgery =
            Forgery { victim: ada.in_room(room), admissions: Vec::new(), roster: Roster::default() };
        people.iter().for_each(|device| _ = forgery.set_entry(device.person, 0, 1));
        let rotation = forgery.as_rotation(people[0], (people[0].person, people[0].key));
        json!({ "name": name, "room": room, "taken": 0, "rotation": hex(&rotation), "outcome": outcome })
    };
    let readers = |name: &str, outcome: &str, change: &dyn Fn(&mut Vec<[u8; 32]>)| {
        let mut next = truth.as_next();
        change(&mut next.readers);
        json!({ "name": name, "taken": 3, "roster": hex(&next), "outcome": outcome })
    };
    let newest = EncryptionStatus { is_outdated: false, until_us: 1000, ..ada.seal(&story.town).unwrap() };
    let second = EncryptionStatus { number: 2, id: ada.checked.key(2).unwrap().id, ..newest.clone() };
    let look = |name: &str, outcome: &str, taken: u64, seal: &EncryptionStatus, now: u64| json!({ "name": name, "taken": taken, "seal": hex(seal), "now_us": now, "outcome": outcome });
    let link = |name: &str, outcome: &str, link: u8, inviter: &Device| {
        let roster = hex(&truth.as_next());
        let link = person(link).public_key().to_hex();
        json!({ "name": name, "taken": 3, "roster": roster, "link": link, "inviter": inviter.person.to_hex(), "outcome": outcome })
    };
    let mut gone = truth.clone();
    gone.roster.seats.retain(|entry| entry.person != ben.person);
    let mut old = Forgery { victim: ada.in_room("den"), admissions: Vec::new(), roster: Roster::default() };
    for rotation in &ada.rotations(&story.town, 0, ada.key).unwrap()[..2] {
        old.victim.checked.take(rotation, &ada.chains).unwrap();
    }
    old.roster = old.victim.checked.roster().clone();
    let direct = direct_name(&ada.person, &eve.person);
    let new = "0123456789abcdef0123456789abcdef";
    vec![
        rotation("a member rotates", "fine", ben, ben),
        rotation("Eve does", "author", eve, eve),
        rotation("the lost phone does", "author", phone, phone),
        rotation("a recovery code does", "author", code, code),
        rotation("Eve does in Ben's name", "signature", eve, ben),
        json!({ "name": "Ben makes the key with which he goes", "taken": 3,
                "rotation": hex(&gone.as_rotation(ben, (ben.person, ben.key))), "outcome": "author" }),
        json!({ "name": "the list with the lost phone stays", "taken": 2, "roster": hex(&old.as_next()), "outcome": "behind" }),
        json!({ "name": "a roster of an earlier rotation", "taken": 3, "roster": hex(&old.as_next()), "outcome": "behind" }),
        readers("an encryption key of the replicas", "behind", &|readers| readers[0] = [9; 32]),
        readers("everybody is asleep", "fine", &|readers| readers.fill([0; 32])),
        readers("one encryption key too many", "keys", &|readers| readers.push([9; 32])),
        first("a direct room", "fine", &direct, &[eve, ada]),
        first("with a third person", "founders", &direct, &[eve, ada, ben]),
        first("with another second one", "founders", &direct, &[ben, ada]),
        first("a notebook", "fine", &direct_name(&ada.person, &ada.person), &[ada]),
        first("a new room", "fine", new, &[ada]),
        first("with a second founder", "founders", new, &[ada, eve]),
        first("an existing room", "fine", "attic", &[ada, eve]),
        look("the key is good", "write", 3, &newest, 999),
        look("its week is over", "rotate", 3, &newest, 1000),
        look("it is outdated", "rotate", 3, &EncryptionStatus { is_outdated: true, ..newest.clone() }, 0),
        look("the lost phone has it", "rotate", 2, &second, 0),
        look("there is a newer one", "more", 2, &newest, 0),
        look("an answer that lags", "behind", 3, &second, 0),
        look("another past", "fork", 3, &EncryptionStatus { id: Digest([9; 32]), ..newest.clone() }, 0),
        link("the link is Ben's", "fine", 51, ben),
        link("an older one was Ada's", "fine", 50, ada),
        link("it names somebody else", "inviter", 51, ada),
        link("it is of another room", "inviter", 52, ben),
    ]
}

fn written() -> Value {
    let story = story();
    let Story { town, ada, ben, eve, phone, code, .. } = &story;
    let wanted = ada.chains.keys().map(|person| Chain::new(*person).wanted());
    let query = ChatQuestion::Devices { people: BoundedVec::truncated(wanted.collect()) };
    let Ok(ChatAnswer::Devices { people }) = ada.ask(town, &query) else { panic!("lists are expected") };
    let rotations = (1..).zip(ada.rotations(town, 0, ada.key).unwrap()).map(|(number, rotation)| {
        let id = ada.checked.key(number).unwrap().id;
        let rotation = Rotation { wrapped: rotation.wrapped.map(|_| [7; 80]), ..rotation };
        json!({ "rotation": hex(&rotation), "id": id.to_hex(), "digits": outvote_chat::sealed::safety_number_of(&id) })
    });
    let writers = [(2, ben, phone, true), (3, ben, phone, false), (1, ben, ben, false), (3, ben, ben, true)]
        .into_iter()
        .chain([(3, ben, code, false), (2, eve, eve, true), (3, eve, eve, false), (3, ben, ada, false)])
        .chain([(4, ada, ada, false)])
        .map(|(number, of, device, counts)| {
            json!({ "number": number, "person": of.person.to_hex(), "device": device.key.to_hex(), "counts": counts })
        });
    let truth = Forgery::of(ada, &ada.next_roster(town).unwrap());
    assert_eq!(truth.as_next(), ada.next_roster(town).unwrap());
    json!({
        "about": "Check all `people` (PersonDevices) for `cluster`. For each case take the first `taken` of \
                  `rotations` into a new check of `room` (the case's own, if it has one). Then take its \
                  `rotation`, or plan its `roster` (and check `link` against `inviter`), or look at its `seal` \
                  at `now_us`. `outcome` is fine, behind, the code of a lie, or more, rotate or write. \
                  `vouches` holds after all rotations. Wrapped keys are fillers.",
        "cluster": committee().cluster_id().to_hex(),
        "room": "den",
        "people": people.iter().map(hex).collect::<Vec<_>>(),
        "rotations": rotations.collect::<Vec<_>>(),
        "cases": ([forged_rosters(&story, &truth), other_cases(&story, &truth)].concat()),
        "vouches": writers.collect::<Vec<_>>(),
    })
}

fn outcome(
    case: &Value,
    mut checked: KeyHistory,
    chains: &Chains,
) -> Result<&'static str, VerificationError> {
    if case["seal"].is_string() {
        return Ok(
            match checked.key_status(
                &read(&case["seal"]),
                WallTime(case["now_us"].as_u64().unwrap()),
                chains,
            )? {
                KeyStatus::More => "more",
                KeyStatus::Rotate => "rotate",
                KeyStatus::Write(_) => "write",
            },
        );
    }
    if case["rotation"].is_string() {
        let before = checked.clone();
        checked.take(&read(&case["rotation"]), chains).inspect_err(|_| assert_eq!(checked, before))?;
        return Ok("fine");
    }
    let plan = checked.plan(&read(&case["roster"]), chains)?;
    if case["link"].is_string() {
        plan.check_link(&read(&case["link"]), &read(&case["inviter"]))?;
    }
    Ok("fine")
}

#[test]
fn each_response_has_the_outcome_that_the_vectors_state() {
    if std::env::var_os("OUTVOTE_WRITE_VECTORS").is_some() {
        std::fs::write(FILE, serde_json::to_string_pretty(&written()).unwrap() + "\n").unwrap();
    }
    let file: Value = serde_json::from_str(&std::fs::read_to_string(FILE).unwrap()).unwrap();
    let all = |name: &str| file[name].as_array().unwrap();
    let mut chains = Chains::new();
    for told in all("people").iter().map(read::<PersonDevices>) {
        let chain = chains.entry(told.person).or_insert(Chain::new(told.person));
        chain.extend(&told, &[read(&file["cluster"])]).unwrap();
    }
    let after = |room: &Value, taken: u64| {
        let mut checked = KeyHistory::new(room.as_str().unwrap_or("den"));
        for (_, one) in (0..taken).zip(all("rotations")) {
            checked.take(&read(&one["rotation"]), &chains).unwrap();
            assert_eq!(
                (checked.id(), json!(checked.safety_number())),
                (read(&one["id"]), one["digits"].clone())
            );
        }
        checked
    };
    for case in all("cases") {
        let outcome = match outcome(case, after(&case["room"], case["taken"].as_u64().unwrap()), &chains) {
            Ok(outcome) => outcome,
            Err(VerificationError::Behind(_)) => "behind",
            Err(VerificationError::Lie(lie)) => lie.code(),
        };
        assert_eq!(case["outcome"], outcome, "{}", case["name"]);
    }
    let checked = after(&file["room"], 3);
    for case in all("vouches") {
        let [person, device] = ["person", "device"].map(|name| read::<PublicKey>(&case[name]));
        let counts = checked.vouches(case["number"].as_u64().unwrap(), &person, &device, &chains);
        assert_eq!(case["counts"], counts, "{case}");
    }
}
