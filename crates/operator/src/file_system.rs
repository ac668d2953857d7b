//! Detects file systems that are unsuitable for replica data, because they are volatile or remote.

use std::path::{Path, PathBuf};

/// Returns a replica's data directory, which may be on a different disk than `home`.
pub fn data_dir(home: &Path) -> PathBuf {
    let data = home.join("data");
    if data.is_dir() { data } else { home.into() }
}

/// The Linux magic numbers of unsuitable file systems, each with a description.
#[cfg(target_os = "linux")]
const UNSUITABLE: [(i128, &str); 8] = [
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
/// and honest.
#[cfg(target_os = "linux")]
pub fn unsuitable_file_system(dir: &Path) -> Option<&'static str> {
    let kind = i128::from(rustix::fs::statfs(dir).ok()?.f_type) & 0xffff_ffff;
    UNSUITABLE.iter().find(|(number, _)| *number == kind).map(|(_, name)| *name)
}

/// Returns `None`, because the file system type is detected only on Linux.
#[cfg(not(target_os = "linux"))]
pub fn unsuitable_file_system(_: &Path) -> Option<&'static str> {
    None
}
