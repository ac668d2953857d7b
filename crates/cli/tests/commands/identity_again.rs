//! Tests that `init --again` and the other commands that print leave a replica directory alone.

use crate::PROGRAM;
use crate::backups::files_in;
use outvote::NodeDir;
use outvote_node::Settings;
use outvote_testkit::Stage;
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::SystemTime;

/// Runs a command in Zoe's directory, and returns its output.
fn printed(stage: &Stage, line: &str) -> String {
    stage.done(&line.split(' ').chain(["--home", "zoe"]).collect::<Vec<_>>()).out
}

/// Returns each file's contents, and the time at which it was written.
fn contents(stage: &Stage) -> BTreeMap<PathBuf, (Vec<u8>, SystemTime)> {
    let read = |path: &PathBuf| (fs::read(path).unwrap(), fs::metadata(path).unwrap().modified().unwrap());
    files_in(&stage.path("zoe")).iter().map(|path| (path.clone(), read(path))).collect()
}

#[test]
fn printing_the_identity_the_code_or_the_settings_changes_no_file() {
    let stage = Stage::new(PROGRAM);
    let first = printed(&stage, "init --address 192.0.2.1:4100 --name zoe");
    let before = contents(&stage);
    for line in ["init --again", "init --again --address 192.0.2.1:4100", "init --again --name zoe"] {
        assert_eq!(printed(&stage, line), first, "{line}");
        assert!(contents(&stage) == before, "{line}");
    }
    for line in ["gather --print-code", "config show", "config check"] {
        printed(&stage, line);
        assert!(contents(&stage) == before, "{line}");
    }
}

#[test]
fn a_corrected_address_or_name_is_saved_and_the_other_stays() {
    let stage = Stage::new(PROGRAM);
    let first = printed(&stage, "init --address 127.0.0.1:4100 --name zoe");
    let moved = first.replace("127.0.0.1:4100", "192.0.2.1:4101");
    assert_eq!(printed(&stage, "init --again --address 192.0.2.1:4101"), moved);
    let network = Settings::load_with(&NodeDir::new(stage.path("zoe")).config(), []).unwrap().network;
    assert_eq!(network.listen.to_string(), "0.0.0.0:4101");
    let renamed = moved.replace("@zoe@", "@zed@");
    assert_eq!(printed(&stage, "init --again --name zed"), renamed);
    assert_eq!(printed(&stage, "init --again"), renamed);
}

#[test]
fn a_directory_that_records_no_address_needs_the_option() {
    let stage = Stage::new(PROGRAM);
    let first = printed(&stage, "init --address 192.0.2.1:4100");
    fs::remove_file(stage.path("zoe/config/address")).unwrap();
    let before = contents(&stage);
    let refused = stage.run(&["init", "--again", "--home", "zoe"]);
    assert!(refused.code == 2 && refused.err.contains("--address"), "{refused:?}");
    assert_eq!(printed(&stage, "init --again --address 192.0.2.1:4100"), first);
    assert!(contents(&stage) == before);
}
