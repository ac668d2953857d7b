//! A flush falls back to plain `fsync` only where the stronger command is not implemented.

use outvote_util::fs::{sync_all, sync_directory};
use std::io::{ErrorKind, Write as _};
#[cfg(unix)]
use {outvote_util::fs::with_fallback, rustix::io::Errno};

#[cfg(unix)]
#[test]
fn an_unsupported_flush_takes_the_result_of_the_fallback() {
    for code in [Errno::NOTSUP, Errno::NOTTY, Errno::INVAL] {
        assert!(with_fallback(Err(code.into()), || Ok(())).is_ok(), "{code}");
        let failed = with_fallback(Err(code.into()), || Err(Errno::IO.into())).unwrap_err();
        assert_eq!(Errno::from_io_error(&failed), Some(Errno::IO), "{code}");
    }
}

#[cfg(unix)]
#[test]
fn a_failed_write_is_never_flushed_a_second_time() {
    for code in [Errno::IO, Errno::NOSPC, Errno::DQUOT, Errno::ROFS] {
        let failed = with_fallback(Err(code.into()), || panic!("flushed again after {code}")).unwrap_err();
        assert_eq!(Errno::from_io_error(&failed), Some(code));
    }
    with_fallback(Ok(()), || panic!("flushed twice")).unwrap();
}

#[test]
fn files_and_directories_are_flushed_and_a_missing_directory_is_an_error() {
    let directory = tempfile::tempdir().unwrap();
    let mut file = std::fs::File::create(directory.path().join("file")).unwrap();
    file.write_all(b"contents").unwrap();
    sync_all(&file).unwrap();
    sync_directory(directory.path()).unwrap();
    assert_eq!(sync_directory(&directory.path().join("missing")).unwrap_err().kind(), ErrorKind::NotFound);
}
