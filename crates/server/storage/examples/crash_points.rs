//! All crash points of all workloads of up to three steps, on the real storage code and all cores,
//! for as long as is wanted; each round loses other sectors. Lines of progress say what is done,
//! and with which words a later run goes on from there.
//!
//! ```text
//! cargo build --release --workspace --example crash_points
//! target/release/examples/crash_points --minutes 60
//! target/release/examples/crash_points --minutes 60 --from state 123 4
//! target/release/examples/crash_points again log 123 4
//! target/release/examples/crash_points flips
//! ```
#![allow(clippy::unwrap_used, reason = "a test program stops at the first surprise")]
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "it talks to whoever runs it")]

#[path = "../tests/storage/harness/mod.rs"]
mod harness;

use harness::flips::{
    all_bits, flip, judge_log, judge_state, log_sample, quieten_the_database, state_sample,
};
use harness::judged::Judged;
use harness::log::LogSubject;
use harness::state::StateSubject;
use harness::tour::crash_all;
use harness::{Count, Depth, Failure, Subject, crash_workload, workloads};
use outvote_storage::Disk as _;
use std::process::ExitCode;
use std::time::{Duration, Instant};

const USAGE: &str = "crash_points [--minutes M] [--from SUBJECT WORKLOAD ROUND]
crash_points again SUBJECT WORKLOAD ROUND
crash_points flips
where SUBJECT is log, state or large-state";
/// How often a line of progress is printed.
const PROGRESS: Duration = Duration::from_secs(10);

// Faults: F-S04, F-S05, F-S06, F-S19, F-S22, F-S28
fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let result = match words.as_slice() {
        ["flips"] => flip_all(),
        ["again", place @ ..] => place_of(place).and_then(again),
        ["--minutes", minutes, rest @ ..] => match minutes.parse::<u64>() {
            Ok(minutes) => run(Duration::from_secs(minutes * 60), rest),
            Err(_) => Err(usage()),
        },
        rest => run(Duration::ZERO, rest),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(Failure(what)) => {
            eprintln!("FAILED: {what}");
            ExitCode::FAILURE
        }
    }
}

/// A subject's place in [`SUBJECTS`], a workload and a round.
type Trial = (usize, usize, u64);
/// Tries the workloads of a subject from one on, or that one alone, in a round.
type Try = fn(Instant, &Judged, usize, u64) -> Result<Count, Failure>;

/// In the order of a run: their names, all workloads from one on, one alone.
const SUBJECTS: [(&str, Try, Try); 3] = [
    (LogSubject::NAME, tour::<LogSubject>, one::<LogSubject>),
    (StateSubject::<true>::NAME, tour::<StateSubject<true>>, one::<StateSubject<true>>),
    (StateSubject::<false>::NAME, tour::<StateSubject<false>>, one::<StateSubject<false>>),
];

fn usage() -> Failure {
    Failure(USAGE.to_owned())
}

fn place_of(words: &[&str]) -> Result<Trial, Failure> {
    let [subject, workload, round] = words else { return Err(usage()) };
    let subject = SUBJECTS.iter().position(|(name, ..)| name == subject);
    match (subject, workload.parse(), round.parse()) {
        (Some(subject), Ok(workload), Ok(round)) => Ok((subject, workload, round)),
        _ => Err(usage()),
    }
}

const fn depth(round: u64) -> Depth {
    Depth { steps: 3, subset_changes: 6, coins: 8, recoveries_every: 1, every: 1, round }
}

/// To the end of the first round at least, and more until the time is over.
fn run(time: Duration, from: &[&str]) -> Result<(), Failure> {
    let (mut subject, mut workload, first) = match from {
        [] => (0, 0, 0),
        ["--from", place @ ..] => place_of(place)?,
        _ => return Err(usage()),
    };
    let start = Instant::now();
    let judged = Judged::default();
    for round in first.. {
        for (name, tour, _) in &SUBJECTS[subject..] {
            let count = tour(start, &judged, workload, round)?;
            println!("{} s: round {round}, {name} is done: {count:?}", start.elapsed().as_secs());
            workload = 0;
        }
        subject = 0;
        if start.elapsed() >= time {
            break;
        }
    }
    Ok(())
}

fn tour<S: Subject<Step: Sync>>(
    start: Instant,
    judged: &Judged,
    first: usize,
    round: u64,
) -> Result<Count, Failure> {
    let all = workloads::<S>(depth(round).steps);
    let mut said = Instant::now();
    let of = all.len();
    let name = S::NAME;
    crash_all::<S>(&all, first, &depth(round), judged, |next, count| {
        if said.elapsed() >= PROGRESS && next < of {
            said = Instant::now();
            let seconds = start.elapsed().as_secs();
            let Count { points, disks, .. } = count;
            println!(
                "{seconds} s: round {round}, {name}: {next} of {of} workloads, {points} points, \
                 {disks} disks (to go on later: --from {name} {next} {round})"
            );
        }
    })
}

fn again((subject, workload, round): Trial) -> Result<(), Failure> {
    let (.., one) = SUBJECTS[subject];
    one(Instant::now(), &Judged::default(), workload, round).map(|count| println!("{count:?}, all legal"))
}

fn one<S: Subject>(_: Instant, judged: &Judged, number: usize, round: u64) -> Result<Count, Failure> {
    let all = workloads::<S>(depth(round).steps);
    let workload = all.get(number).ok_or_else(|| Failure(format!("there are {} workloads", all.len())))?;
    println!("{workload:?}");
    let mut count = Count::default();
    crash_workload::<S>(number, workload, &depth(round), judged, &mut count)?;
    Ok(count)
}

// Faults: F-S07, F-S08, F-S20
/// Every bit of a small log and of a small database.
fn flip_all() -> Result<(), Failure> {
    quieten_the_database();
    let sample = log_sample();
    for file in sample.0.list().unwrap() {
        println!("{file}: {:?}", flip(&sample, &file, all_bits(&sample.0, &file), judge_log)?);
    }
    let sample = state_sample();
    let end = all_bits(&sample.0, "state").end;
    let said = Instant::now();
    let bits = || {
        all_bits(&sample.0, "state").inspect(|bit| {
            if bit % 200_000 == 0 {
                println!("{} s: state, bit {bit} of {end}", said.elapsed().as_secs());
            }
        })
    };
    println!("state: {:?}", flip(&sample, "state", bits(), judge_state::<true>)?);
    println!("large state: {:?}", flip(&sample, "state", bits(), judge_state::<false>)?);
    Ok(())
}
