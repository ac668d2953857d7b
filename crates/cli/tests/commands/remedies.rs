//! Follows the remedies of `start`, `restore` and `doctor` for a cluster's only replica.

use crate::PROGRAM;
use crate::backups::files_in;
use outvote_node::ReplicaFile;
use outvote_testkit::{
    PATIENCE, Running, Stage, chat_goes_on, copy_all, files_containing, free_ports, until, wait_for_quorum,
};
use std::fs;

const HOME: &str = "net/replica-0";
const SECRET: &str = "zqxsecret";
const REMEDY: &str = "`outvote restore BACKUP --successor --home NEW`";

fn stage_with_one_replica() -> Stage {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let options = ["--mode", "federated", "-n", "1", "--checkpoint-interval", "16"];
    stage.done(&[&["testnet", "-o", "net", "--starting-port", &port], &options[..]].concat());
    stage
}

fn start_forgetting(stage: &Stage) -> Running {
    let mut command = stage.command(&["start", "--with-parent", "--home", HOME]);
    command.env("OUTVOTE_LIMITS__FORGET_AFTER", "2s");
    let replica = Running::of(command, stage, HOME);
    wait_for_quorum(stage, HOME);
    replica
}

fn until_forgotten(stage: &Stage) {
    until("the text is erased", PATIENCE, || {
        files_containing(&stage.path(HOME), SECRET).is_empty().then_some(())
    });
}

// C24
// Faults: F-T11
#[test]
#[cfg_attr(windows, ignore = "needs a host with locks that allow reading an open database")]
#[cfg_attr(not(windows), ignore = "slow")]
fn every_command_gives_the_same_working_remedy_when_the_only_replica_has_lost_its_state() {
    let stage = stage_with_one_replica();
    let home = stage.path(HOME);
    let replica = start_forgetting(&stage);
    let chat = |arguments: &[&str]| stage.json(&[&["chat"], arguments, &["--home", HOME]].concat());
    chat(&["register", "ada"]);
    chat(&["send", "lobby", "precious"]);
    chat(&["delete", "lobby", &chat(&["send", "lobby", SECRET])["index"].to_string()]);
    until_forgotten(&stage);
    // The chat is quiet, so no further round of forgetting deletes these.
    for _ in 0..2 {
        fs::write(home.join(ReplicaFile::DamagedState), SECRET).unwrap();
        until_forgotten(&stage);
    }
    let former = format!("old.example.org:443 {}\n", u64::MAX);
    fs::write(home.join(ReplicaFile::FormerWebAddresses), &former).unwrap();
    stage.done(&["backup", "backup", "--home", HOME]);
    replica.stop();
    for path in files_in(&home) {
        let name = path.strip_prefix(&home).unwrap().to_string_lossy().replace('\\', "/");
        let mut of_chat = outvote_chat::REPLICA_FILES.iter().map(|file| file.path(&home));
        assert!(
            of_chat.any(|own| path.to_string_lossy().starts_with(&*own.to_string_lossy()))
                || ReplicaFile::covering(&name).is_some_and(|file| file.path().contains(['/', '.'])),
            "{name} is not listed"
        );
    }

    fs::write(home.join(ReplicaFile::State), "damaged".repeat(1000)).unwrap();
    let stored = || {
        let files = files_in(&home).into_iter().filter(|path| !path.ends_with(ReplicaFile::ProcessId));
        let data = files.filter(|path| !path.starts_with(home.join(ReplicaFile::ClientFolder)));
        data.map(|path| (path.clone(), fs::read(path).unwrap())).collect::<std::collections::BTreeMap<_, _>>()
    };
    let before = stored();
    for command in
        [&["start"][..], &["restore"], &["restore", "backup", "--yes"], &["restore", "backup", "--successor"]]
    {
        let refused = stage.run(&[command, &["--home", HOME]].concat());
        assert!(refused.code != 0 && refused.err.contains(REMEDY), "{command:?}: {refused:?}");
    }
    let doctor = stage.run(&["doctor", "--home", HOME]);
    assert!(
        doctor.out.contains(REMEDY) && doctor.out.contains("The only replica has lost data"),
        "{doctor:?}"
    );
    assert!(stored() == before, "a refusal has changed a file");

    let restore = stage.command(&["restore", "backup", "--successor", "--home", "new"]);
    let _restored = Running::of(restore, &stage, ".");
    until("the successor has the chat", PATIENCE, || {
        stage.run(&["chat", "history", "lobby", "--home", "new"]).out.contains("precious").then_some(())
    });
    // The remedy's last step brings back the key of Ada, who invites Ben.
    copy_all(&home.join(ReplicaFile::ClientFolder), &stage.path("new").join(ReplicaFile::ClientFolder));
    chat_goes_on(&stage, "new", "ben");
    assert_eq!(fs::read_to_string(stage.path("new").join(ReplicaFile::FormerWebAddresses)).unwrap(), former);
}

#[test]
fn doctor_names_a_section_of_the_manual_for_each_loss() {
    const MANUAL: &str = include_str!("../../../../docs/recovery.md");
    let stage = Stage::with_testnet(PROGRAM, "net");
    fs::remove_dir_all(stage.path("net/replica-0/data")).unwrap();
    for home in ["net/replica-1", "net/replica-2"] {
        fs::write(stage.path(home).join(ReplicaFile::State), "damaged".repeat(1000)).unwrap();
    }
    fs::write(stage.path("net/replica-2").join(ReplicaFile::DamagedState), "").unwrap();
    let report = stage.run(&["doctor", "--home", "net"]).out;
    let advice = |name: &str| {
        let mut lines = report.lines().skip_while(|line| !line.contains(&format!("{name}: data")));
        let found = lines.next()?;
        let fix = lines.next()?;
        let section = fix.split('"').nth(1)?;
        assert!(MANUAL.contains(&format!("\n## {section}\n")), "{fix}");
        Some((found.starts_with("FAIL"), section))
    };
    assert_eq!(advice("replica-0"), Some((true, "A replica has lost its disk or its log")), "{report}");
    assert_eq!(advice("replica-1"), Some((false, "The state database is damaged")), "{report}");
    assert_eq!(advice("replica-2"), Some((true, "The state database is damaged")), "{report}");
    assert_eq!(advice("replica-3"), None, "{report}");
}
