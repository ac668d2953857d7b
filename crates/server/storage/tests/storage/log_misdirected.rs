//! Tests misdirected writes, which leave an intact sector or file in the wrong place and must be
//! treated like corruption. Also tests lost writes, which leave intact but stale data.

use outvote_storage::{Disk, Log, LogEntry, LogOptions, Position, Recovery, SECTOR_BYTES, SimDisk};

const IDENTITY: [u8; 32] = [5; 32];
const OPTIONS: LogOptions = LogOptions { segment_bytes: 4096, group_max_bytes: 1 << 20 };
/// Every so many pairs of places are tried.
const STRIDE: usize = 5;

/// Some groups in some segments, and two voting states. The log is not sealed, so it has a tail.
fn sample() -> SimDisk {
    let (mut log, _) = Log::open(SimDisk::new(), IDENTITY, OPTIONS).unwrap();
    log.init_voting_state(b"first").unwrap();
    for number in 0..16u8 {
        log.append(1, &vec![number; 60 + usize::from(number) * 30]).unwrap();
        if number == 9 {
            log.promise(b"second").unwrap();
        }
        if number % 2 == 1 {
            log.sync().unwrap();
        }
    }
    assert!(log.segment_count() > 2);
    log.into_disk()
}

/// The full result of opening the log: records and gaps, the voting state, and the next write
/// position.
fn told(disk: SimDisk) -> (Vec<LogEntry>, String, Recovery) {
    let (log, recovery) = Log::open(disk, IDENTITY, OPTIONS).unwrap();
    let entries = log.records().map(Result::unwrap).collect();
    (entries, format!("{:?}", log.promises()), recovery)
}

/// The disk with these bytes written over a place of a file.
fn overwritten(disk: &SimDisk, file: &str, offset: usize, bytes: &[u8]) -> SimDisk {
    let mut content = disk.content(file).unwrap().to_vec();
    content[offset..offset + bytes.len()].copy_from_slice(bytes);
    let mut disk = disk.clone();
    disk.overwrite(file, &content);
    disk
}

/// The checksum covers the sector's position, which reveals this.
// Faults: F-S09
#[test]
fn a_misplaced_sector_is_treated_like_a_corrupt_one() {
    let disk = sample();
    let places: Vec<(String, usize)> = disk
        .list()
        .unwrap()
        .into_iter()
        .flat_map(|file| {
            let sectors = disk.content(&file).unwrap().len() / SECTOR_BYTES;
            (0..sectors).map(move |sector| (file.clone(), sector * SECTOR_BYTES))
        })
        .collect();
    let rot = [0xa5; SECTOR_BYTES];
    for (number, (file, offset)) in places.iter().enumerate() {
        let rotten = told(overwritten(&disk, file, *offset, &rot));
        for (from, at) in places.iter().skip(number % STRIDE).step_by(STRIDE) {
            if (from, at) == (file, offset) {
                continue;
            }
            let sector = &disk.content(from).unwrap()[*at..at + SECTOR_BYTES];
            let misdirected = told(overwritten(&disk, file, *offset, sector));
            assert!(misdirected == rotten, "{from} byte {at} written to {file} byte {offset}");
        }
    }
}

/// A segment's header contains its number.
// Faults: F-S09
#[test]
fn a_misnamed_segment_is_treated_like_a_corrupt_one() {
    let disk = sample();
    let files = disk.list().unwrap();
    for (from, to) in files.iter().flat_map(|from| files.iter().map(move |to| (from, to))) {
        if from == to {
            continue;
        }
        let content = disk.content(from).unwrap().to_vec();
        let mut swapped = disk.clone();
        let mut rotten = disk.clone();
        swapped.overwrite(to, &content);
        rotten.overwrite(to, &vec![0xa5; content.len()]);
        assert!(told(swapped) == told(rotten), "{from} in place of {to}");
    }
}

/// A log in which one process wrote the first voting state and another wrote these groups of
/// records, all of the same byte. Also returns the position of the last record. If a disk loses the
/// second segment's name, the next process creates that segment again, possibly in the same place
/// on the disk.
fn second_life(byte: u8, groups: &[&[usize]]) -> (Log<SimDisk>, Position) {
    let (mut log, _) = Log::open(SimDisk::new(), IDENTITY, LogOptions::default()).unwrap();
    log.init_voting_state(b"first").unwrap();
    let (mut log, _) = Log::open(log.into_disk(), IDENTITY, LogOptions::default()).unwrap();
    let mut last = None;
    for group in groups {
        for length in *group {
            last = Some(log.append(1, &vec![byte; *length]).unwrap());
        }
        log.sync().unwrap();
    }
    (log, last.unwrap())
}

/// The end of a long record was never written, and a lost segment had the middle of another record
/// at that position.
// Faults: F-S10
#[test]
fn stale_data_in_its_old_position_does_not_complete_a_record() {
    let lost = second_life(1, &[&[10], &[8_000]]).0.into_disk();
    let disk = second_life(2, &[&[6_000]]).0.into_disk();
    let file = disk.list().unwrap().pop().unwrap();
    let place = 13 * SECTOR_BYTES;
    let end = disk.content(&file).unwrap().len();
    let old = &lost.content(&file).unwrap()[place..end];
    let (entries, ..) = told(overwritten(&disk, &file, place, old));
    assert!(matches!(entries[..], [LogEntry::Damage(_)]), "{entries:?}");
}

/// The process that wrote a record knows its position, and reads it from there for peers.
// Faults: F-S10
#[test]
fn stale_data_in_its_old_position_is_not_read_as_another_record() {
    let lost = second_life(1, &[&[10, 10], &[10]]).0.into_disk();
    let (mut log, last) = second_life(2, &[&[10], &[10]]);
    assert_eq!(log.read(last).unwrap().payload, [2_u8; 10]);
    let file = lost.list().unwrap().pop().unwrap();
    log.disk_mut().overwrite(&file, lost.content(&file).unwrap());
    assert!(log.read(last).is_err());
}
