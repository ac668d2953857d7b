//! Checks the help text of every command, discovering subcommands from their parent's help.

use crate::PROGRAM;
use outvote_testkit::{Stage, Terminal, ended};
use std::collections::BTreeSet;

/// What `--help` says of a command.
fn help(stage: &Stage, command: &[String]) -> String {
    let arguments: Vec<&str> = command.iter().map(String::as_str).chain(["--help"]).collect();
    let done = stage.run(&arguments);
    assert!(done.code == 0 && done.err.is_empty(), "{arguments:?}: {done:?}");
    done.out
}

/// The subcommands that a help lists, those of the laboratory among them. Only their lines are
/// indented by exactly two spaces.
fn listed(help: &str) -> Vec<String> {
    let lines = help.lines().skip_while(|line| !["Commands:", "Everyday commands:"].contains(line)).skip(1);
    let own = lines.take_while(|line| !["Arguments:", "Options:"].contains(line));
    let named = own.filter(|line| line.starts_with("  ") && !line.starts_with("   "));
    named.filter_map(|line| line.split_whitespace().next()).map(String::from).collect()
}

/// The helps of a command and of all below it.
fn walk(stage: &Stage, command: &[String], found: &mut Vec<(String, String)>) {
    let help = help(stage, command);
    for name in listed(&help).into_iter().filter(|name| name != "help") {
        walk(stage, &[command, &[name]].concat(), found);
    }
    found.push((command.join(" "), help));
}

#[test]
fn help_for_a_command_works_in_both_argument_orders() {
    let stage = Stage::new(PROGRAM);
    for name in ["chat", "bench"] {
        assert_eq!(stage.run(&["help", name]).out, help(&stage, &[name.to_owned()]));
    }
}

#[test]
fn the_help_starts_with_the_ten_everyday_commands() {
    let help = help(&Stage::new(PROGRAM), &[]);
    let (everyday, _) = help.split_once("\nSetup commands:").unwrap();
    assert_eq!(
        listed(everyday).join(" "),
        "demo chat join gather start service status doctor committee backup"
    );
    let (grouped, _) = help.split_once("\nOther commands:").unwrap();
    assert_eq!(listed(&help)[listed(grouped).len()..], ["completions", "manual", "help"]);
}

#[test]
fn every_command_shows_an_example_of_itself() {
    let mut found = Vec::new();
    walk(&Stage::new(PROGRAM), &[], &mut found);
    let names: Vec<&str> = found.iter().map(|(name, _)| name.as_str()).collect();
    for name in
        ["", "demo", "committee create", "chat", "chat send", "kv compare-and-set", "config explain", "bench"]
    {
        assert!(names.contains(&name), "the walk came by {name:?}: {names:?}");
    }
    let mut told = BTreeSet::new();
    for (name, help) in &found {
        let says = help.lines().next().unwrap().trim_end_matches('.');
        let is_own = !says.starts_with("Usage") && told.insert(says);
        assert!(is_own, "`outvote {name} --help` says what this command does, and no other: {help}");
        let example = help.split_once("Example: ").map(|(_, example)| example);
        let command = format!("outvote {name}");
        assert!(
            example.is_some_and(|example| example.contains(command.trim_end())),
            "`{command} --help` has no example of it: {help}"
        );
    }
    let all = &found.last().unwrap().1;
    // What users need comes first.
    let (first, laboratory) =
        all.split_once("\nTesting and benchmark commands").expect("a heading of its own");
    assert!(
        ["demo", "chat", "status", "doctor"].iter().all(|name| first.contains(&format!("\n  {name} "))),
        "{all}"
    );
    assert!(
        ["sim", "bench", "twins", "mutate"].iter().all(|name| laboratory.contains(&format!("\n  {name} "))),
        "{all}"
    );
    assert!(all.contains("(the default)") && all.starts_with("Honest machines outvote the liars"), "{all}");
}

#[test]
fn help_builds_nothing_if_the_laboratory_feature_is_missing() {
    // A link has no file open for writing that another test's child could inherit.
    let program = PROGRAM;
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    std::fs::hard_link(program, folder.path().join("outvote")).unwrap();
    for words in [["sim", "--help"], ["help", "bench"], ["twins", "-h"]] {
        let mut command = std::process::Command::new(folder.path().join("outvote"));
        let done = ended(command.args(words).env("CARGO", "false").output().unwrap());
        assert!(
            done.code == 0 && done.out.contains("not built yet") && done.out.contains("minutes"),
            "{done:?}"
        );
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn an_installed_program_starts_cargo_only_if_the_user_agrees() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let program = folder.path().join("outvote");
    std::fs::hard_link(PROGRAM, &program).unwrap();
    let stage = Stage::new(program.to_str().unwrap());
    // `echo` stands in for Cargo, and the variables are those of another project's tests.
    let environment = [("CARGO", "echo"), ("CARGO_MANIFEST_DIR", "another-project")];
    let arguments = ["sim", "--seeds", "1"];

    let done = ended(stage.command(&arguments).envs(environment).output().unwrap());
    assert!(done.code == 1 && done.out.is_empty(), "{done:?}");
    assert!(
        done.err.contains("`cargo run --manifest-path ") && done.err.contains("-- sim --seeds 1`"),
        "{done:?}"
    );

    for (answer, expected) in [("\r", "nothing was built"), ("y\r", "run --manifest-path")] {
        let terminal = Terminal::start_with(&stage, Some((24, 400)), &arguments, &environment);
        terminal.until_shown("Build it now");
        terminal.type_in(answer);
        terminal.until_shown(expected);
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn the_nested_cargo_does_not_inherit_the_description_of_this_package() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let program = folder.path().join("outvote");
    std::fs::hard_link(PROGRAM, &program).unwrap();
    let stage = Stage::new(program.to_str().unwrap());
    // The shell stands in for Cargo. It takes the first argument, `run`, as the name of a script.
    std::fs::write(stage.path("run"), "env").unwrap();
    let under_cargo_run = [
        ("CARGO", "sh"),
        ("CARGO_MANIFEST_DIR", env!("CARGO_MANIFEST_DIR")),
        ("CARGO_MANIFEST_PATH", "Cargo.toml"),
        ("CARGO_PKG_NAME", "outvote-cli"),
        ("OUT_DIR", "out"),
        ("CARGO_BUILD_JOBS", "1"),
    ];

    let done = ended(stage.command(&["sim"]).envs(under_cargo_run).output().unwrap());
    assert!(done.code == 0, "{}", done.err);
    let has = |prefix: &str| done.out.lines().any(|line| line.starts_with(prefix));
    assert!(has("CARGO_BUILD_JOBS=1"), "the user's settings must reach Cargo");
    for prefix in ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR="] {
        assert!(!has(prefix), "Cargo inherits {prefix}");
    }
}

#[test]
fn the_version_names_the_commit_of_a_checkout() {
    let shown = Stage::new(PROGRAM).run(&["--version"]).out;
    assert!(shown.starts_with(concat!("outvote ", env!("CARGO_PKG_VERSION"))), "{shown}");
    let mut git = std::process::Command::new("git");
    git.args(["rev-parse", "--show-prefix", "HEAD"]).current_dir(env!("CARGO_MANIFEST_DIR"));
    let checkout = git.output().ok().filter(|output| output.status.success());
    let checkout = checkout.map(|output| ended(output).out).unwrap_or_default();
    // A commit that was made after the build would differ, so only its form is checked.
    if checkout.starts_with("crates/cli/\n") {
        let commit = shown.split_once("(commit ").and_then(|(_, rest)| rest.strip_suffix(")\n"));
        assert!(commit.is_some_and(|commit| u32::from_str_radix(commit, 16).is_ok()), "{shown}");
    }
}
