//! An exhaustive crash test of the production storage code. A simulated disk records every I/O
//! operation of a short workload. Power is cut before each operation in turn, and every small
//! subset of the unsynced writes is allowed to survive. The production code must then open the
//! result in a valid state.
//!
//! The test `crash_points` runs a part of this search in CI. The example `crash_points` runs all of
//! it, which can take hours.
#![allow(dead_code, unreachable_pub, reason = "each user takes a part")]

pub mod flips;
pub mod judged;
pub mod log;
mod shared_disk;
pub mod state;
pub mod tour;

pub use shared_disk::SharedDisk;

use judged::{Judged, fingerprint};
use outvote_storage::{Crash, Fault, Piece, PieceKind, SimDisk, StorageError};
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;

/// A program that keeps something on a disk, and the model of what it must keep.
pub trait Subject: Sized {
    /// What can be asked of it.
    type Step: Copy + Debug + 'static;
    /// What was asked, and what was acknowledged.
    type Model: Clone + Hash;
    /// Its name on the command line.
    const NAME: &'static str;
    /// All that can be asked of it.
    const STEPS: &'static [Self::Step];
    /// Whether each crash of a recovery is worth its time as well.
    const CRASHES_RECOVERY: bool;

    /// Puts something durable on an empty disk.
    fn base(disk: &SharedDisk) -> Self::Model;
    /// The real recovery.
    fn open(disk: &SharedDisk) -> Result<Self, StorageError>;
    /// Runs a step; what it acknowledges goes into the model.
    fn run(&mut self, model: &mut Self::Model, step: Self::Step) -> Result<(), StorageError>;
    /// What was found is legal; the model then holds just that.
    fn check(&self, model: &mut Self::Model) -> Result<(), String>;
}

/// How much is tried.
#[derive(Debug, Clone, Copy, Hash)]
pub struct Depth {
    /// Steps of a workload at most.
    pub steps: usize,
    /// Unsynced changes of which all subsets are tried.
    pub subset_changes: u64,
    /// Random choices for each sector at each point; they rise with the round.
    pub coins: u64,
    /// Of so many choices, at one the recovery is interrupted at each of its operations as well.
    pub recoveries_every: usize,
    /// Every so many workloads one is tried.
    pub every: usize,
    /// Which round of a long run this is.
    pub round: u64,
}

/// What has been tried.
#[derive(Debug, Clone, Copy, Default)]
pub struct Count {
    /// Workloads.
    pub workloads: u64,
    /// Crash points: an operation at which the power went, and a choice of what survived.
    pub points: u64,
    /// Different disks that were left, each recovered from once.
    pub disks: u64,
}

impl Count {
    /// Both together.
    pub fn add(&mut self, other: &Self) {
        self.workloads += other.workloads;
        self.points += other.points;
        self.disks += other.disks;
    }
}

/// All workloads of up to so many steps, short ones first.
pub fn workloads<S: Subject>(steps: usize) -> Vec<Vec<S::Step>> {
    let mut all: Vec<Vec<S::Step>> = vec![vec![]];
    let mut last = all.clone();
    for _ in 0..steps {
        let longer = |workload: &Vec<S::Step>| {
            S::STEPS.iter().map(|step| [workload.as_slice(), &[*step]].concat()).collect::<Vec<_>>()
        };
        last = last.iter().flat_map(longer).collect();
        all.extend(last.clone());
    }
    all
}

/// What may be left of the unsynced changes.
#[derive(Debug, Clone, Copy)]
pub enum Left {
    /// One of the disk's own choices.
    Choice(Crash),
    /// All contents and lengths, but no name: the folder was never synced (F-S28).
    ContentsOnly,
    /// All names, but no content: files are there and empty.
    NamesOnly,
    /// All sectors of this change, but not the new length, and nothing else.
    SectorsOnly(u64),
}

impl Left {
    /// The power goes, and this is what is left.
    pub fn apply(self, disk: &mut SimDisk) {
        disk.clear_faults();
        match self {
            Self::Choice(crash) => disk.crash(crash),
            Self::ContentsOnly => disk.crash_with(|piece| piece.kind != PieceKind::Name),
            Self::NamesOnly => disk.crash_with(|piece| piece.kind == PieceKind::Name),
            Self::SectorsOnly(change) => disk.crash_with(|piece: &Piece| {
                piece.change == change && matches!(piece.kind, PieceKind::Sector(_))
            }),
        }
    }
}

/// Nothing, all, every prefix, every subset of the first few, every torn write, names without
/// contents and the other way round, and coins.
pub fn choices(disk: &SimDisk, depth: &Depth) -> Vec<Left> {
    let count = disk.unsynced_changes();
    let mut all = vec![Crash::LoseAll, Crash::KillProcess];
    all.extend((1..=count).map(Crash::Prefix));
    all.extend((1..1_u64 << count.min(depth.subset_changes)).map(Crash::Subset));
    for change in 0..count {
        // Torn at each of the first sectors, and at pages of 4 KiB.
        all.extend(
            [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 16, 24].map(|sectors| Crash::Torn { change, sectors }),
        );
    }
    let first = depth.round * depth.coins;
    all.extend((first..first + depth.coins).map(Crash::Random));
    let mut all: Vec<Left> = all.into_iter().map(Left::Choice).collect();
    all.extend([Left::ContentsOnly, Left::NamesOnly]);
    all.extend((0..count).map(Left::SectorsOnly));
    all
}

/// Where a run went wrong, with what plays it again.
#[derive(Debug)]
pub struct Failure(pub String);

/// Tries all crash points of one workload, but for what was judged already.
pub fn crash_workload<S: Subject>(
    number: usize,
    workload: &[S::Step],
    depth: &Depth,
    judged: &Judged,
    count: &mut Count,
) -> Result<(), Failure> {
    let start = SharedDisk::of(SimDisk::new());
    let model = S::base(&start);
    let start = start.copy();
    for stop_after in 0.. {
        let mut model = model.clone();
        let disk = SharedDisk::of(start.clone());
        let mut subject = S::open(&disk).map_err(|error| Failure(error.to_string()))?;
        let before = disk.operations();
        disk.fail_in(stop_after, Fault::Stop);
        // What a store writes when it ends belongs to the crash as well.
        let _ = workload.iter().try_for_each(|step| subject.run(&mut model, *step));
        drop(subject);
        let disk = disk.copy();
        // A workload that begins alike has come to the very same, and so has each of its crashes.
        let moment = fingerprint((S::NAME, depth, &model, &disk));
        if let Some(points) = judged.points(moment) {
            count.points += points;
        } else {
            let earlier = count.points;
            crash::<S>(&disk, &model, depth, judged, count).map_err(|what| {
                let point = format!("workload {workload:?}, power gone at operation {stop_after}");
                Failure(format!("{what}\n  {point}\n  again: {AGAIN} {} {number} {}", S::NAME, depth.round))
            })?;
            judged.add(moment, count.points - earlier);
        }
        if disk.operations() <= before + stop_after {
            break;
        }
    }
    count.workloads += 1;
    Ok(())
}

/// The power is gone: all that may be left is recovered from.
fn crash<S: Subject>(
    disk: &SimDisk,
    model: &S::Model,
    depth: &Depth,
    judged: &Judged,
    count: &mut Count,
) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    for (place, left) in choices(disk, depth).into_iter().enumerate() {
        let mut left_disk = disk.clone();
        left.apply(&mut left_disk);
        count.points += 1;
        // Another choice may have left the very same disk.
        if seen.insert(fingerprint(&left_disk)) {
            let is_interrupted = S::CRASHES_RECOVERY && place % depth.recoveries_every == 0;
            recover::<S>(left_disk, model, is_interrupted, judged, count)
                .map_err(|what| format!("{what}\n  left is choice {place}, {left:?}"))?;
        }
    }
    Ok(())
}

/// What plays a workload again, followed by its subject, number and round.
const AGAIN: &str =
    "cargo build --release --workspace --example crash_points && target/release/examples/crash_points again";

/// Opens what is left, checks it, and continues with it, even if the recovery itself is interrupted
/// at each of its operations.
fn recover<S: Subject>(
    disk: SimDisk,
    model: &S::Model,
    is_interrupted: bool,
    judged: &Judged,
    count: &mut Count,
) -> Result<(), String> {
    for stop_after in 0.. {
        let shared = SharedDisk::of(disk.clone());
        shared.fail_in(stop_after, Fault::Stop);
        if !is_interrupted || S::open(&shared).map(drop).is_ok() {
            break;
        }
        for crash in [Crash::LoseAll, Crash::Random(stop_after)] {
            let mut disk = shared.copy();
            disk.clear_faults();
            disk.crash(crash);
            settle_once::<S>(disk, model, judged, count)?;
            count.points += 1;
        }
    }
    settle_once::<S>(disk, model, judged, count)
}

/// Settles what was not settled before, with the same disk and the same to be expected of it.
fn settle_once<S: Subject>(
    disk: SimDisk,
    model: &S::Model,
    judged: &Judged,
    count: &mut Count,
) -> Result<(), String> {
    let found = fingerprint((S::NAME, model, &disk));
    if judged.points(found).is_none() {
        settle::<S>(disk, &mut model.clone())?;
        count.disks += u64::from(judged.add(found, 0));
    }
    Ok(())
}

/// What is left is found to be legal, works on, and is found again as it was left.
fn settle<S: Subject>(disk: SimDisk, model: &mut S::Model) -> Result<(), String> {
    let disk = SharedDisk::of(disk);
    let mut subject = S::open(&disk).map_err(|error| format!("what a crash left is refused: {error}"))?;
    subject.check(model)?;
    for step in S::STEPS {
        subject.run(model, *step).map_err(|error| format!("after the recovery {step:?} fails: {error}"))?;
    }
    drop(subject);
    let mut disk = disk.copy();
    disk.crash(Crash::LoseAll);
    let subject = S::open(&SharedDisk::of(disk));
    subject.map_err(|error| format!("a second opening is refused: {error}"))?.check(model)
}

/// Every operation of a workload fails once in this way; after the first failure nothing is tried
/// again.
pub fn fail_workload<S: Subject>(
    workload: &[S::Step],
    fault: &Fault,
    judged: &Judged,
    count: &mut Count,
) -> Result<(), Failure> {
    let start = SharedDisk::of(SimDisk::new());
    let model = S::base(&start);
    let start = start.copy();
    for fail_after in 0.. {
        let mut model = model.clone();
        let disk = SharedDisk::of(start.clone());
        let mut subject = S::open(&disk).map_err(|error| Failure(error.to_string()))?;
        let before = disk.operations();
        disk.fail_in(fail_after, fault.clone());
        let tried = fail_steps(&mut subject, &disk, &mut model, workload);
        drop(subject);
        let mut left = disk.copy();
        left.clear_faults();
        let tried = tried.and_then(|()| {
            [Crash::LoseAll, Crash::KillProcess, Crash::Random(fail_after)].into_iter().try_for_each(
                |crash| {
                    let mut left = left.clone();
                    left.crash(crash);
                    count.points += 1;
                    settle_once::<S>(left, &model, judged, count)
                },
            )
        });
        tried.map_err(|what| {
            Failure(format!("{what}\n  {} {workload:?}, operation {fail_after}: {fault:?}", S::NAME))
        })?;
        if disk.operations() <= before + fail_after {
            break;
        }
    }
    count.workloads += 1;
    Ok(())
}

/// After the first failure every step gives the same error, and asks nothing of the disk.
fn fail_steps<S: Subject>(
    subject: &mut S,
    disk: &SharedDisk,
    model: &mut S::Model,
    workload: &[S::Step],
) -> Result<(), String> {
    let mut failed: Option<(StorageError, u64)> = None;
    for step in workload.iter().chain(S::STEPS) {
        match (subject.run(model, *step), &failed) {
            (Ok(()), None) => {}
            (Err(error), None) => failed = Some((error, disk.operations())),
            (Ok(()), Some((error, _))) => return Err(format!("{step:?} works after {error}")),
            (Err(again), Some((error, operations))) => {
                if again != *error || disk.operations() != *operations {
                    return Err(format!("after {error} the disk was asked again, or it says {again}"));
                }
            }
        }
    }
    Ok(())
}
