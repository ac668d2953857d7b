//! Reads, writes and flushes open files.

use std::fs::{File, Metadata};
use std::io::{self, ErrorKind};
#[cfg(unix)]
use std::os::unix::fs::{FileExt, FileTypeExt as _, MetadataExt as _};
#[cfg(windows)]
use std::os::windows::fs::{FileExt, OpenOptionsExt as _};
use std::path::Path;

/// Reads and writes at an offset. On Windows this moves the file's cursor, so do not use `Read` or
/// `Write` on the same handle. Every method returns the operating system's errors.
pub trait FileAt {
    /// Reads until `buffer` is full or the file ends, and returns the number of bytes read.
    fn read_up_to_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize>;

    /// Fills `buffer`, or fails with `UnexpectedEof`.
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let is_full = self.read_up_to_at(buffer, offset)? == buffer.len();
        if is_full { Ok(()) } else { Err(ErrorKind::UnexpectedEof.into()) }
    }

    /// Writes all of `bytes`.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
}

impl FileAt for File {
    fn read_up_to_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        let read = cfg_select! { unix => FileExt::read_at, windows => FileExt::seek_read };
        transfer(buffer.len(), |done| read(self, &mut buffer[done..], offset + done as u64))
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let write = cfg_select! { unix => FileExt::write_at, windows => FileExt::seek_write };
        let written = transfer(bytes.len(), |done| write(self, &bytes[done..], offset + done as u64))?;
        if written == bytes.len() { Ok(()) } else { Err(ErrorKind::WriteZero.into()) }
    }
}

/// Repeats a short or interrupted read or write, until it is complete or makes no progress.
fn transfer(length: usize, mut step: impl FnMut(usize) -> io::Result<usize>) -> io::Result<usize> {
    let mut done = 0;
    while done < length {
        match step(done) {
            Ok(0) => break,
            Ok(count) => done += count,
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(done)
}

/// Opens a file or a directory so that it can be flushed. Windows needs write access for that.
///
/// # Errors
/// Fails if the path cannot be opened.
pub fn open_to_flush(path: &Path) -> io::Result<File> {
    #[cfg(unix)]
    return File::open(path);
    #[cfg(windows)]
    {
        /// Allows a directory to be opened.
        const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
        /// The only write access that ordinary users have to `C:\`.
        const FILE_ADD_SUBDIRECTORY: u32 = 4;
        let mut options = File::options();
        let opened = options.write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(path);
        opened.or_else(|_| options.access_mode(FILE_ADD_SUBDIRECTORY).open(path))
    }
}

/// Flushes a file without `F_FULLFSYNC`, which the standard library uses only on Apple's systems.
pub(crate) fn plain_fsync(file: &File) -> io::Result<()> {
    #[cfg(target_vendor = "apple")]
    return Ok(rustix::io::retry_on_intr(|| rustix::fs::fsync(file))?);
    #[cfg(not(target_vendor = "apple"))]
    file.sync_all()
}

/// Returns the disk space that a file takes. On Unix, a file's unwritten parts take none.
#[must_use]
pub fn allocated_bytes(metadata: &Metadata) -> u64 {
    cfg_select! { unix => metadata.blocks() * 512, windows => metadata.len() }
}

/// Returns a handle to standard output if `path` names it, as `/dev/stdout` does even on Windows.
/// On Unix, it returns `None` for a terminal or another character device, which can be reopened.
#[must_use]
pub fn stdout_at(path: &Path) -> Option<File> {
    let is_named = path == Path::new("/dev/stdout");
    #[cfg(unix)]
    {
        let stdout = File::from(std::os::fd::AsFd::as_fd(&io::stdout()).try_clone_to_owned().ok()?);
        let own = stdout.metadata().ok()?;
        let named = path.metadata().ok()?;
        let is_same = is_named || (own.dev(), own.ino()) == (named.dev(), named.ino());
        (is_same && !own.file_type().is_char_device()).then_some(stdout)
    }
    #[cfg(windows)]
    {
        use std::os::windows::io::AsHandle as _;
        is_named.then(|| io::stdout().as_handle().try_clone_to_owned().ok().map(File::from))?
    }
}
