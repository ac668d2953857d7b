//! Disks and other resources of the machine. Clients do not need these calls or their dependencies.

use std::fs::File;
use std::io;
use std::path::Path;

/// The size of a file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpace {
    /// The number of bytes that an ordinary user can still write.
    pub free_bytes: u64,
    /// The capacity in bytes.
    pub total_bytes: u64,
}

/// Measures the file system that contains `path`.
///
/// # Errors
/// Fails if `path` does not exist or cannot be reached.
pub fn disk_space(path: &Path) -> io::Result<DiskSpace> {
    #[cfg(unix)]
    {
        let disk = rustix::fs::statvfs(path)?;
        let bytes = |blocks: u64| blocks.saturating_mul(disk.f_frsize);
        Ok(DiskSpace { free_bytes: bytes(disk.f_bavail), total_bytes: bytes(disk.f_blocks) })
    }
    #[cfg(windows)]
    {
        // Windows would accept a missing path, and measure the boot volume for a relative one.
        path.metadata()?;
        let disk = fs4::statvfs(std::path::absolute(path)?)?;
        Ok(DiskSpace { free_bytes: disk.available_space(), total_bytes: disk.total_space() })
    }
}

/// Returns a number that identifies the file system of an existing path.
#[must_use]
pub fn volume_id(path: &Path) -> Option<u64> {
    #[cfg(unix)]
    return Some(std::os::unix::fs::MetadataExt::dev(&path.metadata().ok()?));
    #[cfg(windows)]
    {
        let handle = winapi_util::Handle::from_path_any(path).ok()?;
        Some(winapi_util::file::information(&handle).ok()?.volume_serial_number())
    }
}

/// Returns Linux's magic number for the file system of `path`, or `None` on other systems.
#[must_use]
#[cfg_attr(not(target_os = "linux"), allow(unused_variables, reason = "only Linux has this call"))]
pub fn file_system_type(path: &Path) -> Option<u32> {
    cfg_select! {
        target_os = "linux" => u32::try_from(i128::from(rustix::fs::statfs(path).ok()?.f_type) & 0xffff_ffff).ok(),
        _ => None,
    }
}

/// Advises Linux to drop the first `length` bytes of a file from its page cache.
#[cfg_attr(not(target_os = "linux"), allow(unused_variables, reason = "only Linux has this call"))]
pub fn drop_cached_pages(file: &File, length: u64) {
    // This is only advice, so a failure changes nothing.
    #[cfg(target_os = "linux")]
    let _ = rustix::fs::fadvise(file, 0, std::num::NonZero::new(length), rustix::fs::Advice::DontNeed);
}

/// Sets the calling thread's nice value. Does nothing outside Linux, where the value would apply to
/// the whole process.
///
/// # Errors
/// Fails if the thread's priority is already lower.
#[cfg_attr(not(target_os = "linux"), allow(unused_variables, reason = "only Linux has this call"))]
pub fn lower_thread_priority(niceness: i32) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    rustix::process::setpriority_process(None, niceness)?;
    Ok(())
}

/// Raises the limit on open files as far as the system allows. Returns the limit that then applies,
/// or `None` if there is none, as on Windows.
pub fn raise_open_file_limit() -> Option<u64> {
    #[cfg(windows)]
    return None;
    #[cfg(unix)]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
        /// macOS may report no hard limit, and yet refuse a soft limit above this one.
        const OPEN_MAX: u64 = 10_240;
        let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
        let current = current?;
        let is_granted = |wanted: &u64| {
            *wanted > current
                && setrlimit(Resource::Nofile, Rlimit { current: Some(*wanted), maximum }).is_ok()
        };
        Some([maximum.unwrap_or(1 << 20), OPEN_MAX].into_iter().find(is_granted).unwrap_or(current))
    }
}
