//! The kinds of non-determinism that the sandbox finds.

use crate::support::{ADA, Script};
use outvote_sdk::prelude::*;
use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const VALUE: Table<u8, u64> = Table::new("value");

/// Returns a sandbox whose commands store what `value` returns.
fn storing(
    value: impl Fn(u8, &StateWriter<'_>) -> u64 + Send + 'static,
) -> TypedSandbox<impl StateMachine<Command = u8, Error = ()>> {
    let store = move |step, state: &mut StateWriter<'_>| {
        let value = value(step, state);
        VALUE.insert(state, &step, &value);
    };
    TypedSandbox::new(Script(store, |_, _: &StateReader<'_>| 0))
}

fn first_of_two() -> u64 {
    HashSet::from([1, 2]).into_iter().next().unwrap()
}

#[test]
fn a_hash_map_with_two_entries_fails_the_first_command_that_depends_on_its_order() {
    // Two runs alone would miss half of these, and 18 runs miss one in 131,072.
    let is_missed =
        |_: &u8| std::panic::catch_unwind(|| storing(|_, _| first_of_two()).execute(ADA, 0).is_ok()).is_ok();
    assert!((0..32).filter(is_missed).count() <= 1);
}

#[test]
#[should_panic(expected = "the application is not deterministic")]
fn the_later_replay_finds_a_clock_in_whole_seconds() {
    let mut sandbox = storing(|_, _| SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs());
    assert!(sandbox.execute(ADA, 0).is_ok());
    sandbox.check_determinism();
}

#[test]
#[should_panic(expected = "of operation 2 differed")]
fn the_replay_names_the_operation_that_differs() {
    static SETTING: AtomicBool = AtomicBool::new(false);
    let mut sandbox = storing(|step, _| u64::from(step == 1 && SETTING.load(Ordering::Relaxed)));
    (0..3).for_each(|step| assert!(sandbox.execute(ADA, step).is_ok()));
    SETTING.store(true, Ordering::Relaxed);
    sandbox.untyped().replay();
}

#[test]
fn a_deterministic_application_passes_the_replay_and_keeps_its_state() {
    let mut sandbox = storing(|step, state| VALUE.get(state, &step).unwrap_or(0) + 1);
    (0..100).for_each(|step| assert!(sandbox.execute(ADA, step % 2).is_ok()));
    sandbox.untyped().replay();
    assert_eq!(sandbox.untyped().read(|state| VALUE.get(state, &1)), Some(50));
}

/// Starts with a value, and counts down to 0 with one timer for each step.
struct Countdown;

impl StateMachine for Countdown {
    type Command = ();
    type Output = u64;
    type Query = ();
    type Response = ();
    type Error = ();

    fn init(&self, state: &mut StateWriter<'_>) {
        VALUE.insert(state, &0, &3);
    }

    fn apply(&self, context: &Context, (): (), state: &mut StateWriter<'_>) -> Result<u64, ()> {
        let left = VALUE.get(state, &0).and_then(|value| value.checked_sub(1)).ok_or(())?;
        VALUE.insert(state, &0, &left);
        // Cancelling a timer that has fired finds nothing, unless the replay has left it pending.
        let was_pending = VALUE.get(state, &1).is_some_and(|timer| state.cancel(timer));
        let timer = state.schedule(context.after(Duration::from_secs(1)), &());
        VALUE.insert(state, &1, &timer);
        Ok(left + u64::from(was_pending))
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(VALUE);
    }
}

#[test]
fn the_replay_includes_the_initial_state_and_the_timers() {
    let mut sandbox = TypedSandbox::new(Countdown);
    assert_eq!(sandbox.execute(ADA, ()), Ok(2));
    assert_eq!(sandbox.advance(Duration::from_secs(10)), [Ok(1), Ok(0), Err(())]);
    sandbox.untyped().replay();
}
