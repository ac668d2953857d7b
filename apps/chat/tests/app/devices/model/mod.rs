//! A randomised test of the security guarantees of device lists and recovery codes, using the
//! production rules and client checks.
//!
//! The user Ada repeatedly loses a device or a recovery code. The thief signs arbitrary data with
//! every key that he has obtained or created, sees her device lists before they are ordered, and
//! makes all replicas show clients lists that honest replicas refused. The expected outcome is
//! computed from Ada's actions, independently of the rules under test.
//!
//! For a longer search, run `OUTVOTE_LIVES=1000 cargo test --release --workspace --test app
//! devices::model -- --include-ignored`. With `--features outvote-chat/injected-bugs`, the test
//! also disables each rule in turn, and fails unless the search detects the missing rule.

mod thief;

use super::home::{Home, cluster, encryption_key, list_of, set, signed_for};
use crate::rules::town::{person, text};
use outvote_chat::ChatAnswer;
use outvote_chat::devices::{Chain, DeviceKeyStatus, DeviceList};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use std::rc::Rc;

/// The number of simulated histories in CI, unless `OUTVOTE_LIVES` asks for more.
const LIVES: u64 = 80;
/// The result of one history: success, or the guarantee that was violated.
type Kept<T = ()> = Result<T, String>;

fn promise(holds: bool, what: &str) -> Kept {
    if holds { Ok(()) } else { Err(what.into()) }
}

/// A key as Ada knows it.
#[derive(Clone)]
struct Key {
    keys: Rc<KeyPair>,
    is_code: bool,
    /// The day from which it has a vote.
    votes_from: u64,
}

impl Key {
    fn public(&self) -> PublicKey {
        self.keys.public_key()
    }
}

struct Life {
    home: Home,
    seed: u64,
    draws: u64,
    day: u64,
    /// What Ada has and wants listed, the oldest first.
    hers: Vec<Key>,
    /// All that the thief ever got or made.
    his: Vec<Key>,
    /// How often a code has signed a list.
    code_uses: usize,
    /// The number of the last list that Ada signed.
    her_last: u32,
}

impl Life {
    fn draw(&mut self) -> Digest {
        self.draws += 1;
        Digest::of_parts(&[&self.seed.to_le_bytes(), &self.draws.to_le_bytes()])
    }

    fn below(&mut self, count: usize) -> usize {
        usize::from(self.draw().0[0]) % count
    }

    fn wait(&mut self, days: u64) {
        self.day += days;
        self.home.wait_days(days);
    }

    fn make(&mut self, is_code: bool) -> Key {
        Key { keys: Rc::new(KeyPair::from_seed(self.draw().0)), is_code, votes_from: self.day + 7 }
    }

    fn is_listed(&self, key: &Key) -> bool {
        self.home.chain.listed().any(|(listed, _)| *listed == key.public())
    }

    fn her_device(&self) -> Option<Key> {
        self.hers.iter().find(|key| !key.is_code && self.is_listed(key)).cloned()
    }

    fn list(&self, keys: &[Key]) -> DeviceList {
        let of = |is_code| {
            keys.iter().filter(|key| key.is_code == is_code).map(|key| &*key.keys).collect::<Vec<_>>()
        };
        list_of(&self.home.chain, &of(false), &of(true))
    }

    /// Gives a list to honest replicas, and says whether it holds.
    fn submit(&mut self, signer: &Key, list: &DeviceList) -> Kept<bool> {
        let new = list.devices.iter().map(|listed| listed.key).find(|key| !self.home.chain.ever_had(key));
        let answer =
            self.home.send(&signed_for(cluster(), &signer.keys, new.unwrap_or(signer.public()), &set(list)));
        if !matches!(answer, Ok(ChatAnswer::DevicesSet { waits: false, .. })) {
            return Ok(false);
        }
        self.code_uses += usize::from(signer.is_code);
        let told = self.home.told(self.home.chain.number());
        promise(
            self.home.chain.extend(&told, &[cluster()]).is_ok(),
            "clients take what honest replicas took",
        )?;
        promise(self.home.chain.code_uses().len() == self.code_uses, "each use of a code is shown")?;
        self.check_encryption_keys(&self.home.chain).map(|()| true)
    }

    fn ada_signs(&mut self, signer: &Key, list: &DeviceList) -> Kept<bool> {
        self.thief_is_quicker(signer, list)?;
        let holds = self.submit(signer, list)?;
        if holds {
            self.her_last = list.number;
        }
        Ok(holds)
    }

    fn check_encryption_keys(&self, chain: &Chain) -> Kept {
        let is_true = |key: &Key| {
            let key = key.public();
            chain
                .key(&key)
                .is_none_or(|known| [[0; 32], encryption_key(&key)].contains(&known.encryption_key))
        };
        promise(self.hers.iter().all(is_true), "nothing for her keys is encrypted for the thief")
    }

    /// Quiet days: she adds devices, and a code if she has none.
    fn grow(&mut self) -> Kept {
        for _ in 0..=self.below(4) {
            let devices = self.hers.iter().filter(|key| !key.is_code).count();
            let is_code = devices == self.hers.len() && self.below(2) == 0;
            if is_code || devices < 4 {
                let signer = self.her_device().unwrap();
                let mut new = self.make(is_code);
                if is_code && devices == 1 {
                    new.votes_from = self.day;
                }
                self.hers.push(new);
                let holds = self.submit(&signer, &self.list(&self.hers))?;
                promise(holds, "she adds a device or a code")?;
                self.her_last = self.home.chain.number();
            }
            let days = [0, 1, 7, 7][self.below(4)];
            self.wait(days);
        }
        Ok(())
    }

    /// Her oldest vote of today, where it is older than the code that the thief has.
    fn her_vote(&mut self, older_than: usize) -> Option<Vec<Key>> {
        let voters = self.hers[..older_than].iter().filter(|key| key.votes_from <= self.day);
        let (code, devices): (Vec<_>, Vec<_>) = voters.cloned().partition(|key| key.is_code);
        let pair = devices.get(..2).map(<[Key]>::to_vec);
        if code.is_empty() || pair.is_some() && self.below(3) == 0 { pair } else { Some(code) }
    }

    /// An everyday list while the thief is about: she gives away a device that she does not need.
    fn tidy_up(&mut self, needed: &[Key]) -> Kept {
        let Some(signer) = self.her_device() else { return Ok(()) };
        let is_needed = |key: &Key| needed.iter().chain([&signer]).any(|one| one.public() == key.public());
        let Some(spare) = self.hers.iter().position(|key| !is_needed(key) && self.is_listed(key)) else {
            return Ok(());
        };
        let spare = self.hers.remove(spare).public();
        let list = self.home.chain.next(
            |key, known| known.struck.is_none() && *key != spare,
            Vec::new(),
            Vec::new(),
        );
        self.ada_signs(&signer, &list.unwrap()).map(drop)
    }

    /// She keeps nothing but her voters, and a new device if that is the code.
    fn outvote(&mut self, voters: &[Key]) -> Kept {
        self.hers = voters.to_vec();
        let holds = if let [one, other] = voters {
            // The first list may be one that a device signs alone.
            if self.submit(one, &self.list(voters))? {
                self.submit(one, &self.list(voters))?;
            }
            self.submit(other, &self.list(voters))?
        } else {
            let new = self.make(false);
            self.hers.push(new);
            self.submit(&voters[0], &self.list(&self.hers))?
        };
        self.her_last = self.home.chain.number();
        promise(holds, "her older vote takes her name back")
    }

    /// Something is stolen or found, and she notices within 90 days. Says whether she lives on.
    fn theft(&mut self) -> Kept<bool> {
        let at = self.below(self.hers.len());
        let stolen = self.hers.remove(at);
        let voters = self.her_vote(if stolen.is_code { at } else { self.hers.len() });
        let is_quick = !stolen.is_code && (voters.is_none() || self.below(4) == 0);
        self.his.push(stolen);
        let end = self.day + if is_quick { 6 } else { 89 };
        for _ in 0..self.below(14) {
            match self.below(8) {
                0 | 1 => self.wait((end - self.day).min(if is_quick { 3 } else { 8 })),
                2 => self.tidy_up(voters.as_deref().unwrap_or_default())?,
                _ => drop(self.thief_moves()?),
            }
        }
        if self.below(6) == 0 && self.day < end {
            // What she made today could not sign.
            self.wait(1);
            self.thief_uses_up_the_day()?;
        }
        match (self.her_device().filter(|_| is_quick), voters) {
            // Within a week any device will do: he has nothing that votes.
            (Some(device), _) => {
                self.hers = self.hers.iter().filter(|key| self.is_listed(key)).cloned().collect();
                let has_any = self.home.chain.listed().count() > self.hers.len();
                let holds = !has_any || self.ada_signs(&device, &self.list(&self.hers))?;
                promise(holds, "she strikes off what was stolen")?;
            }
            (None, Some(voters)) => self.outvote(&voters)?,
            (None, None) => return Ok(false),
        }
        Ok(true)
    }

    /// She has lost her paper, and ends it by itself or by waiting. Then it is found.
    fn lost_paper(&mut self) -> Kept {
        let Some(at) = self.hers.iter().position(|key| key.is_code) else { return Ok(()) };
        let paper = self.hers.remove(at);
        let by_itself = self.below(2) == 0;
        let signer = if by_itself { paper.clone() } else { self.her_device().unwrap() };
        promise(self.submit(&signer, &self.list(&self.hers))?, "she strikes off her code")?;
        self.her_last = self.home.chain.number();
        if !by_itself {
            self.wait(90);
        }
        self.his.push(paper);
        Ok(())
    }

    /// Nothing that he has does anything, with honest replicas or with liars.
    fn check_he_is_out(&mut self) -> Kept {
        for _ in 0..8 {
            promise(!self.thief_moves()?, "who is out stays out")?;
            let days = [0, 0, 0, 8][self.below(4)];
            self.wait(days);
        }
        self.check_his_forgeries()?;
        for key in self.his.iter().rev().take(3).chain(self.hers.iter().filter(|key| key.is_code)) {
            let town = &mut self.home.town;
            promise(town.say(&key.keys, "attic", &text("hello")).is_err(), "only devices write")?;
            promise(town.entries(&key.keys, "attic").is_err(), "only devices read")?;
        }
        let is_hers = |key: &Key| key.is_code || self.home.own(&key.keys).standing == DeviceKeyStatus::Device;
        promise(self.hers.iter().all(is_hers), "her devices are hers")
    }
}

fn live(seed: u64) -> Kept {
    let first = Key { keys: Rc::new(person(1)), is_code: false, votes_from: 0 };
    let home = Home::new();
    let hers = vec![first];
    let mut life = Life { home, seed, draws: 0, day: 0, hers, his: Vec::new(), code_uses: 0, her_last: 0 };
    for _ in 0..3 {
        life.grow()?;
        if life.below(4) == 0 {
            life.lost_paper()?;
        } else if !life.theft()? {
            // She had no vote, and he was quicker.
            return Ok(());
        }
        life.check_he_is_out()?;
        // Two devices that were stolen within 90 days would be a vote.
        life.wait(90);
    }
    Ok(())
}

// G36 to G41, G44, G45, K2, K6
#[test]
#[ignore = "slow"]
fn no_thief_or_liar_can_violate_a_device_list_guarantee() {
    let lives = std::env::var("OUTVOTE_LIVES").map_or(LIVES, |lives| lives.parse().unwrap());
    for seed in 0..lives {
        assert_eq!(live(seed), Ok(()), "in life {seed}");
    }
}

#[cfg(feature = "injected-bugs")]
#[test]
#[allow(clippy::print_stdout, reason = "with --nocapture it says what was noticed when")]
fn disabling_any_device_list_rule_is_detected() {
    const RULES: [&str; 20] = [
        "list-follows",
        "list-keeps-kind",
        "list-keeps-encryption-key",
        "list-struck-keys-wait",
        "list-returns-by-vote",
        "list-two-devices",
        "list-both-asked",
        "list-code-votes",
        "list-younger-counts",
        "list-older-wins",
        "list-ties-lose",
        "list-later-votes-count",
        "list-seven-days",
        "list-only-device",
        "list-ninety-days",
        "list-one-more",
        "devices-alone-write",
        "devices-alone-read",
        "chain-signatures",
        "chain-this-chat",
    ];
    let is_unnoticed = |rule: &&'static str| {
        outvote_chat::injected_bugs::inject(Some(rule));
        let broken = (0..LIVES).find_map(|seed| live(seed).err().map(|promise| (seed, promise)));
        println!("{rule}: {broken:?}");
        broken.is_none()
    };
    assert_eq!(RULES.into_iter().filter(is_unnoticed).collect::<Vec<_>>(), [""; 0]);
}
