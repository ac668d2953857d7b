//! Lowers the priority of background threads, so that they yield to the consensus threads.

/// The nice value of background threads. On a busy processor, they get about a tenth of a normal
/// thread's share, but are never starved.
const NICENESS: i32 = 10;

/// Permanently lowers the calling thread's priority. Does nothing outside Linux, where the priority
/// would apply to the whole process.
pub(crate) fn lower_priority() {
    if let Err(error) = outvote_util::os::lower_thread_priority(NICENESS) {
        tracing::warn!(%error, "cannot lower the priority of a background thread");
    }
}
