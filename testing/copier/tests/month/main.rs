//! Friends with real processes and SQLite databases live through a month of mishaps, in an order
//! and with victims that a seed chooses. After each day, every database must equal the record of
//! the confirmed commands.
//!
//! `MONTH_SEED` sets the seed, and `MONTH_DAYS` the length. Every week has each mishap once.

#![allow(clippy::unwrap_used, clippy::panic, clippy::print_stdout, reason = "tests")]

mod friend;

use friend::Friend;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;
use tempfile::TempDir;

const FRIENDS: usize = 5;

type Mishap = (&'static str, fn(&mut Month));

/// The last one ends the first week. From then on, the replicas rewrite their databases every few
/// seconds, which slows every copy of the state.
const MISHAPS: [Mishap; 7] = [
    ("kill", Month::kill),
    ("sleep", Month::sleep),
    ("backup", Month::restore_backup),
    ("lost disk", Month::lose_disk),
    ("liar and leaver", Month::replace_liar),
    ("fix", Month::roll_out_fix),
    ("forgotten history", Month::forget_history),
];

struct Month {
    random: u64,
    friends: Vec<Friend>,
    /// The voters in committee order. The remaining friend has no vote.
    voters: Vec<usize>,
    confirmed: BTreeMap<i64, String>,
    texts: u32,
    liars: BTreeSet<String>,
    root: TempDir,
}

#[test]
#[ignore = "slow"]
fn every_database_has_each_confirmed_message_once_after_a_month_of_mishaps() {
    let setting = |name, default: u64| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let started = Instant::now();
    let mut month = Month::begin(setting("MONTH_SEED", 1));
    let mut ahead = Vec::new();
    for day in 1..=setting("MONTH_DAYS", 7) {
        if ahead.is_empty() {
            ahead = MISHAPS.to_vec();
        }
        let held_back = usize::from(day < 7);
        let (name, mishap) = ahead.remove(month.below(ahead.len() - held_back));
        println!("day {day} at {:.1?}: {name}", started.elapsed());
        mishap(&mut month);
        month.chat(&[]);
        month.check();
    }
    month.friends.iter_mut().for_each(Friend::quit);
}

impl Month {
    /// Four friends found a group, and a new friend joins it without a vote.
    fn begin(seed: u64) -> Self {
        let root = tempfile::tempdir().unwrap();
        let first_port = outvote_testkit::reserve_ports(FRIENDS).unwrap();
        let create = |number: usize| Friend::new(number, root.path().join(number.to_string()), first_port, 1);
        let mut friends: Vec<_> = (0..FRIENDS).map(create).collect();
        friends.iter_mut().for_each(|friend| friend.start(None));
        let cards: Vec<_> = friends[..4].iter().map(|friend| friend.ask("card")).collect();
        friends[0].ask(&format!("found {}", cards.join(" ")));
        let voters = vec![0, 1, 2, 3];
        let mut month = Self {
            random: seed,
            friends,
            voters,
            confirmed: BTreeMap::new(),
            texts: 0,
            liars: BTreeSet::new(),
            root,
        };
        (1..4).for_each(|friend| month.invite(friend, 0));
        month.chat(&[4]);
        month.friends[1].ask("add 4");
        month.invite(4, 1);
        month
    }

    /// Returns a number below `end`, by SplitMix64.
    fn below(&mut self, end: usize) -> usize {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.random ^ self.random >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ mixed >> 31) % end as u64) as usize
    }

    /// Returns the voters in a random order.
    fn shuffled_voters(&mut self) -> [usize; 4] {
        let mut rest = self.voters.clone();
        [(); 4].map(|()| rest.swap_remove(self.below(rest.len())))
    }

    fn new_text(&mut self) -> String {
        self.texts += 1;
        format!("text-{}", self.texts)
    }

    fn path(&self, name: &str) -> String {
        self.root.path().join(name).to_str().unwrap().into()
    }

    fn invite(&self, friend: usize, by: usize) {
        let path = self.path("invitation");
        self.friends[by].ask(&format!("invite {path}"));
        let voters: Vec<_> = self.voters.iter().map(usize::to_string).collect();
        self.friends[friend].ask(&format!("join {path} {}", voters.join(" ")));
    }

    fn on_confirmed(&mut self, id: &str, text: String) {
        assert_eq!(self.confirmed.insert(id.parse().unwrap(), text), None);
    }

    /// Everybody but the `absent` friends writes, and two of them edit and delete a message.
    fn chat(&mut self, absent: &[usize]) {
        let present: Vec<_> = (0..FRIENDS).filter(|friend| !absent.contains(friend)).collect();
        let texts: Vec<_> = present.iter().map(|_| self.new_text()).collect();
        present
            .iter()
            .zip(&texts)
            .for_each(|(friend, text)| self.friends[*friend].order(&format!("say {text}")));
        for (friend, text) in present.iter().zip(texts) {
            self.on_confirmed(&self.friends[*friend].reply(), text);
        }
        for text in [Some(self.new_text()), None] {
            let author = present[self.below(present.len())];
            let index = self.below(self.confirmed.len());
            let id = *self.confirmed.keys().nth(index).unwrap();
            let order = text.as_ref().map_or(format!("delete {id}"), |text| format!("edit {id} {text}"));
            self.friends[author].ask(&order);
            self.confirmed.remove(&id);
            self.confirmed.extend(text.map(|text| (id, text)));
        }
    }

    fn check(&self) {
        for friend in &self.friends {
            friend.until("up to date", |friend| friend.messages() == self.confirmed);
            friend.until("writable", |friend| friend.health() == "writable");
            friend.until("rid of its grey rows", |friend| {
                !friend.facts().keys().any(|name| name.starts_with("grey"))
            });
            assert_eq!(friend.facts().get("failure"), None);
            let accused = friend.facts().into_keys().filter(|name| name.starts_with("liar"));
            assert!(accused.collect::<BTreeSet<_>>().is_subset(&self.liars), "{:?}", friend.facts());
        }
    }

    /// Waits until `friend` votes, and everybody knows the voters.
    fn until_votes(&self, friend: usize) {
        self.friends[friend].until("voting", |friend| friend.ask("votes") == "true");
        for friend in &self.friends {
            friend.until("informed of the voters", |friend| {
                friend.ask("voters") == format!("{:?}", self.voters)
            });
        }
    }

    /// A voter is killed while a command of hers is on its way. It counts once or not at all.
    fn kill(&mut self) {
        let [victim, witness, ..] = self.shuffled_voters();
        let text = self.new_text();
        self.friends[victim].order(&format!("say {text}"));
        std::thread::sleep(std::time::Duration::from_millis(self.below(20) as u64));
        self.friends[victim].kill();
        self.friends[victim].start(None);
        // Her next command follows the interrupted one.
        let marker = self.new_text();
        self.on_confirmed(&self.friends[victim].ask(&format!("say {marker}")), marker.clone());
        self.friends[witness]
            .until("showing it", |friend| friend.messages().values().any(|one| *one == marker));
        self.confirmed.extend(self.friends[witness].messages().into_iter().find(|(_, one)| *one == text));
    }

    /// Two voters sleep. A friend is told why her command waits, and it survives her crash.
    fn sleep(&mut self) {
        let [first, second, writer, _] = self.shuffled_voters();
        self.friends[first].kill();
        self.friends[second].quit();
        let text = self.new_text();
        self.friends[writer].order(&format!("say {text}"));
        self.friends[writer].until("holding the command", |friend| friend.ask("pending") == "1");
        let asleep: Vec<_> = self.voters.iter().filter(|one| [first, second].contains(one)).collect();
        let banner = format!("writes are paused until 1 of {}, {} can be reached", asleep[0], asleep[1]);
        for friend in (0..FRIENDS).filter(|friend| !asleep.contains(&friend)) {
            self.friends[friend].until("explaining the pause", |friend| friend.health() == banner);
        }
        self.friends[writer].kill();
        for friend in [writer, first, second] {
            self.friends[friend].start(None);
        }
        let find = |friend: &Friend| friend.messages().into_iter().find(|(_, one)| *one == text);
        self.friends[writer].until("showing the command", |friend| find(friend).is_some());
        self.confirmed.extend(find(&self.friends[writer]));
    }

    fn restore_backup(&mut self) {
        let [victim, ..] = self.shuffled_voters();
        let backup = self.path(&format!("backup-{}", self.texts));
        self.friends[victim].ask(&format!("backup {backup}"));
        self.erase_disk(victim);
        self.friends[victim].start(Some(&backup));
        self.until_votes(victim);
    }

    fn lose_disk(&mut self) {
        let [victim, helper, ..] = self.shuffled_voters();
        self.erase_disk(victim);
        self.friends[victim].start(None);
        self.invite(victim, helper);
        self.friends[helper].ask(&format!("propose {victim} {}", self.friends[victim].ask("card")));
        self.until_votes(victim);
    }

    fn erase_disk(&mut self, victim: usize) {
        self.friends[victim].kill();
        std::fs::remove_dir_all(&self.friends[victim].directory).unwrap();
        self.chat(&[victim]);
    }

    /// The friend without a vote takes over one. The leaver stays in the chat, and restarts later.
    fn hand_over_vote(&mut self, leaver: usize, helper: usize) {
        let heir = (0..FRIENDS).find(|friend| !self.voters.contains(friend)).unwrap();
        self.friends[helper].ask(&format!("propose {leaver} {}", self.friends[heir].ask("card")));
        self.voters.iter_mut().filter(|voter| **voter == leaver).for_each(|voter| *voter = heir);
        self.until_votes(heir);
        self.chat(&[]);
        let key = self.friends[leaver].directory.join("outvote/keys/consensus.key");
        self.friends[leaver].until("rid of the old key", |_| !key.exists());
        self.friends[leaver].quit();
        self.friends[leaver].start(None);
    }

    fn roll_out_fix(&mut self) {
        let voters = self.shuffled_voters();
        let without_vote = (0..FRIENDS).find(|friend| !voters.contains(friend));
        for (updated, friend) in voters.into_iter().chain(without_vote).enumerate() {
            self.friends[friend].quit();
            self.friends[friend].version += 1;
            self.friends[friend].start(None);
            if updated == 1 {
                for friend in &self.friends {
                    friend.until("asking for an update", |friend| friend.health().ends_with("has updated"));
                }
            } else if updated < 3 {
                self.chat(&[]);
                self.check();
            }
        }
    }

    /// A voter is away until the others have erased the blocks that she has missed.
    fn forget_history(&mut self) {
        let [away, others @ ..] = self.shuffled_voters();
        self.friends[away].quit();
        let missed: u64 = self.friends[others[0]].ask("executed").parse().unwrap();
        for (number, friend) in self.friends.iter_mut().enumerate() {
            if !std::mem::replace(&mut friend.forgets, true) && number != away {
                friend.quit();
                friend.start(None);
            }
        }
        self.chat(&[away]);
        for other in others {
            self.friends[other].until("rid of the blocks", |friend| {
                friend.ask("oldest").parse::<u64>().unwrap() > missed + 1
            });
        }
        self.friends[away].start(None);
    }

    /// A proven liar cannot vote again, so the group survives no other mishap until she has left.
    fn replace_liar(&mut self) {
        let [liar, helper, ..] = self.shuffled_voters();
        let accusation = format!("liar {liar}");
        self.liars.insert(accusation.clone());
        self.friends[liar].ask("lie");
        self.chat(&[]);
        for voter in self.voters.iter().filter(|voter| **voter != liar) {
            self.friends[*voter]
                .until("accusing the liar", |friend| friend.facts().contains_key(&accusation));
        }
        self.friends[liar].ask("repent");
        self.hand_over_vote(liar, helper);
    }
}
