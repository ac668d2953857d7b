//! Tests that key files are private, are never overwritten, and cause clear errors when invalid.

use outvote_crypto::{KeyFile, KeyFileError, KeyPair, KeyRole};
use outvote_testkit::{assert_mode, set_mode, symlink};
use std::fs;
use std::path::PathBuf;

fn saved() -> (tempfile::TempDir, PathBuf, KeyPair) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("consensus.key");
    let pair = KeyPair::generate().unwrap();
    KeyFile::save(&path, KeyRole::Consensus, &pair).unwrap();
    (folder, path, pair)
}

// Faults: F-O04
#[test]
fn a_saved_key_loads_again_and_its_file_is_private() {
    let (_folder, path, pair) = saved();
    let back = KeyFile::load(&path, KeyRole::Consensus).unwrap();
    assert_eq!(back.public_key(), pair.public_key());
    assert_eq!(back.sign_bytes(b"x"), pair.sign_bytes(b"x"));
    assert_mode(&path, 0o600);
}

// Faults: F-O04
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_key_file_that_others_can_read_is_rejected_with_a_fix() {
    let (_folder, path, _) = saved();
    for mode in [0o640, 0o604, 0o660, 0o644, 0o610] {
        set_mode(&path, mode);
        let error = KeyFile::load(&path, KeyRole::Consensus).unwrap_err();
        assert!(matches!(error, KeyFileError::TooOpen { mode: found, .. } if found == mode));
        assert!(error.to_string().contains(&format!("chmod 600 {}", path.display())), "{error}");
    }
}

#[test]
fn a_key_is_never_overwritten() {
    let (_folder, path, pair) = saved();
    let error = KeyFile::save(&path, KeyRole::Consensus, &KeyPair::generate().unwrap()).unwrap_err();
    assert!(matches!(error, KeyFileError::Exists { .. }));
    assert_eq!(KeyFile::load(&path, KeyRole::Consensus).unwrap().public_key(), pair.public_key());
}

#[test]
fn a_key_for_another_purpose_is_rejected() {
    let (_folder, path, _) = saved();
    let error = KeyFile::load(&path, KeyRole::Link).unwrap_err();
    assert!(
        matches!(&error, KeyFileError::WrongRole { found, expected: "link", .. } if found == "consensus")
    );
}

#[test]
fn missing_and_unreadable_files_name_their_path() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("none.key");
    let error = KeyFile::load(&path, KeyRole::Client).unwrap_err();
    assert!(matches!(error, KeyFileError::Missing { .. }));
    assert!(error.to_string().contains("none.key"));
    assert!(matches!(KeyFile::load(folder.path(), KeyRole::Client), Err(KeyFileError::Malformed { .. })));
    let nowhere = folder.path().join("no/such/folder/a.key");
    let error = KeyFile::save(&nowhere, KeyRole::Client, &KeyPair::generate().unwrap()).unwrap_err();
    assert!(matches!(error, KeyFileError::Io { doing: "create", .. }));
}

#[cfg(unix)]
#[test]
fn a_key_file_owned_by_another_user_is_rejected() {
    use std::os::unix::fs::chown;
    let (_folder, path, _) = saved();
    let us = outvote_util::os::user_id().unwrap();
    // Only root can give a file away; everybody else finds one of root's.
    let theirs = match chown(&path, Some(us + 1), None) {
        Ok(()) => path,
        Err(_) => PathBuf::from("/etc/passwd"),
    };
    let error = KeyFile::load(&theirs, KeyRole::Consensus).unwrap_err();
    assert!(matches!(error, KeyFileError::Foreign { us: ours, owner, .. } if ours == us && owner != us));
    assert!(error.to_string().contains(&*theirs.to_string_lossy()), "{error}");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_key_file_that_cannot_be_opened_is_reported_with_the_system_error() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("consensus.key");
    // A link to itself: not even root can open it.
    symlink(&path, &path);
    let error = KeyFile::load(&path, KeyRole::Consensus).unwrap_err();
    assert!(matches!(error, KeyFileError::Io { doing: "open", .. }), "{error}");
    assert!(error.to_string().contains("consensus.key"), "{error}");
}

// Faults: F-M14
#[test]
fn a_key_file_is_rejected_whichever_byte_is_corrupt() {
    let (_folder, path, _) = saved();
    let good = fs::read(&path).unwrap();
    for at in 0..good.len() - 1 {
        let mut bad = good.clone();
        bad[at] ^= 0x11;
        fs::write(&path, &bad).unwrap();
        assert!(KeyFile::load(&path, KeyRole::Consensus).is_err(), "byte {at}");
    }
    for length in 0..good.len() - 1 {
        fs::write(&path, &good[..length]).unwrap();
        assert!(KeyFile::load(&path, KeyRole::Consensus).is_err(), "{length} bytes");
    }
    let mut long = good.clone();
    long.extend([b'\n'; 2000]);
    fs::write(&path, &long).unwrap();
    assert!(KeyFile::load(&path, KeyRole::Consensus).is_err());
    fs::write(&path, &good).unwrap();
    assert!(KeyFile::load(&path, KeyRole::Consensus).is_ok());
}

#[test]
fn no_debug_output_or_error_shows_the_secret() {
    let (_folder, path, pair) = saved();
    let secret = hex::encode(pair.seed().as_ref());
    assert!(!format!("{pair:?}").contains(&secret[..8]));
    fs::write(&path, format!("outvote-key 1 consensus\nsecret {secret}zz\npublic 00\n")).unwrap();
    let error = KeyFile::load(&path, KeyRole::Consensus).unwrap_err();
    assert!(!format!("{error} {error:?}").contains(&secret[..8]));
}
