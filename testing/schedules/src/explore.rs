//! Runs a concurrency test under many different thread schedules.

use shuttle::scheduler::{PctScheduler, RandomScheduler, ReplayScheduler, Scheduler};
use shuttle::{Config, MaxSteps, Runner};
use std::any::type_name;
use std::env;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Sets the number of schedules that each test tries.
const COUNT_VARIABLE: &str = "OUTVOTE_SCHEDULES";
/// The default number of schedules, used in CI.
const COUNT: usize = 8_000;
/// Sets the random seed.
const SEED_VARIABLE: &str = "OUTVOTE_SCHEDULES_SEED";
/// Holds a single schedule to replay.
const REPLAY_VARIABLE: &str = "OUTVOTE_SCHEDULE";
/// The depth of the PCT scheduler. Half of the schedules pick a random thread at each step. In the
/// other half, a thread runs until it blocks, except at `DEPTH - 1` preemption points. That finds
/// bugs that need only a few badly timed switches sooner.
const DEPTH: usize = 3;
/// A test that takes more steps than this is assumed not to terminate.
const STEPS_MAX: usize = 20_000;
/// The stack size of each thread.
const STACK_BYTES: usize = 256 << 10;

/// Runs `model` under many schedules, and prints how many. `model` must be a closure defined in the
/// test function. On failure, this prints the schedule and the command to replay it.
///
/// # Panics
/// Panics if the model panics or deadlocks under any schedule.
pub fn explore<M: Fn() + Send + Sync + 'static>(model: M) {
    let (program, test) = names::<M>();
    if let Ok(schedule) = env::var(REPLAY_VARIABLE) {
        let mut replay = ReplayScheduler::new_from_encoded(&schedule.split_whitespace().collect::<String>());
        replay.set_allow_incomplete();
        Runner::new(replay, config()).run(model);
        return;
    }
    let count = number(COUNT_VARIABLE).unwrap_or(COUNT);
    let seed = number(SEED_VARIABLE).unwrap_or(0) as u64;
    let model = Arc::new(model);
    let drawn = RandomScheduler::new_from_seed(seed, count.div_ceil(2));
    let preferring = PctScheduler::new_from_seed(seed, DEPTH, count / 2);
    let tried = Arc::new(AtomicUsize::new(0));
    let failed = run(drawn, &model, &tried).or_else(|| run(preferring, &model, &tried));
    let tried = tried.load(Ordering::Relaxed);
    if let Some(why) = failed {
        print_line(&format!(
            "{program}: {test}: failed under schedule {tried} of {count}, seed {seed}. The schedule stands above; it is played again by\n\
             {REPLAY_VARIABLE}=\"SCHEDULE\" cargo test --release --workspace --test {program} {test} -- --exact"
        ));
        resume_unwind(why);
    }
    print_line(&format!("{program}: {test}: {tried} schedules, none failed"));
}

type Failure = Box<dyn std::any::Any + Send>;

fn run<M: Fn() + Send + Sync + 'static>(
    scheduler: impl Scheduler + 'static,
    model: &Arc<M>,
    tried: &Arc<AtomicUsize>,
) -> Option<Failure> {
    let model = Arc::clone(model);
    let tried = Arc::clone(tried);
    let one = move || {
        tried.fetch_add(1, Ordering::Relaxed);
        model();
    };
    catch_unwind(AssertUnwindSafe(|| Runner::new(scheduler, config()).run(one))).err()
}

fn config() -> Config {
    let mut config = Config::new();
    config.stack_size = STACK_BYTES;
    config.max_steps = MaxSteps::FailAfter(STEPS_MAX);
    // The crate documentation already describes the limitations that shuttle warns about.
    config.silence_warnings = true;
    config
}

fn number(variable: &str) -> Option<usize> {
    env::var(variable).ok()?.parse().ok()
}

/// Extracts the names of the test binary and the test from the closure's type name,
/// `program::test::{{closure}}`.
fn names<M>() -> (&'static str, &'static str) {
    let path = type_name::<M>().trim_end_matches("::{{closure}}");
    path.split_once("::").unwrap_or(("", path))
}

#[allow(clippy::print_stdout, reason = "a test's figure and its failure are shown with its output")]
fn print_line(text: &str) {
    println!("{text}");
}
