//! Classifies error numbers. For example, 5 is a disk failure on Unix, but "access denied" on
//! Windows.

use std::io;

/// The causes of a failed file operation that [`io::ErrorKind`] does not distinguish.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorClass {
    /// The device cannot read or write the data.
    Device,
    /// The process has too many open files.
    OpenFiles,
    /// The file system does not implement the call.
    Unsupported,
    /// Windows refuses the call, perhaps only because another program has the file open.
    MayBeInUse,
    /// Any other cause.
    Other,
}

#[cfg(unix)]
const CLASSES: &[(i32, ErrorClass)] = &[
    (libc::EIO, ErrorClass::Device),
    (libc::EMFILE, ErrorClass::OpenFiles),
    (libc::ENOTSUP, ErrorClass::Unsupported),
    (libc::EOPNOTSUPP, ErrorClass::Unsupported),
];

#[cfg(windows)]
const CLASSES: &[(i32, ErrorClass)] = &[
    (1, ErrorClass::Unsupported),  // ERROR_INVALID_FUNCTION
    (4, ErrorClass::OpenFiles),    // ERROR_TOO_MANY_OPEN_FILES
    (5, ErrorClass::MayBeInUse),   // ERROR_ACCESS_DENIED
    (23, ErrorClass::Device),      // ERROR_CRC
    (27, ErrorClass::Device),      // ERROR_SECTOR_NOT_FOUND
    (30, ErrorClass::Device),      // ERROR_READ_FAULT
    (32, ErrorClass::MayBeInUse),  // ERROR_SHARING_VIOLATION
    (50, ErrorClass::Unsupported), // ERROR_NOT_SUPPORTED
    (145, ErrorClass::MayBeInUse), // ERROR_DIR_NOT_EMPTY
    (323, ErrorClass::Device),     // ERROR_DATA_CHECKSUM_ERROR
    (1117, ErrorClass::Device),    // ERROR_IO_DEVICE
    (1392, ErrorClass::Device),    // ERROR_FILE_CORRUPT
];

impl ErrorClass {
    /// Classifies an error.
    #[must_use]
    pub fn of(error: &io::Error) -> Self {
        let known = CLASSES.iter().find(|(code, _)| Some(*code) == error.raw_os_error());
        known.map_or(Self::Other, |(_, class)| *class)
    }
}
