//! Every input has a size limit. Each one is given far too much here, under a memory cap.

use crate::PROGRAM;
use outvote_testkit::{Demo, Stage, ended, set_mode};
use std::fs::{self, File};
use std::io::Write as _;
use std::net::TcpListener;
use std::process::Command;

/// The cap on the program's heap, in KiB. It is smaller than [`HUGE`].
const MEMORY_KIB: u64 = 1 << 20;
/// The size of the oversized files. They are sparse, so they take no disk space.
const HUGE: u64 = 3 << 30;

/// A shell command, in which `outvote` is the program, and words that its error must contain.
const ARGUMENTS: [(&str, &str); 26] = [
    ("outvote chat import huge --room a", "not a text file"),
    ("outvote chat import huge.json --room a", "256 MiB"),
    ("outvote chat import huge.log --room a", "256 MiB"),
    ("outvote chat import - --room a </dev/zero", "not a text file"),
    ("yes | outvote chat import - --room a", "256 MiB"),
    ("yes '[10:00] <a> b' | head -n 500001 | outvote chat import - --room a", "500000 messages"),
    ("yes 'no log' | head -n 9000000 | outvote chat import - --room a", "no message could be read"),
    ("outvote chat send lobby - </dev/zero", "16384"),
    ("outvote chat reply lobby 0 - </dev/zero", "16384"),
    ("outvote chat send lobby --file huge", "100 MiB"),
    ("outvote chat send lobby --original /dev/zero", "100 MiB"),
    ("outvote receipt verify huge --committee demo/committee.toml", "longer than"),
    ("outvote receipt verify /dev/zero --committee demo/committee.toml", "longer than"),
    ("outvote receipt verify numbers.json --committee demo/committee.toml", "JSON values"),
    ("outvote receipt verify small --committee huge", "longer than"),
    ("outvote receipt get --of huge", "longer than"),
    ("outvote evidence verify huge --committee demo/committee.toml", "longer than"),
    ("outvote evidence verify numbers.json --committee demo/committee.toml", "JSON values"),
    ("outvote evidence verify small --committee /dev/zero", "longer than"),
    ("outvote committee create --file new.toml huge huge huge huge", "longer than"),
    ("outvote snapshot verify huge", "snapshot"),
    ("outvote snapshot verify /dev/zero", "snapshot"),
    ("outvote snapshot restore huge --home net/replica-0", "snapshot"),
    (
        "outvote snapshot request -o new.snapshot && outvote snapshot save --home net/replica-0 -o new.snapshot --signed huge",
        "longer than",
    ),
    ("outvote testnet -o next --from huge", "snapshot"),
    ("outvote kv put key \"$(head -c 100000 /dev/zero | tr '\\0' x)\"", "68 KiB"),
];

/// A file that the program keeps, a command that reads it, and words that its error must contain.
const KEPT_FILES: [(&str, &str, &str); 7] = [
    ("net/replica-0/config/config.toml", "outvote start --home net/replica-0", "longer than"),
    ("net/replica-0/config/committee.toml", "outvote start --home net/replica-0", "longer than"),
    ("net/replica-0/keys/consensus.key", "outvote start --home net/replica-0", "consensus.key"),
    ("demo/committee.toml", "outvote chat rooms", "longer than"),
    ("demo/client/identities/ada.key", "outvote chat register ada", "ada.key"),
    ("demo/client/import/nicks.json", "outvote chat import small --room a --public", "longer than"),
    ("demo/client/import/unfinished.json", "outvote chat import small --room a --public", "longer than"),
];

/// Creates a private file of [`HUGE`] bytes that begins with `start`.
fn make_huge(stage: &Stage, name: &str, start: &str) {
    let mut file = File::create(stage.path(name)).unwrap();
    file.write_all(start.as_bytes()).unwrap();
    file.set_len(HUGE).unwrap();
    set_mode(&stage.path(name), 0o600);
}

/// Describes how the command failed to refuse its input, if it did.
fn fault(stage: &Stage, command: &str, words: &str) -> Option<String> {
    let script = format!("outvote() {{ \"$0\" \"$@\"; }}; ulimit -d {MEMORY_KIB}; {command}");
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, PROGRAM]).current_dir(stage.folder.path()).env("OUTVOTE_HOME", "demo");
    let done = ended(shell.output().unwrap());
    let is_refused = [1, 2].contains(&done.code) && done.err.contains(words) && !done.err.contains("memory");
    (!is_refused).then(|| format!("{command}: exit code {}: {:.300}", done.code, done.err))
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
#[cfg_attr(target_os = "linux", ignore = "slow")]
fn every_oversized_input_is_refused_within_a_memory_cap() {
    let demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    let stage = &demo.stage;
    // With its port taken, a replica that accepts a file by mistake exits instead of running on.
    let _port = TcpListener::bind(("127.0.0.1", stage.testnet("net") + 100)).unwrap();
    demo.done(&["chat", "register", "ada"]);
    fs::create_dir(stage.path("demo/client/import")).unwrap();
    fs::write(stage.path("small"), "[10:00] <ada> hello\n").unwrap();
    // Within the size limit, but many times larger as a tree of JSON values.
    fs::write(stage.path("numbers.json"), format!("{{\"a\":[{}[0]]}}", "[0],".repeat(7 << 20))).unwrap();
    make_huge(stage, "huge", "");
    make_huge(stage, "huge.json", &format!("{{\"messages\":[{}", "{\"time_us\":1},".repeat(30_000)));
    make_huge(stage, "huge.log", &"[10:00] <ada> hello\n".repeat(30_000));

    let mut faults: Vec<_> =
        ARGUMENTS.iter().filter_map(|(command, words)| fault(stage, command, words)).collect();
    for (file, command, words) in KEPT_FILES {
        let was_there = fs::rename(stage.path(file), stage.path("original")).is_ok();
        make_huge(stage, file, "");
        faults.extend(fault(stage, command, words).map(|fault| format!("{file}: {fault}")));
        fs::remove_file(stage.path(file)).unwrap();
        if was_there {
            fs::rename(stage.path("original"), stage.path(file)).unwrap();
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
