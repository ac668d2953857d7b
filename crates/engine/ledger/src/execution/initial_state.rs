//! The state with which a new cluster starts (E16).

use crate::error::ExecutionError;
use crate::execution::Executor;
use crate::execution::block_run::message_of;
use crate::execution::sandbox::empty_store;
use crate::state::{BackendError, Key, Store, Value};
use outvote_application::Application;
use outvote_application::host::{self, Fault, FaultCell};
use outvote_types::{Answer, Committee, Digest, Sequence, encode};
use std::cell::Cell;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A genesis salt has this mark if its cluster starts with an initial state. A random salt has it
/// with probability 2^-48. The bytes before it belong to the rules version.
const MARK: &[u8; 6] = b"state:";
const MARK_AT: Range<usize> = 10..16;
/// The start of the initial state's digest. It detects mistakes, not attacks.
const DIGEST_AT: Range<usize> = 16..20;
/// E17: a genesis salt has this mark if a program with `RULES` has chosen its rules version.
const RULES_MARK: &[u8] = b"auto";
/// E23: it has this mark instead if the program names its logic.
const LOGIC_MARK: &[u8] = b"name";
const RULES_AND_LOGIC_MARK: &[u8] = b"both";
const PROGRAM_MARK_AT: Range<usize> = 20..24;

/// Returns true if a program with `RULES` has created the cluster with this first committee.
#[must_use]
pub fn was_created_with_rules(first: &Committee) -> bool {
    matches!(&first.genesis_salt[PROGRAM_MARK_AT], RULES_MARK | RULES_AND_LOGIC_MARK)
}

/// Returns true if a program that names its logic has created the cluster with this first
/// committee.
#[must_use]
pub(super) fn was_created_with_logic(first: &Committee) -> bool {
    matches!(&first.genesis_salt[PROGRAM_MARK_AT], LOGIC_MARK | RULES_AND_LOGIC_MARK)
}

/// The writes of an application's [`init`](Application::init) method.
///
/// They apply only to a cluster whose committee file records them. `Cluster`, `Peer` and the
/// operator commands take care of that. If you create a committee in your own code, pass its salt
/// through [`mark_salt`](Self::mark_salt).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InitialState {
    rows: Vec<(Vec<u8>, Value)>,
    /// The reason why `init` failed, if it did.
    pub(super) failure: Option<String>,
    /// Says whether the application switches its rules automatically, and whether it names its
    /// logic.
    program_mark: Option<&'static [u8]>,
}

impl InitialState {
    /// Runs `init` on an empty state. If it fails, replicas report that when they start.
    #[must_use]
    pub fn of(application: &dyn Application) -> Self {
        let mut store = empty_store();
        let faults = FaultCell::default();
        let is_concealed = Cell::new(false);
        let outcome = catch_unwind(AssertUnwindSafe(|| {
            application.init(&mut host::writer(&mut store, &faults, &is_concealed, None));
        }));
        let has_logic = application.logic().name().is_some();
        let program_mark = match (application.rules_switch().is_some(), has_logic) {
            (false, false) => None,
            (true, false) => Some(RULES_MARK),
            (false, true) => Some(LOGIC_MARK),
            (true, true) => Some(RULES_AND_LOGIC_MARK),
        };
        let failure = match (faults.into_inner(), outcome) {
            (None, Ok(())) => {
                let writes = store.effect().into_rows().into_iter();
                let rows = writes.filter_map(|(key, value)| Some((key.to_vec(), value?))).collect();
                return Self { rows, failure: None, program_mark };
            }
            (Some(Fault::Rejected(Answer::Refused { code, message })), _) => format!("{code}: {message}"),
            (Some(fault), _) => format!("{fault:?}"),
            (None, Err(panic)) => format!("it panicked: {}", message_of(&*panic)),
        };
        Self { rows: Vec::new(), failure: Some(failure), program_mark }
    }

    /// Records this state in a new cluster's random genesis salt. The salt stays unchanged if
    /// `init` wrote nothing and the application neither sets `RULES` nor names its logic.
    #[must_use]
    pub fn mark_salt(&self, mut salt: [u8; 32]) -> [u8; 32] {
        if let Some(mark) = self.program_mark {
            salt[PROGRAM_MARK_AT].copy_from_slice(mark);
        }
        self.with_digest(salt)
    }

    fn with_digest(&self, mut salt: [u8; 32]) -> [u8; 32] {
        if !self.is_empty() {
            let rows: Vec<(&[u8], &[u8])> =
                self.rows.iter().map(|(key, value)| (&key[..], &value[..])).collect();
            salt[MARK_AT].copy_from_slice(MARK);
            salt[DIGEST_AT].copy_from_slice(&Digest::of(&encode(&rows)).0[..DIGEST_AT.len()]);
        }
        salt
    }

    fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.failure.is_none()
    }

    pub(super) fn write_to(self, store: &mut Store) -> Result<(), BackendError> {
        store.forget_earliest_timer();
        self.rows.into_iter().try_for_each(|(key, value)| store.write(&Key::of(&[&key]), Some(value)))
    }
}

impl Executor {
    /// Returns the genesis salt if it records an initial state that this executor has yet to write.
    /// A cluster that continues from a snapshot has a digest as its salt, and so records none.
    fn salt_to_initialize(&self) -> Option<[u8; 32]> {
        if self.is_initialized || self.executed() > Sequence(0) || self.installing.is_some() {
            return None;
        }
        let salt = self.committees.first()?.1.genesis_salt;
        (salt[MARK_AT] == *MARK).then_some(salt)
    }

    /// Checks that the application writes the initial state with which the cluster started, unless
    /// this replica is already past that state.
    ///
    /// # Errors
    /// Returns a message for the operator if `init` fails or writes something else.
    pub fn check_initial_state(&self) -> Result<(), String> {
        let Some(salt) = self.salt_to_initialize() else { return Ok(()) };
        let state = InitialState::of(&*self.application);
        if let Some(failure) = &state.failure {
            return Err(format!(
                "the application's `init` failed ({failure}). Fix it, and create the cluster again"
            ));
        }
        if state.is_empty() || state.with_digest(salt) != salt {
            return Err("the application's `init` does not write the initial state that this cluster was \
                created with. Start the same program, with the same settings, that created the committee"
                .into());
        }
        Ok(())
    }

    /// E16: writes the initial state if it is due. Nothing is flushed before the first block, so a
    /// restart until then finds an empty state again.
    pub(crate) fn try_initialize(&mut self) -> Result<(), ExecutionError> {
        if self.salt_to_initialize().is_some() {
            self.is_initialized = true;
            let written = InitialState::of(&*self.application).write_to(&mut self.store);
            self.stop_on_error(written)?;
        }
        Ok(())
    }
}
