//! A seeded randomised test of encrypted rooms, using the production rules and client checks.
//!
//! `world` has honest replicas, and members who are slow, misbehave or get removed. `liars`
//! occasionally makes all replicas lie to one member. `OUTVOTE_ROOM_SEEDS` sets the number of
//! seeds.
//!
//! Operations are delayed, and devices are lost and restored. The test checks that a committed
//! message can be decrypted only by people whom members admitted, and that honest replicas never
//! cause a warning.

mod liars;
mod world;

use world::World;

const STEPS: usize = 200;

/// SplitMix64.
struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ mixed >> 31) % bound as u64).unwrap()
    }

    fn one_in(&mut self, so_many: usize) -> bool {
        self.below(so_many) == 0
    }

    fn pick<T>(&mut self, among: impl IntoIterator<Item = T>) -> Option<T> {
        let mut all: Vec<T> = among.into_iter().collect();
        (!all.is_empty()).then(|| all.swap_remove(self.below(all.len())))
    }
}

/// What went wrong.
type Finding = String;

fn ensure(holds: bool, finding: &str) -> Result<(), Finding> {
    if holds { Ok(()) } else { Err(finding.into()) }
}

fn run(seed: u64) -> Result<World, Finding> {
    let mut world = World::new(seed);
    for step in 0..STEPS {
        let outcome = if world.dice.one_in(8) { liars::lie(&mut world) } else { world.step() };
        outcome.map_err(|finding| format!("seed {seed}, step {step}: {finding}"))?;
    }
    Ok(world)
}

/// G47 to G53, K1, K6, K10: only users whom members admitted can decrypt a message, a removed user
/// decrypts nothing later, and honest replicas cause no warning.
#[test]
fn only_admitted_users_can_decrypt_a_message() {
    let seeds = std::env::var("OUTVOTE_ROOM_SEEDS").map_or(6, |seeds| seeds.parse().unwrap());
    let mut counts = std::collections::BTreeMap::<&str, u64>::new();
    for seed in 0..seeds {
        for (what, count) in run(seed).unwrap().counts {
            *counts.entry(what).or_default() += count;
        }
    }
    println!("{counts:?}");
    // A search in which nothing happens finds nothing.
    for what in ["line", "rotation", "admitted", "by link", "went", "struck off", "shared", "late", "lie"] {
        assert!(counts.get(what) >= Some(&seeds), "too few of {what}: {counts:?}");
    }
}

#[cfg(feature = "injected-bugs")]
#[test]
fn the_model_search_detects_each_disabled_rule() {
    let of_replicas = "went came struck-off earlier-keys newest-key nothing-plain same-roster same-readers \
                       newest-rotation guest-mark own-history kept-admissions";
    let of_clients = "signature replayed stranger device old-list history link used-up uninvited name keys \
                      author founders fork inviter known-struck newest-list encryption-key";
    let mut missed = Vec::new();
    for rule in of_replicas.split(' ').chain(of_clients.split(' ')) {
        outvote_chat::injected_bugs::inject(Some(rule));
        let found = (0..60).find_map(|seed| Some((seed, run(seed).err()?)));
        outvote_chat::injected_bugs::inject(None);
        match found {
            Some((seed, finding)) if run(seed).is_ok() => println!("without {rule}: {finding}"),
            _ => missed.push(rule),
        }
    }
    assert!(missed.is_empty(), "nothing went wrong without {missed:?}");
}
