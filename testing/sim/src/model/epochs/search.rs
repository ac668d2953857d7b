//! Depth-first search over canonical states.

use super::invariants::Failure;
use super::mutant::Mutant;
use super::setup::Setup;
use super::state::{Part, State, World};
use outvote_types::QuorumError;
use std::collections::HashSet;
use std::hash::{BuildHasher as _, BuildHasherDefault, Hasher};

/// The result of a search, which stops at the first failure or after visiting every state.
#[derive(Clone, Copy, Debug)]
pub struct SearchResult {
    /// Canonical states seen.
    pub states: usize,
    /// The states in which the last epoch has decided something.
    pub states_at_the_end: usize,
    /// The first failure.
    pub failure: Option<Failure>,
}

/// Searches every state of this setup.
///
/// # Errors
/// Fails if a committee is too small for its mode.
///
/// # Panics
/// Panics if the setup has more than three epochs, five honest machines, four views or 63 blocks
/// per epoch.
pub fn search(setup: Setup, mutant: Option<Mutant>) -> Result<SearchResult, QuorumError> {
    let world = World::new(setup, mutant)?;
    let mixer = BuildHasherDefault::<FastHasher>::default();
    let mut seen = HashSet::with_hasher(mixer.clone());
    let mut open = vec![State::default()];
    let mut states_at_the_end = 0;
    let mut failure = None;
    while let Some(state) = open.pop().filter(|_| failure.is_none()) {
        failure = world.check_invariants(&state).err();
        states_at_the_end += usize::from(world.decided(&state, world.last()) != 0);
        world.successors(&state, &mut |mut next| {
            world.make_canonical(&mut next);
            if seen.insert(mixer.hash_one(next)) {
                open.push(next);
            }
        });
    }
    Ok(SearchResult { states: seen.len(), states_at_the_end, failure })
}

impl World {
    fn make_canonical(&self, state: &mut State) {
        // H17: the liars also vote for the checkpoint after an epoch's final block.
        for epoch in 1..=self.last() {
            state.records[epoch - 1].is_stable |=
                self.entered(state, epoch) >= self.committees[epoch].sizes.quorum();
        }
        // Only the locks and decisions of a finished epoch matter, and only the locks of a finished
        // view.
        let now = usize::from(state.epoch);
        let view = usize::from(state.records[usize::from(state.epoch)].view);
        for record in &mut state.records[..now] {
            record.certified = 0;
            record.view = 0;
        }
        for machine in &mut state.machines {
            for part in &mut machine.parts[..now] {
                *part = Part { lock: part.lock, ..Part::default() };
            }
            machine.parts[now].shown[..view].fill(None);
        }
        // Machines that are members of the same epochs are interchangeable.
        let mut from = 0;
        for alike in self.setup.correct.chunk_by(|one, next| one == next) {
            state.machines[from..from + alike.len()].sort_unstable();
            from += alike.len();
        }
    }
}

/// The standard hasher would take most of the search's time.
#[derive(Default)]
struct FastHasher(u64);

impl Hasher for FastHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64((*byte).into()));
    }

    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }

    fn write_u64(&mut self, word: u64) {
        let mixed = (self.0 ^ word).wrapping_add(0x9e37_79b9_7f4a_7c15).wrapping_mul(0xd6e8_feb8_6659_fd93);
        self.0 = mixed ^ mixed >> 32;
    }
}
