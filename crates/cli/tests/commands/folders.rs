//! Tests unusual directories: empty mount points, symbolic links, odd names, `~`, an empty
//! environment variable, and read-only directories.

use crate::PROGRAM;
use outvote_testkit::{
    Ended, Running, Stage, assert_mode, cannot_be_done_here, ended, free_ports, os_string, set_mode, symlink,
};
use std::ffi::OsStr;
use std::fs;
use std::process::Command;

/// Whom systems give nothing to.
const NOBODY: u32 = 65534;

fn testnet(stage: &Stage, folder: impl AsRef<OsStr>) -> Ended {
    let mut command = stage.command(&["testnet", "--starting-port", &free_ports().to_string(), "-o"]);
    ended(command.arg(folder).output().unwrap())
}

fn succeeds(done: &Ended) {
    assert_eq!(done.code, 0, "{done:?}");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_directory_with_only_file_system_entries_counts_as_empty() {
    let stage = Stage::new(PROGRAM);
    for name in ["disk/lost+found", "ben/data/lost+found", "volume/.snapshot", "elsewhere", "here"] {
        fs::create_dir_all(stage.path(name)).unwrap();
    }
    symlink(stage.path("elsewhere"), stage.path("link"));
    for folder in ["disk", "volume", "link", "new/and/below"] {
        let home = format!("{folder}/ada");
        succeeds(&testnet(&stage, folder));
        assert_eq!(fs::read_dir(stage.path(folder)).unwrap().filter(is_home).count(), 4);
        succeeds(&stage.run(&["init", "--home", &home, "--address", "127.0.0.1:4100"]));
    }
    assert!(stage.path("elsewhere/committee.toml").exists(), "the link stays one");
    let mut inside = stage.command(&["testnet", "-o", "."]);
    succeeds(&ended(inside.current_dir(stage.path("here")).output().unwrap()));

    // A disk for the data alone.
    succeeds(&stage.run(&["init", "--home", "ben", "--address", "127.0.0.1:4100"]));

    fs::write(stage.path("disk/diary.txt"), "").unwrap();
    fs::remove_file(stage.path("disk/committee.toml")).unwrap();
    let used = testnet(&stage, "disk");
    assert!(used.code == 2 && used.err.contains("is not empty"), "{used:?}");
    symlink(stage.path("unplugged"), stage.path("lost"));
    let lost = testnet(&stage, "lost");
    assert!(lost.code == 1 && lost.err.contains("unplugged, which does not exist"), "{lost:?}");
}

fn is_home(entry: &Result<fs::DirEntry, std::io::Error>) -> bool {
    entry.as_ref().unwrap().file_name().as_encoded_bytes().starts_with(b"replica-")
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_failed_command_leaves_no_key_behind_and_succeeds_once_there_is_space() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let init = ["init", "--home", "new/ada", "--address", "127.0.0.1:4100"];
    let testnet = ["testnet", "-o", "net", "--starting-port", &port];
    let demo = ["demo", "--home", "net", "--port", &port];
    let left = || fs::read_dir(stage.folder.path()).unwrap().count();
    for arguments in [&init[..], &testnet, &demo] {
        // Blocks of files: none, then too few for what comes later.
        for blocks in ["0", "2"] {
            let mut shell = Command::new("sh");
            shell.args(["-c", &format!("trap '' XFSZ; ulimit -f {blocks}; exec \"$0\" \"$@\"")]);
            shell.arg(PROGRAM).args(arguments).current_dir(stage.folder.path());
            let done = ended(shell.env_remove("OUTVOTE_HOME").output().unwrap());
            assert!(done.code == 1 || done.code == 2, "{arguments:?}: {done:?}");
            assert_eq!(left(), 0, "{arguments:?} left something: {done:?}");
        }
    }
    for arguments in [&init[..], &testnet] {
        let full = fs::File::options().write(true).open("/dev/full").unwrap();
        let done = ended(stage.command(arguments).stdout(full).output().unwrap());
        assert!(done.code == 1 && left() == 0, "nobody was told of these keys: {done:?}");
    }
    // A killed process could not clean up.
    for half in ["net/replica-0/keys", "net/replica-1", "new/ada/keys"] {
        fs::create_dir_all(stage.path(half)).unwrap();
    }
    for folder in ["net", "new/ada"] {
        fs::write(stage.path(folder).join(".outvote-unfinished"), "").unwrap();
    }
    succeeds(&stage.run(&testnet));
    succeeds(&stage.run(&init));
    let public = stage.run(&[&init[..], &["--again"]].concat());
    let again = stage.run(&[&init[..], &["--again"]].concat());
    assert!(public.code == 0 && public.out == again.out, "the public part can be had once more: {public:?}");
    // Killed when all of it was there: whoever is told of the keys all the same uses them.
    fs::write(stage.path("new/ada/.outvote-unfinished"), "").unwrap();
    succeeds(&stage.run(&[&init[..], &["--again"]].concat()));
    assert_eq!(stage.run(&init).code, 2, "keys in use are never taken for half of something");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn suggested_commands_are_quoted_for_any_directory_name() {
    let stage = Stage::new(PROGRAM);
    for name in [&b"a $HOME of `mine`"[..], b"it's \"here\"", b"caf\xe9", b"caf\xc3\xa9", b"~"] {
        let folder = stage.folder.path().join(os_string(name));
        let done = testnet(&stage, &folder);
        succeeds(&done);
        let pasted = done.out.lines().last().unwrap().replace("outvote start --home", "printf %s");
        let said = Command::new("bash").args(["-c", &pasted]).output().unwrap();
        let home = folder.join("replica-3");
        assert_eq!(os_string(&said.stdout), home.as_os_str(), "{pasted}");
        let mut show = stage.command(&["config", "check", "--output", "json", "--home"]);
        succeeds(&ended(show.arg(&folder).output().unwrap()));
        let key = home.join("keys/link.key");
        set_mode(&key, 0o644);
        let mut start = stage.command(&["start", "--home"]);
        let refused = ended(start.arg(&home).output().unwrap()).err;
        let cure = &refused[refused.find("chmod 600").unwrap()..refused.find("`. Anyone").unwrap()];
        assert!(Command::new("bash").args(["-c", cure]).status().unwrap().success(), "{cure}");
        assert_mode(&key, 0o600);
    }
}

#[test]
fn an_empty_variable_counts_as_unset_and_a_tilde_expands_to_the_home_directory() {
    let stage = Stage::new(PROGRAM);
    stage.testnet("outvote-demo");
    let check = |variables: &[(&str, &str)], arguments: &[&str]| {
        let mut command = stage.command(&[&["config", "show"][..], arguments].concat());
        ended(command.env("HOME", stage.folder.path()).envs(variables.iter().copied()).output().unwrap())
    };
    let several = check(&[("OUTVOTE_HOME", "")], &[]);
    assert!(several.err.contains("outvote-demo contains several replicas"), "{several:?}");
    let home = "~/outvote-demo/replica-0";
    let shown = check(&[("OUTVOTE_HOME", home), ("OUTVOTE_TIMEOUTS__VIEW_MS", "")], &[]);
    assert!(shown.code == 0 && shown.out.contains("view_ms = 500"), "{shown:?}");
    succeeds(&check(&[], &[&format!("--home={home}")]));
}

/// If this is root, whom no file mode stops, gives a directory to another user. Returns the command
/// prefix that runs the program as the directory's owner.
fn given_away(stage: &Stage, folder: &str) -> Option<Vec<String>> {
    if !outvote_util::os::is_root() {
        return Some(Vec::new());
    }
    set_mode(stage.folder.path(), 0o755);
    let owner = format!("{NOBODY}:{NOBODY}");
    assert!(Command::new("chown").args(["-R", &owner]).arg(stage.path(folder)).status().unwrap().success());
    let who = ["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups"].map(String::from);
    let can = Command::new(&who[0]).args(&who[1..]).arg(PROGRAM).arg("--version").output();
    can.is_ok_and(|can| can.status.success()).then(|| who.to_vec())
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_replica_starts_from_a_read_only_configuration_and_keeps_its_application() {
    let stage = Stage::new(PROGRAM);
    succeeds(&testnet(&stage, "net"));
    let home = "net/replica-0";
    let Some(who) = given_away(&stage, home) else {
        let test = "a_replica_starts_from_a_read_only_configuration_and_keeps_its_application";
        return cannot_be_done_here(test, "a program that its other users may run");
    };
    set_mode(&stage.path(home).join("config"), 0o555);
    let start = |arguments: &[&str]| {
        let words = who.iter().map(String::as_str).chain([PROGRAM, "start"]);
        let words: Vec<&str> =
            words.chain(["--with-parent", "--home", home]).chain(arguments.iter().copied()).collect();
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).current_dir(stage.folder.path()).env_remove("OUTVOTE_HOME");
        command
    };
    Running::of(start(&["--app", "kv"]), &stage, home).says(&["serves http"]);
    Running::of(start(&[]), &stage, home).says(&["serves http"]);
    let other = ended(start(&["--app", "chat"]).output().unwrap());
    assert!(other.code == 2 && other.err.contains("runs the application kv, not chat"), "{other:?}");
    set_mode(&stage.path(home).join("config"), 0o755);
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn doctor_checks_a_replica_as_its_owner_even_when_run_by_root() {
    use std::os::unix::fs::chown;
    let test = "doctor_checks_a_replica_as_its_owner_even_when_run_by_root";
    let stage = Stage::with_testnet(PROGRAM, "net");
    let key = stage.path("net/replica-0/keys/link.key");
    if chown(&key, Some(NOBODY), None).is_err() {
        return cannot_be_done_here(test, "a user who is root");
    }
    let doctor = |home: &str| stage.run(&["doctor", "--home", home]).out;
    let mixed = doctor("net/replica-0");
    assert!(mixed.contains("FAIL  replica-0: link key") && mixed.contains("sudo -u '#65534'"), "{mixed}");
    let _ = given_away(&stage, "net");
    let found = doctor("net/replica-0");
    assert!(found.contains("ok    replica-0: keys") && !found.contains("chown"), "{found}");
    let start = stage.start_and_fail("net/replica-0");
    assert!(start.code == 2 && start.err.contains("run the command as the owner"), "{start:?}");
}

#[test]
fn git_neither_adds_nor_cleans_a_directory_with_keys() {
    let stage = Stage::new(PROGRAM);
    let git = |words: &[&str]| {
        let done =
            std::process::Command::new("git").args(words).current_dir(stage.path("")).output().unwrap();
        assert!(done.status.success(), "{done:?}");
        String::from_utf8(done.stdout).unwrap()
    };
    git(&["init", "--quiet"]);
    stage.json(&["init", "--home", "ada", "--address", "ada.example.org:4100"]);
    stage.testnet("net");
    assert_eq!(git(&["add", "--all", "--dry-run"]), "");
    git(&["clean", "-fd"]);
    assert!(stage.path("ada/keys/consensus.key").exists() && stage.path("net/committee.toml").exists());
}
