//! The two files that a client needs: its key and the committee.

use outvote_sdk::committee::{Member, MemberEntry, Parameters, ReadCommitteeError};
use outvote_sdk::keys::KeyFileError;
use outvote_sdk::{CommitteeFile, KeyFile, KeyPair, KeyRole, read_committee};
use std::fs;

#[test]
fn a_key_is_created_once_and_a_damaged_file_is_never_replaced() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("ada.key");
    let load = || KeyFile::load_or_create(&path, KeyRole::Client).map(|key| key.public_key());
    assert_eq!(load().unwrap(), load().unwrap());

    fs::write(&path, "damaged").unwrap();
    assert!(matches!(load(), Err(KeyFileError::Malformed { .. })));
    assert_eq!(fs::read_to_string(&path).unwrap(), "damaged");
}

#[test]
fn a_committee_is_read_from_a_file_or_its_directory_and_errors_name_the_file() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("committee.toml");
    let missing = read_committee(&path).unwrap_err();
    assert!(matches!(missing, ReadCommitteeError::Unreadable { .. }), "{missing}");
    fs::write(&path, "cluster = 5").unwrap();
    let invalid = read_committee(&path).unwrap_err();
    assert!(matches!(invalid, ReadCommitteeError::Invalid { .. }), "{invalid}");
    assert!([missing, invalid].iter().all(|error| error.to_string().contains("committee.toml")));

    let key = |seed| KeyPair::from_seed([seed; 32]).public_key();
    let members = (1..=4).map(|id| MemberEntry {
        member: Member { consensus_key: key(id), link_key: key(id + 4) },
        address: format!("127.0.0.1:{id}"),
    });
    let file = CommitteeFile::create(members.collect(), [7; 32], false, Parameters::default()).unwrap();
    // This is how some editors on Windows save a file.
    fs::write(&path, format!("\u{feff}{}", file.to_toml().replace('\n', "\r\n"))).unwrap();
    assert_eq!(read_committee(&path).unwrap(), file);
    assert_eq!(read_committee(directory.path()).unwrap(), file);
}
