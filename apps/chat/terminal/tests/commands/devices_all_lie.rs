//! Linking and recovery, against a cluster in which every replica lies.

use super::devices::Waiting;
use super::lying::{DECEIVED, LyingReplicas};
use crate::PROGRAM;
use outvote::keys::sign_author;
use outvote::protocol::{Blob, BoundedVec, Domain, Operation};
use outvote::{KeyFile, KeyPair, KeyRole, PublicKey};
use outvote_chat::devices::{
    COMMITMENT_LABEL, DeviceEntry, DeviceList, OfferCode, OfferView, PairingSecret, Proposal, RecoveryCode,
    SignedList,
};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_testkit::{Demo, Ended, ended};
use std::fs::{self, File};
use std::process::Command;

const PHONE: &str = "phone";
const TABLET: &str = "tablet";
const SPARE: &str = "spare";
const DIGITS: &str = "It must show this number: ";

/// Ada's first device is in [`DECEIVED`]. Her other directories are deceived, too.
struct Scene<'a> {
    demo: &'a Demo,
    replicas: LyingReplicas<'a>,
    ada: KeyPair,
    eve: KeyPair,
}

impl<'a> Scene<'a> {
    fn new(demo: &'a Demo) -> Self {
        let replicas = LyingReplicas::in_front_of(demo);
        let stage = &demo.stage;
        for home in [PHONE, TABLET, SPARE] {
            fs::create_dir(stage.path(home)).unwrap();
            fs::copy(stage.path(DECEIVED).join("committee.toml"), stage.path(home).join("committee.toml"))
                .unwrap();
        }
        let [eve, ada] = ["eve", "ada"].map(|name| {
            replicas.done(name, &["register", name]);
            let file = stage.path(DECEIVED).join(format!("client/identities/{name}.key"));
            KeyFile::load(&file, KeyRole::Client).unwrap()
        });
        Self { demo, replicas, ada, eve }
    }

    fn add(&self, home: &str) -> (Waiting, String) {
        let add = Waiting::start(&self.demo.stage, home, &["devices", "add"]);
        let code = add.wait_for_line("outvote chat devices join ");
        (add, code)
    }

    fn join(&self, home: &str, code: &str) -> Waiting {
        Waiting::start(&self.demo.stage, home, &["devices", "join", code, "--label", "Phone"])
    }

    fn lie_about_offers(&self, lie: impl Fn(&PublicKey, &mut OfferView) + Send + Sync + 'static) {
        self.replicas.lie(move |query, answer| {
            if let ChatQuestion::Offer { key } = query
                && let ChatAnswer::Offer { offer: Some(offer) } = answer
            {
                lie(key, offer);
            }
        });
    }

    /// The replicas change the person's list with this number, and have `signer` sign it.
    fn lie_about_list(
        &self,
        number: u32,
        signer: &KeyPair,
        lie: impl Fn(&mut DeviceList) + Send + Sync + 'static,
    ) {
        let signer = KeyPair::from_seed(*signer.seed());
        self.replicas.lie(move |_, answer| {
            let ChatAnswer::Devices { people } = answer else { return };
            for SignedList { signed, .. } in people.iter_mut().flat_map(|person| &mut person.lists) {
                let Some(ChatOperation::SetDevices { mut list }) = signed.verify() else { continue };
                if list.number == number {
                    lie(&mut list);
                    signed.payload = Blob::new(ChatOperation::SetDevices { list }.encode()).unwrap();
                    let plain = Operation { author: None, query: false, payload: signed.payload.clone() };
                    let domain = Domain::clients(&signed.cluster);
                    let author =
                        sign_author(&signer, &domain, &signed.session, signed.nonce, signed.index, &plain);
                    signed.author = author.key;
                    signed.signature = author.signature;
                }
            }
        });
    }

    fn signed_lists(&self) -> usize {
        self.replicas
            .operations()
            .iter()
            .filter(|one| matches!(one, ChatOperation::SetDevices { .. }))
            .count()
    }

    /// Checks that the command refused, and that the lie had reached it.
    fn expect_refusal(&self, ended: &Ended, words: &str) {
        assert!(ended.code != 0 && ended.err.contains(words), "{ended:?}");
        self.replicas.stop_lying();
    }

    fn intruder(&self) -> Proposal {
        Proposal { device: self.eve.public_key(), encryption_key: [9; 32], label: "Phone".into() }
    }
}

// G42, K2
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn all_replicas_together_cannot_forge_a_link_or_a_recovery() {
    let demo = Demo::start(PROGRAM, &[]);
    let scene = Scene::new(&demo);
    the_old_device_refuses_forged_answers(&scene);
    the_new_device_refuses_forged_offers(&scene);
    knowing_the_letters_gives_other_digits(&scene);
    a_device_stays_with_its_person(&scene);
    assert_eq!(scene.signed_lists(), 0);
    the_new_device_refuses_a_list_from_another_signer(&scene);
    recovery_refuses_another_person(&scene);
    endless_input_is_refused(&demo);
}

fn the_old_device_refuses_forged_answers(scene: &Scene<'_>) {
    // The replicas replace the real device's encryption key. Ada would say yes to anything.
    let (add, code) = scene.add(DECEIVED);
    scene.lie_about_offers(|_, offer| {
        if let Some(answer) = offer.answer.as_mut().filter(|answer| answer.label != COMMITMENT_LABEL) {
            answer.encryption_key = [9; 32];
        }
    });
    let _join = scene.join(SPARE, &code);
    let ended = add.end("y");
    assert!(!ended.err.contains(DIGITS), "{ended:?}");
    scene.expect_refusal(&ended, "response was forged");

    // They invent both answers, or one without a commitment.
    for label in [COMMITMENT_LABEL, "Phone"] {
        let answer = Proposal { label: label.into(), ..scene.intruder() };
        scene.lie_about_offers(move |_, offer| offer.answer = Some(answer.clone()));
        scene.expect_refusal(&scene.add(DECEIVED).0.end("y"), "response was forged");
    }
}

fn the_new_device_refuses_forged_offers(scene: &Scene<'_>) {
    let (_add, code) = scene.add(DECEIVED);
    let eve = scene.eve.public_key();
    let lies: [fn(&mut OfferView, PublicKey); 4] = [
        |offer, eve| offer.person = eve,
        |offer, eve| offer.by = eve,
        |offer, _| offer.name = "eve".into(),
        // An older program's offer has an arbitrary deadline.
        |offer, _| offer.until_us += 1,
    ];
    for lie in lies {
        scene.lie_about_offers(move |_, offer| lie(offer, eve));
        scene.expect_refusal(
            &scene.join(PHONE, &code).end(""),
            "cannot verify that this code comes from your other device",
        );
    }
    assert!(!scene.demo.stage.path(PHONE).join("client/identities").exists());
}

fn knowing_the_letters_gives_other_digits(scene: &Scene<'_>) {
    let (add, code) = scene.add(DECEIVED);
    let ada = scene.ada.public_key();
    let intruder = scene.intruder();
    let letters = OfferCode::parse(&code).unwrap();
    let first = letters.keys().public_key();
    let commitment = PairingSecret::new(&letters, &ada, &ada, "ada").commitment(&intruder);
    scene.lie_about_offers(move |key, offer| match &mut offer.answer {
        Some(answer) if *key == first => answer.encryption_key = commitment,
        Some(answer) => *answer = intruder.clone(),
        None => {}
    });
    let join = scene.join(SPARE, &code);
    let shown = join.wait_for_line("Waiting for your other device.\n");
    assert_ne!(add.wait_for_line(DIGITS), shown);
    scene.expect_refusal(&add.end(&shown), "no device was added");
}

fn a_device_stays_with_its_person(scene: &Scene<'_>) {
    let eve = scene.eve.public_key();
    scene.replicas.lie(move |_, answer| {
        if let ChatAnswer::MyDevices { own } = answer {
            own.person = eve;
        }
    });
    scene.expect_refusal(&scene.replicas.run("ada", &["devices", "code"]), "belongs to somebody else");
}

fn the_new_device_refuses_a_list_from_another_signer(scene: &Scene<'_>) {
    let link = |old: &str, new: &str| {
        let (add, code) = scene.add(old);
        let join = scene.join(new, &code);
        join.wait_for_line(&add.wait_for_line(DIGITS));
        add.end("y");
        join.end("")
    };
    // The old device passes on its verified name, and not the one that the replicas give it.
    scene.replicas.lie(|_, answer| {
        if let ChatAnswer::MyDevices { own } = answer {
            own.name = "eve".into();
        }
    });
    let linked = link(DECEIVED, PHONE);
    assert!(linked.code == 0 && linked.out.contains("linked to ada"), "{linked:?}");
    scene.replicas.stop_lying();
    // The first device stands for a stolen one, whose key the replicas have.
    scene.lie_about_list(2, &scene.ada, |_| {});
    scene.expect_refusal(&link(PHONE, TABLET), "that your other device did not sign");
    assert!(!scene.demo.stage.path(TABLET).join("client/identities/ada.key").exists());
}

/// The replicas show a code in Eve's list, with the tag that it has in Ada's list or with none.
fn recovery_refuses_another_person(scene: &Scene<'_>) {
    let typed = scene.replicas.json("eve", &["devices", "code"])["code"].as_str().unwrap().to_string();
    let adas = RecoveryCode::parse(&typed).unwrap().listed(&scene.ada.public_key());
    let before = scene.signed_lists();
    for entry in [DeviceEntry { label: String::new(), ..adas.clone() }, adas] {
        scene.lie_about_list(1, &scene.eve, move |list| {
            list.codes = BoundedVec::new(vec![entry.clone()]).unwrap()
        });
        let ended = Waiting::start(&scene.demo.stage, TABLET, &["recover"]).end(&typed);
        scene.expect_refusal(&ended, "belongs to a person who did not make it");
    }
    assert_eq!(scene.signed_lists(), before);
}

fn endless_input_is_refused(demo: &Demo) {
    for (words, refusal) in [(&["recover"][..], "first 64 KiB"), (&["devices", "join", "-"], "12 letters")] {
        let program = demo.stage.command(&[]).get_program().to_owned();
        let mut capped = Command::new("sh");
        // macOS has no such limit, and the test then runs without it.
        capped.args(["-c", "ulimit -v 2000000; exec \"$@\"", "sh"]).arg(program).arg("chat").args(words);
        capped.arg("--home").arg(demo.stage.path(TABLET)).stdin(File::open("/dev/zero").unwrap());
        let ended = ended(capped.output().unwrap());
        assert!(ended.code == 2 && ended.err.contains(refusal), "{ended:?}");
    }
}
