//! `outvote service`. Each test has its own `HOME`, and its `PATH` contains only scripts that
//! record their arguments, so no test can reach this machine's service manager.

use crate::PROGRAM;
use outvote_operator::common::failure::Failure;
use outvote_operator::service::{Scope, Service, reload_job};
use outvote_testkit::{Ended, Stage, cannot_be_done_here, ended, set_mode, symlink};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// A directory name with every character that is special in a unit file or a property list.
const AWKWARD: &str = r#"my "net" 100%h $HOME \ <&>"#;
pub(crate) const UNIT: &str = ".config/systemd/user/outvote.service";

/// Creates a test network in `net`, and recording scripts with the given names.
pub(crate) fn machine(net: &str, programs: &[&str]) -> Stage {
    let stage = Stage::new(PROGRAM);
    stage.testnet_at(net, 4000);
    fs::create_dir(stage.path("bin")).unwrap();
    // A child process writes the script. A file that this process has written cannot be executed
    // while a concurrently forked child still holds it open.
    let script = r#"printf '#!/bin/sh\necho "${0##*/} $*" >> "$HOME/calls"\n' > record"#;
    assert!(
        Command::new("sh").args(["-c", script]).current_dir(stage.path("bin")).status().unwrap().success()
    );
    set_mode(&stage.path("bin/record"), 0o755);
    for program in programs {
        symlink("record", stage.path("bin").join(program));
    }
    stage
}

fn service(stage: &Stage, arguments: &[&str]) -> Ended {
    let mut command = stage.command(&[&["service"], arguments].concat());
    command.env_clear().env("HOME", stage.folder.path()).env("PATH", stage.path("bin"));
    ended(command.output().unwrap())
}

/// Returns the calls recorded since the last time, without the checks that systemd is running.
fn take_calls(stage: &Stage) -> Vec<String> {
    let calls = fs::read_to_string(stage.path("calls")).unwrap();
    fs::remove_file(stage.path("calls")).unwrap();
    calls.lines().filter(|call| !call.contains(" show ")).map(String::from).collect()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_user_service_is_installed_updated_and_removed() {
    let stage = machine("net", &["systemctl", "loginctl"]);
    let printed = service(&stage, &["install", "--print", "--home", "net/replica-0"]);
    assert!(!stage.path(".config").exists() && !stage.path("calls").exists());
    for _ in 0..2 {
        let done = service(&stage, &["install", "--home", "net/replica-0"]);
        assert!(
            done.code == 0 && done.out.contains("journalctl") && !done.out.contains("Warning"),
            "{done:?}"
        );
        assert_eq!(fs::read_to_string(stage.path(UNIT)).unwrap(), printed.out);
        let user = outvote_util::os::user_id().unwrap();
        assert_eq!(
            take_calls(&stage),
            [
                "systemctl --user daemon-reload",
                "systemctl --user enable outvote.service",
                "systemctl --user restart outvote.service",
                &format!("loginctl --no-ask-password enable-linger {user}"),
            ]
        );
    }

    let other = service(&stage, &["install", "--home", "net/replica-1"]);
    assert!(other.code == 2 && other.err.contains("first run `outvote service remove`"), "{other:?}");

    assert_eq!(service(&stage, &["remove"]).code, 0);
    assert_eq!(
        take_calls(&stage),
        ["systemctl --user disable --now outvote.service", "systemctl --user daemon-reload"]
    );
    assert!(!stage.path(UNIT).exists() && stage.path("net/replica-0/keys/consensus.key").exists());
    assert_eq!(service(&stage, &["remove", "--output", "json"]).out, "{\"removed\":null}\n");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_failure_to_enable_lingering_is_reported_with_its_fix() {
    let done = service(&machine("net", &["systemctl"]), &["install", "--home", "net/replica-0"]);
    assert!(done.code == 0 && done.out.contains("sudo loginctl enable-linger"), "{done:?}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn without_systemd_nothing_is_written_and_the_error_says_what_to_run() {
    let stage = machine("net", &[]);
    let done = service(&stage, &["install", "--home", "net/replica-0"]);
    assert!(done.code == 1 && done.err.contains("systemd is not running"), "{done:?}");
    assert!(done.err.contains("outvote start --home") && !stage.path(".config").exists(), "{done:?}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn unusable_directories_and_hand_written_units_are_refused() {
    let stage = machine("net", &["systemctl", "loginctl"]);
    fs::rename(stage.path("net/replica-1"), stage.path("two\nlines")).unwrap();
    fs::remove_file(stage.path("net/replica-2/config/committee.toml")).unwrap();
    for (home, complaint) in [
        ("missing", "is not a replica directory"),
        ("net", "is not a replica directory"),
        ("two\nlines", "control characters"),
        ("net/replica-2", "committee.toml"),
    ] {
        let done = service(&stage, &["install", "--home", home]);
        assert!(done.code == 2 && done.err.contains(complaint), "{done:?}");
    }
    assert!(!stage.path(".config").exists());

    fs::create_dir_all(stage.path(UNIT).parent().unwrap()).unwrap();
    fs::write(stage.path(UNIT), "[Service]\n").unwrap();
    for arguments in [&["install", "--home", "net/replica-0"][..], &["remove"]] {
        let done = service(&stage, arguments);
        assert!(done.code == 2 && done.err.contains("left unchanged"), "{done:?}");
    }
    assert_eq!(fs::read_to_string(stage.path(UNIT)).unwrap(), "[Service]\n");
    assert_eq!(take_calls(&stage), [""; 0]);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn systemd_accepts_both_units_with_special_characters_in_the_path() {
    let stage = machine(AWKWARD, &[]);
    let home = format!("{AWKWARD}/replica-0");
    let user = service(&stage, &["install", "--print", "--home", &home]).out;
    let system = service(&stage, &["install", "--print", "--system", "--home", &home]).out;
    assert!(user.contains(r#"/my \"net\" 100%%h $$HOME \\ <&>/replica-0""#), "{user}");
    assert!(system.contains(r#"/my \"net\" 100%%h $$HOME \\ <&>/replica-0/keys/link.key'"#), "{system}");
    assert!(!system.contains("time-sync") && !system.contains("Requires"), "nothing may block it: {system}");
    assert!(system.contains("\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n") && !user.contains("User="));
    for (scope, unit) in [("--user", user), ("--system", system)] {
        fs::write(stage.path("outvote.service"), unit).unwrap();
        let mut verify = Command::new("systemd-analyze");
        verify.args([scope, "verify"]).arg(stage.path("outvote.service")).env_clear();
        verify.env("HOME", stage.folder.path()).env("XDG_RUNTIME_DIR", stage.folder.path());
        let Ok(output) = verify.output() else {
            let test = "systemd_accepts_both_units_with_special_characters_in_the_path";
            return cannot_be_done_here(test, "the program systemd-analyze");
        };
        // Systemd only warns about a setting that it ignores.
        let done = ended(output);
        assert!(done.code == 0 && !done.err.contains("outvote.service"), "{done:?}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn the_launchd_job_is_restarted_after_every_exit_code_except_2() {
    let stage = machine(AWKWARD, &[]);
    let service = Service::for_home(&stage.path(AWKWARD).join("replica-0"), Scope::User).unwrap();
    let plist = service.launchd_definition().unwrap();
    assert!(plist.contains(r#"/my "net" 100%h $HOME \ &lt;&amp;&gt;/replica-0</string>"#), "{plist}");
    assert!(plist.contains("<key>ExitTimeOut</key><integer>60</integer>"), "{plist}");
    let script = plist.lines().find(|line| line.contains("trap ")).unwrap().trim();
    let script = script.replace("<string>", "").replace("</string>", "");
    let script = script.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
    for (replica, is_restarted) in
        [("exit 0", true), ("exit 1", true), ("kill -9 $$", true), ("exit 2", false)]
    {
        let job = Command::new("/bin/sh").args(["-c", &script, "/bin/sh", "-c", replica]).output().unwrap();
        assert_eq!(!job.status.success(), is_restarted, "{replica}");
    }
    assert!(stage.path(AWKWARD).join("replica-0/service.log").exists());

    fs::rename(stage.path(AWKWARD), stage.path("unmounted")).unwrap();
    let job = Command::new("/bin/sh").args(["-c", &script, "/bin/sh", "-c", "exit 2"]).output().unwrap();
    assert!(!job.status.success() && !stage.path(AWKWARD).exists(), "a missing disk is tried again");
}

/// Like launchd, the mock lists a job for a while after `bootout`, and then refuses its label.
#[test]
fn a_launchd_job_is_loaded_again_once_the_old_one_is_gone() {
    for (calls_until_gone, is_loaded_in_the_end) in [(0, true), (5, true), (1000, false)] {
        let mut calls_since_bootout = None;
        let mut is_loaded = false;
        let mut launchctl = |arguments: &[&str]| {
            calls_since_bootout = calls_since_bootout.map(|calls: u32| calls + 1);
            let has_waited = |calls| calls_since_bootout.is_some_and(|since| since > calls);
            match arguments[0] {
                "print" if has_waited(calls_until_gone) => {
                    return Err(Failure::failed("Could not find service"));
                }
                "bootstrap" if has_waited(calls_until_gone + 3) => is_loaded = true,
                "bootstrap" => return Err(Failure::failed("Bootstrap failed: 5: Input/output error")),
                "bootout" => calls_since_bootout = Some(0),
                _ => {}
            }
            Ok(String::new())
        };
        let result = reload_job(Scope::User, Path::new("job.plist"), &mut launchctl, Duration::ZERO);
        assert_eq!([result.is_ok(), is_loaded], [is_loaded_in_the_end; 2], "{result:?}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_unit_is_tried_again_until_its_directory_is_mounted() {
    let stage = machine("net", &[]);
    let unit = service(&stage, &["install", "--print", "--home", "net/replica-0"]).out;
    let check = unit.lines().find_map(|line| line.strip_prefix("ExecStartPre=")).unwrap();
    let check = || ended(Command::new("sh").args(["-c", check]).output().unwrap());
    // A restored backup has no data, and must start.
    fs::remove_dir_all(stage.path("net/replica-0/data")).unwrap();
    assert_eq!(check().code, 0);
    fs::rename(stage.path("net"), stage.path("unmounted")).unwrap();
    let waiting = check();
    assert!(waiting.code == 1 && waiting.err.contains("Waiting for the disk"), "{waiting:?}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn under_selinux_a_system_service_needs_a_program_outside_the_home_directory() {
    let stage = machine("net", &["systemctl"]);
    // The installation must fail in any case, because root could write a real system unit.
    fs::remove_file(stage.path("net/replica-0/config/committee.toml")).unwrap();
    for (mode, label, is_refused) in [
        ("Enforcing", "user_home_t", true),
        ("Enforcing", "bin_t", false),
        ("Permissive", "user_home_t", false),
    ] {
        let scripts = format!(
            r"printf '#!/bin/sh\necho {mode}\n' > getenforce
              printf '#!/bin/sh\necho unconfined_u:object_r:{label}:s0\n' > stat; chmod +x getenforce stat"
        );
        assert!(
            Command::new("sh")
                .args(["-ec", &scripts])
                .current_dir(stage.path("bin"))
                .status()
                .unwrap()
                .success()
        );
        let done = service(&stage, &["install", "--system", "--home", "net/replica-0"]);
        assert_eq!((done.code, done.err.contains("sudo install -m 755 ")), (2, is_refused), "{done:?}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_service_names_the_link_through_which_the_program_was_started() {
    let stage = machine("net", &[]);
    let link = stage.path("bin/outvote");
    symlink(PROGRAM, &link);
    for name in [Path::new("outvote"), &link] {
        let mut command = Command::new(name);
        command.env_clear().env("HOME", stage.folder.path()).env("PATH", stage.path("bin"));
        command.args(["service", "install", "--print", "--home"]).arg(stage.path("net/replica-0"));
        let done = ended(command.output().unwrap());
        assert!(done.out.contains(link.to_str().unwrap()) && !done.out.contains(PROGRAM), "{done:?}");
    }
}
