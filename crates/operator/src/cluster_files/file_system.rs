//! Detects file systems that are unsuitable for replica data, because they are volatile or remote.

use outvote_directory::ReplicaFile;
use std::path::{Path, PathBuf};

/// Returns a replica's data directory, which may be on a different disk than `home`.
pub fn data_dir(home: &Path) -> PathBuf {
    let data = home.join(ReplicaFile::DataFolder);
    if data.is_dir() { data } else { home.into() }
}

/// The Linux magic numbers of unsuitable file systems, each with a description.
const UNSUITABLE: [(u32, &str); 8] = [
    (0x0102_1994, "memory (tmpfs)"),
    (0x8584_58f6, "memory (ramfs)"),
    (0x6969, "a network disk (NFS)"),
    (0x517b, "a network disk (SMB)"),
    (0xff53_4d42, "a network disk (CIFS)"),
    (0xfe53_4d42, "a network disk (SMB2)"),
    (0x00c3_6400, "a network disk (CephFS)"),
    (0x0102_1997, "another machine's disk (9P)"),
];

/// Describes the directory's file system if it is unsuitable for persisted voting state. Memory
/// loses the state on power failure, and a network disk is a second machine that must be available
/// and honest. The type of a file system is detected only on Linux.
pub fn unsuitable_file_system(dir: &Path) -> Option<&'static str> {
    let kind = outvote_util::os::file_system_type(dir)?;
    UNSUITABLE.iter().find(|(number, _)| *number == kind).map(|(_, name)| *name)
}
