//! File primitives: flushing to disk, atomic replacement and size-limited reads.
//!
//! On macOS, the standard library flushes with `F_FULLFSYNC`, which network volumes such as SMB
//! shares do not support. The functions here fall back to `fsync` on such a volume. They never
//! retry after any other error, because a second flush can succeed although the data was lost.
//!
//! Clippy rejects direct calls to `File::sync_all` and `File::sync_data`, so that no code misses
//! the fallback.

pub mod atomic_file;
mod flush;
pub mod text_file;

pub use flush::{sync_all, sync_directory, with_fallback};
