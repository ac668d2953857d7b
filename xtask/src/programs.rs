//! Builds all test programs with one Cargo command and then runs them directly, so that programs
//! that mostly wait can share the CPU with others.

use crate::process::{Finished, capture, cargo, command};
use crate::tree::Tree;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError, mpsc};
use std::thread;
use std::time::Instant;

/// The programs that take longest. They start first, so that none runs alone at the end.
const LONGEST: [&str; 3] = [
    "laboratory tests/networks/main.rs",
    "laboratory tests/laboratory/main.rs",
    "cli tests/commands/main.rs",
];

/// A built test program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// The crate's directory, in which its tests run.
    pub folder: PathBuf,
    /// The source file, relative to that directory, such as `tests/disks.rs`.
    pub source: String,
    /// The executable.
    pub path: PathBuf,
    /// If not empty, only the tests whose names contain one of these texts run, ignored or not.
    pub filters: &'static [&'static str],
}

impl Program {
    /// Returns a display name, such as `cli tests/bench.rs`.
    #[must_use]
    pub fn name(&self) -> String {
        let folder = self.folder.file_name().unwrap_or_default().to_string_lossy();
        format!("{folder} {}", self.source)
    }
}

/// The output and duration of one test program.
pub(crate) struct ProgramRun {
    pub(crate) program: Program,
    pub(crate) output: Result<Finished, String>,
    pub(crate) seconds: f64,
}

/// Builds the test programs that these arguments of `cargo test` select, with the binaries that
/// they start.
pub(crate) fn build(tree: &Tree, selection: &[&str]) -> Result<Vec<Program>, String> {
    let mut build = cargo(tree, &["test", "--workspace", "--release", "--no-run"]);
    let finished = capture(build.args(["--message-format", "json-render-diagnostics"]).args(selection))?;
    if !finished.success {
        return Err(format!("the tests cannot be built\n{}", finished.stderr));
    }
    Ok(programs_in(&finished.stdout))
}

/// Extracts the test programs from Cargo's JSON output.
#[must_use]
pub fn programs_in(messages: &str) -> Vec<Program> {
    let read = |line: &str| {
        let message: Value = serde_json::from_str(line).ok()?;
        let is_test = message.get("profile")?.get("test")?.as_bool()?;
        let path = message.get("executable")?.as_str().filter(|_| is_test)?;
        let folder = Path::new(message.get("manifest_path")?.as_str()?).parent()?;
        let source = Path::new(message.get("target")?.get("src_path")?.as_str()?);
        let source = source.strip_prefix(folder).unwrap_or(source).to_string_lossy().into_owned();
        Some(Program { folder: folder.into(), source, path: path.into(), filters: &[] })
    };
    messages.lines().filter_map(read).collect()
}

/// Sorts the longest programs to the front.
pub fn sort_longest_first(programs: &mut [Program]) {
    let rank = |program: &Program| LONGEST.iter().position(|name| *name == program.name());
    programs.sort_by_key(|program| rank(program).unwrap_or(LONGEST.len()));
}

/// Runs the programs, at most `concurrency` at a time, and passes each result to the callback.
pub(crate) fn run_programs(
    mut programs: Vec<Program>,
    concurrency: usize,
    on_finished: impl FnMut(ProgramRun),
) {
    // These programs share the machine or measure time, so they get only one thread per core.
    let threads = thread::available_parallelism().map_or(1, usize::from);
    sort_longest_first(&mut programs);
    let waiting = Mutex::new(programs.into_iter());
    let next = || waiting.lock().unwrap_or_else(PoisonError::into_inner).next();
    let (done, all) = mpsc::channel();
    thread::scope(|scope| {
        for _ in 0..concurrency {
            let (done, next) = (done.clone(), &next);
            scope.spawn(move || {
                while let Some(program) = next() {
                    let start = Instant::now();
                    let mut tests = command(&program.folder, &program.path, program.filters);
                    tests.args((!program.filters.is_empty()).then_some("--include-ignored"));
                    tests.env("RUST_TEST_THREADS", threads.to_string());
                    // Cargo would set this variable too.
                    let output = capture(tests.env("CARGO_MANIFEST_DIR", &program.folder));
                    // The receiver outlives all workers.
                    let _ = done.send(ProgramRun { program, output, seconds: start.elapsed().as_secs_f64() });
                }
            });
        }
        drop(done);
        all.iter().for_each(on_finished);
    });
}
