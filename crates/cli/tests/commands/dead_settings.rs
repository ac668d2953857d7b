//! Tests that a setting which would have no effect is an error that names the likely one.

use crate::PROGRAM;
use crate::restoring::copy_keys_and_settings;
use outvote::NodeDir;
use outvote_testkit::{Ended, Running, Stage, ended, free_ports};
use std::fs;

const HOME: &str = "net/replica-0";

fn one_replica() -> Stage {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    stage.json(&["testnet", "-o", "net", "--mode", "federated", "-n", "1", "--starting-port", &port]);
    stage
}

fn check_with(stage: &Stage, name: &str, value: &str) -> Ended {
    ended(stage.command(&["config", "check", "--home", HOME]).env(name, value).output().unwrap())
}

#[track_caller]
fn assert_all_commands_refuse(stage: &Stage, words: &str) {
    for refused in [stage.run(&["config", "check", "--home", HOME]), stage.start_and_fail(HOME)] {
        assert!(refused.code == 2 && refused.err.contains(words), "{words}: {refused:?}");
    }
    let doctor = stage.run(&["doctor", "--home", HOME]);
    assert!(doctor.code != 0 && doctor.out.contains(words), "{words}: {doctor:?}");
}

#[test]
fn a_misspelt_variable_is_refused_with_the_likely_name_and_an_unrelated_one_is_ignored() {
    let stage = one_replica();
    for (name, likely) in [
        ("OUTVOTE_BACKUP_DIR", "OUTVOTE_BACKUP__DIR"),
        ("OUTVOTE_BACKUPS_DIR", "OUTVOTE_BACKUP__DIR"),
        ("OUTVOTE_BACKUP_DIRECTORY", "OUTVOTE_BACKUP__DIR"),
        ("OUTVOTE_BACKUP.DIR", "OUTVOTE_BACKUP__DIR"),
        ("outvote_backup_dir", "OUTVOTE_BACKUP__DIR"),
        ("OUTVOTE_NETWORK_HTTP_HOSTS", "OUTVOTE_NETWORK__HTTP_HOSTS"),
        ("OUTVOTE_VIEW_MS", "OUTVOTE_TIMEOUTS__VIEW_MS"),
    ] {
        let refused = check_with(&stage, name, "x");
        assert!(refused.code == 2 && refused.err.contains(&format!("mean {likely}?")), "{name}: {refused:?}");
    }
    assert_eq!(check_with(&stage, "OUTVOTE_BACKUP_DIR", "").code, 0, "an empty variable counts as unset");
    for name in ["OUTVOTE_DIR", "OUTVOTE_RECOVERY_SEEDS", "OUTVOTE_HTTPS_PORT", "BACKUP_DIR"] {
        assert_eq!(check_with(&stage, name, "x").code, 0, "{name}");
    }
}

// Faults: F-M14
#[test]
fn check_start_and_doctor_refuse_the_same_variables_which_prevent_no_backup() {
    let mut stage = one_replica();
    for (variable, words) in [
        (("OUTVOTE_BACKUP_DIR", "/daily"), "did you mean OUTVOTE_BACKUP__DIR?"),
        (("OUTVOTE_PUSH_HOSTS", "[]"), "did you mean OUTVOTE_PUSH__HOSTS?"),
        (("OUTVOTE_LOG__LEVEL", "verbose"), "`verbose`, which is not a level"),
    ] {
        stage.variables = vec![variable];
        assert_all_commands_refuse(&stage, words);
        stage.done(&["backup", "backup", "--home", HOME]);
    }
}

// Faults: F-M14
#[test]
fn a_host_that_matches_no_request_is_refused_but_does_not_prevent_a_backup() {
    let stage = one_replica();
    let path = NodeDir::new(stage.path(HOME)).config();
    let text = fs::read_to_string(&path).unwrap();
    let set_hosts = |entries: &str| {
        fs::write(&path, text.replace("http_hosts = []", &format!("http_hosts = [{entries}]"))).unwrap();
    };
    set_hosts(r#""a.example.org, b.example.org""#);
    assert_all_commands_refuse(&stage, r#"did you mean ["a.example.org", "b.example.org"]?"#);
    stage.done(&["backup", "backup", "--home", HOME]);
    for entry in [r#""*.example.org""#, r#""""#, r#""https://a.example.org/chat b.example.org""#] {
        set_hosts(entry);
        let refused = stage.run(&["config", "check", "--home", HOME]);
        assert!(refused.code == 2 && refused.err.contains(entry), "{refused:?}");
    }
    set_hosts(r#"" a.example.org ", "https://b.example.org:8443/chat/", "tauri://localhost", "::1""#);
    stage.done(&["config", "check", "--home", HOME]);
}

#[test]
#[ignore = "slow"]
fn a_restore_that_stops_at_a_dead_setting_continues_once_that_is_corrected() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    copy_keys_and_settings(&stage, HOME, "copy");
    let settings = fs::read_to_string(stage.path("copy/config/config.toml")).unwrap();
    fs::write(stage.path("copy/config/config.toml"), settings.replace("\"info\"", "\"verbose\"")).unwrap();
    let restore = ["restore", "copy", "--yes", "--home", "new"];
    let stopped = stage.run(&restore);
    assert!(stopped.code == 2 && stopped.err.contains("run the command again"), "{stopped:?}");
    fs::write(stage.path("new/config/config.toml"), settings).unwrap();
    Running::of(stage.command(&restore), &stage, ".").says(&["cannot connect to a quorum"]);
}
