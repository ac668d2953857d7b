//! Groups scenarios that differ only in replica names into classes (orbits), and picks one scenario
//! from each class.
//!
//! A scenario is treated as a word with one letter per round. A letter encodes the leader, the
//! partition of the instances, and whether COMMITs are lost. Two words are equivalent if one
//! becomes the other by renaming replicas (twinned ones among themselves, the others likewise) and
//! swapping the two instances of some twins. The sides of a partition are unnamed. Only the
//! alphabetically first word of each class is run. A word is first exactly when each letter is the
//! smallest that it can become under the renamings that keep all earlier letters unchanged. The
//! classes can therefore be counted, and a class found by its index, without listing them.

use super::scenario::{Partition, Round, RoundLeader, Scenario};
use outvote_types::ReplicaId;
use std::collections::{BTreeMap, BTreeSet};

/// The choices for one round of the enumerated scenarios.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Alphabet {
    /// The number of replicas.
    pub replicas: usize,
    /// The number of replicas with a twin, which are those with the lowest IDs.
    pub twins: usize,
    /// The maximum number of sides of a partition.
    pub sets_max: u8,
    /// Whether each partition that can produce COMMITs is also run with them lost.
    pub losses: bool,
}

/// A letter: the leader, the partition, and whether COMMITs are lost.
type Letter = (u8, Partition, bool);

/// All classes of words over an alphabet.
pub struct Orbits {
    alphabet: Alphabet,
    letters: Vec<Letter>,
    /// For each renaming, the image of each letter. The first renaming is the identity.
    renamings: Vec<Vec<u32>>,
    /// Caches the number of canonical suffixes, by the renamings that fix the prefix and by length.
    counts: BTreeMap<(Vec<u16>, u32), u64>,
}

/// Renumbers a partition's sides in order of first appearance.
pub(crate) fn canonical(split: &[u8]) -> Partition {
    let mut names: Vec<u8> = Vec::new();
    let number = |set: &u8| {
        let place = names.iter().position(|name| name == set).unwrap_or(names.len());
        if place == names.len() {
            names.push(*set);
        }
        place as u8
    };
    split.iter().map(number).collect()
}

/// Returns all partitions of the instances into at most `sets_max` sides.
#[must_use]
pub fn partitions(instances: usize, sets_max: u8) -> Vec<Partition> {
    let mut all = vec![Partition::new()];
    for _ in 0..instances {
        let longer = |split: Partition| {
            let fresh = split.iter().max().map_or(0, |highest| highest + 1);
            (0..=fresh.min(sets_max.saturating_sub(1))).map(move |set| [&split[..], &[set]].concat())
        };
        all = all.into_iter().flat_map(longer).collect();
    }
    all
}

/// Returns all permutations of `low..high`.
fn orders(low: usize, high: usize) -> Vec<Vec<usize>> {
    (low..high).fold(vec![Vec::new()], |all, number| {
        let insert = |order: Vec<usize>| {
            (0..=order.len()).map(move |place| [&order[..place], &[number], &order[place..]].concat())
        };
        all.into_iter().flat_map(insert).collect()
    })
}

/// Returns each renaming as a permutation of the instances. The first is the identity.
fn renamings(alphabet: Alphabet) -> Vec<Vec<usize>> {
    let Alphabet { replicas, twins, .. } = alphabet;
    let mut found = Vec::new();
    for of_twins in orders(0, twins) {
        for of_others in orders(twins, replicas) {
            for swaps in 0..1usize << twins {
                let names: Vec<usize> = of_twins.iter().chain(&of_others).copied().collect();
                let seconds = of_twins.iter().map(|name| name + replicas);
                let mut instances: Vec<usize> = names.iter().copied().chain(seconds).collect();
                for twin in (0..twins).filter(|twin| swaps >> twin & 1 == 1) {
                    instances.swap(twin, replicas + twin);
                }
                found.push(instances);
            }
        }
    }
    found.sort_unstable();
    found
}

/// Returns true if a side with the leader holds a quorum of replicas. Otherwise there are no
/// COMMITs to lose.
fn may_decide(leader: u8, split: &[u8], replicas: usize) -> bool {
    let identities = |set: u8| {
        // The higher indexes are the second instances of the replicas with the lowest IDs.
        let instances = split.iter().enumerate().filter(|(_, other)| **other == set);
        instances.map(|(instance, _)| instance % replicas).collect::<BTreeSet<usize>>()
    };
    let sets: BTreeSet<u8> = split.iter().copied().collect();
    let quorum = (2 * replicas).div_ceil(3);
    sets.into_iter().map(identities).any(|set| set.len() >= quorum && set.contains(&usize::from(leader)))
}

fn renamed(letter: &Letter, instances: &[usize], replicas: usize) -> Letter {
    let (leader, split, lost) = letter;
    let mut moved = split.clone();
    split.iter().zip(instances).for_each(|(set, instance)| moved[*instance] = *set);
    ((instances[usize::from(*leader)] % replicas) as u8, canonical(&moved), *lost)
}

impl Orbits {
    /// Prepares the classes of an alphabet.
    #[must_use]
    pub fn new(alphabet: Alphabet) -> Self {
        let Alphabet { replicas, twins, sets_max, losses } = alphabet;
        let divisions = partitions(replicas + twins, sets_max);
        let mut letters: Vec<Letter> = Vec::new();
        for leader in 0..replicas as u8 {
            for split in &divisions {
                letters.push((leader, split.clone(), false));
                if losses && may_decide(leader, split, replicas) {
                    letters.push((leader, split.clone(), true));
                }
            }
        }
        letters.sort_unstable();
        let place = |letter: Letter| letters.binary_search(&letter).unwrap_or_default() as u32;
        let table = |instances: &Vec<usize>| {
            letters.iter().map(|letter| place(renamed(letter, instances, replicas))).collect()
        };
        let renamings = renamings(alphabet).iter().map(table).collect();
        Self { alphabet, letters, renamings, counts: BTreeMap::new() }
    }

    /// Returns the number of letters.
    #[must_use]
    pub const fn letters(&self) -> usize {
        self.letters.len()
    }

    /// Words of this length before any reduction.
    #[must_use]
    pub fn words(&self, rounds: u32) -> u64 {
        (self.letters.len() as u64).saturating_pow(rounds)
    }

    /// All renamings.
    fn all(&self) -> Vec<u16> {
        (0..self.renamings.len() as u16).collect()
    }

    fn apply(&self, renaming: u16, letter: u32) -> u32 {
        self.renamings[usize::from(renaming)][letter as usize]
    }

    /// Returns true if none of these renamings maps the letter to an earlier one.
    fn is_first(&self, free: &[u16], letter: u32) -> bool {
        free.iter().all(|renaming| self.apply(*renaming, letter) >= letter)
    }

    /// Returns the renamings in `free` that leave the letter unchanged.
    fn fixing(&self, free: &[u16], letter: u32) -> Vec<u16> {
        free.iter().copied().filter(|renaming| self.apply(*renaming, letter) == letter).collect()
    }

    fn count_after(&mut self, free: &[u16], rounds: u32) -> u64 {
        if rounds == 0 {
            return 1;
        }
        let key = (free.to_vec(), rounds);
        if let Some(known) = self.counts.get(&key) {
            return *known;
        }
        let mut sum = 0u64;
        for letter in 0..self.letters.len() as u32 {
            if self.is_first(free, letter) {
                let rest = self.fixing(free, letter);
                sum = sum.saturating_add(self.count_after(&rest, rounds - 1));
            }
        }
        self.counts.insert(key, sum);
        sum
    }

    /// How many classes there are of this length.
    #[must_use]
    pub fn count(&mut self, rounds: u32) -> u64 {
        let all = self.all();
        self.count_after(&all, rounds)
    }

    /// Returns the first word of the class with this index. [`count`](Self::count) must have been
    /// called for this length.
    ///
    /// Returns `None` if the index is out of range.
    #[must_use]
    pub fn word(&self, rounds: u32, number: u64) -> Option<Vec<u32>> {
        let mut free = self.all();
        let mut rest = number;
        let mut word = Vec::new();
        for left in (0..rounds).rev() {
            let next = (0..self.letters.len() as u32)
                .filter(|letter| self.is_first(&free, *letter))
                .find_map(|letter| {
                    let fixing = self.fixing(&free, letter);
                    let count = if left == 0 { 1 } else { *self.counts.get(&(fixing.clone(), left))? };
                    if rest < count {
                        return Some((letter, fixing));
                    }
                    rest -= count;
                    None
                });
            let (letter, fixing) = next?;
            word.push(letter);
            free = fixing;
        }
        Some(word)
    }

    /// The first word of the class of any word, and how many words are in it.
    #[must_use]
    pub fn class_of(&self, word: &[u32]) -> (Vec<u32>, usize) {
        let images = self.all().into_iter();
        let images = images.map(|renaming| word.iter().map(|letter| self.apply(renaming, *letter)).collect());
        let images: BTreeSet<Vec<u32>> = images.collect();
        let count = images.len();
        (images.into_iter().next().unwrap_or_default(), count)
    }

    /// Converts a word to a scenario. Replicas are renamed so that replica 0 leads the first round,
    /// which lets every scenario start in view 0.
    #[must_use]
    pub fn scenario(&self, word: &[u32]) -> Scenario {
        let Alphabet { replicas, twins, .. } = self.alphabet;
        let letters: Vec<&Letter> =
            word.iter().filter_map(|place| self.letters.get(*place as usize)).collect();
        let first = letters.first().map_or(0, |(leader, ..)| usize::from(*leader));
        let name = |identity: usize| match identity {
            0 => first,
            same if same == first => 0,
            other => other,
        };
        let mut named: Vec<usize> = (0..twins).map(name).collect();
        named.sort_unstable();
        let round = |(leader, split, lost): &&Letter| {
            let leader = ReplicaId(name(usize::from(*leader)) as u16);
            // Express the partition in the new names.
            let firsts = (0..replicas).map(|identity| split[name(identity)]);
            let seconds = named.iter().map(|twin| split[replicas + name(*twin)]);
            let split = canonical(&firsts.chain(seconds).collect::<Partition>());
            Round { lead: RoundLeader::By(leader), no_commits: *lost, ..Round::new(leader, split) }
        };
        let rounds = letters.iter().map(round).collect();
        let twins = named.iter().map(|twin| ReplicaId(*twin as u16)).collect();
        Scenario { replicas, twins, rounds, order: None, fenced: false }
    }
}
