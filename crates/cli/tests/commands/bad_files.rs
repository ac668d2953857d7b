//! Tests damaged input files: the error must name the file and suggest a fix, and the file must
//! stay unchanged.

use crate::PROGRAM;
use outvote_testkit::{Demo, Ended, Stage, assert_mode, ended, os_string, set_mode, symlink};
use serde_json::Value;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

/// More than any machine holds in memory; on disk it takes nothing.
const ENORMOUS: u64 = 1 << 40;
const NO_TEXT: &[u8] = b"a line\nanother\n\xff\xfe a third\n";

fn assert_says(done: &Ended, code: i32, words: &[&str]) {
    assert_eq!(done.code, code, "{done:?}");
    assert_eq!(done.out, "", "nothing but data goes to stdout");
    for word in words {
        assert!(done.err.contains(word), "should say {word:?}: {}", done.err);
    }
}

fn make_enormous(path: &Path) {
    File::create(path).unwrap().set_len(ENORMOUS).unwrap();
}

/// A command on a full disk: it can write no byte.
fn without_room(stage: &Stage, command: &str) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("trap '' XFSZ; ulimit -f 0; exec \"$0\" {command}")]);
    shell.arg(PROGRAM).current_dir(stage.folder.path()).env_remove("OUTVOTE_HOME");
    shell
}

/// A JSON text, misspelt.
fn misspelt(whole: &str) -> Vec<Vec<u8>> {
    let secret = whole.find("secret\"").unwrap() + "secret\": \"".len();
    let mut other_key = whole.as_bytes().to_vec();
    other_key[secret + 1] = if other_key[secret + 1] == b'0' { b'1' } else { b'0' };
    vec![
        Vec::new(),
        whole.as_bytes()[..whole.len() / 2].to_vec(),
        whole.as_bytes()[..whole.len() - 1].to_vec(),
        [whole.as_bytes(), b"x"].concat(),
        [whole.as_bytes(), b"\xff"].concat(),
        b"[]".to_vec(),
        b"null".to_vec(),
        "[".repeat(100_000).into(),
        whole.replacen("secret\"", "sekret\"", 1).into(),
        whole.replacen("secret\"", "more\": 1, \"secret\"", 1).into(),
        other_key,
    ]
}

// Faults: F-M14
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_corrupt_import_is_reported_with_a_fix_and_overwrites_nothing() {
    let demo = Demo::shared(PROGRAM);
    let [ada, porch] = demo.own_names(["ada", "porch"]);
    let folder = demo.stage.path("demo/client/import");
    fs::write(demo.stage.path("a.log"), format!("[10:00] <{ada}> hello\n")).unwrap();
    let import = || demo.run(&["chat", "import", "a.log", "--room", porch, "--public"]);

    let arguments = format!("chat import a.log --room {porch} --public --home demo");
    let done = ended(without_room(&demo.stage, &arguments).output().unwrap());
    assert_says(&done, 1, &["cannot write", "free space"]);
    let is_whole = fs::read_dir(&folder).unwrap().all(|file| file.unwrap().file_name() == "lock");
    assert!(is_whole, "no half of a file takes the room that is missing");

    assert_eq!(import().code, 0);
    let nicks = fs::read_to_string(folder.join("nicks.json")).unwrap();
    assert_mode(&folder.join("nicks.json"), 0o600);
    // An import that was interrupted leaves such a file.
    let keys: Value = serde_json::from_str(&nicks).unwrap();
    let [secret, public] = ["secret", "public"].map(|half| keys[ada][half].as_str().unwrap());
    let unfinished = format!("{{\"session_secret\":\"{secret}\",\"session_key\":\"{public}\"}}");
    for (name, whole) in [("nicks.json", &nicks), ("unfinished.json", &unfinished)] {
        let path = folder.join(name);
        for bad in misspelt(whole) {
            fs::write(&path, &bad).unwrap();
            set_mode(&path, 0o600);
            assert_says(&import(), 2, &[name, "from a backup"]);
            assert!(fs::read(&path).unwrap() == bad, "it is left as it was");
        }
        make_enormous(&path);
        assert_says(&import(), 2, &[name, "longer than"]);
        fs::write(&path, whole).unwrap();
        for mode in [0o644, 0o640, 0o602] {
            set_mode(&path, mode);
            assert_says(&import(), 2, &[name, &format!("mode is {mode:04o}"), "chmod 600"]);
        }
        fs::remove_file(&path).unwrap();
        fs::create_dir(&path).unwrap();
        assert_says(&import(), 2, &[name, "Move it away"]);
        fs::remove_dir(&path).unwrap();
        fs::write(&path, whole).unwrap();
        set_mode(&path, 0o600);
    }
    assert_eq!(import().code, 0);
    assert!(!folder.join("unfinished.json").exists(), "nothing of it can come any more");
}

// Faults: F-M03, F-M07
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_public_identity_file_is_accepted_whole_or_reported_as_invalid() {
    let stage = Stage::new(PROGRAM);
    let mut parts = Vec::new();
    for id in 0..4 {
        let home = format!("home-{id}");
        let address = format!("127.0.0.1:{}", 4100 + id);
        let part = stage.json(&["init", "--home", &home, "--address", &address]);
        fs::write(stage.path(&format!("{id}.json")), part.to_string()).unwrap();
        parts.push(part);
    }
    let create = |first: &str| {
        stage.run(&["committee", "create", first, "1.json", "2.json", "3.json", "-o", "committee.toml"])
    };
    let whole = parts[0].to_string();
    let field = |name: &str| parts[0][name].as_str().unwrap();
    let line =
        format!("{}@{}@{}@{}", field("consensus_key"), field("link_key"), field("address"), field("http"));
    for bad in [
        Vec::new(),
        NO_TEXT.to_vec(),
        whole.as_bytes()[..whole.len() - 1].to_vec(),
        format!("{whole}{whole}").into(),
        whole.replacen("link_key", "link_kee", 1).into(),
        whole.replacen('{', "{\"more\": 1, ", 1).into(),
        whole.replacen("\"127", "127", 1).into(),
        b"[]".to_vec(),
        "[".repeat(4_000).into(),
        format!("{line}@").into(),
        format!("{line}\n{line}").into(),
        line.rsplit_once('@').unwrap().0.into(),
        vec![b' '; 4097],
    ] {
        fs::write(stage.path("part"), &bad).unwrap();
        let done = create("part");
        assert_says(&done, 2, &["part"]);
        let has_cure = ["outvote init", "right file"].iter().any(|cure| done.err.contains(cure));
        assert!(has_cure && done.err.len() < 500, "{done:?}");
    }
    make_enormous(&stage.path("part"));
    assert_says(&create("part"), 2, &["part", "longer than 65536 bytes"]);
    let long = create(&"no part ".repeat(10_000));
    assert_says(&long, 2, &["no part", "outvote init"]);
    assert!(long.err.len() < 500, "it is shown in part: {long:?}");
    assert_says(&create("\u{1b}[2J"), 2, &["neither a file nor a public identity"]);
    assert!(!create("\u{1b}[2J").err.contains('\u{1b}'), "no terminal obeys it");
    assert!(!stage.path("committee.toml").exists(), "nothing was made of any of these");
    fs::write(stage.path("part"), format!(" {line}@rules=1\n")).unwrap();
    // Somebody else's link, where the file is drafted.
    fs::write(stage.path("precious"), "mine").unwrap();
    symlink("precious", stage.path("committee.toml.outvote-new"));
    fs::write(stage.path("committee.toml.new"), "mine").unwrap();
    assert_eq!(create("part").code, 0, "either form is taken");
    assert_eq!(fs::read(stage.path("precious")).unwrap(), b"mine", "nothing is written through a link");
    assert_eq!(
        fs::read(stage.path("committee.toml.new")).unwrap(),
        b"mine",
        "what people call new is theirs"
    );
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_key_write_that_fails_on_a_full_disk_does_not_block_the_next_attempt() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let people = stage.path("net/client/identities");
    assert_mode(&people, 0o700);
    let done = ended(without_room(&stage, "chat register ada --home net").output().unwrap());
    assert_says(&done, 2, &["cannot write the key file", "ada.key"]);
    assert!(!people.join("ada.key").exists());
}

#[test]
fn an_oversized_proof_is_rejected_without_being_read_completely() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    make_enormous(&stage.path("bad.json"));
    for command in ["receipt", "evidence"] {
        let done = stage.run(&[command, "verify", "bad.json", "--committee", "net/committee.toml"]);
        assert_says(&done, 1, &["bad.json", "not a valid proof", "longer than", "right file"]);
    }
}

// Faults: F-M14
#[test]
fn a_non_text_configuration_or_committee_file_is_reported_with_its_line_and_kept() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let long = "#".repeat((1 << 20) + 1);
    let check = ["config", "check", "--home", "net/replica-0"];
    let config = "net/replica-0/config/config.toml";
    let own = "net/replica-0/config/committee.toml";
    let all = "net/committee.toml";
    for (bad, words) in [
        (NO_TEXT, [", line 3: ", "UTF-8"]),
        (long.as_bytes(), ["longer than the limit of 1048576 bytes", "right file"]),
    ] {
        for (file, name) in [(config, "config.toml"), (own, "committee.toml")] {
            let whole = fs::read(stage.path(file)).unwrap();
            fs::write(stage.path(file), bad).unwrap();
            assert_says(&stage.start_and_fail("net/replica-0"), 2, &[name, words[0], words[1]]);
            if file == config {
                assert_says(&stage.run(&check), 2, &[name, words[0], words[1]]);
                assert_says(&stage.run(&["demo", "--home", "net"]), 2, &[name, words[0], words[1]]);
            }
            assert!(fs::read(stage.path(file)).unwrap() == bad, "it is left as it was");
            fs::write(stage.path(file), whole).unwrap();
        }
        let whole = fs::read(stage.path(all)).unwrap();
        fs::write(stage.path(all), bad).unwrap();
        for command in [&["status"][..], &["chat", "rooms"], &["demo"]] {
            let done = stage.run(&[command, &["--home", "net"]].concat());
            assert_says(&done, 2, &["committee.toml", words[0], words[1]]);
        }
        fs::write(stage.path(all), whole).unwrap();
    }
    assert_eq!(stage.run(&check).code, 0);
}

#[test]
fn a_non_text_application_marker_is_never_overwritten() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let path = stage.path("net/replica-0/config/application");
    for bad in [&b"\xff"[..], b"kv\xff", b""] {
        fs::write(&path, bad).unwrap();
        assert_says(&stage.start_and_fail("net/replica-0"), 2, &["config/application", "chat or kv"]);
        assert_eq!(fs::read(&path).unwrap(), bad);
    }
}

// Faults: F-M15
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_non_text_outvote_environment_variable_is_reported() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let check = |name: &[u8]| {
        let mut command = stage.command(&["config", "check", "--home", "net"]);
        command.env(os_string(name), os_string(b"\xff")).output().unwrap()
    };
    for foreign in [&b"SOMEBODYS"[..], b"\xfe", b"OUTVOTE_\xfe__X"] {
        assert_eq!(check(foreign).status.code(), Some(0), "it is nobody's business here");
    }
    let ours = check(b"OUTVOTE_LOG__LEVEL");
    let said = String::from_utf8(ours.stderr).unwrap();
    assert_eq!(ours.status.code(), Some(2), "{said}");
    assert!(said.contains("OUTVOTE_LOG__LEVEL") && said.contains("unset it"), "{said}");
}

// This works even for a user whom permission bits do not stop: nothing can be created below a file,
// and the kernel's device file system accepts no directories.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn an_unwritable_path_is_reported_with_a_fix() {
    let stage = Stage::new(PROGRAM);
    fs::write(stage.path("taken"), "somebody's").unwrap();
    for (place, named) in [
        ("taken", "taken"),
        ("taken/below", "taken"),
        ("/sys/outvote", "/sys/outvote"),
        ("/proc/sys/outvote", "/proc/sys/outvote"),
    ] {
        for command in [
            &["init", "--address", "127.0.0.1:4100", "--home", place][..],
            &["testnet", "-o", place],
            &["demo", "--home", place],
        ] {
            assert_says(&stage.run(command), 1, &[named, "permissions"]);
        }
    }
    assert_eq!(fs::read(stage.path("taken")).unwrap(), b"somebody's");
    assert_eq!(fs::read_dir(stage.folder.path()).unwrap().count(), 1, "no half of a cluster is left behind");

    stage.testnet("net");
    for (folder, above) in [("net/client/identities", None), ("net/client", Some("net/client"))] {
        let path = stage.path(above.unwrap_or(folder));
        fs::remove_dir_all(&path).unwrap();
        fs::write(&path, "").unwrap();
        let done = stage.run(&["chat", "register", "ada", "--home", "net"]);
        assert_says(&done, 1, &["net/client/identities", "permissions"]);
        fs::remove_file(&path).unwrap();
        fs::create_dir_all(stage.path("net/client/identities")).unwrap();
    }
}

// The error messages of serde and toml quote their input.
// Faults: F-M07
#[test]
fn control_characters_from_an_untrusted_file_are_escaped_in_error_messages() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    for trick in ["\u{1b}[2J", "\u{1b}]0;title\u{7}", "\u{9b}31m", "\u{202e}", "\u{200b}", "\u{feff}"] {
        let field = format!("{{\"{trick}\": 1}}").replace('\u{1b}', "\\u001b").replace('\u{7}', "\\u0007");
        fs::write(stage.path("bad.json"), &field).unwrap();
        let committee = fs::read_to_string(stage.path("net/committee.toml")).unwrap();
        let quoted = trick.replace('\u{1b}', "\\u001b").replace('\u{7}', "\\u0007");
        fs::write(stage.path("bad.toml"), format!("\"{quoted}\" = 1\n{committee}")).unwrap();
        for arguments in [
            ["receipt", "verify", "bad.json", "--committee", "net/committee.toml"],
            ["receipt", "verify", "bad.json", "--committee", "bad.toml"],
            ["evidence", "verify", "bad.json", "--committee", "bad.toml"],
        ] {
            let done = stage.run(&arguments);
            assert!(matches!(done.code, 1 | 2) && !done.err.is_empty(), "{done:?}");
            let shown: String = done.err.chars().filter(|c| *c != '\n').collect();
            let is_obeyed = shown.chars().any(|c| c.is_control() || trick.contains(c) && !c.is_ascii());
            assert!(!is_obeyed, "{trick:?} is written out: {done:?}");
        }
    }
}
