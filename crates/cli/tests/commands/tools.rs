//! The commands that `outvote` passes on to `outvote-laboratory`. `cargo test` does not build that
//! program, so `cargo xtask check` runs these tests.

use crate::PROGRAM;
use crate::arguments::try_arguments;
use crate::usage::assert_usage;
use outvote_testkit::{Stage, cannot_be_done_here, ended};
use std::process::Command;

pub(crate) fn is_tool(command: &str) -> bool {
    ["attack", "bench", "growth", "mutate", "sim", "twins"].contains(&command)
}

// Faults: F-M15
#[test]
#[ignore = "run `cargo xtask check`"]
fn any_arguments_give_a_tool_a_known_exit_code() {
    try_arguments(is_tool);
}

// Faults: F-M15
#[test]
#[ignore = "run `cargo xtask check`"]
fn a_tool_rejects_invalid_numbers_before_anything_is_created() {
    let stage = Stage::new(PROGRAM);
    for arguments in [
        ["mutate", "--count", "1", "--minutes", "18446744073709551615"],
        ["twins", "--count", "1", "--minutes", "18446744073709551615"],
        ["twins", "--sample", "--count=2", "--from", "18446744073709551615"],
    ] {
        assert_usage(&stage, &arguments, &[]);
    }
    assert_eq!(std::fs::read_dir(stage.folder.path()).unwrap().count(), 0);
}

#[test]
#[ignore = "run `cargo xtask check`"]
fn measuring_on_a_memory_file_system_causes_a_warning() {
    let stage = Stage::new(PROGRAM);
    let memory = "/dev/shm";
    let kind = Command::new("stat").args(["-f", "-c", "%T", memory]).output();
    if !kind.is_ok_and(|kind| kind.stdout == b"tmpfs\n") {
        let test = "measuring_on_a_memory_file_system_causes_a_warning";
        return cannot_be_done_here(test, "a file system in memory at /dev/shm");
    }
    for command in ["bench", "attack"] {
        // With too few replicas for any cluster, nothing is measured.
        let mut command = stage.command(&[command, "--replicas", "3"]);
        let said = ended(command.env("TMPDIR", memory).output().unwrap()).err;
        assert!(said.contains("/dev/shm is in memory (tmpfs)") && said.contains("TMPDIR="), "{said}");
    }
}
