//! Tests creating directories and replacing files atomically.

use outvote_node::atomic_file::{self, Draft};
use outvote_node::new_directory::NewDirectory;
use outvote_testkit::symlink;
use std::fs;
use std::io::Write as _;

#[test]
fn existing_files_are_kept_when_a_new_directory_is_abandoned() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    // What people threw away on a disk that is mounted there.
    let letter = data.join(".Trash-1000/files/letter");
    fs::create_dir_all(letter.parent().unwrap()).unwrap();
    fs::write(&letter, "mine").unwrap();
    let made = NewDirectory::begin(folder.path(), |name| name == "data").unwrap();
    fs::write(data.join("log"), "half of something").unwrap();
    drop(made);
    assert!(!data.join("log").exists());
    assert_eq!(fs::read(&letter).unwrap(), b"mine");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_symlink_to_another_disk_and_its_existing_contents_are_kept() {
    let folder = tempfile::tempdir().unwrap();
    let disk = tempfile::tempdir().unwrap();
    let link = folder.path().join("data");
    symlink(disk.path(), &link);
    let begin = || NewDirectory::begin(folder.path(), |name| name == "data").unwrap();
    let made = begin();
    fs::write(link.join("log"), "half of something").unwrap();
    drop(made);
    assert_eq!(fs::read_dir(&link).unwrap().count(), 0, "the link is there, and nothing behind it");

    // Nobody knows what a killed one found there.
    fs::write(disk.path().join("diary"), "mine").unwrap();
    fs::write(folder.path().join(".outvote-unfinished"), "").unwrap();
    drop(begin());
    assert_eq!(fs::read(disk.path().join("diary")).unwrap(), b"mine");
}

#[cfg(unix)]
#[test]
fn an_atomic_write_never_replaces_a_device() {
    use std::os::unix::fs::FileTypeExt as _;
    let folder = tempfile::tempdir().unwrap();
    let null = folder.path().join("null");
    // A link: if this fails, the device itself must not suffer.
    symlink("/dev/null", &null);
    atomic_file::replace(&null, b"a receipt", 0o600).unwrap();
    assert!(fs::metadata(&null).unwrap().file_type().is_char_device());
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "no draft is left");
}

#[test]
fn concurrent_writers_of_one_file_never_share_a_temporary_file() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("outbox");
    let contents: Vec<Vec<u8>> = (b'a'..b'i').map(|letter| vec![letter; 100_000]).collect();
    std::thread::scope(|scope| {
        for content in &contents {
            scope.spawn(|| {
                for _ in 0..50 {
                    atomic_file::replace(&path, content, 0o600).unwrap();
                    assert!(contents.contains(&fs::read(&path).unwrap()), "it is one of them, whole");
                }
            });
        }
    });
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "no draft is left");
}

#[test]
fn a_temporary_file_from_a_crash_is_removed_and_one_in_use_is_kept() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("outbox");
    let written = Draft::begin(&path, 0o600).unwrap();
    atomic_file::replace(&path, b"mine", 0o600).unwrap();
    written.file().write_all(b"theirs").unwrap();
    written.keep().unwrap();
    assert_eq!(fs::read(&path).unwrap(), b"theirs");
    let left = folder.path().join("outbox.outvote-new");
    fs::write(&left, "half of").unwrap();
    atomic_file::replace(&path, b"mine", 0o600).unwrap();
    assert!(!left.exists());
    assert_eq!(fs::read(&path).unwrap(), b"mine");
    // One that was given up is nobody's: in its place may lie what another program writes.
    let given_up = Draft::begin(&path, 0o600).unwrap();
    given_up.discard();
    let other = Draft::begin(&path, 0o600).unwrap();
    assert_eq!(other.place(), given_up.place());
    assert!(given_up.keep().is_err());
    given_up.discard();
    other.file().write_all(b"theirs").unwrap();
    other.keep().unwrap();
    assert_eq!(fs::read(&path).unwrap(), b"theirs");
    // Nothing is left of one that was given up, either.
    drop(Draft::begin(&path, 0o600).unwrap());
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
}
