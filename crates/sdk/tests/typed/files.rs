//! The two files that a client needs: its key and the committee.

use outvote_sdk::committee::{Member, MemberEntry, Parameters};
use outvote_sdk::keys::KeyFileError;
use outvote_sdk::{CommitteeFile, KeyFile, KeyPair, KeyRole, read_committee};
use std::fs;
use std::io::ErrorKind;

#[test]
fn a_public_key_is_parsed_from_its_hexadecimal_text() {
    let key = KeyPair::from_seed([1; 32]).public_key();
    assert_eq!(key.to_hex().parse(), Ok(key));
    let short = key.to_hex()[1..].parse::<outvote_sdk::PublicKey>().unwrap_err();
    assert!(short.to_string().contains("64 hexadecimal digits"), "{short}");
}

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
    assert_eq!(missing.kind(), ErrorKind::NotFound, "{missing}");
    fs::write(&path, "cluster = 5").unwrap();
    let invalid = read_committee(&path).unwrap_err();
    assert_eq!(invalid.kind(), ErrorKind::InvalidData, "{invalid}");
    assert!([missing, invalid].iter().all(|error| error.to_string().contains("committee.toml")));

    let key = |seed| KeyPair::from_seed([seed; 32]).public_key();
    let members = (1..=4).map(|id| MemberEntry {
        member: Member { consensus_key: key(id), link_key: key(id + 4) },
        address: format!("127.0.0.1:{id}"),
    });
    let file = CommitteeFile::create_in(
        outvote_sdk::Mode::Byzantine,
        members.collect(),
        [7; 32],
        false,
        Parameters::default(),
    )
    .unwrap();
    // This is how some editors on Windows save a file.
    fs::write(&path, format!("\u{feff}{}", file.to_toml().replace('\n', "\r\n"))).unwrap();
    assert_eq!(read_committee(&path).unwrap(), file);
    assert_eq!(read_committee(directory.path()).unwrap(), file);
}
