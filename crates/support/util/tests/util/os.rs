//! The calls that differ between systems behave alike on all of them.

use outvote_util::fs::atomic_file::{DRAFT_ENDING, Draft};
use outvote_util::os::{FileAt as _, Lock, is_plain_name, is_reserved_name, with_slashes};
use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::Path;

#[test]
fn a_read_at_an_offset_sees_gaps_as_zeros_and_stops_at_the_end() {
    let file = tempfile::tempfile().unwrap();
    let mut bytes = [9; 5];
    file.write_all_at(b"ab", 3).unwrap();
    assert_eq!(file.read_up_to_at(&mut bytes, 1).unwrap(), 4);
    assert_eq!(&bytes, b"\0\0ab\x09");
    assert_eq!(file.read_up_to_at(&mut bytes, 70).unwrap(), 0);
    assert_eq!(file.read_exact_at(&mut bytes, 1).unwrap_err().kind(), ErrorKind::UnexpectedEof);
}

#[test]
fn a_finished_file_is_unlocked_even_if_a_child_process_has_inherited_its_draft() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("a");
    let draft = Draft::begin(&path, 0o600).unwrap();
    // A duplicate shares the lock in the same way as a forked child's descriptor.
    let _inherited = draft.file().try_clone().unwrap();
    draft.keep().unwrap();
    drop(draft);
    assert!(Lock::for_path(&path).unwrap().try_lock().is_ok());
}

#[test]
fn a_draft_replaces_a_leftover_but_not_another_writers_draft() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("a");
    let leftover = dir.path().join(format!("a{DRAFT_ENDING}"));
    fs::write(&leftover, "left by a crash").unwrap();
    let [first, second] = [(); 2].map(|()| Draft::begin(&path, 0o600).unwrap());
    assert!(first.place() == leftover && second.place() != leftover);
    first.file().write_all(b"new").unwrap();
    first.keep().unwrap();
    assert_eq!(fs::read(&path).unwrap(), b"new");
}

#[test]
fn the_device_names_of_windows_are_recognised_with_any_extension() {
    for name in ["con", "NUL.tar.gz", "aux .txt", "Com1.key", "lpt²", "conout$"] {
        assert!(is_reserved_name(name), "{name}");
    }
    for name in ["", "com", "com10", "conrad.key", "a.con", "_nul"] {
        assert!(!is_reserved_name(name), "{name}");
    }
}

#[test]
fn a_plain_name_stays_in_its_directory() {
    assert!(is_plain_name("index.html") && !["", "..", "a/b", "a\0"].into_iter().any(is_plain_name));
    for name in [r"\\host\share", "c:file", "a::$DATA", ".. ", "nul.js"] {
        assert_eq!(is_plain_name(name), cfg!(unix), "{name}");
    }
    assert_eq!(with_slashes(&Path::new("config").join("application")).unwrap(), "config/application");
}
