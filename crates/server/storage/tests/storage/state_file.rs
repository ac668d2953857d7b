//! Tests that reading a large state file, which is never verified as a whole, returns either the
//! written data or an error.

use outvote_storage::{Change, StateOptions, StateStore, StorageError};
use std::ops::Range;
use std::path::{Path, PathBuf};

const PAGE: usize = 4096;
const ROWS: u16 = 20_000;
/// What each row holds in the end.
const VALUE: [u8; 100] = [2; 100];

// The offsets of fields in redb's header, which is block 0.
const FLAGS: usize = 9;
const PAGE_SIZE: usize = 12;
const REGION_HEADER_PAGES: usize = 16;
const REGION_DATA_PAGES: usize = 20;
const FORMAT_VERSIONS: [usize; 2] = [64, 192];

/// Options of a database that counts as large: nothing is looked at before it is read.
fn large() -> StateOptions {
    StateOptions { check_max_bytes: 0, ..StateOptions::default() }
}

/// A database with some rows, closed; it has more blocks than the first page of seals can hold.
fn filled(folder: &Path) -> PathBuf {
    let path = folder.join("state.redb");
    let mut store = StateStore::open(&path, large()).unwrap();
    for round in 0..=2u8 {
        let rows: Vec<[u8; 2]> = (0..ROWS).map(u16::to_be_bytes).collect();
        let value = VALUE.map(|_| round);
        store
            .commit(rows.iter().map(|row| Change { table: "table", key: row, value: Some(&value) }))
            .unwrap();
    }
    path
}

/// Where a block lies in the file.
fn place(block: usize) -> Range<usize> {
    let page = 1 + block / 512 * 513 + 1 + block % 512;
    page * PAGE..(page + 1) * PAGE
}

/// The blocks of a file that hold anything, but for the first, which the library changes in place.
fn used(bytes: &[u8]) -> Vec<usize> {
    let blocks = (1..).take_while(|block| place(*block).end <= bytes.len());
    blocks.filter(|block| bytes[place(*block)].iter().any(|byte| *byte != 0)).collect()
}

/// The damage that an opening or a look at all rows finds; a row that reads otherwise than it was
/// written fails the test.
fn found_in(path: &Path, what: &str) -> Option<String> {
    let judge = |error: StorageError| {
        assert!(matches!(error, StorageError::Damaged { .. }), "{what}: {error}");
        Some(error.to_string())
    };
    let store = match StateStore::open(path, large()) {
        Ok(store) => store,
        Err(error) => return judge(error),
    };
    for row in 0..ROWS {
        match store.get("table", &row.to_be_bytes()) {
            Ok(value) => assert_eq!(value.as_deref(), Some(VALUE.as_slice()), "{what}, row {row}"),
            Err(error) => return judge(error),
        }
    }
    None
}

fn is_found(path: &Path, what: &str) -> bool {
    found_in(path, what).is_some()
}

fn suspect(path: &Path) -> PathBuf {
    path.with_extension("redb.suspect")
}

// Faults: F-S08
#[test]
#[ignore = "slow"]
fn a_corrupt_block_is_detected_when_it_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let path = filled(folder.path());
    let whole = std::fs::read(&path).unwrap();
    let used = used(&whole);
    assert!(used.last().is_some_and(|last| *last > 512), "more than one page of seals");
    let mut found = 0;
    for block in used.iter().step_by(used.len() / 40) {
        let mut rotten = whole.clone();
        rotten[place(*block).start + block % PAGE] ^= 1 << (block % 8);
        std::fs::write(&path, rotten).unwrap();
        // What was damaged before has all of it checked, which is another test's.
        let _ = std::fs::remove_file(suspect(&path));
        // By name, before the library or a value's own checksum stumble over what is in it.
        if let Some(error) = found_in(&path, &format!("block {block}")) {
            assert!(error.contains(&format!("block {block} has the wrong checksum")), "{error}");
            found += 1;
        }
    }
    assert!(found > 10, "only {found} were found; the others held nothing that counts");
}

// Faults: F-S09
#[test]
#[ignore = "slow"]
fn a_misplaced_block_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let path = filled(folder.path());
    let whole = std::fs::read(&path).unwrap();
    let seal = |block: usize| {
        let start = (1 + block / 512 * 513) * PAGE + block % 512 * 8;
        start..start + 8
    };
    let used = used(&whole);
    let mut found = 0;
    for (block, other) in used.iter().zip(used.iter().skip(1)).step_by(used.len() / 40) {
        let mut moved = whole.clone();
        // With its seal: a write that went to the wrong place as a whole.
        let parts: [fn(usize) -> Range<usize>; 2] = [place, seal];
        for of in parts {
            moved[of(*block)].copy_from_slice(&whole[of(*other)]);
        }
        std::fs::write(&path, moved).unwrap();
        let _ = std::fs::remove_file(suspect(&path));
        found += u32::from(is_found(&path, &format!("block {other} in the place of {block}")));
    }
    assert!(found > 10, "only {found} were found; the others held nothing that counts");
}

// Faults: F-S08
#[test]
fn detected_damage_triggers_a_full_check_at_the_next_open() {
    let folder = tempfile::tempdir().unwrap();
    let path = filled(folder.path());
    let whole = std::fs::read(&path).unwrap();
    let mut rotten = whole.clone();
    for block in used(&whole) {
        rotten[place(block).start + 50] ^= 1;
    }
    std::fs::write(&path, rotten).unwrap();
    assert!(is_found(&path, "all blocks") && suspect(&path).exists());
    // One that an opening alone does not read.
    let quiet = used(&whole).into_iter().find(|block| {
        let mut rotten = whole.clone();
        rotten[place(*block).start + 50] ^= 1;
        std::fs::write(&path, rotten).unwrap();
        let _ = std::fs::remove_file(suspect(&path));
        StateStore::open(&path, large()).is_ok() && is_found(&path, "one block")
    });
    let block = quiet.unwrap();
    assert!(suspect(&path).exists(), "block {block} was read");
    let error = StateStore::open(&path, large()).unwrap_err();
    assert!(matches!(error, StorageError::Damaged { .. }), "{error}");
    assert!(suspect(&path).exists(), "until all of it is whole");
    std::fs::write(&path, whole).unwrap();
    assert!(StateStore::open(&path, large()).is_ok() && !suspect(&path).exists());
}

/// Every block matches what was written, so the full check passes, and the value would be read
/// forever.
// Faults: F-S08
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_wrongly_written_value_is_still_reported_as_damage_at_the_next_open() {
    let folder = tempfile::tempdir().unwrap();
    let path = filled(folder.path());
    std::fs::write(suspect(&path), "a value in table state has the wrong checksum").unwrap();
    for _ in 0..2 {
        let error = StateStore::open(&path, large()).unwrap_err();
        assert!(error.to_string().contains("a value in table state"), "{error}");
        assert!(suspect(&path).exists());
    }
    // The fix that the error suggests, which a replica applies by itself.
    std::fs::remove_file(&path).unwrap();
    // It goes before the new file is there: a process that dies in between would leave a new state
    // that counts as damaged.
    #[cfg(unix)]
    std::os::unix::fs::symlink(folder.path().join("nowhere/state"), &path).unwrap();
    assert!(StateStore::open(&path, large()).is_err());
    assert!(!suspect(&path).exists());
    std::fs::remove_file(&path).unwrap();
    drop(StateStore::open(&path, large()).unwrap());
    assert!(StateStore::open(&path, large()).is_ok());
}

// Faults: F-S20
#[test]
fn a_file_truncated_anywhere_is_reported_as_damaged() {
    let folder = tempfile::tempdir().unwrap();
    let path = filled(folder.path());
    let whole = std::fs::read(&path).unwrap();
    for length in [5_000, 9_000, 12_288, 12_289, 16_384, 1 << 20, (1 << 20) + 1, whole.len() - 4096] {
        std::fs::write(&path, &whole[..length]).unwrap();
        let _ = std::fs::remove_file(suspect(&path));
        assert!(is_found(&path, &format!("{length} bytes")), "{length} bytes");
    }
}

// Faults: F-M10
#[test]
fn corrupt_sizes_in_the_database_header_are_reported_until_the_file_is_restored() {
    const RECOVERY_REQUIRED: u8 = 2;
    let folder = tempfile::tempdir().unwrap();
    let path = filled(folder.path());
    let intact = std::fs::read(&path).unwrap();
    // Without the check, 2 pages per region make redb panic, and half the right number of pages
    // goes unnoticed.
    let cases =
        [(PAGE_SIZE, 512u32), (REGION_HEADER_PAGES, 1), (REGION_DATA_PAGES, 2), (REGION_DATA_PAGES, 1 << 19)];
    for (offset, value) in cases {
        for flags in [0, RECOVERY_REQUIRED] {
            let mut corrupt = intact.clone();
            let header = &mut corrupt[place(0)];
            header[FLAGS] |= flags;
            header[offset..offset + 4].copy_from_slice(&value.to_le_bytes());
            std::fs::write(&path, corrupt).unwrap();
            let _ = std::fs::remove_file(suspect(&path));
            let case = format!("{value} at offset {offset} with flags {flags}");
            let error = found_in(&path, &case).unwrap_or_default();
            assert!(error.contains("block 0 has a wrong page or region size"), "{case}: {error}");
        }
    }
    assert!(suspect(&path).exists());
    std::fs::write(&path, intact).unwrap();
    assert!(!is_found(&path, "the restored file") && !suspect(&path).exists());
}

#[test]
fn a_flipped_bit_in_a_format_version_is_damage_and_not_another_format() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("state.redb");
    drop(StateStore::open(&path, large()).unwrap());
    let intact = std::fs::read(&path).unwrap();
    for (offset, bit) in FORMAT_VERSIONS.into_iter().flat_map(|offset| (0..8).map(move |bit| (offset, bit))) {
        let mut corrupt = intact.clone();
        corrupt[place(0)][offset] ^= 1 << bit;
        std::fs::write(&path, corrupt).unwrap();
        let error = StateStore::open(&path, large()).unwrap_err();
        assert!(matches!(error, StorageError::Damaged { .. }), "bit {bit} at {offset}: {error}");
    }
}

// Faults: F-M10
#[test]
fn a_newer_format_with_other_sizes_is_not_reported_as_damage() {
    let folder = tempfile::tempdir().unwrap();
    let path = filled(folder.path());
    let mut newer = std::fs::read(&path).unwrap();
    let header = &mut newer[place(0)];
    for offset in FORMAT_VERSIONS {
        header[offset] += 1;
    }
    header[REGION_DATA_PAGES..REGION_DATA_PAGES + 4].copy_from_slice(&(1u32 << 19).to_le_bytes());
    std::fs::write(&path, &newer).unwrap();
    let error = StateStore::open(&path, large()).unwrap_err();
    assert!(matches!(error, StorageError::OtherFormat { .. }), "{error}");
    assert!(!suspect(&path).exists());
    assert!(std::fs::read(&path).unwrap() == newer, "the file was changed");
}

// Faults: F-M10
#[test]
fn a_file_of_an_earlier_program_is_reported_and_left_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("state.redb");
    drop(redb::Database::create(&path).unwrap());
    let before = std::fs::read(&path).unwrap();
    let error = StateStore::open(&path, large()).unwrap_err();
    assert!(matches!(error, StorageError::OtherFormat { .. }), "{error}");
    let text = error.to_string();
    assert!(text.contains("without block checksums") && text.contains("rebuilt"), "{text}");
    assert_eq!(std::fs::read(&path).unwrap(), before);
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn other_users_cannot_read_the_state_file() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("state.redb");
    drop(StateStore::open(&path, StateOptions::default()).unwrap());
    let mode = outvote_util::os::mode(&std::fs::metadata(&path).unwrap()).unwrap();
    assert_eq!(mode & 0o077, 0, "{mode:o}");
}
